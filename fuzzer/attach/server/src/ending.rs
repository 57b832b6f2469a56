//! The user's part of the end of an execution. After the cluster has recovered, the template's last command
//! or the test suite runs, each client makes the final requests, and the checker reads the history.

use crate::antithesis::Prefix;
use crate::config::{Config, Kind, OwnChecker};
use crate::doubt::Doubt;
use crate::evidence::Evidence;
use crate::execution::Execution;
use crate::overtime::Missing;
use crate::own_checker::{self, Verdict};
use crate::suite::{self, Steadiness};
use misrule_engine::haste::{is_expected, may_hurry};
use misrule_world::{Choice, Cluster, Direction, Enabled, NO_CLIENT, NodeId, Violation, bits, unsupported};
use std::collections::VecDeque;
use std::time::Duration;

/// Without a request that shows when servers are back, they get this long.
const SETTLING: Duration = Duration::from_secs(5);
/// While a failure is minimized, a check gets only this long to pass.
const HURRIED: Duration = Duration::from_secs(2);
/// A checker gets this many times `patience`, in real time.
const CHECKER_PATIENCE: u32 = 3;
/// A checker that expects the last replies would otherwise seem to have found a loss.
const WITHOUT_REPLIES: &str =
    "\nThe cluster has not served all requests for the end, so the history lacks some of their replies.";
const WITHOUT_SKIPS: &str =
    "\nThe servers count as replicas, so no clock has skipped ahead. If they may be late, raise `patience`.";

#[derive(Clone, Copy)]
enum Stage {
    /// The commands of the template get time to finish.
    Draining,
    LastCommand,
    /// The next run of the test suite begins at this time.
    BeforeTests(Duration),
    /// A run of the test suite has until this time.
    Testing(Duration),
    /// The next round of final requests begins at this time.
    Pausing(Duration),
    Requesting,
}

#[derive(Clone)]
pub(crate) struct Ending {
    stage: Stage,
    /// When the wait for commands began, or the first round.
    begun: Duration,
    core: u64,
    /// The node and the operation of each request that this round has yet to make.
    left: VecDeque<(NodeId, u8)>,
    /// What the last verdict blames the servers for, if more time could clear them.
    overdue: Option<Missing>,
    /// Whether the overtime has run since the last step.
    resumes: bool,
    /// For how long the final requests may fail.
    requests_for: Option<Duration>,
    steadiness: Steadiness,
}

/// Lets the checker read the history so far. A failure, or an error of the checker, ends the phase.
/// `has_replies` says whether the requests for the end have succeeded.
pub(crate) fn check_history(
    config: &Config,
    execution: &mut Execution,
    has_replies: bool,
) -> Result<Verdict, Direction> {
    let (Some(checker), Some(history)) = (&config.checker, &execution.history) else {
        return Ok(Verdict::Pass);
    };
    let note = if has_replies || config.final_operations() == 0 { "" } else { WITHOUT_REPLIES };
    let verdict = match checker {
        OwnChecker::Program(program) => {
            own_checker::check(program, history.text(), CHECKER_PATIENCE * config.patience)
                .map_err(|why| Direction::Failed(unsupported(why + note)))?
        }
        // It has seen each entry already.
        OwnChecker::Spec => Verdict::Pass,
    };
    match &verdict {
        Verdict::Fail(complaint) => {
            let mut violation = complaint.violation();
            violation.message += note;
            return Err(Direction::Failed(violation));
        }
        Verdict::Pass if history.has_success => execution.count_as_checked(),
        _ => {}
    }
    Ok(verdict)
}

/// Whether a check that has failed like this, and for this long, gets another try. It may still turn into the
/// failure that is minimized.
fn is_patient(failure: &Violation, passed: Duration, config: &Config, execution: &Execution) -> bool {
    // With an excuse, the end of the wait would be no failure.
    let is_excused = execution.has_failed_disk() || execution.excuses.has_been_operated;
    let is_wanted =
        || is_expected(&Evidence::of(config, execution).explain(Direction::Failed(failure.clone())));
    passed < config.outage_max() && (passed < HURRIED || is_excused || !(is_wanted() && may_hurry()))
}

impl Ending {
    pub(crate) fn new(begun: Duration, core: u64) -> Self {
        Self {
            stage: Stage::Draining,
            begun,
            core,
            left: VecDeque::new(),
            overdue: None,
            resumes: false,
            requests_for: None,
            steadiness: Steadiness::default(),
        }
    }

    pub(crate) fn take_overdue(&mut self) -> Option<Missing> {
        self.overdue.take()
    }

    /// Makes the check that is overdue run again after the overtime.
    pub(crate) fn repeat(&mut self) {
        self.resumes = true;
        self.stage = match self.stage {
            Stage::Testing(_) => Stage::BeforeTests(Duration::ZERO),
            Stage::Requesting => Stage::Pausing(Duration::ZERO),
            other => other,
        };
    }

    fn blame(&mut self, missing: Missing, verdict: Direction) -> Direction {
        self.overdue = Some(missing);
        verdict
    }

    /// Whether an application, or a server that has exited, has yet to show that it stays up. No client may
    /// ask it, as none asks a worker.
    fn has_unsteady_server(&self, config: &Config, execution: &Execution) -> bool {
        let is_unsteady = |node| {
            let record = &execution.records[usize::from(node)];
            let own = config.node(node);
            (own.has_server() && own.kind == Some(Kind::App) || record.exits > 0)
                && record.is_unsteady(execution.now, config.patience)
        };
        let is_excused = execution.has_failed_disk() || execution.excuses.has_been_operated;
        execution.are_all(self.core) && !is_excused && bits(self.core).any(is_unsteady)
    }

    /// Whether a command runs although nothing shows that it gets anything done, and no later command takes
    /// its place.
    fn has_hanging_command(config: &Config, execution: &Execution) -> bool {
        !execution.commands.is_idle()
            && !execution.commands.has_checked_after_faults
            && config.commands(|prefix| matches!(prefix, Prefix::Eventually | Prefix::Suite)).is_empty()
    }

    /// Waits for the servers and the commands. Afterward it enters the next stage, and returns its first step
    /// if that is known.
    fn drain(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let now = execution.now;
        let passed = now.saturating_sub(self.begun);
        let is_idle = execution.commands.is_idle();
        let needs_time = config.has_template() || config.probe_operation().is_none();
        let is_unsteady = self.has_unsteady_server(config, execution);
        let hangs = Self::has_hanging_command(config, execution);
        if needs_time && passed < SETTLING
            || !is_idle && passed < config.patience
            || (is_unsteady || hangs || !is_idle && config.suite().is_some()) && passed < config.outage_max()
        {
            return Some(self.wait(Cluster::SECOND));
        }
        if is_unsteady {
            let stall = Direction::Stalled(format!("{} s", config.outage_max().as_secs()));
            return Some(self.blame(Missing::Progress, stall));
        }
        self.begun = now;
        if config.suite().is_some() && execution.are_all(self.core) {
            self.stage = Stage::BeforeTests(now);
            return None;
        }
        if let Some(command) = self.last_command(config, execution) {
            self.stage = Stage::LastCommand;
            return Some(Direction::Step(command));
        }
        // A command that hangs keeps the final check from running.
        let has_final_check = !config.commands(|prefix| prefix == Prefix::Finally).is_empty();
        if hangs || !is_idle && has_final_check {
            execution.give_up(Doubt::HangingCommand);
        }
        self.stage = Stage::Pausing(now);
        None
    }

    /// The test suite has ended, or has had its time. Returns the end of the phase, if that is a failure.
    fn conclude_tests(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let now = execution.now;
        let passed = now.saturating_sub(self.begun);
        let hangs =
            (!execution.commands.is_idle()).then(|| suite::violation("the tests do not end".to_owned()));
        let failure = hangs.or_else(|| execution.suite.failure.clone());
        self.steadiness.count(failure.is_none());
        match failure {
            None if self.steadiness.is_shown() || execution.is_calm() => {}
            None => {
                self.stage = Stage::BeforeTests(now);
                return None;
            }
            // The pauses double, since each run is costly.
            Some(failure) if is_patient(&failure, passed, config, execution) => {
                self.stage = Stage::BeforeTests(now + passed.max(Duration::from_secs(1)));
                return None;
            }
            Some(_) if execution.has_failed_disk() || execution.excuses.has_been_operated => {
                execution.give_up(Doubt::Tests);
            }
            Some(mut failure) => {
                let runs = self.steadiness.in_words();
                let when = format!("{} s after the faults have stopped, {runs}", passed.as_secs());
                failure.message.insert_str(0, &when);
                return Some(self.blame(Missing::Progress, Direction::Failed(failure)));
            }
        }
        self.stage = Stage::Pausing(now);
        self.begun = now;
        None
    }

    fn wait(&self, timer: u8) -> Direction {
        Direction::Step(Choice::Timer { node: self.core.trailing_zeros() as NodeId, timer })
    }

    pub(crate) fn next(
        &mut self,
        config: &Config,
        execution: &mut Execution,
        enabled: &Enabled,
    ) -> Direction {
        if let Some(doubt) = execution.excuses.unwatched {
            return execution.give_up(doubt);
        }
        let now = execution.now;
        // The first try may meet a connection that a skip has expired, so checks get `patience` again.
        if std::mem::take(&mut self.resumes) {
            self.begun = (now + config.patience).saturating_sub(config.outage_max());
            self.requests_for = Some(config.outage_max());
        }
        let passed = now.saturating_sub(self.begun);
        let is_idle = execution.commands.is_idle();
        match self.stage {
            Stage::Draining => {
                if let Some(direction) = self.drain(config, execution) {
                    return direction;
                }
            }
            Stage::BeforeTests(until) | Stage::Pausing(until) if now < until => {
                return self.wait(Cluster::SECOND);
            }
            Stage::BeforeTests(_) => {
                let (node, operation) = config.suite().expect("only a suite leads here");
                self.stage = Stage::Testing(now + config.outage_max());
                return Direction::Step(Choice::Request { node, operation, argument: 0, client: NO_CLIENT });
            }
            Stage::Testing(until) if !is_idle && now < until => return self.wait(Cluster::SECOND),
            Stage::Testing(_) => {
                if let Some(end) = self.conclude_tests(config, execution) {
                    return end;
                }
            }
            Stage::LastCommand if !is_idle && passed < config.outage_max() => {
                return self.wait(Cluster::SECOND);
            }
            Stage::LastCommand => {
                if !is_idle {
                    execution.give_up(Doubt::HangingCommand);
                }
                self.stage = Stage::Pausing(now);
                self.begun = now;
            }
            Stage::Pausing(_) => {
                let requests = |node| bits(config.final_operations()).map(move |operation| (node, operation));
                self.left.extend(bits(self.core & config.clients()).flat_map(requests));
                self.stage = Stage::Requesting;
                execution.requests.failing = 0;
            }
            Stage::Requesting if enabled.clients_waiting != 0 => return self.wait(Cluster::REPLIES),
            Stage::Requesting => {
                if let Some((node, operation)) = self.left.pop_front() {
                    return Direction::Request { node, operation, client: 0 };
                }
                if let Some(end) = self.verdict(config, execution) {
                    return end;
                }
                // The pauses double, since each round starts the checker.
                self.stage = Stage::Pausing(now + passed.clamp(Duration::from_secs(1), config.patience));
            }
        }
        self.next(config, execution, enabled)
    }

    /// Only one may run, because it may destroy what another one checks. The seed of the schedule's last
    /// command picks it, so the search can vary it and the minimizer can keep it.
    fn last_command(&self, config: &Config, execution: &Execution) -> Option<Choice> {
        let exclusions = execution.exclusions(config);
        let mut all = config.commands(Prefix::is_last);
        all.retain(|(node, operation)| (self.core & !exclusions.of_operation(*operation)) >> node & 1 != 0);
        let argument = execution.commands.last_seed();
        let (node, operation) = all[(argument as usize).checked_rem(all.len())?];
        Some(Choice::Request { node, operation, argument, client: NO_CLIENT })
    }

    /// The end of the phase, unless another round may change it.
    fn verdict(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let passed = execution.now.saturating_sub(self.begun);
        let asked = self.core & config.clients();
        let has_replies = config.are_enough(asked & !execution.requests.failing, asked);
        if execution.excuses.doubt.is_none()
            && !has_replies
            && passed < self.requests_for.unwrap_or(config.patience)
        {
            return None;
        }
        let is_whole = execution.are_all(self.core);
        match check_history(config, execution, has_replies) {
            Err(end) => Some(end),
            Ok(_) if execution.excuses.doubt.is_some() => Some(Direction::Inconclusive),
            Ok(_) if !has_replies => Some(execution.give_up(Doubt::FinalRequests)),
            Ok(Verdict::Pass) => Some(Direction::Progressed),
            Ok(Verdict::Pending(it)) if is_patient(&it.violation(), passed, config, execution) => None,
            Ok(Verdict::Pending(complaint)) if is_whole && !execution.has_failed_disk() => {
                let mut violation = complaint.violation();
                let missing = if config.has_only_replicas() { Missing::Agreement } else { Missing::Data };
                if missing == Missing::Agreement {
                    violation.message += WITHOUT_SKIPS;
                }
                Some(self.blame(missing, Direction::Failed(violation)))
            }
            Ok(_) => Some(execution.give_up(Doubt::Undecided)),
        }
    }
}
