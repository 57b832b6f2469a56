//! The options of a campaign. With the feature `clap`, each is also a flag of `fuzz`, and so a key of
//! `misrule.toml`. A field's comment is then its help.

pub(crate) mod failure_names;
pub mod vary;

use misrule_files::counterexample::Counterexample;
use misrule_files::described::Tie;
use misrule_files::spec::{Given, Spec};
use misrule_host::session::Session;
use misrule_search::{Conformance, RecoveryWhen, SnapshotUse};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;
#[cfg(feature = "clap")]
use {
    clap::ArgGroup,
    clap::builder::{BoolValueParser, PossibleValuesParser, RangedU64ValueParser, TypedValueParser},
    misrule_host::numbers,
};

/// The options of the campaign, in its run directory.
pub const CAMPAIGN: &str = "campaign.toml";

const FAULTS: &str = "default";
const STOP_AFTER: usize = 1;

/// The options of a campaign. `None` stands for the default of the target or the strategy;
/// [`Plan`](crate::Plan) fills those in.
///
/// Workers and other machines get the options that are serialized. The others belong to one process.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "clap", derive(clap::Args))]
#[cfg_attr(feature = "clap", command(group(ArgGroup::new("served").args(["web", "metrics"]).multiple(true))))]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub struct Options {
    /// Search strategy; `misrule list` describes the usual ones, and `list --json` all [default: mixed]
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME", help_heading = "Search"))]
    pub strategy: Option<String>,
    /// Lenses that guide the search, e.g. `pairs,shape`; `none` for none [default: depends on the strategy]
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAMES", help_heading = "Search"))]
    pub lens: Option<String>,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`; `misrule list TARGET` shows all
    #[cfg_attr(feature = "clap", arg(long, value_name = "WORDS", help_heading = "Target"))]
    pub contract: Option<String>,
    /// Faults to inject: none, light, default, heavy, swarm, weights like `drop=0,crash=80`, or a file
    #[cfg_attr(feature = "clap", arg(long, value_name = "PROFILE", help_heading = "Target"))]
    #[cfg_attr(feature = "clap", arg(default_value = FAULTS))]
    pub faults: String,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[cfg_attr(feature = "clap", arg(long, value_name = "KEY=VALUE", help_heading = "Target"))]
    #[cfg_attr(feature = "clap", arg(value_parser = numbers::setting))]
    pub set: Vec<(String, String)>,
    // A plan has only the last form.
    /// Let each execution draw settings: `all`, names like `nodes,contract`, or values like `nodes=3/5`; can
    /// be repeated
    #[cfg_attr(feature = "clap", arg(long, value_name = "WHAT", help_heading = "Target"))]
    pub vary: Vec<String>,
    /// Random seed: a number or a commit hash [default: random, printed]
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Search", value_parser = numbers::seed))]
    pub seed: Option<u64>,
    /// Stop after N executions, e.g. 1000000, 1e6 or 1M
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Budget"))]
    #[cfg_attr(feature = "clap", arg(value_parser = numbers::some_count))]
    pub executions: Option<u64>,
    /// Start no further execution after N steps in total
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Budget"))]
    #[cfg_attr(feature = "clap", arg(value_parser = numbers::some_count))]
    pub steps: Option<u64>,
    /// Stop after TIME, e.g. 30s, 5m, 1h30m or 7d
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Budget", value_parser = numbers::some_time))]
    pub time: Option<Duration>,
    /// Longest execution in steps [default: set by the target, mostly 30,000]
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Budget"))]
    #[cfg_attr(feature = "clap", arg(value_parser = numbers::length))]
    pub steps_max: Option<u32>,
    /// Stop after N new failures (0: keep going)
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Budget"))]
    #[cfg_attr(feature = "clap", arg(default_value_t = STOP_AFTER, value_parser = numbers::amount::<usize>))]
    pub stop_after: usize,
    /// Stop only for this property (see `list TARGET`), checker, ID, or the goal of --goal; can be repeated
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME", help_heading = "Budget"))]
    pub until: Vec<String>,
    /// Concentrate on this goal or scenario, and save a minimized schedule that reaches it. Exits with 2 if
    /// none does. Without a budget, a scenario runs for a minute, or for ten on processes
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME", help_heading = "Search"))]
    pub goal: Option<String>,
    /// Steer toward the states of this counterexample, from `model check`, TLC, or in ITF. Exits with 2
    /// unless its violation is reproduced
    #[cfg_attr(feature = "clap", arg(long, value_name = "FILE", help_heading = "Search"))]
    #[cfg_attr(feature = "clap", arg(conflicts_with = "goal"))]
    pub follow: Option<String>,
    // A plan has them among its lenses, unless it follows a counterexample.
    /// Guide the search by this operator of --spec: the lens `NAME@spec`. `view` is the configuration's VIEW,
    /// and `action` a step's action. With --follow, compare only this variable, operator or field; can be
    /// repeated
    #[cfg_attr(feature = "clap", arg(long = "view", value_name = "NAME", help_heading = "Specification"))]
    pub views: Vec<String>,
    /// Pass even if a PROPERTY of --spec has a liveness part, which misrule cannot check in an execution
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Specification"))]
    pub skip_liveness: bool,
    /// Whether failures are minimized. The flag says the opposite.
    #[cfg_attr(feature = "clap", arg(long = "no-minimize", help_heading = "Search"))]
    #[cfg_attr(feature = "clap", arg(help = "Do not minimize failures"))]
    #[cfg_attr(feature = "clap", arg(value_parser = BoolValueParser::new().map(|is_given| !is_given)))]
    pub minimize: bool,
    /// Do not minimize failures, and write no report or page for them
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Search"))]
    pub no_explain: bool,
    /// When to compare the implementation with the model and with --spec [default: always; sampled with
    /// --spec, --until, --goal or --follow]
    #[cfg_attr(feature = "clap", arg(long, value_name = "WHEN", help_heading = "Specification"))]
    #[cfg_attr(feature = "clap", arg(value_parser = one_of(&Conformance::ALL), ignore_case = true))]
    pub conformance: Option<Conformance>,
    /// When to end an execution with a liveness phase, in which faults stop and the nodes must make progress;
    /// for servers, `sampled` means `always`
    #[cfg_attr(feature = "clap", arg(long = "liveness", value_name = "WHEN", help_heading = "Search"))]
    #[cfg_attr(feature = "clap", arg(default_value = "sampled"))]
    #[cfg_attr(feature = "clap", arg(value_parser = one_of(&RecoveryWhen::ALL), ignore_case = true))]
    pub recovery: RecoveryWhen,
    /// Whether the search returns to a state by a snapshot or by a replay; `compare` does both. Results stay
    /// the same
    #[cfg_attr(feature = "clap", arg(long, value_name = "USE", help_heading = "Workers"))]
    #[cfg_attr(feature = "clap", arg(default_value = "on"))]
    #[cfg_attr(feature = "clap", arg(value_parser = one_of(&SnapshotUse::ALL), ignore_case = true))]
    pub snapshots: SnapshotUse,
    /// Pass although this obligation is not met, e.g. `request:cas`; an inconclusive campaign names it. Can
    /// be repeated
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME", help_heading = "Output"))]
    #[serde(skip)]
    pub waive: Vec<String>,
    /// Exit with 2 instead of 0 also if the campaign missed what you did not ask for, e.g. a goal of the
    /// model
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Output"))]
    pub strict: bool,
    /// Exit with 1 only for new failures, not for those that the corpus records
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Output"))]
    #[serde(skip)]
    pub allow_known: bool,
    /// Exit with 1 only for failures that the base build lacks. BASE is its executable or, for servers and
    /// Maelstrom programs, its project directory. Implies --allow-known
    #[cfg_attr(feature = "clap", arg(long, value_name = "BASE", help_heading = "Output"))]
    pub against: Option<String>,
    /// At the end, delete all but the newest N runs of this campaign in runs/TARGET. A run keeps its reports
    /// if it has a file of yours, or a failure that no known bug excuses and no later run repeats exactly
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Output"))]
    #[cfg_attr(feature = "clap", arg(value_parser = RangedU64ValueParser::<usize>::from(1..)))]
    #[serde(skip)]
    pub keep_runs: Option<usize>,
    /// Worker processes and their limits.
    #[cfg_attr(feature = "clap", command(flatten))]
    #[serde(skip)]
    pub limits: Limits,
    /// Number of tasks that can run in parallel, which limits the useful workers. Changing it changes the
    /// results
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Workers"))]
    #[cfg_attr(feature = "clap", arg(default_value_t = misrule_search::Options::SHARDS))]
    #[cfg_attr(feature = "clap", arg(value_parser = clap::value_parser!(u32).range(1..=4096)))]
    pub shards: u32,
    /// Coverage corpus: start from the schedules in DIR, and add those that reach new coverage. Any build may
    /// have written them
    #[cfg_attr(feature = "clap", arg(long, value_name = "DIR", help_heading = "Search"))]
    #[serde(skip)]
    pub corpus: Option<PathBuf>,
    // It may hold a password.
    /// Join the campaign at a Redis server: `redis://HOST/NAME`
    #[cfg_attr(feature = "clap", arg(long, value_name = "URL", help_heading = "Workers"))]
    #[serde(skip)]
    pub join: Option<String>,
    /// Serve the campaign's page while it runs; without an address, at a free port of this machine
    #[cfg_attr(feature = "clap", arg(long, value_name = "ADDRESS", help_heading = "Output"))]
    #[cfg_attr(feature = "clap", arg(num_args = 0..=1, require_equals = true))]
    #[cfg_attr(feature = "clap", arg(default_missing_value = "127.0.0.1:0"))]
    #[serde(skip)]
    pub web: Option<String>,
    /// Serve metrics for Prometheus, e.g. at 127.0.0.1:9184
    #[cfg_attr(feature = "clap", arg(long, value_name = "ADDRESS", help_heading = "Output"))]
    #[serde(skip)]
    pub metrics: Option<String>,
    /// Let other machines read what --web and --metrics serve
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Output", requires = "served"))]
    #[serde(skip)]
    pub public: bool,
    /// Show no progress
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Output"))]
    #[serde(skip)]
    pub quiet: bool,

    /// The TLA+ specification that follows executions.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub spec: Given,
    /// The text of the counterexample to follow. The supervisor reads the file; workers and other machines
    /// get this copy.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub follow_text: Option<Counterexample>,
    /// Such a copy of the specification.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub spec_text: Option<Spec>,
    /// Such a copy of the stages, if the goal is a scenario.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub stages: Option<Vec<String>>,
    /// The run directory.
    #[cfg_attr(feature = "clap", arg(skip))]
    #[serde(skip)]
    pub start: Start,
    /// Who reads the result.
    #[cfg_attr(feature = "clap", arg(skip))]
    #[serde(skip)]
    pub audience: Audience,
    /// The campaign of `misrule.toml` that these options come from.
    #[cfg_attr(feature = "clap", arg(skip))]
    #[serde(skip)]
    pub named: Option<Named>,
}

/// Parses one of these words.
#[cfg(feature = "clap")]
fn one_of<T: Copy + Default + Send + Sync>(
    all: &'static [(T, &'static str)],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(all.iter().map(|(_, word)| *word)).map(|given| {
        all.iter().find(|(_, word)| word.eq_ignore_ascii_case(&given)).map_or_default(|(value, _)| *value)
    })
}

/// A campaign of `misrule.toml`.
#[derive(Clone, Debug)]
pub struct Named {
    /// Its name, and the settings that the command line overrides.
    pub tie: Tie,
    /// The directory of that file.
    pub project: PathBuf,
}

/// How many workers there are, and what each may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "clap", derive(clap::Args))]
pub struct Limits {
    // `corpus_tests` is a test harness, so it also takes libtest's name for this flag.
    /// Worker processes; 0 runs everything in this process, for debuggers [default: one for each core]
    #[cfg_attr(feature = "clap", arg(long, value_name = "N", help_heading = "Workers"))]
    #[cfg_attr(feature = "clap", arg(alias = "test-threads", value_parser = numbers::amount::<usize>))]
    pub workers: Option<usize>,
    /// Memory limit of a worker, e.g. 512M or 4G; a bare number is MiB
    #[cfg_attr(feature = "clap", arg(long, value_name = "SIZE", help_heading = "Workers"))]
    #[cfg_attr(feature = "clap", arg(default_value_t = Limits::default().memory))]
    #[cfg_attr(feature = "clap", arg(value_parser = numbers::memory))]
    pub memory: u64,
    /// Report a hang if a worker shows no progress for TIME
    #[cfg_attr(feature = "clap", arg(long, value_name = "TIME", help_heading = "Workers"))]
    #[cfg_attr(feature = "clap", arg(default_value = "20s", value_parser = numbers::patience))]
    pub hang_after: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { workers: None, memory: 4096, hang_after: Duration::from_secs(20) }
    }
}

impl Limits {
    /// How many workers to start. A test has no program to start.
    pub(crate) fn workers(self, session: &Session<'_>) -> usize {
        let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        session.program.as_ref().map_or(0, |_| self.workers.unwrap_or_else(cores))
    }
}

/// Where a campaign keeps its files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Start {
    /// In a new directory below `runs/`.
    #[default]
    New,
    /// In this new directory.
    Out(PathBuf),
    /// In the directory of the campaign that it resumes.
    Resume(PathBuf),
}

/// Who reads the result of a campaign.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Audience {
    /// A person: options and failures are printed as they come.
    #[default]
    Terminal,
    /// A program: standard output is left to the caller.
    Json,
    /// A test: as for a program, and reports name no commands, since there may be no binary to run them.
    Test,
}

/// Whether a campaign searches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Search,
    /// It only saves the failures that the server has.
    Pull,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            seed: None,
            shards: misrule_search::Options::SHARDS,
            strategy: None,
            lens: None,
            contract: None,
            faults: FAULTS.to_owned(),
            set: Vec::new(),
            vary: Vec::new(),
            steps_max: None,
            conformance: None,
            recovery: RecoveryWhen::default(),
            snapshots: SnapshotUse::default(),
            until: Vec::new(),
            goal: None,
            stages: None,
            follow: None,
            follow_text: None,
            against: None,
            keep_runs: None,
            minimize: true,
            no_explain: false,
            spec: Given::default(),
            spec_text: None,
            views: Vec::new(),
            stop_after: STOP_AFTER,
            executions: None,
            steps: None,
            time: None,
            waive: Vec::new(),
            strict: false,
            allow_known: false,
            skip_liveness: false,
            limits: Limits::default(),
            start: Start::New,
            corpus: None,
            join: None,
            web: None,
            metrics: None,
            public: false,
            audience: Audience::Terminal,
            quiet: false,
            named: None,
        }
    }
}

impl Options {
    /// The directory with the campaign's scripts and its `corpus/`.
    pub(crate) fn project(&self) -> &Path {
        self.named.as_ref().map_or(Path::new(""), |named| &named.project)
    }

    /// Whether only new failures fail the campaign.
    pub fn allows_known(&self) -> bool {
        self.allow_known || self.against.is_some()
    }

    /// Whether steps, executions or time are limited.
    pub fn has_budget(&self) -> bool {
        self.steps.is_some() || self.executions.is_some() || self.time.is_some()
    }

    /// Whether reaching the goal ends the campaign: `until` names it, or nothing but a failure would.
    pub(crate) fn stops_at_goal(&self) -> bool {
        let is_open_ended = !self.has_budget() && self.until.is_empty() && self.stop_after > 0;
        self.goal.as_ref().is_some_and(|goal| is_open_ended || self.until.contains(goal))
    }

    /// The options that results depend on, as keys and values of `campaign.toml`.
    pub(crate) fn search_keys(&self) -> Vec<(&'static str, Value)> {
        let set: Vec<String> = self.set.iter().map(|(name, value)| format!("{name}={value}")).collect();
        vec![
            ("seed", self.seed.into()),
            ("shards", self.shards.into()),
            ("spec", self.spec.module.clone().into()),
            ("spec-config", self.spec.config.clone().into()),
            ("spec-only", self.spec.only.then_some(true).into()),
            ("skip-liveness", self.skip_liveness.then_some(true).into()),
            ("strategy", self.strategy.clone().into()),
            ("lens", self.lens.clone().into()),
            ("contract", self.contract.clone().into()),
            ("faults", self.faults.as_str().into()),
            ("set", set.into()),
            ("vary", (!self.vary.is_empty()).then(|| self.vary.clone()).into()),
            ("steps-max", self.steps_max.into()),
            ("conformance", self.conformance.map(Conformance::word).into()),
            ("liveness", self.recovery.word().into()),
            ("until", self.until.clone().into()),
            ("goal", self.goal.clone().filter(|_| self.follow.is_none()).into()),
            ("follow", self.follow.clone().into()),
            ("view", (!self.views.is_empty()).then(|| self.views.clone()).into()),
            ("against", self.against.clone().into()),
            ("no-minimize", (!self.minimize).into()),
            ("no-explain", self.no_explain.then_some(true).into()),
        ]
    }

    /// The options that `--resume` may change, in the same form; null where one is not set.
    pub(crate) fn budget_keys(&self) -> Vec<(&'static str, Value)> {
        let text = |time: Duration| format!("{}ms", time.as_millis());
        vec![
            ("stop-after", self.stop_after.into()),
            ("executions", self.executions.into()),
            ("steps", self.steps.into()),
            ("memory", self.limits.memory.into()),
            ("time", self.time.map(text).into()),
            ("corpus", self.corpus.as_ref().map(|path| path.to_string_lossy().into_owned()).into()),
            ("waive", (!self.waive.is_empty()).then(|| self.waive.clone()).into()),
            ("allow-known", self.allow_known.then_some(true).into()),
            ("strict", self.strict.then_some(true).into()),
            ("hang-after", text(self.limits.hang_after).into()),
        ]
    }
}
