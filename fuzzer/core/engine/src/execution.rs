//! The record of an execution, and the trait that watches one while it runs.

use crate::fingerprint::Fingerprint;
use misrule_world::{Choice, DiskEvents, Effect, LastStep, NodeId, Report, Run, Violation};
use serde::{Deserialize, Serialize};

/// What happened in an execution, in buffers that are reused.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Execution {
    /// The choices that were executed. The choice that begins a recovery is the last one; the recovery's own
    /// steps are not listed.
    pub choices: Vec<Choice>,
    /// The steps before the snapshot that the execution began from; 0 if it began at the start.
    pub resumed: u32,
    /// Choices that could not apply.
    pub skipped: u32,
    /// The choices of the schedule that could not apply: their positions, and why.
    #[serde(skip)]
    pub drift: Vec<(u32, &'static str)>,
    /// The violation that ended the execution.
    pub violation: Option<Violation>,
    /// The result of the recovery, if the execution ended in one.
    pub recovery: Option<Recovered>,
    /// Whether the execution ended early, and undecided, because a disk outgrew the simulator or its driver
    /// cut it short.
    pub ended_early: bool,
    /// Whether its driver cut it short.
    #[serde(skip)]
    pub was_canceled: bool,
    /// The disk events of all steps.
    pub disk_events: DiskEvents,
    /// The [work](misrule_world::Enabled::work) of processes after the first `resumed` steps. The search sets
    /// it.
    pub work: Option<u64>,
}

impl Execution {
    /// Executed steps, without those of a recovery and those before a snapshot.
    pub fn steps(&self) -> u32 {
        self.choices.len() as u32 - u32::from(self.recovery.is_some())
    }

    /// Its [steps](Self::steps), with those of its recovery.
    pub(crate) fn all_steps(&self) -> u32 {
        self.steps() + self.recovery.map_or(0, |recovered| recovered.steps)
    }

    /// The fingerprint of the violation, if there was one.
    pub fn fingerprint(&self) -> Option<Fingerprint> {
        self.violation.as_ref().map(Fingerprint::of)
    }

    /// Notes that a step with this effect has ended the execution, undecided.
    pub(crate) fn end_early(&mut self, effect: Effect) {
        debug_assert!(effect.ends_execution(), "{effect:?} lets the execution go on");
        self.ended_early = true;
        self.was_canceled = effect == Effect::CANCELED;
    }

    pub(crate) fn clear(&mut self) {
        self.choices.clear();
        self.resumed = 0;
        self.skipped = 0;
        self.drift.clear();
        self.violation = None;
        self.recovery = None;
        self.ended_early = false;
        self.was_canceled = false;
        self.work = None;
        self.disk_events = DiskEvents::default();
    }
}

/// How a recovery ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecoveryEnd {
    /// The core made progress, and then was quiet.
    Progressed,
    /// The core made no progress, or messages or disks grew beyond their bounds: the execution has failed.
    Stalled,
    /// Another checker failed during the recovery.
    Failed,
    /// The core made no progress, and none was promised: the core is too small, or the target has no policy.
    /// A partition that never heals proves nothing.
    Unknown,
    /// A limit ended the check, and the core may only need more time: neither a pass nor a failure.
    Inconclusive,
}

impl RecoveryEnd {
    /// The word in reports.
    pub fn word(self) -> &'static str {
        match self {
            Self::Progressed => "progressed",
            Self::Stalled => "stalled",
            Self::Failed => "failed",
            Self::Unknown => "unknown",
            Self::Inconclusive => "inconclusive",
        }
    }
}

/// The result of a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovered {
    /// Bit set of the nodes that came back, among the first 32.
    pub core: u32,
    /// Rounds of fair delivery.
    pub rounds: u32,
    /// Executed steps, without the one that begins the recovery.
    pub steps: u32,
    /// How it ended.
    pub end: RecoveryEnd,
}

/// Observes an execution while it runs.
pub trait Watcher {
    /// Called after the start (`step` 0) and after each executed step, counted from 1.
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report);

    /// Called after each step of a recovery, including the one that begins it. The numbers continue those of
    /// [`on_step`](Self::on_step).
    fn on_recovery_step(&mut self, _step: u32, _run: &dyn Run, _report: &Report) {}

    /// Called when the further steps of a recovery must stay out of the trace hash.
    fn end_hash(&mut self) {}

    /// Called before each step that only serves to confirm a stall. Such steps come last in a recovery,
    /// appear in no trace, and count toward no budget.
    fn before_untraced_step(&mut self, _run: &dyn Run) {}
}

/// A watcher that ignores every step.
pub struct Unwatched;

impl Watcher for Unwatched {
    fn on_step(&mut self, _step: u32, _run: &dyn Run, _report: &Report) {}
}

/// The nodes that took part in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Participants {
    /// The node that ran. If several did, one stands for them.
    pub node: Option<NodeId>,
    /// The node that gets a fault inside the step.
    pub writer: Option<NodeId>,
    /// The writer's disk operations.
    pub writes: u16,
}

impl Participants {
    /// Those of a step in which only one node ran.
    #[inline]
    pub fn of(step: &LastStep) -> Self {
        Self { node: step.node, writer: step.node, writes: u16::try_from(step.writes).unwrap_or(u16::MAX) }
    }
}
