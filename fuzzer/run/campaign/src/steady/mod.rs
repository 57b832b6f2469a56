//! The steady execution: one execution with a constant request rate and no faults, before a campaign on nodes
//! that are processes. Messages per operation, latencies and availability are meaningful only under those
//! conditions.

mod figures;

use crate::options::Audience;
use crate::plan::Plan;
use crate::verdict::{Account, Obligation, Verdict};
use misrule_engine::{Execution, Failure, IfDisabled, Mode, RecoveryEnd, TraceRecorder, Watcher, execute};
use misrule_files::failures::{Draws, Saved, Saver};
use misrule_files::{resolve, spec};
use misrule_host::clock::Stopwatch;
use misrule_host::deadline::Deadline;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_report::terminal::clean;
use misrule_world::{Choice, ClientEvent, Numbering, Report, Run, Setup, Traffic, Watch, mix, whole_core};
use std::time::Duration;

/// When the wall time is over, the nodes get this long for one more reply or step. If none comes, a node may
/// hang.
const LAST_REPLY: Duration = Duration::from_secs(2);

/// The options of the steady execution.
#[derive(Clone, Debug, PartialEq)]
pub struct SteadyOptions {
    /// How long clients send requests, on the nodes' clock.
    pub seconds: u64,
    /// Requests per second, above 0.
    pub rate: f64,
    /// The wall time after which it is stopped.
    pub patience: Duration,
    /// The share of requests that must succeed.
    pub availability: Option<f64>,
    /// The logs to print to standard error.
    pub logs: Logs,
}

/// Selects the lines that are printed for each step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Logs {
    /// The nodes' standard error.
    pub nodes: bool,
    /// Messages between nodes, when they are sent.
    pub sent: bool,
    /// Messages between nodes, when they arrive.
    pub received: bool,
}

/// A steady execution that has ended.
pub struct SteadyExecution {
    options: SteadyOptions,
    setup: Setup,
    pub(crate) traffic: Traffic,
    took: Duration,
    end: End,
    failure: Option<Failure>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Complete,
    /// The liveness phase was inconclusive.
    Inconclusive,
    /// The time limit or a signal stopped it.
    Stopped,
    /// The time limit stopped it while no node replied or a step did not end.
    Stuck,
}

impl SteadyExecution {
    /// Runs it with the target and the settings of a campaign.
    pub(crate) fn execute(
        session: &mut Session<'_>,
        plan: &Plan<'_>,
        options: SteadyOptions,
    ) -> Result<Self, Error> {
        let mut set = plan.options.set.clone();
        set.retain(|(name, _)| !["load", "interval"].contains(&name.as_str()));
        set.push(("load".to_owned(), options.seconds.to_string()));
        set.push(("interval".to_owned(), format!("{:.0}", (1e6 / options.rate).clamp(1.0, 3.6e9))));
        let settings = resolve::settings(plan.target, &set)?;
        let setup = Setup { settings, contract: plan.usual_contract(), lenses: Vec::new() };
        let mut run = plan.attached.open(&setup).map_err(|error| Error::Usage(error.to_string()))?;
        let nodes = run.vocabulary().nodes;
        let numbering = run.vocabulary().numbering;
        let choices = vec![Choice::Recover { core: whole_core(nodes) }];
        let watch = Watch { trace: true, ..Watch::default() };
        let mode = Mode { seed: mix(plan.search.seed), watch, if_disabled: IfDisabled::Skip };
        let started = Stopwatch::start();
        let mut execution = Execution::default();
        let timer = Timer {
            deadline: &plan.deadline,
            started,
            patience: options.patience,
            is_waiting: false,
            has_stopped: false,
        };
        let mut logger = Logger {
            session,
            logs: options.logs,
            numbering,
            trace_recorder: TraceRecorder::default(),
            timer,
        };
        plan.deadline.set(Some(options.patience.saturating_add(LAST_REPLY)));
        execute(&mut *run, mode, &choices, None, &mut logger, &mut Report::default(), &mut execution);
        let is_stopped = plan.deadline.has_canceled();
        let took = started.elapsed();
        plan.deadline.set(None);
        let failure = execution.violation.filter(|_| !is_stopped);
        failure.iter().try_for_each(|violation| spec::evaluated(plan.spec(), violation))?;
        let failure = failure
            .map(|violation| Failure::as_captured(violation, choices, logger.trace_recorder.capture(&*run)));
        let traffic = run.about().tally.traffic;
        // Nodes may take long to start.
        let has_begun = traffic.requests.iter().any(|requests| requests.asked > 0);
        let end = match execution.recovery.map(|it| it.end) {
            _ if is_stopped && has_begun && !logger.timer.has_stopped && !interrupt::requested() => {
                End::Stuck
            }
            _ if is_stopped => End::Stopped,
            Some(RecoveryEnd::Inconclusive) => End::Inconclusive,
            _ => End::Complete,
        };
        Ok(Self { options, setup, traffic, took, end, failure })
    }

    /// Whether it has found a failure.
    pub(crate) fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    fn is_stopped(&self) -> bool {
        matches!(self.end, End::Stopped | End::Stuck)
    }

    /// A note on the checks that were skipped because the execution was stopped.
    pub fn note(&self) -> Option<&'static str> {
        self.is_stopped()
            .then_some("the steady execution was stopped, so its final reads never ran or were not checked")
    }

    /// The share of requests that must succeed, if too few did or the execution was stopped early.
    fn unmet_availability(&self) -> Option<f64> {
        let is_unmet = |least: &f64| self.share() < *least || (self.is_stopped() && *least > 0.0);
        self.options.availability.filter(|least| self.failure.is_none() && is_unmet(least))
    }

    /// Whether the target has failed, also by serving too little. The share of successes in a stopped
    /// execution decides nothing.
    pub(crate) fn is_failure(&self) -> bool {
        self.has_failed() || self.unmet_availability().is_some() && !self.is_stopped()
    }

    /// Its own verdict.
    fn verdict(&self) -> Verdict {
        Account {
            has_failed: self.is_failure(),
            obligations: self.obligations().collect(),
            ..Account::default()
        }
        .verdict()
    }

    /// What it has left open.
    pub(crate) fn obligations(&self) -> impl Iterator<Item = Obligation> {
        let unmet = |name, lack: &str| Obligation::unmet(name, format!("steady execution: {lack}"));
        let unavailable = self.unmet_availability().map(|least| {
            let lack = if self.is_stopped() {
                format!("--availability asks for {least}, but it was stopped too early; raise --time-limit")
            } else {
                format!("{:.4} of the requests succeeded, and --availability asks for {least}", self.share())
            };
            unmet("availability", &lack)
        });
        let inconclusive = match self.end {
            End::Complete | End::Stopped => None,
            End::Inconclusive => Some(unmet("steady", "the liveness phase was inconclusive").unasked()),
            End::Stuck => {
                let lack = format!(
                    "it was stopped after over {} s without a reply; a node may hang, or a wrong reply may \
                     take long to refute",
                    LAST_REPLY.as_secs()
                );
                Some(unmet("steady", &lack))
            }
        };
        unavailable.into_iter().chain(inconclusive)
    }

    /// Writes the failure to a pending directory, in case the process is killed. Errors are left for
    /// [`report`](Self::report) to find.
    pub(crate) fn keep(&self, saver: &Saver<'_>) {
        if let Some(failure) = &self.failure {
            let saver = Saver { setup: &self.setup, drawn: Draws::None, ..*saver };
            let _ = saver.keep_captured(&failure.violation, &failure.found, failure.capture());
        }
    }

    /// Saves and shows its failure, unless the campaign has found the same in a schedule of its own.
    pub(crate) fn report(
        &self,
        session: &mut Session<'_>,
        saver: &Saver<'_>,
        audience: Audience,
        all: &mut Vec<Saved>,
    ) -> Result<(), Error> {
        let Some(failure) = &self.failure else { return Ok(()) };
        if all.iter().any(|saved| saved.record.fingerprint == failure.fingerprint.to_string()) {
            saver.discard(&failure.violation);
            return Ok(());
        }
        let number = all.len() + 1;
        let mut saved =
            Saver { setup: &self.setup, drawn: Draws::None, ..*saver }.save_at_once(failure, number)?;
        let text = format!("{}\n", saved.text);
        let problem = saved.problem.take();
        all.push(saved);
        if problem.is_none() {
            saver.discard(&failure.violation);
        }
        if audience == Audience::Terminal {
            session.out.styled(&text)?;
        }
        problem.map(Error::Write).map_or(Ok(()), Err)
    }
}

/// Stops the execution between two steps, once its wall time is over and the nodes have shown that they still
/// reply.
struct Timer<'a> {
    deadline: &'a Deadline,
    started: Stopwatch,
    patience: Duration,
    /// Whether a request was sent since the last reply to any client.
    is_waiting: bool,
    has_stopped: bool,
}

impl Timer<'_> {
    fn after_step(&mut self, report: &Report) {
        let events = || report.trace.iter().flat_map(|told| &told.clients);
        let has_reply = events().any(|event| matches!(event, ClientEvent::Answered { .. }));
        let has_request = events().any(|event| matches!(event, ClientEvent::Asked { .. }));
        self.is_waiting = !has_reply && (self.is_waiting || has_request);
        if !self.is_waiting && self.started.elapsed() >= self.patience && !self.deadline.has_canceled() {
            self.deadline.shorten_to(Duration::ZERO);
            self.has_stopped = true;
        }
    }
}

/// Keeps the steps for a report, and prints what [`Logs`] asks for.
struct Logger<'s, 'a> {
    session: &'s mut Session<'a>,
    logs: Logs,
    numbering: Numbering,
    trace_recorder: TraceRecorder,
    timer: Timer<'s>,
}

impl Logger<'_, '_> {
    fn print(&mut self, report: &Report) {
        let Some(told) = report.trace.as_ref().filter(|_| self.logs != Logs::default()) else { return };
        let Logs { nodes, sent, received } = self.logs;
        let node = told.node.map_or_else(|| "-".to_owned(), |node| self.numbering.name(node));
        let is_wanted =
            |line: &&String| sent && line.starts_with("sent ") || received && line.starts_with("got ");
        for line in told.effects.iter().filter(is_wanted).chain(told.log.iter().filter(|_| nodes)) {
            let _ = writeln!(self.session.err, "{node:<3} {}", clean(line));
        }
    }
}

impl Watcher for Logger<'_, '_> {
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.print(report);
        self.trace_recorder.on_step(step, run, report);
        self.timer.after_step(report);
    }

    fn on_recovery_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.print(report);
        self.trace_recorder.on_recovery_step(step, run, report);
        self.timer.after_step(report);
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, End, Logs, Setup, SteadyExecution, SteadyOptions, Traffic, Verdict};
    use misrule_world::{Contract, Settings};

    #[test]
    fn a_stopped_execution_passes_unless_it_leaves_a_question_open() {
        for (end, availability, verdict) in [
            (End::Complete, Some(0.9), Verdict::Pass),
            (End::Stopped, None, Verdict::Pass),
            (End::Stopped, Some(0.0), Verdict::Pass),
            (End::Stopped, Some(0.9), Verdict::Unknown),
            (End::Stuck, None, Verdict::Unknown),
        ] {
            let setup =
                Setup { settings: Settings::default(), contract: Contract::default(), lenses: Vec::new() };
            let took = Duration::ZERO;
            let options =
                SteadyOptions { seconds: 1, rate: 1.0, patience: took, availability, logs: Logs::default() };
            let steady =
                SteadyExecution { options, setup, traffic: Traffic::default(), took, end, failure: None };
            assert_eq!(steady.verdict(), verdict, "{end:?}, {availability:?}");
            assert_eq!(steady.obligations().count(), usize::from(verdict == Verdict::Unknown));
            assert_eq!(steady.note().is_some(), end != End::Complete);
        }
    }
}
