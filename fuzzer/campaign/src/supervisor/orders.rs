//! Gives orders to workers and takes their answers. A worker may die of the target, and the campaign continues.

use super::Supervisor;
use crate::failures::Slot;
use crate::pool::{Answer, Event, Order, Pool, Worker, read_journal};
use misrule_engine::Failure;
use misrule_host::exit::Error;
use misrule_search::{Done, Found, Job, Place, TaskResult, Work};
use misrule_world::{Choice, Violation};
use std::fs;
use std::path::PathBuf;

/// What a worker was asked.
pub(super) enum Asked {
    Job(Work, Attempt),
    Save(Box<Failure>, Slot),
    Witness(Vec<Choice>),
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
    Journal,
    UpTo { finished: u64, violation: Violation, choices: Vec<Choice> },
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
            if self.is_ending() {
                self.tasks.end();
            }
            let Some(work) = (!self.wants_end()).then(|| self.tasks.next_work()).flatten() else { break };
            if self.store.claim(work) {
                self.start(worker, Asked::Job(work, Attempt::First))?;
            }
        }
        Ok(())
    }

    /// Lets an idle worker save a failure that is ready. Returns whether there were both.
    pub(super) fn save_next(&mut self) -> Result<bool, Error> {
        let Some(worker) = self.idle() else { return Ok(false) };
        let Some((failure, slot)) = self.ledger.next_unsaved() else { return Ok(false) };
        self.start(worker, Asked::Save(failure.into(), slot)).map(|()| true)
    }

    /// Lets a worker minimize and save an execution that reached the goal, and waits for it.
    pub(super) fn save_witness(&mut self, choices: Vec<Choice>) -> Result<(), Error> {
        let Some(worker) = self.idle() else { return Ok(()) };
        self.start(worker, Asked::Witness(choices))?;
        while !self.asked.is_empty() {
            self.stop_needless();
            self.listen()?;
        }
        Ok(())
    }

    fn start(&mut self, worker: usize, asked: Asked) -> Result<(), Error> {
        let order = match &asked {
            Asked::Save(failure, slot) => Order::Save(failure.clone(), *slot),
            Asked::Witness(choices) => Order::Witness(choices.clone()),
            Asked::Job(work, attempt) => {
                let job =
                    self.tasks.job(*work).ok_or_else(|| Error::Internal("a job is unknown".to_owned()))?;
                match (attempt, job) {
                    (Attempt::Journal, job) => {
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
            return pool.start(worker, &order);
        }
        let mut snapshots = std::mem::take(&mut self.snapshots);
        let answer = Worker { campaign: self.campaign, saver: self.saver }.obey(order, &mut snapshots, self);
        self.snapshots = snapshots;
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
            Some((worker, Event::Lost)) => drop(self.release(worker)),
            None => {}
        }
        self.look();
        Ok(())
    }

    /// Ends what a worker was asked, and returns it.
    fn release(&mut self, worker: usize) -> Option<Asked> {
        self.activity.running.remove(&worker);
        self.asked.remove(&worker)
    }

    fn answered(&mut self, worker: usize, answer: Answer) -> Result<(), Error> {
        match (self.release(worker), answer) {
            (Some(Asked::Job(work, attempt)), Answer::Done { mut done, was_stopped }) => {
                if let Done::Task(result) = &mut done {
                    if let Attempt::UpTo { violation, choices, .. } = attempt {
                        result.end_with(violation, choices);
                    }
                    *self.activity.executions.entry(worker).or_default() += result.executions();
                }
                self.take(work, done, was_stopped);
            }
            (Some(Asked::Job(work, _)), Answer::NotEvaluated(text)) => {
                // A schedule of the corpus has a specification of its own.
                let entry = match work {
                    Work::Task(Place { generation: 0, shard }) => self.saver.corpus.get(shard as usize),
                    _ => None,
                };
                let spec = entry.and_then(|entry| entry.spec.as_ref()).or(self.plan.spec());
                self.check(Err(spec.map_or_else(|| Error::Input(text.clone()), |spec| spec.located(&text))));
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
        match self.release(worker) {
            // It did not end the process before, so it fails in more than one way.
            Some(Asked::Save(failure, slot)) => {
                self.take_saved(&failure, self.saver.save_unreplayed(&failure, slot));
            }
            Some(Asked::Witness(_)) => {
                self.view.warn(&format!("no schedule for the goal was saved: {}", violation.message))?;
            }
            // The execution is looked for even when the time is over, but not after Ctrl-C. A resumed campaign finds it.
            _ if self.wants_end() => {}
            Some(Asked::Job(work @ Work::Minimize(key), _)) => {
                let failure = self.tasks.found().find(|found| found.key == key).map(Found::as_found);
                if let Some(failure) = failure {
                    self.take(work, Done::Minimize(failure.into()), false);
                }
            }
            Some(Asked::Job(work, Attempt::First)) => {
                self.start(worker, Asked::Job(work, Attempt::Journal))?;
            }
            Some(Asked::Job(work, Attempt::Journal)) => {
                match read_journal(&self.journal(worker)).unwrap_or_default() {
                    (0, choices) => self.end_task(work, violation, choices),
                    (finished, choices) => {
                        self.start(worker, Asked::Job(work, Attempt::UpTo { finished, violation, choices }))?;
                    }
                }
            }
            Some(Asked::Job(work, Attempt::UpTo { violation, choices, .. })) => {
                self.view.warn(&format!(
                    "the target ends its process at another execution each time: it is not deterministic. Next: misrule check {}",
                    self.campaign.target.name
                ))?;
                self.end_task(work, violation, choices);
            }
            None => {}
        }
        Ok(())
    }

    /// Gives a task no other result than the execution that ended its process.
    fn end_task(&mut self, work: Work, violation: Violation, choices: Vec<Choice>) {
        let mut result = TaskResult::default();
        // A schedule of the corpus that behaves as recorded is no failure.
        if !matches!(work, Work::Task(place) if self.campaign.records(place, &violation)) {
            result.end_with(violation, choices);
        }
        self.take(work, Done::Task(result.into()), false);
    }

    /// Stops the jobs that the campaign has no use for, or no time. A task that runs again after a death is left to reach it.
    pub(super) fn stop_needless(&mut self) {
        let is_needless = |asked: &Asked| match asked {
            Asked::Job(work, Attempt::First) => self.is_needless(*work),
            Asked::Job(Work::Task(place), _) => self.wants_end() || self.tasks.is_needless(*place),
            Asked::Witness(_) => self.is_done_minimizing(),
            _ => false,
        };
        let workers: Vec<usize> =
            self.asked.iter().filter(|(_, asked)| is_needless(asked)).map(|(worker, _)| *worker).collect();
        if let Some(pool) = &mut self.pool {
            for worker in workers {
                pool.stop(worker);
            }
        }
    }

    /// Kills the workers that still have a job, and removes all journals.
    pub(super) fn abandon_jobs(&mut self) {
        for worker in 0..self.plan.workers {
            if self.asked.get(&worker).and_then(Asked::work).is_some() {
                self.release(worker);
                self.pool.iter_mut().for_each(|pool| pool.abandon(worker));
            }
            let _ = fs::remove_file(self.journal(worker));
        }
    }
}
