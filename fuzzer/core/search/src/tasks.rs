//! The tasks of a campaign: which comes next, what each starts from, and how their results are put together.
//!
//! A generation has a fixed number of tasks. One of them starts from all results up to the generation before the last, and from
//! that of its own shard in the last: so no worker waits for the slowest, and every task starts from the same facts
//! whichever worker runs it, and when.

use crate::archive::Archive;
use crate::campaign::{Campaign, Outcome};
use crate::fold::Fold;
use crate::following::Ledger;
use crate::seeds::{Find, batches};
use crate::strategy::{Division, StrategyEntry};
use crate::task::{Done, Found, Job, Place, Task, TaskResult, Work};
use misrule_engine::{Failure, Fingerprint};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// The state of a campaign, without the clock, files and workers.
pub struct Tasks<'a> {
    campaign: Campaign<'a>,
    /// All results up to the first that is missing.
    front: Fold,
    /// The place of that one.
    next: Place,
    /// The results up to the end of a generation, for those that tasks still start from.
    folds: BTreeMap<u32, Fold>,
    /// How many executions or steps the tasks of a generation were to have, where there is a limit.
    planned: BTreeMap<u32, u64>,
    results: BTreeMap<Place, Arc<TaskResult>>,
    running: BTreeSet<Work>,
    minimized: BTreeMap<u64, Failure>,
    /// Failures that are not in `front` yet, to be minimized meanwhile.
    early: Vec<Found>,
    /// Whether no other task is to begin.
    is_ended: bool,
    /// When the last result came.
    elapsed: Duration,
    /// Results of tasks that were stopped.
    stopped: BTreeMap<Place, Arc<TaskResult>>,
    /// The seeds of each task that replays some.
    batches: Vec<Range<usize>>,
    /// The finds of `front` that nobody has taken.
    finds: Vec<Find>,
}

/// A campaign at the end of a generation, to go on from later.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Checkpoint {
    generation: u32,
    fold: Fold,
    planned: u64,
}

impl<'a> Tasks<'a> {
    /// The tasks of a new campaign.
    pub fn new(campaign: Campaign<'a>) -> Self {
        let mut tasks = Self {
            front: Fold::new(campaign.setup.lenses.len()),
            campaign,
            next: Place::default(),
            folds: BTreeMap::new(),
            planned: BTreeMap::new(),
            results: BTreeMap::new(),
            running: BTreeSet::new(),
            minimized: BTreeMap::new(),
            early: Vec::new(),
            is_ended: false,
            elapsed: Duration::ZERO,
            stopped: BTreeMap::new(),
            batches: batches(&campaign.options.seeds, campaign.target.processes),
            finds: Vec::new(),
        };
        tasks.advance();
        tasks
    }

    /// The tasks that follow a checkpoint. Results of the generation after it must be [put](Self::put) first: what they
    /// started from is gone.
    pub fn resume(campaign: Campaign<'a>, checkpoint: Checkpoint) -> Self {
        let Checkpoint { generation, fold, planned } = checkpoint;
        let mut tasks = Self::new(campaign);
        let generation = generation + 1;
        (tasks.front, tasks.next) = (fold.clone(), Place { generation, shard: 0 });
        tasks.folds = BTreeMap::from([(generation - 1, fold)]);
        tasks.planned = BTreeMap::from([(generation, planned)]);
        tasks.plan(generation + 1);
        for place in (0..tasks.shards(generation)).map(|shard| Place { generation, shard }) {
            // Those that had nothing to do have no result anywhere.
            if tasks.budget(place) == Some(0) {
                tasks.results.insert(place, Arc::default());
            }
        }
        tasks
    }

    /// What to go on from if this process ends: all but the results of the generations after it.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        let (generation, fold) = self.folds.first_key_value()?;
        let planned = self.planned.get(&(generation + 1)).copied().unwrap_or(u64::MAX);
        Some(Checkpoint { generation: *generation, fold: fold.clone(), planned })
    }

    /// The generation that [`checkpoint`](Self::checkpoint) ends with.
    pub fn checkpoint_generation(&self) -> Option<u32> {
        self.folds.first_key_value().map(|(generation, _)| *generation)
    }

    /// How many tasks a generation has.
    pub fn shards(&self, generation: u32) -> u32 {
        match generation {
            0 => (self.campaign.corpus.len() + self.batches.len()) as u32,
            _ if self.is_whole() => 1,
            _ => self.campaign.options.shards,
        }
    }

    /// The next job, or `None` if there is none before one that runs has ended. Without one that runs, that is the end.
    pub fn next_work(&mut self) -> Option<Work> {
        let work = match self.next_to_minimize() {
            Some(key) => Work::Minimize(key),
            None => Work::Task(self.next_task()?),
        };
        self.running.insert(work);
        Some(work)
    }

    /// Takes a job back that somebody else did not do.
    pub fn give_back(&mut self, work: Work) {
        self.running.remove(&work);
    }

    /// Whether the result of a job is known.
    pub fn has(&self, work: Work) -> bool {
        match work {
            Work::Task(place) => place < self.next || self.results.contains_key(&place),
            Work::Minimize(key) => self.minimized.contains_key(&key),
        }
    }

    /// Lets no other task begin.
    pub fn end(&mut self) {
        self.is_ended = true;
    }

    fn next_task(&mut self) -> Option<Place> {
        loop {
            if self.is_over() || self.is_ended {
                return None;
            }
            let place = self.places().find(|place| self.is_ready(*place))?;
            if self.is_needless(place) {
                return None;
            }
            if self.budget(place) != Some(0) {
                return Some(place);
            }
            // The tasks before it may use up what is left. If they do not, the next generation has the rest.
            self.results.insert(place, Arc::default());
            self.advance();
        }
    }

    /// All places whose tasks may run now, in order.
    fn places(&self) -> impl Iterator<Item = Place> {
        let generations = [self.next.generation, self.next.generation + 1];
        let shards = generations.map(|generation| self.shards(generation));
        let all = generations.into_iter().zip(shards);
        all.flat_map(|(generation, shards)| (0..shards).map(move |shard| Place { generation, shard }))
    }

    fn is_ready(&self, place: Place) -> bool {
        let Place { generation, shard } = place;
        let is_new = place >= self.next
            && !self.results.contains_key(&place)
            && !self.stopped.contains_key(&place)
            && !self.running.contains(&Work::Task(place));
        is_new
            && match generation {
                0 => true,
                1 => self.folds.contains_key(&0),
                _ => {
                    self.folds.contains_key(&(generation - 2))
                        && self.results.contains_key(&Place { generation: generation - 1, shard })
                }
            }
    }

    /// Whether the campaign ends before this task, as far as is known.
    pub fn is_needless(&self, place: Place) -> bool {
        let failures = self.campaign.options.stop_after_failures;
        let ends = |result: &TaskResult| {
            let found = result.found.iter().filter(|found| self.campaign.ends_with(found));
            result.summary.exhausted || (failures == 1 && found.count() > 0)
        };
        place < self.next
            || place.generation > 0
                && (self.is_over()
                    || self.has_enough()
                    || self.results.range(self.next..place).any(|(_, result)| ends(result)))
    }

    /// Whether nodes that are processes have shown the failures that end the campaign. Their tasks take too long to wait for
    /// earlier ones, so their failures count in the order in which they come.
    pub fn has_enough(&self) -> bool {
        let wanted = self.campaign.options.stop_after_failures;
        let ending = || self.found().filter(|found| self.campaign.ends_with(found));
        self.campaign.target.processes
            && wanted > 0
            && ending().map(|found| found.fingerprint).collect::<BTreeSet<_>>().len() >= wanted
    }

    /// What a generation is counted in, its limit, and the length of its tasks.
    fn limit(&self, generation: u32) -> (Option<u64>, u64) {
        let (options, division) = (self.campaign.options, self.division());
        let (executions, steps) = division.longest(self.campaign.target.processes);
        match options.stop_after_executions {
            Some(limit) => (Some(limit), division.executions(generation).min(executions)),
            None => (options.stop_after_steps, division.steps(generation, options.shards).min(steps)),
        }
    }

    /// Says how many executions or steps the tasks of a generation have, where there is a limit. Together all tasks have no more
    /// than that, whatever order they run in.
    fn plan(&mut self, generation: u32) {
        if self.planned.contains_key(&generation) {
            return;
        }
        let (Some(limit), length) = self.limit(generation) else { return };
        let Some(Fold { summary, .. }) = self.folds.get(&generation.saturating_sub(2)) else { return };
        let is_counted = self.campaign.options.stop_after_executions.is_some();
        let done = if is_counted { summary.executions } else { summary.steps };
        let before = if generation > 1 { self.planned.get(&(generation - 1)) } else { None };
        let left = limit.saturating_sub(done.saturating_add(before.copied().unwrap_or(0)));
        self.planned.insert(generation, left.min(length.saturating_mul(u64::from(self.shards(generation)))));
    }

    /// How many executions or steps the task may have.
    fn budget(&self, place: Place) -> Option<u64> {
        let Place { generation, shard } = place;
        if generation == 0 {
            return None;
        }
        match self.limit(generation) {
            (None, length) => (!self.is_whole()).then_some(length),
            (Some(_), length) => {
                let all = self.planned.get(&generation).copied().unwrap_or(u64::MAX);
                Some(all.saturating_sub(length.saturating_mul(shard.into())).min(length))
            }
        }
    }

    fn division(&self) -> Division {
        StrategyEntry::named(&self.campaign.options.guidance)
            .map_or(Division::Long, |strategy| strategy.division)
    }

    /// Whether all is one task.
    fn is_whole(&self) -> bool {
        self.division() == Division::Whole
    }

    /// What a job consists of, for the worker; `None` for one that did not come from [`next_work`](Self::next_work).
    pub fn job(&mut self, work: Work) -> Option<Job> {
        match work {
            Work::Task(place) => Some(Job::Task(self.task(place).into())),
            Work::Minimize(key) => {
                let found = self.found().find(|found| found.key == key);
                found.map(|found| Job::Minimize(found.clone().into()))
            }
        }
    }

    /// How often a failure was seen.
    pub fn seen(&self, fingerprint: Fingerprint) -> u64 {
        self.front.seen.get(&fingerprint).copied().unwrap_or(0)
    }

    /// All failing executions worth a look, in order.
    pub fn found(&self) -> impl Iterator<Item = &Found> + Clone {
        let (counted, early) = (self.front.found.iter(), self.early.iter());
        if self.campaign.target.processes { early.chain(counted) } else { counted.chain(early) }
    }

    /// Lets a failure of a task be minimized before the task counts, if it is the first of its kind.
    pub fn foresee(&mut self, found: Found) {
        if self.found().all(|known| known.fingerprint != found.fingerprint) {
            let (executions, steps, _) = self.progress();
            self.early.push(Found {
                execution: executions + found.execution,
                steps: steps + found.steps,
                ..found
            });
        }
    }

    /// Whether a failing execution is to be minimized, after the ones `before` it. A second look at a fingerprint pays only if it
    /// can be compared with minimal ones, and starts no processes.
    fn is_worth_a_look<'f>(&self, found: &Found, before: impl Iterator<Item = &'f Found>) -> bool {
        let is_minimal = |known: &Found| {
            !self.campaign.target.processes
                && self.minimized.get(&known.key).is_some_and(|failure| failure.minimal)
        };
        let mut alike = before.filter(|known| known.fingerprint == found.fingerprint);
        alike.all(|known| is_minimal(known) && !self.campaign.knows(known.fingerprint))
    }

    /// Whether a failing execution is still to be minimized.
    fn is_unsettled(&self, (at, found): (usize, &Found)) -> bool {
        found.can_be_minimized()
            && !self.minimized.contains_key(&found.key)
            && self.is_worth_a_look(found, self.found().take(at))
    }

    fn next_to_minimize(&self) -> Option<u64> {
        let mut unsettled =
            self.found().enumerate().filter(|found| self.is_unsettled(*found)).map(|(_, found)| found.key);
        unsettled.find(|key| !self.running.contains(&Work::Minimize(*key)))
    }

    /// The failures up to the first that needs more work. Later calls only add to this list, so it is the same for any number of
    /// workers.
    pub fn failures(&self) -> Vec<Failure> {
        let all = self.counted(&self.front);
        let settled = all.iter().copied().enumerate().take_while(|found| !self.is_unsettled(*found)).count();
        self.failures_of(&self.front, &all[..settled])
    }

    /// The failing executions that count. Those of processes do so before their task has ended.
    fn counted<'f>(&'f self, fold: &'f Fold) -> Vec<&'f Found> {
        self.early.iter().filter(|_| self.campaign.target.processes).chain(&fold.found).collect()
    }

    /// The failures among these failing executions.
    fn failures_of(&self, fold: &Fold, all: &[&Found]) -> Vec<Failure> {
        let mut failures: Vec<Failure> = Vec::new();
        for (at, found) in all.iter().enumerate() {
            if !self.is_worth_a_look(found, all[..at].iter().copied()) {
                continue;
            }
            let minimized = self.minimized.get(&found.key).cloned();
            let failure = minimized.unwrap_or_else(|| found.as_found());
            let mut alike = failures.iter().filter(|known| known.fingerprint == found.fingerprint).peekable();
            let is_first = alike.peek().is_none();
            // It is another bug if it needs other faults.
            let differs = |known: &Failure| known.minimal && !known.known && known.needs() != failure.needs();
            if !is_first && (!failure.minimal || !alike.all(differs)) {
                continue;
            }
            failures.push(Failure {
                execution_found: found.execution,
                steps_found: found.steps,
                known: self.campaign.knows(found.fingerprint),
                ..failure
            });
        }
        for (fingerprint, count) in &fold.seen {
            let mut alike = failures.iter_mut().filter(|failure| failure.fingerprint == *fingerprint);
            if let Some(first) = alike.next() {
                first.count = count - alike.count() as u64;
            }
        }
        failures
    }

    /// How the campaign ended: at its end, or interrupted, when all that has run counts.
    pub fn outcome(&self, interrupted: bool) -> Outcome {
        let (fold, _) = self.with_rest();
        let failures = self.failures_of(&fold, &self.counted(&fold));
        Outcome { summary: fold.summary(self.elapsed), failures, interrupted }
    }

    /// All results that count if the campaign ends now, and the finds of those beyond the front.
    fn with_rest(&self) -> (Fold, Vec<Find>) {
        let mut fold = self.front.clone();
        let rest = self.results.range(self.next..).chain(&self.stopped).filter(|_| !self.is_over());
        let rest: BTreeMap<_, _> = rest.collect();
        let finds = rest.values().flat_map(|result| fold.add(result, &self.campaign, self.elapsed)).collect();
        (fold, finds)
    }

    /// The executions that have reached new coverage since the last call. `at_end` adds those of tasks that were stopped.
    pub fn take_finds(&mut self, at_end: bool) -> Vec<Find> {
        let mut finds = std::mem::take(&mut self.finds);
        finds.extend(at_end.then(|| self.with_rest().1).into_iter().flatten());
        finds
    }

    fn task(&mut self, place: Place) -> Task {
        let Place { generation, shard } = place;
        let budget = self.budget(place);
        let options = self.campaign.options;
        let (executions, steps) =
            if options.stop_after_executions.is_some() { (budget, None) } else { (None, budget) };
        let own = self.results.get(&Place { generation: generation.saturating_sub(1), shard });
        let fold = self.folds.get(&generation.saturating_sub(2)).filter(|_| generation > 0);
        let (mut archive, mut seen, counted) = match fold {
            Some(fold) => (fold.archive.clone(), fold.seen.clone(), fold.counted),
            None => (Archive::new(self.campaign.setup.lenses.len()), BTreeMap::new(), 0),
        };
        if let Some(own) = own.filter(|_| generation > 1) {
            archive.learn(&own.learned);
            for (fingerprint, count) in &own.seen {
                *seen.entry(*fingerprint).or_default() += count;
            }
        }
        let stop_after_failures = options.stop_after_failures.saturating_sub(counted);
        let own = own.filter(|_| generation > 1).map(|own| &own.summary);
        let ledger = Ledger::of(fold.map(|fold| &fold.summary).into_iter().chain(own));
        let batch = (shard as usize).checked_sub(self.campaign.corpus.len()).filter(|_| generation == 0);
        let seeds = batch.map_or(0..0, |batch| self.batches[batch].clone());
        Task { place, executions, steps, seeds, archive, seen, stop_after_failures, ledger }
    }

    /// Takes the result of a job, so long after the campaign began. Returns the last generation that it finished, if it did.
    pub fn put(&mut self, work: Work, done: Done, elapsed: Duration) -> Option<u32> {
        self.elapsed = elapsed;
        self.running.remove(&work);
        if let (true, Done::Task(result)) = (self.campaign.target.processes, &done) {
            for found in &result.found {
                self.foresee(found.clone());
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
            }
            // A result that comes twice, or of the wrong kind.
            _ => {}
        }
        None
    }

    /// Adds results to the front as long as none is missing. Returns the last generation that was finished.
    fn advance(&mut self) -> Option<u32> {
        let mut finished = None;
        while !self.is_over() {
            if self.next.shard >= self.shards(self.next.generation) {
                let generation = self.next.generation;
                self.folds.insert(generation, self.front.clone());
                (generation.max(1)..=generation + 2).for_each(|next| self.plan(next));
                self.next = Place { generation: generation + 1, shard: 0 };
                self.folds.retain(|folded, _| folded + 2 > generation);
                self.planned.retain(|planned, _| planned + 1 >= generation);
                self.results.retain(|place, _| place.generation >= generation);
                finished = Some(generation);
                continue;
            }
            let Some(result) = self.results.get(&self.next) else { break };
            self.finds.extend(self.front.add(result, &self.campaign, self.elapsed));
            if self.next.generation == 0 {
                self.front.summary.seeds.points = self.front.archive.cells().len() as u64;
            }
            self.next.shard += 1;
        }
        finished
    }

    /// How far the campaign is: executions, steps and cells of all tasks up to the first that is missing.
    pub fn progress(&self) -> (u64, u64, usize) {
        let Fold { summary, archive, .. } = &self.front;
        (summary.executions, summary.steps, archive.cells().len())
    }

    /// The first task whose result is missing.
    pub fn next_place(&self) -> Place {
        self.next
    }

    /// Whether the campaign has done what it was asked for, but for minimizing.
    pub fn is_over(&self) -> bool {
        // The whole corpus is replayed, whatever it shows.
        self.next.generation > 0 && self.front.is_over(&self.campaign)
    }
}
