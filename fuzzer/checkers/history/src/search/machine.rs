//! The part of a specification that the search uses.

use std::hash::Hash;

/// A state machine, with the methods of [`crate::Specification`]. The built-in specifications construct one
/// for each search, with compact states tailored to the history.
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

    /// The needed states that the call may lead to, if they can be listed. Otherwise the search asks
    /// `may_give` of each.
    fn gives(&self, _call: &Self::Call) -> Option<Vec<Self::State>> {
        None
    }
}
