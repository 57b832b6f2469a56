//! Ends a campaign within five seconds of its time limit or of a signal. Orders are stopped. A worker that
//! does not answer is killed, and its reported progress is kept.

use super::Supervisor;
use super::orders::{Assignment, Attempt};
use crate::verdict::Obligation;
use misrule_engine::Failure;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_search::{Done, TaskResult, Work};
use misrule_world::{Choice, Violation};
use std::time::Duration;

/// After the time of a campaign, minimizing may continue for this long.
pub(super) const GRACE: Duration = Duration::from_secs(3);
/// The shorter grace of slow targets, which leaves time for the replay that gives the trace hash.
pub(super) const GRACE_IF_SLOW: Duration = Duration::from_millis(1_500);
/// This long after the end, failures are saved without a replay.
const REPLAY_UNTIL: Duration = Duration::from_millis(3_500);
/// This long after the time of a campaign without workers, a replay is cut short.
pub(super) const CUT_AFTER: Duration = Duration::from_millis(3_900);
/// This long after the end, the last upload is given up.
const UPLOAD_UNTIL: Duration = Duration::from_secs(4);
/// How long a worker may take to answer a stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);
/// Replaces [`STOP_TIMEOUT`] once the campaign has been ending for that long.
const LAST_STOP_TIMEOUT: Duration = Duration::from_millis(700);

impl Supervisor<'_, '_> {
    /// Whether an error or a signal requires all work to end now.
    pub(super) fn wants_end(&self) -> bool {
        self.error.is_some() || interrupt::requested()
    }

    /// The time left until `after` past the campaign's `--time`.
    pub(super) fn time_until(&self, after: Duration) -> Duration {
        self.plan
            .options
            .time
            .map_or(Duration::MAX, |time| time.saturating_add(after).saturating_sub(self.elapsed()))
    }

    /// Whether work must end that may run for `grace` past the campaign's `--time`.
    fn must_end(&self, grace: Duration) -> bool {
        self.wants_end() || self.time_until(grace).is_zero()
    }

    /// The time left for tasks.
    pub(super) fn time_to_search(&self) -> Duration {
        self.plan.search_time.map_or(Duration::MAX, |time| time.saturating_sub(self.elapsed()))
    }

    /// Whether no task is wanted any more.
    pub(super) fn is_done_searching(&self) -> bool {
        self.wants_end() || self.time_to_search().is_zero()
    }

    /// Whether the rest of the coverage corpus is skipped, to leave half of the time to the search. A budget
    /// of steps, and a campaign of several machines, promise results that do not depend on the clock.
    pub(super) fn is_done_with_seeds(&self) -> bool {
        let may_skip = self.tasks.limit().is_none() && self.plan.options.join.is_none();
        may_skip && self.time_to_search() <= self.elapsed()
    }

    /// Whether there is no time left to minimize.
    pub(super) fn is_done_minimizing(&self) -> bool {
        self.must_end(GRACE)
    }

    /// Whether there is no time left to replay a failure.
    pub(super) fn is_done_replaying(&self) -> bool {
        self.has_ended_for(REPLAY_UNTIL)
    }

    /// How long the last upload may be tried.
    pub(super) fn time_to_upload(&self) -> Duration {
        let left = self.ending.map_or(Duration::MAX, |since| UPLOAD_UNTIL.saturating_sub(since.elapsed()));
        left.min(self.time_until(UPLOAD_UNTIL))
    }

    fn has_ended_for(&self, time: Duration) -> bool {
        self.ending.is_some_and(|since| since.elapsed() > time)
    }

    pub(super) fn note_ending(&mut self) {
        let is_ending = self.must_end(Duration::ZERO);
        self.ending = self.ending.or_else(|| is_ending.then(Stopwatch::start));
    }

    /// Whether an order should stop, because its result is not needed or its time is up.
    pub(super) fn should_stop(&self, assignment: &Assignment) -> bool {
        match assignment {
            Assignment::Job(Work::Task(place), Attempt::First) => {
                self.is_done_searching() || self.tasks.is_needless(*place)
            }
            // A task that reruns after its worker died gets extra time to reach the fatal execution.
            Assignment::Job(Work::Task(place), _) => {
                self.is_done_minimizing() || self.tasks.is_needless(*place)
            }
            Assignment::Save(failure, _) if failure.capture().is_none() => self.is_done_replaying(),
            Assignment::Job(Work::Minimize(_), _) if self.campaign.target.capabilities().is_slow => {
                self.must_end(GRACE_IF_SLOW)
            }
            Assignment::Job(Work::Minimize(_), _) | Assignment::Save(..) | Assignment::Witness(..) => {
                self.is_done_minimizing()
            }
        }
    }

    /// Stops the orders that [should stop](Self::should_stop), and kills workers that do not answer in time.
    pub(super) fn stop_unneeded(&mut self) -> Result<(), Error> {
        self.note_ending();
        let needless = self
            .assignments
            .iter()
            .filter(|(worker, assignment)| self.should_stop(assignment) || self.share.is_up(**worker));
        let needless: Vec<usize> = needless.map(|(worker, _)| *worker).collect();
        let timeout = if self.has_ended_for(STOP_TIMEOUT) { LAST_STOP_TIMEOUT } else { STOP_TIMEOUT };
        for worker in needless {
            self.pool.iter_mut().for_each(|pool| pool.stop(worker));
        }
        while let Some(pool) = &mut self.pool
            && let Some(worker) = pool.overdue(timeout)
        {
            let is_stuck = pool.silence(worker) > STOP_TIMEOUT / 2;
            pool.abandon(worker);
            self.give_up(worker, is_stuck)?;
        }
        Ok(())
    }

    /// Keeps the progress that a worker reported before it was killed. `is_stuck` means that it had been in
    /// one step for a while.
    pub(super) fn give_up(&mut self, worker: usize, is_stuck: bool) -> Result<(), Error> {
        self.spans.lose_job(worker, "it was killed after it was asked to stop");
        let progress = self.activity.running.get(&worker).copied().unwrap_or_default();
        let shortest = self.shortest.remove(&worker);
        match self.release(worker) {
            Some(Assignment::Job(work @ Work::Task(place), attempt)) => {
                let mut result = TaskResult::abandoned(progress);
                match attempt {
                    _ if self.tasks.is_needless(place) => {}
                    Attempt::First if is_stuck && !self.campaign.target.capabilities().is_slow => self
                        .mark_inconclusive(
                            "last-step",
                            "a step was still running at the end, and may hang; to find out, leave more time \
                             than twice --hang-after",
                        ),
                    Attempt::First => {}
                    Attempt::Journal(death) => self.mark_unexplained_death(&death),
                    Attempt::UpTo { death, .. } => result.end_with(*death),
                }
                self.take(work, Done::Task(result.into()), true);
            }
            Some(Assignment::Job(Work::Minimize(key), _)) => self.end_minimizing(key, shortest, true),
            Some(Assignment::Save(failure, number)) => {
                self.take_saved(&failure, self.saver.save_at_once(&failure, number));
            }
            Some(Assignment::Witness(..)) => self.warn_of_witness()?,
            None => {}
        }
        Ok(())
    }

    /// Finishes a minimization whose worker is gone, with the shortest schedule that the worker reported.
    pub(super) fn end_minimizing(&mut self, key: u64, shortest: Option<Vec<Choice>>, was_stopped: bool) {
        let found = self.tasks.found().find(|found| found.key == key);
        // A capture fits only its own schedule.
        let failure = found.map(|found| match shortest.filter(|_| found.captured.is_none()) {
            Some(minimized) => Failure { minimized, ..self.campaign.unexamined(found) },
            None => self.campaign.unexamined(found),
        });
        if let Some(failure) = failure {
            let failure = self.compared(failure);
            self.take(Work::Minimize(key), Done::Minimize(failure.into()), was_stopped);
        }
    }

    pub(super) fn warn_of_witness(&mut self) -> Result<(), Error> {
        self.view.warn("no schedule for the goal was saved: there was no time to replay it")
    }

    /// Keeps the campaign from passing.
    pub(super) fn mark_inconclusive(&mut self, name: &str, why: &str) {
        if self.unmet.iter().all(|known| known.lack != why) {
            self.unmet.push(Obligation::unmet(name, why));
        }
    }

    /// Marks the campaign inconclusive, because a worker died and there is no time to find the fatal
    /// execution.
    pub(super) fn mark_unexplained_death(&mut self, death: &Violation) {
        self.mark_inconclusive(
            "fatal-execution",
            &format!(
                "{} fails, and there was no time to find its schedule: {}",
                death.property, death.message
            ),
        );
    }
}
