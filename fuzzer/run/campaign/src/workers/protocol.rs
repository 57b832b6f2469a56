//! The messages between a supervisor and its workers.

use super::file_job::{FileJob, Outcome};
use crate::bugs::base::Base;
use crate::corpus::Corpus;
use crate::goals::Witness;
use crate::options::Options;
use crate::plan::Plan;
use misrule_engine::Failure;
use misrule_files::failures::{Saved, Saver};
use misrule_files::spec::Spec;
use misrule_report::Style;
use misrule_search::{Done, Found, Job, KeptExecution, Seed};
use misrule_world::Choice;
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::time::Duration;

/// The only argument of a worker process.
pub(super) const ARGUMENT: &str = "--misrule-worker";

/// How often a job reports its progress.
pub(super) const REPORT_EVERY: Duration = Duration::from_millis(200);

/// The first message to a worker.
#[derive(Serialize, Deserialize)]
pub(super) struct WorkerConfig {
    /// The worker's memory limit, in MiB.
    pub(super) memory: u64,
    /// The campaign that it works for, if any.
    pub(super) campaign: Option<CampaignConfig>,
}

/// All that a worker needs to know of its campaign.
#[derive(Serialize, Deserialize)]
pub(crate) struct CampaignConfig {
    pub(super) target: String,
    pub(super) options: Options,
    pub(super) corpus: Corpus,
    pub(super) seeds: Vec<Seed>,
    pub(super) records_behavior: bool,
    pub(super) base: Option<Base>,
    /// The run directory, as it is shown.
    pub(super) folder: OsString,
    pub(super) program: Option<String>,
    pub(super) is_colored: bool,
}

impl CampaignConfig {
    pub(crate) fn of(plan: &Plan<'_>, corpus: &Corpus, base: Option<&Base>, saver: &Saver<'_>) -> Self {
        Self {
            target: plan.target.name.to_owned(),
            options: plan.options.clone(),
            corpus: corpus.clone(),
            seeds: plan.search.seeds.to_vec(),
            records_behavior: plan.search.records_behavior,
            base: base.cloned(),
            folder: saver.folder.shown.clone().into(),
            program: saver.program.map(str::to_owned),
            is_colored: saver.style == Style::Color,
        }
    }
}

/// A request to a worker. A journal is a file to which each choice is written before it runs.
#[derive(Serialize, Deserialize)]
pub(crate) enum Order {
    /// Do a job of the campaign.
    Run { job: Job, journal: Option<OsString> },
    /// Write the directory of one of its failures.
    Save(Box<Failure>, usize),
    /// Minimize and save an execution that reached the campaign's goal, or this height of its scenario.
    Witness(KeptExecution, usize),
    /// Do a job on one file, outside a campaign.
    FileJob { job: Box<FileJob>, starts_programs: bool },
    /// Execute the text of a schedule, and repair choices that do not fit.
    Attempt { schedule: String, spec: Option<Spec>, journal: OsString },
}

/// A progress report of a busy worker. A worker that sends none for too long is killed.
#[derive(Serialize, Deserialize)]
pub(crate) enum Progress {
    /// A replay or an execution still runs.
    Alive,
    /// A note on a cluster that is slow to start.
    Starting(String),
    /// How far a task is.
    Task(misrule_search::Progress),
    /// An execution failed.
    Failed(Box<Found>),
    /// The shortest schedule of a minimization so far.
    Shortest(Vec<Choice>),
}

/// A worker's response to an order.
#[derive(Serialize, Deserialize)]
pub(crate) enum Answer {
    /// The result of a job. If the job was stopped, the result depends on timing.
    Done { done: Done, was_stopped: bool },
    /// The job met an evaluation error of the specification, or a call that is not simulated.
    NotEvaluated(String),
    /// The machine kept a node of the job from running.
    MachineFailed(String),
    /// The failure's directory, or why none could be made.
    Saved(Result<Box<Saved>, String>),
    /// The schedule that reaches the goal, if it does so again, or why it could not be saved.
    Witness(Result<Option<Witness>, String>),
    /// The result of a file job.
    FileJob(Box<Result<Outcome, String>>),
    /// The attempt did not end the process.
    Survived,
}
