//! `rounds`: draws an execution round by round instead of step by step.
//!
//! A round restarts nodes, picks one as its *actor*, and sets who can talk to whom. It fires a timer of the
//! actor until the actor reacts, and delivers the messages that follow. Then clients make requests, some of
//! the resulting messages arrive, and a node may crash.

mod clients;
mod messages;
mod parameters;
mod requests;
mod stable;
mod steering;
mod timeouts;

use super::connections::Connections;
use super::tuning::Chance;
use super::workload::read_of_last_write;
use super::{CompoundAction, DiskStats, Sampler, Tuning, arbitrary, draw_crash_point, one_of, small};
use crate::{ChoiceGenerator, draw_power_loss};
use clients::Clients;
use messages::Messages;
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Recovery, Rng};
use parameters::Parameters;
use stable::{Actor, Stable};
use timeouts::ClientTimeouts;

/// A round gives up on a timer that has fired this often without effect. A node that counts ticks reacts only
/// after several.
const FIRES_MAX: u32 = 24;
/// A stage delivers at most this many messages, because some protocols never stop sending.
const DELIVERIES_MAX: u32 = 150;
/// A stage that delivers only a part of an exchange draws a number of at most this many bits.
const FEW_DELIVERIES_BITS: u32 = 6;
/// The rounds of a branch. They are so many that its length ends it first.
const BRANCH_ROUNDS: u32 = 1_000;
/// A stable period has 1 round, plus a number of at most this many bits.
const STABLE_ROUNDS_BITS: u32 = 3;
/// The next node that is down restarts. Otherwise the rest stay down for another round.
const RESTART: Chance = Chance::of(7, 8);
/// An arbitrary choice that is a fault happens, under the default profile. It is below 1, so that a heavier
/// profile can raise it.
const ARBITRARY_FAULT: Chance = Chance::of(1, 2);
/// The faults that have no stage of their own.
const DISTURBANCES: [ChoiceKind; 4] =
    [ChoiceKind::Drop, ChoiceKind::Duplicate, ChoiceKind::Disk, ChoiceKind::Jump];
/// An execution preempts threads in a call with one of these chances. Each preempted call takes two steps,
/// and gets no disk fault. So half of the executions have few or none.
const PREEMPTIONS: [Chance; 4] = [Chance(0), Chance(4), Chance(24), Chance(56)];

/// Changes when a node reacts to an input: it sends, answers, writes, or enables a local step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Activity {
    effects: u64,
    locals: u32,
}

impl Activity {
    fn of(enabled: &Enabled) -> Self {
        Self { effects: enabled.totals.outputs + enabled.totals.writes, locals: enabled.locals_enabled }
    }
}

/// The parts of a round, in order.
#[derive(Clone, Copy, Debug)]
enum Stage {
    /// Restarts nodes that are down.
    Restart,
    /// Cuts, heals, clogs and unclogs links until they are as the round wants them.
    Connect,
    /// May set one of the target's random values.
    Draw,
    /// Fires this timer of the actor until the activity changes.
    Timer(Option<u8>, Activity),
    /// Delivers the exchange that the timer started.
    Deliver,
    Request,
    /// Delivers messages that the requests caused. More requests may follow.
    DeliverMore,
    Crash,
    /// Replaces `Crash`: all nodes lose power.
    Outage,
}

/// The sampler.
#[derive(Clone)]
pub(super) struct Rounds {
    tuning: Tuning,
    parameters: Parameters,
    connections: Connections,
    messages: Messages,
    clients: Clients,
    /// Set only if calls are long. For other systems, the search was tuned with clients that give up at once.
    timeouts: Option<ClientTimeouts>,
    disks: DiskStats,
    actor: NodeId,
    /// The node whose code ran last.
    last: NodeId,
    /// The choice that must come next: the call that a fault was just aimed at, or the restart of a reboot.
    follow_up: Option<Choice>,
    /// How many rounds follow this one.
    more: u32,
    stage: Stage,
    /// Choices that the stage may still make.
    left: u32,
    stable: Stable,
    /// A node that is to crash inside its next call that writes.
    crash_in_write: Option<NodeId>,
    /// The chance that threads are preempted in a call.
    preempt: Chance,
}

impl Sampler for Rounds {
    fn next(&mut self, generator: &mut ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if let Some(choice) = self.follow_up.take() {
            return Some(choice);
        }
        self.observe(enabled, rng);
        if let Some(choice) =
            self.out_of_turn(generator, enabled, rng).filter(|it| is_allowed(*it, generator, enabled))
        {
            return Some(self.interrupt(choice, generator, enabled, rng));
        }
        loop {
            // The choice generator expands some faults into several choices, and those come first.
            if let Some(choice) = generator.rest(enabled) {
                if is_allowed(choice, generator, enabled) {
                    return Some(choice);
                }
                continue;
            }
            match self.choose(generator, enabled, rng) {
                Some(choice) if is_allowed(choice, generator, enabled) => {
                    return Some(self.interrupt(choice, generator, enabled, rng));
                }
                // Skip a fault that the profile or a host excludes. Not every stage checks that itself.
                Some(_) => {}
                None => self.next_stage(generator, enabled, rng)?,
            }
        }
    }

    fn prolong(&mut self) {
        self.more = BRANCH_ROUNDS;
    }

    fn retune(&mut self, tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) {
        self.tuning = *tuning;
        self.parameters = Parameters::of(tuning, enabled.contract.clock.within.is_some());
        if let Some(timeouts) = &mut self.timeouts {
            timeouts.redraw(rng);
        }
    }

    fn steer(
        &mut self,
        node: NodeId,
        steer: CompoundAction,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) {
        self.follow(node, steer, generator, enabled, rng);
    }

    fn disks(&self) -> Option<&DiskStats> {
        Some(&self.disks)
    }

    fn copy(&self) -> Box<dyn Sampler> {
        Box::new(self.clone())
    }
}

impl Rounds {
    pub(super) fn new(tuning: &Tuning, disks: &DiskStats, enabled: &Enabled, rng: &mut Rng) -> Self {
        let parameters = Parameters::of(tuning, enabled.contract.clock.within.is_some());
        let actor = rng.below(enabled.nodes.into()) as NodeId;
        let mut rounds = Self {
            tuning: *tuning,
            parameters,
            connections: Connections::default(),
            messages: Messages::new(enabled),
            clients: Clients::default(),
            timeouts: enabled.has_long_calls().then(|| ClientTimeouts::draw(rng)),
            disks: disks.clone(),
            actor,
            last: actor,
            follow_up: None,
            more: parameters.rounds / 2 + rng.below(parameters.rounds),
            // Messages that were sent at boot get their turn before the first round makes them late.
            stage: Stage::DeliverMore,
            left: if enabled.waiting > 0 { few(rng) } else { 0 },
            stable: Stable::default(),
            crash_in_write: None,
            preempt: preemption_chance(enabled, rng),
        };
        rounds.connections.open(false, enabled);
        rounds.disks.begin();
        rounds.clients.last_server = actor;
        rounds
    }

    /// Updates the clients, the disk statistics and a failover after a step.
    fn observe(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let was_ignored = self.clients.observe(enabled, rng);
        if was_ignored && matches!(self.stage, Stage::Request) && self.parameters.stop_asking.hits(rng) {
            self.left = 0;
        }
        if let Some(timeouts) = &mut self.timeouts {
            timeouts.observe(enabled);
        }
        self.disks.observe(enabled);
        self.observe_failover(enabled, rng);
        self.crash_in_write.take_if(|node| !enabled.is_up(*node));
    }

    /// A choice that belongs to no stage.
    fn out_of_turn(
        &self,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if enabled.last().answered && self.parameters.read_back.hits(rng) {
            return read_of_last_write(rng.bit_of(enabled.up)?, &self.tuning, enabled, rng);
        }
        if !self.parameters.arbitrary.hits(rng) {
            return None;
        }
        let kind = ChoiceKind::all().nth(rng.below(ChoiceKind::COUNT as u32) as usize)?;
        let happens = !kind.is_fault() || ARBITRARY_FAULT.hits_fault(kind, generator, rng);
        happens.then(|| arbitrary(kind, generator, enabled, rng))?
    }

    /// Starts a stage that may make this many choices.
    fn enter(&mut self, stage: Stage, choices: u32) {
        self.stage = stage;
        self.left = choices;
    }

    /// Goes on to the next stage; `None` after the last round.
    fn next_stage(&mut self, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<()> {
        match self.stage {
            Stage::Crash | Stage::Outage => {
                self.more = self.more.checked_sub(1)?;
                self.enter(Stage::Restart, enabled.nodes.into());
            }
            Stage::Restart => {
                if let Some(timeouts) = &mut self.timeouts {
                    timeouts.begin_round(&mut self.parameters);
                }
                self.clients.begin_round(self.parameters.slow_client, enabled, rng);
                self.pick_actor(enabled, rng);
                self.connect(generator, enabled, rng);
                self.enter_connect(enabled, rng);
            }
            Stage::Connect => self.enter(Stage::Draw, rng.below(2)),
            Stage::Draw => {
                let timer = rng.bit_of(enabled.timers[usize::from(self.actor)].into());
                self.enter(Stage::Timer(timer, Activity::of(enabled)), FIRES_MAX);
            }
            Stage::Timer(..) => {
                let settles = self.stable.delivers_all() || self.parameters.settle.hits(rng);
                let deliveries = if settles { DELIVERIES_MAX } else { few(rng) };
                self.enter(Stage::Deliver, deliveries);
            }
            Stage::Deliver => self.enter_request(rng),
            Stage::Request => {
                let finishes = self.timeouts.as_ref().is_some_and(|timeouts| timeouts.finishes(rng));
                let deliveries =
                    if finishes || self.stable.delivers_all() { DELIVERIES_MAX } else { few(rng) };
                self.enter(Stage::DeliverMore, deliveries);
            }
            Stage::DeliverMore => {
                if self.has_more_requests(rng) {
                    self.enter_request(rng);
                } else {
                    self.enter_crash(generator, enabled, rng);
                }
            }
        }
        Some(())
    }

    fn enter_connect(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.messages.begin_round(&self.parameters, enabled, rng);
        // The stage ends by itself once all links match.
        self.enter(Stage::Connect, u32::MAX);
    }

    fn enter_request(&mut self, rng: &mut Rng) {
        // The actor's timer may have made it the leader.
        self.clients.guess = self.actor;
        self.enter(Stage::Request, rng.below(self.parameters.requests + 1));
    }

    /// A round without a crash passes through the stage too, with no choice to make.
    fn enter_crash(&mut self, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        let crashes =
            self.stable.rounds == 0 && self.parameters.crash.hits_fault(ChoiceKind::Crash, generator, rng);
        if crashes && self.parameters.outage.hits(rng) {
            self.enter(Stage::Outage, enabled.nodes.into());
        } else {
            self.enter(Stage::Crash, crashes.into());
        }
    }

    /// Whether more requests follow in this round.
    fn has_more_requests(&mut self, rng: &mut Rng) -> bool {
        let system_answers = self.timeouts.as_mut().is_some_and(|timeouts| timeouts.keeps_asking(rng));
        system_answers || self.parameters.more_requests.hits(rng)
    }

    /// Usually picks another actor, preferring nodes with a timer that can fire.
    fn pick_actor(&mut self, enabled: &Enabled, rng: &mut Rng) {
        match self.stable.next_actor() {
            Actor::OfMajority => return self.pick_actor_of_majority(enabled, rng),
            Actor::Any if !self.parameters.same_actor.hits(rng) => {}
            Actor::Any | Actor::Same => return,
        }
        let armed = armed(enabled);
        let candidates = if armed == 0 { enabled.up } else { armed };
        self.actor = rng.bit_of(candidates & !(1 << self.actor)).unwrap_or(self.actor);
    }

    /// Decides who can talk to whom.
    fn connect(&mut self, generator: &ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) {
        let Parameters { same_links, partition, majority, hold, .. } = self.parameters;
        if self.stable.rounds > 0 {
            self.stable.rounds -= 1;
            return;
        }
        if self.parameters.stable.hits(rng) {
            self.stable = Stable { rounds: 1 + small(STABLE_ROUNDS_BITS, rng), actor: Actor::Same };
        }
        if same_links.hits(rng) {
            return;
        }
        let hold = hold.hits(rng);
        self.connections.open(hold, enabled);
        let fault = if hold { ChoiceKind::Clog } else { ChoiceKind::Cut };
        if !partition.hits_fault(fault, generator, rng) {
            return;
        }
        // Each link takes one step to cut and one to heal. If a large cluster were split in half as often as
        // a small one, its executions would have hardly any other steps.
        let nodes = u32::from(enabled.nodes);
        let small = u32::from(Recovery::SMALL_CLUSTER);
        if !hold && nodes > small && !rng.chance(small.pow(3), nodes.pow(3)) {
            self.connections.break_around(self.last, enabled, rng);
        } else if majority.hits(rng) {
            self.connections.majority(self.actor, self.clients.last_server, enabled, rng);
            self.draw_failover(enabled, rng);
        } else {
            self.connections.break_any(enabled, rng);
        }
    }

    /// The next choice of the stage, or `None` when it has ended.
    fn choose(
        &mut self,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        match self.stage {
            Stage::Restart if RESTART.hits(rng) => generator.of_kind(ChoiceKind::Restart, enabled, rng),
            Stage::Restart => None,
            Stage::Connect => self.connections.next(self.messages.held.map(|(id, _)| id), enabled),
            Stage::Draw => generator.of_kind(ChoiceKind::Draw, enabled, rng),
            // A node that counts ticks reacts only after several.
            Stage::Timer(_, before) if Activity::of(enabled) != before => None,
            Stage::Timer(timer, before) => self.tick(timer, before, enabled, rng),
            Stage::Deliver | Stage::DeliverMore if enabled.waiting + enabled.locals_enabled == 0 => None,
            Stage::Deliver | Stage::DeliverMore => {
                self.disturb(generator, enabled, rng).or_else(|| self.deliver(generator, enabled, rng))
            }
            Stage::Request => self.disturb(generator, enabled, rng).or_else(|| self.request(enabled, rng)),
            Stage::Outage => {
                let node = rng.bit_of(enabled.up).filter(|node| enabled.may_crash(*node))?;
                Some(draw_power_loss(node, enabled, rng))
            }
            Stage::Crash if enabled.may_crash(self.last) && self.parameters.crash_last.hits(rng) => {
                Some(generator.crash(self.last, enabled, rng))
            }
            Stage::Crash => generator.of_kind(ChoiceKind::Crash, enabled, rng),
        }
    }

    /// The stage's timer again, or another one.
    fn tick(
        &mut self,
        last: Option<u8>,
        before: Activity,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let other = self.parameters.other_timer;
        let set = enabled.timers[usize::from(self.actor)];
        let same = last.filter(|timer| set >> timer & 1 != 0 && !other.hits(rng));
        if same.is_some() || other.0 == 0 {
            return same.map(|timer| Choice::Timer { node: self.actor, timer });
        }
        // With a clock, timers fire in order, so the actor may have to wait for the timers of other nodes.
        let waits = set == 0 && enabled.contract.clock.within.is_some();
        let node = if waits { rng.bit_of(armed(enabled))? } else { self.actor };
        let timer = rng.bit_of(enabled.timers[usize::from(node)].into())?;
        self.stage = Stage::Timer(Some(timer), before);
        Some(Choice::Timer { node, timer })
    }

    /// A message or a local step; sometimes a reboot or a timer.
    fn deliver(
        &mut self,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if self.stable.rounds == 0
            && self.parameters.reboot.hits_fault(ChoiceKind::Crash, generator, rng)
            && enabled.may_crash(self.last)
        {
            let restarts = generator.faults().draws(ChoiceKind::Restart);
            self.follow_up = restarts.then_some(Choice::Restart { node: self.last });
            return Some(draw_power_loss(self.last, enabled, rng));
        }
        if enabled.timers_set > 0 && self.parameters.stray_timer.hits(rng) {
            return generator.of_kind(ChoiceKind::Timer, enabled, rng);
        }
        self.messages.next(&self.parameters, self.connections.broken(), generator, enabled, rng)
    }

    /// Now and then a fault that has no stage of its own.
    fn disturb(
        &mut self,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let fault = one_of(DISTURBANCES, rng);
        let happens = self.parameters.disturb.hits_fault(fault, generator, rng);
        if happens { generator.of_kind(fault, enabled, rng) } else { None }
    }

    /// Returns the choice, or a fault that is aimed at it. After a fault, the choice comes next.
    fn interrupt(
        &mut self,
        choice: Choice,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Choice {
        let Some(node) = choice.caller() else { return choice };
        self.last = node;
        if self.crash_in_write == Some(node)
            && enabled.may_crash(node)
            && let operations @ 1.. = self.disks.operations(choice)
        {
            self.follow_up = Some(choice);
            return draw_crash_point(node, operations, enabled, rng);
        }
        if self.parameters.interrupt.0 > 0
            && self.stable.rounds == 0
            && let Some(fault) = self.disks.fault(choice, node, enabled, rng)
            && enabled.exclusion_of(fault).is_none()
            && self.parameters.interrupt.hits_fault(fault.kind(), generator, rng)
        {
            self.follow_up = Some(choice);
            return fault;
        }
        if let Some(name) = enabled.preempting_draw()
            && generator.faults().draws(ChoiceKind::Draw)
            && self.preempt.hits(rng)
        {
            self.follow_up = Some(choice);
            return Choice::Draw { node, name, value: rng.below(enabled.draws[usize::from(name)]) };
        }
        self.disks.watch(choice, enabled);
        choice
    }
}

fn is_allowed(choice: Choice, generator: &ChoiceGenerator, enabled: &Enabled) -> bool {
    generator.faults().draws(choice.kind()) && enabled.exclusion_of(choice).is_none()
}

fn preemption_chance(enabled: &Enabled, rng: &mut Rng) -> Chance {
    enabled.preempting_draw().map_or_default(|_| one_of(PREEMPTIONS, rng))
}

/// Bit set of the nodes that have a timer that may fire.
fn armed(enabled: &Enabled) -> u64 {
    enabled.timers.iter().enumerate().map(|(node, timers)| u64::from(*timers != 0) << node).sum()
}

/// A number of deliveries, small ones more often.
fn few(rng: &mut Rng) -> u32 {
    small(FEW_DELIVERIES_BITS, rng)
}
