//! An order of one object's operations that explains all answers so far, and the search for another one.
//!
//! The order holds the answered operations, and the open ones that they need. Each operation that changes the
//! state is a choice on which the search can backtrack. Four rules prune the search without changing the
//! verdict:
//! - An answered read-only operation ([`Specification::only_looks`]) goes where it first fits. It affects no
//!   other operation, so no alternative is tried.
//! - An open operation is placed only where it changes the state, since it is useless elsewhere. Of several
//!   equal ones, only the first is tried.
//! - No operation overwrites the effect of an open one immediately, because the order would be just as valid
//!   without the open one.
//! - The search backtracks as soon as an operation needs a state that no remaining operation can produce.

use crate::Specification;
use rustc_hash::{FxHashMap, FxHashSet};

/// An operation of the object.
struct Entry<S: Specification> {
    /// `None` if the operation neither observes nor changes the state.
    call: Option<S::Call>,
    invoked: u64,
    /// `u64::MAX` while the operation is open.
    returned: u64,
    /// Whether the operation is answered and never changes the state.
    is_read_only: bool,
    /// For an answered operation, the only state in which it is possible.
    needs: Option<S::State>,
    /// For an open operation that is placed, a hash of the state on which its answer depends; else 0.
    assumption: u128,
}

impl<S: Specification> Clone for Entry<S> {
    fn clone(&self) -> Self {
        Self { call: self.call.clone(), needs: self.needs.clone(), ..*self }
    }
}

impl<S: Specification> Entry<S> {
    fn answered(&self) -> bool {
        self.returned != u64::MAX
    }
}

/// A placed operation.
#[derive(Clone)]
struct Frame<T> {
    operation: usize,
    before: T,
}

/// The priority of a candidate operation. The most promising ones come first.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Priority {
    Answered,
    Needed,
    Other,
}

/// The answer to an operation.
pub(super) struct Response<C> {
    pub(super) operation: usize,
    pub(super) call: Option<C>,
    pub(super) event: u64,
}

/// The result of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Found {
    Order,
    Nothing,
    Unknown,
}

pub(super) struct Witness<S: Specification> {
    operations: Vec<Entry<S>>,
    frames: Vec<Frame<S::State>>,
    /// The state after all frames.
    state: S::State,
    /// The operations that are not placed yet, in order of invocation.
    waiting: Vec<usize>,
    /// How many waiting operations are answered, and so must be placed.
    required: usize,
    /// A hash of the configuration without its state. It sums the hashes of the placed updates, of the
    /// waiting read-only operations, and of the states on which the answers of open operations depend.
    fingerprint: u128,
    /// The abandoned configurations, each as its hash and the number of its state.
    failed: FxHashSet<(u128, u32)>,
    numbers: FxHashMap<S::State, u32>,
    /// The states in which the operation answered last could have been placed, before a search.
    seen: Vec<S::State>,
}

impl<S: Specification> Clone for Witness<S> {
    fn clone(&self) -> Self {
        let mut copy = Self::new(self.state.clone());
        copy.clone_from(self);
        copy
    }

    fn clone_from(&mut self, other: &Self) {
        let Self { operations, frames, state, waiting, required, fingerprint, failed, numbers, seen } = other;
        self.operations.clone_from(operations);
        self.frames.clone_from(frames);
        self.state.clone_from(state);
        self.waiting.clone_from(waiting);
        self.required = *required;
        self.fingerprint = *fingerprint;
        self.seen.clone_from(seen);
        // A table that an earlier history has blown up would make every copy as expensive as that one.
        refill(&mut self.failed, failed);
        self.numbers.clone_from(numbers);
    }
}

/// Makes `to` hold what `from` holds, at a cost that depends on the elements and not on the capacity of
/// `from`.
fn refill<T: Copy + Eq + std::hash::Hash>(to: &mut FxHashSet<T>, from: &FxHashSet<T>) {
    if from.capacity() > 4 * from.len() {
        *to = from.iter().copied().collect();
    } else {
        to.clone_from(from);
    }
}

impl<S: Specification> Witness<S> {
    pub(super) fn new(init: S::State) -> Self {
        Self {
            operations: Vec::new(),
            frames: Vec::new(),
            state: init,
            waiting: Vec::new(),
            required: 0,
            fingerprint: 0,
            failed: FxHashSet::default(),
            numbers: FxHashMap::default(),
            seen: Vec::new(),
        }
    }

    pub(super) fn reset(&mut self, init: &S::State) {
        self.operations.clear();
        self.frames.clear();
        self.state.clone_from(init);
        self.waiting.clear();
        self.required = 0;
        self.fingerprint = 0;
        self.failed.clear();
        self.numbers.clear();
        self.seen.clear();
    }

    pub(super) fn invoke(&mut self, specification: &S, call: Option<S::Call>, event: u64) -> usize {
        let at = self.operations.len();
        // An open read-only operation cannot help to explain another answer.
        if call.as_ref().is_some_and(|call| !specification.only_looks(call)) {
            self.waiting.push(at);
        }
        let returned = u64::MAX;
        let is_read_only = false;
        let needs = None;
        let assumption = 0;
        self.operations.push(Entry { call, invoked: event, returned, is_read_only, needs, assumption });
        at
    }

    /// Looks for an order that also explains this answer. Before the search abandons a configuration, it
    /// calls `may_continue`.
    pub(super) fn answer(
        &mut self,
        specification: &S,
        response: Response<S::Call>,
        may_continue: &mut dyn FnMut() -> bool,
    ) -> Found {
        let Response { operation: at, call, event } = response;
        if self.operations[at].answered() {
            return Found::Order;
        }
        let first = self.first_place(at);
        let place = (first..self.frames.len()).find(|place| self.frames[*place].operation == at);
        if let (Some(place), Some(call)) = (place, &call)
            && specification.step(&self.frames[place].before, call).as_ref() == Some(self.after(place))
        {
            let entry = &mut self.operations[at];
            self.fingerprint = self.fingerprint.wrapping_sub(std::mem::take(&mut entry.assumption));
            entry.call = Some(call.clone());
            entry.returned = event;
            return Found::Order;
        }
        self.seen.clear();
        if let Some(place) = place {
            // The operation's actual answer does not fit the position that it got while it was open.
            self.record_states(at);
            while self.frames.len() > place {
                self.undo();
            }
        }
        if let Ok(place) = self.waiting.binary_search(&at) {
            self.waiting.remove(place);
        }
        let entry = &mut self.operations[at];
        entry.returned = event;
        entry.is_read_only = call.as_ref().is_some_and(|call| specification.only_looks(call));
        entry.needs = call.as_ref().and_then(|call| specification.needs(call));
        entry.call = call;
        if self.operations[at].call.is_some() && !self.insert_read(specification, at) {
            self.wait(at);
        }
        self.search(specification, at, may_continue)
    }

    /// The answers that the operation could have had in the order from before the last search.
    pub(super) fn allowed(&self, specification: &S, at: usize) -> impl Iterator<Item = String> {
        let call = self.operations[at].call.as_ref();
        self.seen.iter().rev().filter_map(move |state| call.map(|call| specification.allowed(state, call)))
    }

    /// The state after a frame.
    fn after(&self, place: usize) -> &S::State {
        self.frames.get(place + 1).map_or(&self.state, |frame| &frame.before)
    }

    /// The earliest position for an operation: after all operations that returned before its invocation.
    fn first_place(&self, at: usize) -> usize {
        let invoked = self.operations[at].invoked;
        let before = |frame: &Frame<S::State>| self.operations[frame.operation].returned < invoked;
        self.frames.iter().rposition(before).map_or(0, |place| place + 1)
    }

    /// Records the states in which the operation could be placed, for `allowed`.
    fn record_states(&mut self, at: usize) {
        self.seen.clear();
        let others = |frame: &&Frame<S::State>| frame.operation != at;
        let first = self.first_place(at);
        self.seen.extend(self.frames[first..].iter().filter(others).map(|frame| frame.before.clone()));
        self.seen.push(self.state.clone());
    }

    /// Places an answered operation that never changes the state where it first fits, if it does.
    fn insert_read(&mut self, specification: &S, at: usize) -> bool {
        let entry = &self.operations[at];
        let Some(call) = entry.call.as_ref().filter(|_| entry.is_read_only) else { return false };
        let first = self.first_place(at);
        let fits = |state: &S::State| specification.step(state, call).is_some();
        let found = (first..self.frames.len()).find(|place| fits(&self.frames[*place].before));
        let Some(place) = found.or_else(|| fits(&self.state).then_some(self.frames.len())) else {
            return false;
        };
        let before = self.frames.get(place).map_or(&self.state, |frame| &frame.before).clone();
        self.frames.insert(place, Frame { operation: at, before });
        true
    }

    /// Adds an operation to those that wait.
    fn wait(&mut self, at: usize) {
        let place = self.waiting.partition_point(|other| *other < at);
        self.waiting.insert(place, at);
        let entry = &self.operations[at];
        self.required += usize::from(entry.answered());
        if entry.is_read_only {
            self.fingerprint = self.fingerprint.wrapping_add(zobrist(WAITING_READ, at, 0));
        }
    }

    /// Searches depth first from the current order, after a new answer. Abandoned configurations are skipped.
    fn search(
        &mut self,
        specification: &S,
        answered: usize,
        may_continue: &mut dyn FnMut() -> bool,
    ) -> Found {
        while self.required > 0 {
            self.place_reads(specification);
            if self.required == 0 || (self.is_feasible(specification) && self.descend(specification)) {
                continue;
            }
            if !may_continue() {
                return Found::Unknown;
            }
            if self.seen.is_empty() {
                self.record_states(answered);
            }
            if !self.give_up() {
                return Found::Nothing;
            }
        }
        Found::Order
    }

    /// Places every read-only operation that fits the current state.
    fn place_reads(&mut self, specification: &S) {
        let mut next = 0;
        let mut deadline = self.deadline();
        while let Some(at) = self.waiting.get(next).copied() {
            let Entry { call: Some(call), invoked, is_read_only, .. } = &self.operations[at] else { return };
            if *invoked >= deadline {
                return;
            }
            if *is_read_only && specification.step(&self.state, call).is_some() {
                self.place(next, self.state.clone());
                // This may unblock other operations, including earlier ones.
                next = 0;
                deadline = self.deadline();
            } else {
                next += 1;
            }
        }
    }

    /// The earliest response of a waiting operation. The next operation to be placed must have begun before
    /// it.
    fn deadline(&self) -> u64 {
        if self.required == 0 {
            return u64::MAX;
        }
        self.waiting.iter().map(|at| self.operations[*at].returned).min().unwrap_or(u64::MAX)
    }

    /// Whether every needed state is the current one or can still be produced.
    fn is_feasible(&self, specification: &S) -> bool {
        let gives = |at: &usize, needed: &S::State| {
            let Entry { call, is_read_only, .. } = &self.operations[*at];
            !is_read_only && call.as_ref().is_some_and(|call| specification.may_give(call, needed))
        };
        // After deep backtracking, thousands of operations wait. Both scans run backward: the newest answer
        // is the likeliest to lack its state, and a state's producer usually began just before the state was
        // observed.
        self.waiting.iter().rev().all(|at| {
            let Entry { needs, returned, .. } = &self.operations[*at];
            let Some(needed) = needs.as_ref().filter(|needed| **needed != self.state) else { return true };
            let in_time = self.waiting.partition_point(|other| self.operations[*other].invoked < *returned);
            self.waiting[..in_time].iter().rev().any(|at| gives(at, needed))
        })
    }

    /// Places an operation that changes the state and was not tried here: an answered one first, then an open
    /// one that may give the state that an answer needs.
    fn descend(&mut self, specification: &S) -> bool {
        let deadline = self.deadline();
        let is_open = self.is_open_last();
        let needed = self.waiting.iter().find_map(|at| self.operations[*at].needs.clone());
        for priority in [Priority::Answered, Priority::Needed, Priority::Other] {
            for next in 0..self.waiting.len() {
                let at = self.waiting[next];
                let entry = &self.operations[at];
                if entry.invoked >= deadline {
                    break;
                }
                let Some(call) = entry.call.as_ref().filter(|_| !entry.is_read_only) else { continue };
                let gives = || needed.as_ref().is_some_and(|needed| specification.may_give(call, needed));
                let own = if entry.answered() {
                    Priority::Answered
                } else if gives() {
                    Priority::Needed
                } else {
                    Priority::Other
                };
                if own != priority || (is_open && specification.overwrites(call)) {
                    continue;
                }
                let Some(state) = specification.step(&self.state, call) else { continue };
                if self.try_place(specification, next, state) {
                    return true;
                }
            }
        }
        false
    }

    /// Places an operation, unless it was already tried here, or it is open and either changes nothing or
    /// equals an earlier open one.
    fn try_place(&mut self, specification: &S, next: usize, state: S::State) -> bool {
        let at = self.waiting[next];
        let entry = &self.operations[at];
        if !entry.answered() && state == self.state {
            return false;
        }
        let depends = |call| !specification.answers_alike(call);
        let assumption = if !entry.answered() && entry.call.as_ref().is_some_and(depends) {
            zobrist(ASSUMED_STATE, at, number(&mut self.numbers, &self.state))
        } else {
            0
        };
        let last = if entry.answered() { 0 } else { LAST_OPEN };
        let fingerprint =
            self.fingerprint.wrapping_add(zobrist(PLACED, at, 0)).wrapping_add(assumption).wrapping_add(last);
        if !self.failed.is_empty() && self.failed.contains(&(fingerprint, number(&mut self.numbers, &state)))
        {
            return false;
        }
        // This check comes last because it scans all waiting operations, and the cache rejects most
        // candidates.
        if self.has_earlier_duplicate(next) {
            return false;
        }
        self.operations[at].assumption = assumption;
        self.fingerprint = self.fingerprint.wrapping_add(assumption);
        self.place(next, state);
        true
    }

    /// Whether the last placed operation is open.
    fn is_open_last(&self) -> bool {
        self.frames.last().is_some_and(|frame| !self.operations[frame.operation].answered())
    }

    /// Whether this operation is open and equals an earlier open one, which can take its place.
    fn has_earlier_duplicate(&self, next: usize) -> bool {
        let entry = &self.operations[self.waiting[next]];
        let equal = |at: &usize| {
            let other = &self.operations[*at];
            !other.answered() && other.call == entry.call
        };
        !entry.answered() && self.waiting[..next].iter().any(equal)
    }

    /// Places an operation that waits.
    fn place(&mut self, next: usize, state: S::State) {
        let at = self.waiting.remove(next);
        let entry = &self.operations[at];
        self.required -= usize::from(entry.answered());
        self.fingerprint = if entry.is_read_only {
            self.fingerprint.wrapping_sub(zobrist(WAITING_READ, at, 0))
        } else {
            self.fingerprint.wrapping_add(zobrist(PLACED, at, 0))
        };
        let before = std::mem::replace(&mut self.state, state);
        self.frames.push(Frame { operation: at, before });
    }

    /// Undoes the last placement. Returns whether it removed an operation that changes the state.
    fn undo(&mut self) -> bool {
        let Some(Frame { operation: at, before }) = self.frames.pop() else { return false };
        self.state = before;
        let entry = &mut self.operations[at];
        let assumption = std::mem::take(&mut entry.assumption);
        if !entry.is_read_only {
            self.fingerprint = self.fingerprint.wrapping_sub(assumption).wrapping_sub(zobrist(PLACED, at, 0));
        }
        let changes = !entry.is_read_only;
        self.wait(at);
        changes
    }

    /// Records the configuration as failed, and undoes the last operation that changes the state. Returns
    /// false if there is none.
    fn give_up(&mut self) -> bool {
        while let Some(frame) = self.frames.last() {
            if !self.operations[frame.operation].is_read_only {
                let number = number(&mut self.numbers, &self.state);
                let last = if self.is_open_last() { LAST_OPEN } else { 0 };
                self.failed.insert((self.fingerprint.wrapping_add(last), number));
                return self.undo();
            }
            self.undo();
        }
        false
    }
}

/// The number of a state.
fn number<T: Clone + Eq + std::hash::Hash>(numbers: &mut FxHashMap<T, u32>, state: &T) -> u32 {
    if let Some(number) = numbers.get(state) {
        return *number;
    }
    let number = numbers.len() as u32;
    numbers.insert(state.clone(), number);
    number
}

/// An operation is placed and changes the state.
const PLACED: u64 = 0;
/// A read-only operation is waiting.
const WAITING_READ: u64 = 1;
/// An open operation is placed, and its answer depends on the state with that number.
const ASSUMED_STATE: u64 = 2;

/// Added to the hash if the last placed operation is open, because fewer operations may follow it.
const LAST_OPEN: u128 = 1;

/// A 128-bit hash of one fact about an operation. A sum of such hashes identifies a set of facts, as in
/// Zobrist hashing ("A new hashing method with application for game playing", 1970). Two sets collide with
/// probability 2^-128.
fn zobrist(what: u64, operation: usize, state: u32) -> u128 {
    let seed = (operation as u64) << 34 | u64::from(state) << 2 | what;
    u128::from(mix(seed)) << 64 | u128::from(mix(!seed))
}

/// The last part of `SplitMix64` (Steele, Lea and Flood, "Fast splittable pseudorandom number generators",
/// 2014).
fn mix(seed: u64) -> u64 {
    let mut mixed = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
    mixed = (mixed ^ mixed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ mixed >> 31
}
