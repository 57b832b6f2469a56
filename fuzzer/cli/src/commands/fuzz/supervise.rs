//! Runs the tasks of a campaign, in this process or on workers, and keeps what they find.

use super::plan::Plan;
use super::summary;
use super::view::View;
use super::worker::Said;
use crate::clock::{Stopwatch, cpu_seconds};
use crate::exit::Error;
use crate::failures::{AS_FOUND, Earlier, MINIMIZED, Saved, Saver};
use crate::interrupt;
use misrule_campaign::watch::{Exercised, FailureStatus, Status, WorkerStatus};
use misrule_engine::{Attempts, Failure, Fingerprint};
use misrule_report::terminal::grouped;
use misrule_search::{Campaign, Done, Found, Observer, Outcome, Progress, Summary, Tasks, Work};
use misrule_world::{Choice, Violation};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// After the time of a campaign, minimizing may go on for a tenth of it, and for so long at least.
const GRACE: Duration = Duration::from_secs(3);

/// Wall time of the session, and processor time of the process.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    pub(super) seconds: f64,
    pub(super) cpu_seconds: Option<f64>,
}

/// What a worker does.
pub(super) struct Running {
    pub(super) work: Work,
    pub(super) progress: Progress,
    since: Stopwatch,
}

impl Running {
    pub(super) fn new(work: Work) -> Self {
        Self { work, progress: Progress::default(), since: Stopwatch::start() }
    }
}

/// A failure that has a folder.
struct Known {
    number: usize,
    at: Moment,
    property: String,
    steps_found: usize,
    /// The length of the shortest schedule in a file.
    steps: usize,
    is_minimizing: bool,
}

/// A campaign while it runs.
pub(super) struct Supervisor<'m, 's> {
    pub(super) plan: &'m Plan<'m>,
    pub(super) campaign: Campaign<'m>,
    pub(super) saver: &'m Saver<'m>,
    pub(super) tasks: Tasks<'m>,
    pub(super) view: View<'m, 's>,
    pub(super) stopwatch: Stopwatch,
    /// Time that earlier sessions took.
    pub(super) before: Duration,
    /// What each worker does.
    pub(super) running: BTreeMap<usize, Running>,
    /// How often the process of a worker was started again.
    pub(super) restarts: BTreeMap<usize, u32>,
    known: BTreeMap<Fingerprint, Known>,
    /// Folders of failures so far.
    folders: usize,
    /// Failures that are ready to be saved, with the numbers of their folders.
    pub(super) unsaved: VecDeque<(Failure, usize)>,
    /// Those that were ever ready: fingerprint, and the execution that found it.
    ready: BTreeSet<(Fingerprint, u64)>,
    /// Saved failures, in the order in which they were saved.
    saved: Vec<Saved>,
    /// What the campaign should have seen and has not, as of the last generation.
    problems: Vec<String>,
    /// What it did of all that it could do, as of then.
    exercised: Vec<Exercised>,
    /// What ended the campaign early: a failure that could not be saved.
    pub(super) error: Option<Error>,
}

/// What was seen of a campaign besides its counts.
pub(super) struct Watched {
    /// Seconds of the session.
    pub(super) seconds: f64,
    /// Seconds of processor time, if they can be told.
    pub(super) cpu_seconds: Option<f64>,
    /// The saved failures, in the order of the outcome.
    pub(super) saved: Vec<Saved>,
    /// Whether `--resume` has something left to do.
    pub(super) can_go_on: bool,
    pub(super) error: Option<Error>,
}

impl<'m, 's> Supervisor<'m, 's> {
    pub(super) fn new(
        plan: &'m Plan<'m>,
        campaign: Campaign<'m>,
        saver: &'m Saver<'m>,
        tasks: Tasks<'m>,
        view: View<'m, 's>,
    ) -> Self {
        let (mut known, mut ready, mut saved) = (BTreeMap::new(), BTreeSet::new(), Vec::new());
        for earlier in saver.earlier() {
            let at = Moment { seconds: earlier.seconds, cpu_seconds: None };
            let Earlier { number, fingerprint, property, steps, .. } = earlier;
            let failure = Known { number, at, property, steps_found: steps, steps, is_minimizing: false };
            known.entry(fingerprint).or_insert(failure);
            if let Some((execution, failure)) = earlier.saved {
                ready.insert((fingerprint, execution));
                saved.push(failure);
            }
        }
        Self {
            plan,
            campaign,
            saver,
            tasks,
            view,
            stopwatch: Stopwatch::start(),
            before: Duration::ZERO,
            running: BTreeMap::new(),
            restarts: BTreeMap::new(),
            known,
            folders: saver.folders(),
            unsaved: VecDeque::new(),
            ready,
            saved,
            problems: Vec::new(),
            exercised: Vec::new(),
            error: None,
        }
    }

    /// Says where a campaign goes on, or why it does not.
    pub(super) fn greet(&mut self) -> Result<(), Error> {
        let before = self.before.as_secs_f64();
        if let Some(limit) = self.plan.time.filter(|limit| *limit <= self.before) {
            let limit = limit.as_secs_f64();
            let text = format!(
                "--time counts all sessions: {limit:.0} s are over, since the campaign has run for {before:.0} s"
            );
            return self.view.warn(&text);
        }
        let (executions, ..) = self.tasks.progress();
        self.view.note(&format!("goes on after {} executions", grouped(executions)))
    }

    /// Runs everything in this process.
    pub(super) fn run_here(&mut self) -> Result<(), Error> {
        while let Some(work) = self.tasks.next_work() {
            let Some(job) = self.tasks.job(work) else { break };
            self.running.insert(0, Running::new(work));
            let campaign = self.campaign;
            let done = job.run(&campaign, self)?;
            self.take(0, done);
            self.save_here();
            if self.is_out_of_time() || self.wants_end() {
                self.tasks.end();
            }
            if self.wants_end() {
                break;
            }
        }
        Ok(())
    }

    fn save_here(&mut self) {
        while let Some((failure, number)) = self.unsaved.pop_front() {
            let saved = self.saver.save(&failure, number);
            self.keep_saved(&failure, saved);
        }
    }

    /// Makes all failures ready to be saved, also those that nobody had time to minimize.
    pub(super) fn close(&mut self) {
        let failures = self.tasks.outcome(self.wants_end()).failures;
        self.make_ready(failures);
    }

    /// How the campaign ended.
    pub(super) fn finish(mut self) -> Result<(Outcome, Watched), Error> {
        let moment = self.now();
        self.close();
        self.save_here();
        let interrupted = self.wants_end() && self.error.is_none();
        let outcome = self.tasks.outcome(interrupted);
        let position = |saved: &Saved| outcome.failures.iter().position(|failure| saved.is_of(failure));
        self.saved.retain(|saved| position(saved).is_some());
        self.saved.sort_by_key(position);
        for (fingerprint, known) in &self.known {
            if outcome.failures.iter().all(|failure| failure.fingerprint != *fingerprint) {
                let Known { property, number, .. } = known;
                let text =
                    format!("{property} (failures/{number:04}-…) was found after the end and does not count");
                self.view.note(&text)?;
            }
        }
        self.learn(&outcome.summary);
        let mut status = self.status();
        (status.executions, status.steps) = (outcome.summary.executions, outcome.summary.steps);
        status.cells = outcome.summary.cells.iter().sum::<usize>() as u64;
        status.exhausted = outcome.summary.exhausted;
        for told in &mut status.failures {
            let alike =
                outcome.failures.iter().filter(|one| one.fingerprint.to_string().starts_with(&told.id));
            told.count = alike.map(|one| one.count).sum::<u64>().max(told.count);
        }
        let can_go_on = self.plan.workers > 0 && !self.tasks.is_over();
        let end = if interrupted { "interrupted" } else { "its time is over" };
        status.ended = Some(if can_go_on { end } else { "it has done what it was asked for" }.to_owned());
        self.view.end(status)?;
        let Moment { seconds, cpu_seconds } = moment;
        Ok((outcome, Watched { seconds, cpu_seconds, saved: self.saved, can_go_on, error: self.error }))
    }

    pub(super) fn now(&self) -> Moment {
        // Workers are other processes, which this clock does not count.
        let cpu_seconds = (self.plan.workers == 0).then(cpu_seconds);
        Moment { seconds: self.stopwatch.elapsed().as_secs_f64(), cpu_seconds }
    }

    /// Time of all sessions.
    pub(super) fn elapsed(&self) -> Duration {
        self.before + self.stopwatch.elapsed()
    }

    /// Whether somebody or something wants all work to end now.
    pub(super) fn wants_end(&self) -> bool {
        self.error.is_some() || interrupt::requested()
    }

    /// Whether no task may go on.
    pub(super) fn is_out_of_time(&self) -> bool {
        self.plan.time.is_some_and(|limit| self.elapsed() >= limit)
    }

    /// Whether no minimization may go on.
    pub(super) fn is_out_of_grace(&self) -> bool {
        self.plan.time.is_some_and(|limit| self.elapsed() >= limit + GRACE.max(limit / 10))
    }

    /// Takes the result of a worker's job. Returns the last generation that it finished, if it did.
    pub(super) fn take(&mut self, worker: usize, done: Done) -> Option<u32> {
        let work = self.running.remove(&worker)?.work;
        if let Done::Minimize(failure) = &done
            && let Some(known) = self.known.get_mut(&failure.fingerprint)
        {
            (known.is_minimizing, known.steps) = (false, known.steps.min(failure.minimized.len()));
        }
        let elapsed = self.elapsed();
        let finished = self.tasks.put(work, done, elapsed);
        self.make_ready(self.tasks.failures());
        if finished.is_some() {
            let summary = self.tasks.outcome(false).summary;
            self.learn(&summary);
        }
        finished
    }

    /// Takes note of what the campaign has done and missed so far.
    fn learn(&mut self, summary: &Summary) {
        self.problems = summary::problems(summary, self.campaign.options.faults);
        self.problems.extend(summary::full_lenses(&self.campaign.setup.lenses, summary));
        self.exercised = summary::exercised(summary, &self.campaign);
    }

    fn make_ready(&mut self, failures: Vec<Failure>) {
        for failure in failures {
            let Failure { fingerprint, execution_found, .. } = failure;
            let is_variant = self.ready.iter().any(|(known, _)| *known == fingerprint);
            if !self.ready.insert((fingerprint, execution_found)) {
                continue;
            }
            // Another bug with the fingerprint of a known one has its own folder.
            let known = self.known.get(&fingerprint).filter(|_| !is_variant).map(|known| known.number);
            let number = known.unwrap_or(self.folders + 1);
            self.folders = self.folders.max(number);
            self.unsaved.push_back((failure, number));
        }
    }

    /// Shows a failure and remembers it.
    pub(super) fn keep_saved(&mut self, failure: &Failure, saved: Result<Saved, Error>) {
        match saved {
            Ok(saved) => {
                let saved = self.shown(failure, saved);
                self.saved.push(saved);
            }
            Err(error) => self.error = self.error.take().or(Some(error)),
        }
    }

    fn shown(&mut self, failure: &Failure, mut saved: Saved) -> Saved {
        let at = self.known.get(&failure.fingerprint).map_or_else(|| self.now(), |known| known.at);
        saved.json["seconds_found"] = at.seconds.into();
        saved.json["cpu_seconds_found"] = json!(at.cpu_seconds);
        let problem = saved.problem.take().map(Error::Write);
        let shown = self.view.tell(&saved.text);
        self.error = self.error.take().or(problem).or(shown.err());
        saved
    }

    /// Takes note of what a worker says.
    pub(super) fn hear(&mut self, worker: usize, said: Said) {
        match said {
            Said::Progress(progress) => {
                if let Some(running) = self.running.get_mut(&worker) {
                    running.progress = progress;
                }
            }
            Said::Failed(violation, choices) => {
                let error = self.keep(&violation, &choices).err();
                self.error = self.error.take().or(error);
                if self.campaign.options.stop_after_failures != 1 {
                    self.tasks.foresee(Found::new(violation, choices, 0, 0));
                }
            }
            Said::Minimizing(_, choices) => {
                let error = self.keep_shorter(worker, &choices).err();
                self.error = self.error.take().or(error);
            }
        }
        self.look();
    }

    /// Saves a failure as it was found, unless one like it is saved.
    fn keep(&mut self, violation: &Violation, choices: &[Choice]) -> Result<(), Error> {
        let fingerprint = Fingerprint::of(violation);
        if self.known.contains_key(&fingerprint) {
            return Ok(());
        }
        self.folders += 1;
        let (number, steps) = (self.folders, choices.len());
        let path = self.saver.keep(number, violation, choices, AS_FOUND)?;
        // What earlier sessions took counts too, as it does for failures that they found.
        let at = Moment { seconds: self.elapsed().as_secs_f64(), ..self.now() };
        let property = violation.property.clone();
        let text =
            format!("{property} fails after {} steps, saved as {}", grouped(steps as u64), path.display());
        let known = Known { number, at, property, steps_found: steps, steps, is_minimizing: false };
        self.known.insert(fingerprint, known);
        self.view.note(&text)
    }

    /// Saves the best schedule of a minimization now and then: it may take long.
    fn keep_shorter(&mut self, worker: usize, choices: &[Choice]) -> Result<(), Error> {
        let Some(Running { work: Work::Minimize(key), .. }) = self.running.get(&worker) else {
            return Ok(());
        };
        let Some(found) = self.tasks.found().find(|found| found.key == *key) else { return Ok(()) };
        let Some(known) = self.known.get_mut(&found.fingerprint) else { return Ok(()) };
        known.is_minimizing = true;
        if choices.len() >= known.steps {
            return Ok(());
        }
        known.steps = choices.len();
        self.saver.keep(known.number, &found.violation, choices, MINIMIZED).map(|_| ())
    }

    /// Shows how the campaign stands, if that is due.
    pub(super) fn look(&mut self) {
        if self.view.is_due(self.stopwatch.elapsed()) {
            let status = self.status();
            self.view.show(self.stopwatch.elapsed(), status);
        }
    }

    #[expect(clippy::cast_precision_loss, reason = "a rate for people")]
    fn worker(&self, worker: usize, running: &Running) -> WorkerStatus {
        let seconds = running.since.elapsed().as_secs_f64();
        WorkerStatus {
            name: (worker + 1).to_string(),
            rate: if seconds > 0.0 { running.progress.executions as f64 / seconds } else { 0.0 },
            task: match running.work {
                Work::Task(place) => format!("generation {}, task {}", place.generation, place.shard + 1),
                Work::Minimize(_) => "minimizes".to_owned(),
            },
            restarts: self.restarts.get(&worker).copied().unwrap_or(0),
        }
    }

    pub(super) fn status(&self) -> Status {
        let (mut executions, mut steps, cells) = self.tasks.progress();
        for running in self.running.values() {
            executions += running.progress.executions;
            steps += running.progress.steps;
        }
        let options = self.campaign.options;
        let seconds = self.elapsed().as_secs_f64();
        let failures = self.known.iter().map(|(fingerprint, known)| FailureStatus {
            id: fingerprint.to_string()[..8].to_owned(),
            property: known.property.clone(),
            count: self.tasks.seen(*fingerprint).max(1),
            known: self.campaign.knows(*fingerprint),
            seconds_found: known.at.seconds,
            steps_found: known.steps_found as u64,
            steps: known.steps as u64,
            minimizing: known.is_minimizing,
        });
        Status {
            target: self.campaign.target.name.to_owned(),
            seconds,
            seconds_left: self.plan.time.map(|limit| (limit.as_secs_f64() - seconds).max(0.0)),
            executions,
            steps,
            steps_limit: options.stop_after_steps,
            executions_limit: options.stop_after_executions,
            cells: cells as u64,
            generations: self.tasks.next_place().generation.saturating_sub(1),
            failures: failures.collect(),
            warnings: self.problems.clone(),
            exercised: self.exercised.clone(),
            workers: self.running.iter().map(|(worker, running)| self.worker(*worker, running)).collect(),
            ..Status::default()
        }
    }
}

/// Jobs in this process tell what a worker would say.
impl Observer for Supervisor<'_, '_> {
    fn progress(&mut self, progress: &Progress) -> bool {
        if let Some(running) = self.running.get_mut(&0) {
            running.progress = *progress;
        }
        self.look();
        self.wants_end() || self.is_out_of_time()
    }

    fn failed(&mut self, violation: &Violation, choices: &[Choice]) {
        self.hear(0, Said::Failed(violation.clone(), choices.to_vec()));
    }

    fn minimizing(&mut self, attempts: &Attempts<'_>) -> bool {
        if self.view.is_due(self.stopwatch.elapsed()) {
            self.hear(0, Said::Minimizing(attempts.executions, attempts.choices()));
        }
        self.wants_end() || self.is_out_of_grace()
    }
}
