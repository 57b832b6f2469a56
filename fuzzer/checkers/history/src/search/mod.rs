//! The search for an order of the operations that a specification allows.
//!
//! After Wing and Gong ("Testing and verifying concurrent objects", 1993): take an operation that no operation
//! still to be placed must precede, apply it, go on, and come back where nothing fits. With the cache of Lowe
//! ("Testing for linearizability", 2017), which tries no pair of placed operations and state twice.
//!
//! These rules are added, each of which keeps the verdict:
//! - an answered operation that never changes the state ([`crate::Specification::only_looks`]) is placed as soon as it can
//!   be, without alternative: put earlier, it disturbs no other;
//! - where all others either look for one state or overwrite whatever there is, an operation that overwrites it with
//!   a state for which none looks any more is placed as soon as no look is possible, without alternative: the next
//!   one would overwrite its state in any case;
//! - operations without an answer need not be placed, are placed only where they change the state;
//! - of equal operations that may be next, only the one that was answered first is tried;
//! - what a specification knows of all allowed orders is kept to ([`crate::Specification::plan`]);
//! - where an operation still to be placed needs a state that no other can bring about any more, the search turns
//!   back at once ([`crate::Specification::needs`]).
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

/// What a search found. Orders are of positions in the items.
#[derive(Debug, PartialEq, Eq)]
pub enum Found {
    /// An order of all operations that had to be placed.
    Order(Vec<usize>),
    /// There is none. The longest order that was tried, and the operation at which it ended.
    Nothing { longest: Vec<usize>, stuck: usize },
    /// The budget was over before.
    Unknown,
}

/// A guess that takes more steps for each operation than this was a bad one.
const STEPS_PER_GUESS: u64 = 100;

/// An unanswered operation that never fits would be tried at every step. So a first search gives up on the oldest, once
/// more than this many are waiting
const WAITING_MAX: usize = 8;
/// and this many later operations have begun.
const AGE_MAX: usize = 1_000;

/// Looks for an order in real time, along the plan if there is one. `items` are in the order in which they began.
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

/// Looks for an order that keeps each client's.
pub(crate) fn per_client<M: Machine>(machine: &M, items: &[Item<M::Call>], budget: &mut Budget<'_>) -> Found {
    let search = || Search::new(machine, items, Sequential::new(&without_calls(items)));
    let found = search().run(budget);
    if !matches!(found, Found::Nothing { .. }) {
        return found;
    }
    // The search may have turned back long before the operation that it foresaw would not fit.
    let steps = STEPS_PER_GUESS * (items.len() as u64 + 1_000);
    match budget.within(steps, |budget| Search { foresight: Foresight::Ignored, ..search() }.run(budget)) {
        further @ Found::Nothing { .. } => further,
        _ => found,
    }
}

/// Whether a search turns back where it sees that an operation will never fit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Foresight {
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
    /// Not at all: it is taken to have had no effect.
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
    looks: Vec<bool>,
    /// Which operations overwrite the state, where all others only look for one; otherwise none.
    overwrites: Vec<bool>,
    states: States<M::State>,
    /// The pairs of state and placed operations that were tried.
    tried: FxHashSet<(StateId, Box<[u32]>)>,
    lookahead: Lookahead,
    foresight: Foresight,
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

/// What a look at one operation showed.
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
        let mut looks = Vec::with_capacity(items.len());
        let mut missing = 0;
        for item in items {
            let is_answered = item.returned.is_some();
            looks.push(is_answered && machine.only_looks(&item.call));
            missing += usize::from(is_answered);
        }
        Self {
            machine,
            looks,
            overwrites: overwrites(machine, items),
            missing,
            items,
            turns: None,
            frontier,
            states,
            tried: FxHashSet::default(),
            lookahead,
            foresight: Foresight::Used,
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
            let Some(mut alive) = self.settle(budget) else { return Found::Unknown };
            if self.missing == 0 {
                return Found::Order(order(&self.frames));
            }
            alive = alive && self.tried.insert((self.state, self.frontier.key()));
            let mut cursor = if alive { Some(0) } else { self.back() };
            loop {
                let Some(from) = cursor else {
                    // Something must be missing, or the search would have found an order.
                    return Found::Nothing {
                        stuck: self.stuck.unwrap_or_default(),
                        longest: order(&self.longest),
                    };
                };
                let Some((position, item)) = self.frontier.find(from) else {
                    cursor = self.back();
                    continue;
                };
                match self.attempt(item, budget) {
                    Tried::OutOfSteps => return Found::Unknown,
                    Tried::Leads(state) if self.helps(item, state) => {
                        if self.place(item, state, Placed::Chosen) {
                            break;
                        }
                        cursor = self.back();
                    }
                    Tried::Leads(_) | Tried::Impossible => cursor = Some(position + 1),
                }
            }
        }
    }

    /// Places everything that has no alternative. False at a dead end, none when out of steps.
    fn settle(&mut self, budget: &mut Budget<'_>) -> Option<bool> {
        let mut alive = !self.frames.is_empty()
            || self.foresight == Foresight::Ignored
            || self.lookahead.alive_at_first(self.state);
        loop {
            let placed = self.frames.len();
            alive &= self.place_looks(budget)?;
            if alive && self.turns.is_some() && self.frames.len() > placed {
                // The state may be another one.
                continue;
            }
            if let Some(item) = self.find_stale() {
                self.has_given_up = true;
                alive &= self.place(item, self.state, Placed::GivenUp);
                continue;
            }
            let is_blind = |item: &usize| self.items[*item].returned.is_some() && self.blind(*item);
            let Some(item) = self.frontier.all().find(is_blind) else { return Some(alive) };
            let Tried::Leads(state) = self.attempt(item, budget) else { return None };
            alive &= self.place(item, state, Placed::Forced);
            if !alive {
                return Some(false);
            }
        }
    }

    /// Places every answered operation that can be placed and never changes the state, and what the plan wants.
    fn place_looks(&mut self, budget: &mut Budget<'_>) -> Option<bool> {
        let mut cursor = 0;
        let mut alive = true;
        while let Some((position, item)) = self.frontier.find(cursor) {
            cursor = position + 1;
            if self.looks[item] || self.turn(item) == Turn::AtOnce {
                match self.attempt(item, budget) {
                    Tried::OutOfSteps => return None,
                    Tried::Leads(state) => {
                        alive &= self.place(item, state, Placed::Forced);
                        // The client's next operation may stand here now.
                        cursor = position;
                    }
                    Tried::Impossible => {}
                }
            }
        }
        Some(alive)
    }

    /// The unanswered operation to give up on, if any.
    fn find_stale(&self) -> Option<usize> {
        let now = self.frontier.most_urgent().filter(|_| self.may_give_up)?;
        let is_waiting =
            |item: &usize| self.items[*item].returned.is_none() && !self.lookahead.is_needed(*item);
        let mut waiting = self.frontier.all().filter(is_waiting);
        waiting.next().filter(|oldest| oldest + AGE_MAX < now && waiting.count() >= WAITING_MAX)
    }

    /// Whether the operation overwrites the state with one for which none looks any more.
    fn blind(&self, item: usize) -> bool {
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
        (returned.is_some() || (state != self.state && !self.blind(item)))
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
            Some(_) if self.looks[item] => Tried::Leads(self.state),
            Some(next) => Tried::Leads(self.states.id(next)),
            None => Tried::Impossible,
        }
    }

    /// Places an operation; false if what remains can now be seen to be impossible.
    fn place(&mut self, item: usize, state: StateId, placed: Placed) -> bool {
        self.frontier.lift(item);
        self.missing -= usize::from(self.items[item].returned.is_some());
        self.frames.push(Frame { item, before: self.state, placed });
        let left = std::mem::replace(&mut self.state, state);
        self.lookahead.place(item);
        self.lookahead.alive(item, left, state) || self.foresight == Foresight::Ignored
    }

    /// Takes back up to the last operation that has alternatives; the position after it, or none if there is none.
    fn back(&mut self) -> Option<usize> {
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

/// Which operations overwrite the state, if every other one that changes or constrains anything looks for one state.
fn overwrites<M: Machine>(machine: &M, items: &[Item<M::Call>]) -> Vec<bool> {
    let mut overwrites = Vec::with_capacity(items.len());
    for Item { call, returned, .. } in items {
        let does_overwrite = machine.overwrites(call);
        let looks = || machine.only_looks(call) && (returned.is_none() || machine.needs(call).is_some());
        if !does_overwrite && !looks() {
            return vec![false; items.len()];
        }
        overwrites.push(does_overwrite);
    }
    overwrites
}
