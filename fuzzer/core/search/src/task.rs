//! Jobs: what a worker does. Each is a pure function of its content and the campaign, whatever process runs it.

use crate::archive::{Archive, Learned};
use crate::campaign::{Campaign, CampaignError, Entry, Observer, Progress};
use crate::following::Ledger;
use crate::running::Running;
use crate::seeds::Find;
use crate::signal::open;
use crate::snapshots::Snapshots;
use crate::summary::Summary;
use misrule_engine::{Attempts, Capture, Class, Failure, Fingerprint, Opened, Source};
use misrule_models::stable_hash;
use misrule_world::{Choice, Expectation, Violation, mix};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;

/// The place of a task in its campaign. Results are put together in the order of places.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Place {
    /// The generation. The tasks of generation 0 replay the regression corpus, one entry each, and then the seeds.
    pub generation: u32,
    /// The number in the generation.
    pub shard: u32,
}

/// Names a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Work {
    /// A task.
    Task(Place),
    /// The minimization of the failure with this [key](field@Found::key).
    Minimize(u64),
}

/// What a worker is to do.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Job {
    /// Run a part of the campaign.
    Task(Box<Task>),
    /// Minimize and classify a failure.
    Minimize(Box<Found>),
}

/// What a job gives.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Done {
    /// The result of a task.
    Task(Box<TaskResult>),
    /// The failure.
    Minimize(Box<Failure>),
}

/// A part of a campaign.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Task {
    /// Its place.
    pub place: Place,
    /// How many executions it has, if they are counted.
    pub(crate) executions: Option<u64>,
    /// After this many steps it begins no other execution, if they are counted.
    pub(crate) steps: Option<u64>,
    /// The seeds that it replays.
    pub(crate) seeds: Range<usize>,
    /// What is known when it begins.
    pub(crate) archive: Archive,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// How many new failures end it; 0 for none.
    pub(crate) stop_after_failures: usize,
    /// What a specification has cost so far.
    pub(crate) ledger: Ledger,
}

/// What a task gives.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TaskResult {
    pub(crate) summary: Summary,
    pub(crate) learned: Learned,
    /// Failing executions that are worth a look.
    pub(crate) found: Vec<Found>,
    /// Executions that reached cells which the task did not know.
    pub(crate) finds: Vec<Find>,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// The execution that met the last new cell, counted from 1; 0 where none did.
    pub(crate) last_new: u64,
    /// Whether the observer ended it: the result is no function of the task then, and counts only at the end.
    pub is_stopped: bool,
}

/// A failing execution, as it was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Found {
    /// Names it: a hash of what failed and the choices.
    pub key: u64,
    /// What failed.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// The choices, as executed.
    pub choices: Vec<Choice>,
    /// The execution of the task, counted from 1, and later that of the campaign.
    pub execution: u64,
    /// Steps executed by then.
    pub steps: u64,
    /// What the execution did, where nodes are processes.
    pub captured: Option<Capture>,
    /// The seed of the target's own draws, if it may be another than the campaign's.
    pub seed: Option<u64>,
}

impl Found {
    /// A failure of the `execution`-th execution, after this many steps in all.
    pub fn new(violation: Violation, choices: Vec<Choice>, execution: u64, steps: u64) -> Self {
        let fingerprint = Fingerprint::of(&violation);
        let key = Self::key(fingerprint, &choices);
        Self { key, violation, fingerprint, choices, execution, steps, captured: None, seed: None }
    }

    /// The key of an execution that failed with this fingerprint.
    pub fn key(fingerprint: Fingerprint, choices: &[Choice]) -> u64 {
        stable_hash(&(fingerprint.0, choices))
    }

    /// The failure, not minimized.
    pub fn as_found(&self) -> Failure {
        let Self { violation, choices, captured, seed, .. } = self.clone();
        if captured.is_some() {
            return Failure { seed, ..Failure::as_captured(violation, choices, captured) };
        }
        let (class, evidence) = match Source::of(&self.violation) {
            Some(Source::Regression) => {
                (Class::Implementation, "an entry of the regression corpus behaves otherwise than recorded")
            }
            Some(Source::Process) => (Class::Implementation, "the process of the target ends"),
            _ => (Class::Unsure, "it was not minimized"),
        };
        Failure { seed, ..Failure::as_found(violation, choices, class, evidence) }
    }

    /// Whether minimizing is of use. An entry of the corpus is minimal already; and what ends the process cannot be
    /// executed here.
    pub(crate) fn can_be_minimized(&self) -> bool {
        !matches!(Source::of(&self.violation), Some(Source::Regression | Source::Process))
    }
}

impl Task {
    /// The same task with this many executions: an execution after them ends the process.
    #[must_use]
    pub fn up_to(self, executions: u64) -> Self {
        Self { executions: Some(executions), ..self }
    }
}

impl TaskResult {
    /// All that is known of a task whose worker had to be killed.
    pub fn abandoned(progress: Progress) -> Self {
        let summary =
            Summary { executions: progress.executions, steps: progress.steps, ..Summary::default() };
        Self { summary, is_stopped: true, ..Self::default() }
    }

    /// How many executions the task ran.
    pub fn executions(&self) -> u64 {
        self.summary.executions
    }

    /// Adds the execution that ended the process, and with it the task.
    pub fn end_with(&mut self, found: Found) {
        let Summary { executions, steps, .. } = &mut self.summary;
        *executions += 1;
        *steps += found.choices.len() as u64;
        let found = Found { execution: *executions, steps: *steps, ..found };
        self.summary.digest(found.fingerprint.0);
        *self.seen.entry(found.fingerprint).or_default() += 1;
        self.found.push(found);
    }
}

impl Job {
    /// Does it. `snapshots` only save time: give a worker's jobs the same ones.
    ///
    /// # Errors
    /// A target that cannot be opened, a strategy that does not exist, a mapping that cannot be evaluated, an internal error.
    pub fn run(
        self,
        campaign: &Campaign<'_>,
        snapshots: &mut Snapshots,
        observer: &mut dyn Observer,
    ) -> Result<Done, CampaignError> {
        match self {
            Self::Task(task) => {
                Running::run(campaign, *task, snapshots, observer).map(|result| Done::Task(result.into()))
            }
            Self::Minimize(found) => {
                let mut run = open(campaign.target, campaign.setup)?;
                let Found { violation, choices, captured, seed: own, .. } = *found;
                let (seed, budget) = (own.unwrap_or(mix(campaign.options.seed)), campaign.options.minimize);
                let mut goes_on = |attempts: &Attempts<'_>| !observer.minimizing(attempts);
                let failure = Failure::examine_captured(
                    Opened { target: campaign.target, setup: campaign.setup, run: &mut *run },
                    seed,
                    violation,
                    choices,
                    captured,
                    budget,
                    &mut goes_on,
                );
                Ok(Done::Minimize(Failure { seed: own, ..failure }.into()))
            }
        }
    }
}

impl Entry {
    /// Whether its header records this failure.
    fn records(&self, shown: Fingerprint) -> bool {
        matches!(&self.expect, Expectation::Fail { fingerprint, .. } if *fingerprint == shown.to_string())
    }
}

impl Campaign<'_> {
    /// Whether the corpus records the failure.
    pub fn knows(&self, fingerprint: Fingerprint) -> bool {
        self.corpus.iter().any(|entry| entry.records(fingerprint))
    }

    /// Whether a task replays an entry of the corpus that records this failure.
    pub fn records(&self, place: Place, violation: &Violation) -> bool {
        let entry = self.corpus.get(place.shard as usize).filter(|_| place.generation == 0);
        entry.is_some_and(|entry| entry.records(Fingerprint::of(violation)))
    }

    /// Whether the failure is one of those that end the campaign.
    pub(crate) fn ends_with(&self, found: &Found) -> bool {
        let fingerprint = found.fingerprint.to_string();
        !self.knows(found.fingerprint) && found.violation.is_one_of(&fingerprint, &self.options.until)
    }
}
