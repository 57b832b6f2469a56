//! What the world does about disks: crashes, crash points, outcomes, and what is told of operations.

use super::World;
use super::violations::panic_violation;
use crate::budget::Budget;
use crate::checker::{Checker, Tally};
use crate::choice::{Choice, ChoiceKind};
use crate::disk::DiskWatch;
use crate::goals::step::muted;
use crate::keep::Keep;
use crate::panics::{Unwound, guard};
use crate::report::{Effect, Report};
use crate::system::System;
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> World<S, J> {
    /// Readies the disk of a node for a call; a start sees what the last crash kept.
    #[inline]
    pub(super) fn begin_disk(&mut self, node: NodeId, start: bool) {
        let Some(disk) = self.disks[usize::from(node)].as_mut() else { return };
        if start {
            disk.recover();
        }
        disk.start_step(match self.watch {
            watch if watch.trace => DiskWatch::Lines,
            watch if watch.model => DiskWatch::Operations,
            _ => DiskWatch::Nothing,
        });
        self.cx.has_crash_point = disk.faults().begin();
        if self.cx.has_crash_point && !self.may_stop(node) {
            self.spare(node);
        }
    }

    /// Whether the contract lets the node stop during a call; one that starts is down already.
    pub(super) fn may_stop(&self, node: NodeId) -> bool {
        let starts = !self.enabled.is_up(node) && self.enabled.contract.down > 0;
        starts || self.enabled.has_crashes()
    }

    /// Others went down since the node's crash point was chosen, so that the node must not.
    #[cold]
    fn spare(&mut self, node: NodeId) {
        self.cx.has_crash_point = false;
        if let Some(disk) = self.disks[usize::from(node)].as_mut() {
            disk.faults().spare();
        }
        if self.watch.trace {
            self.recorder.effect(format!("no crash: {}", self.why_no_crash()));
        }
    }

    #[cold]
    pub(super) fn why_no_crash(&self) -> &'static str {
        match self.enabled.contract.down {
            0 => "the contract excludes crashes",
            _ => "the contract does not let more nodes be down",
        }
    }

    /// Takes note of what a call did to its disk. Returns what the crash keeps where the call has passed its crash
    /// point.
    #[inline]
    pub(super) fn after_disk(&mut self, node: NodeId) -> Option<Keep> {
        let disk = self.disks[usize::from(node)].as_ref()?;
        if disk.is_idle() { None } else { self.after_operations(node) }
    }

    #[inline(never)]
    fn after_operations(&mut self, node: NodeId) -> Option<Keep> {
        let at = usize::from(node);
        let disk = self.disks[at].as_mut()?;
        self.enabled.unsynced[at] = disk.pending().min(usize::from(u16::MAX)) as u16;
        (self.doing.writes, self.doing.disk) = (disk.changes(), disk.shape());
        if disk.changes() > 0 {
            self.enabled.totals.writes += u64::from(disk.changes());
            self.enabled.changes[at] = disk.changes().min(u32::from(u16::MAX)) as u16;
        }
        if disk.has_files() {
            self.enabled.files |= 1 << node;
            if disk.is_full() && !std::mem::replace(&mut self.is_full, true) {
                self.ended_full += 1;
            }
        }
        for line in disk.lines() {
            self.recorder.effect(format!("disk {line}"));
        }
        let struck = disk.faults().end()?;
        self.faults[ChoiceKind::Disk as usize].applied += u64::from(struck.outcomes);
        self.enabled.media_faults += struck.media;
        struck.crash
    }

    /// The counts of the checker and the model, and the executions that a full disk left undecided.
    pub(super) fn tally(&self) -> Tally {
        let mut tally =
            self.model.iter().fold(self.checker.tally(), |own, model| model.follower.tally().joined(own));
        self.goals.add_to(&mut tally.sometimes);
        if self.ended_full > 0 {
            tally.undecided.push((Budget::DiskBytes.property(), self.ended_full));
        }
        if let Some(observer) = self.observing.as_ref().and_then(|observing| observing.observer.as_ref()) {
            tally.add_spec(&observer.counts());
        }
        tally
    }

    /// Decides about a node's next call.
    pub(super) fn arm(&mut self, choice: Choice) -> Result<Option<NodeId>, Effect> {
        let (Choice::CrashAt { node, .. } | Choice::Disk { node, .. }) = choice else { return Ok(None) };
        let Some(disk) = self.disks[usize::from(node)].as_mut() else { return Ok(None) };
        match choice {
            Choice::CrashAt { at, keep, .. } => disk.faults().arm_crash(at, keep),
            Choice::Disk { outcome, at, .. } => {
                disk.faults().arm(outcome, at).map_err(Effect::Skipped)?;
            }
            _ => {}
        }
        Ok(None)
    }

    /// Stops a node between two calls.
    pub(super) fn crash(&mut self, node: NodeId, keep: Keep, report: &mut Report) {
        let at = usize::from(node);
        let running = self.nodes[at].take();
        self.listen_for_events();
        if let Err(unwound) = muted(|| guard(node, || drop(running)))
            && let Unwound::Panicked(place) = *unwound
        {
            report.violation = Some(panic_violation(place));
        }
        if let Some(disk) = self.disks[at].as_mut() {
            disk.start_step(DiskWatch::Nothing);
        }
        report.choice = Choice::Crash { node, keep: self.stop(node, keep) };
    }

    /// Stops a node; only its disk survives. Returns the one form of what the crash keeps of that.
    pub(super) fn stop(&mut self, node: NodeId, keep: Keep) -> Keep {
        let at = usize::from(node);
        let running = self.nodes[at].take();
        // A node that is dropped in the middle of a call may panic; a dead process would not.
        let _ = muted(|| guard(node, || drop(running)));
        let mut kept = keep;
        if let Some(disk) = self.disks[at].as_mut() {
            kept = disk.crash(keep);
            if self.watch.trace {
                disk.tell_crash(|line| self.recorder.effect(line));
            }
        }
        self.enabled.unsynced[at] = 0;
        if let Some(clock) = &mut self.clock {
            clock.stop(node);
        }
        self.enabled.set_timers(node, 0, 0);
        self.disconnect(node);
        self.set_up(node, false);
        self.touched |= 1 << node;
        kept
    }
}
