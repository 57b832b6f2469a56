//! `fuzz`: a campaign.

mod behavior;
mod counts;
mod junit;
mod summary;
mod varied;

use super::flags::{BUDGET, OUTPUT, SEARCH, SPECIFICATION, TARGET, WORKERS};
use super::{SpecFlags, write_json};
use crate::exit::Error;
use crate::numbers;
use crate::session::Session;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args};
use misrule_campaign::{Audience, Finished, Limits, Named, Options, Start};
use misrule_host::files::Report;
use misrule_search::{COMMON_SIGNALS, Conformance, RecoveryWhen, SIGNALS, SnapshotUse, StrategyEntry};
use serde_json::Value;
use std::path::PathBuf;
use std::time::Duration;

const STRATEGY_HELP: &str = "Search strategy; `misrule list` describes them [default: mixed]";
const LENS_HELP: &str = "Lenses that guide the search, e.g. `pairs,shape`; `none` for none \
    [default: depends on the strategy]";

/// Searches schedules for one that breaks the target, and minimizes what it finds
///
/// First replays the schedules in corpus/TARGET: one whose verdict differs from its header is a failure, and
/// failures recorded there are marked as known. Only `regress` reports schedules that have drifted.
/// Without a budget the campaign runs until a failure or Ctrl-C.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
#[command(group(ArgGroup::new("served").args(["web", "metrics"]).multiple(true)))]
// Each flag needs a heading. `help::COMMON_OF_FUZZ` names those that `-h` shows.
#[command(after_long_help = "Examples:\n  misrule fuzz omnipaxos\n  \
    misrule fuzz omnipaxos --contract fifo --set trim=off --time 10m --stop-after 0\n  \
    misrule fuzz broadcast --set node=\"python3 broadcast.py\" --set nodes=5\n  \
    misrule fuzz two-phase-commit --strategy random --seed $(git rev-parse HEAD) --steps 1e8 --json\n  \
    misrule fuzz two-phase-commit --spec TwoPhaseCommitMap.tla --view Progress\n  \
    misrule fuzz raft --vary all --corpus coverage-corpus/raft --time 8h --stop-after 0\n  \
    misrule fuzz --resume runs/omnipaxos/latest --time 16h\n  \
    misrule fuzz raft --time 60s --corpus coverage-corpus/raft --against ../base/misrule\n  \
    misrule fuzz nightly --time 1h\n\n\
    Named campaigns are tables in misrule.toml, beside corpus/. Keys are the \
    flags; the command line wins:\n  \
    [nightly]\n  target = \"omnipaxos\"\n  time = \"8h\"\n  \
    set = [\"trim=off\", \"nodes=5\"]")]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml; optional if only one target is registered
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    #[arg(long, value_name = "NAME", help_heading = SEARCH)]
    #[arg(help = STRATEGY_HELP, long_help = with_rare(STRATEGY_HELP, &rare_strategies()))]
    strategy: Option<String>,
    #[arg(long, value_name = "NAMES", help_heading = SEARCH)]
    #[arg(help = LENS_HELP, long_help = with_rare(LENS_HELP, &rare_lenses()))]
    lens: Option<String>,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`; `misrule list TARGET` shows all
    #[arg(long, value_name = "WORDS", help_heading = TARGET)]
    contract: Option<String>,
    /// Faults to inject: none, light, default, heavy, swarm, weights like `drop=0,crash=80`, or a file
    #[arg(long, value_name = "PROFILE", default_value = "default", help_heading = TARGET)]
    faults: String,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting, help_heading = TARGET)]
    set: Vec<(String, String)>,
    /// Let each execution draw settings: `all`, names like `nodes,contract`, or values like `nodes=3/5`; can
    /// be repeated
    #[arg(long, value_name = "WHAT", help_heading = TARGET)]
    vary: Vec<String>,
    /// Random seed: a number or a commit hash [default: random, printed]
    #[arg(long, value_parser = numbers::seed, help_heading = SEARCH)]
    seed: Option<u64>,
    /// Stop after N executions, e.g. 1000000, 1e6 or 1M
    #[arg(long, value_name = "N", value_parser = numbers::some_count, help_heading = BUDGET)]
    executions: Option<u64>,
    /// Start no further execution after N steps in total
    #[arg(long, value_name = "N", value_parser = numbers::some_count, help_heading = BUDGET)]
    steps: Option<u64>,
    /// Stop after TIME, e.g. 30s, 5m, 1h30m or 7d
    #[arg(long, value_parser = numbers::some_time, help_heading = BUDGET)]
    time: Option<Duration>,
    /// Longest execution in steps [default: set by the target, mostly 30,000]
    #[arg(long, value_name = "N", value_parser = numbers::length, help_heading = BUDGET)]
    steps_max: Option<u32>,
    /// Stop after N new failures (0: keep going)
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = numbers::amount::<usize>)]
    #[arg(help_heading = BUDGET)]
    stop_after: usize,
    /// Stop only for this property (see `list TARGET`), checker, ID, or the goal of --goal; can be repeated
    #[arg(long, value_name = "NAME", help_heading = BUDGET)]
    until: Vec<String>,
    /// Concentrate on this goal or scenario, and save a minimized schedule that reaches it. Exits with 2 if
    /// none does. Without a budget, a scenario runs for a minute, or for ten on processes
    #[arg(long, value_name = "NAME", help_heading = SEARCH)]
    goal: Option<String>,
    /// Steer toward the states of this counterexample, from `model check`, TLC, or in ITF. Exits with 2
    /// unless its violation is reproduced
    #[arg(long, value_name = "FILE", conflicts_with = "goal", help_heading = SEARCH)]
    follow: Option<String>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Guide the search by this operator of --spec: the lens `NAME@spec`. `view` is the configuration's VIEW,
    /// and `action` a step's action. With --follow, compare only this variable, operator or field; can be
    /// repeated
    #[arg(long, value_name = "NAME", help_heading = SPECIFICATION)]
    view: Vec<String>,
    /// Pass even if a PROPERTY of --spec has a liveness part, which misrule cannot check in an execution
    #[arg(long, help_heading = SPECIFICATION)]
    skip_liveness: bool,
    /// Do not minimize failures
    #[arg(long, help_heading = SEARCH)]
    no_minimize: bool,
    /// Do not minimize failures, and write no report or page for them
    #[arg(long, help_heading = SEARCH)]
    no_explain: bool,
    /// When to compare the implementation with the model and with --spec [default: always; sampled with
    /// --spec, --until, --goal or --follow]
    #[arg(long, value_name = "WHEN", value_parser = one_of(&Conformance::ALL), ignore_case = true)]
    #[arg(help_heading = SPECIFICATION)]
    conformance: Option<Conformance>,
    /// When to end an execution with a liveness phase, in which faults stop and the nodes must make progress;
    /// for servers, `sampled` means `always`
    #[arg(long, value_name = "WHEN", default_value = "sampled")]
    #[arg(value_parser = one_of(&RecoveryWhen::ALL), ignore_case = true)]
    #[arg(help_heading = SEARCH)]
    liveness: RecoveryWhen,
    /// Whether the search returns to a state by a snapshot or by a replay; `compare` does both. Results stay
    /// the same
    #[arg(long, value_name = "USE", default_value = "on")]
    #[arg(value_parser = one_of(&SnapshotUse::ALL), ignore_case = true)]
    #[arg(help_heading = WORKERS)]
    snapshots: SnapshotUse,
    /// Exit with 2 instead of 0 if the campaign missed something, e.g. a goal, or a fault that you asked for
    #[arg(long, help_heading = OUTPUT)]
    strict: bool,
    /// Exit with 1 only for new failures, not for those that the corpus records
    #[arg(long, help_heading = OUTPUT)]
    allow_known: bool,
    /// Exit with 1 only for failures that the base build lacks. BASE is its executable or, for servers and
    /// Maelstrom programs, its project directory. Implies --allow-known
    #[arg(long, value_name = "BASE", help_heading = OUTPUT)]
    against: Option<String>,
    /// Also write the bugs and failures to FILE, as JUnit XML for CI systems
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    junit: Option<PathBuf>,
    /// At the end, delete all but the newest N runs of this campaign in runs/TARGET. A run keeps its reports
    /// if no later one has its new failures
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..), help_heading = OUTPUT)]
    keep_runs: Option<u32>,
    #[command(flatten)]
    workers: WorkerFlags,
    /// Number of tasks that can run in parallel, which limits the useful workers. Changing it changes the
    /// results
    #[arg(long, value_name = "N", default_value_t = Options::default().shards)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=4096))]
    #[arg(help_heading = WORKERS)]
    shards: u32,
    /// Coverage corpus: start from the schedules in DIR, and add those that reach new coverage. Any build may
    /// have written them
    #[arg(long, value_name = "DIR", help_heading = SEARCH)]
    corpus: Option<PathBuf>,
    /// New directory for the results [default: runs/TARGET/UTC-ID]
    #[arg(long, value_name = "DIR", help_heading = OUTPUT)]
    out: Option<PathBuf>,
    /// Resume the campaign in DIR. Only budgets, workers, --snapshots and --corpus may change
    #[arg(long, value_name = "DIR", conflicts_with = "out", help_heading = OUTPUT)]
    resume: Option<PathBuf>,
    /// Join the campaign at a Redis server: `redis://HOST/NAME`
    #[arg(long, value_name = "URL", help_heading = WORKERS)]
    join: Option<String>,
    /// Serve the campaign's page while it runs; without an address, at a free port of this machine
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1)]
    #[arg(require_equals = true, default_missing_value = "127.0.0.1:0")]
    #[arg(help_heading = OUTPUT)]
    web: Option<String>,
    /// Serve metrics for Prometheus, e.g. at 127.0.0.1:9184
    #[arg(long, value_name = "ADDRESS", help_heading = OUTPUT)]
    metrics: Option<String>,
    /// Let other machines read what --web and --metrics serve
    #[arg(long, requires = "served", help_heading = OUTPUT)]
    public: bool,
    /// Print one JSON object
    ///
    /// `coverage` has samples of executions, steps, seconds and coverage points. `mutators` has each one's
    /// `executions`, `steps`, `new_cells` and `failures`. `sometimes` counts executions per goal, `unreached`
    /// lists the goals that none reached, and `goal` is the result of --goal. `undecided` has the checkers
    /// that gave up, and in how many executions. `recovery` counts liveness phases by outcome; their `steps`
    /// are outside the budget.
    ///
    /// `scenario` has its `stages`, how many have `matched`, the first `missing` one, what happened
    /// `instead`, the `executions` that matched all, the `path` and the `nodes` of its schedule, events that
    /// have `never_happened`, and the first stage of --follow that was `skipped`.
    ///
    /// `calls` counts requests: `answered` includes `failed`, and `ignored` responses came too late. Several
    /// branches may end a request that was asked before them, so more can end than were `asked`.
    /// For processes, `requests` says how many of each kind were `asked` and `succeeded`, and `real_time`
    /// whether nodes fell back to real time. `simulated` has their time in `ms`, `ms_after_fault` and
    /// `succeeded_after_fault`. `inexact` has the `name` of each reason why replays may differ, and its
    /// `executions`; one that meets a worse reason counts again.
    ///
    /// With --corpus, `corpus` says how many `seeds` were read, `replayed` and `repaired`, how many files
    /// were `added`, and why others are `unused`. Its `diff` says how many were `compared` with their
    /// digests. Each of its `changes` has a kind of `step`, `what` differs, the `schedules` that differ first
    /// there, and the `file` and step `number` of one. With --spec, `spec` has the `executions` and `steps`
    /// followed, `inconclusive` executions by reason, and `notes` on skipped parts. Both are null otherwise.
    ///
    /// With --follow, `follow` has the file's `path`, `property` and `steps`, the `views` that are compared,
    /// the names that were `renamed`, and `notes`.
    ///
    /// With --vary, `varied` has the `executions` and `steps` of each of its `values`, and how many `pairs`
    /// of values ran, out of `pairs_all`. A failure has its unusual values in `settings_drawn`, and those
    /// that it needs in `settings_needed`, which is null if the minimizer has not tried them all.
    ///
    /// `bugs` has the `name`, `since`, `link` and `count` of each bug in the regression corpus. Its `state`
    /// is `ongoing`, `changed` (it no longer fails as recorded), `fixed` or `back`. A failure has its `id`,
    /// the `bug` that excuses it, and in `unlike` how it differs from a bug with its property.
    /// `first_seen` is the day on which an earlier run first had it. With --against, `on_base` says whether
    /// the base build has it, and `base` what that build did. `seconds_minimizing` adds up the time of all
    /// workers, and `pruned` counts the runs that --keep-runs deleted.
    ///
    /// In a failure, `execution_found` and `steps_found` say when the campaign found it. `replays` counts its
    /// replays, and `replayed` those that failed alike. `class`, `explanation` and `shrunk` are the cause and
    /// other lines of the report: `late` is the overtaken message, and `steps` and `fields` are the relevant
    /// ones. The `message` of a refusal is a summary line, and then the explanation.
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
    /// Show no progress
    #[arg(long, help_heading = OUTPUT)]
    quiet: bool,
    /// Print all options as a campaign for misrule.toml, with the origin of each, and run nothing
    #[arg(long, help_heading = OUTPUT)]
    print_config: bool,
}

/// The flags for worker processes.
#[derive(Debug, Args)]
pub(crate) struct WorkerFlags {
    /// Worker processes; 0 runs everything in this process, for debuggers [default: one for each core]
    #[arg(long, alias = "test-threads", value_name = "N", value_parser = numbers::amount::<usize>)]
    #[arg(help_heading = WORKERS)]
    workers: Option<usize>,
    /// Memory limit of a worker, e.g. 512M or 4G; a bare number is MiB
    #[arg(long, value_name = "SIZE", default_value_t = Limits::default().memory)]
    #[arg(value_parser = numbers::memory)]
    #[arg(help_heading = WORKERS)]
    memory: u64,
    /// Report a hang if a worker shows no progress for TIME
    #[arg(long, value_name = "TIME", default_value = "20s", value_parser = numbers::patience)]
    #[arg(help_heading = WORKERS)]
    hang_after: Duration,
}

impl WorkerFlags {
    pub(crate) fn limits(&self) -> Limits {
        Limits { workers: self.workers, memory: self.memory, hang_after: self.hang_after }
    }
}

fn rare_strategies() -> Vec<&'static str> {
    StrategyEntry::all()
        .filter(|strategy| strategy.is_for_experiments)
        .map(|strategy| strategy.name)
        .collect()
}

fn rare_lenses() -> Vec<&'static str> {
    SIGNALS.iter().map(|(name, _)| *name).filter(|name| !COMMON_SIGNALS.contains(name)).collect()
}

/// A flag's help, with the values that `list` leaves out.
fn with_rare(help: &str, names: &[&str]) -> String {
    format!("{help}\n\nFor experiments, `misrule list --json` also describes {}.", names.join(", "))
}

/// Parses one of these words.
fn one_of<T: Copy + Default + Send + Sync>(
    all: &'static [(T, &'static str)],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(all.iter().map(|(_, word)| *word)).map(|given| {
        all.iter().find(|(_, word)| word.eq_ignore_ascii_case(&given)).map_or_default(|(value, _)| *value)
    })
}

impl Arguments {
    pub(super) fn options(&self) -> Options {
        Options {
            seed: self.seed,
            shards: self.shards,
            strategy: self.strategy.clone(),
            lens: self.lens.clone(),
            contract: self.contract.clone(),
            faults: self.faults.clone(),
            set: self.set.clone(),
            vary: self.vary.clone(),
            steps_max: self.steps_max,
            conformance: self.conformance,
            snapshots: self.snapshots,
            recovery: self.liveness,
            until: self.until.clone(),
            goal: self.goal.clone(),
            stages: None,
            follow: self.follow.clone(),
            follow_text: None,
            minimize: !self.no_minimize && !self.no_explain,
            no_explain: self.no_explain,
            spec: self.spec.given(),
            spec_text: None,
            views: self.view.clone(),
            stop_after: self.stop_after,
            executions: self.executions,
            steps: self.steps,
            time: self.time,
            strict: self.strict,
            allow_known: self.allow_known,
            against: self.against.clone(),
            keep_runs: self.keep_runs.map(|count| count as usize),
            skip_liveness: self.skip_liveness,
            limits: self.workers.limits(),
            start: self.resume.clone().map_or_else(|| start(self.out.clone()), Start::Resume),
            corpus: self.corpus.clone(),
            join: self.join.clone(),
            web: self.web.clone(),
            metrics: self.metrics.clone(),
            public: self.public,
            audience: audience(self.json),
            quiet: self.quiet,
            named: None,
        }
    }
}

pub(super) fn start(out: Option<PathBuf>) -> Start {
    out.map_or(Start::New, Start::Out)
}

pub(super) fn audience(json: bool) -> Audience {
    if json { Audience::Json } else { Audience::Terminal }
}

pub(super) fn run(
    arguments: &Arguments,
    session: &mut Session<'_>,
    named: Option<Named>,
) -> Result<u8, Error> {
    let target = session.target_or_only(arguments.target.as_deref())?;
    let junit_file = arguments.junit.as_deref().map(|file| Report::check(session, file)).transpose()?;
    let finished = misrule_campaign::run(session, target, &Options { named, ..arguments.options() })?;
    let code = print(session, &finished)?;
    if let Some(file) = junit_file {
        file.write(&junit::junit(&finished, &session.name))?;
    }
    Ok(code)
}

/// Prints the summary of a campaign, and returns its exit code.
pub(super) fn print(session: &mut Session<'_>, finished: &Finished<'_>) -> Result<u8, Error> {
    print_with(session, finished, [])
}

/// Like [`print()`], with more fields in the object of `--json`.
pub(super) fn print_with<const N: usize>(
    session: &mut Session<'_>,
    finished: &Finished<'_>,
    more: [(&str, Value); N],
) -> Result<u8, Error> {
    for problem in &finished.problems {
        session.warn(problem)?;
    }
    let summary = summary::CampaignSummary(finished);
    if finished.plan.options.audience == Audience::Json {
        let mut object = summary.as_json();
        for (name, value) in more {
            object[name] = value;
        }
        write_json(session, &object)?;
    } else {
        write!(session.out, "{}", summary.in_words(&session.name))?;
    }
    Ok(finished.error.as_ref().map_or(finished.verdict.word_and_code().1, Error::code))
}
