//! Repeats the search of a finished run, while other lenses look on.
//!
//! Measuring during the run would charge each arm for the lenses, and most of all the arm with the cheapest
//! steps. The search is deterministic, so its repeat has the same executions, and may take any time.

use crate::experiment::reach::{PERIODS, Reach, States, is_guided_by};
use misrule_files::lenses::{Record, Sample};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::files::read_text;
use misrule_host::session::Session;
use misrule_search::{
    Campaign, Conformance, Observer, Options, Progress, RecoveryWhen, Snapshots, Tasks, Work,
};
use misrule_world::{Key, Setup, mix};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// The fields of `manifest.json` that decide the executions of an experiment's campaign.
#[derive(Deserialize)]
struct Manifest {
    target: String,
    seed: u64,
    shards: u32,
    guidance: String,
    lens: Vec<String>,
    refinements: Vec<String>,
    contract: String,
    faults: String,
    settings: BTreeMap<String, String>,
    conformance: String,
    recovery: String,
    steps_max: u32,
    stop_after_executions: Option<u64>,
}

impl Manifest {
    fn read(session: &Session<'_>, run: &Path) -> Result<Self, Error> {
        let path = run.join("manifest.json");
        serde_json::from_str(&read_text(session, &path)?)
            .map_err(|error| Error::Input(format!("{}: {error}", path.display())))
    }

    fn options(&self, session: &Session<'_>) -> Result<Options, Error> {
        Ok(Options {
            seed: self.seed,
            shards: self.shards,
            guidance: self.guidance.clone(),
            refinements: self.refinements.clone(),
            faults: resolve::faults(session, &self.faults)?,
            stop_after_executions: self.stop_after_executions,
            stop_after_failures: 0,
            steps_max: self.steps_max,
            conformance: named(&Conformance::ALL, &self.conformance),
            recovery: named(&RecoveryWhen::ALL, &self.recovery),
            ..Options::default()
        })
    }
}

fn named<T: Copy + Default>(all: &[(T, &str)], word: &str) -> T {
    all.iter().find(|(_, known)| *known == word).map(|(value, _)| *value).unwrap_or_default()
}

/// What the first `steps` of the run reached, as seen by those of the lenses `names` that did not guide it.
pub(super) fn measure(session: &Session<'_>, run: &Path, names: &str, steps: u64) -> Result<Reach, Error> {
    let record = Record::read(&session.at(run), run)?;
    let manifest = Manifest::read(session, run)?;
    let options = manifest.options(session)?;
    let target = session.target(&manifest.target)?;
    let settings = resolve::settings(target, &Vec::from_iter(manifest.settings))?;
    let mut lenses =
        resolve::lenses(target, &settings, Some(names), "rounds", resolve::ModelLenses::Preferred)?;
    lenses.retain(|lens| !is_guided_by(&record.run.lens, lens));
    let contract = resolve::contract(target.contract, Some(&manifest.contract))?;
    let setup = Setup { settings, contract, lenses: manifest.lens };
    let campaign = Campaign { target, setup: &setup, options: &options, corpus: &[] };
    let mut onlooker = Onlooker {
        states: vec![States::default(); lenses.len()],
        lenses,
        samples: &record.samples,
        steps_max: steps.min(record.run.steps),
        ..Onlooker::default()
    };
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
        let text = "its repeat ran other executions; `check` says whether the target is deterministic";
        return Err(Error::Input(format!("{}: {text}", run.display())));
    }
    let goals = tasks.outcome(true).summary.tally.sometimes.into_iter().filter(|(_, count)| *count > 0);
    Ok(Reach {
        goals: goals.map(|(name, _)| name.to_owned()).collect(),
        states: onlooker.lenses.into_iter().zip(onlooker.states).collect(),
    })
}

/// Collects the states of the repeat, and compares its progress with that of the run.
#[derive(Default)]
struct Onlooker<'a> {
    lenses: Vec<String>,
    states: Vec<States>,
    /// The run's samples that the repeat has not passed yet.
    samples: &'a [Sample],
    steps_max: u64,
    executions: u64,
    steps: u64,
    steps_before_task: u64,
    has_differed: bool,
}

impl Onlooker<'_> {
    fn is_done(&self) -> bool {
        self.has_differed || self.steps >= self.steps_max
    }
}

impl Observer for Onlooker<'_> {
    fn progress(&mut self, progress: &Progress) -> bool {
        self.executions += 1;
        self.steps = self.steps_before_task + progress.steps;
        if let [sample, later @ ..] = self.samples
            && (self.executions >= sample.executions || self.steps > sample.steps)
        {
            self.has_differed |= self.steps != sample.steps;
            self.samples = later;
        }
        self.is_done()
    }

    fn measures(&self) -> &[String] {
        &self.lenses
    }

    fn measured(&mut self, keys: &[Key]) {
        let period = (self.steps * u64::from(PERIODS) / self.steps_max) as u8;
        for key in keys {
            if let Some(states) = self.states.get_mut(usize::from(key.lens)) {
                states.insert(mix(mix(key.code) ^ u64::from(key.facet)) as u32, period);
            }
        }
    }
}
