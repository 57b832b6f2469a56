//! Jobs: what a worker does. Each is a pure function of its content and the campaign, whatever process runs it.

use crate::afl::{Loop, Settings};
use crate::archive::{Archive, Learned};
use crate::campaign::{Campaign, CampaignError, Conformance, Entry, Observer, Progress};
use crate::path::Path;
use crate::signal::open;
use crate::strategy::strategy;
use crate::summary::Summary;
use misrule_engine::{
    Attempts, Class, Execution, Failure, Fingerprint, Misfit, Mode, Source, execute_explicit, replay_recorded,
};
use misrule_models::stable_hash;
use misrule_world::{Choice, Expectation, Run, Violation, Watch, mix};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The place of a task in its campaign. Results are put together in the order of places.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Place {
    /// The generation. The tasks of generation 0 replay the regression corpus, one entry each.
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
    /// What is known when it begins.
    pub(crate) archive: Archive,
    /// How often each failure was seen.
    pub(crate) seen: BTreeMap<Fingerprint, u64>,
    /// How many new failures end it; 0 for none.
    pub(crate) stop_after_failures: usize,
}

/// What a task gives.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TaskResult {
    pub(crate) summary: Summary,
    pub(crate) learned: Learned,
    /// Failing executions that are worth a look.
    pub(crate) found: Vec<Found>,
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
}

impl Found {
    /// A failure of the `execution`-th execution, after this many steps in all.
    pub fn new(violation: Violation, choices: Vec<Choice>, execution: u64, steps: u64) -> Self {
        let fingerprint = Fingerprint::of(&violation);
        Self { key: Self::key(fingerprint, &choices), violation, fingerprint, choices, execution, steps }
    }

    /// The key of an execution that failed with this fingerprint.
    pub fn key(fingerprint: Fingerprint, choices: &[Choice]) -> u64 {
        stable_hash(&(fingerprint.0, choices))
    }

    /// The failure, not minimized.
    pub fn as_found(&self) -> Failure {
        let (class, evidence) = match Source::of(&self.violation) {
            Some(Source::Regression) => {
                (Class::Implementation, "an entry of the regression corpus behaves otherwise than recorded")
            }
            Some(Source::Process) => (Class::Implementation, "the process of the target ends"),
            _ => (Class::Unsure, "it was not minimized"),
        };
        Failure::as_found(self.violation.clone(), self.choices.clone(), class, evidence)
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
    /// How many executions the task ran.
    pub fn executions(&self) -> u64 {
        self.summary.executions
    }

    /// Adds the execution that ended the process, and with it the task.
    pub fn end_with(&mut self, violation: Violation, choices: Vec<Choice>) {
        let Summary { executions, steps, .. } = &mut self.summary;
        *executions += 1;
        *steps += choices.len() as u64;
        let found = Found::new(violation, choices, *executions, *steps);
        self.summary.digest(found.fingerprint.0);
        *self.seen.entry(found.fingerprint).or_default() += 1;
        self.found.push(found);
    }
}

impl Job {
    /// Does it.
    ///
    /// # Errors
    /// A target that cannot be opened, a strategy that does not exist, an internal error.
    pub fn run(self, campaign: &Campaign<'_>, observer: &mut dyn Observer) -> Result<Done, CampaignError> {
        match self {
            Self::Task(task) => {
                Running::run(campaign, *task, observer).map(|result| Done::Task(result.into()))
            }
            Self::Minimize(found) => {
                let mut run = open(campaign.target, campaign.setup)?;
                let Found { violation, choices, .. } = *found;
                let (seed, budget) = (mix(campaign.options.seed), campaign.options.minimize);
                let mut goes_on = |attempts: &Attempts<'_>| !observer.minimizing(attempts);
                let failure = Failure::examine(&mut *run, seed, violation, choices, budget, &mut goes_on);
                Ok(Done::Minimize(failure.into()))
            }
        }
    }
}

struct Running<'a> {
    campaign: &'a Campaign<'a>,
    observer: &'a mut dyn Observer,
    fuzz: Loop,
    /// A second world, for checking what is kept.
    spare: Box<dyn Run>,
    /// Whether kept schedules run again beside the model. The first one shows whether the target has a model.
    checks_kept: bool,
    settings: Settings,
    seen_before: BTreeMap<Fingerprint, u64>,
    /// New failures that are to end the task.
    counted: usize,
    progress: Progress,
    result: TaskResult,
}

impl<'a> Running<'a> {
    fn run(
        campaign: &'a Campaign<'a>,
        task: Task,
        observer: &'a mut dyn Observer,
    ) -> Result<TaskResult, CampaignError> {
        let (options, setup) = (campaign.options, campaign.setup);
        let Place { generation, shard } = task.place;
        let seed = mix(options.seed ^ mix(u64::from(generation) << 32 | u64::from(shard)));
        let settings = Settings::of(setup, options, seed);
        let guidance = strategy(&options.guidance, options.faults, setup.lenses.len(), options.steps_max)
            .ok_or_else(|| CampaignError::Strategy(options.guidance.clone()))?;
        let before = task.archive.without_snapshots();
        let mut running = Running {
            campaign,
            observer,
            fuzz: Loop::new(open(campaign.target, setup)?, guidance, settings, before.clone())?,
            spare: open(campaign.target, setup)?,
            checks_kept: settings.conformance == Conformance::Sampled,
            settings,
            seen_before: task.seen,
            counted: 0,
            progress: Progress::default(),
            result: TaskResult::default(),
        };
        if generation == 0 {
            running.replay(&campaign.corpus[shard as usize])?;
        } else {
            running.fuzz(task.executions, task.steps, task.stop_after_failures)?;
        }
        let Running { fuzz, mut result, .. } = running;
        result.summary.close(fuzz.run().about());
        result.summary.mutators = fuzz.yields();
        result.learned = fuzz.archive()?.learned_since(&before);
        Ok(result)
    }

    /// Replays an entry of the regression corpus, and feeds the archive with it.
    fn replay(&mut self, entry: &Entry) -> Result<(), CampaignError> {
        let mut run = self.campaign.target.open(&entry.setup)?;
        let recorded = match &entry.expect {
            Expectation::Fail { fingerprint, .. } => Some(fingerprint.as_str()),
            Expectation::None | Expectation::Pass => None,
        };
        let replay = replay_recorded(&mut *run, entry.seed, &entry.schedule, recorded, false, &mut |_, _| {});
        let shown = replay.fingerprint().map(|fingerprint| fingerprint.to_string());
        let (as_recorded, expected) = match &entry.expect {
            Expectation::None => (true, String::new()),
            Expectation::Pass => (shown.is_none(), "that it passes".to_owned()),
            Expectation::Fail { property, fingerprint } => {
                (shown.as_ref() == Some(fingerprint), format!("{property} ({fingerprint})"))
            }
        };
        if !as_recorded {
            let saw =
                replay.violation.as_ref().map_or_else(|| "it passes".to_owned(), |f| f.property.clone());
            let text = format!("{} records {expected}; now {saw}", entry.name);
            let mut violation = Violation::new(Source::Regression.checker(), "behaves-as-recorded", text);
            violation.detail.clone_from(&entry.name);
            // A tail is drawn: what was executed stands for it.
            let drawn = entry.schedule.tail.is_some();
            let choices = if drawn { &replay.choices } else { &entry.schedule.choices };
            self.fail(violation, choices.clone());
        }
        let (mine, setup) = (self.campaign.setup, &entry.setup);
        let same = setup.settings == mine.settings && setup.contract == mine.contract;
        let choices = &replay.choices[..replay.steps() as usize];
        let drawn = choices.iter().all(|choice| self.settings.faults.draws(choice.kind()));
        if same && drawn && self.settings.keys {
            // What a recovery met is none of the archive's business.
            self.fuzz.feed(choices)?;
        }
        Ok(())
    }

    fn fuzz(
        &mut self,
        executions: Option<u64>,
        steps: Option<u64>,
        failures: usize,
    ) -> Result<(), CampaignError> {
        let reached = |limit: Option<u64>, value| limit.is_some_and(|limit| value >= limit);
        while !reached(executions, self.progress.executions)
            && !reached(steps, self.progress.steps)
            && (failures == 0 || self.counted < failures)
        {
            if self.fuzz.done() {
                self.result.summary.exhausted = true;
                break;
            }
            let observed = self.fuzz.once()?;
            self.result.summary.count(observed);
            self.progress.count(observed);
            if observed.new_cells > 0 {
                self.result.last_new = self.progress.executions;
            }
            if let Some(violation) = observed.execution.violation.clone() {
                let choices = observed.choices();
                self.fail(violation, choices);
            } else if let Some(path) = observed.kept.clone().filter(|_| !observed.conformance) {
                self.check_kept(&path);
            }
            if self.observer.progress(&self.progress) {
                self.result.is_stopped = true;
                break;
            }
        }
        Ok(())
    }

    /// Compares model and implementation on a schedule that is kept, where its execution did not.
    fn check_kept(&mut self, path: &Path) {
        if !self.checks_kept {
            return;
        }
        let mut execution = Execution::default();
        let watch = Watch { model: true, conformance: true, ..Watch::default() };
        let mode = Mode { seed: self.settings.draw_seed, watch, misfit: Misfit::Skip };
        execute_explicit(&mut *self.spare, mode, &path.choices(), &mut execution);
        self.checks_kept = self.spare.about().tally.steps_followed > 0;
        if let Some(violation) = execution.violation {
            self.fail(violation, execution.choices);
        }
    }

    /// Another bug may fail with the same fingerprint, and minimizing each violation takes too long: the 2nd, 4th, 8th and
    /// so on are worth a look.
    fn fail(&mut self, violation: Violation, choices: Vec<Choice>) {
        let fingerprint = Fingerprint::of(&violation);
        self.result.summary.digest(fingerprint.0);
        let seen = self.result.seen.entry(fingerprint).or_default();
        *seen += 1;
        let all = *seen + self.seen_before.get(&fingerprint).copied().unwrap_or(0);
        if !all.is_power_of_two() {
            return;
        }
        self.observer.failed(&violation, &choices);
        let Progress { executions, steps, .. } = self.progress;
        let found = Found::new(violation, choices, executions, steps);
        self.counted += usize::from(all == 1 && self.campaign.ends_with(&found));
        self.result.found.push(found);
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
