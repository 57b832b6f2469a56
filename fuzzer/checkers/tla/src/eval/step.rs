//! An action as a test of two known states, as in a refinement or a condition of fairness.
//!
//! Most disjuncts of such an action are false, usually because of the `UNCHANGED` at their end, so
//! `UNCHANGED` is tested first. Only the false conjunct counts as read, so a [quantifier](super::quantifiers)
//! stops early if that conjunct ignores its bound name. The result equals TLC's, except that TLC may report
//! an error in a conjunct that is skipped here.

use super::scope::{Env, thunk};
use super::{Context, READS_BOUND, READS_NEXT, READS_STATE};
use crate::error::Fallible;
use crate::program::{Node, Op, indexes};
use crate::value::Value;

/// The last value of an [`Op::Mapped`], primed or not.
pub(super) struct Mapped {
    node: u32,
    primed: bool,
    state_stamp: u64,
    value: Value,
}

impl Context<'_> {
    #[inline(never)]
    pub(super) fn all_in_any_order(&self, conjuncts: &[Node], env: Env<'_>) -> Fallible<bool> {
        let reads = &self.machine.reads;
        let before = reads.get() & READS_BOUND;
        let mut bound = before;
        let frames = conjuncts.iter().filter(|conjunct| matches!(conjunct.op, Op::Unchanged(_)));
        for frame in frames {
            // Ignore errors here, because an earlier conjunct may guard against them.
            if self.changes(frame, env) == Ok(true) {
                return Ok(false);
            }
        }
        for conjunct in conjuncts {
            reads.set(reads.get() & !READS_BOUND | before);
            if !self.truth(conjunct, env)? {
                return Ok(false);
            }
            bound |= reads.get();
        }
        self.machine.note(bound);
        Ok(true)
    }

    /// Whether an `UNCHANGED`, or a part of its tuple, is false.
    fn changes(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.changes(node, env));
        }
        match &node.op {
            Op::Unchanged(Some(variables)) if !self.primed => {
                self.machine.note(READS_STATE | READS_NEXT);
                Ok(indexes(**variables)
                    .any(|index| self.next(index).is_some_and(|next| *next != self.state[index])))
            }
            Op::Unchanged(None) | Op::Tuple => {
                let mut changes = node.children.iter().map(|child| self.changes(child, env));
                changes.find(|changes| *changes != Ok(false)).unwrap_or(Ok(false))
            }
            Op::Call(_) => self.machine.enter(node, env, |body, env| self.changes(body, env)),
            Op::Variable(_) | Op::Mapped(..) => self.is_same_next(node, env).map(|is_same| !is_same),
            _ => thunk(node, env).map_or(Ok(false), |thunk| self.changes(thunk.node, thunk.env)),
        }
    }

    /// Evaluates an instance's variable that is mapped to a closed expression. The value is cached, because
    /// an action mentions it many times.
    #[inline(never)]
    pub(super) fn mapped(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let all = &self.machine.mapped;
        let is_own = |known: &Mapped| known.node == node.id && known.primed == self.primed;
        if let Some(known) =
            all.borrow().iter().find(|known| is_own(known) && known.state_stamp == self.state_stamp)
        {
            return Ok(known.value.clone());
        }
        let (value, reads) = self.machine.watching(|| self.value(&node.children[0], env));
        let value = value?;
        // The expression is closed, so these bits mean a side effect, which forbids caching.
        if reads & READS_BOUND != 0 {
            return Ok(value);
        }
        let mut all = all.borrow_mut();
        all.retain(|known| !is_own(known));
        all.push(Mapped {
            node: node.id,
            primed: self.primed,
            state_stamp: self.state_stamp,
            value: value.clone(),
        });
        Ok(value)
    }
}
