//! Divides a campaign into tasks, and merges their results in task order.
//!
//! A generation has a fixed number of tasks, its shards. A task starts from all results up to the generation
//! before last, plus its own shard's result in the last one. So no worker waits for the slowest, and a task
//! starts from the same state whichever worker runs it, and when.
//!
//! This file merges results. `next` picks the next job, `budget` sizes the tasks, and `failures` decides what
//! to minimize and report.

mod budget;
mod failures;
mod merged;
mod next;

use crate::campaign::{Campaign, Outcome};
use crate::codec::{impl_packed, packed};
use crate::found::Found;
use crate::job::{Done, Work};
use crate::seeds::{Find, batches};
use crate::task::{Place, TaskResult};
use merged::Merged;
use misrule_engine::Failure;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// The state of a campaign, without the clock, files and workers.
pub struct Tasks<'a> {
    campaign: Campaign<'a>,
    /// All results before `next`, merged.
    merged: Merged,
    /// The first task whose result is missing.
    next: Place,
    /// A copy of `merged` from the end of each generation that tasks still start from.
    merged_by_generation: BTreeMap<u32, Merged>,
    /// The executions or steps that all tasks of a generation share, if the campaign has a limit.
    planned: BTreeMap<u32, u64>,
    /// The first task that the campaign's limit shortens.
    first_cut: Option<Place>,
    /// Results that wait for their turn to merge, or that the next task of their shard starts from.
    results: BTreeMap<Place, Arc<TaskResult>>,
    running: BTreeSet<Work>,
    /// The minimized failures, by [key](field@Found::key).
    minimized: BTreeMap<u64, Failure>,
    /// Failures that are not in `merged` yet, to be minimized meanwhile.
    early: Vec<Found>,
    /// Whether no other task may begin.
    is_ended: bool,
    /// When the last result came.
    elapsed: Duration,
    /// Results of tasks that were stopped. They depend on timing, so no task starts from them.
    stopped: BTreeMap<Place, Arc<TaskResult>>,
    /// The seeds of each task that replays some.
    batches: Vec<Range<usize>>,
    /// The finds of `merged` that the caller has not taken yet.
    finds: Vec<Find>,
}

/// A campaign at the end of a generation, to resume from later.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    generation: u32,
    #[serde(with = "packed")]
    merged: Merged,
    /// The budget of the next generation. It was computed from an earlier state, which the checkpoint lacks.
    planned: u64,
}

impl_packed!(Merged);

impl<'a> Tasks<'a> {
    /// The tasks of a new campaign.
    pub fn new(campaign: Campaign<'a>) -> Self {
        let mut tasks = Self {
            merged: Merged::new(&campaign),
            campaign,
            next: Place::default(),
            merged_by_generation: BTreeMap::new(),
            planned: BTreeMap::new(),
            first_cut: None,
            results: BTreeMap::new(),
            running: BTreeSet::new(),
            minimized: BTreeMap::new(),
            early: Vec::new(),
            is_ended: false,
            elapsed: Duration::ZERO,
            stopped: BTreeMap::new(),
            batches: batches(&campaign.options.seeds, campaign.target.capabilities().is_slow),
            finds: Vec::new(),
        };
        // Without a regression corpus and seeds, generation 0 is finished already.
        tasks.advance();
        tasks
    }

    /// The tasks that follow a checkpoint. First [put](Self::put) the results of the generation after it:
    /// those tasks cannot run again, because the state that they started from is gone.
    pub fn resume(campaign: Campaign<'a>, checkpoint: Checkpoint) -> Self {
        let Checkpoint { generation: finished, merged, planned } = checkpoint;
        let generation = finished + 1;
        let mut tasks = Self::new(campaign);
        tasks.merged = merged.clone();
        tasks.next = Place { generation, shard: 0 };
        tasks.merged_by_generation = BTreeMap::from([(finished, merged)]);
        tasks.planned = BTreeMap::from([(generation, planned)]);
        tasks.first_cut = None;
        tasks.plan(generation + 1);
        for place in tasks.places(generation) {
            // A task without a budget never ran, so no result of it was stored.
            if tasks.budget(place) == Some(0) {
                tasks.results.insert(place, Arc::default());
            }
        }
        tasks
    }

    /// The state to resume from if this process ends. It lacks the results of later generations. `None` when
    /// the campaign is close to its limit.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        let (generation, merged) = self.merged_by_generation.first_key_value()?;
        // The campaign may be resumed with another limit.
        if self.first_cut.is_some_and(|cut| cut.generation <= generation + 1) {
            return None;
        }
        let planned = self.planned.get(&(generation + 1)).copied().unwrap_or(u64::MAX);
        Some(Checkpoint { generation: *generation, merged: merged.clone(), planned })
    }

    /// The generation that [`checkpoint`](Self::checkpoint) ends with.
    pub fn checkpoint_generation(&self) -> Option<u32> {
        self.merged_by_generation.first_key_value().map(|(generation, _)| *generation)
    }

    /// The places of a generation's tasks, in order.
    fn places(&self, generation: u32) -> impl Iterator<Item = Place> + use<> {
        (0..self.shards(generation)).map(move |shard| Place { generation, shard })
    }

    /// Whether the result of a job is known.
    pub fn has(&self, work: Work) -> bool {
        match work {
            Work::Task(place) => place < self.next || self.results.contains_key(&place),
            Work::Minimize(key) => self.minimized.contains_key(&key),
        }
    }

    /// Takes the result of a job, `elapsed` after the campaign began. Returns the last generation that it
    /// finished, if any.
    pub fn put(&mut self, work: Work, done: Done, elapsed: Duration) -> Option<u32> {
        self.elapsed = elapsed;
        self.running.remove(&work);
        if self.campaign.counts_on_arrival()
            && let Done::Task(result) = &done
        {
            for found in &result.found {
                self.add_early_failure(found.clone());
            }
        }
        match (work, done) {
            (Work::Task(place), Done::Task(result)) if result.is_stopped => {
                self.stopped.insert(place, Arc::new(*result));
            }
            (Work::Task(place), Done::Task(result)) if place >= self.next => {
                self.results.insert(place, Arc::new(*result));
                return self.advance();
            }
            (Work::Minimize(key), Done::Minimize(failure)) => {
                self.minimized.insert(key, *failure);
                return self.advance();
            }
            // A result that comes twice, or of the wrong kind.
            _ => {}
        }
        None
    }

    /// Merges results in task order until one is missing. Returns the last generation that this finished.
    fn advance(&mut self) -> Option<u32> {
        let mut finished = None;
        while self.count_new_with_old_fingerprint() && !self.is_over() {
            let Place { generation, shard } = self.next;
            if shard >= self.shards(generation) {
                self.finish_generation();
                finished = Some(generation);
                continue;
            }
            // Later results may be there already. Merging them first would make the campaign depend on its
            // workers' speed.
            let Some(result) = self.results.get(&self.next) else { break };
            assert!(!result.is_stopped, "only a task that ran to its end may be merged");
            let finds = self.merged.add(result, &self.campaign, self.elapsed);
            self.finds.extend(finds);
            if generation == 0 {
                self.merged.summary.seeds.points = self.merged.archive.cells().len() as u64;
            }
            self.next.shard += 1;
        }
        finished
    }

    /// Saves the merged state for the tasks that start from it, and drops the data that no task needs
    /// anymore.
    fn finish_generation(&mut self) {
        let generation = self.next.generation;
        let is_complete = self.places(generation).all(|place| self.results.contains_key(&place));
        assert!(is_complete, "results merge in task order, without gaps");
        self.merged_by_generation.insert(generation, self.merged.clone());
        // Generation 0 has no budget.
        for later in generation.max(1)..=generation + 2 {
            self.plan(later);
        }
        self.next = Place { generation: generation + 1, shard: 0 };
        self.merged_by_generation.retain(|folded, _| folded + 2 > generation);
        self.planned.retain(|planned, _| planned + 1 >= generation);
        self.results.retain(|place, _| place.generation >= generation);
        assert!(self.merged_by_generation.len() <= 2, "only two generations run at once");
    }

    /// How the campaign ended. If it ended early, all that has run counts.
    pub fn outcome(&self, interrupted: bool) -> Outcome {
        let (merged, _) = self.with_unmerged();
        let failures = self.failures_of(&merged, &self.counted(&merged));
        Outcome { summary: merged.summary(&self.campaign, self.elapsed), failures, interrupted }
    }

    /// All results that count if the campaign ends here, and the finds of those that were not merged yet.
    fn with_unmerged(&self) -> (Merged, Vec<Find>) {
        let mut merged = self.merged.clone();
        let mut finds = Vec::new();
        for result in self.unmerged().values() {
            finds.extend(merged.add(result, &self.campaign, self.elapsed));
        }
        (merged, finds)
    }

    /// The unmerged results that count if the campaign ends here.
    fn unmerged(&self) -> BTreeMap<&Place, &Arc<TaskResult>> {
        // Which tasks ran past a campaign's regular end depends on the workers, so they must not count.
        if self.is_over() {
            return BTreeMap::new();
        }
        self.results.range(self.next..).chain(&self.stopped).collect()
    }

    /// The executions that have reached new coverage since the last call. `at_end` adds those of tasks that
    /// were stopped.
    pub fn take_finds(&mut self, at_end: bool) -> Vec<Find> {
        let mut finds = std::mem::take(&mut self.finds);
        if at_end {
            let (_, rest) = self.with_unmerged();
            finds.extend(rest);
        }
        finds
    }

    /// The executions, steps and cells of all merged tasks.
    pub fn progress(&self) -> (u64, u64, usize) {
        let Merged { summary, archive, .. } = &self.merged;
        (summary.executions, summary.steps, archive.cells().len())
    }

    /// The executions and steps of the [outcome](Self::outcome) so far. Unlike [`progress`](Self::progress),
    /// it includes tasks that were stopped, or that ended before an earlier one.
    pub fn totals(&self) -> (u64, u64) {
        let (mut executions, mut steps, _) = self.progress();
        for result in self.unmerged().values() {
            executions += result.summary.executions;
            steps += result.summary.steps;
        }
        (executions, steps)
    }

    /// The first task whose result is missing.
    pub fn next_place(&self) -> Place {
        self.next
    }

    /// Whether the merged tasks have found a failure that counts toward the campaign's end.
    pub fn has_failed(&self) -> bool {
        self.merged.counted > 0
    }

    /// Whether the search is over. Failures may still need minimizing.
    pub fn is_over(&self) -> bool {
        self.is_optional(self.next) && self.merged.is_over(&self.campaign)
    }

    /// Whether the campaign may end before this task. The whole regression corpus is replayed, whatever it
    /// shows, but the rest of the seeds must not delay the report of a failure.
    fn is_optional(&self, place: Place) -> bool {
        place.generation > 0 || (self.campaign.corpus.len() as u32..self.shards(0)).contains(&place.shard)
    }
}
