//! Gives orders to workers and takes their answers. A worker may die of the target, and the campaign continues.

use super::Supervisor;
use crate::pool::{Answer, Event, Noted, Order, Pool, Worker, read_journal, was_silent};
use misrule_engine::Failure;
use misrule_files::failures::Slot;
use misrule_files::spec;
use misrule_host::exit::Error;
use misrule_search::{Done, Found, Job, Place, Reaching, TaskResult, Work};
use misrule_world::Violation;
use std::fs;
use std::path::PathBuf;

/// What a worker was asked.
pub(super) enum Asked {
    Job(Work, Attempt),
    Save(Box<Failure>, Slot),
    Witness(Reaching),
}

impl Asked {
    pub(super) fn work(&self) -> Option<Work> {
        match self {
            Self::Job(work, _) => Some(*work),
            Self::Save(..) | Self::Witness(_) => None,
        }
    }
}

/// A task whose worker died runs again: first with a journal, which shows the execution that ended the process, then up to that
/// execution.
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
    pub(super) fn hand_out(&mut self) -> Result<(), Error> {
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
            if self.store.claim(work) {
                self.start(worker, Asked::Job(work, Attempt::First))?;
            }
        }
        Ok(())
    }

    /// Lets an idle worker save a failure that is ready, or does so here if it gets no replay. Returns whether there were both.
    pub(super) fn save_next(&mut self) -> Result<bool, Error> {
        self.note_ending();
        let Some(worker) = self.idle() else { return Ok(false) };
        let Some((failure, slot)) = self.ledger.next_unsaved() else { return Ok(false) };
        let skips_replays =
            self.plan.options.no_explain || (failure.capture().is_some() && !self.plan.options.minimize);
        let asked = Asked::Save(failure.into(), slot);
        match &asked {
            Asked::Save(failure, _) if skips_replays || self.is_needless(&asked) => {
                self.take_saved(failure, self.saver.save_at_once(failure, slot));
            }
            _ => self.start(worker, asked)?,
        }
        Ok(true)
    }

    /// Lets a worker minimize and save an execution that reached the goal, and waits for it.
    pub(super) fn save_witness(&mut self, reaching: Reaching) -> Result<(), Error> {
        let Some(worker) = self.idle() else { return Ok(()) };
        if self.is_done_replaying() {
            return self.warn_of_witness();
        }
        self.start(worker, Asked::Witness(reaching))?;
        while !self.asked.is_empty() {
            self.listen()?;
            self.stop_needless()?;
        }
        Ok(())
    }

    fn start(&mut self, worker: usize, asked: Asked) -> Result<(), Error> {
        let order = match &asked {
            Asked::Save(failure, slot) => Order::Save(failure.clone(), *slot),
            Asked::Witness(reaching) => Order::Witness(reaching.clone()),
            Asked::Job(work, attempt) => {
                let job =
                    self.tasks.job(*work).ok_or_else(|| Error::Internal("a job is unknown".to_owned()))?;
                match (attempt, job) {
                    (Attempt::Journal(_), job) => {
                        // That of another task would say how far this one is.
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
        self.asked.insert(worker, asked);
        if let Some(pool) = &mut self.pool {
            pool.expect_processes(worker, self.campaign.target.capabilities().starts_programs);
            return pool.start(worker, &order);
        }
        let mut snapshots = std::mem::take(&mut self.snapshots);
        let here = Worker { campaign: self.campaign, saver: self.saver, brake: &self.plan.brake };
        let answer = here.obey(order, &mut snapshots, self);
        self.snapshots = snapshots;
        self.plan.brake.arm(None);
        self.answered(worker, answer?)
    }

    fn journal(&self, worker: usize) -> PathBuf {
        self.saver.folder.path.join(format!("worker-{worker}.journal"))
    }

    /// Waits briefly for a busy worker, or for other machines.
    pub(super) fn listen(&mut self) -> Result<(), Error> {
        match self.pool.as_mut().map_or(Ok(None), Pool::next)? {
            Some((worker, Event::Progress(progress))) => self.hear(worker, progress),
            Some((worker, Event::Answer(answer))) => self.answered(worker, answer)?,
            Some((worker, Event::Died(violation))) => self.died(worker, violation)?,
            Some((worker, Event::Lost)) => self.give_up(worker, false)?,
            None => {}
        }
        self.look();
        Ok(())
    }

    /// Ends what a worker was asked, and returns it.
    pub(super) fn release(&mut self, worker: usize) -> Option<Asked> {
        self.activity.running.remove(&worker);
        self.shortest.remove(&worker);
        self.asked.remove(&worker)
    }

    fn answered(&mut self, worker: usize, answer: Answer) -> Result<(), Error> {
        match (self.release(worker), answer) {
            (Some(Asked::Job(work, attempt)), Answer::Done { mut done, was_stopped }) => {
                if let Done::Task(result) = &mut done {
                    let is_needed = matches!(work, Work::Task(place) if !self.tasks.is_needless(place));
                    match attempt {
                        Attempt::UpTo { death, .. } => result.end_with(*death),
                        Attempt::Journal(death) if was_stopped && is_needed => self.doubt_death(&death),
                        _ => {}
                    }
                    *self.activity.executions.entry(worker).or_default() += result.executions();
                }
                self.take(work, done, was_stopped);
            }
            (Some(Asked::Job(..)), Answer::MachineFailed(cause)) => self.check(Err(Error::Write(cause))),
            (Some(Asked::Job(work, _)), Answer::NotEvaluated(text)) => {
                // A schedule of the corpus has a specification of its own.
                let entry = match work {
                    Work::Task(Place { generation: 0, shard }) => self.saver.corpus.get(shard as usize),
                    _ => None,
                };
                let spec = entry.and_then(|entry| entry.spec.as_ref()).or(self.plan.spec());
                self.check(Err(spec::error(spec, &text)));
            }
            (Some(Asked::Save(failure, _)), Answer::Saved(saved)) => {
                self.take_saved(&failure, saved.map(|saved| *saved).map_err(Error::Write));
            }
            (Some(Asked::Witness(_)), Answer::Witness(saved)) => match saved {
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
    fn died(&mut self, worker: usize, violation: Violation) -> Result<(), Error> {
        let shortest = self.shortest.remove(&worker);
        match self.release(worker) {
            // It did not end the process before, so it fails in more than one way.
            Some(Asked::Save(failure, slot)) => {
                self.take_saved(&failure, self.saver.save_at_once(&failure, slot));
            }
            Some(Asked::Witness(_)) => {
                self.view.warn(&format!("no schedule for the goal was saved: {}", violation.message))?;
            }
            // The execution is looked for briefly when the time is over, but not after Ctrl-C. A resumed campaign finds it.
            _ if self.wants_end() => {}
            Some(Asked::Job(Work::Minimize(key), _)) => {
                self.end_minimizing(key, shortest, false);
            }
            Some(Asked::Job(work, _))
                if self.campaign.target.capabilities().is_slow && was_silent(&violation) =>
            {
                self.doubt("a task was given up: one of its steps took too long for --hang-after");
                self.take(work, Done::Task(Box::default()), true);
            }
            Some(Asked::Job(_, Attempt::First)) if self.is_done_minimizing() => self.doubt_death(&violation),
            Some(Asked::Job(work, Attempt::First)) => {
                self.start(worker, Asked::Job(work, Attempt::Journal(violation)))?;
            }
            Some(Asked::Job(work, Attempt::Journal(_))) => {
                let Noted { finished, seed, combination, choices } =
                    read_journal(&self.journal(worker)).unwrap_or_default();
                let death = Box::new(Found { seed, combination, ..Found::new(violation, choices, 0, 0) });
                if finished == 0 {
                    self.end_task(work, *death);
                } else {
                    self.start(worker, Asked::Job(work, Attempt::UpTo { finished, death }))?;
                }
            }
            Some(Asked::Job(work, Attempt::UpTo { death, .. })) => {
                self.view.warn(&format!(
                    "the target ends its process at another execution each time: it is not deterministic. Next: misrule check {}",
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
