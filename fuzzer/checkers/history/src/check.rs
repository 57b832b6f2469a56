//! Checks a history against a specification.

use crate::limits::{Budget, Limits};
use crate::plan::{Item, answers, without_calls};
use crate::search::{self, Found};
use crate::sort::sort_by_number;
use crate::specification::Plain;
use crate::whole::Whole;
use crate::{History, Misfit, Operation, Specification, Value};
use std::collections::BTreeMap;

/// In which order operations must appear to have taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Linearizability (Herlihy and Wing 1990): each at one moment between its beginning and its end.
    RealTime,
    /// Sequential consistency (Lamport 1979): those of each client in its order. An operation without an answer may
    /// take effect after later ones of its client.
    PerClient,
}

/// Whether a history is one that the specification allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It is.
    Pass,
    /// It is not.
    Fail,
    /// Undecided within the limits.
    Unknown,
}

impl Verdict {
    /// `pass`, `fail` or `unknown`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Unknown => "unknown",
        }
    }
}

/// What a check found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// How many objects were checked by themselves.
    pub partitions: usize,
    /// How many steps were taken.
    pub steps: u64,
    /// Where it passes: for each partition, an order that the specification allows, as positions in
    /// [`History::operations`]. Operations that tell nothing, and those without an answer that took no effect, are
    /// left out.
    pub orders: Vec<Vec<usize>>,
    /// Where it fails: as much as can be explained, and what cannot.
    pub explanation: Option<Explanation>,
}

/// Why a history fails. Numbers are positions in [`History::operations`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The object.
    pub key: Option<Value>,
    /// A longest order that the specification allows: in real-time order, of everything that was answered before the
    /// operation that cannot be placed; in clients' order, the longest that was tried.
    pub order: Vec<usize>,
    /// The operation that cannot be placed.
    pub misplaced: usize,
    /// What it could have been answered in that order instead, without repetition; at most
    /// [`ALLOWED_MAX`](Self::ALLOWED_MAX).
    pub allowed: Vec<String>,
}

impl Explanation {
    /// The most answers that are listed.
    pub const ALLOWED_MAX: usize = 8;
}

/// What one search had to say.
enum Part {
    Pass(Vec<usize>),
    Fail(Explanation),
    Unknown,
}

/// Checks a history against a specification.
///
/// Real-time order is checked object by object, smallest first, and ends at the first that fails.
///
/// # Errors
/// When an operation does not exist in the specification.
pub fn check<S: Specification>(
    specification: &S,
    history: &History,
    order: Order,
    limits: Limits<'_>,
) -> Result<Checked, Misfit> {
    let objects = objects(specification, history)?;
    let mut budget = Budget { steps: 0, limits, over: false };
    let partitions = if order == Order::RealTime { objects.len() } else { objects.len().min(1) };
    let mut checked =
        Checked { verdict: Verdict::Pass, partitions, steps: 0, orders: Vec::new(), explanation: None };
    if order == Order::RealTime {
        for Object { items, positions } in &objects {
            checked.add(real_time(specification, history, items, positions, &mut budget));
            if checked.verdict == Verdict::Fail {
                break;
            }
        }
    } else if let Some(order) = linearization(specification, &objects, &mut budget) {
        checked.orders.extend((partitions > 0).then_some(order));
    } else if let [Object { items, positions }] = objects.as_slice() {
        checked.add(per_client(specification, history, items, positions, &mut budget));
    } else {
        let whole = Whole(specification);
        let mut all = Object::default();
        for (at, operation) in history.operations().iter().enumerate() {
            if let Some(call) = whole.call(operation)? {
                all.push(at, operation, call);
            }
        }
        checked.add(per_client(&whole, history, &all.items, &all.positions, &mut budget));
    }
    if checked.verdict != Verdict::Pass {
        checked.orders.clear();
    }
    checked.steps = budget.steps;
    Ok(checked)
}

impl Checked {
    fn add(&mut self, part: Part) {
        match part {
            Part::Pass(order) => self.orders.push(order),
            Part::Unknown => self.verdict = Verdict::Unknown,
            Part::Fail(explanation) => {
                self.verdict = Verdict::Fail;
                self.explanation = Some(explanation);
            }
        }
    }
}

/// The operations on one object, in the order in which they began, and their positions in the history.
struct Object<C> {
    items: Vec<Item<C>>,
    positions: Vec<usize>,
}

impl<C> Default for Object<C> {
    fn default() -> Self {
        Self { items: Vec::new(), positions: Vec::new() }
    }
}

impl<C> Object<C> {
    fn push(&mut self, position: usize, operation: &Operation, call: C) {
        let Operation { process, invoked, returned, .. } = *operation;
        self.items.push(Item { call, process, invoked, returned });
        self.positions.push(position);
    }
}

/// The objects of a history, by size and then by key.
fn objects<S: Specification>(specification: &S, history: &History) -> Result<Vec<Object<S::Call>>, Misfit> {
    // The map holds numbers and not objects, so that all specifications share its code.
    let mut numbers: BTreeMap<Option<&Value>, usize> = BTreeMap::new();
    let mut unsorted: Vec<Object<S::Call>> = Vec::new();
    for (at, operation) in history.operations().iter().enumerate() {
        let Some(call) = specification.call(operation)? else { continue };
        let number = *numbers.entry(specification.partition(operation)).or_insert(unsorted.len());
        if number == unsorted.len() {
            unsorted.push(Object::default());
        }
        unsorted[number].push(at, operation, call);
    }
    let mut objects = Vec::with_capacity(unsorted.len());
    for number in numbers.values() {
        objects.push(std::mem::take(&mut unsorted[*number]));
    }
    sort_by_number(&mut objects, |object| object.items.len() as u64);
    Ok(objects)
}

/// An order of an object's items, as positions in the history.
fn in_history(order: &[usize], positions: &[usize]) -> Vec<usize> {
    order.iter().map(|at| positions[*at]).collect()
}

/// The positions by their moments. Those with one moment keep their order.
fn by_moment(mut moments: Vec<(u64, usize)>) -> Vec<usize> {
    sort_by_number(&mut moments, |(moment, _)| *moment);
    moments.iter().map(|(_, position)| *position).collect()
}

/// One order of all objects' operations in real time, if half of the steps find one. It also keeps each client's order, and
/// is far easier to find than one that only does that.
fn linearization<S: Specification>(
    specification: &S,
    objects: &[Object<S::Call>],
    budget: &mut Budget<'_>,
) -> Option<Vec<usize>> {
    budget.within(budget.limits.stop_after_steps / 2, |budget| {
        let mut all = Vec::new();
        for Object { items, positions } in objects {
            let Found::Order(order) = specification.search(items, budget) else { return None };
            // Each operation takes effect as early as the order lets it.
            let mut moment = 0;
            for at in order {
                moment = items[at].invoked.max(moment);
                all.push((moment, positions[at]));
            }
        }
        Some(by_moment(all))
    })
}

fn real_time<S: Specification>(
    specification: &S,
    history: &History,
    items: &[Item<S::Call>],
    positions: &[usize],
    budget: &mut Budget<'_>,
) -> Part {
    let (longest, stuck) = match specification.search(items, budget) {
        Found::Order(order) => return Part::Pass(in_history(&order, positions)),
        Found::Unknown => return Part::Unknown,
        Found::Nothing { longest, stuck } => (longest, stuck),
    };
    let (order, misplaced) = explainable(specification, items, stuck, budget).unwrap_or((longest, stuck));
    let before = items[misplaced].invoked;
    let earlier = |at: usize| items[at].returned.is_some_and(|returned| returned < before);
    let allowed = allowed(specification, items, &order, misplaced, behind(&order, &earlier));
    let key = specification.partition(&history.operations()[positions[misplaced]]).cloned();
    Part::Fail(Explanation {
        key,
        order: in_history(&order, positions),
        misplaced: positions[misplaced],
        allowed,
    })
}

fn per_client<S: Specification>(
    specification: &S,
    history: &History,
    items: &[Item<S::Call>],
    positions: &[usize],
    budget: &mut Budget<'_>,
) -> Part {
    match search::per_client(&Plain(specification), items, budget) {
        Found::Order(order) => Part::Pass(in_history(&order, positions)),
        Found::Unknown => Part::Unknown,
        Found::Nothing { longest, stuck } => {
            let same = |at: usize| items[at].process == items[stuck].process;
            let allowed = allowed(specification, items, &longest, stuck, behind(&longest, &same));
            let key = specification.partition(&history.operations()[positions[stuck]]).cloned();
            Part::Fail(Explanation {
                key,
                order: in_history(&longest, positions),
                misplaced: positions[stuck],
                allowed,
            })
        }
    }
}

/// The first answer that cannot be explained, and an order of everything answered before it. Whether a beginning of
/// the history can be explained only changes once, as linearizability is closed under prefixes; operations that are
/// open where it ends need not be placed. None when the budget is over.
fn explainable<S: Specification>(
    specification: &S,
    items: &[Item<S::Call>],
    suspect: usize,
    budget: &mut Budget<'_>,
) -> Option<(Vec<usize>, usize)> {
    let answers = answers(&without_calls(items));
    let mut best = Vec::new();
    // The first `low` answers can be explained, the first `high` cannot.
    let mut low = 0;
    let mut high = answers.len();
    // The operation at which the search got stuck is often the one; otherwise bisect.
    let suspect = answers.iter().position(|(_, at)| *at as usize == suspect).unwrap_or_default();
    while low + 1 < high {
        let likely = [suspect, suspect + 1].into_iter().find(|count| (low + 1..high).contains(count));
        let middle = likely.unwrap_or(low.midpoint(high));
        let last = answers[middle - 1].0;
        let mut cut = Vec::new();
        for item in items {
            if item.invoked > last {
                break;
            }
            let returned = item.returned.filter(|returned| *returned <= last);
            cut.push(Item { returned, ..item.clone() });
        }
        match specification.search(&cut, budget) {
            Found::Order(order) => {
                best = order;
                low = middle;
            }
            Found::Nothing { .. } => high = middle,
            Found::Unknown => return None,
        }
    }
    answers.get(low).map(|(_, misplaced)| (best, *misplaced as usize))
}

/// The first position in an order that is behind all items that must come before the misplaced one.
fn behind(order: &[usize], comes_before: &dyn Fn(usize) -> bool) -> usize {
    order.iter().rposition(|at| comes_before(*at)).map_or(0, |at| at + 1)
}

/// What the misplaced operation could have been answered along an order, from its position `first` on.
fn allowed<S: Specification>(
    specification: &S,
    items: &[Item<S::Call>],
    order: &[usize],
    misplaced: usize,
    first: usize,
) -> Vec<String> {
    let mut calls = Vec::with_capacity(first);
    for at in &order[..first] {
        calls.push(&items[*at].call);
    }
    let mut state = specification.after(&calls);
    let mut answers = Vec::new();
    for at in first..=order.len() {
        let answer = specification.allowed(&state, &items[misplaced].call);
        if !answers.contains(&answer) {
            answers.push(answer);
        }
        if answers.len() == Explanation::ALLOWED_MAX {
            break;
        }
        let Some(item) = order.get(at) else { break };
        match specification.step(&state, &items[*item].call) {
            Some(next) => state = next,
            None => break,
        }
    }
    answers
}
