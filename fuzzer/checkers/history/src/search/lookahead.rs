//! Detects dead ends: an operation needs a state that no remaining operation can produce.

use super::Machine;
use super::lists::Lists;
use super::states::{StateId, States};
use crate::plan::Item;

/// The lookahead is disabled if it would call [`crate::Specification::may_give`] more often than this.
const QUERIES_MAX: usize = 20_000_000;
/// The lookahead is disabled if it would store more (operation, state) pairs than this, plus 16 per
/// operation.
const PAIRS_MAX: usize = 1_000_000;

/// For each needed state, counts the unplaced operations that need it and those that may produce it. The
/// needed states get the lowest IDs.
pub(super) struct Lookahead {
    needing: Vec<u32>,
    producing: Vec<u32>,
    /// By operation: the state that it needs.
    needs: Vec<Option<u32>>,
    /// For each operation, the states that it may produce.
    gives: Lists,
    /// Whether the lookahead is disabled because the history is too large.
    off: bool,
}

impl Lookahead {
    /// Assigns IDs to the needed states. `states` must be empty.
    pub(super) fn new<M: Machine>(
        machine: &M,
        items: &[Item<M::Call>],
        states: &mut States<M::State>,
    ) -> Self {
        let mut needs = Vec::with_capacity(items.len());
        for item in items {
            let needed = if item.returned.is_some() { machine.needs(&item.call) } else { None };
            needs.push(needed.map(|state| states.id(state).0));
        }
        let pairs = producers(machine, items, states);
        Self::count(needs, pairs, states.len())
    }

    /// The part of [`new`](Self::new) that is the same for all machines, and so is compiled once.
    fn count(mut needs: Vec<Option<u32>>, pairs: Option<Vec<(usize, usize)>>, states: usize) -> Self {
        let off = pairs.is_none();
        let pairs = pairs.unwrap_or_default();
        if off {
            needs.fill(None);
        }
        let count = if off { 0 } else { states };
        let mut needing = vec![0; count];
        let mut producing = vec![0; count];
        for id in needs.iter().flatten() {
            needing[*id as usize] += 1;
        }
        for (_, id) in &pairs {
            producing[*id] += 1;
        }
        let gives = Lists::of_pairs(needs.len(), &pairs);
        Self { needing, producing, needs, gives, off }
    }

    pub(super) fn place(&mut self, item: usize) {
        if let Some(id) = self.needs[item] {
            self.needing[id as usize] -= 1;
        }
        for id in self.gives.of(item) {
            self.producing[*id as usize] -= 1;
        }
    }

    pub(super) fn unplace(&mut self, item: usize) {
        if let Some(id) = self.needs[item] {
            self.needing[id as usize] += 1;
        }
        for id in self.gives.of(item) {
            self.producing[*id as usize] += 1;
        }
    }

    /// Whether no remaining operation needs a state that this one may produce.
    pub(super) fn is_needless(&self, item: usize) -> bool {
        !self.off && !self.is_needed(item)
    }

    /// Whether the operation is known to bring about a state that some other still needs.
    pub(super) fn is_needed(&self, item: usize) -> bool {
        self.gives.of(item).iter().any(|id| self.needing[*id as usize] > 0)
    }

    /// Whether every needed state is the initial `state` or has a producer.
    pub(super) fn is_initially_feasible(&self, state: StateId) -> bool {
        let given = |id: usize| self.producing[id] > 0 || id == state.0 as usize;
        (0..self.needing.len()).all(given)
    }

    /// Whether every needed state may still be reached after `item` has changed the state from `from` to
    /// `to`.
    pub(super) fn is_feasible(&self, item: usize, from: StateId, to: StateId) -> bool {
        let lost = |id: u32| {
            let at = id as usize;
            id != to.0 && self.needing.get(at).is_some_and(|count| *count > 0) && self.producing[at] == 0
        };
        !lost(from.0) && !self.gives.of(item).iter().any(|id| lost(*id))
    }
}

/// All pairs of an operation and a needed state that it may produce; `None` if there are too many.
fn producers<M: Machine>(
    machine: &M,
    items: &[Item<M::Call>],
    states: &States<M::State>,
) -> Option<Vec<(usize, usize)>> {
    let mut pairs = Vec::new();
    let mut queries = 0;
    for (at, item) in items.iter().enumerate() {
        if let Some(given) = machine.gives(&item.call) {
            for state in &given {
                if let Some(id) = states.find(state) {
                    pairs.push((at, id.0 as usize));
                }
            }
        } else {
            queries += states.len();
            for id in 0..states.len() {
                if machine.may_give(&item.call, states.state(StateId(id as u32))) {
                    pairs.push((at, id));
                }
            }
        }
        if queries > QUERIES_MAX || pairs.len() > PAIRS_MAX + 16 * items.len() {
            return None;
        }
    }
    Some(pairs)
}
