//! The status of a campaign: the content of `status.json`, and a line of `stats.jsonl`.

use misrule_host::files::quoted;
use misrule_host::process;
use misrule_report::Exercised;
use misrule_report::terminal::{clean, counted};
use serde::{Deserialize, Serialize};
use std::fmt::Write;
use std::time::Duration;

/// An older status means that the campaign has stopped. A running campaign writes its status each second.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// The current state of a campaign. The supervisor fills it in a few times a second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Status {
    /// The target.
    pub target: String,
    /// Seconds since the campaign began, those of earlier sessions included.
    pub seconds: f64,
    /// Seconds that are left, if there is a limit of time.
    pub seconds_left: Option<f64>,
    /// Executions so far.
    pub executions: u64,
    /// Executed steps so far.
    pub steps: u64,
    /// Steps that the campaign may take, if there is a limit.
    pub steps_limit: Option<u64>,
    /// Executions that the campaign may take, if there is a limit.
    pub executions_limit: Option<u64>,
    /// Coverage points so far.
    pub cells: u64,
    /// The lenses that guide the search, as of the last generation.
    pub guiding: Vec<String>,
    /// Seconds since the last new coverage point.
    pub seconds_since_new: f64,
    /// The progress of the last minute.
    pub recent: Recent,
    /// Finished generations.
    pub generations: u32,
    /// New failures and those that the corpus records, in the order in which they were found.
    pub failures: Vec<FailureStatus>,
    /// The bugs of the regression corpus.
    pub bugs: Vec<BugStatus>,
    /// Counts of faults, requests, goals and model steps, as of the last generation.
    pub exercised: Vec<Exercised>,
    /// Workers by name.
    pub workers: Vec<WorkerStatus>,
    /// Whether the campaign has run every schedule in the scope of its strategy.
    pub exhausted: bool,
    /// Why the campaign has ended, if it has.
    pub ended: Option<String>,
    /// Distinct warnings so far.
    pub warnings: Vec<String>,
    /// The CPU time of this session with its nodes, if it has no workers.
    pub cpu_seconds: Option<f64>,
    /// The process that runs the campaign.
    pub process: Option<Process>,
}

/// Identifies a process, also to a reader on another machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    namespace: String,
    id: u32,
    started: u64,
}

impl Process {
    /// This process. `None` without Linux's `/proc`.
    pub fn own() -> Option<Self> {
        let id = std::process::id();
        Some(Self { namespace: process::namespace()?, id, started: process::started(id)? })
    }

    fn has_ended(&self) -> bool {
        process::namespace().as_ref() == Some(&self.namespace) && process::has_ended(self.id, self.started)
    }
}

impl Status {
    /// How many failures the corpus does not record.
    pub fn new_failures(&self) -> u64 {
        self.failures.iter().filter(|failure| !failure.known).count() as u64
    }

    /// How often workers were started again.
    pub fn restarts(&self) -> u64 {
        self.workers.iter().map(|worker| u64::from(worker.restarts)).sum()
    }

    /// Whether the campaign is still running, given the age of its status file.
    pub fn is_running(&self, age: Duration) -> bool {
        self.ended.is_none() && age < SILENCE_MAX && !self.process.as_ref().is_some_and(Process::has_ended)
    }
}

/// What a campaign did over the last minute, or since its session began if that is shorter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Recent {
    /// The length of this time in seconds.
    pub seconds: f64,
    /// New executions.
    pub executions: u64,
    /// New steps.
    pub steps: u64,
    /// New coverage points.
    pub cells: u64,
}

/// A failure, as the status shows it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FailureStatus {
    /// The first digits of its fingerprint.
    pub id: String,
    /// Its ID, once it is saved.
    pub failure: Option<String>,
    /// The open bug that excuses it.
    pub bug: Option<String>,
    /// Whether the base build has it too.
    pub on_base: bool,
    /// The day on which an earlier run first had it.
    pub first_seen: Option<String>,
    /// The property that it violates.
    pub property: String,
    /// Seconds from the start of the campaign to when it was found first.
    pub seconds_found: f64,
    /// How often it was found.
    pub count: u64,
    /// Whether the corpus records it.
    pub known: bool,
    /// Steps of the schedule that was found first.
    pub steps_found: u64,
    /// Steps of the shortest schedule so far.
    pub steps: u64,
    /// Whether it is being minimized.
    pub minimizing: bool,
}

/// What a campaign has seen of a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// Its schedules still fail.
    Ongoing,
    /// It is open, but one of its schedules no longer fails as recorded.
    Changed,
    /// It is closed, and its guards pass.
    Fixed,
    /// It is closed, but one of its guards no longer passes as recorded.
    Back,
}

impl Stage {
    /// Its name in output.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ongoing => "ongoing",
            Self::Changed => "changed",
            Self::Fixed => "fixed",
            Self::Back => "back",
        }
    }
}

/// A bug of the regression corpus, and what a campaign has seen of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BugStatus {
    /// Its name.
    pub name: String,
    /// What the campaign has seen.
    pub state: Stage,
    /// The failing executions that it has excused.
    pub count: u64,
    /// The day on which it was first seen; empty if its file has none.
    pub since: String,
    /// Its place in the tracker; empty if its file has none.
    pub link: String,
}

impl BugStatus {
    /// All but its name.
    pub fn in_words(&self, program: &str) -> String {
        let Self { name, since, link, count, state } = self;
        let what = match state {
            Stage::Ongoing if *count == 0 => "ongoing, but not found again".to_owned(),
            Stage::Ongoing if *count == 1 => "ongoing, found once".to_owned(),
            Stage::Ongoing => format!("ongoing, found {}", counted(*count, "time")),
            Stage::Changed => {
                let doubt = if *count > 0 { ", so what it has excused may be another bug" } else { "" };
                format!(
                    "fails no longer as recorded{doubt}; after a fix, run {program} regress --fixed {}",
                    quoted(name)
                )
            }
            Stage::Fixed => "fixed".to_owned(),
            Stage::Back => "fixed, but a guard no longer passes".to_owned(),
        };
        let since = if since.is_empty() { String::new() } else { format!("; first seen {since}") };
        let link = if link.is_empty() { String::new() } else { format!("; {link}") };
        format!("{what}{since}{link}")
    }

    /// A line for each bug that needs attention. The fixed ones only grow in number, so they are counted.
    pub fn lines(all: &[Self], program: &str) -> String {
        let (fixed, others): (Vec<_>, Vec<_>) = all.iter().partition(|bug| bug.state == Stage::Fixed);
        let line =
            |bug: &Self| format!("bug        {}: {}\n", clean(&bug.name), clean(&bug.in_words(program)));
        let mut out: String = others.into_iter().map(line).collect();
        if !fixed.is_empty() {
            let _ = writeln!(out, "fixed      {}, whose guards pass", counted(fixed.len() as u64, "bug"));
        }
        out
    }
}

/// A worker, as the status shows it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WorkerStatus {
    /// Its name: a number, behind the machine's name where there are several machines.
    pub name: String,
    /// Executions a second over the last seconds.
    pub rate: f64,
    /// What it does, e.g. `generation 7, task 3` or `minimizes logs-match`.
    pub task: String,
    /// How often its process died and was started again.
    pub restarts: u32,
}

/// How far a campaign was at some moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// Seconds since the campaign began, without the time between its sessions.
    pub seconds: f64,
    /// Executions so far.
    pub executions: u64,
    /// Executed steps so far.
    pub steps: u64,
    /// Coverage points so far.
    pub cells: u64,
    /// New failures so far.
    pub failures: u64,
    /// Workers at that moment.
    pub workers: u64,
    /// How often workers were started again.
    pub restarts: u64,
    /// Finished generations.
    pub generations: u32,
}

impl From<&Status> for Sample {
    fn from(status: &Status) -> Self {
        Self {
            seconds: (status.seconds * 10.0).round() / 10.0,
            executions: status.executions,
            steps: status.steps,
            cells: status.cells,
            failures: status.new_failures(),
            workers: status.workers.len() as u64,
            restarts: status.restarts(),
            generations: status.generations,
        }
    }
}
