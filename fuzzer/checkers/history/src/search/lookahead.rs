//! Which operations need a state that no other can bring about any more.

use super::Machine;
use super::lists::Lists;
use super::states::{StateId, States};
use crate::plan::Item;

/// The lookahead is off if it would ask [`crate::Specification::may_give`] more often than this,
const QUESTIONS_MAX: usize = 20_000_000;
/// or keep more pairs of operation and state than this, plus 16 for each operation.
const PAIRS_MAX: usize = 1_000_000;

/// For each needed state, how many operations need it and how many may bring it about, of those still to be placed.
/// Needed states have the first numbers.
pub(super) struct Lookahead {
    needing: Vec<u32>,
    giving: Vec<u32>,
    /// By operation: the state that it needs.
    needs: Vec<Option<u32>>,
    /// By operation: the states that it may bring about.
    gives: Lists,
    /// Too large: nothing is known.
    off: bool,
}

impl Lookahead {
    /// Numbers the needed states, for which `states` must be empty.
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
        let pairs = givers(machine, items, states);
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
        let mut giving = vec![0; count];
        for id in needs.iter().flatten() {
            needing[*id as usize] += 1;
        }
        for (_, id) in &pairs {
            giving[*id] += 1;
        }
        let gives = Lists::of_pairs(needs.len(), &pairs);
        Self { needing, giving, needs, gives, off }
    }

    pub(super) fn place(&mut self, item: usize) {
        if let Some(id) = self.needs[item] {
            self.needing[id as usize] -= 1;
        }
        for id in self.gives.of(item) {
            self.giving[*id as usize] -= 1;
        }
    }

    pub(super) fn unplace(&mut self, item: usize) {
        if let Some(id) = self.needs[item] {
            self.needing[id as usize] += 1;
        }
        for id in self.gives.of(item) {
            self.giving[*id as usize] += 1;
        }
    }

    /// Whether no other operation needs any more what this one may bring about.
    pub(super) fn is_needless(&self, item: usize) -> bool {
        !self.off && !self.is_needed(item)
    }

    /// Whether the operation is known to bring about a state that some other still needs.
    pub(super) fn is_needed(&self, item: usize) -> bool {
        self.gives.of(item).iter().any(|id| self.needing[*id as usize] > 0)
    }

    /// Whether everything may be possible, from this state.
    pub(super) fn alive_at_first(&self, state: StateId) -> bool {
        let given = |id: usize| self.giving[id] > 0 || id == state.0 as usize;
        (0..self.needing.len()).all(given)
    }

    /// Whether what remains may still be possible, after this operation was placed and led from one state to another.
    pub(super) fn alive(&self, item: usize, from: StateId, to: StateId) -> bool {
        let lost = |id: u32| {
            let at = id as usize;
            id != to.0 && self.needing.get(at).is_some_and(|count| *count > 0) && self.giving[at] == 0
        };
        !lost(from.0) && !self.gives.of(item).iter().any(|id| lost(*id))
    }
}

/// Each operation with each needed state that it may bring about. None if there are too many.
fn givers<M: Machine>(
    machine: &M,
    items: &[Item<M::Call>],
    states: &States<M::State>,
) -> Option<Vec<(usize, usize)>> {
    let mut pairs = Vec::new();
    let mut questions = 0;
    for (at, item) in items.iter().enumerate() {
        if let Some(given) = machine.gives(&item.call) {
            for state in &given {
                if let Some(id) = states.find(state) {
                    pairs.push((at, id.0 as usize));
                }
            }
        } else {
            questions += states.len();
            for id in 0..states.len() {
                if machine.may_give(&item.call, states.state(StateId(id as u32))) {
                    pairs.push((at, id));
                }
            }
        }
        if questions > QUESTIONS_MAX || pairs.len() > PAIRS_MAX + 16 * items.len() {
            return None;
        }
    }
    Some(pairs)
}
