//! Choices that a system [makes itself](crate::System::inner_choice), inside a step.
//!
//! A server sends a hundred packets a second. As steps they would bury the few that matter, and each deletion would move all
//! later ones. They follow the rules of any choice, but only what clients and crashes do shows in the trace.

use super::messages::Outgoing;
use super::{Contents, Environment, Next};
use crate::choice::Choice;
use crate::context::Turn;
use crate::report::Report;

/// What the step itself had, while inner choices run.
pub(crate) struct Outer {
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

    pub(crate) fn begin_inner(&mut self, report: &Report) -> Outer {
        self.is_inner = true;
        let keeps_messages = std::mem::take(&mut self.keeps_messages);
        Outer { keeps_messages, sent_at: report.sent_at, sent: report.sent.len(), died: self.died }
    }

    pub(crate) fn act_inside(
        &mut self,
        choice: Choice,
        turn: &mut Turn,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Next {
        debug_assert!(matches!(choice, Choice::Deliver(_) | Choice::Timer { .. } | Choice::Abandon { .. }));
        self.act(choice, turn, contents, report).unwrap_or(Next::Skipped)
    }

    /// The messages that still wait count as sent by the step.
    pub(crate) fn end_inner(&mut self, outer: &Outer, contents: &dyn Contents, report: &mut Report) {
        self.is_inner = false;
        self.keeps_messages = outer.keeps_messages;
        self.died = outer.died;
        report.sent_at = outer.sent_at;
        for id in report.sent.split_off(outer.sent) {
            let links = &self.enabled.links;
            let Some((number, _)) = links.position(id).and_then(|at| links.look(id, at)) else { continue };
            report.sent.push(id);
            if self.watch.trace {
                self.tell_sent(Outgoing { from: id.from, to: id.to, kind: id.kind, number }, contents);
            }
        }
    }

    /// Ends the trace of a step of such a system with its time, and a hash of all that the trace leaves out.
    pub(super) fn tell_time(&mut self) {
        let Some(timing) = self.enabled.timing() else { return };
        let Some(cluster) = timing.cluster else { return };
        let time = format!("time {}.{:03} s", timing.now / 1_000_000, timing.now / 1_000 % 1_000);
        self.tell(time);
        self.tell(format!("traffic {:016x}", cluster.digest));
    }
}
