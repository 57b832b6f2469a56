//! The campaign loop: hands out the jobs of [`Tasks`], to workers or to this process, and keeps their
//! results.

mod comparing;
mod ending;
mod orders;
mod registry;
mod share;
mod spans;
mod status;
mod view;

pub(crate) use view::View;

use crate::bugs::base::Base;
use crate::checkpoints::Store;
use crate::corpus::coverage::{CorpusWriter, Growth};
use crate::goals::Witness;
use crate::options::{Purpose, Start};
use crate::plan::Plan;
use crate::verdict::Obligation;
use crate::workers::{Pool, Progress, Supervision};
use misrule_engine::bugs::OnBase;
use misrule_engine::{Failure, Fingerprint};
use misrule_files::bugs::BugFile;
use misrule_files::failures::{Saved, Saver};
use misrule_files::nights::Nights;
use misrule_files::progress::read_status;
use misrule_host::clock::{Stopwatch, cpu_seconds};
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_report::terminal::grouped;
use misrule_search::{Campaign, Done, Found, Outcome, Snapshots, Tasks, Work};
use misrule_world::Choice;
use orders::Assignment;
use registry::{FailureRegistry, Moment};
use share::MinimizingShare;
use spans::Spans;
use status::Activity;
use std::collections::BTreeMap;
use std::time::Duration;

/// What a campaign knows of failures before it begins.
#[derive(Clone, Copy)]
pub(crate) struct Known<'m> {
    pub(crate) bugs: &'m [BugFile],
    pub(crate) base: Option<&'m Base>,
    pub(crate) nights: &'m Nights,
}

/// A campaign while it runs.
pub(crate) struct Supervisor<'m, 's> {
    plan: &'m Plan<'m>,
    campaign: Campaign<'m>,
    saver: &'m Saver<'m>,
    known: Known<'m>,
    /// The base's answer for each fingerprint of a failure that ends its process.
    deaths_on_base: BTreeMap<Fingerprint, Option<OnBase>>,
    tasks: Tasks<'m>,
    store: Store,
    /// None if this process does the jobs, as worker 0.
    pool: Option<Pool>,
    /// For the jobs that this process does.
    snapshots: Snapshots,
    /// The assignment of each busy worker.
    assignments: BTreeMap<usize, Assignment>,
    registry: FailureRegistry<'m>,
    corpus_writer: CorpusWriter<'m>,
    witness: Option<Witness>,
    view: View<'m, 's>,
    activity: Activity,
    spans: Spans,
    share: MinimizingShare,
    stopwatch: Stopwatch,
    /// How long the campaign had run before this process took part.
    before: Duration,
    /// The error that ends the campaign early: a failure could not be saved, or a specification could not be
    /// evaluated.
    error: Option<Error>,
    /// Started when the campaign's time ran out, or it was asked to end.
    ending: Option<Stopwatch>,
    /// The best schedule of each worker that minimizes, in case it must be killed.
    shortest: BTreeMap<usize, Vec<Choice>>,
    /// Reasons why the campaign cannot pass.
    unmet: Vec<Obligation>,
}

/// How a campaign ended.
pub(crate) struct Ended {
    pub(crate) outcome: Outcome,
    pub(crate) saved: Vec<Saved>,
    pub(crate) witness: Option<Witness>,
    /// The end, counted from when this process began.
    pub(crate) moment: Moment,
    /// The time that all workers together have spent on minimizing.
    pub(crate) minimizing: Duration,
    pub(crate) growth: Growth,
    pub(crate) can_resume: bool,
    pub(crate) error: Option<Error>,
    /// Why the server may lack results.
    pub(crate) missing: Option<String>,
    /// Reasons why the campaign cannot pass, even without a failure.
    pub(crate) unmet: Vec<Obligation>,
}

impl<'m, 's> Supervisor<'m, 's> {
    pub(crate) fn new(
        plan: &'m Plan<'m>,
        (campaign, known): (Campaign<'m>, Known<'m>),
        saver: &'m Saver<'m>,
        mut store: Store,
        corpus_writer: CorpusWriter<'m>,
        pool: Option<Pool>,
        view: View<'m, 's>,
    ) -> Self {
        let status = read_status(&saver.folder.path).ok();
        let here = status.and_then(|(status, _)| Duration::try_from_secs_f64(status.seconds).ok());
        Self {
            plan,
            campaign,
            saver,
            known,
            deaths_on_base: BTreeMap::new(),
            tasks: store.tasks(campaign),
            before: here.unwrap_or_default().max(store.elapsed()),
            store,
            pool,
            snapshots: Snapshots::default(),
            assignments: BTreeMap::new(),
            registry: FailureRegistry::new(saver, known.nights),
            corpus_writer,
            witness: None,
            view,
            activity: Activity::default(),
            spans: Spans::default(),
            share: MinimizingShare::default(),
            stopwatch: Stopwatch::start(),
            error: None,
            ending: None,
            shortest: BTreeMap::new(),
            unmet: Vec::new(),
        }
    }

    /// Runs the campaign to its end.
    pub(crate) fn run(mut self, purpose: Purpose) -> Result<Ended, Error> {
        self.announce_resume()?;
        match purpose {
            Purpose::Search => self.join(),
            Purpose::Pull => self.tasks.end(),
        }
        self.register_settled();
        loop {
            self.dispatch()?;
            let is_done = self.is_done_searching() || self.tasks.has_enough();
            if self.assignments.is_empty() && (is_done || !self.store.waits_for_others()) {
                break;
            }
            self.poll_workers()?;
            self.exchange(purpose);
            if purpose == Purpose::Search {
                self.keep_finds();
            }
            self.stop_unneeded()?;
        }
        self.finish(purpose)
    }

    /// Takes part in the campaign. A new run that finds it over has searched nothing, and must not pass.
    fn join(&mut self) {
        let is_resumed = matches!(self.plan.options.start, Start::Resume(_));
        if !is_resumed && self.store.has_ended_before() && (self.tasks.is_over() || self.is_done_searching())
        {
            self.mark_inconclusive(
                "results",
                "the campaign at this URL had ended before this run began, so these are its old results. \
                 Give each night its own name, such as redis://HOST/nightly-DATE",
            );
        }
        self.store.join();
    }

    /// Says where a resumed campaign continues, or why it does not.
    fn announce_resume(&mut self) -> Result<(), Error> {
        if let Some(limit) = self.plan.options.time.filter(|limit| *limit <= self.before) {
            let limit = limit.as_secs_f64();
            let before = self.before.as_secs_f64();
            return self.view.warn(&format!(
                "--time counts the whole campaign: it has run for {before:.0} s of {limit:.0} s"
            ));
        }
        let (executions, _) = self.tasks.totals();
        if self.before.is_zero() {
            Ok(())
        } else {
            self.view.note(&format!("resumes after {} executions", grouped(executions)))
        }
    }

    /// Trades results with the other machines, if that is due.
    fn exchange(&mut self, purpose: Purpose) {
        if !self.store.is_exchange_due() {
            return;
        }
        let running: Vec<Work> = self.assignments.values().filter_map(Assignment::work).collect();
        let status = (purpose == Purpose::Search).then(|| self.status());
        self.store.exchange(&mut self.tasks, self.campaign, &running, status.as_ref());
        if purpose == Purpose::Pull {
            self.tasks.end();
        }
        self.before += self.store.elapsed().saturating_sub(self.elapsed());
        self.register_settled();
    }

    /// Saves all failures, also those that nobody had time to minimize.
    fn finish(mut self, purpose: Purpose) -> Result<Ended, Error> {
        let moment = Moment { seconds: self.stopwatch.elapsed().as_secs_f64(), ..self.now() };
        self.remove_journals();
        let mut outcome = self.tasks.outcome(interrupt::requested() && self.error.is_none());
        // A campaign mostly ends in the middle of a generation.
        self.spans.finish_generations(u32::MAX, &outcome.summary);
        let is_over = self.tasks.is_over();
        if !is_over {
            self.add_unfinished(&mut outcome.failures);
        }
        outcome.failures = outcome.failures.into_iter().map(|failure| self.compared(failure)).collect();
        self.registry.register(&outcome.failures, self.now());
        loop {
            while self.save_next()? {}
            if self.assignments.is_empty() {
                break;
            }
            self.poll_workers()?;
            self.stop_unneeded()?;
        }
        if let Some(reaching) = self.campaign.furthest(&outcome.summary) {
            self.save_witness(reaching, outcome.summary.staged.height)?;
        }
        if is_over {
            self.registry.drop_uncounted();
        }
        let status = self.last_status(&outcome);
        let missing = match purpose {
            Purpose::Search => {
                let time = self.time_to_upload();
                self.store.finish(&self.tasks, &outcome.failures, &status, self.saver, time)
            }
            Purpose::Pull => self.store.missing().filter(|_| !is_over),
        };
        self.warn_of_store();
        self.view.end(status)?;
        let can_resume = self.pool.is_some() && !is_over && !self.tasks.has_enough();
        let minimizing = self.share.spent();
        let Self { registry, witness, error, unmet, corpus_writer, mut tasks, .. } = self;
        let (growth, unwritten) = corpus_writer.finish(if purpose == Purpose::Search {
            tasks.take_finds(true)
        } else {
            Vec::new()
        });
        let error = error.or(unwritten);
        Ok(Ended {
            outcome,
            saved: registry.into_saved(),
            witness,
            moment,
            minimizing,
            growth,
            can_resume,
            error,
            missing,
            unmet,
        })
    }

    /// Adds the failures of tasks that have no result: here, before a resume, or on another machine.
    fn add_unfinished(&mut self, failures: &mut Vec<Failure>) {
        let reported = self.registry.reported().map(|found| self.campaign.unexamined(found));
        for failure in self.store.unfinished().into_iter().chain(reported) {
            if failures.iter().all(|known| known.fingerprint != failure.fingerprint) {
                failures.push(failure);
            }
        }
    }

    fn now(&self) -> Moment {
        // Workers are other processes, which this clock does not count.
        Moment { seconds: self.elapsed().as_secs_f64(), cpu_seconds: self.pool.is_none().then(cpu_seconds) }
    }

    /// How long the campaign has run in all.
    fn elapsed(&self) -> Duration {
        self.before + self.stopwatch.elapsed()
    }

    /// Remembers the first error, which ends the campaign.
    fn check(&mut self, result: Result<(), Error>) {
        self.error = self.error.take().or(result.err());
    }

    /// Takes the result of a job. The result of a stopped job is not stored, so it counts only in this
    /// process.
    fn take(&mut self, work: Work, done: Done, was_stopped: bool) {
        if !was_stopped {
            self.store.put(work, self.tasks.limit_of(work), &done);
        }
        if let Some(generation) = self.tasks.put(work, done, self.elapsed()) {
            let summary = self.tasks.outcome(false).summary;
            self.spans.finish_generations(generation, &summary);
            self.activity.update(&summary, &self.campaign, self.plan);
            // This is for the live page. The end writes the file again, and reports an error.
            _ = misrule_files::functions::write(&self.saver.folder.path, &summary.functions);
            self.store.checkpoint(&self.tasks);
        }
        self.register_settled();
        self.keep_finds();
    }

    /// Adds to the coverage corpus. The campaign goes on if it cannot.
    fn keep_finds(&mut self) {
        let warned =
            self.corpus_writer.add(self.tasks.take_finds(false)).map_or(Ok(()), |text| self.view.warn(&text));
        self.check(warned);
    }

    fn register_settled(&mut self) {
        let now = self.now();
        for found in self.tasks.found() {
            self.registry.note_reported(found, now);
        }
        self.registry.register(&self.tasks.failures(), now);
    }

    /// Shows a failure that was saved.
    fn take_saved(&mut self, failure: &Failure, saved: Result<Saved, Error>) {
        let result = saved.and_then(|mut saved| {
            let problem = saved.problem.take();
            let shown = self.view.print_result(&saved.text);
            self.registry.saved(failure, saved);
            problem.map_or(shown, |problem| Err(Error::Write(problem)))
        });
        self.check(result);
    }

    /// Takes note of a worker's progress.
    fn on_progress(&mut self, worker: usize, progress: Progress) {
        let work = self.assignments.get(&worker).and_then(Assignment::work);
        let result = match progress {
            Progress::Alive => Ok(()),
            Progress::Starting(note) => {
                let is_first =
                    self.activity.running.is_empty() && self.activity.executions.values().all(|it| *it == 0);
                let is_shown = is_first && *self.activity.starting.get_or_insert(worker) == worker;
                if is_shown { self.view.note(&note) } else { Ok(()) }
            }
            Progress::Task(progress) => {
                self.activity.running.insert(worker, progress);
                Ok(())
            }
            Progress::Failed(found) => self.on_failure(*found),
            Progress::Shortest(choices) => {
                let found = self.tasks.found().find(|found| work == Some(Work::Minimize(found.key)));
                // Without minimizing, the job only looks for the cause.
                let found = found.filter(|_| self.plan.options.minimize);
                let kept = found.map_or(Ok(()), |found| self.registry.keep_shorter(found, &choices));
                self.shortest.insert(worker, choices);
                kept
            }
        };
        self.check(result);
        self.refresh_status();
    }

    /// Saves a failure as soon as it is reported, because its task may run much longer.
    fn on_failure(&mut self, found: Found) -> Result<(), Error> {
        if self.registry.note_reported(&found, self.now()) {
            let path = self.registry.keep(&found)?;
            let steps = grouped(found.choices.len() as u64);
            self.view.note(&format!(
                "{} fails after {steps} steps; until it is minimized, it is saved as {}",
                found.violation.property,
                path.display()
            ))?;
        }
        if self.plan.options.stop_after != 1 || self.campaign.counts_on_arrival() {
            self.tasks.add_early_failure(found);
        }
        Ok(())
    }

    /// Shows the campaign's status, if that is due.
    fn refresh_status(&mut self) {
        self.warn_of_store();
        if self.view.is_due(self.stopwatch.elapsed()) {
            let status = self.status();
            self.view.show(self.stopwatch.elapsed(), status);
        }
    }

    fn warn_of_store(&mut self) {
        let warned = self.store.take_errors().iter().try_for_each(|error| self.view.warn(&error.to_string()));
        self.check(warned);
    }
}

/// Jobs in this process report straight to the supervisor.
impl Supervision for Supervisor<'_, '_> {
    fn report(&mut self, progress: Progress) {
        self.on_progress(0, progress);
    }

    fn wants_stop(&mut self) -> bool {
        self.note_ending();
        self.assignments.get(&0).is_some_and(|assignment| self.should_stop(assignment)) || self.share.is_up(0)
    }

    fn time_left(&self) -> Duration {
        match self.assignments.get(&0) {
            Some(Assignment::Job(Work::Task(_), _)) => self.time_to_search(),
            _ if !self.campaign.target.capabilities().is_slow => self.time_until(ending::CUT_AFTER),
            Some(Assignment::Job(Work::Minimize(_), _)) => self.time_until(ending::GRACE_IF_SLOW),
            _ => self.time_until(ending::GRACE),
        }
    }
}
