//! A task and its result. The result is a pure function of the task and the campaign, whichever process runs
//! it.

use crate::archive::{Archive, ArchiveDelta};
use crate::campaign::{Campaign, Progress};
use crate::following::SpecCost;
use crate::found::Found;
use crate::outline::Outlines;
use crate::seeds::Find;
use crate::summary::Summary;
use misrule_engine::Fingerprint;
use misrule_world::Violation;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;

/// The place of a task in its campaign. Results merge in the order of places.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Place {
    /// The generation. The tasks of generation 0 replay the regression corpus, one entry each, and then the
    /// seeds.
    pub generation: u32,
    /// The number in the generation.
    pub shard: u32,
}

/// A part of a campaign, with everything that a worker needs to run it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Task {
    /// Its place.
    pub place: Place,
    /// Its budget of executions, if the campaign counts those.
    pub(crate) executions: Option<u64>,
    /// Its budget of steps, if the campaign counts those. The last execution may run past it.
    pub(crate) steps: Option<u64>,
    /// The seeds that it replays.
    pub(crate) seeds: Range<usize>,
    /// The coverage that it starts from.
    pub(crate) archive: Archive,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// Whether more time has withdrawn a verdict so far.
    pub(crate) has_withdrawn: bool,
    /// What tells apart the failing executions so far.
    pub(crate) outlines: Outlines,
    /// How many new failures end the task; 0 for no limit.
    pub(crate) stop_after_failures: usize,
    /// The cost of the specification so far.
    pub(crate) spec_cost: SpecCost,
    /// Whether a worker has seen a branch from a snapshot differ from its replay.
    pub(crate) has_differed: bool,
}

/// The result of a task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TaskResult {
    pub(crate) summary: Summary,
    pub(crate) delta: ArchiveDelta,
    /// Failing executions that may be worth minimizing.
    pub(crate) found: Vec<Found>,
    /// Executions that reached cells which the task did not know.
    pub(crate) finds: Vec<Find>,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// The execution that reached the last new cell, counted from 1; 0 if none did.
    pub(crate) last_new: u64,
    /// Whether the observer stopped the task. Such a result depends on timing, so it counts only when the
    /// campaign ends.
    pub is_stopped: bool,
}

impl Task {
    /// The same task, cut to this many executions. Use it when the execution after them kills the worker.
    #[must_use]
    pub fn up_to(self, executions: u64) -> Self {
        Self { executions: Some(executions), ..self }
    }
}

impl TaskResult {
    /// The result of a task whose worker had to be killed: only its counts survive.
    pub fn abandoned(progress: Progress) -> Self {
        let summary =
            Summary { executions: progress.executions, steps: progress.steps, ..Summary::default() };
        Self { summary, is_stopped: true, ..Self::default() }
    }

    /// How many executions the task ran.
    pub fn executions(&self) -> u64 {
        self.summary.executions
    }

    /// Adds the execution that killed the worker, and so ended the task.
    pub fn end_with(&mut self, found: Found) {
        let Summary { executions, steps, .. } = &mut self.summary;
        *executions += 1;
        *steps += found.choices.len() as u64;
        let found = Found { execution: *executions, steps: *steps, ..found };
        self.summary.digest(found.fingerprint.0);
        *self.seen.entry(found.fingerprint).or_default() += 1;
        self.found.push(found);
    }
}

impl Campaign<'_> {
    /// Whether the task at `place` replays an entry of the regression corpus that records this failure.
    pub fn records(&self, place: Place, violation: &Violation) -> bool {
        let entry = self.corpus.get(place.shard as usize).filter(|_| place.generation == 0);
        entry.is_some_and(|entry| entry.records(violation))
    }
}
