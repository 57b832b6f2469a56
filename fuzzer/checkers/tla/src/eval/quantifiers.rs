//! `\E` and `\A`. A body that fails without reading the bound name fails for every element, so the others are
//! not tried.
//!
//! `\E i, j \in Server, n \in 1..Len(log[i]) : state[i] = Leader /\ ...` then costs one test for each
//! follower.

use super::scope::{Env, with_watched};
use super::{Context, Machine, READS_BOUND};
use crate::error::Fallible;
use crate::program::Node;

impl Machine<'_> {
    /// Records a side effect: a next state, a random draw, or access to a register or a file. Enclosing
    /// quantifiers must then visit every element, even if the body never reads it.
    #[inline]
    pub(super) fn note_effect(&self) {
        self.note(READS_BOUND);
    }
}

impl Context<'_> {
    /// Calls `test` with each element of a set in a scope, until it returns true.
    #[inline]
    pub(super) fn for_some(
        &self,
        set: &Node,
        env: Env<'_>,
        mut test: impl FnMut(Env<'_>) -> Fallible<bool>,
    ) -> Fallible<bool> {
        let machine = self.machine;
        let bit = machine.next_bound.get();
        // An explanation shows the element that got furthest.
        let may_skip = bit != 0 && machine.probe.is_none();
        let mut holds = false;
        machine.next_bound.set(bit << 1);
        let result = self.any(set, env, |element| {
            machine.reads.set(machine.reads.get() & !bit);
            holds = with_watched(element, bit, env, &mut test)?;
            Ok(holds || may_skip && machine.reads.get() & bit == 0)
        });
        machine.next_bound.set(bit);
        machine.reads.set(machine.reads.get() & !bit);
        result.map(|_| holds)
    }
}
