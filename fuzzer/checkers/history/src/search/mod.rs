//! The search for an order of the operations that a specification allows.
//!
//! The algorithm is Wing and Gong's ("Testing and verifying concurrent objects", 1993): pick an operation
//! that no unplaced operation must precede, apply it, and backtrack when nothing fits. Lowe's cache ("Testing
//! for linearizability", 2017) ensures that no combination of placed operations and state is tried twice.
//!
//! These rules prune the search without changing the verdict:
//! - An answered read-only operation ([`crate::Specification::only_looks`]) is placed as early as possible.
//!   It affects no other operation, so no alternative is tried.
//! - If all operations either read one state or overwrite the state, a write that no remaining read observes
//!   is placed as soon as no read fits. No alternative is tried, because the next operation would overwrite
//!   the state anyway.
//! - An unanswered operation is optional, and is placed only where it changes the state.
//! - Of several equal candidates, only the one that was answered first is tried.
//! - The search obeys the specification's constraints ([`crate::Specification::plan`]).
//! - The search backtracks as soon as an operation needs a state that no remaining operation can produce
//!   ([`crate::Specification::needs`]).
//!
//! No step takes time in proportion to the length of the history.

mod frontier;
mod lists;
mod lookahead;
mod machine;
mod real_time;
mod sequential;
mod states;

pub(crate) use machine::Machine;

use crate::limits::Budget;
use crate::plan::{Item, Plan, Turn, Turns, answers, without_calls};
use frontier::Frontier;
use lookahead::Lookahead;
use real_time::RealTime;
use rustc_hash::FxHashSet;
use sequential::Sequential;
use states::{StateId, States};

/// The result of a search. An order is a list of indexes into the items.
#[derive(Debug, PartialEq, Eq)]
pub enum Found {
    /// An order of all operations that had to be placed.
    Order(Vec<usize>),
    /// No valid order exists. Holds the longest order tried, and the operation at which it got stuck.
    Nothing { longest: Vec<usize>, stuck: usize },
    /// The budget ran out.
    Unknown,
}

/// The steps per operation after which a guessed plan is abandoned.
const STEPS_PER_GUESS: u64 = 100;

/// An unanswered operation that never fits would be tried at every step. So the first search drops the oldest
/// one once more than this many are waiting, and it is older than [`AGE_MAX`].
const WAITING_MAX: usize = 8;
/// How many later operations must have begun before the search drops an unanswered one.
const AGE_MAX: usize = 1_000;

/// Looks for an order in real time, along the plan if there is one. `items` are in the order in which they
/// began.
pub(crate) fn in_real_time<M: Machine>(
    machine: &M,
    items: &[Item<M::Call>],
    plan: Option<Plan<'_, M::State>>,
    budget: &mut Budget<'_>,
) -> Found {
    let Some(mut plan) = plan else {
        let search = || Search::new(machine, items, RealTime::new(machine, items, &[]));
        let mut first = Search { may_give_up: true, ..search() };
        let found = first.run(budget);
        let is_open = first.has_given_up && matches!(found, Found::Nothing { .. });
        drop(first);
        return if is_open { search().run(budget) } else { found };
    };
    let run = |plan: Plan<'_, M::State>, budget: &mut Budget<'_>| {
        let frontier = (!plan.impossible).then(|| RealTime::new(machine, items, &plan.before));
        if let Some(frontier) = frontier.and_then(RealTime::by_urgency) {
            return Search { turns: Some(plan.turn), ..Search::new(machine, items, frontier) }.run(budget);
        }
        let stuck = answers(&without_calls(items)).first().map_or(0, |(_, at)| *at as usize);
        Found::Nothing { longest: Vec::new(), stuck }
    };
    if let Some(guess) = plan.guess.take() {
        let found = budget.within(STEPS_PER_GUESS * items.len() as u64, |budget| run(*guess, budget));
        if let Found::Order(_) = found {
            return found;
        }
    }
    run(plan, budget)
}

/// Looks for a sequentially consistent order.
pub(crate) fn per_client<M: Machine>(machine: &M, items: &[Item<M::Call>], budget: &mut Budget<'_>) -> Found {
    let search = || Search::new(machine, items, Sequential::new(&without_calls(items)));
    let found = search().run(budget);
    if !matches!(found, Found::Nothing { .. }) {
        return found;
    }
    // The lookahead may have backtracked long before the offending operation. Search again without it, for a
    // better explanation.
    let steps = STEPS_PER_GUESS * (items.len() as u64 + 1_000);
    match budget.within(steps, |budget| Search { pruning: Pruning::Ignored, ..search() }.run(budget)) {
        further @ Found::Nothing { .. } => further,
        _ => found,
    }
}

/// Whether the search backtracks when the lookahead shows that an operation will never fit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pruning {
    Used,
    Ignored,
}

/// How an operation was placed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Placed {
    /// As one of several alternatives.
    Chosen,
    /// Without alternative.
    Forced,
    /// The operation was dropped, and is assumed to have had no effect.
    GivenUp,
}

/// A placed operation, and how to take it back.
#[derive(Clone, Copy)]
struct Frame {
    item: usize,
    before: StateId,
    placed: Placed,
}

struct Search<'a, M: Machine, F> {
    machine: &'a M,
    items: &'a [Item<M::Call>],
    turns: Option<Turns<'a, M::State>>,
    frontier: F,
    /// Which operations must be placed and never change the state.
    read_only: Vec<bool>,
    /// Which operations overwrite the state. All false, unless every other operation only reads one state.
    overwrites: Vec<bool>,
    states: States<M::State>,
    /// The pairs of state and placed operations that were tried.
    tried: FxHashSet<(StateId, Box<[u32]>)>,
    lookahead: Lookahead,
    pruning: Pruning,
    /// How many operations must still be placed.
    missing: usize,
    state: StateId,
    frames: Vec<Frame>,
    /// The frames of the longest order so far, and how many of them are still those in `frames`.
    longest: Vec<Frame>,
    shared: usize,
    stuck: Option<usize>,
    /// See [`WAITING_MAX`]. If the search has given up on an operation, finding no order proves nothing.
    may_give_up: bool,
    has_given_up: bool,
}

/// The result of trying one operation.
enum Tried {
    Impossible,
    Leads(StateId),
    OutOfSteps,
}

impl<'a, M: Machine, F: Frontier> Search<'a, M, F> {
    fn new(machine: &'a M, items: &'a [Item<M::Call>], frontier: F) -> Self {
        let mut states = States::default();
        let lookahead = Lookahead::new(machine, items, &mut states);
        let state = states.id(machine.init());
        let mut read_only = Vec::with_capacity(items.len());
        let mut missing = 0;
        for item in items {
            let is_answered = item.returned.is_some();
            read_only.push(is_answered && machine.only_looks(&item.call));
            missing += usize::from(is_answered);
        }
        Self {
            machine,
            read_only,
            overwrites: overwrites(machine, items),
            missing,
            items,
            turns: None,
            frontier,
            states,
            tried: FxHashSet::default(),
            lookahead,
            pruning: Pruning::Used,
            state,
            frames: Vec::new(),
            longest: Vec::new(),
            shared: 0,
            stuck: None,
            may_give_up: false,
            has_given_up: false,
        }
    }

    fn run(&mut self, budget: &mut Budget<'_>) -> Found {
        loop {
            let Some(mut is_feasible) = self.place_forced(budget) else { return Found::Unknown };
            if self.missing == 0 {
                return Found::Order(order(&self.frames));
            }
            is_feasible = is_feasible && self.tried.insert((self.state, self.frontier.key()));
            let mut cursor = if is_feasible { Some(0) } else { self.backtrack() };
            loop {
                let Some(from) = cursor else {
                    // Something must be missing, or the search would have found an order.
                    return Found::Nothing {
                        stuck: self.stuck.unwrap_or_default(),
                        longest: order(&self.longest),
                    };
                };
                let Some((position, item)) = self.frontier.find(from) else {
                    cursor = self.backtrack();
                    continue;
                };
                match self.attempt(item, budget) {
                    Tried::OutOfSteps => return Found::Unknown,
                    Tried::Leads(state) if self.helps(item, state) => {
                        if self.place(item, state, Placed::Chosen) {
                            break;
                        }
                        cursor = self.backtrack();
                    }
                    Tried::Leads(_) | Tried::Impossible => cursor = Some(position + 1),
                }
            }
        }
    }

    /// Makes all forced placements. Returns false at a dead end, and `None` if the budget runs out.
    fn place_forced(&mut self, budget: &mut Budget<'_>) -> Option<bool> {
        let mut is_feasible = !self.frames.is_empty()
            || self.pruning == Pruning::Ignored
            || self.lookahead.is_initially_feasible(self.state);
        loop {
            let placed = self.frames.len();
            is_feasible &= self.place_reads(budget)?;
            if is_feasible && self.turns.is_some() && self.frames.len() > placed {
                // The plan's forced operations may have changed the state.
                continue;
            }
            if let Some(item) = self.find_stale() {
                self.has_given_up = true;
                is_feasible &= self.place(item, self.state, Placed::GivenUp);
                continue;
            }
            let is_dead = |item: &usize| self.items[*item].returned.is_some() && self.is_dead_write(*item);
            let Some(item) = self.frontier.all().find(is_dead) else { return Some(is_feasible) };
            let Tried::Leads(state) = self.attempt(item, budget) else { return None };
            is_feasible &= self.place(item, state, Placed::Forced);
            if !is_feasible {
                return Some(false);
            }
        }
    }

    /// Places every answered read-only operation that fits, and every operation that the plan forces.
    fn place_reads(&mut self, budget: &mut Budget<'_>) -> Option<bool> {
        let mut cursor = 0;
        let mut is_feasible = true;
        while let Some((position, item)) = self.frontier.find(cursor) {
            cursor = position + 1;
            if self.read_only[item] || self.turn(item) == Turn::AtOnce {
                match self.attempt(item, budget) {
                    Tried::OutOfSteps => return None,
                    Tried::Leads(state) => {
                        is_feasible &= self.place(item, state, Placed::Forced);
                        // The client's next operation may stand here now.
                        cursor = position;
                    }
                    Tried::Impossible => {}
                }
            }
        }
        Some(is_feasible)
    }

    /// The unanswered operation to give up on, if any.
    fn find_stale(&self) -> Option<usize> {
        let now = self.frontier.most_urgent().filter(|_| self.may_give_up)?;
        let is_waiting =
            |item: &usize| self.items[*item].returned.is_none() && !self.lookahead.is_needed(*item);
        let mut waiting = self.frontier.all().filter(is_waiting);
        waiting.next().filter(|oldest| oldest + AGE_MAX < now && waiting.count() >= WAITING_MAX)
    }

    /// Whether the operation overwrites the state with one that no remaining operation reads.
    fn is_dead_write(&self, item: usize) -> bool {
        self.overwrites[item] && self.lookahead.is_needless(item)
    }

    /// Whether placing an operation that leads to this state may be of use.
    fn helps(&self, item: usize, state: StateId) -> bool {
        let Item { call, returned, .. } = &self.items[item];
        // An equal operation that is due earlier can swap places with this one.
        let replaces = |other: usize| {
            let Item { call: same, returned: due, .. } = &self.items[other];
            due.is_some_and(|due| due < returned.unwrap_or(u64::MAX))
                && same == call
                && self.turn(other) != Turn::Never
        };
        (returned.is_some() || (state != self.state && !self.is_dead_write(item)))
            && self.turn(item) != Turn::Never
            && !(F::REAL_TIME && self.frontier.all().any(replaces))
    }

    fn turn(&self, item: usize) -> Turn {
        let turn = |turns: &Turns<'_, M::State>| turns(item, self.states.state(self.state));
        self.turns.as_ref().map_or(Turn::Maybe, turn)
    }

    fn attempt(&mut self, item: usize, budget: &mut Budget<'_>) -> Tried {
        if !budget.step() {
            return Tried::OutOfSteps;
        }
        match self.machine.step(self.states.state(self.state), &self.items[item].call) {
            Some(_) if self.read_only[item] => Tried::Leads(self.state),
            Some(next) => Tried::Leads(self.states.id(next)),
            None => Tried::Impossible,
        }
    }

    /// Places an operation. Returns false if the lookahead finds a dead end.
    fn place(&mut self, item: usize, state: StateId, placed: Placed) -> bool {
        self.frontier.lift(item);
        self.missing -= usize::from(self.items[item].returned.is_some());
        self.frames.push(Frame { item, before: self.state, placed });
        let left = std::mem::replace(&mut self.state, state);
        self.lookahead.place(item);
        self.lookahead.is_feasible(item, left, state) || self.pruning == Pruning::Ignored
    }

    /// Backtracks to the last choice, and returns the position of its next alternative; `None` if no choice
    /// is left.
    fn backtrack(&mut self) -> Option<usize> {
        if self.stuck.is_none() || self.frames.len() > self.longest.len() {
            self.longest.truncate(self.shared);
            self.longest.extend(&self.frames[self.shared..]);
            self.shared = self.frames.len();
            self.stuck = self.frontier.most_urgent();
        }
        while let Some(frame) = self.frames.pop() {
            self.shared = self.shared.min(self.frames.len());
            self.frontier.unlift(frame.item);
            self.missing += usize::from(self.items[frame.item].returned.is_some());
            self.lookahead.unplace(frame.item);
            self.state = frame.before;
            if frame.placed == Placed::Chosen {
                return Some(self.frontier.position(frame.item) + 1);
            }
        }
        None
    }
}

fn order(frames: &[Frame]) -> Vec<usize> {
    frames.iter().filter(|frame| frame.placed != Placed::GivenUp).map(|frame| frame.item).collect()
}

/// Which operations overwrite the state. All false, unless every other operation is read-only and is either
/// unanswered or needs one particular state.
fn overwrites<M: Machine>(machine: &M, items: &[Item<M::Call>]) -> Vec<bool> {
    let mut overwrites = Vec::with_capacity(items.len());
    for Item { call, returned, .. } in items {
        let does_overwrite = machine.overwrites(call);
        let read_only = || machine.only_looks(call) && (returned.is_none() || machine.needs(call).is_some());
        if !does_overwrite && !read_only() {
            return vec![false; items.len()];
        }
        overwrites.push(does_overwrite);
    }
    overwrites
}
