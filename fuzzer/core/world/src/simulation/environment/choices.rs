//! Executes a choice, as far as that needs no code of a node.

use super::{Contents, Environment};
use crate::adapter::context::CallState;
use crate::adapter::system::Input;
use crate::report::{Effect, Report};
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::{Choice, When};
use crate::state::last_step::LastStep;
use misrule_models::NodeId;

/// What the world must do to complete a choice.
pub(crate) enum Next {
    /// Hand the input to the node. A message comes as the number of its content.
    Handle(NodeId, Input<u32>),
    /// Let the system carry out the fault of this server.
    Inject(NodeId),
    Restart(NodeId),
    Crash(NodeId, Keep),
    /// Nothing: no node runs.
    Done,
    /// Nothing: the choice does not apply, and the report says why.
    Skipped,
}

impl Environment {
    /// Begins a step.
    pub(crate) fn begin_choice(
        &mut self,
        choice: Choice,
        call_state: &mut CallState,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Next {
        self.begin_step(report);
        report.choice = choice;
        // Any schedule may be replayed, so a choice that does not apply is no error.
        self.apply(choice, call_state, contents, report).unwrap_or_else(|effect| {
            report.effect = effect;
            Next::Skipped
        })
    }

    #[inline]
    pub(super) fn apply(
        &mut self,
        choice: Choice,
        call_state: &mut CallState,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Result<Next, Effect> {
        if self.has_ended_early {
            return Err(Effect::DISK_FULL);
        }
        match choice {
            Choice::Deliver(id) => {
                let number = self.deliver(id, contents, report)?;
                Ok(Next::Handle(id.to, Input::Message { from: id.from, message: number }))
            }
            Choice::Timer { node, timer } => {
                self.check_timer(node, timer).map_err(Effect::Skipped)?;
                if self.clock.is_some() {
                    self.fire(node, timer);
                }
                Ok(Next::Handle(node, Input::Timer(timer)))
            }
            Choice::Local { node, step } => {
                self.check_local(node, step).map_err(Effect::Skipped)?;
                Ok(Next::Handle(node, Input::Local(step)))
            }
            other => self.apply_uncommon(other, call_state, contents, report),
        }
    }

    /// Executes any choice but a delivery, timer or local step. It is not inlined, to keep the hot path
    /// small.
    #[inline(never)]
    fn apply_uncommon(
        &mut self,
        choice: Choice,
        call_state: &mut CallState,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) -> Result<Next, Effect> {
        self.check(choice).map_err(Effect::Skipped)?;
        match choice {
            Choice::Request { node, operation, argument, client } => {
                return Ok(Next::Handle(node, self.request(node, operation, argument, client)));
            }
            Choice::Retry { node, client } => return Ok(Next::Handle(node, self.retry(node, client))),
            Choice::Crash { node, keep } => return Ok(Next::Crash(node, keep)),
            Choice::Restart { node } => {
                // Nodes that sent to it while it was down had no connection.
                self.disconnect(node, contents);
                call_state.restarts = true;
                return Ok(Next::Restart(node));
            }
            Choice::Abandon { client } => self.abandon(client),
            Choice::Drop(id) => self.lose(id, contents, report)?,
            Choice::Duplicate(id) => self.duplicate(id, contents, report)?,
            Choice::CrashAt { node, at, keep } => self.arm_crash(node, at, keep),
            Choice::Disk { node, outcome, at } => self.arm_outcome(node, outcome, at)?,
            Choice::Cut { from, to }
            | Choice::Heal { from, to }
            | Choice::Clog { from, to }
            | Choice::Unclog { from, to } => self.block(choice.kind(), from, to),
            Choice::Jump { node, ticks } => self.jump(node, ticks)?,
            Choice::Draw { node, name, value } => call_state.draws.fix(node, name, value),
            _ if let Some(kind) = choice.server_fault() => return Ok(self.inject(kind, choice.about().0)),
            _ => unreachable!("`apply` takes the common choices, and `check` refuses a recovery"),
        }
        Ok(Next::Done)
    }

    /// Counts a choice that was executed. `node` is the node that it ran or stopped.
    #[inline]
    pub(crate) fn end_choice(&mut self, choice: Choice, node: Option<NodeId>, report: &mut Report) {
        report.effect = Effect::Applied;
        if self.clock.is_some() {
            self.enable_due_timers();
        }
        // A fault that waits for a message or a disk operation counts as applied only when it meets one.
        let kind = choice.kind();
        let waits = matches!(choice, Choice::CrashAt { .. }) || kind.row().when == When::Met;
        // Servers count their own faults.
        if let Some(count) = self.faults.get_mut(kind as usize) {
            count.drawn += 1;
            count.applied += u64::from(!waits);
        }
        self.note_last_step(report.choice, node);
    }

    #[inline]
    pub(super) fn note_last_step(&mut self, choice: Choice, node: Option<NodeId>) {
        let done = std::mem::take(&mut self.current_step);
        let number = self.enabled.last().number + 1;
        self.enabled.last = LastStep { number, choice: Some(choice), node, died: self.died, ..done };
    }
}
