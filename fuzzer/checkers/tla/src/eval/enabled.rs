//! `ENABLED`, also of the actions that fairness names.

use super::scope::{Env, thunk};
use super::{Context, Continuation, Path, READS_BOUND, READS_NEXT, READS_STATE};
use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::program::{Node, Op, Refinement};

#[cold]
pub(super) fn below_free(span: Span) -> Box<Problem> {
    ErrorKind::Unsupported.at(span, "misrule cannot evaluate this below the ENABLED of a refinement mapping")
}

impl Context<'_> {
    /// Whether the action has a step for which `accepts` is true. The primed variables of the instance `free`
    /// are bound before substitution.
    pub(super) fn enabled(
        &self,
        action: &Node,
        env: Env<'_>,
        free: Option<Refinement>,
        accepts: Continuation<'_>,
    ) -> Fallible<bool> {
        let state = if self.primed { self.next_state(action)? } else { self.state.into() };
        let here = Path::at(state);
        let before = self.machine.reads.get();
        let quiet = self.machine.probe.map(super::Probe::silence);
        let enabled = Context { free, ..self.machine.at(&here) }.act(action, env, accepts);
        drop(quiet);
        let bound = self.machine.reads.get() & READS_BOUND;
        self.machine.reads.set(before | bound | if self.primed { READS_NEXT } else { READS_STATE });
        enabled
    }

    /// `node' = node`, but false instead of an error for incomparable values. TLC evaluates the action first,
    /// so it may never compare them.
    pub(super) fn is_same_next(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        Ok(self.prime(node.span)?.eval(node, env)? == self.eval(node, env)?)
    }

    /// Whether a subscript can change in this step. A variable can if the action leaves it open.
    pub(super) fn may_change(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.may_change(node, env));
        }
        match node.op {
            Op::Tuple => {
                let mut changes = node.children.iter().map(|child| self.may_change(child, env));
                changes.find(|changes| *changes != Ok(false)).unwrap_or(Ok(false))
            }
            Op::Call(_) | Op::Let => self.machine.enter(node, env, |body, env| self.may_change(body, env)),
            _ => match thunk(node, env) {
                Some(thunk) => self.may_change(thunk.node, thunk.env),
                None => Ok(self.target(node, env, true).is_some() || !self.is_same_next(node, env)?),
            },
        }
    }
}
