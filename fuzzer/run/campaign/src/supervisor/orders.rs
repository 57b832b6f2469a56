//! Sends orders to workers and handles their answers. If the target kills a worker, the campaign continues.

use super::Supervisor;
use crate::workers::{Answer, Event, JournalContent, Order, Pool, Worker, read_journal, was_silent};
use misrule_engine::Failure;
use misrule_files::spec;
use misrule_host::exit::Error;
use misrule_search::{Done, Found, Job, KeptExecution, Place, TaskResult, Work};
use misrule_world::Violation;
use std::fs;
use std::path::PathBuf;

/// The work that a worker was given.
pub(super) enum Assignment {
    Job(Work, Attempt),
    Save(Box<Failure>, usize),
    Witness(KeptExecution, usize),
}

impl Assignment {
    pub(super) fn work(&self) -> Option<Work> {
        match self {
            Self::Job(work, _) => Some(*work),
            Self::Save(..) | Self::Witness(..) => None,
        }
    }
}

/// A task whose worker died runs again: first with a journal, which shows the execution that ended the
/// process, then up to that execution.
pub(super) enum Attempt {
    First,
    Journal(Violation),
    UpTo { finished: u64, death: Box<Found> },
}

impl Supervisor<'_, '_> {
    fn idle(&self) -> Option<usize> {
        self.pool.as_ref().map_or(Some(0), Pool::idle)
    }

    /// Gives each idle worker something to do. Without workers, this runs the whole campaign.
    pub(super) fn dispatch(&mut self) -> Result<(), Error> {
        while let Some(worker) = self.idle() {
            if self.save_next()? {
                continue;
            }
            if self.is_done_searching() {
                self.tasks.end();
            }
            let Some(work) = (!self.is_done_minimizing()).then(|| self.tasks.next_work()).flatten() else {
                break;
            };
            if self.tasks.replays_seeds(work) && self.is_done_with_seeds() {
                self.take(work, Done::Task(Box::default()), false);
            } else if self.store.claim(work) {
                self.start(worker, Assignment::Job(work, Attempt::First))?;
            }
        }
        Ok(())
    }

    /// Saves the next unsaved failure: in an idle worker, or here if it needs no replay. Returns false if
    /// there is no such failure or no idle worker.
    pub(super) fn save_next(&mut self) -> Result<bool, Error> {
        self.note_ending();
        let Some(worker) = self.idle() else { return Ok(false) };
        let Some((failure, number)) = self.registry.next_unsaved() else { return Ok(false) };
        let skips_replays =
            self.plan.options.no_explain || (failure.capture().is_some() && !self.plan.options.minimize);
        let assignment = Assignment::Save(failure.into(), number);
        match &assignment {
            Assignment::Save(failure, _) if skips_replays || self.should_stop(&assignment) => {
                self.take_saved(failure, self.saver.save_at_once(failure, number));
            }
            _ => self.start(worker, assignment)?,
        }
        Ok(true)
    }

    /// Lets a worker minimize and save an execution that reached the goal, and waits for it.
    pub(super) fn save_witness(&mut self, reaching: KeptExecution, height: usize) -> Result<(), Error> {
        let Some(worker) = self.idle() else { return Ok(()) };
        if self.is_done_replaying() {
            return self.warn_of_witness();
        }
        self.start(worker, Assignment::Witness(reaching, height))?;
        while !self.assignments.is_empty() {
            self.poll_workers()?;
            self.stop_unneeded()?;
        }
        Ok(())
    }

    fn start(&mut self, worker: usize, assignment: Assignment) -> Result<(), Error> {
        let order = match &assignment {
            Assignment::Save(failure, number) => Order::Save(failure.clone(), *number),
            Assignment::Witness(reaching, height) => Order::Witness(reaching.clone(), *height),
            Assignment::Job(work, attempt) => {
                let job =
                    self.tasks.job(*work).ok_or_else(|| Error::Internal("a job is unknown".to_owned()))?;
                match (attempt, job) {
                    (Attempt::Journal(_), job) => {
                        // A journal left by another task would give a wrong count of finished executions.
                        let _ = fs::remove_file(self.journal(worker));
                        Order::Run { job, journal: Some(self.journal(worker).into()) }
                    }
                    (Attempt::UpTo { finished, .. }, Job::Task(task)) => {
                        Order::Run { job: Job::Task(task.up_to(*finished).into()), journal: None }
                    }
                    (_, job) => Order::Run { job, journal: None },
                }
            }
        };
        if let Some(work) = assignment.work() {
            self.note_begun(worker, work);
        }
        self.assignments.insert(worker, assignment);
        if let Some(pool) = &mut self.pool {
            pool.set_hang_timeout(worker, self.campaign.target.capabilities().starts_programs);
            return pool.start(worker, &order);
        }
        let mut snapshots = std::mem::take(&mut self.snapshots);
        let here = Worker::new(self.plan, self.campaign, self.saver, self.known.base);
        let answer = here.execute(order, &mut snapshots, self);
        self.snapshots = snapshots;
        self.plan.deadline.set(None);
        self.on_answer(worker, answer?)
    }

    fn note_begun(&mut self, worker: usize, work: Work) {
        match work {
            Work::Task(place) => self.spans.begin_task(worker, place),
            Work::Minimize(key) => {
                if let Some(found) = self.tasks.found().find(|found| found.key == key) {
                    self.spans.begin_minimizing(worker, &found.violation, found.choices.len());
                    // A budget of steps or executions promises the same result on any machine.
                    let competes = self.tasks.limit().is_none() && self.campaign.may_cut_minimizing(found);
                    let time = self.plan.options.time.filter(|_| competes);
                    let whole = time.map(|time| time.saturating_mul(self.plan.workers.max(1) as u32));
                    self.share.begin(worker, whole, self.campaign.target.capabilities().is_slow);
                }
            }
        }
    }

    fn journal(&self, worker: usize) -> PathBuf {
        self.saver.folder.path.join(format!("worker-{worker}.journal"))
    }

    /// Waits briefly for a busy worker, or for other machines.
    pub(super) fn poll_workers(&mut self) -> Result<(), Error> {
        match self.pool.as_mut().map_or(Ok(None), Pool::next)? {
            Some((worker, Event::Progress(progress))) => self.on_progress(worker, progress),
            Some((worker, Event::Answer(answer))) => self.on_answer(worker, answer)?,
            Some((worker, Event::Died(violation))) => self.on_death(worker, violation)?,
            Some((worker, Event::Lost)) => self.give_up(worker, false)?,
            None => {}
        }
        self.refresh_status();
        Ok(())
    }

    /// Marks a worker as idle, and returns its assignment.
    pub(super) fn release(&mut self, worker: usize) -> Option<Assignment> {
        self.activity.running.remove(&worker);
        self.shortest.remove(&worker);
        self.spans.close_job(worker);
        self.share.end(worker);
        self.assignments.remove(&worker)
    }

    fn on_answer(&mut self, worker: usize, answer: Answer) -> Result<(), Error> {
        if let Answer::Done { done, was_stopped } = &answer {
            self.spans.finish_job(worker, done, *was_stopped);
        }
        match (self.release(worker), answer) {
            (Some(Assignment::Job(work, attempt)), Answer::Done { mut done, was_stopped }) => {
                if let Done::Task(result) = &mut done {
                    let is_needed = matches!(work, Work::Task(place) if !self.tasks.is_needless(place));
                    match attempt {
                        Attempt::UpTo { death, .. } => result.end_with(*death),
                        Attempt::Journal(death) if was_stopped && is_needed => {
                            self.mark_unexplained_death(&death);
                        }
                        _ => {}
                    }
                    *self.activity.executions.entry(worker).or_default() += result.executions();
                }
                if let Done::Minimize(failure) = done {
                    done = Done::Minimize(self.compared(*failure).into());
                }
                self.take(work, done, was_stopped);
            }
            (Some(Assignment::Job(..)), Answer::MachineFailed(cause)) => self.check(Err(Error::Write(cause))),
            (Some(Assignment::Job(work, _)), Answer::NotEvaluated(text)) => {
                // A schedule of the corpus has a specification of its own.
                let entry = match work {
                    Work::Task(Place { generation: 0, shard }) => self.saver.corpus.get(shard as usize),
                    _ => None,
                };
                let spec = entry.and_then(|entry| entry.spec.as_ref()).or(self.plan.spec());
                self.check(Err(spec::error(spec, &text)));
            }
            (Some(Assignment::Save(failure, _)), Answer::Saved(saved)) => {
                self.take_saved(&failure, saved.map(|saved| *saved).map_err(Error::Write));
            }
            (Some(Assignment::Witness(..)), Answer::Witness(saved)) => match saved {
                Ok(None) => self
                    .view
                    .warn("the execution that reached the goal does not reach it when it is replayed")?,
                Ok(witness) => self.witness = witness,
                Err(problem) => self.check(Err(Error::Write(problem))),
            },
            _ => return Err(Error::Internal("a worker's answer does not fit its order".to_owned())),
        }
        Ok(())
    }

    /// The target has ended a worker's process.
    fn on_death(&mut self, worker: usize, violation: Violation) -> Result<(), Error> {
        self.spans.lose_job(worker, &violation.message);
        let shortest = self.shortest.remove(&worker);
        match self.release(worker) {
            // The schedule did not kill its process when it was found, so it fails in more than one way.
            Some(Assignment::Save(failure, number)) => {
                self.take_saved(&failure, self.saver.save_at_once(&failure, number));
            }
            Some(Assignment::Witness(..)) => {
                self.view.warn(&format!("no schedule for the goal was saved: {}", violation.message))?;
            }
            // After Ctrl-C, do not look for the fatal execution; a resumed campaign finds it. If only the
            // time is up, the arms below still look briefly.
            _ if self.wants_end() => {}
            Some(Assignment::Job(Work::Minimize(key), _)) => {
                self.end_minimizing(key, shortest, false);
            }
            Some(Assignment::Job(work, _))
                if self.campaign.target.capabilities().is_slow && was_silent(&violation) =>
            {
                self.mark_inconclusive(
                    "tasks",
                    "a task was given up: one of its steps took too long for --hang-after",
                );
                self.take(work, Done::Task(Box::default()), true);
            }
            Some(Assignment::Job(_, Attempt::First)) if self.is_done_minimizing() => {
                self.mark_unexplained_death(&violation);
            }
            Some(Assignment::Job(work, Attempt::First)) => {
                self.start(worker, Assignment::Job(work, Attempt::Journal(violation)))?;
            }
            Some(Assignment::Job(work, Attempt::Journal(_))) => {
                let JournalContent { finished, seed, combination, choices } =
                    read_journal(&self.journal(worker)).unwrap_or_default();
                let death = Found { seed, combination, ..Found::new(violation, choices, 0, 0) };
                let death = Box::new(self.compared_death(death));
                if finished == 0 {
                    self.end_task(work, *death);
                } else {
                    self.start(worker, Assignment::Job(work, Attempt::UpTo { finished, death }))?;
                }
            }
            Some(Assignment::Job(work, Attempt::UpTo { death, .. })) => {
                self.view.warn(&format!(
                    "the target ends its process at another execution each time: it is not deterministic. \
                     Next: misrule check {}",
                    self.campaign.target.name
                ))?;
                self.end_task(work, *death);
            }
            None => {}
        }
        Ok(())
    }

    /// Gives a task no other result than the execution that ended its process.
    fn end_task(&mut self, work: Work, death: Found) {
        let mut result = TaskResult::default();
        // A schedule of the corpus that behaves as recorded is no failure.
        if !matches!(work, Work::Task(place) if self.campaign.records(place, &death.violation)) {
            result.end_with(death);
        }
        self.take(work, Done::Task(result.into()), false);
    }

    pub(super) fn remove_journals(&self) {
        for worker in 0..self.plan.workers {
            let _ = fs::remove_file(self.journal(worker));
        }
    }
}
