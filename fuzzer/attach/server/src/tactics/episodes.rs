//! Draws an execution of [servers](Cluster), episode by episode.
//!
//! Servers deliver their own packets while time passes, so the sampler chooses only requests, waits and
//! faults, like a tester of a real cluster. An episode has one kind of fault, with requests before, during
//! and after it. Unlike such a tester, the sampler can inject a fault between any two packets or disk
//! operations.
//!
//! A branch goes on drawing random faults after the one that its mutators chose. If it ended at once, it
//! would cost nearly as much, because of its restart and its liveness phase, and would fail no more often.

use super::draw::draw_server_fault;
use super::faults::{FAILPOINT, FAULTS, Fault, KILL, PAUSE, STALL};
use super::requests::Among;
use crate::waits;
use misrule_engine::sampler::{Chance, CompoundAction, Connections, Sampler, Tuning, one_of};
use misrule_engine::{ChoiceGenerator, draw_keep, draw_outcome, draw_power_loss};
use misrule_world::{Choice, ChoiceKind, Cluster, Enabled, Keep, NodeId, Rng, ServerFault, bits};
use std::collections::VecDeque;

/// A planned part of an episode. When it is due, it becomes a choice if it still applies.
#[derive(Clone, Copy, Debug)]
enum Action {
    /// A client request, at this node or a random one.
    Ask(Option<NodeId>),
    /// A request of a client or an operator, whatever the weights of the operations.
    AskAny(NodeId),
    Read,
    /// An operator's request at this node.
    Operate(NodeId),
    /// A steady load begins.
    Load,
    Wait(u8),
    /// Notes the cluster's system calls so far.
    Measure,
    /// A long wait, if the cost of the three seconds since `Measure` allows one.
    Outlast,
    Deliver,
    Inject(Fault, NodeId),
    Heal,
    Restart(NodeId),
}

// In the order of `Cluster::WAITS`.
const REPLIES: Action = Action::Wait(Cluster::REPLIES);
const MS_1: Action = Action::Wait(1);
const MS_10: Action = Action::Wait(2);
const MS_100: Action = Action::Wait(3);
const S_1: Action = Action::Wait(4);
const S_3: Action = Action::Wait(5);

/// A chance that no tuning changes, as a fraction.
#[derive(Clone, Copy)]
struct Odds(u32, u32);

impl Odds {
    fn hit(self, rng: &mut Rng) -> bool {
        rng.chance(self.0, self.1)
    }
}

/// An episode's fault hits the busiest node, which is usually the leader.
const HITS_BUSIEST: Odds = Odds(1, 2);
/// An episode has only steady loads, and no fault.
const ONLY_LOADS: Odds = Odds(1, 8);
/// A failpoint gets a steady load, whatever the tuning says.
const LOAD_AT_FAILPOINT: Odds = Odds(1, 2);
/// An operator's command runs just before the fault.
const OPERATOR_BEFORE_FAULT: Odds = Odds(1, 2);
/// Requests are still open when the fault comes.
const REQUESTS_IN_FLIGHT: Odds = Odds(1, 2);
/// The node loses power before a later sync can repair a disk fault.
const CRASH_AFTER_DISK_ERROR: Odds = Odds(1, 2);
/// The node loses power while its syncs hang.
const CRASH_IN_STALL: Odds = Odds(2, 3);
/// A node that has just lost its peers gets requests.
const REQUESTS_WHEN_CUT_OFF: Odds = Odds(1, 2);
/// The fault lasts while time passes and clients write and read.
const FAULT_LASTS: Odds = Odds(3, 4);
/// A pause or a partition that lasts goes on for much longer, so that leases and timeouts expire.
const FAULT_OUTLASTS: Odds = Odds(1, 3);
/// A wait of seconds ends once the cluster is quiet, if no fault is in place. The others let slow timers
/// fire.
const ENDS_QUIETLY: Odds = Odds(3, 4);
/// The system calls that a long wait may cost: mostly a third of a CPU second, and at times two seconds.
const OUTLAST_WORK: [u64; 8] = [6_000, 6_000, 6_000, 6_000, 6_000, 6_000, 6_000, 40_000];
/// The faults that accompany any other, each with its chance under the default profile.
pub(super) const COMPANIONS: [(ServerFault, Chance); 2] =
    [(ServerFault::Disorder, Chance(11)), (ServerFault::ClockJump, Chance(32))];

/// Whether no node is down, paused or cut off, so that no peer waits for a timeout.
fn is_whole(enabled: &Enabled) -> bool {
    enabled.up == enabled.all_nodes() && enabled.paused() == 0 && enabled.cuts + enabled.clogs == 0
}

/// Whether the user has raised another fault's weight far more. This one then comes only as often as it is
/// drawn, since a round has about nine faults and would undo that.
fn is_outweighed(fault: Fault, generator: &ChoiceGenerator) -> bool {
    let emphasis = |fault: &Fault| fault.emphasis(generator.faults());
    FAULTS.iter().any(|other| emphasis(other) > 9 * emphasis(&fault))
}

#[derive(Clone, Debug)]
pub(super) struct Episodes {
    /// Bit set of the [`FAULTS`] of this execution. Some bugs need one kind several times, and no other.
    faults: u64,
    /// The chance that an episode leaves its fault in place for the next one.
    keep_fault: Chance,
    /// The chance that an episode runs under a steady load.
    load: Chance,
    /// Whether crash points and failpoints come in rounds. Rounds use up most steps of their execution, and
    /// would leave other faults too few.
    has_rounds: bool,
    /// Gives the mix of operations.
    tuning: Tuning,
    left: u32,
    actions: VecDeque<Action>,
    connections: Connections,
    /// The node that a branch has chosen for the next fault.
    victim: Option<NodeId>,
    /// The cluster's work at the last [`Action::Measure`].
    measured: u64,
}

impl Episodes {
    pub(super) fn new(tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) -> Self {
        let mut connections = Connections::default();
        connections.open(false, enabled);
        let mut episodes = Self {
            faults: 0,
            keep_fault: Chance(0),
            load: Chance(0),
            has_rounds: false,
            tuning: *tuning,
            left: one_of([2, 4, 8], rng),
            actions: VecDeque::new(),
            connections,
            victim: None,
            measured: 0,
        };
        episodes.retune(tuning, enabled, rng);
        episodes
    }

    fn draw_fault(&self, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Fault> {
        let is_parallel = enabled.cluster()?.is_parallel;
        // With one processor, a failpoint holds all goroutines.
        let chance = |fault| match (fault, is_parallel) {
            (FAILPOINT, true) => 48,
            (FAILPOINT, false) => 8,
            _ => 24,
        };
        let has_power_losses = Fault::PowerLoss.victims(enabled) != 0;
        // An application that never loses power is killed in the midst of its work instead.
        // Its dependencies are restarted.
        let fitted = |fault| match fault {
            Fault::CrashPoint if !has_power_losses => KILL,
            Fault::PowerLoss | Fault::Outage if !has_power_losses => Fault::Server(ServerFault::Stop),
            _ => fault,
        };
        let emphasis = |fault: Fault| fault.emphasis(generator.faults());
        let is_certain = |fault| chance(fault) * emphasis(fault) > Chance::WHOLE * Chance::WHOLE;
        // Accepting or rejecting an even draw honors a weight only until it always accepts.
        if FAULTS.iter().copied().any(is_certain) {
            let least = FAULTS.iter().copied().map(emphasis).filter(|it| *it > 0).min()?;
            let mut weights = Vec::new();
            for (at, fault) in FAULTS.iter().copied().map(fitted).enumerate() {
                let is_wanted = self.faults >> at & 1 != 0 || emphasis(fault) > least;
                let is_possible = is_wanted && fault.is_possible(enabled, rng);
                weights.push((fault, u32::from(is_possible) * chance(fault) * emphasis(fault)));
            }
            let drawn = rng.below(weights.iter().map(|(_, weight)| weight).sum());
            let mut sum = 0;
            return weights.into_iter().find_map(|(fault, weight)| {
                sum += weight;
                (drawn < sum).then_some(fault)
            });
        }
        (0..12).find_map(|_| {
            let fault = fitted(FAULTS[usize::from(rng.bit_of(self.faults)?)]);
            fault.happens(Chance(chance(fault)), generator, enabled, rng).then_some(fault)
        })
    }

    /// A few requests, one after another or at once.
    fn ask(&mut self, node: Option<NodeId>, rng: &mut Rng) {
        let are_apart = rng.chance(1, 3);
        for at in 0..one_of([1, 2, 3, 5], rng) {
            self.actions.extend((are_apart && at > 0).then_some(REPLIES));
            self.actions.push_back(Action::Ask(node.filter(|_| rng.chance(2, 3))));
        }
    }

    /// Plans a few deliveries or short waits, so that requests are still in progress afterward, or have just
    /// been answered. A server has then promised the most that it has not yet made durable.
    fn interrupt(&mut self, rng: &mut Rng) {
        if rng.chance(1, 4) {
            return self.actions.push_back(REPLIES);
        }
        // The requests take this long to reach their servers.
        self.actions.push_back(MS_1);
        let action = one_of([Action::Deliver, MS_1, MS_1, MS_10, MS_100], rng);
        self.actions.extend((0..rng.below(4)).map(|_| action));
    }

    /// Plans a wait of 0.1 seconds, which triggers no timeout, up to 9 seconds. A pause or a partition may
    /// last much longer.
    fn pass_time(&mut self, fault: Option<Fault>, rng: &mut Rng) {
        let (wait, times) =
            one_of([(MS_100, 1), (S_1, 1), (S_1, 2), (S_3, 1), (S_3, 1), (S_3, 2), (S_3, 3)], rng);
        self.actions.extend((0..times).map(|_| wait));
        if matches!(fault, Some(PAUSE | Fault::Partition)) && FAULT_OUTLASTS.hit(rng) {
            self.actions.extend([Action::Measure, S_3, Action::Outlast]);
        }
    }

    fn plan(&mut self, cluster: &Cluster, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        let any = rng.below(enabled.nodes.into()) as NodeId;
        let is_steered = self.victim.is_some();
        let node = self.victim.take().unwrap_or(if HITS_BUSIEST.hit(rng) { cluster.busiest } else { any });
        if cluster.load.is_some() && !is_steered && ONLY_LOADS.hit(rng) {
            return self.plan_loads(node, rng);
        }
        let fault = self.draw_fault(generator, enabled, rng);
        let in_rounds =
            !is_steered && self.has_rounds && !fault.is_some_and(|it| is_outweighed(it, generator));
        match fault.filter(|_| in_rounds) {
            Some(FAILPOINT) => return self.plan_failpoints(enabled, rng),
            Some(Fault::CrashPoint) => return self.plan_crash_points(enabled, rng),
            Some(KILL) if Fault::PowerLoss.victims(enabled) == 0 => return self.plan_kills(enabled, rng),
            _ => {}
        }
        let others = fault.map(|fault| fault.victims(enabled)).filter(|victims| victims >> node & 1 == 0);
        let node = others.and_then(|victims| rng.bit_of(victims)).unwrap_or(node);
        let inject = fault.map(|fault| Action::Inject(fault, node));
        // The rare state of a branch may not outlast these requests.
        if !is_steered {
            self.ask(None, rng);
            self.actions.push_back(REPLIES);
        }
        // A hold matters only while other threads have work.
        if cluster.load.is_some()
            && (self.load.hits(rng) || fault == Some(FAILPOINT) && LOAD_AT_FAILPOINT.hit(rng))
        {
            self.actions.extend([Action::Load, one_of([MS_10, MS_100], rng)]);
        }
        // These faults hit later disk operations or calls, so they are injected before the requests.
        let hits_later_writes =
            matches!(fault, Some(Fault::CrashPoint | STALL | FAILPOINT | Fault::DiskError));
        if fault == Some(FAILPOINT) {
            // Many functions are not called again.
            self.actions.extend((0..rng.below(4)).filter_map(|_| inject));
        }
        self.actions.extend(inject.filter(|_| hits_later_writes));
        for (kind, chance) in COMPANIONS {
            let happens = Fault::Server(kind).happens(chance, generator, enabled, rng);
            self.actions.extend(happens.then_some(Action::Inject(Fault::Server(kind), node)));
        }
        if Among::Operators.operations(cluster, enabled) != 0 && OPERATOR_BEFORE_FAULT.hit(rng) {
            self.actions.extend([Action::Operate(node), one_of([MS_10, MS_100, MS_100, S_1], rng)]);
        }
        if hits_later_writes || REQUESTS_IN_FLIGHT.hit(rng) {
            self.ask(Some(node), rng);
            self.interrupt(rng);
        }
        match fault {
            Some(Fault::Outage) => {
                self.actions.extend((0..enabled.nodes).map(|node| Action::Inject(Fault::PowerLoss, node)));
            }
            Some(Fault::DiskError) if CRASH_AFTER_DISK_ERROR.hit(rng) => {
                self.actions.extend([REPLIES, Action::Inject(Fault::PowerLoss, node)]);
            }
            Some(STALL) if CRASH_IN_STALL.hit(rng) => {
                self.actions.extend([MS_100, Action::Inject(Fault::PowerLoss, node)]);
            }
            _ => self.actions.extend(inject.filter(|_| !hits_later_writes)),
        }
        if matches!(fault, Some(Fault::Partition | Fault::Delay)) && REQUESTS_WHEN_CUT_OFF.hit(rng) {
            self.ask(Some(node), rng);
        }
        if FAULT_LASTS.hit(rng) {
            self.pass_time(fault, rng);
            self.ask(None, rng);
            self.actions.extend([REPLIES, Action::Read, Action::Read, MS_1]);
        }
        if fault == Some(Fault::Outage) || !self.keep_fault.hits(rng) {
            self.plan_repair(node, generator, enabled, rng);
        }
        self.actions.extend([Action::Read, REPLIES]);
    }

    /// Plans rounds of requests, each with a failpoint at up to three nodes. A bug may show at a few of a
    /// thousand functions, so an execution must try dozens to repay its liveness phase.
    fn plan_failpoints(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let ask = Action::Ask(None);
        for _ in 0..one_of([4, 8, 16], rng) {
            // The first requests leave work for background threads, such as a commit that is due.
            self.actions.extend([ask, ask, REPLIES]);
            let mut victims = FAILPOINT.victims(enabled);
            for _ in 0..3 {
                let Some(node) = rng.bit_of(victims) else { break };
                self.actions.push_back(Action::Inject(FAILPOINT, node));
                victims &= !(1 << node);
            }
            self.actions.extend([ask, ask, S_1]);
            self.actions.extend((0..enabled.nodes).map(Action::Restart));
        }
    }

    /// Plans rounds in which a node crashes inside one operation. A rare operation, such as a compaction,
    /// gets as many rounds as a common one, because each has its own sequence of writes.
    fn plan_crash_points(&mut self, enabled: &Enabled, rng: &mut Rng) {
        for _ in 0..one_of([4, 8, 16], rng) {
            let Some(node) = rng.bit_of(Fault::CrashPoint.victims(enabled)) else { return };
            self.ask(None, rng);
            self.actions.push_back(REPLIES);
            if rng.chance(1, 4) {
                // Work that the operation has left to the background may endanger the writes after it.
                self.actions.extend([Action::AskAny(node), MS_10]);
                self.ask(None, rng);
                self.actions.extend([REPLIES, Action::Inject(Fault::PowerLoss, node)]);
            } else {
                self.actions.extend([Action::Inject(Fault::CrashPoint, node), Action::AskAny(node)]);
                self.actions.push_back(one_of([MS_100, S_1], rng));
            }
            // The crash point of an earlier round may have struck only now.
            self.actions.extend((0..enabled.nodes).map(Action::Restart));
            self.actions.push_back(S_1);
        }
    }

    /// Plans rounds in which a server is killed a few packets after a request, such as between two writes to
    /// its databases.
    fn plan_kills(&mut self, enabled: &Enabled, rng: &mut Rng) {
        for _ in 0..one_of([2, 4, 8], rng) {
            let Some(node) = rng.bit_of(KILL.victims(enabled)) else { return };
            self.ask(Some(node), rng);
            let wait = one_of([MS_1, MS_1, MS_10, MS_100], rng);
            self.actions.extend((0..=rng.below(6)).map(|_| wait));
            self.actions.extend([Action::Inject(KILL, node), S_1]);
        }
    }

    /// Plans loads without a new fault. Many bugs need only a certain sequence of requests, and a restart
    /// costs as much as dozens of those.
    fn plan_loads(&mut self, node: NodeId, rng: &mut Rng) {
        for _ in 0..one_of([2, 4], rng) {
            self.actions.extend([Action::Load, MS_10]);
            self.actions.extend(rng.chance(1, 2).then_some(Action::Operate(node)));
            self.actions.push_back(S_1);
        }
    }

    fn plan_repair(&mut self, victim: NodeId, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        // A paused server finds the request waiting when it wakes.
        self.actions.extend([Action::Heal, Action::Ask(Some(victim)), MS_1]);
        let resume = Fault::Server(ServerFault::Resume);
        self.actions.extend((0..enabled.nodes).map(|node| Action::Inject(resume, node)));
        // A node repairs its files when it starts.
        if !is_outweighed(Fault::CrashPoint, generator)
            && Chance(8).hits_fault(ChoiceKind::Crash, generator, rng)
        {
            self.actions.extend([Action::Inject(Fault::CrashPoint, victim), Action::Restart(victim), MS_100]);
        }
        self.actions.extend((0..enabled.nodes).map(Action::Restart));
        self.actions.push_back(one_of([MS_100, S_1, S_3], rng));
    }

    fn choice(
        &mut self,
        action: Action,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let awake = enabled.up & !enabled.paused();
        match action {
            Action::Ask(node) => Among::Workload.request(node, &self.tuning, enabled, rng),
            Action::AskAny(node) => {
                let cluster = enabled.cluster()?;
                let of = |among: Among| among.operations(cluster, enabled);
                let operation =
                    rng.bit_of((of(Among::Workload) | of(Among::Operators)) & !of(Among::Reads))?;
                Among::Only(operation).request(Some(node), &self.tuning, enabled, rng)
            }
            Action::Read => Among::Reads.request(None, &self.tuning, enabled, rng),
            Action::Load => Among::Load.request(None, &self.tuning, enabled, rng),
            Action::Operate(node) if awake >> node & 1 == 0 => None,
            Action::Operate(node) => Among::Operators.request(Some(node), &self.tuning, enabled, rng),
            // No client waits for the commands of a template, but they need time too.
            Action::Wait(Cluster::REPLIES) if enabled.cluster()?.commands != 0 => {
                self.choice(MS_100, generator, enabled, rng)
            }
            Action::Wait(Cluster::REPLIES) if enabled.clients_waiting == 0 => None,
            Action::Wait(Cluster::SECOND | waits::THREE_SECONDS)
                if is_whole(enabled) && ENDS_QUIETLY.hit(rng) =>
            {
                self.choice(Action::Wait(waits::QUIET), generator, enabled, rng)
            }
            Action::Wait(timer) => Some(Choice::Timer { node: bits(enabled.up).next()?, timer }),
            Action::Measure => {
                self.measured = enabled.cluster()?.work;
                None
            }
            Action::Outlast => {
                let each_second = enabled.cluster()?.work.saturating_sub(self.measured).div_ceil(3);
                let budget = one_of(OUTLAST_WORK, rng);
                let cheap =
                    waits::long().filter(|timer| waits::length(*timer).as_secs() * each_second <= budget);
                let timer = rng.bit_of(cheap.map(|timer| 1 << timer).sum())?;
                self.choice(Action::Wait(timer), generator, enabled, rng)
            }
            Action::Deliver => generator.of_kind(ChoiceKind::Deliver, enabled, rng),
            Action::Inject(fault, node) => self.inject(fault, node, enabled, rng),
            Action::Heal => {
                self.connections.open(false, enabled);
                None
            }
            Action::Restart(node) => (!enabled.is_up(node)).then_some(Choice::Restart { node }),
        }
    }

    fn inject(&mut self, fault: Fault, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let bound = 2 << rng.below(5);
        let at = 1 + rng.below(bound) as u16;
        match fault {
            Fault::Partition | Fault::Delay => {
                self.connections.open(fault == Fault::Delay, enabled);
                let other = rng.bit_of(enabled.all_nodes() & !(1 << node))?;
                match rng.below(5) {
                    0 => self.connections.sever(node, other, enabled, rng),
                    1 => self.connections.break_any(enabled, rng),
                    _ => self.connections.majority(other, node, enabled, rng),
                }
                None
            }
            Fault::Server(kind) => draw_server_fault(kind, node, enabled, rng),
            Fault::DiskError => Some(Choice::Disk { node, outcome: draw_outcome(enabled, rng)?, at }),
            Fault::CrashPoint => {
                enabled.has_crashes().then(|| Choice::CrashAt { node, at, keep: draw_keep(at.into(), rng) })
            }
            _ if !enabled.may_crash(node) => None,
            // Linux delays writeback for half a minute, so losing all unsynced data is the common case.
            Fault::PowerLoss | Fault::Outage if rng.chance(1, 2) => {
                Some(Choice::Crash { node, keep: Keep::NONE })
            }
            Fault::PowerLoss | Fault::Outage => Some(draw_power_loss(node, enabled, rng)),
        }
    }
}

impl Sampler for Episodes {
    fn next(&mut self, generator: &mut ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let cluster = enabled.cluster()?;
        loop {
            let choice = if let Some(link) = self.connections.next(None, enabled) {
                Some(link)
            } else if let Some(action) = self.actions.pop_front() {
                self.choice(action, generator, enabled, rng)
            } else {
                self.left = self.left.checked_sub(1)?;
                self.plan(cluster, generator, enabled, rng);
                None
            };
            let choice = choice.filter(|choice| enabled.exclusion_of(*choice).is_none());
            if let Some(choice) = choice.filter(|choice| generator.faults().draws_choice(*choice)) {
                return Some(choice);
            }
        }
    }

    fn prolong(&mut self) {
        self.left = 1_000;
    }

    fn retune(&mut self, tuning: &Tuning, _: &Enabled, _: &mut Rng) {
        let mut read = tuning.reader();
        self.keep_fault = Chance(read(&[0, 12, 24], &[48]));
        let has_all = read(&[0, 1], &[]);
        self.faults = (0..FAULTS.len()).map(|at| u64::from(has_all | read(&[0, 1], &[])) << at).sum();
        self.load = Chance(read(&[0, 16, 48], &[64]));
        self.has_rounds = read(&[0, 1, 1], &[]) == 1;
        self.tuning = *tuning;
    }

    /// Begins a new episode, whose fault hits this node.
    fn steer(&mut self, node: NodeId, steer: CompoundAction, _: &ChoiceGenerator, _: &Enabled, _: &mut Rng) {
        if steer != CompoundAction::Deliver {
            self.actions.clear();
            self.victim = Some(node);
        }
    }

    fn copy(&self) -> Box<dyn Sampler> {
        Box::new(self.clone())
    }
}
