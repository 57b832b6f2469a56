//! The spans of the supervisor's log: generations, their tasks, and minimizing.

use crate::watch::log;
use misrule_search::{Done, Place, Summary};
use misrule_world::Violation;
use std::collections::BTreeMap;
use tracing::{Span, debug, info, info_span};

/// The spans that are open. A task's events are at the level `debug`, since a campaign has many tasks.
#[derive(Default)]
pub(super) struct Spans {
    generations: BTreeMap<u32, Span>,
    /// The job of each busy worker.
    jobs: BTreeMap<usize, Span>,
}

impl Spans {
    pub(super) fn begin_task(&mut self, worker: usize, place: Place) {
        let generation = self.generations.entry(place.generation).or_insert_with(|| {
            let span = log::span(|| info_span!(parent: None, "generation", number = place.generation));
            log::write(|| debug!(parent: &span, "begins"));
            span
        });
        let span = log::span(|| info_span!(parent: &*generation, "task", shard = place.shard, worker));
        log::write(|| debug!(parent: &span, "begins"));
        self.jobs.insert(worker, span);
    }

    pub(super) fn begin_minimizing(&mut self, worker: usize, violation: &Violation, steps: usize) {
        let span =
            log::span(|| info_span!(parent: None, "minimizing", property = %violation.property, worker));
        log::write(|| info!(parent: &span, steps, "begins"));
        self.jobs.insert(worker, span);
    }

    /// Logs the result of a worker's job.
    pub(super) fn finish_job(&self, worker: usize, done: &Done, was_stopped: bool) {
        let Some(span) = self.jobs.get(&worker) else { return };
        log::write(|| match done {
            Done::Task(result) => debug!(parent: span, executions = result.executions(), was_stopped, "ends"),
            Done::Minimize(failure) => {
                info!(parent: span, steps = failure.minimized.len(), was_stopped, "ends");
            }
        });
    }

    /// Logs that a worker's job has no result.
    pub(super) fn lose_job(&self, worker: usize, why: &str) {
        if let Some(span) = self.jobs.get(&worker) {
            log::write(|| info!(parent: span, why, "loses its worker"));
        }
    }

    pub(super) fn close_job(&mut self, worker: usize) {
        self.jobs.remove(&worker);
    }

    /// Closes the generations up to `last`. One result can finish several of them.
    pub(super) fn finish_generations(&mut self, last: u32, summary: &Summary) {
        let Summary { executions, steps, .. } = *summary;
        let coverage: usize = summary.cells.iter().sum();
        for (_, span) in self.generations.extract_if(..=last, |_, _| true) {
            log::write(|| info!(parent: &span, executions, steps, coverage, "ends"));
        }
    }
}
