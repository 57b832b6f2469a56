//! A campaign's options, its observer and its outcome.

use crate::atomic::AtomicSteps;
use crate::found::Found;
use crate::kept::KeptExecution;
use crate::observed::Observed;
use crate::recovery::RecoveryWhen;
use crate::seeds::{FINDS_PER_POINT, Seed};
use crate::signal::{GOALS, open};
use crate::snapshot_use::SnapshotUse;
use crate::summary::Summary;
use crate::until::FailureNames;
use misrule_engine::bugs::{Bug, Excuse, Faults, OnBase};
use misrule_engine::{Attempts, Budget, Combination, Failure, Fingerprint, Profile, Source, Varied};
use misrule_world::{
    Expectation, FacetId, FaultProfile, Key, Run, Schedule, Setup, SetupError, Target, Violation, mix,
};
use std::sync::Arc;

/// Why a campaign ended without a result.
#[derive(Debug, thiserror::Error)]
pub enum CampaignError {
    /// The target could not be opened; nothing was run.
    #[error("the target cannot be opened: {0}")]
    Setup(#[from] SetupError),
    /// No strategy of that name; nothing was run.
    #[error("unknown strategy `{0}`")]
    Strategy(String),
    /// The mapping to a specification cannot be evaluated, or a node made a call that is not simulated. The
    /// text says where.
    #[error("{0}")]
    Mapping(String),
    /// misrule may have caused the failure of this execution. The text says how.
    #[error("{0}")]
    Execution(String, Box<crate::KeptExecution>),
    /// The machine kept a node from running. The text names the cause.
    #[error("{0}")]
    Machine(String),
    /// A bug in misrule. The run's folder keeps what was found before.
    #[error("internal error, please report: {0}")]
    Internal(String),
}

/// When the model's state is compared with the implementation's, and when a specification checks an
/// execution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Conformance {
    /// In every execution.
    Always,
    /// In half of the executions, and in every failing one. A specification checks the executions with new
    /// coverage, and [a small share](crate::FOLLOWED_ONE_IN) of the others.
    #[default]
    Sampled,
    /// Never.
    Off,
}

impl Conformance {
    /// All values with their words.
    pub const ALL: [(Self, &'static str); 3] =
        [(Self::Always, "always"), (Self::Sampled, "sampled"), (Self::Off, "off")];

    /// Its name on the command line.
    pub fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }
}

/// The options of a search.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub struct Options {
    /// The random seed.
    pub seed: u64,
    /// Tasks in a generation. Changing it changes what the campaign finds.
    pub shards: u32,
    /// Name of the strategy.
    pub guidance: String,
    /// Which faults are drawn.
    pub faults: FaultProfile,
    /// The settings and contracts that executions draw.
    pub varied: Varied,
    /// Stop after this many executions.
    pub stop_after_executions: Option<u64>,
    /// Stop after this many executed steps, all executions together.
    pub stop_after_steps: Option<u64>,
    /// Stop after this many failures that are not known; 0 for never.
    pub stop_after_failures: usize,
    /// Only these failures end the campaign, named by property or fingerprint. If it is empty, all do.
    pub until: Vec<String>,
    /// The goal to concentrate on.
    pub goal: Option<String>,
    /// Whether reaching the goal ends the campaign.
    pub stop_at_goal: bool,
    /// Longest execution, in steps.
    pub steps_max: u32,
    /// When model and implementation are compared.
    pub conformance: Conformance,
    /// When executions end in a recovery.
    pub recovery: RecoveryWhen,
    /// Whether branches begin from snapshots.
    pub snapshots: SnapshotUse,
    /// How much work each failure's minimization may do.
    pub minimize: Budget,
    /// Schedules of earlier campaigns. They are replayed after the regression corpus, and guide the search.
    pub seeds: Arc<[Seed]>,
    /// Whether tasks return the executions that reach new coverage.
    pub keeps_finds: bool,
    /// Whether finds go to a coverage corpus that outlives the build. If the target replays exactly, they
    /// then get digests, and each point gets several.
    pub records_behavior: bool,
    /// The open bugs, which excuse the failures that their rules describe.
    pub bugs: Arc<[Bug]>,
    /// Whether a base build excuses the failures that it has too. The observer asks it.
    pub has_base: bool,
}

impl Options {
    /// The default number of tasks in a generation. It ignores the machine's cores, so that a seed finds the
    /// same on a laptop and in CI.
    pub const SHARDS: u32 = 8;
}

impl Default for Options {
    fn default() -> Self {
        Self {
            seed: 1,
            shards: Self::SHARDS,
            guidance: crate::STRATEGIES[0].name.to_owned(),
            faults: FaultProfile::Default,
            varied: Varied::default(),
            stop_after_executions: None,
            stop_after_steps: None,
            stop_after_failures: 1,
            until: Vec::new(),
            goal: None,
            stop_at_goal: false,
            steps_max: 30_000,
            conformance: Conformance::Sampled,
            recovery: RecoveryWhen::Sampled,
            snapshots: SnapshotUse::On,
            minimize: Budget::default(),
            seeds: Arc::default(),
            keeps_finds: false,
            records_behavior: false,
            bugs: Arc::default(),
            has_base: false,
        }
    }
}

/// An entry of the regression corpus.
#[derive(Clone)]
pub struct Entry {
    /// Its name, for messages.
    pub name: String,
    /// The setup from its header.
    pub setup: Setup,
    /// The header's seed.
    pub seed: u64,
    /// Its choices.
    pub schedule: Schedule,
    /// The verdict that its header expects.
    pub expect: Expectation,
    /// Whether any failure of the expected property is the expected one.
    pub has_outdated_fingerprint: bool,
    /// The seed and the steps with which a guard once failed. They may drift, but must not fail.
    pub before_fix: Option<(u64, Schedule)>,
    /// The target to replay it with, if the entry's specification is not the campaign's.
    pub target: Option<Target>,
}

impl Entry {
    /// Whether its header records this failure.
    pub(crate) fn records(&self, violation: &Violation) -> bool {
        let Expectation::Fail { property, fingerprint } = &self.expect else { return false };
        *fingerprint == Fingerprint::of(violation).to_string()
            || self.has_outdated_fingerprint && *property == violation.property
    }
}

impl std::fmt::Debug for Entry {
    /// A target has no `Debug`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { name, setup, seed, schedule, expect, .. } = self;
        let mut entry = f.debug_struct("Entry");
        entry.field("name", name).field("setup", setup).field("seed", seed);
        entry.field("schedule", schedule).field("expect", expect).finish_non_exhaustive()
    }
}

/// A campaign.
#[derive(Clone, Copy)]
pub struct Campaign<'a> {
    /// The target.
    pub target: &'a Target,
    /// The setup that the target is opened with.
    pub setup: &'a Setup,
    /// The options of the search.
    pub options: &'a Options,
    /// The regression corpus, replayed first.
    pub corpus: &'a [Entry],
}

impl Campaign<'_> {
    /// The setup of the executions that draw this combination.
    pub(crate) fn setup_of(&self, combination: Combination) -> Result<Setup, SetupError> {
        self.options.varied.setup(self.target, self.setup, combination)
    }

    /// Opens a world for this combination.
    pub(crate) fn open(&self, combination: Combination) -> Result<Box<dyn Run>, SetupError> {
        let run = open(self.target, &self.setup_of(combination)?)?;
        Ok(if self.target.has_atomic_steps { Box::new(AtomicSteps { run }) } else { run })
    }

    /// Whether failures count as they arrive, instead of in task order. Tasks of a slow target take long, so
    /// its campaign waits for earlier tasks only if it has a limit. Then the result must be the same with
    /// any number of workers.
    pub fn counts_on_arrival(&self) -> bool {
        self.target.capabilities().is_slow && !self.has_limit()
    }

    /// Whether it ends after a number of steps or executions, and not only by the clock.
    pub(crate) fn has_limit(&self) -> bool {
        self.options.stop_after_executions.or(self.options.stop_after_steps).is_some()
    }

    /// The execution that reached the goal, or that came furthest in the scenario. If no stage has matched,
    /// that is the empty one.
    pub fn furthest(&self, summary: &Summary) -> Option<KeptExecution> {
        let empty = KeptExecution {
            seed: mix(self.options.seed),
            combination: Combination::default(),
            choices: Vec::new(),
        };
        let of_scenario = self.target.watched().map(|_| summary.staged.furthest.clone().unwrap_or(empty));
        of_scenario.or_else(|| summary.witness.clone())
    }

    /// The facet whose codes are the heights of a scenario, and how many stages it has, if the campaign has
    /// a scenario.
    pub(crate) fn stages(&self) -> Option<(FacetId, usize)> {
        let stages = self.target.watched()?.stages();
        let lens = self.setup.lenses.iter().position(|lens| lens == GOALS)?;
        Some(((lens as u8, Key::QUANTITY), stages))
    }

    /// The entries of the regression corpus that record this failure, and belong to no bug. Without a
    /// rule, similarity decides what they make known.
    fn without_rule(&self, violation: &Violation) -> impl Iterator<Item = &Entry> {
        let has_rule = |entry: &Entry| self.options.bugs.iter().any(|bug| bug.entries.contains(&entry.name));
        self.corpus.iter().filter(move |entry| entry.records(violation) && !has_rule(entry))
    }

    /// Whether an entry without a rule records this failure.
    pub(crate) fn knows(&self, violation: &Violation) -> bool {
        self.without_rule(violation).next().is_some()
    }

    /// Whether only a job can tell if the failure is new. A bug may excuse even a property that its rules
    /// lack, if the same steps break one of theirs first.
    pub(crate) fn may_know(&self, found: &Found) -> bool {
        self.knows(&found.violation) || (self.has_excuses() && found.can_be_minimized())
    }

    /// Whether there are open bugs or a base build.
    pub(crate) fn has_excuses(&self) -> bool {
        !self.options.bugs.is_empty() || self.options.has_base
    }

    /// The failure as far as it is known without a job, which may be impossible or too late.
    pub fn unexamined(&self, found: &Found) -> Failure {
        // No experiment can run on a failure that ends its process, so one of the bug's own must be like it.
        let is_own = |bug: &Bug| {
            Source::of(&found.violation) != Some(Source::Process)
                || self.corpus.iter().any(|it| bug.entries.contains(&it.name) && it.records(&found.violation))
        };
        let covers =
            |bug: &&Bug| !found.lacks_need && bug.covering(&found.violation).next().is_some() && is_own(bug);
        let excuse = self
            .options
            .bugs
            .iter()
            .find(covers)
            .map_or(Excuse::None, |it| Excuse::Untested(it.name.clone()));
        let known = excuse != Excuse::None || self.knows(&found.violation);
        Failure { known, excuse, ..found.as_found() }.compared(found.base.clone())
    }

    /// Whether finds get digests.
    pub(crate) fn has_digests(&self) -> bool {
        self.options.records_behavior && self.target.capabilities().replays_exactly
    }

    /// How many of the first executions that reach a point are finds.
    pub(crate) fn finds_per_point(&self) -> u64 {
        if self.has_digests() { FINDS_PER_POINT.into() } else { 1 }
    }

    /// Whether failures with one fingerprint can count as several. That takes minimal schedules.
    pub(crate) fn tells_bugs_apart(&self) -> bool {
        self.options.minimize != Budget::NONE
    }

    /// Whether the regression corpus has an entry with this failure's fingerprint, and a similar profile if
    /// it has one, or else faults like its `needs`. This executes the entries, so only a worker may call it.
    pub(crate) fn has_kept(&self, failure: &Failure, needs: Option<&Faults>) -> bool {
        let profile = failure.profile.as_ref().filter(|_| self.tells_bugs_apart());
        if profile.is_none() && needs.is_none() {
            return self.knows(&failure.violation);
        }
        let is_alike = |entry: &Entry| {
            let Ok(mut run) = entry.target.as_ref().unwrap_or(self.target).open(&entry.setup) else {
                return false;
            };
            let choices = &entry.schedule.choices;
            Profile::of_stored(&mut *run, entry.seed, failure.fingerprint, choices).iter().any(|kept| {
                // Either may have a fault that only helps its timing.
                let has_like_faults =
                    |it: &Faults| it.is_subset(kept.faults()) || it.is_superset(kept.faults());
                profile.map_or_else(|| needs.is_some_and(has_like_faults), |profile| kept.is_like(profile))
            })
        };
        self.without_rule(&failure.violation).any(|entry| entry.schedule.tail.is_some() || is_alike(entry))
    }

    /// Whether `--until` lets the failure end the campaign.
    pub(crate) fn waits_for(&self, found: &Found) -> bool {
        let names = FailureNames {
            checker: found.violation.checker,
            property: &found.violation.property,
            fingerprint: &found.fingerprint.to_string(),
        };
        self.options.until.is_empty() || self.options.until.iter().any(|name| names.has(name))
    }

    /// Whether the search may continue after this failure, and so competes with its minimization for time.
    pub fn continues_after(&self, found: &Found) -> bool {
        // A failure that an open bug excuses is not minimized.
        self.options.stop_after_failures != 1 || !self.waits_for(found) || self.knows(&found.violation)
    }

    /// Whether minimizing the failure may be cut short for the search. An entry without a rule can only be
    /// compared with a minimal schedule.
    pub fn may_cut_minimizing(&self, found: &Found) -> bool {
        self.continues_after(found) && !(self.tells_bugs_apart() && self.knows(&found.violation))
    }

    fn is_presumed_known(&self, found: &Found) -> bool {
        !found.can_be_minimized() && self.unexamined(found).known
    }

    /// Whether the failure ends the campaign, as far as that is known before minimizing.
    pub(crate) fn ends_with(&self, found: &Found) -> bool {
        !self.may_know(found) && self.waits_for(found) && !self.is_presumed_known(found)
    }
}

/// The progress of a task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Progress {
    /// Executions so far.
    pub executions: u64,
    /// Executed steps so far.
    pub steps: u64,
    /// New cells so far.
    pub new_cells: u64,
}

impl Progress {
    pub(crate) fn count(&mut self, observed: &Observed) {
        self.executions += 1;
        self.steps += u64::from(observed.execution.steps());
        self.new_cells += observed.new_points.len() as u64;
    }
}

/// How hard the base build looks for a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// It runs the schedule once.
    Replay,
    /// It also searches nearby, because the schedule may have drifted between the builds.
    Repair,
}

/// Watches a job.
pub trait Observer {
    /// Called after each execution of a task; returns true to stop it.
    fn progress(&mut self, progress: &Progress) -> bool;
    /// Called for a failure that is new to this task, or worth minimizing again. Save it here.
    fn failed(&mut self, _found: &Found) {}
    /// Lenses that look at every execution without guiding the search.
    fn measures(&self) -> &[String] {
        &[]
    }
    /// Called after each execution with the keys of [those lenses](Self::measures), numbered from 0.
    fn measured(&mut self, _keys: &[Key]) {}
    /// Called after each execution of the search, before [`progress`](Self::progress). `whole` copies it from
    /// the start, and `origin` counts its first choices, which an earlier execution had too.
    fn executed(&mut self, _whole: &dyn Fn() -> KeptExecution, _origin: usize) {}
    /// Whether the last execution was cut short. If so, it does not count, and the task stops.
    fn has_cut(&self) -> bool {
        false
    }
    /// Called after each execution of minimizing; returns true to stop it. The best schedule so far is kept.
    fn minimizing(&mut self, _attempts: &Attempts<'_>) -> bool {
        false
    }
    /// Runs the shortest schedule of a failure on the base build, if there is one.
    fn on_base(&mut self, _failure: &Failure, _effort: Effort) -> Option<OnBase> {
        None
    }
}

/// No observer: only its budgets and failures stop the campaign.
impl Observer for () {
    fn progress(&mut self, _progress: &Progress) -> bool {
        false
    }
}

/// How a campaign ended.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The counts.
    pub summary: Summary,
    /// Failures, in the order in which they were found.
    pub failures: Vec<Failure>,
    /// Whether it was stopped before its end.
    pub interrupted: bool,
}
