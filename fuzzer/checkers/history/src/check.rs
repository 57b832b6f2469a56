//! Checks a history against a specification.

use crate::limits::{Budget, Limits};
use crate::plan::{Item, answers, without_calls};
use crate::search::{self, Found};
use crate::sort::sort_by_number;
use crate::specification::Plain;
use crate::whole::Whole;
use crate::{History, Misfit, Operation, Specification, Value};
use std::collections::BTreeMap;

/// The consistency condition: the order in which operations must appear to take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Linearizability (Herlihy and Wing 1990): each operation takes effect at one instant between its
    /// invocation and its response.
    RealTime,
    /// Sequential consistency (Lamport 1979): each client's operations take effect in that client's order. An
    /// operation without a response may take effect after the client's later operations.
    PerClient,
}

/// Whether a history is one that the specification allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The specification allows the history.
    Pass,
    /// The specification forbids the history.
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

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// The number of objects that were checked independently.
    pub partitions: usize,
    /// How many steps were taken.
    pub steps: u64,
    /// For a passing history, one valid order per partition, as indexes into [`History::operations`]. It
    /// omits operations that neither observe nor change the state, and unanswered ones that took no effect.
    pub orders: Vec<Vec<usize>>,
    /// For a failing history, the longest valid order and the operation that does not fit.
    pub explanation: Option<Explanation>,
}

/// Why a history fails. Numbers are positions in [`History::operations`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The key of the failing object.
    pub key: Option<Value>,
    /// A longest valid order. With [`Order::RealTime`], it covers every operation that returned before the
    /// misplaced one. With [`Order::PerClient`], it is the longest order that the search tried.
    pub order: Vec<usize>,
    /// The operation that cannot be placed.
    pub misplaced: usize,
    /// The distinct responses that this order would allow instead; at most
    /// [`ALLOWED_MAX`](Self::ALLOWED_MAX).
    pub allowed: Vec<String>,
}

impl Explanation {
    /// The maximum length of `allowed`.
    pub const ALLOWED_MAX: usize = 8;
}

/// The result for one partition.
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
        for object in &objects {
            checked.add(real_time(specification, history, object, &mut budget));
            if checked.verdict == Verdict::Fail {
                break;
            }
        }
    } else if let Some(order) = linearization(specification, &objects, &mut budget) {
        checked.orders.extend((partitions > 0).then_some(order));
    } else if let [object] = objects.as_slice() {
        checked.add(per_client(specification, history, object, &mut budget));
    } else {
        let whole = Whole(specification);
        let mut all = Object::default();
        for (at, operation) in history.operations().iter().enumerate() {
            if let Some(call) = whole.call(operation)? {
                all.push(at, operation, call);
            }
        }
        checked.add(per_client(&whole, history, &all, &mut budget));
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

/// Sorts history positions by their linearization points. The sort is stable.
fn by_moment(mut moments: Vec<(u64, usize)>) -> Vec<usize> {
    sort_by_number(&mut moments, |(moment, _)| *moment);
    moments.iter().map(|(_, position)| *position).collect()
}

/// Looks for a linearization of all objects, using at most half of the budget. A linearization also proves
/// sequential consistency, and is far easier to find.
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
    object: &Object<S::Call>,
    budget: &mut Budget<'_>,
) -> Part {
    let items = &object.items;
    let (longest, stuck) = match specification.search(items, budget) {
        Found::Order(order) => return Part::Pass(in_history(&order, &object.positions)),
        Found::Unknown => return Part::Unknown,
        Found::Nothing { longest, stuck } => (longest, stuck),
    };
    let (order, misplaced) =
        longest_valid_prefix(specification, items, stuck, budget).unwrap_or((longest, stuck));
    let earlier = |at: usize| items[at].returned.is_some_and(|returned| returned < items[misplaced].invoked);
    failed(specification, history, object, &order, misplaced, &earlier)
}

fn per_client<S: Specification>(
    specification: &S,
    history: &History,
    object: &Object<S::Call>,
    budget: &mut Budget<'_>,
) -> Part {
    let items = &object.items;
    match search::per_client(&Plain(specification), items, budget) {
        Found::Order(order) => Part::Pass(in_history(&order, &object.positions)),
        Found::Unknown => Part::Unknown,
        Found::Nothing { longest, stuck } => {
            let same = |at: usize| items[at].process == items[stuck].process;
            failed(specification, history, object, &longest, stuck, &same)
        }
    }
}

/// Explains why the misplaced item fits nowhere in `order` after those that must come before it.
fn failed<S: Specification>(
    specification: &S,
    history: &History,
    Object { items, positions }: &Object<S::Call>,
    order: &[usize],
    misplaced: usize,
    comes_before: &dyn Fn(usize) -> bool,
) -> Part {
    let first = order.iter().rposition(|at| comes_before(*at)).map_or(0, |at| at + 1);
    Part::Fail(Explanation {
        key: specification.partition(&history.operations()[positions[misplaced]]).cloned(),
        order: in_history(order, positions),
        misplaced: positions[misplaced],
        allowed: allowed(specification, items, order, misplaced, first),
    })
}

/// Finds the first response that is not linearizable, and a valid order of all operations that returned
/// before it. Linearizability is prefix-closed, so bisection works. Operations that are pending at the end of
/// a prefix need not be placed. Returns `None` if the budget runs out.
fn longest_valid_prefix<S: Specification>(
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
    // The operation at which the search got stuck is often the culprit, so try it before bisecting.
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

/// The responses that the misplaced operation could have had at each position of `order`, from `first` on.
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
