//! The part of a specification that the search uses.

use std::hash::Hash;

/// States and steps. The methods mean what those of [`crate::Specification`] mean. This crate's
/// specifications build a machine for each search, with states made for that history.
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
