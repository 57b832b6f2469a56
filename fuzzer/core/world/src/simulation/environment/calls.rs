//! Before and after a call into a node.

use super::Environment;
use super::violations::node_violation;
use crate::adapter::context::{CallState, Drawn};
use crate::adapter::system::{BootError, Input};
use crate::report::Report;
use crate::schedule::choice::ChoiceKind;
use crate::schedule::choice::keep::Keep;
use crate::state::disk;
use crate::support::panics::{Unwound, guard};
use misrule_models::NodeId;

/// Runs a node's start inside [`guard`]. An error comes back as if the node had thrown it.
pub(crate) fn guard_start(
    node: NodeId,
    start: &mut dyn FnMut() -> Result<(), BootError>,
) -> Result<(), Box<Unwound>> {
    guard(node, start)?.map_err(Unwound::thrown)
}

impl Environment {
    /// Prepares a node's start. [`end_call`](Self::end_call) must follow.
    pub(crate) fn begin_start(&mut self, node: NodeId, call_state: &mut CallState) {
        // Until here the disk stayed as it was at the crash, so that `crash_states` could list alternatives.
        if let Some(disk) = self.disk_mut(node) {
            disk.recover();
        }
        self.begin_call(node, call_state);
    }

    /// Prepares a node to handle an input. [`end_call`](Self::end_call) must follow.
    #[inline]
    pub(crate) fn begin_handling(&mut self, node: NodeId, input: &Input<u32>, call_state: &mut CallState) {
        debug_assert!(self.enabled.is_up(node), "only a running node gets an input");
        self.begin_call(node, call_state);
        // Timers and local steps happen once. The node may ask for them again during the call.
        match *input {
            Input::Timer(timer) => {
                call_state.timers &= !(1 << timer);
                if self.enabled.has_long_calls {
                    call_state.cut_off = self.cut_off_from(node);
                }
            }
            Input::Local(step) => call_state.locals &= !(1 << step),
            Input::Message { .. } | Input::Request { .. } => {}
        }
    }

    #[inline(never)]
    fn cut_off_from(&self, node: NodeId) -> u64 {
        let is_cut = |from, to| self.enabled.links.get(from, to).cut.on;
        let others = (0..self.nodes()).filter(|&other| other != node);
        let cut_off = others.filter(|&other| is_cut(node, other) || is_cut(other, node));
        cut_off.fold(0, |set, other| set | 1 << other)
    }

    /// Prepares any call into a node. [`end_call`](Self::end_call) must follow.
    #[inline]
    pub(crate) fn begin_call(&mut self, node: NodeId, call_state: &mut CallState) {
        let at = usize::from(node);
        call_state.me = node;
        call_state.timers = self.timers_of(node);
        call_state.locals = self.enabled.locals[at];
        self.begin_disk(node, call_state);
        self.listen_for_events();
        // The node's handles find the disk in a thread-local. `end_call` takes it back.
        disk::swap(&mut self.disks[at]);
    }

    /// Applies what a call did to the disk, timers and draws. If the node passed a crash point or gave up
    /// on its disk, returns what the crash keeps.
    #[inline]
    pub(crate) fn end_call(
        &mut self,
        node: NodeId,
        result: Result<(), Box<Unwound>>,
        call_state: &mut CallState,
        report: &mut Report,
    ) -> Option<Keep> {
        debug_assert_eq!(call_state.me, node, "the call that ends is the one that began");
        disk::swap(&mut self.disks[usize::from(node)]);
        let gives_up = result.as_ref().is_err_and(|unwound| self.gives_up(node, unwound));
        let crash = self.after_disk(node).or(gives_up.then(|| Keep::prefix(0)));
        // The system promises nothing after a crash that its contract excludes, so the execution ends here.
        self.has_ended_early |= gives_up && !self.may_stop(node);
        // A real process would be dead after its crash point, so a panic there is no failure.
        if let Err(unwound) = result
            && crash.is_none()
        {
            report.violation = Some(node_violation(*unwound, node, &self.vocabulary));
        }
        if let Some(clock) = &mut self.clock {
            clock.take(node, call_state.timers, &mut call_state.timed);
        }
        self.enabled.set_timers(node, call_state.timers, call_state.locals);
        self.touched |= 1 << node;
        if call_state.timing.is_some() {
            self.enabled.timing = call_state.timing.take();
            self.enabled.servers.functions = std::mem::take(&mut call_state.functions);
        }
        if !call_state.draws.made.is_empty() {
            self.count_draws(call_state);
        }
        crash
    }

    #[inline(never)]
    fn count_draws(&mut self, call_state: &mut CallState) {
        for Drawn { name, value, is_fixed } in call_state.draws.made.drain(..) {
            self.faults[ChoiceKind::Draw as usize].applied += u64::from(is_fixed);
            if self.watch.trace {
                let name = self.vocabulary.draws[usize::from(name)].name;
                self.trace_effect(format!("draw {name} = {value}"));
            }
        }
    }

    /// Marks a node as running or down.
    pub(crate) fn set_up(&mut self, node: NodeId, is_up: bool) {
        if is_up {
            self.enabled.up |= 1 << node;
        } else {
            self.enabled.up &= !(1 << node);
            self.enabled.servers.paused &= !(1 << node);
        }
        // Messages for a node that is down stay on their links, but cannot be delivered.
        for from in 0..self.nodes() {
            self.refresh(from, node);
        }
    }
}
