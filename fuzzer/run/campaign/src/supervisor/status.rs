//! Computes the status of a running campaign.

use super::Supervisor;
use super::orders::Assignment;
use crate::bugs::{Replayed, standing};
use crate::goals::Unreached;
use crate::obligations::Counted;
use crate::plan::Plan;
use crate::summary::exercised::exercised;
use crate::summary::followed::Followed;
use crate::summary::{advice, inconclusive};
use crate::verdict::Standing;
use misrule_engine::Failure;
use misrule_files::folder::id;
use misrule_files::status::{BugStatus, Process, Status, WorkerStatus};
use misrule_host::exit::Error;
use misrule_report::Exercised;
use misrule_search::{Campaign, Outcome, Progress, Summary, Work};
use std::collections::BTreeMap;

/// The supervisor's state that only the status uses.
#[derive(Default)]
pub(super) struct Activity {
    /// How far each worker's task is.
    pub(super) running: BTreeMap<usize, Progress>,
    /// Executions in each worker's finished tasks.
    pub(super) executions: BTreeMap<usize, u64>,
    /// Warnings about gaps in the testing, as of the last generation.
    problems: Vec<String>,
    /// Counts of faults, requests, goals and model steps, as of the last generation.
    exercised: Vec<Exercised>,
    guiding: Vec<String>,
    replayed: Replayed,
    /// The worker whose slow startup is shown. The others start the same cluster.
    pub(super) starting: Option<usize>,
}

impl Activity {
    pub(super) fn update(&mut self, summary: &Summary, campaign: &Campaign<'_>, plan: &Plan<'_>) {
        let mut summary = summary.clone();
        let followed = Followed::take(&mut summary, plan);
        let summary = &summary;
        let unreached = Unreached::of(campaign.target, &campaign.setup.settings, &summary.tally);
        let counted =
            Counted { plan, summary, followed: followed.as_ref(), unreached: &unreached, steady: None };
        let account = counted.so_far();
        let open = account.with(Standing::Unmet).chain(account.with(Standing::Weak));
        self.problems = open.map(|obligation| obligation.lack.clone()).collect();
        let servers = campaign.target.is_of_servers().then_some(&summary.tally.servers);
        self.problems.extend(inconclusive::warning(summary, servers));
        self.problems.extend(advice::on_search(plan, summary));
        self.guiding.clone_from(&summary.lenses);
        self.replayed = Replayed::of(summary);
        self.exercised = exercised(summary, campaign);
        self.exercised.extend(followed.iter().flat_map(Followed::exercised));
    }
}

impl Supervisor<'_, '_> {
    pub(super) fn status(&self) -> Status {
        let cells = match self.tasks.progress() {
            // The first task of a slow target takes minutes, so use the running tasks until one is merged.
            // Their coverage overlaps, so take the maximum and not the sum.
            (.., 0) => self.activity.running.values().map(|task| task.new_cells).max().unwrap_or(0),
            (.., merged) => merged as u64,
        };
        let (mut executions, mut steps) = self.tasks.totals();
        for running in self.activity.running.values() {
            executions += running.executions;
            steps += running.steps;
        }
        let options = &self.plan.options;
        let seconds = self.elapsed().as_secs_f64();
        Status {
            target: self.campaign.target.name.to_owned(),
            seconds,
            seconds_left: options.time.map(|limit| (limit.as_secs_f64() - seconds).max(0.0)),
            executions,
            steps,
            steps_limit: options.steps,
            executions_limit: options.executions,
            cells,
            guiding: self.activity.guiding.clone(),
            generations: self.tasks.next_place().generation.saturating_sub(1),
            failures: self.registry.status(&self.tasks, |found| self.campaign.unexamined(found)),
            bugs: self.standing(&self.tasks.failures()),
            warnings: self.activity.problems.clone(),
            exercised: self.activity.exercised.clone(),
            workers: (0..self.plan.workers.max(1)).map(|worker| self.worker(worker)).collect(),
            cpu_seconds: self.now().cpu_seconds,
            process: Process::own(),
            ..Status::default()
        }
    }

    fn standing(&self, failures: &[Failure]) -> Vec<BugStatus> {
        standing(self.known.bugs, &self.plan.search.bugs, failures, &self.activity.replayed)
    }

    /// The status of the campaign that has ended.
    pub(super) fn last_status(&mut self, outcome: &Outcome) -> Status {
        let summary = &outcome.summary;
        self.activity.update(summary, &self.campaign, self.plan);
        let mut status = self.status();
        status.executions = summary.executions;
        status.steps = summary.steps;
        status.bugs = self.standing(&outcome.failures);
        status.exhausted = summary.exhausted;
        status.cells = summary.cells.iter().sum::<usize>() as u64;
        // The first failure with a fingerprint has the count of all that were not told apart.
        for failure in outcome.failures.iter().filter(|failure| failure.count > 1) {
            if let Some(shown) = status.failures.iter_mut().find(|shown| shown.id == id(failure.fingerprint))
            {
                shown.count = failure.count;
            }
        }
        let why = match (self.tasks.is_over() || self.tasks.has_enough(), self.wants_end()) {
            _ if matches!(self.error, Some(Error::Input(_))) => "the specification could not be evaluated",
            (true, _) => "it has done what it was asked for",
            (false, true) => "interrupted",
            (false, false) => "its time is over",
        };
        Status { ended: Some(why.to_owned()), ..status }
    }

    #[expect(clippy::cast_precision_loss, reason = "a rate for people")]
    fn worker(&self, worker: usize) -> WorkerStatus {
        let running = self.activity.running.get(&worker).map_or(0, |progress| progress.executions);
        let executions = running + self.activity.executions.get(&worker).copied().unwrap_or(0);
        WorkerStatus {
            name: (worker + 1).to_string(),
            rate: executions as f64 / self.stopwatch.elapsed().as_secs_f64().max(1e-3),
            task: match self.assignments.get(&worker) {
                Some(Assignment::Job(Work::Task(place), _)) => {
                    format!("generation {}, task {}", place.generation, place.shard + 1)
                }
                Some(Assignment::Job(Work::Minimize(_), _) | Assignment::Witness(..)) => {
                    "minimizes".to_owned()
                }
                Some(Assignment::Save(..)) => "saves a failure".to_owned(),
                None => "idle".to_owned(),
            },
            restarts: self.pool.as_ref().map_or(0, |pool| pool.restarts(worker)),
        }
    }
}
