//! Choices that a system [makes itself](crate::System::inner_choice), inside a step.
//!
//! A server sends a hundred packets a second. If each were a step, they would hide the few steps that matter,
//! and deleting one would shift all later ones. Inner choices follow the same rules as other choices, but the
//! trace shows only their client events and crashes.

use super::messages::Outgoing;
use super::{Contents, Environment, Next};
use crate::adapter::context::CallState;
use crate::report::Report;
use crate::schedule::choice::Choice;

/// The state of the enclosing step, saved while inner choices run.
pub(crate) struct OuterStep {
    keeps_messages: bool,
    sent_at: Option<u32>,
    sent: usize,
    died: bool,
}

impl Environment {
    /// Whether messages and disk operations are traced now.
    #[inline]
    pub(super) fn traces_io(&self) -> bool {
        self.watch.trace && !self.is_inner
    }

    pub(crate) fn begin_inner(&mut self, report: &Report) -> OuterStep {
        self.is_inner = true;
        let keeps_messages = std::mem::take(&mut self.keeps_messages);
        OuterStep { keeps_messages, sent_at: report.sent_at, sent: report.sent.len(), died: self.died }
    }

    pub(crate) fn apply_inner(
        &mut self,
        choice: Choice,
        call_state: &mut CallState,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Next {
        debug_assert!(matches!(
            choice,
            Choice::Deliver(_)
                | Choice::Timer { .. }
                | Choice::Request { .. }
                | Choice::Abandon { .. }
                | Choice::Crash { .. }
        ));
        self.apply(choice, call_state, contents, report).unwrap_or(Next::Skipped)
    }

    /// Restores the enclosing step. Messages of inner choices that still wait count as sent by that step.
    pub(crate) fn end_inner(&mut self, outer: &OuterStep, contents: &dyn Contents, report: &mut Report) {
        self.is_inner = false;
        self.keeps_messages = outer.keeps_messages;
        self.died = outer.died;
        report.sent_at = outer.sent_at;
        for id in report.sent.split_off(outer.sent) {
            let links = &self.enabled.links;
            let Some((number, _)) = links.position(id).and_then(|at| links.peek(id, at)) else { continue };
            report.sent.push(id);
            if self.watch.trace {
                self.trace_sent(Outgoing { from: id.from, to: id.to, kind: id.kind, number }, contents);
            }
        }
    }
}
