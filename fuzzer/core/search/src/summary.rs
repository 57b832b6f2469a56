//! The statistics of a campaign.

use crate::behavior::BehaviorDiff;
use crate::counts::{Counts, add_faults};
use crate::coverage::{FacetKeys, Sample};
use crate::kept::KeptExecution;
use crate::mutator_yield::MutatorYield;
use crate::observed::Observed;
use crate::recovery::RecoverySummary;
use crate::seeds::SeedCounts;
use crate::snapshot_use::SnapshotCounts;
use crate::staged::Staged;
use crate::varying::Covered;
use misrule_models::stable_hash;
use misrule_world::function_coverage::FunctionCoverage;
use misrule_world::{CallCounts, ChoiceKind, DiskEvents, FacetId, FaultCount, Tally, mix};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The statistics of a campaign, or of one task.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Summary {
    /// Executions.
    pub executions: u64,
    /// Executed steps, without those of recoveries.
    pub steps: u64,
    /// Choices that could not apply.
    pub steps_skipped: u64,
    /// How many of `steps` were replays to return to a cell, in a search without snapshots.
    pub steps_returning: u64,
    /// The snapshot statistics.
    pub snapshots: SnapshotCounts,
    /// Which functions of servers have run.
    pub functions: FunctionCoverage,
    /// The setup's lenses.
    pub lenses: Vec<String>,
    /// Cells of each lens.
    pub cells: Vec<usize>,
    /// Keys of each lens that were not kept because it was full.
    pub keys_beyond: Vec<u64>,
    /// Coverage over time. The number of executions grows by at least a fifth between samples.
    pub samples: Vec<Sample>,
    /// For each facet, how many executions reached its cells.
    pub keys: BTreeMap<FacetId, FacetKeys>,
    /// Executions that ran with lenses, including replays of the regression corpus.
    pub executions_entering: u64,
    /// Schedules kept.
    pub kept: usize,
    /// Whether the strategy has run every schedule within its bounds, which ends the campaign.
    pub exhausted: bool,
    /// The checker's counts.
    pub tally: Tally,
    /// The first execution that reached the campaign's goal.
    pub witness: Option<KeptExecution>,
    /// How far executions have come in the campaign's scenario.
    pub staged: Staged,
    /// The first execution whose recovery was inconclusive.
    pub first_inconclusive: Option<KeptExecution>,
    /// The counts for each value of the settings that vary.
    pub covered: Covered,
    /// The entries of the regression corpus that pass, although they record a failure.
    pub gone: BTreeSet<String>,
    /// The entries that are to pass, and have checked nothing: they have drifted, or were inconclusive.
    pub idle_guards: BTreeSet<String>,
    /// Those that have run to their end, and passed.
    pub passed_guards: BTreeSet<String>,
    /// The counts of seed replays.
    pub seeds: SeedCounts,
    /// Where the seeds behave otherwise than recorded.
    pub diff: BehaviorDiff,
    /// How often each kind of choice was executed, and how often it had an effect.
    pub choices: [FaultCount; ChoiceKind::COUNT],
    /// The disk events inside calls.
    pub disk_events: DiskEvents,
    /// Messages lost because a link was full.
    pub overflow: u64,
    /// The counts of client calls.
    pub calls: CallCounts,
    /// How recoveries ended.
    pub recovery: RecoverySummary,
    /// Whether more time has withdrawn the verdict of a recovery, so that none may end early.
    pub has_withdrawn: bool,
    /// The cost and the results of each mutator.
    pub mutators: Vec<MutatorYield>,
    /// Hash of all executions, the archive and the failures; it does not depend on the clock.
    pub corpus_digest: u64,
}

impl Summary {
    /// Counts an execution.
    pub(crate) fn count(&mut self, observed: &Observed) {
        let execution = &observed.execution;
        self.executions += 1;
        self.steps += u64::from(execution.steps());
        self.steps_skipped += u64::from(execution.skipped);
        self.steps_returning += u64::from(observed.returned.min(execution.steps()));
        self.count_recovery(observed);
        self.disk_events.insert(execution.disk_events);
        let last_choice = execution.choices.last().map_or(0, stable_hash);
        let recovery_steps = execution.recovery.map_or(0, |recovered| u64::from(recovered.steps));
        self.digest(last_choice ^ u64::from(execution.steps()) ^ (recovery_steps << 32));
    }

    /// Counts the recovery of an execution, if it had one.
    pub(crate) fn count_recovery(&mut self, observed: &Observed) {
        self.recovery.count(&observed.execution);
        if self.recovery.inconclusive > 0 {
            self.first_inconclusive.get_or_insert_with(|| KeptExecution::of(observed));
        }
    }

    /// Adds the counts of a world that the task is done with.
    pub(crate) fn close(&mut self, counts: &Counts) {
        self.add_counts(&counts.tally, &counts.faults, counts.overflow, counts.calls);
    }

    fn add_counts(&mut self, tally: &Tally, choices: &[FaultCount], overflow: u64, calls: CallCounts) {
        self.tally.add(tally);
        add_faults(&mut self.choices, choices);
        self.overflow += overflow;
        self.calls.add(calls);
    }

    /// Mixes `part` into the digest. The order of calls matters.
    pub(crate) fn digest(&mut self, part: u64) {
        self.corpus_digest = mix(self.corpus_digest ^ part);
    }

    /// Adds what a task counted. The figures of the archive are not sums, so they stay as they are.
    pub(crate) fn add(&mut self, other: &Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.steps_skipped += other.steps_skipped;
        self.steps_returning += other.steps_returning;
        self.exhausted |= other.exhausted;
        self.gone.extend(other.gone.iter().cloned());
        self.idle_guards.extend(other.idle_guards.iter().cloned());
        self.passed_guards.extend(other.passed_guards.iter().cloned());
        self.seeds.add(other.seeds);
        self.diff.add(&other.diff);
        self.covered.add(&other.covered);
        self.witness = self.witness.take().or_else(|| other.witness.clone());
        self.staged.add(&other.staged);
        self.first_inconclusive = self.first_inconclusive.take().or_else(|| other.first_inconclusive.clone());
        self.add_counts(&other.tally, &other.choices, other.overflow, other.calls);
        self.snapshots.add(&other.snapshots);
        self.functions.add(&other.functions);
        self.recovery.add(other.recovery);
        self.has_withdrawn |= other.has_withdrawn;
        self.disk_events.insert(other.disk_events);
        if self.mutators.is_empty() {
            self.mutators.clone_from(&other.mutators);
        } else {
            for (sum, more) in self.mutators.iter_mut().zip(&other.mutators) {
                sum.add(more);
            }
        }
        self.digest(other.corpus_digest);
    }
}
