//! What a campaign counted.

use crate::coverage::{FacetKeys, Sample};
use crate::mutate::MutatorYield;
use crate::observed::Observed;
use crate::sample::RecoverySummary;
use crate::seeds::SeedCounts;
use misrule_models::stable_hash;
use misrule_world::{About, CallCounts, Choice, ChoiceKind, FacetId, FaultCount, Tally, mix};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An execution that reached a goal.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Reaching {
    /// The seed of the target's own draws.
    pub seed: u64,
    /// Its choices.
    pub choices: Vec<Choice>,
}

/// What a campaign counted, or one of its tasks.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Summary {
    /// Executions.
    pub executions: u64,
    /// Executed steps, without those of recoveries.
    pub steps: u64,
    /// Choices that could not apply.
    pub steps_skipped: u64,
    /// Steps that were spent on returning to cells.
    pub steps_returning: u64,
    /// Cells of each lens, in the order of the setup's lenses.
    pub cells: Vec<usize>,
    /// Keys of each lens that were not kept because it was full.
    pub keys_beyond: Vec<u64>,
    /// Cells over time, at executions whose numbers grow by a fifth at least.
    pub samples: Vec<Sample>,
    /// What the cells of each facet stand for.
    pub keys: BTreeMap<FacetId, FacetKeys>,
    /// Executions that could enter cells: those that lenses looked at, and those of the corpus that fed the campaign.
    pub executions_entering: u64,
    /// Schedules kept.
    pub kept: usize,
    /// Whether the strategy ended the campaign, since it has run all that there is in its scope.
    pub exhausted: bool,
    /// What the checker counted.
    pub tally: Tally,
    /// The first execution that reached the campaign's goal.
    pub witness: Option<Reaching>,
    /// What became of the seeds.
    pub seeds: SeedCounts,
    /// How often each kind of choice was executed, and how often it had an effect.
    pub choices: [FaultCount; ChoiceKind::COUNT],
    /// Messages lost because a link was full.
    pub overflow: u64,
    /// What clients did.
    pub calls: CallCounts,
    /// What was counted of recoveries.
    pub recovery: RecoverySummary,
    /// What each mutator was worth.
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
        self.recovery.count(execution);
        let last = execution.choices.last().map_or(0, stable_hash);
        let recovering = execution.recovery.map_or(0, |recovered| u64::from(recovered.steps) << 32);
        self.digest(last ^ u64::from(execution.steps()) ^ recovering);
    }

    /// Takes up what the world of a task counted.
    pub(crate) fn close(&mut self, about: About<'_>) {
        (self.tally, self.choices) = (about.tally, about.faults);
        (self.overflow, self.calls) = (about.overflow, about.calls);
    }

    /// Makes something a part of the digest.
    pub(crate) fn digest(&mut self, part: u64) {
        self.corpus_digest = mix(self.corpus_digest ^ part);
    }

    /// Adds what a task counted. What is told of the archive is not a sum: it stays as it is.
    pub(crate) fn add(&mut self, other: &Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.steps_skipped += other.steps_skipped;
        self.steps_returning += other.steps_returning;
        self.exhausted |= other.exhausted;
        self.seeds.add(other.seeds);
        self.tally.add(&other.tally);
        self.witness = self.witness.take().or_else(|| other.witness.clone());
        for (sum, more) in self.choices.iter_mut().zip(&other.choices) {
            sum.drawn += more.drawn;
            sum.applied += more.applied;
        }
        self.overflow += other.overflow;
        self.calls.add(other.calls);
        self.recovery.add(other.recovery);
        if self.mutators.is_empty() {
            self.mutators.clone_from(&other.mutators);
        } else {
            self.mutators.iter_mut().zip(&other.mutators).for_each(|(sum, more)| sum.add(more));
        }
        self.digest(other.corpus_digest);
    }
}
