//! The end of each execution: faults stop, and clients ask all nodes in rounds.
//!
//! First all nodes must serve again, or as many as `serving` says. If the workload keeps a set or a sum, each
//! node that serves must also show all of it. Then some node must take a write. Writes come last, because
//! they could hide a loss. The rules that judge each round are in [`verdict`](crate::verdict).

use crate::config::Config;
use crate::doubt::Doubt;
use crate::ending::{Ending, check_history};
use crate::evidence::Evidence;
use crate::execution::{ClientHealth, Execution, NodeRecord};
use crate::lag::{Lack, source_of};
use crate::overtime::{self, Conclusion, Missing, Overtime, Step, Timers};
use crate::verdict::{Facts, Round, Source, Verdict, judge};
use crate::waits::{TEN_SECONDS, THREE_SECONDS};
use misrule_engine::MAY_LAG;
use misrule_engine::haste::{is_expected, may_hurry, note_withdrawn};
use misrule_world::{
    Argument, Choice, Cluster, Direction, Enabled, Keyed, NodeId, Violation, bits, cancel, unsupported,
};
use std::collections::VecDeque;
use std::fmt::Write;
use std::time::Duration;

pub(crate) const WRITES_SURVIVE: (&str, &str) =
    ("writes-survive", "After faults, each node that serves shows every acknowledged write.");

/// The timers for the pause between rounds: at first, and later.
const PAUSES: [u8; 2] = [Cluster::SECOND, THREE_SECONDS];

/// After faults, an application must answer this many reads in a row. It may hold a pool in which only some
/// connections are dead.
const STEADY_READS: usize = 4;

/// What the rounds are for.
#[derive(Default)]
enum Stage {
    #[default]
    Reading,
    Writing,
    /// Data seems to be lost, but the read's `value` has never found anything. A new write and more reads
    /// tell whether the server or that pointer is wrong.
    TestingPointer(Violation),
}

#[derive(Clone, Copy)]
enum Request {
    Read { node: NodeId, key: u8 },
    Write { node: NodeId },
}

#[derive(Default)]
pub(crate) struct RecoveryDriver {
    stage: Stage,
    /// When the stage began.
    begun: Duration,
    core: u64,
    /// The requests that this round has yet to make.
    left: VecDeque<Request>,
    /// The rounds of this stage.
    rounds: u32,
    lacking: Option<Lack>,
    /// Whether enough nodes served in the last round.
    has_served: bool,
    /// The end of the latest round that followed such a round. A long pause before it is no outage.
    served_until: Duration,
    /// The next round begins no sooner.
    pauses_until: Duration,
    /// How many writes had succeeded when the first round began.
    earlier_writes: u32,
    /// Set once the rounds are over.
    ending: Option<Ending>,
    overtime: Overtime,
    /// As it was when data or progress was first missed. A skip may have caused what breaks later.
    evidence: Option<Evidence>,
}

impl RecoveryDriver {
    pub(crate) fn new(begun: Duration, core: u32) -> Self {
        Self { begun, core: core.into(), ..Self::default() }
    }

    pub(crate) fn is_writing(&self) -> bool {
        matches!(self.stage, Stage::Writing)
    }

    pub(crate) fn next(
        &mut self,
        config: &Config,
        execution: &mut Execution,
        enabled: &Enabled,
    ) -> Direction {
        if self.overtime.has_begun() && execution.violation.is_some() {
            return self.conclude(Direction::Inconclusive, execution);
        }
        if self.ending.is_some()
            && let Some(step) = self.overtime.next_between_checks(facts_of_overtime(config, execution))
        {
            return self.wait_in_overtime(step, execution);
        }
        let mut direction = self.next_in_time(config, execution, enabled);
        let missing = self.missing(&direction);
        if missing.is_some() {
            direction =
                self.evidence.get_or_insert_with(|| Evidence::of(config, execution)).explain(direction);
        } else if let Direction::Failed(violation) = &mut direction {
            Evidence::of(config, execution).quote_in(violation);
        }
        // More time would not withdraw this failure, and no skip has caused it.
        if missing.is_none() && matches!(direction, Direction::Failed(_)) && execution.skipped.is_zero() {
            self.count_end(execution);
            return direction;
        }
        if let Some(missing) = missing
            && (self.overtime.has_begun() || !may_end_early(&direction, execution))
        {
            execution.server_counts.overtimes_begun += u64::from(!self.overtime.has_begun());
            self.overtime.suspend(missing, direction.clone());
            // Replicas exist to outlast the power loss of a peer, so two hours without service are their
            // failure.
            let timers = (!config.has_only_replicas()).then(|| Timers::of(execution));
            if let Some(step) = self.overtime.next(facts_of_overtime(config, execution), timers) {
                let wait = self.wait_in_overtime(step, execution);
                self.repeat(config, execution);
                return wait;
            }
        }
        self.conclude(direction, execution)
    }

    fn wait_in_overtime(&self, step: Step, execution: &mut Execution) -> Direction {
        self.wait(match step {
            Step::BeforeSkips => TEN_SECONDS,
            Step::Skip(skip) => {
                execution.skip = Some(skip);
                Cluster::SECOND
            }
            Step::AfterSkips => THREE_SECONDS,
        })
    }

    /// Call it once when the phase has its verdict, or a step has failed.
    pub(crate) fn count_end(&self, execution: &mut Execution) {
        execution.server_counts.overtimes_ended +=
            u64::from(self.overtime.has_begun() && !cancel::requested());
    }

    /// The verdict of a phase that would end like this if it had had no overtime.
    fn conclude(&self, end: Direction, execution: &mut Execution) -> Direction {
        if matches!(end, Direction::Step(_) | Direction::Request { .. }) {
            return end;
        }
        let Some(conclusion) = self.overtime.conclude(end == Direction::Progressed, execution.excuses.doubt)
        else {
            return end;
        };
        self.count_end(execution);
        let unwatched = execution.excuses.unwatched.filter(|_| !self.overtime.has_skipped_hours());
        let cleared = match unwatched.map_or(conclusion, Conclusion::Inconclusive) {
            Conclusion::Upheld(verdict) => return with_skips(verdict, execution.skipped),
            Conclusion::Pass => Direction::Progressed,
            Conclusion::Inconclusive(doubt) => execution.give_up(doubt),
        };
        note_withdrawn();
        cleared
    }

    fn wait(&self, timer: u8) -> Direction {
        Direction::Step(Choice::Timer { node: self.core.trailing_zeros() as NodeId, timer })
    }

    /// What a verdict blames the servers for, if more time could clear them.
    fn missing(&mut self, verdict: &Direction) -> Option<Missing> {
        match (verdict, &mut self.ending) {
            (_, Some(ending)) => ending.take_overdue(),
            (Direction::Stalled(_), None) => Some(Missing::Progress),
            // A replica has had a quarter of an hour. A skip could make it copy its peer's data anew, which
            // would hide that it had lost some.
            (Direction::Failed(loss), None) if loss.property == WRITES_SURVIVE.0 && !is_lag(verdict) => {
                Some(Missing::Data)
            }
            _ => None,
        }
    }

    /// Asks once more after the next wait. The limits of the rounds do not count the time that it skips.
    fn repeat(&mut self, config: &Config, execution: &mut Execution) {
        if let Some(ending) = &mut self.ending {
            return ending.repeat();
        }
        let skip = execution.skip.unwrap_or_default();
        self.begun += skip;
        self.served_until += skip;
        if let Some(lack) = &mut self.lacking {
            lack.leave_out(skip);
        }
        self.plan_round(config, execution);
    }

    fn next_in_time(&mut self, config: &Config, execution: &mut Execution, enabled: &Enabled) -> Direction {
        if let Some(ending) = &mut self.ending {
            return ending.next(config, execution, enabled);
        }
        match self.next_of_rounds(config, execution, enabled) {
            Direction::Progressed | Direction::Inconclusive => {
                let ending = Ending::new(execution.now, self.core);
                self.ending.insert(ending).next(config, execution, enabled)
            }
            Direction::Stalled(_) if replace_silent_clients(execution) => {
                self.begun = (execution.now + config.patience / 2).saturating_sub(config.outage_max());
                self.next_in_time(config, execution, enabled)
            }
            stall @ Direction::Stalled(_) if !self.overtime.has_begun() => {
                check_history(config, execution, false).err().unwrap_or(stall)
            }
            other => other,
        }
    }

    fn next_of_rounds(&mut self, config: &Config, execution: &mut Execution, enabled: &Enabled) -> Direction {
        if let Some(doubt) = execution.excuses.unwatched {
            return execution.give_up(doubt);
        }
        let first = self.core.trailing_zeros() as NodeId;
        let wait = |timer| Direction::Step(Choice::Timer { node: first, timer });
        if let Some(node) = bits(enabled.paused() & self.core).next() {
            return Direction::Step(Choice::Resume { node });
        }
        // A server that is still shutting down would answer from memory, and a long stall would use up the
        // time that the nodes get.
        let lasts = |record: &NodeRecord| {
            record.stops_by.is_some() || record.stalled_until > execution.now + config.patience / 4
        };
        if bits(self.core & enabled.up).any(|node| lasts(&execution.records[usize::from(node)])) {
            self.begun = execution.now;
            return wait(Cluster::SECOND);
        }
        if execution.now < self.pauses_until {
            return wait(PAUSES[1]);
        }
        if self.has_written(execution) {
            self.left.retain(|request| matches!(request, Request::Read { .. }));
        }
        if let Some(node) = execution.workload.take_unfinished_read().filter(|_| self.rounds > 0) {
            self.left.push_front(Request::Read { node, key: 0 });
        }
        if let Some(request) = self.request(config, enabled) {
            return request;
        }
        if enabled.clients_waiting != 0 {
            return wait(Cluster::REPLIES);
        }
        if config.probe_operation().is_none() {
            return Direction::Progressed;
        }
        if self.asked(config) == 0 {
            return execution.give_up(Doubt::NoClient);
        }
        if self.rounds == 0 {
            execution.workload.begin_recovery();
            self.earlier_writes = execution.requests.writes;
        } else if let Some(end) = self.conclude_round(config, execution) {
            return final_check(execution, end);
        }
        self.plan_round(config, execution);
        // The nodes have just answered, so the first write need not wait.
        let at_once =
            if self.is_writing() && self.rounds == 1 { self.request(config, enabled) } else { None };
        at_once.unwrap_or_else(|| wait(PAUSES[usize::from(self.rounds > 3)]))
    }

    /// Bit set of the nodes whose clients ask.
    fn asked(&self, config: &Config) -> u64 {
        self.core & config.clients()
    }

    fn has_written(&self, execution: &Execution) -> bool {
        execution.requests.writes > self.earlier_writes
    }

    fn plan_round(&mut self, config: &Config, execution: &mut Execution) {
        debug_assert!(self.left.is_empty(), "a round begins after the last one");
        let keys =
            match config.vocabulary.operations[usize::from(config.probe_operation().unwrap_or(0))].argument {
                Argument::Keyed { keys, .. } => keys,
                _ => 1,
            };
        if !matches!(self.stage, Stage::Reading) {
            self.left.extend(bits(self.asked(config)).map(|node| Request::Write { node }));
        }
        if !self.is_writing() {
            // A client that asks several nodes in turn must reach each, unless only some are meant to serve.
            let turns = |node| {
                if config.settings.integer("serving") == 0 { config.node(node).servers_asked() } else { 1 }
            };
            let each = if config.has_applications() && !execution.is_calm() { STEADY_READS } else { 1 };
            let reads = |node| {
                let count = each * turns(node);
                (0..keys).flat_map(move |key| std::iter::repeat_n(Request::Read { node, key }, count))
            };
            self.left.extend(bits(self.asked(config)).flat_map(reads));
        }
        self.rounds += 1;
        execution.requests.failing = 0;
    }

    /// The round's next request, if a client may make it now.
    fn request(&mut self, config: &Config, enabled: &Enabled) -> Option<Direction> {
        // Requests that write could conflict in every round, so they take turns.
        let only_reads = matches!(self.stage, Stage::Reading) && config.read_operation().is_some();
        let client =
            bits(enabled.clients_free()).next().filter(|_| only_reads || enabled.clients_waiting == 0)?;
        let (node, operation, argument) = match self.left.pop_front()? {
            Request::Read { node, key } => {
                let argument =
                    config.entry.is_linearizable().then(|| Keyed { key, ..Keyed::default() }.argument());
                (node, config.probe_operation()?, argument)
            }
            // A random delta may be 0, which no read would show.
            Request::Write { node } => (node, config.write_operation?, config.is_counter().then_some(1)),
        };
        Some(match argument {
            Some(argument) => Direction::Step(Choice::Request { node, operation, client, argument }),
            None => Direction::Request { node, operation, client },
        })
    }

    fn enter(&mut self, stage: Stage, now: Duration) {
        self.stage = stage;
        self.begun = now;
        self.rounds = 0;
    }

    /// The end of the phase, if the last round has decided it.
    fn conclude_round(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let round = match self.stage {
            Stage::Reading => self.take_reads(config, execution),
            Stage::Writing => Round::Writes,
            // The missing data may still come in the overtime.
            Stage::TestingPointer(_) if self.overtime.has_begun() => match self.take_reads(config, execution)
            {
                Round::EnoughServe => Round::EnoughServe,
                _ => Round::TestsPointer,
            },
            Stage::TestingPointer(_) => Round::TestsPointer,
        };
        let facts = self.facts(config, execution);
        let now = execution.now;
        match self.verdict(round, &facts, config, execution) {
            Verdict::Again => {}
            Verdict::AgainAfter(pause) => self.pauses_until = now + pause,
            Verdict::Write => {
                self.overtime.settle();
                self.enter(Stage::Writing, now);
            }
            Verdict::TestPointer => {
                self.enter(Stage::TestingPointer(self.loss(facts.passed)), now);
            }
            Verdict::Pass => {
                self.overtime.settle();
                return Some(Direction::Progressed);
            }
            Verdict::Stall => {
                return Some(Direction::Stalled(format!("{} s", config.outage_max().as_secs())));
            }
            Verdict::Loss => return Some(Direction::Failed(self.loss(facts.passed))),
            Verdict::WrongPointer => {
                return Some(Direction::Failed(unsupported(format!(
                    "setting `requests.read.value`: it finds nothing even after a write, in {:.200}",
                    execution.requests.last_read
                ))));
            }
            Verdict::Inconclusive(doubt) => {
                for node in bits(self.core & execution.requests.failing).filter(|_| doubt == Doubt::TooFew) {
                    *execution.server_counts.stayed_out.entry(node).or_default() += 1;
                }
                return Some(execution.give_up(doubt));
            }
        }
        None
    }

    /// The minimizer gets the failure that it looks for after a shorter wait. Any other one keeps its wait,
    /// since that failure may still follow.
    fn verdict(&self, round: Round, facts: &Facts, config: &Config, execution: &Execution) -> Verdict {
        let verdict = judge(round, facts);
        let hurried = judge(round, &Facts { is_hurried: true, ..*facts });
        let end = match hurried {
            _ if hurried == verdict => return verdict,
            Verdict::Stall => Direction::Stalled(String::new()),
            Verdict::Loss => Direction::Failed(self.loss(facts.passed)),
            _ => return verdict,
        };
        let end = if is_lag(&end) { end } else { Evidence::of(config, execution).explain(end) };
        if is_expected(&end) && may_hurry() { hurried } else { verdict }
    }

    /// Notes which nodes have served in a round of reads, and what they lack.
    fn take_reads(&mut self, config: &Config, execution: &Execution) -> Round {
        let asked = self.asked(config);
        let serving = asked & !execution.requests.failing;
        let are_enough = config.are_enough(serving, asked);
        if std::mem::replace(&mut self.has_served, are_enough) {
            self.served_until = execution.now;
        }
        let lacks = bits(serving)
            .find_map(|node| Some(format!("n{} lacks {}", node + 1, execution.workload.missing_at(node)?)));
        match lacks {
            Some(text) => {
                let source = source_of(execution, asked, serving);
                let lack = Lack::after(self.lacking.take(), text, source, execution);
                Round::Lacks(self.lacking.insert(lack).lag(execution))
            }
            None if are_enough => Round::EnoughServe,
            None if serving != 0 => Round::TooFewServe,
            None => Round::NoneServes,
        }
    }

    fn facts(&self, config: &Config, execution: &Execution) -> Facts {
        Facts {
            patience: config.patience,
            is_hurried: false,
            passed: execution.now.saturating_sub(self.begun),
            outage: execution.now.saturating_sub(self.begun.max(self.served_until)),
            has_bad_disk: execution.has_failed_disk(),
            has_been_operated: execution.excuses.has_been_operated,
            has_had_allowed_exit: execution.excuses.has_had_allowed_exit && !execution.has_crash_loop(),
            is_whole: execution.are_all(self.core),
            asks_all: execution.are_all(self.asked(config)),
            served_at_start: execution.startup.served.count_ones() >= config.serving(),
            has_lacked: self.lacking.is_some(),
            can_write: config.write_operation.is_some(),
            has_written: self.has_written(execution),
            has_ever_written: execution.requests.writes > 0,
            is_pointer_unproven: config.reads_by_pointer() && !execution.requests.has_found_value,
        }
    }

    /// The failure for the data that a node lacks, this long after faults have stopped.
    fn loss(&self, passed: Duration) -> Violation {
        if let Stage::TestingPointer(loss) = &self.stage {
            return loss.clone();
        }
        let lack = self.lacking.as_ref().expect("only a lack leads to a loss");
        let text = format!("{}, after {} s without faults", lack.text, passed.as_secs());
        let mut loss = Violation::new("workload", WRITES_SURVIVE.0, text);
        if lack.source == Source::Known {
            MAY_LAG.clone_into(&mut loss.detail);
        }
        loss
    }
}

/// Whether the verdict is that a replica lacks data which another one has.
fn is_lag(verdict: &Direction) -> bool {
    matches!(verdict, Direction::Failed(loss) if loss.detail == MAY_LAG)
}

/// The verdict, which says how long misrule has waited for the servers' timers.
fn with_skips(mut verdict: Direction, skipped: Duration) -> Direction {
    if let Direction::Failed(Violation { message, .. }) | Direction::StalledBy { remark: message, .. } =
        &mut verdict
        && !skipped.is_zero()
    {
        let minutes = skipped.as_secs() / 60;
        let time =
            if minutes < 120 { format!("{minutes} minutes") } else { format!("{} hours", minutes / 60) };
        _ = write!(message, "\nThe clocks also skipped {time}, so that the servers' timers expired.");
    }
    verdict
}

fn facts_of_overtime(config: &Config, execution: &Execution) -> overtime::Facts {
    overtime::Facts { now: execution.now, work: execution.work, patience: config.patience }
}

/// Whether a verdict needs no overtime, because nobody will see it as it is.
fn may_end_early(verdict: &Direction, execution: &Execution) -> bool {
    // With a doubt about the server, the verdict would become an error that ends the campaign.
    may_hurry() || is_expected(&execution.excuses.blame.judge_recovery(verdict.clone()))
}

/// The end of the phase, after the checks that wait for it.
fn final_check(execution: &mut Execution, end: Direction) -> Direction {
    let was_undecided = execution.workload.is_undecided();
    match (execution.workload.final_check(), end) {
        (Some(violation), _) => Direction::Failed(violation),
        // No step may follow in which the checker could count that.
        (None, Direction::Progressed) if execution.workload.is_undecided() && !was_undecided => {
            execution.give_up(Doubt::Undecided)
        }
        (None, end) => end,
    }
}

/// Before a server is blamed for a stall, each client program that no longer replies is replaced once.
/// Returns whether there is one.
fn replace_silent_clients(execution: &mut Execution) -> bool {
    let mut has_any = false;
    for record in execution.records.iter_mut().filter(|it| it.client_health == ClientHealth::Silent) {
        record.client_health = ClientHealth::ToReplace;
        has_any = true;
    }
    has_any
}
