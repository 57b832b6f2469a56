//! Executes orders, in a worker process or, if the campaign has no workers, in the supervisor's process.

use super::frame::Kind;
use super::journal::{journaled, note_finished};
use super::pipes::{Pipes, limit_memory};
use super::protocol::{ARGUMENT, Answer, CampaignConfig, Order, Progress, REPORT_EVERY, WorkerConfig};
use super::shortage::{has_leaked_too_much, is_about_to_run_out};
use crate::bugs::base::Base;
use crate::corpus;
use crate::corpus::coverage::Opened;
use crate::goals::{Aim, Reaching, Witness};
use crate::plan::Plan;
use crate::summary::inconclusive;
use misrule_engine::bugs::{Excuse, OnBase};
use misrule_engine::{Attempts, Class, Combination, Execution, Failure, IfDisabled, Mode, execute_explicit};
use misrule_files::failures::Saver;
use misrule_files::folder::Folder;
use misrule_files::schedules;
use misrule_host::clock::Stopwatch;
use misrule_host::deadline::{Deadline, MINIMIZE_EXACT_FOR, MINIMIZE_FOR};
use misrule_host::exit::Error;
use misrule_host::heartbeat;
use misrule_host::session::Session;
use misrule_report::Style;
use misrule_search::codec::{decode, encode};
use misrule_search::{
    Campaign, CampaignError, Done, Effort, Entry, Found, Job, KeptExecution, Observer, Snapshots,
};
use misrule_world::{Target, Watch, cancel};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::exit;
use std::time::Duration;

/// The interface through which a running order reaches its supervisor.
pub(crate) trait Supervision {
    fn report(&mut self, progress: Progress);
    /// Whether to end the order now. Called after each execution.
    fn wants_stop(&mut self) -> bool;
    /// How long the order may run, if the supervisor cannot stop it in the middle of an execution.
    fn time_left(&self) -> Duration {
        Duration::MAX
    }
}

/// Executes the orders of a campaign.
#[derive(Clone, Copy)]
pub(crate) struct Worker<'a> {
    pub(crate) campaign: Campaign<'a>,
    pub(crate) saver: &'a Saver<'a>,
    base: Option<&'a Base>,
    /// Cancels executions of the campaign's target and corpus.
    pub(crate) deadline: &'a Deadline,
    /// Whether its goal is a scenario that has been written, and no counterexample.
    has_stages: bool,
}

impl<'a> Worker<'a> {
    pub(crate) fn new(
        plan: &'a Plan<'_>,
        campaign: Campaign<'a>,
        saver: &'a Saver<'a>,
        base: Option<&'a Base>,
    ) -> Self {
        Self { campaign, saver, base, deadline: &plan.deadline, has_stages: plan.options.stages.is_some() }
    }

    /// The time limit for minimizing a failure of a slow target. A long limit is sure to pay off only if the
    /// execution replays exactly.
    fn minimizes_for(&self, found: &Found) -> Duration {
        let is_exact = found.captured.as_ref().is_some_and(misrule_engine::Capture::is_exact);
        match (is_exact, self.campaign.counts_on_arrival() && self.campaign.continues_after(found)) {
            (false, _) => MINIMIZE_FOR,
            (true, true) => MINIMIZE_EXACT_FOR,
            (true, false) => Duration::MAX,
        }
    }

    /// Sets the deadline for an order that may take at most `left`.
    fn set_deadline(&self, order: &Order, left: Duration) {
        let is_slow = self.campaign.target.capabilities().is_slow;
        // Failures of fast targets are examined in whole executions, so that their reports never depend on
        // the clock.
        self.deadline.set(match order {
            Order::Run { job: Job::Task(_), .. } => Some(left),
            Order::Run { job: Job::Minimize(found), .. } if is_slow => {
                Some(left.min(self.minimizes_for(found)))
            }
            Order::Save(..) if is_slow => Some(left),
            _ => None,
        });
        // A supervisor kills a worker that is too late. Without workers it cannot, so it needs this limit.
        if !is_slow && matches!(order, Order::Run { job: Job::Minimize(_), .. } | Order::Save(..)) {
            self.deadline.set_hard_limit(left);
        }
    }

    fn answer(self, done: Result<Done, CampaignError>, was_stopped: bool) -> Result<Answer, Error> {
        Ok(match done {
            Err(CampaignError::Mapping(text)) => Answer::NotEvaluated(text),
            Err(CampaignError::Execution(text, execution)) => {
                Answer::NotEvaluated(inconclusive::with_schedule(&text, self.saver, &execution))
            }
            Err(CampaignError::Machine(cause)) => Answer::MachineFailed(cause),
            done => Answer::Done { done: done?, was_stopped },
        })
    }

    pub(crate) fn execute(
        self,
        order: Order,
        snapshots: &mut Snapshots,
        supervisor: &mut dyn Supervision,
    ) -> Result<Answer, Error> {
        let deadline = self.deadline;
        let is_slow = self.campaign.target.capabilities().is_slow;
        self.set_deadline(&order, supervisor.time_left());
        let mut reporter = Reporter {
            supervisor,
            deadline,
            base: self.base.map(|base| (base, self.saver)),
            journal: None,
            reported: Stopwatch::start(),
            was_stopped: false,
        };
        match order {
            Order::Run { job, journal } => {
                let journal = journal.map(PathBuf::from);
                let watched = journal.clone().map(|path| journaled_campaign(&self.campaign, path));
                let corpus = journal.as_ref().map(|path| journaled_corpus(self.campaign.corpus, path));
                let campaign = Campaign {
                    target: watched.as_ref().unwrap_or(self.campaign.target),
                    corpus: corpus.as_deref().unwrap_or(self.campaign.corpus),
                    ..self.campaign
                };
                reporter.journal = journal;
                // Snapshots of a journaled target hold their choices too.
                let snapshots = if watched.is_some() { &mut Snapshots::default() } else { snapshots };
                // A task may wait for the process that holds its snapshots.
                let mut done =
                    cancel::during(&deadline.check(), || job.run(&campaign, snapshots, &mut reporter));
                if deadline.has_canceled() {
                    // The snapshots may come from a canceled execution.
                    *snapshots = Snapshots::default();
                }
                if let Ok(Done::Minimize(failure)) = &mut done
                    && deadline.has_canceled()
                    && !is_slow
                {
                    // Replays that were cut short look like those of a target that is not deterministic.
                    failure.class = Class::Unsure;
                    "there was no time to replay it".clone_into(&mut failure.evidence);
                    reporter.was_stopped = true;
                }
                if let Ok(Done::Minimize(failure)) = &mut done
                    && let Some(bug) = failure.excuse.bug()
                    && deadline.has_canceled()
                {
                    // An experiment that was cut short looks like one in which the failure is gone.
                    failure.excuse = Excuse::Untested(bug.to_owned());
                    // The result is not stored then, so a resumed campaign tries again.
                    reporter.was_stopped = true;
                }
                let is_cut = matches!(&done, Ok(Done::Task(result)) if result.is_stopped);
                self.answer(done, reporter.was_stopped || is_cut)
            }
            Order::Save(failure, number) => {
                let saved = self.saver.of(failure.seed, failure.combination).save(&failure, number, deadline);
                Ok(Answer::Saved(saved.map(Box::new).map_err(|error| error.to_string())))
            }
            Order::Witness(KeptExecution { seed, combination, choices }, height) => {
                let options = self.campaign.options;
                let aim = match self.campaign.target.watched() {
                    Some(_) => Aim::Stages(height),
                    None => Aim::Goal(options.goal.as_deref().ok_or_else(wrong_order)?),
                };
                let begun = Stopwatch::start();
                let is_late = || is_slow && begun.elapsed() >= MINIMIZE_FOR;
                let mut goes_on = || !reporter.tick(|| Progress::Alive) && !is_late();
                let reaching = Reaching { aim, seed, choices: &choices, budget: options.minimize };
                let saver = self.saver.of(Some(seed), combination);
                let saved = Witness::save(&saver, &reaching, options.faults, self.has_stages, &mut goes_on);
                Ok(Answer::Witness(saved.map_err(|error| error.to_string())))
            }
            Order::FileJob { .. } | Order::Attempt { .. } => Err(wrong_order()),
        }
    }
}

/// The campaign's target, with a journal that also says what each execution has drawn.
fn journaled_campaign(campaign: &Campaign<'_>, journal: PathBuf) -> Target {
    let varied = campaign.options.varied.clone();
    let base = campaign.setup.clone();
    journaled(campaign.target, journal, move |setup| varied.nearest(&base, &setup.settings, setup.contract))
}

/// Entries bring their own targets, which need the journal too.
fn journaled_corpus(corpus: &[Entry], journal: &Path) -> Vec<Entry> {
    let watched = |target| journaled(target, journal.to_owned(), |_| Combination::default());
    corpus.iter().map(|entry| Entry { target: entry.target.as_ref().map(watched), ..entry.clone() }).collect()
}

fn wrong_order() -> Error {
    Error::Internal("a worker got an order that is not for it".to_owned())
}

/// Forwards a job's progress to the supervisor.
struct Reporter<'a> {
    supervisor: &'a mut dyn Supervision,
    deadline: &'a Deadline,
    base: Option<(&'a Base, &'a Saver<'a>)>,
    journal: Option<PathBuf>,
    reported: Stopwatch,
    was_stopped: bool,
}

impl Reporter<'_> {
    /// Reports now and then. Returns whether to stop.
    fn tick(&mut self, progress: impl FnOnce() -> Progress) -> bool {
        if self.reported.elapsed() >= REPORT_EVERY {
            self.reported = Stopwatch::start();
            self.supervisor.report(progress());
        }
        self.was_stopped |= self.supervisor.wants_stop();
        self.was_stopped
    }
}

impl Observer for Reporter<'_> {
    fn progress(&mut self, progress: &misrule_search::Progress) -> bool {
        if let Some(journal) = &self.journal {
            note_finished(journal, progress.executions);
        }
        self.tick(|| Progress::Task(*progress))
    }

    fn failed(&mut self, found: &Found) {
        self.supervisor.report(Progress::Failed(found.clone().into()));
    }

    fn has_cut(&self) -> bool {
        self.deadline.has_canceled()
    }

    fn minimizing(&mut self, attempts: &Attempts<'_>) -> bool {
        self.tick(|| Progress::Shortest(attempts.choices()))
            || self.deadline.is_expired()
            || is_about_to_run_out()
    }

    fn on_base(&mut self, failure: &Failure, effort: Effort) -> Option<OnBase> {
        let (base, saver) = self.base?;
        // A worker that ignores a stop is killed, and its work on the failure is lost. So it leaves the
        // question to the supervisor.
        let answer = base.compare(saver, failure, effort, &mut || !self.tick(|| Progress::Alive));
        (!self.was_stopped || !matches!(answer, OnBase::Unknown(_))).then_some(answer)
    }
}

/// Whether this process was started as a worker. Then it must call [`serve`].
pub fn is_worker() -> bool {
    std::env::args_os().nth(1).is_some_and(|argument| argument == ARGUMENT)
}

/// Executes orders until the supervisor is gone, and then exits the process. Returns only if the worker
/// cannot start.
pub fn serve(session: &Session<'_>) -> Result<u8, Error> {
    let mut pipes = Pipes::open()
        .map_err(|error| Error::Internal(format!("a worker has no pipes: {error}")).caused_by(&error))?;
    let WorkerConfig { memory, campaign } =
        decode(&pipes.order().unwrap_or_else(|| exit(0))).ok_or_else(wrong_order)?;
    let mut process = Process { session, pipes, memory: Some(memory << 20), opened: None };
    let Some(CampaignConfig {
        target,
        options,
        corpus: files,
        seeds,
        records_behavior,
        base,
        folder,
        program,
        is_colored,
    }) = campaign
    else {
        process.work(None)
    };
    let mut plan = Plan::resolve(session, session.target(&target)?, &options)?;
    plan.search.seeds = seeds.into();
    plan.search.keeps_finds = true;
    plan.search.records_behavior = records_behavior;
    let corpus = files.load(plan.target)?;
    plan.search.bugs = files.open_bugs(plan.target, &corpus).into();
    let entries = corpus::entries(&corpus, &plan.deadline);
    let folder = Folder::existing(session, Path::new(&folder));
    let style = if is_colored { Style::Color } else { Style::Plain };
    let saver = plan.saver(&corpus, &folder, program.as_deref(), style);
    let campaign =
        Campaign { target: &plan.attached, setup: &plan.setup, options: &plan.search, corpus: &entries };
    process.work(Some(Worker::new(&plan, campaign, &saver, base.as_ref())))
}

/// This process as a worker.
struct Process<'a, 's> {
    session: &'a Session<'s>,
    pipes: Pipes,
    /// The limit in bytes, until it is set.
    memory: Option<u64>,
    /// The world of its last job.
    opened: Option<Opened>,
}

impl Process<'_, '_> {
    fn work(&mut self, worker: Option<Worker<'_>>) -> ! {
        self.pipes.say_ready();
        let mut snapshots = Snapshots::default();
        while let Some(order) = self.pipes.order() {
            let order = decode(&order).ok_or_else(wrong_order);
            // Panics of the target are caught inside executions. A panic here is misrule's own, and must not
            // be reported as a failure.
            let answer = match catch_unwind(AssertUnwindSafe(|| self.execute(order?, worker, &mut snapshots)))
            {
                Ok(answer) => answer.map_err(|error| error.to_string()),
                // The worker ends with the cause as its last line, where the supervisor looks for it.
                Err(payload) if payload.is::<misrule_world::machine::NoThread>() => {
                    std::panic::resume_unwind(payload)
                }
                Err(payload) => {
                    let text = payload.downcast_ref::<String>().map(String::as_str);
                    Err(format!(
                        "a worker panicked: {}",
                        text.or(payload.downcast_ref().copied()).unwrap_or_default()
                    ))
                }
            };
            self.pipes.write(Kind::Done, &encode(&(answer, has_leaked_too_much())));
        }
        // This waits for the snapshot process, so that its CPU time counts as the campaign's.
        drop(snapshots);
        exit(0)
    }

    fn execute(
        &mut self,
        order: Order,
        worker: Option<Worker<'_>>,
        snapshots: &mut Snapshots,
    ) -> Result<Answer, Error> {
        let session = self.session;
        match order {
            Order::FileJob { job, starts_programs } => {
                self.apply_memory_limit(starts_programs)?;
                let mut opened = self.opened.take();
                let mut reported = Stopwatch::start();
                let outcome = job.run(session, &mut opened, &mut || {
                    if reported.elapsed() >= REPORT_EVERY {
                        reported = Stopwatch::start();
                        self.report(Progress::Alive);
                    }
                });
                self.opened = opened;
                Ok(Answer::FileJob(outcome.into()))
            }
            Order::Attempt { schedule, spec, journal } => {
                let loaded = schedules::parse("attempt".to_owned(), schedule.as_bytes(), spec, |name| {
                    session.target(name)
                })?;
                self.apply_memory_limit(loaded.target.capabilities().starts_programs)?;
                let run = journaled(&loaded.attached, journal.into(), |_| Combination::default())
                    .open(&loaded.setup);
                let mut run = run.map_err(|error| Error::Internal(error.to_string()))?;
                let watch = Watch { model: true, conformance: true, ..Watch::default() };
                let mode = Mode { seed: loaded.file.header.seed, watch, if_disabled: IfDisabled::Repair };
                execute_explicit(&mut *run, mode, &loaded.file.schedule.choices, &mut Execution::default());
                Ok(Answer::Survived)
            }
            Order::Run { .. } | Order::Save(..) | Order::Witness(..) => {
                let worker = worker.ok_or_else(wrong_order)?;
                self.apply_memory_limit(worker.campaign.target.capabilities().starts_programs)?;
                worker.execute(order, snapshots, self)
            }
        }
    }

    /// Limits memory before code under test runs here. Nodes that are processes would inherit the limit, so
    /// they get none.
    fn apply_memory_limit(&mut self, starts_programs: bool) -> Result<(), Error> {
        let limited = self.memory.take_if(|_| !starts_programs).map_or(Ok(()), limit_memory);
        limited.map_err(|error| Error::Internal(format!("the memory of a worker cannot be limited: {error}")))
    }
}

impl Supervision for Process<'_, '_> {
    fn report(&mut self, progress: Progress) {
        self.pipes.write(Kind::Progress, &encode(&progress));
    }

    fn wants_stop(&mut self) -> bool {
        heartbeat::is_stopped()
    }
}
