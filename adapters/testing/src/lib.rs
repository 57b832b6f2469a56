//! What the tests of the adapters share: [`open`] opens a target, a [`Driver`] runs drawn executions, and
//! [`campaign`] runs the search.

mod assertions;
mod drawable;

pub use assertions::*;
pub use drawable::assert_drawable;

use misrule_engine::ChoiceGenerator;
use misrule_search::{Campaign, CampaignError, Done, Observer, Outcome, Snapshots, Tasks};
use misrule_world::{Choice, Enabled, FaultProfile, NodeId, Report, Rng, Run, Target, Violation, Watch};
use std::time::Duration;

/// The model follows each step and is compared with the implementation.
pub const FOLLOWED: Watch = Watch { keys: false, model: true, conformance: true, trace: false };

/// Opens a target with these settings, contract words and lenses.
///
/// # Panics
/// If the target refuses them.
pub fn open(target: &Target, given: &[(&str, &str)], contract: &str, lenses: &[&str]) -> Box<dyn Run> {
    let run = target.setup(given, contract, lenses).and_then(|setup| target.open(&setup));
    run.unwrap_or_else(|error| panic!("{}: {error}", target.name))
}

/// Makes a choice at the given node.
pub type Also = fn(NodeId, &mut Rng) -> Choice;

/// What to run.
#[derive(Clone, Copy, Debug)]
pub struct Drive {
    /// Random seed.
    pub seed: u64,
    /// Steps in all.
    pub steps: u64,
    /// Steps of an execution.
    pub length: u64,
    /// What is watched.
    pub watch: Watch,
    /// Makes one choice in fifty.
    pub also: Option<Also>,
}

impl Default for Drive {
    fn default() -> Self {
        Self { seed: 1, steps: 100_000, length: 1_000, watch: FOLLOWED, also: None }
    }
}

/// What happened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Driven {
    /// Executed steps.
    pub steps: u64,
    /// Keys that lenses made.
    pub keys: usize,
    /// The violation that ended it.
    pub violation: Option<Violation>,
    /// The property of the model that was broken in the same step.
    pub model_property: Option<&'static str>,
}

/// Draws choices and executes them. It keeps its buffers, so that tests can count allocations.
pub struct Driver {
    generator: ChoiceGenerator,
    report: Report,
}

impl Driver {
    /// A driver that injects these faults.
    pub fn new(faults: FaultProfile) -> Self {
        let mut report = Report::default();
        report.keys.reserve(1_000);
        Self { generator: ChoiceGenerator::new(faults), report }
    }

    /// Runs executions until all steps are done or one fails.
    pub fn drive(&mut self, run: &mut dyn Run, drive: Drive) -> Driven {
        self.drive_seen(run, drive, &mut |_, _| {})
    }

    /// The same, and calls `see` before each step.
    ///
    /// # Panics
    /// If nothing can happen any more.
    pub fn drive_seen(
        &mut self,
        run: &mut dyn Run,
        drive: Drive,
        see: &mut dyn FnMut(&Enabled, Choice),
    ) -> Driven {
        let (Self { generator, report }, mut rng) = (self, Rng::new(drive.seed));
        let mut driven = Driven::default();
        while driven.steps < drive.steps {
            if driven.steps % drive.length == 0 {
                run.reset(drive.seed + driven.steps, drive.watch, report);
                generator.reset(run.enabled(), &mut rng);
            }
            let enabled = run.enabled();
            let choice = match drive.also.filter(|_| rng.chance(1, 50)) {
                Some(also) => also(rng.below(u32::from(enabled.nodes)) as NodeId, &mut rng),
                None => generator.pick(enabled, &mut rng).expect("something can always happen"),
            };
            see(enabled, choice);
            run.step(choice, report);
            driven.steps += 1;
            driven.keys += report.keys.len();
            if report.violation.is_some() {
                driven.violation = report.violation.take();
                driven.model_property = report.model_property;
                break;
            }
        }
        driven
    }
}

impl Default for Driver {
    fn default() -> Self {
        Self::new(FaultProfile::Default)
    }
}

/// Runs the jobs of a search in order, without the files and reports of a real campaign, and returns all its
/// counts.
///
/// # Errors
/// A target that cannot be opened or a strategy that does not exist, before anything runs; an internal error.
pub fn campaign(campaign: &Campaign<'_>, observer: &mut dyn Observer) -> Result<Outcome, CampaignError> {
    let (mut tasks, mut snapshots) = (Tasks::new(*campaign), Snapshots::default());
    while let Some(work) = tasks.next_work() {
        let Some(job) = tasks.job(work) else { break };
        let done = job.run(campaign, &mut snapshots, observer)?;
        let is_stopped = matches!(&done, Done::Task(result) if result.is_stopped);
        tasks.put(work, done, Duration::ZERO);
        if is_stopped {
            return Ok(tasks.outcome(true));
        }
    }
    Ok(tasks.outcome(false))
}
