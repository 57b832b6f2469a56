//! Takes the place of `stack` without the feature `places`: every stack is empty.

use super::frame::Frame;

pub(super) const UNKNOWN_PLACE: &str = "an unknown place";
pub(super) const UNKNOWN_CALLER: &str = UNKNOWN_PLACE;

pub(super) struct Stack;

#[expect(clippy::unused_self, reason = "the methods are those of the real stack")]
impl Stack {
    pub(super) fn capture() -> Self {
        Self
    }

    pub(super) fn addresses(&self) -> Vec<usize> {
        Vec::new()
    }

    pub(super) fn frames(self) -> Vec<Frame> {
        Vec::new()
    }
}
