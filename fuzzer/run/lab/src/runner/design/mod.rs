//! Writes the experiment that compares the granularities of a target.
//!
//! `shares` divides its time, `milestones` finds its scenarios and open bugs, and `setting_lines` writes its
//! settings.

mod milestones;
mod setting_lines;
mod shares;

pub(super) use shares::Shares;

use crate::experiment::file::File;
use crate::experiment::reach::{granularity, is_guided_by};
use crate::experiment::{DEFAULT_ARM, unused};
use clap::Args;
use misrule_campaign::{Options, Plan, plan::preview};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::project::{self, NamedTarget};
use misrule_host::session::Session;
use misrule_host::{files, numbers, toml_file};
use misrule_models::stable_hash;
use misrule_search::SHAPE;
use misrule_world::{Setup, Target};
use serde_json::{Value, json};
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

const HEADING: &str = "For a target";
const TIME: Duration = Duration::from_mins(3);
/// Two arms are compared by a third granularity. This signal stands in if the target has none.
const NEUTRAL: &str = "happens-before";
/// A model's default lens prints the whole state at each step. Measuring every arm with it can take ten
/// times as long as the campaigns, so it measures only if the target has too few other lenses.
const WHOLE_STATE: &str = "state@model";

/// The flags that describe an experiment without a file.
#[derive(Clone, Debug, Default, PartialEq, Args)]
pub(super) struct Design {
    /// CPU time that all campaigns together search for; measuring them takes extra [default: 3m]
    #[arg(long, value_parser = numbers::some_time, help_heading = HEADING)]
    time: Option<Duration>,
    /// Lenses to compare, one arm each, e.g. `pairs,detailed` [default: all of the target's]
    #[arg(long, value_name = "NAMES", help_heading = HEADING)]
    lens: Option<String>,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting, help_heading = HEADING)]
    set: Vec<(String, String)>,
    /// Let each execution draw settings, as for `fuzz`; can be repeated
    #[arg(long, value_name = "WHAT", help_heading = HEADING)]
    vary: Vec<String>,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`
    #[arg(long, value_name = "WORDS", help_heading = HEADING)]
    contract: Option<String>,
    /// Faults to inject, as for `fuzz`
    #[arg(long, value_name = "PROFILE", help_heading = HEADING)]
    faults: Option<String>,
    /// Random seed: a number or a commit hash [default: 1]
    #[arg(long, value_parser = numbers::seed, help_heading = HEADING)]
    seed: Option<u64>,
    /// The strategy and the lenses of the default arm, if a campaign of `misrule.toml` names them.
    #[arg(skip)]
    default_strategy: Option<String>,
    #[arg(skip)]
    default_lens: Option<String>,
}

/// An experiment file.
pub(super) struct Designed {
    pub(super) path: PathBuf,
    /// How `--time` was divided. `None` if the user has named the file.
    pub(super) shares: Option<Shares>,
}

impl Design {
    /// The experiment file that the command line names, or the one that this writes for its target.
    pub(super) fn file(
        &self,
        named: Option<&Path>,
        out: Option<&Path>,
        session: &mut Session<'_>,
    ) -> Result<Designed, Error> {
        let Some(path) = named else {
            let target = session.target_or_only(None)?;
            return self.save(target, target.name, out, session);
        };
        let name = path.to_string_lossy();
        // A program often has the name of its target, and may be in this directory.
        let is_text = || files::read_text(session, path).is_ok();
        if !is_text()
            && let Some(named) = project::named_target(session, Path::new(""), &name)?
        {
            project::prefer_scripts_of(session, Some(&named.project));
            let target = session.target(&named.target)?;
            unused::warn(session, &named, &["vary", "strategy", "lens"])?;
            return self.with_defaults(named).save(target, &name, out, session);
        }
        match session.target(&name) {
            Ok(target) if !is_text() => self.save(target, target.name, out, session),
            Err(error) if !name.contains(['.', '/']) && !session.at(path).exists() => {
                Err(Error::Input(format!("there is no file {name}, and {error}")))
            }
            _ if *self == Self::default() => Ok(Designed { path: path.to_owned(), shares: None }),
            _ => Err(Error::Usage(format!(
                "--time, --lens, --set, --vary, --contract, --faults and --seed are for a target; edit \
                 {name} instead"
            ))),
        }
    }

    /// Takes from a campaign of `misrule.toml` what the command line leaves open.
    fn with_defaults(&self, named: NamedTarget) -> Self {
        let mut design = self.clone();
        let is_open = |name: &String| self.set.iter().all(|(given, _)| toml_file::key(given) != *name);
        design.set.extend(named.set.into_iter().filter(|(name, _)| is_open(name)));
        design.contract = design.contract.or(named.contract);
        design.faults = design.faults.or(named.faults);
        if design.vary.is_empty() {
            design.vary = named.vary;
        }
        design.default_strategy = named.strategy;
        design.default_lens = named.lens;
        design
    }

    /// The options of the default arm.
    fn options(&self) -> Options {
        let usual = Options::default();
        Options {
            set: self.set.clone(),
            vary: self.vary.clone(),
            contract: self.contract.clone(),
            faults: self.faults.clone().unwrap_or(usual.faults.clone()),
            strategy: self.default_strategy.clone(),
            lens: self.default_lens.clone(),
            ..usual
        }
    }

    /// `name` is that of the target or of its campaign.
    fn save(
        &self,
        target: &Target,
        name: &str,
        out: Option<&Path>,
        session: &mut Session<'_>,
    ) -> Result<Designed, Error> {
        let (text, shares) = self.text(target, name, session)?;
        let shares = Some(shares);
        // The same command resumes, but after a rebuild it must not show the old program's results.
        let built = session.program.as_ref().and_then(|program| fs::metadata(program).ok()?.modified().ok());
        // The name of a campaign may be any text.
        let stem = name.replace(|c: char| !c.is_alphanumeric() && c != '_', "-");
        let usual = format!("{stem}-{:08x}.toml", stable_hash(&(&text, built)) as u32);
        let directory = out.unwrap_or(Path::new("runs/experiment"));
        let path = directory.join(if out.is_some() { "experiment.toml" } else { &usual });
        if session.at(&path).exists() {
            // A plan has many spellings, so the texts cannot be compared.
            let registration = |text| Some(File::read("", text).ok()?.experiment.registration());
            let saved = files::read_text(session, &path)?;
            if saved == text || registration(saved).is_some_and(|saved| Some(saved) == registration(text)) {
                return Ok(Designed { path, shares });
            }
            return Err(Error::Usage(format!(
                "{} has another plan; run that file, or name another directory with --out",
                path.display()
            )));
        }
        fs::create_dir_all(session.at(directory))
            .map_err(|error| Error::Write(format!("cannot create {}: {error}", directory.display())))?;
        files::write_new(&session.at(&path), &text)?;
        Ok(Designed { path, shares })
    }

    /// The text of the experiment file. JSON's strings and lists are also TOML's.
    fn text(
        &self,
        target: &Target,
        name: &str,
        session: &mut Session<'_>,
    ) -> Result<(String, Shares), Error> {
        let plan = preview::plan(session, target, &self.options())?;
        let (guiding, measuring) = self.lenses(&plan, session)?;
        // The default and unguided search are arms too.
        let shares = Shares::of(target.capabilities(), guiding.len() + 2);
        let (campaigns, budget) = shares.divide(self.time.unwrap_or(TIME))?;
        let faults = self.faults.as_ref().map(|text| resolve::faults(session, text)).transpose()?;
        let mut text = format!(
            "question = {}\nseed = \"{}\"\ncampaigns = {campaigns}  # for each arm\n\
             cpu-budget = \"{}ms\"  # for each campaign\nagainst = \"{DEFAULT_ARM}\"\n\n\
             [[bug]]\ntarget = {}\n",
            json!(format!("Which granularity should guide the search of {name}?")),
            self.seed.unwrap_or(1),
            budget.as_millis(),
            json!(target.name)
        );
        if name != target.name {
            let _ = writeln!(text, "from-campaign = {}", json!(name));
        }
        let contract = self.contract.clone().map(|words| ("contract".to_owned(), words));
        let faults = faults.map(|profile| ("faults".to_owned(), profile.to_string()));
        for line in self.set.iter().flat_map(|(name, value)| setting_lines::of(name, value)) {
            let _ = writeln!(text, "{line}");
        }
        for (key, value) in contract.into_iter().chain(faults) {
            let _ = writeln!(text, "{key} = {}", Value::from(value));
        }
        if !self.vary.is_empty() {
            let _ = writeln!(text, "vary = {}", json!(self.vary));
        }
        let _ = writeln!(text, "# These lenses score the arms that they do not guide.");
        let _ = writeln!(text, "measure = {}", json!(measuring));
        for (name, stages) in milestones::scenarios(session, target, &self.options())? {
            let _ = writeln!(text, "scenarios.{} = {}", setting_lines::key(&name), json!(stages));
        }
        for (name, fingerprint) in milestones::open_bugs(session, &plan)? {
            let _ = writeln!(text, "open-bugs.{} = {}", setting_lines::key(&name), json!(fingerprint));
        }
        let _ =
            writeln!(text, "\n[[arm]]\nname = \"{DEFAULT_ARM}\"\nstrategy = {}", json!(plan.search.guidance));
        if let Some(lens) = &self.default_lens {
            let _ = writeln!(text, "lens = {}", json!(lens));
        }
        let _ = writeln!(text, "\n[[arm]]\nname = \"unguided\"\nstrategy = \"rounds\"");
        for lens in guiding.into_iter().map(Value::from) {
            let _ = writeln!(text, "\n[[arm]]\nname = {lens}\nstrategy = \"frontier\"\nlens = {lens}");
        }
        Ok((text, shares))
    }

    /// The lenses that guide an arm each, and those that measure.
    fn lenses(
        &self,
        plan: &Plan<'_>,
        session: &mut Session<'_>,
    ) -> Result<(Vec<String>, Vec<String>), Error> {
        let target = plan.target;
        let name = target.name;
        let settings = preview::settings_for_lenses(plan);
        let contract = plan.usual_contract();
        let full = |names: &str| {
            resolve::lenses(target, &settings, Some(names), "rounds", resolve::ModelLenses::Preferred)
        };
        let open = |lenses: &[String]| {
            let setup = Setup { settings: settings.clone(), contract, lenses: lenses.to_vec() };
            misrule_search::open(target, &setup).map(drop).map_err(|error| Error::Usage(error.to_string()))
        };
        open(&[])?;
        let mut own = Vec::new();
        for lens in resolve::usable(target, &settings) {
            if is_guided_by(&own, lens) {
                continue;
            }
            // Of `NAME@model` and `NAME@impl`, take the one that `--lens NAME` means.
            let meant = full(granularity(lens)).or_else(|_| full(lens))?;
            match open(&meant) {
                Ok(()) => own.extend(meant),
                Err(error) => session.warn(&format!("the lens `{lens}` is left out: {error}"))?,
            }
        }
        let guiding = match &self.lens {
            Some(names) => full(names)?,
            None if own.is_empty() => {
                session.warn(&format!(
                    "`{name}` has no lens, so this compares the built-in lens `{SHAPE}` with unguided \
                     search; docs/guides/coverage.md shows how to write one"
                ))?;
                vec![SHAPE.to_owned()]
            }
            None => own.clone(),
        };
        if guiding.is_empty() {
            return Err(Error::Usage("--lens names no lens to compare with unguided search".to_owned()));
        }
        guiding.chunks(1).try_for_each(open)?;
        if own.len() > 2 {
            own.retain(|lens| lens != WHOLE_STATE);
        }
        if own.len() < 3 {
            own.push(NEUTRAL.to_owned());
        }
        Ok((guiding, own))
    }
}
