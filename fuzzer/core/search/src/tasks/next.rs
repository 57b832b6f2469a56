//! Which job runs next, and what a task starts from.

use super::Tasks;
use super::merged::Merged;
use crate::following::SpecCost;
use crate::job::{Job, Work};
use crate::task::{Place, Task, TaskResult};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

impl Tasks<'_> {
    /// The next job. `None` means that a running job must end first; if none is running, the campaign has
    /// ended.
    pub fn next_work(&mut self) -> Option<Work> {
        let work = match self.next_to_minimize() {
            Some(key) => Work::Minimize(key),
            None => Work::Task(self.next_task()?),
        };
        let is_new = self.running.insert(work);
        debug_assert!(is_new, "a running job is not handed out again");
        Some(work)
    }

    /// Takes back a job that was not done, so that it can be handed out again.
    pub fn give_back(&mut self, work: Work) {
        self.running.remove(&work);
    }

    /// Lets no other task begin.
    pub fn end(&mut self) {
        self.is_ended = true;
    }

    fn next_task(&mut self) -> Option<Place> {
        while !self.is_over() && !self.is_ended {
            // Only this generation and the next can run. Later ones need this one's results.
            let generation = self.next.generation;
            let mut places = self.places(generation).chain(self.places(generation + 1));
            let place = places.find(|place| self.is_open(*place) && self.has_inputs(*place))?;
            if self.is_needless(place) {
                return None;
            }
            if self.budget(place) != Some(0) {
                return Some(place);
            }
            // Skip a task without a budget: earlier tasks may use up the campaign's. If they do not, the next
            // generation gets the rest.
            self.results.insert(place, Arc::default());
            self.advance();
        }
        None
    }

    /// Whether the task has not begun.
    fn is_open(&self, place: Place) -> bool {
        let work = Work::Task(place);
        !self.has(work) && !self.stopped.contains_key(&place) && !self.running.contains(&work)
    }

    /// Whether all results that the task starts from are there.
    fn has_inputs(&self, place: Place) -> bool {
        let Place { generation, shard } = place;
        match generation {
            0 => true,
            1 => self.merged_by_generation.contains_key(&0),
            _ => {
                let previous = Place { generation: generation - 1, shard };
                self.merged_by_generation.contains_key(&(generation - 2))
                    && (self.results.contains_key(&previous) || shard >= self.shards(generation - 1))
            }
        }
    }

    /// Whether the campaign ends before this task, as far as is known.
    pub fn is_needless(&self, place: Place) -> bool {
        if place < self.next {
            return true;
        }
        if !self.is_optional(place) {
            return false;
        }
        let mut earlier = self.results.range(self.next..place);
        self.is_over() || self.has_enough() || earlier.any(|(_, result)| self.ends_campaign(result))
    }

    /// Whether this result alone ends the campaign once it merges.
    fn ends_campaign(&self, result: &TaskResult) -> bool {
        let stops_at_first = self.campaign.options.stop_after_failures == 1;
        let has_failed = || result.found.iter().any(|found| self.campaign.ends_with(found));
        result.summary.exhausted || (stops_at_first && has_failed())
    }

    /// The job to send to a worker. `None` for a failure that is not known here.
    pub fn job(&mut self, work: Work) -> Option<Job> {
        match work {
            Work::Task(place) => Some(Job::Task(self.task(place).into())),
            Work::Minimize(key) => {
                let found = self.found().find(|found| found.key == key)?;
                Some(Job::Minimize(found.clone().into()))
            }
        }
    }

    fn task(&self, place: Place) -> Task {
        let Place { generation, shard } = place;
        // Do not start from `self.merged`, whose progress depends on the workers. Generations 1 and 2 both
        // start from generation 0.
        let merged =
            if generation > 0 { self.merged_by_generation.get(&generation.saturating_sub(2)) } else { None };
        let previous = if generation > 1 {
            self.results.get(&Place { generation: generation - 1, shard })
        } else {
            None
        };

        let mut archive =
            merged.map_or_else(|| Merged::new(&self.campaign).archive, |merged| merged.archive.clone());
        let mut seen = merged.map_or_else(BTreeMap::new, |merged| merged.seen.clone());
        let mut outlines = merged.map_or_default(|merged| merged.outlines.clone());
        if let Some(previous) = previous {
            for (found, needs) in previous.found.iter().filter_map(|it| Some((it, it.needs.as_ref()?))) {
                outlines.add_needs(found.fingerprint, needs);
            }
            archive.merge(&previous.delta);
            for (fingerprint, count) in &previous.seen {
                *seen.entry(*fingerprint).or_default() += count;
            }
        }
        let summaries = [merged.map(|merged| &merged.summary), previous.map(|result| &result.summary)];
        let failures_before = merged.map_or(0, |merged| merged.counted);
        let budget = self.budget(place);
        Task {
            place,
            executions: budget.filter(|_| self.counts_executions()),
            steps: budget.filter(|_| !self.counts_executions()),
            seeds: self.seeds_of(place),
            archive,
            seen,
            has_withdrawn: summaries.iter().flatten().any(|summary| summary.has_withdrawn),
            outlines,
            stop_after_failures: self.campaign.options.stop_after_failures.saturating_sub(failures_before),
            spec_cost: SpecCost::of(summaries.into_iter().flatten()),
            has_differed: self.merged.summary.snapshots.has_differed,
        }
    }

    /// Whether the job replays a part of the coverage corpus.
    pub fn replays_seeds(&self, work: Work) -> bool {
        matches!(work, Work::Task(place) if !self.seeds_of(place).is_empty())
    }

    /// The seeds that a task replays. In generation 0, the batches of seeds follow the entries of the
    /// regression corpus.
    fn seeds_of(&self, place: Place) -> Range<usize> {
        match (place.shard as usize).checked_sub(self.campaign.corpus.len()) {
            Some(batch) if place.generation == 0 => self.batches[batch].clone(),
            _ => 0..0,
        }
    }
}
