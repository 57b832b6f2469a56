//! A campaign with every option resolved, and the files that record it.

pub mod lenses;
pub mod preview;
pub(crate) mod programs;

use crate::goals::following::{self, Following};
use crate::goals::scenario;
use crate::options::{CAMPAIGN, Options, Start};
use crate::plan::lenses::{lens_and_views, spelled};
use crate::verdict::{Account, check_name};
use crate::{goals, options::vary};
use misrule_engine::{Budget, Combination, Drawn};
use misrule_files::counterexample::{Counterexample, Reading};
use misrule_files::failures::{Draws, Saver, pretty};
use misrule_files::folder::{Folder, write};
use misrule_files::schedules::Loaded;
use misrule_files::spec::{self, Skipped, Spec};
use misrule_files::{commands, resolve};
use misrule_host::deadline::Deadline;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_host::{build, clock};
use misrule_models::stable_hash;
use misrule_report::Style;
use misrule_search::{Conformance, LIBAFL_VERSION, RecoveryWhen};
use misrule_world::observe::has_spec_lens;
use misrule_world::{Contract, Run, Settings, Setup, Target, Vocabulary, mix};
use serde_json::{Map, Value, json};
use std::fmt::Write;
use std::time::Duration;

/// A campaign with every option resolved.
pub struct Plan<'a> {
    /// The target.
    pub target: &'a Target,
    /// The target as it runs: with the specification, if there is one.
    pub attached: Target,
    /// Cancels the executions of `attached`.
    pub(crate) deadline: Deadline,
    /// The parts of the specification that misrule skips.
    pub skipped: Skipped,
    /// The settings, contract and lenses that the target is opened with.
    pub setup: Setup,
    /// The options with all defaults filled in. They resolve to the same plan in any directory.
    pub options: Options,
    /// The options in the form that the search reads.
    pub search: misrule_search::Options,
    /// The number of worker processes. With 0, this process runs the jobs.
    pub workers: usize,
    /// The words of `--vary` as they were given, even if there is nothing to draw.
    pub(crate) asked_to_vary: Vec<String>,
    /// The time limit of the search. Any rest of `--time` is for minimizing.
    pub(crate) search_time: Option<Duration>,
    /// The names of scenarios, if the goal is none of them.
    scenarios: Vec<String>,
    /// How the counterexample of `--follow` was understood.
    reading: Option<Reading>,
    /// The value of `--faults` as given, which may name a file.
    faults: String,
    started: String,
}

impl<'a> Plan<'a> {
    /// Checks and resolves the options. Nothing is written.
    pub(crate) fn resolve(session: &Session<'_>, target: &'a Target, asked: &Options) -> Result<Self, Error> {
        let asked = &following::read(session, asked)?;
        let settings = resolve::settings(target, &asked.set)?;
        let contract = resolve::contract(target.contract, asked.contract.as_deref())?;
        let strategy = resolve::guidance(asked.strategy.as_deref())?;
        let varied = vary::resolve(target, asked, contract, strategy)?;
        let mut setup = Setup { settings, contract, lenses: Vec::new() };
        let usual = varied.setup(target, &setup, Combination::default());
        setup.settings = usual.map_err(|error| Error::Usage(error.to_string()))?.settings;
        let settings = vary::least_modelled(target, &setup, &varied);
        let spec = spec_of(session, asked)?;
        let (lens, views) = lens_and_views(asked, spec.is_some())?;
        let following = Following::new(asked, target, &setup, spec.as_ref())?;
        let reporting = following.as_ref().and_then(Following::spec);
        let attached = spec::attached(target, reporting.or(spec.as_ref()), &views)?;
        let faults = resolve::faults(session, &asked.faults)?;
        let found = scenario::find(session, target, asked)?;
        let written = found.as_ref().map(|found| found.parse(&attached, &setup, &varied, faults));
        let watched = written.or_else(|| Some(following.as_ref()?.scenario(&attached, &setup, faults)));
        let attached = watched.transpose()?.into_iter().fold(attached, Target::watched_by);
        let scenario_time = attached.watched().map(|_| scenario::default_time(target));
        let time = asked.time.or(scenario_time.filter(|_| !asked.has_budget()));
        let asked = &Options { time, stages: found.map(|found| found.stages), ..asked.clone() };
        let mut lenses = lenses::resolved(asked, &attached, &settings, lens.as_deref(), strategy)?;
        if let Some(watched) = attached.watched() {
            scenario::add_lenses(&attached, &Setup { settings, ..setup.clone() }, watched, &mut lenses);
        }
        check_together(asked, &attached, &setup.settings, &lenses)?;
        let now = clock::since_1970();
        let workers = asked.limits.workers(session).min(asked.shards as usize);
        let search = misrule_search::Options {
            seed: asked.seed.unwrap_or_else(|| drawn_seed(asked, now)),
            guidance: strategy.to_owned(),
            faults,
            varied,
            ..limits_of(asked, &attached, &setup, workers)
        };
        let options = Options {
            lens: Some(spelled(&lenses)),
            spec: spec.as_ref().map_or_default(Spec::given),
            spec_text: spec,
            views: if following.is_some() { asked.views.clone() } else { Vec::new() },
            ..with_results(asked, &setup, &search)
        };
        setup.lenses = lenses;
        let skipped = options.spec_text.as_ref().map_or_default(Spec::skipped);
        // On a slow target, the few seconds after `--time` would not do for the scenario's schedule.
        let fifths_to_minimize = u32::from(attached.watched().is_some() && target.capabilities().is_slow);
        let is_plain_goal = asked.goal.is_some() && attached.watched().is_none();
        let scenarios = if is_plain_goal { scenario::names(session, target, asked) } else { Vec::new() };
        let deadline = Deadline::default();
        let attached = deadline.wrap_target(&attached);
        Ok(Self {
            target,
            attached,
            deadline,
            skipped,
            setup,
            options,
            search,
            workers,
            asked_to_vary: asked.vary.clone(),
            faults: asked.faults.clone(),
            started: clock::utc(now),
            search_time: asked.time.map(|time| time.saturating_sub(time * fifths_to_minimize / 5)),
            scenarios,
            reading: following.map(Following::into_reading),
        })
    }

    /// The contract with the usual values of `--vary`.
    pub fn usual_contract(&self) -> Contract {
        self.search
            .varied
            .contract(self.setup.contract, Combination::default())
            .unwrap_or(self.setup.contract)
    }

    /// The specification that follows executions.
    pub fn spec(&self) -> Option<&Spec> {
        self.options.spec_text.as_ref()
    }

    /// A saver that writes this campaign's failures into `folder`.
    pub(crate) fn saver<'s>(
        &'s self,
        corpus: &'s [Loaded<'s>],
        folder: &'s Folder,
        program: Option<&'s str>,
        style: Style,
    ) -> Saver<'s> {
        let varied = &self.search.varied;
        let usual = Drawn { varied, base: &self.setup, combination: Combination::default() };
        Saver {
            target: &self.attached,
            spec: self.spec(),
            setup: &self.setup,
            seed: mix(self.search.seed),
            drawn: if varied.is_empty() { Draws::None } else { Draws::Now(usual) },
            corpus,
            folder,
            program,
            style,
        }
    }

    /// The comment for a saved schedule that names the options that its header lacks.
    pub(crate) fn found_with(&self) -> String {
        format!("# Found with faults {}, liveness {}.", self.options.faults, self.options.recovery.word())
    }

    /// The specification as a JSON object; null without one.
    pub fn spec_json(&self) -> Value {
        self.spec().map(Spec::lines).map_or(Value::Null, |lines| {
            let hash = format!("{:016x}", lines.hash);
            json!({ "module": lines.module, "config": lines.config, "hash": hash, "only": lines.only })
        })
    }

    /// The counterexample that the campaign follows, and how it was understood.
    pub(crate) fn counterexample(&self) -> Option<(&Counterexample, &Reading)> {
        self.options.follow_text.as_ref().zip(self.reading.as_ref())
    }

    /// The same as a JSON object; null without one.
    pub fn follow_json(&self) -> Value {
        self.counterexample().map_or(Value::Null, |(file, reading)| following::as_json(file, reading))
    }

    /// Opens the target once, so that invalid options are refused before a directory is made.
    pub(crate) fn check(&self) -> Result<(), Error> {
        self.options.waive.iter().try_for_each(|name| check_name(name))?;
        let mut run = self.open(Combination::default())?;
        goals::check(&self.attached, &self.setup, &self.options, &mut *run, &self.scenarios)?;
        let mut others =
            vary::probes(&self.search.varied).filter_map(|combination| self.open(combination).ok());
        if self.options.recovery == RecoveryWhen::Always
            && run.recovery().is_none()
            && others.all(|run| run.recovery().is_none())
        {
            let name = self.target.name;
            return Err(Error::Usage(format!(
                "--liveness always: target `{name}` promises no progress to check"
            )));
        }
        Ok(())
    }

    /// The setup of the executions that draw this combination.
    pub(crate) fn setup_of(&self, combination: Combination) -> Result<Setup, Error> {
        let setup = self.search.varied.setup(self.target, &self.setup, combination);
        setup.map_err(|error| Error::Usage(error.to_string()))
    }

    /// Opens the target with this combination and the campaign's lenses.
    pub(crate) fn open(&self, combination: Combination) -> Result<Box<dyn Run>, Error> {
        let run = misrule_search::open(&self.attached, &self.setup_of(combination)?);
        run.map_err(|error| Error::Usage(error.to_string()))
    }

    /// The target's vocabulary with this combination.
    pub(crate) fn vocabulary(&self, combination: Combination) -> Result<Vocabulary, Error> {
        let run = self.target.open(&Setup { lenses: Vec::new(), ..self.setup_of(combination)? });
        Ok(run.map_err(|error| Error::Usage(error.to_string()))?.vocabulary().clone())
    }

    /// The settings as a JSON object.
    pub fn settings(&self) -> Value {
        let settings = self.setup.settings.iter();
        Value::Object(settings.map(|(name, value)| (name.to_owned(), value.into())).collect::<Map<_, _>>())
    }

    fn budget(&self) -> String {
        let options = &self.options;
        let failures = options.until.iter().filter(|name| options.goal.as_ref() != Some(name));
        let of = match failures.map(String::as_str).collect::<Vec<_>>().join(" or ") {
            names if names.is_empty() => names,
            names => format!(" of {names}"),
        };
        let parts: Vec<String> = [
            options.executions.map(|n| plain_count(n, "execution")),
            options.steps.map(|n| plain_count(n, "step")),
            self.search_time.map(|time| format!("{} s", time.as_secs_f64())),
            (options.stop_after > 0 && options.until.is_empty() == of.is_empty())
                .then(|| plain_count(options.stop_after as u64, "new failure") + &of),
            self.search.stop_at_goal.then(|| "the goal".to_owned()),
        ]
        .into_iter()
        .flatten()
        .collect();
        if parts.is_empty() { "until Ctrl-C".to_owned() } else { format!("{}, or Ctrl-C", parts.join(", ")) }
    }

    /// The last line of [`in_words`](Self::in_words), once the seeds are read. Empty without `--corpus`.
    pub(crate) fn seeds_in_words(&self) -> String {
        let Some(directory) = &self.options.corpus else { return String::new() };
        let schedules = plain_count(self.search.seeds.len() as u64, "schedule");
        format!("starts from {schedules} of the coverage corpus; adds to {}\n", directory.display())
    }

    /// The seed and every resolved option, printed before anything runs.
    pub(crate) fn in_words(&self, folder: &Folder, corpus: usize) -> String {
        let options = &self.options;
        let search = &self.search;
        // Most settings of process targets mirror Maelstrom's flags and keep their defaults, so those are not
        // shown.
        let changed = resolve::stated(self.target, &self.setup.settings);
        let varies = |name: &str| search.varied.axes.iter().any(|axis| axis.name() == name);
        let has_roles = changed.iter().any(|(name, _)| name == "roles");
        let is_shown = |it: &&(String, String)| {
            let is_size = it.0 == "nodes" && !has_roles;
            !varies(&it.0) && (!self.target.capabilities().starts_programs || is_size || changed.contains(it))
        };
        let shown = |(name, value): &(String, String)| {
            let is_table = self.target.capabilities().starts_programs && commands::is_table(value);
            format!("{name}={}", if is_table { "{...}" } else { value })
        };
        let settings: Vec<String> = options.set.iter().filter(is_shown).map(shown).collect();
        let or_none = |text: String| if text.is_empty() { "none".to_owned() } else { text };
        let least = vary::least_modelled(self.target, &self.setup, &search.varied);
        let unfollowed = match resolve::is_unfollowed(self.target, &least) {
            false => "",
            true if search.varied.is_empty() => " (the model does not follow these settings)",
            true => " (the model does not follow all combinations)",
        };
        let file = if self.faults == options.faults { String::new() } else { format!(" ({})", self.faults) };
        // An execution of servers costs so much that no check is left to a sample.
        let has_servers = self.target.is_of_servers();
        let conformance = match search.conformance {
            Conformance::Sampled if has_servers => Conformance::Always,
            other => other,
        };
        let recovery = match options.recovery {
            RecoveryWhen::Sampled if has_servers => RecoveryWhen::Always,
            other => other,
        };
        let mut out = format!("misrule {}\n", *build::LONG);
        for (name, value) in [
            ("seed", search.seed.to_string()),
            ("target", format!("{} {}", self.target.name, self.target.version)),
            ("settings", or_none(settings.join(" "))),
            ("contract", self.usual_contract().to_string()),
            ("faults", format!("{}{file}", options.faults)),
            ("strategy", search.guidance.clone()),
            ("lens", options.lens.clone().unwrap_or_default() + unfollowed),
            ("conformance", conformance.word().to_owned()),
            ("liveness", recovery.word().to_owned()),
            ("steps-max", search.steps_max.to_string()),
            ("stop-after", self.budget()),
            ("workers", format!("{}, {}", self.workers.max(1), plain_count(options.shards.into(), "shard"))),
            ("corpus", plain_count(corpus as u64, "schedule")),
            ("run", folder.shown.display().to_string()),
        ] {
            let _ = writeln!(out, "{name:<11} {value}");
        }
        if !options.vary.is_empty() {
            let _ = writeln!(out, "{:<11} {}", "vary", options.vary.join(" "));
        }
        if let Some(spec) = self.spec() {
            let only = if spec.is_only() { ", without the target's own checkers" } else { "" };
            let _ = writeln!(out, "{:<11} {} ({:016x}){only}", "spec", spec.path(), spec.hash());
        }
        if let Some((file, reading)) = self.counterexample() {
            out.push_str(&following::in_words(file, reading));
        } else if let Some(goal) = &options.goal {
            let _ = writeln!(out, "{:<11} {goal}", "goal");
        }
        if !options.has_budget() && !search.stop_at_goal {
            let until = if options.stop_after > 0 { "a failure or Ctrl-C" } else { "Ctrl-C" };
            let _ = writeln!(out, "no budget was given: runs until {until}");
        }
        out.push('\n');
        out
    }

    /// Writes `campaign.toml`, for `--resume`.
    pub(crate) fn write_campaign(&self, folder: &Folder) -> Result<(), Error> {
        let mut text = format!("[campaign]\ntarget = {}\n", Value::from(self.target.name));
        let keys = [self.options.search_keys(), self.options.budget_keys()].concat();
        for (key, value) in keys.iter().filter(|(_, value)| !value.is_null()) {
            let _ = writeln!(text, "{key} = {value}");
        }
        if let Some((name, stages)) = self.options.goal.as_deref().zip(self.options.stages.as_deref()) {
            let _ = writeln!(text, "\n[[scenario]]\nname = {}\nstages = {}", json!(name), json!(stages));
        }
        write(&folder.path.join(CAMPAIGN), &text)
    }

    /// Writes `manifest.json`: at the start without a verdict, at the end with one.
    pub(crate) fn write_manifest(&self, folder: &Folder, account: Option<&Account>) -> Result<(), Error> {
        let options = &self.options;
        let manifest = json!({
            "format": 1,
            "misrule": env!("CARGO_PKG_VERSION"),
            "commit": build::commit(),
            "libafl": LIBAFL_VERSION,
            "target": self.target.name,
            "campaign": options.named.as_ref().map(|named| &named.tie),
            "target_version": self.target.version,
            "seed": options.seed,
            "shards": options.shards,
            "guidance": options.strategy,
            "lens": self.setup.lenses,
            "contract": options.contract,
            "faults": options.faults,
            "settings": self.settings(),
            "vary": options.vary,
            "conformance": self.search.conformance.word(),
            "recovery": options.recovery.word(),
            "strict": options.strict,
            "stop_after_executions": options.executions,
            "stop_after_steps": options.steps,
            "stop_after_seconds": options.time.map(|time| time.as_secs_f64()),
            "stop_after_failures": options.stop_after,
            "until": options.until,
            "goal": options.goal,
            "stages": options.stages,
            "follow": self.follow_json(),
            "spec": self.spec_json(),
            "minimize": options.minimize,
            "steps_max": options.steps_max,
            "start": self.started,
            "end": account.map(|_| clock::utc(clock::since_1970())),
            "verdict": account.map(|account| account.verdict().word_and_code().0),
            "obligations": account.map(Account::json),
        });
        write(&folder.path.join("manifest.json"), &pretty(&manifest))
    }
}

/// A count with its noun. Digits are not grouped, so that the number reads as in its flag.
fn plain_count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// The campaign's specification. Only a supervisor reads files; everybody else has the text.
fn spec_of(session: &Session<'_>, asked: &Options) -> Result<Option<Spec>, Error> {
    if asked.spec_text.is_some() {
        return Ok(asked.spec_text.clone());
    }
    if let Start::Resume(folder) = &asked.start {
        return asked.spec.find(session, folder);
    }
    asked.spec.read(session)
}

/// The options of the search that say how long it runs, and what it checks and keeps.
fn limits_of(asked: &Options, target: &Target, setup: &Setup, workers: usize) -> misrule_search::Options {
    misrule_search::Options {
        shards: asked.shards,
        stop_after_executions: asked.executions,
        stop_after_steps: asked.steps,
        stop_after_failures: asked.stop_after,
        until: asked.until.clone(),
        goal: asked.goal.clone(),
        stop_at_goal: asked.stops_at_goal(),
        minimize: if asked.minimize { Budget::default() } else { Budget::NONE },
        steps_max: asked.steps_max.unwrap_or(target.steps_max),
        conformance: conformance(asked, target, &setup.settings),
        recovery: asked.recovery,
        snapshots: asked.snapshots,
        // A resumable campaign always keeps its finds, so that a new campaign can start from them after the
        // code has changed.
        keeps_finds: asked.corpus.is_some() || workers > 0,
        records_behavior: asked.corpus.is_some(),
        has_base: asked.against.is_some(),
        ..misrule_search::Options::default()
    }
}

/// The options with the values that were resolved, so that a worker resolves them to the same.
fn with_results(asked: &Options, setup: &Setup, search: &misrule_search::Options) -> Options {
    Options {
        seed: Some(search.seed),
        strategy: Some(search.guidance.clone()),
        contract: Some(setup.contract.to_string()),
        faults: search.faults.to_string(),
        vary: search.varied.axes.iter().map(ToString::to_string).collect(),
        set: setup.settings.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        steps_max: Some(search.steps_max),
        conformance: Some(search.conformance),
        ..asked.clone()
    }
}

/// The seed of a campaign without `--seed`. All machines that join one campaign get the same seed.
fn drawn_seed(asked: &Options, now: Duration) -> u64 {
    match &asked.join {
        Some(url) => stable_hash(&url.rsplit('/').next()) >> 32,
        None => mix(now.as_nanos() as u64 ^ u64::from(std::process::id())) >> 32,
    }
}

/// Whether `--conformance` controls a check other than a specification: a model, or the comparison of state
/// machines that every replicated log declares as a cheap model.
fn has_conformance_check(target: &Target, settings: &Settings) -> bool {
    resolve::is_followed(target, settings) || target.has_cheap_model
}

/// By default, a model follows every execution. But a refusal ends an execution, so with `--until` or
/// `--goal`, half of the executions run without the model. A specification is too slow to follow all
/// executions.
fn conformance(asked: &Options, target: &Target, settings: &Settings) -> Conformance {
    let is_cheap = has_conformance_check(target, settings) && !target.has_observer();
    let follows_all = is_cheap && asked.until.is_empty() && asked.goal.is_none();
    asked.conformance.unwrap_or(if follows_all { Conformance::Always } else { Conformance::Sampled })
}

/// Refuses options that contradict each other.
fn check_together(
    asked: &Options,
    target: &Target,
    settings: &Settings,
    lenses: &[String],
) -> Result<(), Error> {
    let text = match (asked.conformance.unwrap_or_default(), target.has_observer()) {
        _ if asked.stop_after == 0 && !asked.until.is_empty() => {
            "--until says when to stop, and --stop-after 0 never does".to_owned()
        }
        (Conformance::Always, false) if !has_conformance_check(target, settings) => {
            format!("--conformance always: no model follows `{}` with these settings", target.name)
        }
        (Conformance::Off, true) if !has_spec_lens(lenses) => {
            "--conformance off: the specification would follow no execution; leave out one of the two"
                .to_owned()
        }
        _ => return Ok(()),
    };
    Err(Error::Usage(text))
}
