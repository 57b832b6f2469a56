//! The ledger: which states the database may be in after a start.

use crate::contents::State;
use std::collections::VecDeque;

/// How many older states are kept, to distinguish a rolled-back commit from a mixture of commits.
const PAST_MAX: usize = 256;

/// The history of commits, as the client knows it.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    /// The last state that is known to be durable, then the later states that may have reached the disk.
    states: Vec<State>,
    /// The states before the durable one.
    past: VecDeque<State>,
}

/// Where a state stands in the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// The last state that is known to be durable.
    Durable,
    /// A later state, but not the newest.
    Later,
    /// The newest state that may have reached the disk.
    Last,
    /// A state that a durable commit has replaced.
    Past,
    /// Never committed.
    Nowhere,
}

impl Ledger {
    /// A new execution: an empty database.
    pub(crate) fn reset(&mut self) {
        self.past.clear();
        self.states.clear();
        self.states.push(State::default());
    }

    /// A commit was acknowledged.
    pub(crate) fn committed(&mut self, state: &State, durable: bool) {
        self.states.push(*state);
        if durable {
            self.settle(self.states.len() - 1);
        }
    }

    /// A commit was begun, and nobody knows how it ended.
    pub(crate) fn begun(&mut self, state: &State) {
        self.states.push(*state);
    }

    /// Looks up the state that a client has found. From now on, that state must be durable.
    pub(crate) fn found(&mut self, state: &State) -> Place {
        // From the end, as a commit may have changed nothing.
        match self.states.iter().rposition(|known| known == state) {
            Some(at) => {
                let last = at + 1 == self.states.len();
                self.settle(at);
                if last {
                    Place::Last
                } else if at == 0 {
                    Place::Durable
                } else {
                    Place::Later
                }
            }
            None if self.past.contains(state) => Place::Past,
            None => Place::Nowhere,
        }
    }

    /// Makes one state the durable one, and forgets the later states, which must never come back.
    fn settle(&mut self, at: usize) {
        self.past.extend(self.states.drain(..at));
        self.states.truncate(1);
        let excess = self.past.len().saturating_sub(PAST_MAX);
        self.past.drain(..excess);
    }

    /// How many states a restart may find.
    pub(crate) fn open(&self) -> usize {
        self.states.len()
    }
}

#[cfg(test)]
mod tests {
    use super::{Ledger, Place};
    use crate::contents::State;

    fn state(number: u32) -> State {
        let mut state = State::default();
        state.contents[0][0] = number;
        state
    }

    #[test]
    fn what_is_durable_stays_and_the_rest_is_lost_from_the_end() {
        let ledger = |find: u32| {
            let mut ledger = Ledger::default();
            ledger.reset();
            ledger.committed(&state(1), true);
            ledger.committed(&state(2), true);
            ledger.committed(&state(3), false);
            ledger.committed(&state(4), false);
            ledger.begun(&state(5));
            (ledger.found(&state(find)), ledger)
        };
        let places = [
            Place::Past,
            Place::Past,
            Place::Durable,
            Place::Later,
            Place::Later,
            Place::Last,
            Place::Nowhere,
        ];
        for (number, place) in (0..).zip(places) {
            assert_eq!(ledger(number).0, place, "state {number}");
        }
        // What was found stays: the state before it is past now, the one behind it never was.
        let (_, mut after) = ledger(3);
        assert_eq!(after.open(), 1);
        assert_eq!(after.found(&state(3)), Place::Last);
        assert_eq!(after.found(&state(2)), Place::Past);
        assert_eq!(after.found(&state(4)), Place::Nowhere);
    }

    #[test]
    fn a_durable_commit_makes_earlier_ones_durable() {
        let mut ledger = Ledger::default();
        ledger.reset();
        ledger.committed(&state(1), false);
        ledger.committed(&state(2), true);
        assert_eq!(ledger.found(&state(1)), Place::Past);
        assert_eq!(ledger.found(&state(2)), Place::Last);
    }
}
