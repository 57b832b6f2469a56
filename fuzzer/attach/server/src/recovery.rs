//! The end of each execution: faults stop, and clients ask all nodes in rounds.
//!
//! First all nodes must serve again, or as many as `serving` says. If the workload keeps a set or a sum, each
//! node that serves must also show all of it. Then some node must take a write. Writes come last, because
//! they could hide a loss.

use crate::config::Config;
use crate::doubt::Doubt;
use crate::ending::{Ending, check_history};
use crate::execution::{ClientHealth, Execution, NodeRecord};
use crate::lag::{Lack, Source};
use misrule_engine::MAY_LAG;
use misrule_world::{
    Argument, Choice, Cluster, Direction, Enabled, Keyed, NodeId, ServerFault, Violation, bits, unsupported,
};
use std::collections::VecDeque;
use std::time::Duration;

pub(crate) const WRITES_SURVIVE: (&str, &str) =
    ("writes-survive", "After faults, each node that serves shows every acknowledged write.");

/// The timers for the pause between rounds: at first, and later.
const PAUSES: [u8; 2] = [Cluster::SECOND, Cluster::SECOND + 1];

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
        if let Some(ending) = &mut self.ending {
            return ending.next(config, execution, enabled);
        }
        match self.next_of_rounds(config, execution, enabled) {
            Direction::Progressed | Direction::Inconclusive => {
                let ending = Ending::new(execution.now, self.core);
                self.ending.insert(ending).next(config, execution, enabled)
            }
            Direction::Stalled(_)
                if config.rules.replaces_silent_clients && replace_silent_clients(execution) =>
            {
                self.begun = (execution.now + config.patience / 2).saturating_sub(config.outage_max());
                self.next(config, execution, enabled)
            }
            stall @ Direction::Stalled(_) => check_history(config, execution, false).err().unwrap_or(stall),
            other => other,
        }
    }

    fn next_of_rounds(&mut self, config: &Config, execution: &mut Execution, enabled: &Enabled) -> Direction {
        if let Some(doubt) = execution.unwatched {
            return execution.give_up(doubt);
        }
        let first = self.core.trailing_zeros() as NodeId;
        let wait = |timer| Direction::Step(Choice::Timer { node: first, timer });
        if let Some(node) = bits(enabled.paused() & self.core).next() {
            return Direction::Step(ServerFault::Resume.at(node, 0));
        }
        // A server that is still shutting down would answer from memory, and a long stall would use up the
        // time that the nodes get.
        let lasts = |record: &NodeRecord| {
            record.stops_by.is_some() || record.stalled_until > execution.now + config.patience / 4
        };
        if bits(self.core & enabled.awake()).any(|node| lasts(&execution.records[usize::from(node)])) {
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
            self.earlier_writes = execution.writes;
        } else if let Some(end) = self.verdict(config, execution) {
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
        execution.writes > self.earlier_writes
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
            let reads = |node| (0..keys).map(move |key| Request::Read { node, key });
            self.left.extend(bits(self.asked(config)).flat_map(reads));
        }
        self.rounds += 1;
        execution.failing = 0;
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
    fn verdict(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let passed = execution.now.saturating_sub(self.begun);
        match &self.stage {
            Stage::Reading => self.after_reads(config, execution),
            Stage::Writing if self.has_written(execution) => Some(Direction::Progressed),
            // If no write has ever worked, its request may be wrong.
            Stage::Writing if execution.may_be_degraded() || execution.writes == 0 => {
                let may_be_meant = execution.may_have_withdrawn_node() && execution.writes > 0;
                let doubt = if may_be_meant { Doubt::Operated } else { Doubt::NoWrite };
                (passed >= config.patience).then(|| execution.give_up(doubt))
            }
            Stage::Writing => (passed >= config.outage_max()).then(|| stall(config)),
            Stage::TestingPointer(loss) if execution.has_found_value => Some(Direction::Failed(loss.clone())),
            Stage::TestingPointer(_) if passed < config.patience => None,
            Stage::TestingPointer(_) if self.has_written(execution) => {
                Some(Direction::Failed(unsupported(format!(
                    "setting `requests.read.value`: it finds nothing even after a write, in {:.200}",
                    execution.last_read
                ))))
            }
            Stage::TestingPointer(_) => Some(execution.give_up(Doubt::NoValue)),
        }
    }

    fn after_reads(&mut self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let now = execution.now;
        let serving = self.asked(config) & !execution.failing;
        let are_enough = config.are_enough(serving, self.asked(config));
        if std::mem::replace(&mut self.has_served, are_enough) && config.rules.service_ends_outage {
            self.served_until = now;
        }
        let lacks = bits(serving)
            .find_map(|node| Some(format!("n{} lacks {}", node + 1, execution.workload.missing_at(node)?)));
        if let Some(text) = lacks {
            return self.with_lack(text, config, execution);
        }
        if are_enough {
            // The only node that takes writes may be outside the core.
            if self.has_written(execution)
                || !execution.are_all(self.core)
                || config.write_operation.is_none()
            {
                return Some(Direction::Progressed);
            }
            self.enter(Stage::Writing, now);
            return None;
        }
        if serving != 0 {
            return self.with_too_few(config, execution);
        }
        if self.outage(now) < config.outage_max() {
            return None;
        }
        // An operator may take all nodes out of service, but an allowed exit concerns only its own node.
        let has_unasked_node = !execution.are_all(self.asked(config));
        let may_be_meant = execution.has_been_operated || execution.has_had_allowed_exit && has_unasked_node;
        // A server may refuse to serve from a disk that has failed.
        Some(if self.lacking.is_some() || execution.has_failed_disk() {
            execution.give_up(Doubt::NoneServes)
        } else if may_be_meant && config.rules.excuses_total_outage {
            execution.give_up(Doubt::Operated)
        } else {
            stall(config)
        })
    }

    /// For how long too few nodes have served.
    fn outage(&self, now: Duration) -> Duration {
        now.saturating_sub(self.begun.max(self.served_until))
    }

    /// The verdict while a node serves without some data.
    fn with_lack(&mut self, text: String, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let now = execution.now;
        let passed = now.saturating_sub(self.begun);
        let asked = self.asked(config);
        let source = Source::of(config, execution, asked, asked & !execution.failing);
        let lack = Lack::after(self.lacking.take(), text, execution);
        let lack = self.lacking.insert(lack);
        if let Some(pause) = lack.pause(source, config, execution) {
            self.pauses_until = now + pause;
            return None;
        }
        match lack.unchanged_for(now) {
            // A node that still gets data has not shown that it has lost any.
            Duration::ZERO => {
                return (passed >= config.outage_max()).then(|| execution.give_up(Doubt::CatchesUp));
            }
            time if time < config.patience => return None,
            _ => {}
        }
        let text = format!("{}, after {} s without faults", lack.text, passed.as_secs());
        let mut loss = Violation::new("workload", WRITES_SURVIVE.0, text);
        if source == Source::Known {
            MAY_LAG.clone_into(&mut loss.detail);
        }
        if execution.has_found_value || !config.reads_by_pointer() {
            return Some(Direction::Failed(loss));
        }
        self.enter(Stage::TestingPointer(loss), now);
        None
    }

    /// The verdict while some nodes serve, but too few.
    fn with_too_few(&self, config: &Config, execution: &mut Execution) -> Option<Direction> {
        let passed = self.outage(execution.now);
        let absent = self.core & execution.failing;
        let is_excused = execution.may_be_degraded() || !execution.are_all(self.core);
        // Without this evidence, it may be normal that only a leader serves.
        if !is_excused && execution.served_at_start.count_ones() >= config.serving() {
            return (passed >= config.outage_max()).then(|| stall(config));
        }
        if passed < config.patience {
            return None;
        }
        for node in bits(absent).filter(|_| !is_excused) {
            *execution.server_counts.stayed_out.entry(node).or_default() += 1;
        }
        let doubt = match is_excused {
            true if execution.may_have_withdrawn_node() => Doubt::Operated,
            true => Doubt::TooFewExcused,
            false => Doubt::TooFew,
        };
        Some(execution.give_up(doubt))
    }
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

fn stall(config: &Config) -> Direction {
    Direction::Stalled(format!("{} s", config.outage_max().as_secs()))
}
