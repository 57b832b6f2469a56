//! Crashes, crash points and disk faults.

use super::violations::panic_violation;
use super::{Contents, Environment, Nodes};
use crate::adapter::context::CallState;
use crate::adapter::system::BootError;
use crate::report::step_goals::muted;
use crate::report::{Effect, Report};
use crate::scenario::marks;
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::outcome::{DiskEvents, DiskOutcome};
use crate::schedule::choice::{Choice, ChoiceKind};
use crate::state::disk::{CrashStates, Disk, DiskOperation, DiskWatch};
use crate::support::panics::{Unwound, guard};
use misrule_models::NodeId;

impl Environment {
    fn disk(&self, node: NodeId) -> Option<&Disk> {
        self.disks.get(usize::from(node))?.as_deref()
    }

    pub(super) fn disk_mut(&mut self, node: NodeId) -> Option<&mut Disk> {
        self.disks[usize::from(node)].as_deref_mut()
    }

    pub(super) fn disk_bytes(&self, node: NodeId) -> u64 {
        self.disk(node).map_or(0, |disk| disk.bytes() as u64)
    }

    /// The disk operations of the node that this step ran.
    pub(crate) fn disk_operations(&self, node: Option<NodeId>) -> &[DiskOperation] {
        node.and_then(|node| self.disk(node)).map_or(&[], Disk::operations)
    }

    pub(crate) fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates {
        self.disk(node).map_or_default(|disk| disk.crash_states(limit))
    }

    pub(crate) fn stored_files(&self, node: NodeId) -> Vec<crate::state::disk::StoredFile> {
        self.disk(node).map_or_default(Disk::stored_files)
    }

    /// The node's disk as a start without any operation would leave it.
    pub(crate) fn disk_after_idle_start(&self, node: NodeId) -> Option<Box<Disk>> {
        let mut disk = self.disks[usize::from(node)].clone()?;
        disk.recover();
        disk.faults().clear();
        disk.start_step(DiskWatch::Nothing);
        Some(disk)
    }

    /// Undoes the writes of a start.
    pub(crate) fn put_disk_back(&mut self, node: NodeId, disk: Box<Disk>) {
        self.enabled.unsynced[usize::from(node)] = u16::try_from(disk.pending()).unwrap_or(u16::MAX);
        self.disks[usize::from(node)] = Some(disk);
    }

    /// Sets a crash point in the node's next call.
    pub(super) fn arm_crash(&mut self, node: NodeId, at: u16, keep: Keep) {
        if let Some(disk) = self.disk_mut(node) {
            disk.faults().arm_crash(at, keep);
        }
    }

    /// Decides how a disk operation of the node's next call ends.
    pub(super) fn arm_outcome(&mut self, node: NodeId, outcome: DiskOutcome, at: u16) -> Result<(), Effect> {
        let Some(disk) = self.disk_mut(node) else { return Ok(()) };
        disk.faults().arm(outcome, at).map_err(Effect::Skipped)
    }

    /// Prepares a node's disk for a call.
    #[inline]
    pub(super) fn begin_disk(&mut self, node: NodeId, call_state: &mut CallState) {
        let watch = if self.watch.trace {
            if self.is_inner { DiskWatch::InnerLines } else { DiskWatch::Lines }
        } else if self.shows_io() {
            DiskWatch::Operations
        } else {
            DiskWatch::Nothing
        };
        let Some(disk) = self.disk_mut(node) else { return };
        disk.start_step(watch);
        call_state.has_crash_point = disk.faults().begin();
        // Other nodes may have gone down since the crash point was chosen. The contract's limit still holds.
        if call_state.has_crash_point && !self.may_stop(node) {
            call_state.has_crash_point = false;
            self.cancel_crash_point(node);
        }
    }

    /// Whether the contract lets the node stop during a call.
    pub(super) fn may_stop(&self, node: NodeId) -> bool {
        // A node that starts still counts as down, so stopping it takes no further node down.
        let is_starting = !self.enabled.is_up(node);
        let allows_crashes = self.enabled.contract.down > 0;
        (is_starting && allows_crashes) || self.enabled.has_crashes()
    }

    /// Removes the crash point of the call that begins.
    #[cold]
    fn cancel_crash_point(&mut self, node: NodeId) {
        if let Some(disk) = self.disk_mut(node) {
            disk.faults().cancel_crash_point();
        }
        if self.watch.trace {
            self.trace_effect(format!("no crash: {}", self.why_no_crash()));
        }
    }

    pub(super) fn why_no_crash(&self) -> &'static str {
        match self.enabled.contract.down {
            0 => "the contract excludes crashes",
            _ => "the contract does not let more nodes be down",
        }
    }

    /// Whether a call ended in a panic or a [`BootError`] after the node's disk had reported an error.
    /// Stopping is a correct answer to that, so it counts as a crash. But code with files handles its own
    /// I/O, and that handling is under test, so it must return the error and may not panic.
    #[cold]
    pub(super) fn gives_up(&mut self, node: NodeId, unwound: &Unwound) -> bool {
        let Some(disk) = self.disk_mut(node) else { return false };
        let is_deliberate = match unwound {
            Unwound::Panicked(_) => !disk.has_files(),
            Unwound::Thrown(payload) => payload.is::<BootError>(),
        };
        is_deliberate && disk.faults().has_reported_error()
    }

    /// Notes what a call did to its disk. If the node passed a crash point, returns what the crash keeps.
    #[inline]
    pub(super) fn after_disk(&mut self, node: NodeId) -> Option<Keep> {
        if self.disk(node)?.is_idle() { None } else { self.after_operations(node) }
    }

    #[inline(never)]
    fn after_operations(&mut self, node: NodeId) -> Option<Keep> {
        let at = usize::from(node);
        let disk = self.disks[at].as_mut()?;
        let changes = disk.changes();
        self.enabled.unsynced[at] = u16::try_from(disk.pending()).unwrap_or(u16::MAX);
        if self.is_inner {
            self.current_step.writes += changes;
            self.current_step.disk |= 1 << (disk.shape() % 31);
        } else {
            self.current_step.writes = changes;
            self.current_step.disk = disk.shape();
        }
        // Strategies place crash points by the last call that wrote, so a call that only read leaves the
        // count.
        if changes > 0 {
            self.current_step.disk_events.insert(DiskEvents::WRITE);
            self.enabled.totals.writes += u64::from(changes);
            self.enabled.changes[at] = u16::try_from(changes).unwrap_or(u16::MAX);
            // A wait has many calls into each node.
            if self.enabled.capabilities().has_waits {
                let sum = &mut self.enabled.servers.writes[at];
                let before = if self.current_step.writers >> node & 1 != 0 { *sum } else { 0 };
                *sum = before.saturating_add(self.enabled.changes[at]);
                self.current_step.writers |= 1 << node;
            }
        }
        if disk.has_sent_early() {
            self.current_step.disk_events.insert(DiskEvents::EARLY_SEND);
        }
        if disk.has_files() {
            self.enabled.files |= 1 << node;
            self.current_step.disk_events.insert(DiskEvents::FILES);
            // Correct code can fill the simulated disk, so this ends the execution without a failure.
            if disk.is_full() && !self.has_ended_early {
                self.has_ended_early = true;
                self.ended_full += 1;
            }
        }
        for line in disk.lines() {
            self.recorder.effect(format!("disk {line}"));
        }
        // A schedule cannot name a single call inside a wait, so there a fault stays pending until it is
        // injected.
        let injected = disk.faults().end(self.enabled.capabilities().has_waits)?;
        self.faults[ChoiceKind::Disk as usize].applied += u64::from(injected.outcomes);
        if injected.outcomes > 0 {
            marks::fault(ChoiceKind::Disk, true, node);
        }
        self.enabled.media_faults += injected.media;
        self.current_step.disk_events.insert(injected.events);
        injected.crash
    }

    /// Stops a node between two calls.
    pub(crate) fn crash(
        &mut self,
        node: NodeId,
        keep: Keep,
        nodes: &mut dyn Nodes,
        contents: &mut dyn Contents,
        report: &mut Report,
    ) {
        // A node may tell the observer from its destructor that the trace is incomplete.
        self.listen_for_events();
        if let Err(unwound) = muted(|| guard(node, || nodes.drop_node(node)))
            && let Unwound::Panicked(place) = *unwound
        {
            report.violation = Some(panic_violation(place));
        }
        // The checker must not see the operations of the node's last call again.
        if let Some(disk) = self.disk_mut(node) {
            disk.start_step(DiskWatch::Nothing);
        }
        // Many values of `keep` leave the same disk. Reporting one form makes equal crashes compare equal.
        let keep = self.stop(node, keep, contents);
        marks::fault(ChoiceKind::Crash, false, node);
        report.choice = Choice::Crash { node, keep };
    }

    /// Stops a node that has passed its crash point.
    pub(crate) fn crash_in_call(
        &mut self,
        node: NodeId,
        keep: Keep,
        nodes: &mut dyn Nodes,
        contents: &mut dyn Contents,
    ) {
        self.faults[ChoiceKind::Crash as usize].applied += 1;
        self.died = true;
        marks::fault(ChoiceKind::Crash, true, node);
        if self.watch.trace && self.enabled.capabilities().has_waits {
            self.trace_effect(format!("{} passes its crash point", self.vocabulary.numbering.name(node)));
        }
        // A node that is dropped in the middle of a call may panic. A dead process would not.
        let _ = muted(|| guard(node, || nodes.drop_node(node)));
        self.stop(node, keep, contents);
    }

    /// Discards all state of a node except its disk. Returns the canonical form of the units that the crash
    /// keeps.
    fn stop(&mut self, node: NodeId, keep: Keep, contents: &mut dyn Contents) -> Keep {
        let at = usize::from(node);
        let mut kept = keep;
        if let Some(disk) = self.disks[at].as_mut() {
            kept = disk.crash(keep);
            if self.watch.trace {
                disk.describe_crash(|line| self.recorder.effect(line));
            }
        }
        self.enabled.unsynced[at] = 0;
        if let Some(clock) = &mut self.clock {
            clock.stop(node);
        }
        self.enabled.set_timers(node, 0, 0);
        self.disconnect(node, contents);
        self.set_up(node, false);
        self.touched |= 1 << node;
        kept
    }
}
