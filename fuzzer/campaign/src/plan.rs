//! A campaign with every option resolved, and the files that record it.

use crate::failures::pretty;
use crate::folder::{Folder, write};
use crate::options::Options;
use crate::{goals, resolve};
use misrule_engine::Budget;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_host::{build, clock};
use misrule_models::stable_hash;
use misrule_search::{Conformance, LIBAFL_VERSION, RecoveryWhen};
use misrule_world::{Setup, Target, mix};
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// The options of the campaign, in its run directory.
pub const CAMPAIGN: &str = "campaign.toml";

/// What a campaign is to do.
pub struct Plan<'a> {
    /// The target.
    pub target: &'a Target,
    /// What it is opened with.
    pub setup: Setup,
    /// The options with all defaults filled in. They resolve to the same plan in any directory.
    pub options: Options,
    /// The same, as the search reads them.
    pub search: misrule_search::Options,
    /// How many processes work for it; 0 if this one does.
    pub workers: usize,
    /// The fault profile as it was asked for, perhaps by its file.
    faults: String,
    started: String,
}

impl<'a> Plan<'a> {
    /// Checks and resolves the options. Nothing is written.
    pub(crate) fn resolve(session: &Session<'_>, target: &'a Target, asked: &Options) -> Result<Self, Error> {
        let settings = resolve::settings(target, &asked.set)?;
        let contract = resolve::contract(target.contract, asked.contract.as_deref())?;
        let strategy = resolve::guidance(asked.strategy.as_deref())?;
        let may_model_judge = asked.conformance != Conformance::Off && asked.until.is_empty();
        let mut lenses =
            resolve::lenses(target, &settings, asked.lens.as_deref(), strategy, may_model_judge)?;
        if let Some(goal) = asked.goal.as_ref().filter(|_| !lenses.is_empty()) {
            goals::add_lenses(target, &settings, goal, &mut lenses);
        }
        if asked.stop_after == 0 && !asked.until.is_empty() {
            return Err(Error::Usage("--until says when to stop, and --stop-after 0 never does".to_owned()));
        }
        if asked.conformance == Conformance::Always && !resolve::is_followed(target, &settings) {
            let text =
                format!("--conformance always: no model follows `{}` with these settings", target.name);
            return Err(Error::Usage(text));
        }
        let now = clock::since_1970();
        // All who join a campaign have its seed, unless they name another.
        let drawn = || match &asked.join {
            Some(url) => stable_hash(&url.rsplit('/').next()) >> 32,
            None => mix(now.as_nanos() as u64 ^ u64::from(std::process::id())) >> 32,
        };
        let search = misrule_search::Options {
            seed: asked.seed.unwrap_or_else(drawn),
            shards: asked.shards,
            guidance: strategy.to_owned(),
            faults: resolve::faults(session, &asked.faults)?,
            stop_after_executions: asked.executions,
            stop_after_steps: asked.steps,
            stop_after_failures: asked.stop_after,
            until: asked.until.clone(),
            goal: asked.goal.clone(),
            stop_at_goal: asked.stops_at_goal(),
            minimize: if asked.minimize { Budget::default() } else { Budget::NONE },
            steps_max: asked.steps_max.unwrap_or(target.steps_max),
            conformance: asked.conformance,
            recovery: asked.recovery,
        };
        let options = Options {
            seed: Some(search.seed),
            strategy: Some(search.guidance.clone()),
            lens: Some(if lenses.is_empty() { "none".to_owned() } else { lenses.join(",") }),
            contract: Some(contract.to_string()),
            faults: search.faults.to_string(),
            set: settings.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            steps_max: Some(search.steps_max),
            ..asked.clone()
        };
        let workers = asked.limits.workers(session).min(asked.shards as usize);
        let (setup, faults) = (Setup { settings, contract, lenses }, asked.faults.clone());
        Ok(Self { target, setup, options, search, workers, faults, started: clock::utc(now) })
    }

    /// Opens the target once, so that what cannot run is refused before a directory is made.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let run = misrule_search::open(self.target, &self.setup);
        let mut run = run.map_err(|error| Error::Usage(error.to_string()))?;
        goals::check(self.target, &self.setup, &self.options, &mut *run)?;
        if self.options.recovery == RecoveryWhen::Always && run.recovery().is_none() {
            let name = self.target.name;
            return Err(Error::Usage(format!(
                "--recovery always: target `{name}` promises no progress to check"
            )));
        }
        Ok(())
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
            options.executions.map(|n| format!("{n} executions")),
            options.steps.map(|n| format!("{n} steps")),
            options.time.map(|time| format!("{} s", time.as_secs_f64())),
            (options.stop_after > 0 && options.until.is_empty() == of.is_empty())
                .then(|| format!("{} new failure(s){of}", options.stop_after)),
            self.search.stop_at_goal.then(|| "the goal".to_owned()),
        ]
        .into_iter()
        .flatten()
        .collect();
        if parts.is_empty() { "until Ctrl-C".to_owned() } else { format!("{}, or Ctrl-C", parts.join(", ")) }
    }

    /// The seed and every resolved option, printed before anything runs.
    pub(crate) fn in_words(&self, folder: &Folder, corpus: usize) -> String {
        let (options, search) = (&self.options, &self.search);
        let settings: Vec<String> =
            options.set.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let or_none = |text: String| if text.is_empty() { "none".to_owned() } else { text };
        let is_unfollowed = resolve::is_unfollowed(self.target, &self.setup.settings);
        let unfollowed = if is_unfollowed { " (the model does not follow these settings)" } else { "" };
        let file = if self.faults == options.faults { String::new() } else { format!(" ({})", self.faults) };
        let mut out = format!("misrule {}\n", *build::LONG);
        for (name, value) in [
            ("seed", search.seed.to_string()),
            ("target", format!("{} {}", self.target.name, self.target.version)),
            ("settings", or_none(settings.join(" "))),
            ("contract", self.setup.contract.to_string()),
            ("faults", format!("{}{file}", options.faults)),
            ("strategy", search.guidance.clone()),
            ("lens", or_none(self.setup.lenses.join(",")) + unfollowed),
            ("conformance", options.conformance.word().to_owned()),
            ("recovery", options.recovery.word().to_owned()),
            ("steps_max", search.steps_max.to_string()),
            ("stop_after", self.budget()),
            ("workers", format!("{}, {} shards", self.workers.max(1), options.shards)),
            ("corpus", format!("{corpus} schedules")),
            ("run", folder.shown.display().to_string()),
        ] {
            let _ = writeln!(out, "{name:<11} {value}");
        }
        if let Some(goal) = &options.goal {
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
        write(&folder.path.join(CAMPAIGN), &text)
    }

    /// Writes `manifest.json`: at the start without a verdict, at the end with one.
    pub(crate) fn write_manifest(&self, folder: &Folder, verdict: Option<&str>) -> Result<(), Error> {
        let options = &self.options;
        let manifest = json!({
            "format": 1,
            "misrule": env!("CARGO_PKG_VERSION"),
            "commit": build::commit(),
            "libafl": LIBAFL_VERSION,
            "target": self.target.name,
            "target_version": self.target.version,
            "seed": options.seed,
            "shards": options.shards,
            "guidance": options.strategy,
            "lens": self.setup.lenses,
            "contract": options.contract,
            "faults": options.faults,
            "settings": self.settings(),
            "conformance": options.conformance.word(),
            "recovery": options.recovery.word(),
            "strict": options.strict,
            "stop_after_executions": options.executions,
            "stop_after_steps": options.steps,
            "stop_after_seconds": options.time.map(|time| time.as_secs_f64()),
            "stop_after_failures": options.stop_after,
            "stop_after_findings": options.stop_after,
            "until": options.until,
            "goal": options.goal,
            "minimize": options.minimize,
            "steps_max": options.steps_max,
            "start": self.started,
            "end": verdict.map(|_| clock::utc(clock::since_1970())),
            "verdict": verdict,
        });
        write(&folder.path.join("manifest.json"), &pretty(&manifest))
    }
}
