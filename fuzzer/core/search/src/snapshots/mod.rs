//! How a worker returns to the origin of a branch. No result depends on the mechanism.
//!
//! It starts with the target's own copies (`clones`). If the target has none, it takes `images` of the memory
//! of another process. If those fail too, it replays each branch from the start. Snapshots are only a cache:
//! a branch that fails is replayed, and so is a sample of the others. A target that has a copier
//! of processes gets `copies` in place of all this.
//!
//! Images need an allocator that uses `malloc`, and hold at most 256 threads of tokio nodes. What a node
//! prints in the image process is discarded, but its writes to real files or shared memory stay.

mod branch;
mod cache;
mod clones;
mod copies;
mod image_process;
mod images;

pub(crate) use branch::Branch;
pub(crate) use copies::Order;

use crate::counts::Counts;
use crate::following::SpecCache;
use crate::observed::Observed;
use crate::recovery::Recoveries;
use crate::snapshot_use::{SnapshotCounts, SnapshotUse};
use crate::varying::Worlds;
use cache::Miss;
use clones::Clones;
use copies::{Continue, Copies};
use images::Images;
use misrule_engine::Fingerprint;
use misrule_interpose::snapshots::ProcessError;
use misrule_world::{Run, SetupError, cancel};

/// Replays that verify snapshots get one part in this many of the steps or the work of branches.
const COMPARED_ONE_IN: u64 = 64;
/// How often the image process is restarted. A restart often helps: the new process does not inherit a lock
/// that was held, or it sees a static that was initialized since.
const RESTARTS_MAX: u32 = 3;
/// The memory for images, in each worker.
const IMAGE_BYTES_MAX: u64 = 256 << 20;
/// If the image process runs out of memory, the next one gets one part in this many.
const SHRUNK_ONE_IN: u64 = 4;

enum Mechanism {
    Clones(Box<Clones>),
    /// `None` until a branch needs the process.
    Images(Option<Box<Images>>),
    Replays,
}

/// A cache of states that the search returns to. It outlives a worker's tasks, but must not be shared between
/// campaigns.
pub struct Snapshots {
    mechanism: Mechanism,
    copies: Copies,
    /// Replays run in worlds of their own, so that a task's counts do not depend on them.
    worlds: Worlds,
    /// Holds the specification's worlds between two tasks.
    pub(crate) spec_cache: SpecCache,
    /// The replay of the last branch that was compared.
    replay: Observed,
    /// The budget for comparisons, in steps. Branches add to it, and a branch is compared unless it is
    /// negative.
    credit: i64,
    /// How many image processes were lost for reasons other than a failure of the target.
    restarts: u32,
    /// Beyond this many bytes, the least recently used images are dropped.
    bytes_max: u64,
    /// The counts since the last task ended.
    counts: SnapshotCounts,
}

impl Default for Snapshots {
    fn default() -> Self {
        Self {
            mechanism: Mechanism::Clones(Box::default()),
            copies: Copies::default(),
            worlds: Worlds::default(),
            spec_cache: SpecCache::default(),
            replay: Observed::default(),
            credit: 0,
            restarts: 0,
            bytes_max: IMAGE_BYTES_MAX,
            counts: SnapshotCounts::default(),
        }
    }
}

/// The parts of a task that a branch uses.
pub(crate) struct TaskContext<'a> {
    /// The task's world for the branch's settings.
    pub(crate) world: &'a mut dyn Run,
    pub(crate) recoveries: &'a mut Recoveries,
    pub(crate) observed: &'a mut Observed,
    /// Whether the search would report this failure, and not only count it.
    pub(crate) is_reported: &'a dyn Fn(Fingerprint) -> bool,
}

impl Snapshots {
    /// Replays all branches from now on.
    pub(crate) fn turn_off(&mut self) {
        self.mechanism = Mechanism::Replays;
        self.copies.is_off = true;
        self.copies.clear();
    }

    /// Leaves the memory for copies of processes to the minimizer.
    pub(crate) fn release_copies(&mut self) {
        self.copies.clear();
    }

    /// Runs a root or a branch from a copy of processes, and returns its counts.
    pub(crate) fn run_from_copy(
        &mut self,
        order: Order<'_>,
        go_on: &mut Continue<'_>,
        observed: &mut Observed,
    ) -> Result<Counts, SetupError> {
        self.copies.run(order, go_on, observed, &mut self.counts)
    }

    /// The counts since the last call.
    pub(crate) fn take_counts(&mut self) -> SnapshotCounts {
        std::mem::take(&mut self.counts)
    }

    /// Runs a branch. Returns the counts that the task's world has not recorded itself.
    pub(crate) fn run(
        &mut self,
        branch: &Branch<'_>,
        task: &mut TaskContext<'_>,
    ) -> Result<Counts, SetupError> {
        let recoveries = task.recoveries.clone();
        let counts = match self.run_from_snapshot(branch, task) {
            Ok(counts) => counts,
            Err(miss) => {
                let counts = branch.replay(&mut self.worlds, task.recoveries, task.observed)?;
                self.counts.steps_replayed += u64::from(branch.origin.depth);
                let has_arrived = task.observed.before.len() == branch.origin.depth;
                match miss {
                    Miss::ProcessError(trouble) => self.lose_process(&trouble),
                    Miss::Diverged if has_arrived && !cancel::requested() => self.disable_after_mismatch(),
                    Miss::Diverged | Miss::Unsupported => {}
                }
                return Ok(counts);
            }
        };
        self.counts.branches += 1;
        if !self.is_compared(branch, task) {
            return Ok(counts);
        }
        *task.recoveries = recoveries;
        let replayed = branch.replay(&mut self.worlds, task.recoveries, &mut self.replay)?;
        let is_same = self.replay.is_same_branch(task.observed);
        std::mem::swap(task.observed, &mut self.replay);
        self.counts.compared += 1;
        self.counts.steps_replayed += u64::from(branch.origin.depth + task.observed.execution.steps());
        // A canceled replay ends early, so its difference means nothing.
        if is_same || cancel::requested() {
            return Ok(counts);
        }
        self.disable_after_mismatch();
        Ok(replayed)
    }

    /// Turns snapshots off, because a branch has differed from its replay.
    fn disable_after_mismatch(&mut self) {
        self.counts.note_difference(match self.mechanism {
            Mechanism::Clones(_) => "its `fork`, `save` or `load` loses state",
            Mechanism::Images(_) | Mechanism::Replays => "it keeps state outside its heap",
        });
        self.turn_off();
    }

    fn run_from_snapshot(&mut self, branch: &Branch<'_>, task: &mut TaskContext<'_>) -> Result<Counts, Miss> {
        if let Mechanism::Clones(clones) = &mut self.mechanism {
            match clones.run(branch, &mut self.worlds, task, &mut self.counts) {
                Err(Miss::Unsupported) => self.mechanism = Mechanism::Images(None),
                result => return result.map(|()| Counts::default()),
            }
        }
        let Mechanism::Images(images) = &mut self.mechanism else { return Err(Miss::Unsupported) };
        let images = match images {
            Some(images) => images,
            None => images.insert(Images::start(branch.campaign, self.bytes_max)?.into()),
        };
        images.run(branch, task, &mut self.counts)
    }

    /// Whether the branch that has just run is to be replayed.
    fn is_compared(&mut self, branch: &Branch<'_>, task: &TaskContext<'_>) -> bool {
        let execution = &task.observed.execution;
        let steps = i64::from(execution.steps());
        self.credit += steps;
        if self.credit >= 0 {
            self.credit -= (i64::from(branch.origin.depth) + steps) * COMPARED_ONE_IN.cast_signed();
            return true;
        }
        branch.campaign.options.snapshots == SnapshotUse::Compared
            || execution.fingerprint().is_some_and(task.is_reported)
    }

    /// Handles the loss of the image process. Call it after replaying the branch: if the target itself
    /// crashes or hangs, that replay does not return.
    fn lose_process(&mut self, trouble: &ProcessError) {
        self.mechanism = Mechanism::Images(None);
        if *trouble == ProcessError::Memory {
            self.bytes_max /= SHRUNK_ONE_IN;
        }
        self.restarts += match trouble {
            ProcessError::Canceled => 0,
            ProcessError::Thread | ProcessError::Memory | ProcessError::Crashed | ProcessError::Stalled => 1,
            ProcessError::Platform | ProcessError::Allocator | ProcessError::System(_) => RESTARTS_MAX + 1,
        };
        if self.restarts > RESTARTS_MAX {
            self.counts.off = Some(trouble.to_string());
            self.turn_off();
        }
    }
}
