//! Searches without the seeds first, so that a coverage corpus does not delay a shallow bug.
//!
//! The scout is the beginning of the campaign without seeds. If it fails, that campaign takes its results and goes on.
//! Otherwise they are dropped, and the seeds are read. It runs whole generations, so its workers do not change that.

use crate::corpus::Corpus;
use crate::options::Start;
use crate::plan::Plan;
use crate::pool::{Answer, Brief, Event, Order, Pool, Progress, Supervision, Worker};
use misrule_files::failures::Saver;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_report::terminal::grouped;
use misrule_search::{Campaign, Done, Entry, Snapshots, StrategyEntry, Tasks, Work};
use misrule_world::Expectation;
use std::collections::BTreeMap;
use std::fs::ReadDir;
use std::time::Duration;

/// The scout runs one step for so many bytes of the corpus: about four times the steps of the seeds. If a bug is as
/// likely in any step, the seeds then add at most 1/4e, or 9%, to its mean time.
const BYTES_PER_STEP: u64 = 6;
/// A corpus that pays for fewer steps is replayed at once.
const STEPS_MIN: u64 = 10_000;
/// Its results wait in memory.
const STEPS_MAX: u64 = 16_000_000;
/// It takes at most one part in so many of `--time`.
const PARTS: u32 = 4;
/// A worker that has been silent this long when the scout ends may hang.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// What the scout has done.
#[derive(Default)]
pub(crate) struct Scouted {
    /// Whether it has seen a failure, or anything else that the campaign must meet again and report.
    has_failed: bool,
    /// The results that the campaign need not compute again.
    pub(crate) results: Vec<(Work, Done)>,
    steps: u64,
    pub(crate) time: Duration,
}

impl Scouted {
    pub(crate) fn needs_seeds(&self) -> bool {
        !self.has_failed
    }

    /// Why a campaign that has found nothing is no pass.
    pub(crate) fn doubt(&self) -> Option<String> {
        self.has_failed.then(|| {
            "the seeds were not read because of a failure or an error that did not show again".to_owned()
        })
    }

    /// A note for people, if it has run.
    pub(crate) fn in_words(&self) -> Option<String> {
        match (self.has_failed, self.steps) {
            (true, _) => {
                Some("a failure or an error shows without the seeds, so they are not read".to_owned())
            }
            (false, 0) => None,
            (false, steps) => Some(format!("{} steps without the seeds show no failure", grouped(steps))),
        }
    }
}

/// The size of a corpus. It lists only as many files as a question needs, since a shallow bug shows before all are.
pub(crate) struct Size {
    open: Vec<ReadDir>,
    bytes: u64,
}

impl Size {
    /// `None` if the campaign does not scout.
    pub(crate) fn worth_scouting(session: &Session<'_>, plan: &Plan<'_>, entries: &[Entry]) -> Option<Self> {
        let options = &plan.options;
        let is_new = !matches!(options.start, Start::Resume(_)) && options.join.is_none();
        let knows_failures = entries.iter().any(|entry| matches!(entry.expect, Expectation::Fail { .. }));
        // Otherwise the scout might find something, and have to drop it.
        let ends_at_any_failure =
            options.stop_after == 1 && options.until.is_empty() && options.goal.is_none() && !knows_failures;
        let has_short_generations = StrategyEntry::named(&plan.search.guidance)
            .is_some_and(StrategyEntry::can_adapt)
            && !plan.target.capabilities().is_slow;
        let directory =
            options.corpus.as_ref().filter(|_| is_new && ends_at_any_failure && has_short_generations)?;
        let mut size = Self { open: vec![std::fs::read_dir(session.at(directory)).ok()?], bytes: 0 };
        size.pays_for(STEPS_MIN).then_some(size)
    }

    fn pays_for(&mut self, steps: u64) -> bool {
        while self.bytes / BYTES_PER_STEP <= steps {
            let Some(directory) = self.open.last_mut() else { return false };
            // Reading the seeds reports errors.
            match directory.next().and_then(Result::ok) {
                Some(entry) if entry.file_type().is_ok_and(|kind| kind.is_dir()) => {
                    self.open.extend(std::fs::read_dir(entry.path()));
                }
                Some(entry) => self.bytes += entry.metadata().map_or(0, |file| file.len()),
                None => drop(self.open.pop()),
            }
        }
        true
    }
}

pub(crate) fn scout(
    session: &Session<'_>,
    plan: &Plan<'_>,
    files: &Corpus,
    entries: &[Entry],
    saver: &Saver<'_>,
    size: Size,
) -> Result<Scouted, Error> {
    let campaign =
        Campaign { target: &plan.attached, setup: &plan.setup, options: &plan.search, corpus: entries };
    let mut scout = Scout {
        tasks: Tasks::new(campaign),
        size,
        generation: 0,
        since: Stopwatch::start(),
        time: plan.options.time.map_or(Duration::MAX, |time| time / PARTS),
        has_sighted: false,
        scouted: Scouted::default(),
    };
    match Pool::new(session, plan.workers, plan.options.limits, Some(Brief::of(plan, files, saver))) {
        Some(pool) => scout.run_in(pool)?,
        None => scout.run_here(Worker { campaign, saver, brake: &plan.brake })?,
    }
    let Scout { tasks, since, has_sighted, mut scouted, .. } = scout;
    // A failure beyond the campaign's budget does not count, since only a second worker gets that far.
    scouted.has_failed |= tasks.has_failed() || has_sighted && !tasks.is_over();
    // The regression corpus shows the same with seeds.
    let is_entry = |work: &Work| matches!(work, Work::Task(place) if place.generation == 0);
    scouted.results.retain(|(work, _)| scouted.has_failed || is_entry(work));
    Ok(Scouted { steps: tasks.progress().1, time: since.elapsed(), ..scouted })
}

struct Scout<'a> {
    tasks: Tasks<'a>,
    size: Size,
    /// The last one that the corpus has paid for.
    generation: u32,
    since: Stopwatch,
    /// How long it may take.
    time: Duration,
    /// Whether a task has reported a failure, merged or not.
    has_sighted: bool,
    scouted: Scouted,
}

impl Scout<'_> {
    fn run_here(&mut self, here: Worker<'_>) -> Result<(), Error> {
        let mut snapshots = Snapshots::default();
        while let Some((work, order)) = self.next_order() {
            let answer = here.obey(order, &mut snapshots, self);
            here.brake.arm(None);
            self.take(work, answer?);
        }
        Ok(())
    }

    fn run_in(&mut self, mut pool: Pool) -> Result<(), Error> {
        let mut asked = BTreeMap::new();
        while !self.is_over() {
            while let Some(worker) = pool.idle()
                && let Some((work, order)) = self.next_order()
            {
                pool.start(worker, &order)?;
                asked.insert(worker, work);
            }
            if asked.is_empty() {
                break;
            }
            match pool.next()? {
                None => {}
                Some((_, Event::Progress(progress))) => self.report(progress),
                Some((worker, Event::Answer(answer))) => {
                    self.take(asked.remove(&worker).expect("only a busy worker answers"), answer);
                }
                Some((_, Event::Died(_) | Event::Lost)) => self.scouted.has_failed = true,
            }
        }
        self.scouted.has_failed |= asked.keys().any(|worker| pool.silence(*worker) > SILENCE_MAX);
        Ok(())
    }

    fn is_over(&mut self) -> bool {
        self.scouted.has_failed || self.tasks.has_failed() || self.tasks.is_over() || self.wants_stop()
    }

    /// `None` if a running job must end first, or the scout has.
    fn next_order(&mut self) -> Option<(Work, Order)> {
        if self.has_sighted || self.is_over() {
            return None;
        }
        let (_, steps, _) = self.tasks.progress();
        let generation = self.tasks.next_place().generation;
        if generation > self.generation && steps < STEPS_MAX && self.size.pays_for(steps) {
            self.generation = generation;
        }
        let work = self.tasks.next_work()?;
        if matches!(work, Work::Task(place) if place.generation > self.generation) {
            self.tasks.give_back(work);
            return None;
        }
        Some((work, Order::Run { job: self.tasks.job(work)?, journal: None }))
    }

    fn take(&mut self, work: Work, answer: Answer) {
        match answer {
            Answer::Done { done, was_stopped: false } => {
                self.scouted.results.push((work, done.clone()));
                self.tasks.put(work, done, self.since.elapsed());
            }
            Answer::Done { .. } => {}
            _ => self.scouted.has_failed = true,
        }
    }
}

impl Supervision for Scout<'_> {
    fn report(&mut self, progress: Progress) {
        self.has_sighted |= matches!(progress, Progress::Failed(_));
    }

    fn wants_stop(&mut self) -> bool {
        interrupt::requested() || self.time_left().is_zero()
    }

    fn time_left(&self) -> Duration {
        self.time.saturating_sub(self.since.elapsed())
    }
}
