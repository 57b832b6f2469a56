//! The part of a specification that the search uses.

use crate::Specification;
use std::hash::Hash;

/// States and steps. The methods mean what those of [`Specification`] mean. This crate's specifications build a machine for
/// each search, with states made for that history.
pub(crate) trait Machine {
    type State: Eq + Hash;
    type Call: PartialEq;

    fn init(&self) -> Self::State;
    fn step(&self, state: &Self::State, call: &Self::Call) -> Option<Self::State>;
    fn only_looks(&self, call: &Self::Call) -> bool;

    fn overwrites(&self, _call: &Self::Call) -> bool {
        false
    }

    fn needs(&self, _call: &Self::Call) -> Option<Self::State> {
        None
    }

    fn may_give(&self, _call: &Self::Call, _state: &Self::State) -> bool {
        true
    }

    /// The needed states that the call may lead to, if they can be listed. Otherwise the search asks `may_give` of each.
    fn gives(&self, _call: &Self::Call) -> Option<Vec<Self::State>> {
        None
    }
}

/// A specification with its own states.
pub(crate) struct Plain<'a, S: ?Sized>(pub(crate) &'a S);

impl<S: Specification + ?Sized> Machine for Plain<'_, S> {
    type State = S::State;
    type Call = S::Call;

    fn init(&self) -> S::State {
        self.0.init()
    }

    fn step(&self, state: &S::State, call: &S::Call) -> Option<S::State> {
        self.0.step(state, call)
    }

    fn only_looks(&self, call: &S::Call) -> bool {
        self.0.only_looks(call)
    }

    fn overwrites(&self, call: &S::Call) -> bool {
        self.0.overwrites(call)
    }

    fn needs(&self, call: &S::Call) -> Option<S::State> {
        self.0.needs(call)
    }

    fn may_give(&self, call: &S::Call, state: &S::State) -> bool {
        self.0.may_give(call, state)
    }
}
