//! Repeats the search of a finished run, while other lenses and scenarios look on.
//!
//! Measuring during the run would charge each arm for the lenses, and most of all the arm with the cheapest
//! steps. The search is deterministic, so its repeat has the same executions, and may take any time.

use super::onlooker::Onlooker;
use super::second_world::SecondWorld;
use crate::experiment::reach::{Reach, States, is_guided_by};
use misrule_campaign::{Limits, Options, Plan, plan::preview};
use misrule_files::lenses::Record;
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::files::read_text;
use misrule_host::session::Session;
use misrule_search::{Campaign, Conformance, RecoveryWhen, Snapshots, Tasks, Work};
use misrule_world::Setup;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// The stages of scenarios, by their names.
pub(super) type Scenarios = BTreeMap<String, Vec<String>>;

/// The fields of `manifest.json` that decide the executions of an experiment's campaign.
#[derive(Deserialize)]
struct Manifest {
    target: String,
    seed: u64,
    shards: u32,
    guidance: String,
    lens: Vec<String>,
    contract: String,
    faults: String,
    settings: BTreeMap<String, String>,
    #[serde(default)]
    vary: Vec<String>,
    conformance: String,
    recovery: String,
    steps_max: u32,
    stop_after_executions: Option<u64>,
}

impl Manifest {
    fn read(session: &Session<'_>, run: &Path) -> Result<Self, Error> {
        let path = run.join("manifest.json");
        let mut manifest: Self = serde_json::from_str(&read_text(session, &path)?)
            .map_err(|error| Error::Input(format!("{}: {error}", path.display())))?;
        manifest.contract = misrule_host::migrate::contract(&manifest.contract);
        let stored = std::mem::take(&mut manifest.settings);
        manifest.settings.extend(misrule_files::migrate::settings(session.target(&manifest.target)?, stored));
        Ok(manifest)
    }

    /// The options that say what is searched.
    fn system(&self) -> Options {
        Options {
            contract: Some(self.contract.clone()),
            faults: self.faults.clone(),
            set: Vec::from_iter(self.settings.clone()),
            vary: self.vary.clone(),
            ..Options::default()
        }
    }

    fn options(&self) -> Options {
        Options {
            seed: Some(self.seed),
            shards: self.shards,
            strategy: Some(self.guidance.clone()),
            lens: Some(self.lens.join(",")),
            executions: self.stop_after_executions,
            stop_after: 0,
            steps_max: Some(self.steps_max),
            conformance: Some(named(&Conformance::ALL, &self.conformance)),
            recovery: named(&RecoveryWhen::ALL, &self.recovery),
            limits: Limits { workers: Some(0), ..Limits::default() },
            ..self.system()
        }
    }
}

fn named<T: Copy + Default>(all: &[(T, &str)], word: &str) -> T {
    all.iter().find(|(_, known)| *known == word).map_or_default(|(value, _)| *value)
}

/// What the first `steps` of the run reached: the states of those of the lenses `names` that did not guide
/// it, and the scenarios.
pub(super) fn measure(
    session: &Session<'_>,
    run: &Path,
    names: &str,
    scenarios: &Scenarios,
    steps: u64,
) -> Result<Reach, Error> {
    let record = Record::read(&session.at(run), run)?;
    let manifest = Manifest::read(session, run)?;
    let target = session.target(&manifest.target)?;
    let plan = preview::plan(session, target, &manifest.options())?;
    let settings = preview::settings_for_lenses(&plan);
    let mut lenses =
        resolve::lenses(target, &settings, Some(names), "rounds", resolve::ModelLenses::Preferred)?;
    lenses.retain(|lens| !is_guided_by(&record.run.lens, lens));
    // A scenario guides the search of its world, so each gets another: that of `fuzz --goal`.
    let mut watching = Vec::new();
    for (name, stages) in scenarios {
        let asked = Options { goal: Some(name.clone()), stages: Some(stages.clone()), ..manifest.system() };
        watching.push((name.as_str(), preview::plan(session, target, &asked)?));
    }
    let varied = &plan.search.varied;
    let onlooker = |world_of_lenses| Onlooker {
        lenses: lenses.clone(),
        world_of_lenses,
        states: vec![States::default(); lenses.len()],
        awaited: watching
            .iter()
            .map(|(name, it)| (*name, SecondWorld::new(&it.attached, it.setup.clone(), varied)))
            .collect(),
        samples: &record.samples,
        steps_max: steps.min(record.run.steps),
        ..Onlooker::default()
    };
    // Lenses are cheapest in the world of the search, but there they may change it: one that runs the model
    // gives the signal `goals` more to report. Only a repeat without them says anything about the target.
    if let Some(reach) = repeat(&plan, onlooker(None))? {
        return Ok(reach);
    }
    let apart = SecondWorld::new(target, Setup { lenses: lenses.clone(), ..plan.setup.clone() }, varied);
    repeat(&plan, onlooker(Some(apart)))?.ok_or_else(|| {
        let text = "its repeat ran other executions; `check` says whether the target is deterministic";
        Error::Input(format!("{}: {text}", run.display()))
    })
}

/// `None` if the repeat has other executions than the run.
fn repeat(plan: &Plan<'_>, mut onlooker: Onlooker<'_>) -> Result<Option<Reach>, Error> {
    let campaign = Campaign { target: plan.target, setup: &plan.setup, options: &plan.search, corpus: &[] };
    let mut tasks = Tasks::new(campaign);
    let mut snapshots = Snapshots::default();
    while !onlooker.is_done()
        && let Some(work) = tasks.next_work()
    {
        // The run has judged its failures already.
        let (Work::Task(_), Some(job)) = (work, tasks.job(work)) else { continue };
        onlooker.steps_before_task = onlooker.steps;
        let done = job.run(&campaign, &mut snapshots, &mut onlooker)?;
        tasks.put(work, done, Duration::ZERO);
    }
    if onlooker.has_differed || !onlooker.is_done() {
        return Ok(None);
    }
    let goals = tasks.outcome(true).summary.tally.sometimes.into_iter().filter(|(_, count)| *count > 0);
    Ok(Some(Reach {
        goals: goals.map(|(name, _)| name.to_owned()).collect(),
        states: onlooker.lenses.into_iter().zip(onlooker.states).collect(),
        scenarios: onlooker.matched,
        steps: onlooker.steps_max,
    }))
}
