//! `fuzz`: a campaign.

mod plan;
mod store;
mod summary;
mod supervise;
mod view;
mod worker;
mod workers;

use super::write_json;
use crate::exit::{Error, FOUND, INTERRUPTED, OK, UNKNOWN};
use crate::failures::Saver;
use crate::folder::Folder;
use crate::interrupt;
use crate::numbers;
use crate::schedules::{self, Loaded};
use crate::session::Session;
use clap::{ArgGroup, Args};
use misrule_campaign::pool::{MEMORY_MIB, Pool};
use misrule_campaign::watch::{Server, read_status};
use misrule_search::{Campaign, Entry, Options, Outcome, RecoveryWhen, Tasks};
use misrule_world::{FaultProfile, mix};
use plan::Plan;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::time::Duration;
use store::Store;
use supervise::{Supervisor, Watched};
use view::View;
use workers::Workers;
pub(super) use workers::violation;

/// Searches schedules for one that breaks the target, and minimizes what it finds
///
/// First replays the schedules in corpus/TARGET: one that behaves differently from its header is a failure, and
/// failures recorded there are marked as known. Without a budget the campaign runs until a failure or Ctrl-C.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
#[command(group(ArgGroup::new("served").args(["web", "metrics"]).multiple(true)))]
#[command(after_help = "Examples:\n  misrule fuzz omnipaxos\n  \
                  misrule fuzz omnipaxos --contract fifo --set trim=off --time 10m --stop-after 0\n  \
                  misrule fuzz broadcast --set node=\"python3 broadcast.py\" --set nodes=5\n  \
                  misrule fuzz two-phase-commit --guidance random --seed $(git rev-parse HEAD) --steps 1e8 --json\n  \
                  misrule fuzz --resume runs/omnipaxos/latest --time 16h\n  \
                  misrule fuzz nightly --time 1h\n\n\
                  Named campaigns are tables in misrule.toml, beside corpus/. Keys are the flags; the command line wins:\n  \
                  [nightly]\n  target = \"omnipaxos\"\n  time = \"8h\"\n  set = [\"trim=off\", \"nodes=5\"]")]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml; optional if only one target is registered
    target: Option<String>,
    /// Search strategy; `misrule list` shows all [default: mixed]
    #[arg(long, value_name = "NAME")]
    guidance: Option<String>,
    /// Coverage signals, e.g. `pairs,trace`; `none` for none [default: depends on the strategy]
    #[arg(long, value_name = "NAMES")]
    lens: Option<String>,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`; `misrule list TARGET` shows all
    #[arg(long, value_name = "WORDS")]
    contract: Option<String>,
    /// Faults to inject: none, light, default, heavy, swarm, weights like `drop=0,crash=80`, or a file
    #[arg(long, value_name = "PROFILE", default_value = "default")]
    faults: String,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting)]
    set: Vec<(String, String)>,
    /// Random seed: a number or a commit hash [default: random, printed]
    #[arg(long, value_parser = numbers::seed)]
    seed: Option<u64>,
    /// Stop after N executions, e.g. 1000000, 1e6 or 1M
    #[arg(long, value_name = "N", value_parser = numbers::some_count)]
    executions: Option<u64>,
    /// Stop after N steps in total
    #[arg(long, value_name = "N", value_parser = numbers::some_count)]
    steps: Option<u64>,
    /// Stop after TIME, e.g. 500ms, 30s, 5m or 2h
    #[arg(long, value_parser = numbers::some_time)]
    time: Option<Duration>,
    /// Longest execution in steps [default: set by the target, mostly 30,000]
    #[arg(long, value_name = "N", value_parser = numbers::length)]
    steps_max: Option<u32>,
    /// Stop after N new failures (0: keep going)
    #[arg(long, value_name = "N", default_value_t = 1)]
    stop_after: usize,
    /// Stop only for this property (see `list TARGET`) or fingerprint; can be repeated
    #[arg(long, value_name = "NAME")]
    until: Vec<String>,
    /// Keep failures as found
    #[arg(long)]
    no_minimize: bool,
    /// When to compare the implementation with the model
    #[arg(long, value_name = "WHEN", default_value = "sampled", value_parser = ["always", "sampled", "off"])]
    conformance: String,
    /// When to end an execution without faults and check that the nodes make progress
    #[arg(long, value_name = "WHEN", default_value = "sampled", value_parser = ["never", "sampled", "always"])]
    recovery: String,
    /// Exit with 2 instead of 0 if the campaign missed something, e.g. no request ever succeeded
    #[arg(long)]
    strict: bool,
    /// Worker processes; 0 runs everything in this process, for debuggers [default: the cores it may use]
    #[arg(long, value_name = "N")]
    workers: Option<usize>,
    /// Tasks that run from the same knowledge: the most workers that can help. Another number is another campaign
    #[arg(long, value_name = "N", default_value_t = Options::SHARDS, value_parser = clap::value_parser!(u32).range(1..=4096))]
    shards: u32,
    /// Memory that a worker may use, in MiB
    #[arg(long, value_name = "MIB", default_value_t = MEMORY_MIB, value_parser = clap::value_parser!(u64).range(64..=1 << 24))]
    memory: u64,
    /// A worker that shows no progress for TIME hangs: a failure
    #[arg(long, value_name = "TIME", default_value = "20s", value_parser = numbers::patience)]
    hang_after: Duration,
    /// New folder for the results [default: runs/TARGET/UTC-ID]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Go on with the campaign in this folder; other options change how long
    #[arg(long, value_name = "DIR", conflicts_with = "out")]
    resume: Option<PathBuf>,
    /// Take part in the campaign at a Redis server: `redis://HOST/NAME`
    #[arg(long, value_name = "URL")]
    join: Option<String>,
    /// Serve the campaign's page while it runs; without an address, at a free port of this machine
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, require_equals = true, default_missing_value = "127.0.0.1:0")]
    web: Option<String>,
    /// Serve metrics for Prometheus, e.g. at 127.0.0.1:9184
    #[arg(long, value_name = "ADDRESS")]
    metrics: Option<String>,
    /// Let other machines read what --web and --metrics serve
    #[arg(long, requires = "served")]
    public: bool,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
    /// Show no progress
    #[arg(long)]
    quiet: bool,
    /// Print all options as a campaign for misrule.toml, with the origin of each, and run nothing
    #[arg(long)]
    print_config: bool,
    /// Save the failures that are known, and search for no others
    #[arg(long, hide = true)]
    pull: bool,
    /// Work for the campaign in this folder
    #[arg(long, hide = true, value_name = "DIR")]
    worker: Option<PathBuf>,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let plan = Plan::resolve(arguments, session)?;
    let corpus = load_corpus(session, &plan)?;
    let entries: Vec<Entry> = corpus.iter().map(entry).collect();
    // A world that cannot be opened is an error before any folder is made.
    let run =
        misrule_search::open(plan.target, &plan.setup).map_err(|error| Error::Usage(error.to_string()))?;
    if plan.options.recovery == RecoveryWhen::Always && run.recovery().is_none() {
        let text = format!("--recovery always: target `{}` promises no progress to check", plan.target.name);
        return Err(Error::Usage(text));
    }
    if plan.workers == 0 && (arguments.resume.is_some() || arguments.join.is_some()) {
        return Err(Error::Usage("--workers 0 runs a campaign that cannot be resumed or shared".to_owned()));
    }
    // What is refused must leave nothing behind.
    let serve = |address: &Option<String>| {
        let server = address.as_ref().map(|address| Server::start(address, arguments.public));
        server.transpose().map_err(|error| Error::Usage(error.to_string()))
    };
    let (web, metrics) = (serve(&arguments.web)?, serve(&arguments.metrics)?);
    // From here on there is a folder to finish. Tests inside one process share its signals, so they have no handler.
    if session.program.is_some() && arguments.worker.is_none() {
        interrupt::install();
    }
    let folder = match arguments.worker.as_ref().or(arguments.resume.as_ref()) {
        Some(folder) => Folder::existing(session, folder),
        None => Folder::create(session, plan.target.name, arguments.out.as_deref())?,
    };
    let program = session.name.clone();
    let saver = Saver {
        target: plan.target,
        setup: &plan.setup,
        seed: mix(plan.options.seed),
        corpus: &corpus,
        folder: &folder,
        program: &program,
        style: session.style,
    };
    let campaign =
        Campaign { target: plan.target, setup: &plan.setup, options: &plan.options, corpus: &entries };
    if arguments.worker.is_some() {
        // What a worker may not use, nodes that are processes of their own could not use either.
        let memory = (!plan.target.processes).then_some(arguments.memory << 20);
        return worker::serve(&campaign, &saver, memory);
    }
    let store = if plan.workers > 0 { Some(Store::open(arguments, &plan, &folder, &entries)) } else { None };
    let store = store.transpose().inspect_err(|_| {
        if arguments.resume.is_none() {
            folder.discard();
        }
    })?;
    folder.set_latest();
    plan.write_manifest(&folder, None)?;
    plan.write_campaign(&folder, arguments)?;
    if !arguments.json {
        write!(session.out, "{}", plan.in_words(&folder, corpus.len()))?;
        session.out.flush()?;
    }
    if let Some(web) = &web {
        web.show(folder.pages(session));
        writeln!(session.err, "live page: http://{}/", web.address())?;
    }
    let view = View::new(session, arguments, &folder, web.into_iter().chain(metrics).collect())?;
    let (outcome, watched) = run_campaign(arguments, view, &plan, campaign, &saver, store)?;
    report(arguments, session, &plan, &saver, &outcome, watched)
}

/// Runs the campaign here or on workers.
fn run_campaign(
    arguments: &Arguments,
    mut view: View<'_, '_>,
    plan: &Plan<'_>,
    campaign: Campaign<'_>,
    saver: &Saver<'_>,
    store: Option<Store>,
) -> Result<(Outcome, Watched), Error> {
    let Some((mut store, program)) = store.zip(view.program()) else {
        let mut supervisor = Supervisor::new(plan, campaign, saver, Tasks::new(campaign), view);
        supervisor.run_here()?;
        return supervisor.finish();
    };
    let (mut tasks, troubles) = store.tasks(campaign);
    if arguments.pull {
        tasks.end();
    }
    troubles.iter().try_for_each(|trouble| view.warn(&trouble.to_string()))?;
    // Nodes that are processes cannot make their worker hang, but they can make it slow.
    let hang_after = arguments.hang_after * if plan.target.processes { 60 } else { 1 };
    let pool = Pool::new(program, Plan::worker_arguments(saver.folder), plan.workers, hang_after);
    let mut supervisor = Supervisor::new(plan, campaign, saver, tasks, view);
    if let Ok((status, _)) = read_status(&saver.folder.path) {
        supervisor.before = Duration::try_from_secs_f64(status.seconds).unwrap_or_default();
        supervisor.greet()?;
    }
    Workers::run(&mut supervisor, pool, store)?;
    supervisor.finish()
}

/// Writes what the campaign has shown.
fn report(
    arguments: &Arguments,
    session: &mut Session<'_>,
    plan: &Plan<'_>,
    saver: &Saver<'_>,
    outcome: &Outcome,
    mut watched: Watched,
) -> Result<u8, Error> {
    let folder = saver.folder;
    let (mut problems, verdict, mut code) = inspect(outcome, plan.options.faults, arguments.strict);
    problems.extend(summary::full_lenses(&plan.setup.lenses, &outcome.summary));
    // A full disk must not keep the result from being told.
    let mut errors: Vec<Error> = watched.error.take().into_iter().collect();
    for (saved, failure) in watched.saved.iter_mut().zip(&outcome.failures) {
        errors.extend(saver.finish(saved, failure.count).err());
    }
    errors.extend(plan.write_manifest(folder, Some(verdict)).err());
    errors.extend(plan.write_lenses(folder, &outcome.summary).err());
    errors.extend(folder.write_report(session).err());
    if let Some(error) = errors.first() {
        code = error.code();
    }
    problems.extend(errors.iter().map(Error::to_string));
    for problem in &problems {
        session.warn(problem)?;
    }
    let failures: Vec<Value> = watched.saved.iter().map(|saved| saved.json.clone()).collect();
    let done = summary::Done { plan, saver, outcome, watched: &watched, verdict };
    if arguments.json {
        write_json(session, &done.as_json(&failures, &problems))?;
    } else {
        write!(session.out, "{}", done.in_words())?;
    }
    Ok(code)
}

/// The regression corpus: `corpus/<target>/*.schedule` below the working directory, in the order of names.
fn load_corpus<'a>(session: &Session<'a>, plan: &Plan<'a>) -> Result<Vec<Loaded<'a>>, Error> {
    let folder = Path::new("corpus").join(plan.target.name);
    let entries = match std::fs::read_dir(session.at(&folder)) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(Error::Input(format!("{}: {error}", folder.display()))),
    };
    let mut names = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|error| Error::Input(format!("{}: {error}", folder.display())))?;
        names.push(PathBuf::from(entry.file_name()));
    }
    names.retain(|name| name.extension().is_some_and(|ending| ending == "schedule"));
    names.sort();
    names.iter().map(|name| schedules::load(session, &folder.join(name), Some(plan.target))).collect()
}

fn entry(loaded: &Loaded<'_>) -> Entry {
    Entry {
        name: loaded.path.clone(),
        setup: loaded.setup.clone(),
        seed: loaded.file.header.seed,
        schedule: loaded.file.schedule.clone(),
        expect: loaded.file.header.expect.clone(),
    }
}

/// What a campaign failed to show, its verdict, and its exit code.
fn inspect(outcome: &Outcome, faults: FaultProfile, strict: bool) -> (Vec<String>, &'static str, u8) {
    let problems = summary::problems(&outcome.summary, faults);
    if outcome.interrupted {
        (problems, "interrupted", INTERRUPTED)
    } else if !outcome.failures.is_empty() {
        (problems, "fail", FOUND)
    } else if strict && !problems.is_empty() {
        (problems, "unknown", UNKNOWN)
    } else {
        (problems, "pass", OK)
    }
}

#[cfg(test)]
mod tests {
    use misrule_search::Outcome;
    use misrule_world::{ChoiceKind, FaultKind, FaultProfile, FaultWeights};

    fn inspect(outcome: &Outcome, strict: bool) -> (Vec<String>, &'static str, u8) {
        super::inspect(outcome, FaultProfile::Default, strict)
    }

    #[test]
    fn strict_wants_to_have_seen_everything() {
        let mut outcome = Outcome::default();
        outcome.summary.steps = 1_000_000;
        assert_eq!(inspect(&outcome, true), (Vec::new(), "pass", 0));
        outcome.summary.choices[ChoiceKind::Crash as usize].drawn = 3;
        outcome.summary.tally.steps_followed = 5;
        outcome.summary.tally.sometimes = vec![("elects", 0), ("commits", 1)];
        let (problems, verdict, code) = inspect(&outcome, true);
        assert!(problems[0].contains("`elects` was never seen"), "{problems:?}");
        assert!(problems[1].contains("`crash` was drawn 3 times"), "{problems:?}");
        assert_eq!((problems.len(), verdict, code), (2, "unknown", 2));
        let (problems, verdict, code) = inspect(&outcome, false);
        assert_eq!((problems.len(), verdict, code), (2, "pass", 0), "a warning without --strict");
        outcome.interrupted = true;
        assert_eq!(inspect(&outcome, true).2, 130);
        outcome.interrupted = false;
        outcome.summary.steps = 999_999;
        assert_eq!(inspect(&outcome, true), (Vec::new(), "pass", 0), "too short to tell");
    }

    #[test]
    fn a_campaign_without_a_request_that_succeeds_is_no_pass() {
        let mut outcome = Outcome::default();
        (outcome.summary.calls.asked, outcome.summary.calls.answered, outcome.summary.calls.failed) =
            (100, 7, 7);
        let (problems, verdict, code) = inspect(&outcome, true);
        assert!(
            problems[0].contains("no request of a client ever succeeded (100 asked, 7 failed)"),
            "{problems:?}"
        );
        assert_eq!((problems.len(), verdict, code), (1, "unknown", 2));
        outcome.summary.calls.answered = 8;
        assert_eq!(inspect(&outcome, true), (Vec::new(), "pass", 0));
    }

    #[test]
    fn a_fault_that_was_asked_for_and_never_drawn_is_told() {
        let mut outcome = Outcome::default();
        outcome.summary.steps = 1_000_000;
        let asked =
            FaultWeights::default().with(FaultKind::Swizzle, 40).with(FaultKind::One(ChoiceKind::Drop), 0);
        let faults = FaultProfile::of(asked.with(FaultKind::Slow, 5_000));
        let (problems, verdict, _) = super::inspect(&outcome, faults, true);
        assert_eq!(problems, ["the fault profile names `swizzle`, and `clog` was never drawn"]);
        assert_eq!(verdict, "unknown");
        outcome.summary.choices[ChoiceKind::Clog as usize].drawn = 3;
        let (problems, ..) = super::inspect(&outcome, faults, true);
        assert_eq!(problems, ["the fault `clog` was drawn 3 times and never had an effect"]);
        outcome.summary.choices[ChoiceKind::Clog as usize].applied = 1;
        assert_eq!(super::inspect(&outcome, faults, true), (Vec::new(), "pass", 0));
    }
}
