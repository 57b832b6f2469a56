//! `rounds`: draws an execution round by round instead of step by step.
//!
//! A round restarts nodes, picks one as its *actor*, and sets who can talk to whom. It fires a timer of the actor until the actor
//! reacts, and delivers the messages that follow. Then clients make requests, some of the resulting messages arrive, and a node may
//! crash.

mod clients;
mod connections;
mod disks;
mod messages;
mod parameters;
mod patience;
mod steering;

use super::{Plan, Strategy};
use crate::archive::Archive;
use clients::Clients;
use connections::Connections;
pub(crate) use disks::Disks;
use messages::Messages;
use misrule_engine::{Drawer, Execution, draw_power_loss};
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, FaultWeights, NodeId, Rng, Run};
use parameters::{Chance, Parameters};
use patience::Patience;
use std::ops::ControlFlow;
use steering::Calm;

/// A round gives up on a timer that has fired this often without effect.
const FIRES_MAX: u32 = 24;
/// A stage delivers at most this many messages: some protocols never fall quiet.
const DELIVERIES_MAX: u32 = 150;

/// Changes when a node reacts to an input: it sends, answers, writes, or enables a local step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Activity(u64, u32);

impl Activity {
    fn of(enabled: &Enabled) -> Self {
        Self(enabled.totals.outputs + enabled.totals.writes, enabled.locals_enabled)
    }
}

/// The parts of a round, in order.
#[derive(Clone, Copy, Debug)]
enum Stage {
    Restart,
    Connect,
    Draw,
    /// Fires this timer of the actor until the activity changes.
    Timer(Option<u8>, Activity),
    Deliver,
    Request,
    DeliverMore,
    Crash,
    /// Replaces `Crash`: all nodes lose power.
    Outage,
}

/// The sampler.
#[derive(Clone)]
pub(crate) struct Rounds {
    drawer: Drawer,
    /// The default profile, for which the chances of faults are given.
    usual: FaultWeights,
    steps_max: u32,
    /// Whether the next pick is the first of an execution.
    fresh: bool,
    parameters: Parameters,
    connections: Connections,
    messages: Messages,
    clients: Clients,
    /// Only where calls are long.
    patience: Option<Patience>,
    disks: Disks,
    actor: NodeId,
    /// The node whose code ran last.
    last: NodeId,
    /// The choice that must come next: the call that a fault was just aimed at, or the restart of a reboot.
    follow_up: Option<Choice>,
    /// Rounds after this one.
    more: u32,
    stage: Stage,
    /// Choices that the stage may still make.
    left: u32,
    calm: Calm,
}

impl Rounds {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self {
            drawer: Drawer::new(faults),
            usual: FaultWeights::default(),
            steps_max,
            fresh: true,
            parameters: Parameters::default(),
            connections: Connections::default(),
            messages: Messages::default(),
            clients: Clients::default(),
            patience: None,
            disks: Disks::default(),
            actor: 0,
            last: 0,
            follow_up: None,
            more: 0,
            stage: Stage::Crash,
            left: 0,
            calm: Calm::default(),
        }
    }

    /// The next choice; `None` after the last round.
    pub(crate) fn next(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if std::mem::take(&mut self.fresh) {
            self.begin(enabled, rng);
        }
        if let Some(choice) = self.follow_up.take() {
            return Some(choice);
        }
        self.clients.observe(enabled, rng);
        if let Some(patience) = &mut self.patience {
            patience.observe(enabled);
        }
        self.disks.observe(enabled);
        loop {
            if let Some(choice) = self.drawer.rest(enabled) {
                if self.drawer.faults().draws(choice.kind()) {
                    return Some(choice);
                }
                continue;
            }
            match self.choose(enabled, rng) {
                Some(choice) if self.drawer.faults().draws(choice.kind()) => {
                    return Some(self.interrupt(choice, enabled, rng));
                }
                Some(_) => {}
                None => self.next_stage(enabled, rng)?,
            }
        }
    }

    /// At the first pick of an execution.
    fn begin(&mut self, enabled: &Enabled, rng: &mut Rng) {
        self.drawer.reset(enabled, rng);
        self.parameters = Parameters::draw(enabled.contract.clock.within.is_some(), rng);
        self.patience = enabled.has_long_calls().then(|| Patience::draw(rng));
        self.connections.open(false, enabled);
        self.messages.begin(enabled);
        self.disks.begin();
        self.actor = rng.below(enabled.nodes.into()) as NodeId;
        (self.clients, self.last, self.follow_up) = (Clients::default(), self.actor, None);
        self.clients.last_server = self.actor;
        // Messages may wait already, sent at boot or on the way to a cell. They get their turn before the first round makes them late.
        let deliveries = if enabled.waiting > 0 { few(rng) } else { 0 };
        (self.more, self.stage, self.left) = (self.parameters.rounds, Stage::DeliverMore, deliveries);
    }

    /// Goes on to the next stage; `None` after the last round.
    fn next_stage(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<()> {
        let has_more = matches!(self.stage, Stage::DeliverMore) && self.has_more_requests(rng);
        (self.stage, self.left) = match self.stage {
            Stage::Crash | Stage::Outage => {
                self.more = self.more.checked_sub(1)?;
                (Stage::Restart, enabled.nodes.into())
            }
            Stage::Restart => {
                if let Some(patience) = &mut self.patience {
                    patience.begin_round(&mut self.parameters);
                }
                self.pick_actor(enabled, rng);
                self.connect(enabled, rng);
                self.messages.begin_round(&self.parameters, enabled, rng);
                (Stage::Connect, u32::MAX)
            }
            Stage::Connect => (Stage::Draw, rng.below(2)),
            Stage::Draw => {
                let timer = rng.bit_of(enabled.timers[usize::from(self.actor)].into());
                (Stage::Timer(timer, Activity::of(enabled)), FIRES_MAX)
            }
            Stage::Timer(..) if self.calm.keeps_actor() || self.parameters.settle.hits(rng) => {
                (Stage::Deliver, DELIVERIES_MAX)
            }
            Stage::Timer(..) => (Stage::Deliver, few(rng)),
            Stage::DeliverMore if !has_more => {
                let crashes =
                    self.calm.rounds == 0 && self.happens(self.parameters.crash, ChoiceKind::Crash, rng);
                if crashes && self.parameters.outage.hits(rng) {
                    (Stage::Outage, enabled.nodes.into())
                } else {
                    (Stage::Crash, crashes.into())
                }
            }
            Stage::Deliver | Stage::DeliverMore => {
                self.clients.guess = self.actor;
                (Stage::Request, rng.below(self.parameters.requests + 1))
            }
            Stage::Request if self.patience.as_ref().is_some_and(|it| it.finishes(rng)) => {
                (Stage::DeliverMore, DELIVERIES_MAX)
            }
            Stage::Request => (Stage::DeliverMore, few(rng)),
        };
        Some(())
    }

    /// Whether more requests follow in this round.
    fn has_more_requests(&mut self, rng: &mut Rng) -> bool {
        self.patience.as_mut().is_some_and(|it| it.goes_on(rng)) || self.parameters.more_requests.hits(rng)
    }

    /// Whether a fault happens that has this chance in the default profile. Another profile scales the chance by the fault's weight.
    fn happens(&self, chance: Chance, fault: ChoiceKind, rng: &mut Rng) -> bool {
        chance.0 > 0
            && rng.chance(
                chance.0 * self.drawer.faults().of_choice(fault),
                Chance::WHOLE * self.usual.of_choice(fault),
            )
    }

    /// Mostly picks another node, one whose timer may fire if there is any.
    fn pick_actor(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if self.calm.keeps_actor() || self.parameters.same_actor.hits(rng) {
            return;
        }
        let timers = enabled.timers.iter().enumerate();
        let armed: u64 = timers.map(|(node, timers)| u64::from(*timers != 0) << node).sum();
        let candidates = if armed == 0 { enabled.up } else { armed };
        self.actor = rng.bit_of(candidates & !(1 << self.actor)).unwrap_or(self.actor);
    }

    /// Decides who can talk to whom.
    fn connect(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let Parameters { same_links, partition, majority, hold, .. } = self.parameters;
        if self.calm.rounds > 0 {
            self.calm.rounds -= 1;
            return;
        }
        if same_links.hits(rng) {
            return;
        }
        let hold = hold.hits(rng);
        self.connections.open(hold, enabled);
        if !self.happens(partition, if hold { ChoiceKind::Clog } else { ChoiceKind::Cut }, rng) {
            return;
        }
        if majority.hits(rng) {
            self.connections.majority(self.actor, self.clients.last_server, enabled, rng);
        } else {
            self.connections.break_any(enabled, rng);
        }
    }

    /// The next choice of the stage, or `None` when it has ended.
    fn choose(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        match self.stage {
            Stage::Restart if rng.chance(7, 8) => self.drawer.of_kind(ChoiceKind::Restart, enabled, rng),
            Stage::Restart => None,
            Stage::Connect => self.connections.next(enabled),
            Stage::Draw => self.drawer.of_kind(ChoiceKind::Draw, enabled, rng),
            Stage::Timer(timer, before) => {
                let timer =
                    timer.filter(|timer| enabled.timers[usize::from(self.actor)] & 1 << timer != 0)?;
                (Activity::of(enabled) == before).then_some(Choice::Timer { node: self.actor, timer })
            }
            Stage::Deliver | Stage::DeliverMore if enabled.waiting + enabled.locals_enabled == 0 => None,
            Stage::Deliver | Stage::DeliverMore => {
                self.disturb(enabled, rng).or_else(|| self.deliver(enabled, rng))
            }
            Stage::Request => self.disturb(enabled, rng).or_else(|| self.request(enabled, rng)),
            Stage::Outage => {
                let node = rng.bit_of(enabled.up).filter(|node| enabled.may_crash(*node))?;
                Some(draw_power_loss(node, enabled, rng))
            }
            Stage::Crash if enabled.may_crash(self.last) && self.parameters.crash_last.hits(rng) => {
                Some(self.drawer.crash(self.last, enabled, rng))
            }
            Stage::Crash => self.drawer.of_kind(ChoiceKind::Crash, enabled, rng),
        }
    }

    /// A message or a local step; sometimes a reboot or a timer.
    fn deliver(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if self.happens(self.parameters.reboot, ChoiceKind::Crash, rng) && enabled.may_crash(self.last) {
            let restarts = self.drawer.faults().draws(ChoiceKind::Restart);
            self.follow_up = restarts.then_some(Choice::Restart { node: self.last });
            return Some(draw_power_loss(self.last, enabled, rng));
        }
        if enabled.timers_set > 0 && self.parameters.stray_timer.hits(rng) {
            return self.drawer.of_kind(ChoiceKind::Timer, enabled, rng);
        }
        self.messages.next(&self.parameters, self.connections.broken(), &mut self.drawer, enabled, rng)
    }

    /// Now and then a fault that has no stage of its own.
    fn disturb(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        use ChoiceKind::{Disk, Drop, Duplicate, Jump};
        let fault = [Drop, Duplicate, Disk, Jump][rng.below(4) as usize];
        let happens = self.happens(self.parameters.disturb, fault, rng);
        if happens { self.drawer.of_kind(fault, enabled, rng) } else { None }
    }

    /// A request or a retry. If all clients wait, an operator asks or a client retries or gives up. Where calls are long, a client
    /// does that only when its patience has run out.
    fn request(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if enabled.clients_waiting != 0 && !enabled.asks_once && self.parameters.retry.hits(rng) {
            self.clients.ask(ChoiceKind::Retry, &self.drawer, enabled, rng)
        } else if let Some(patience) = &self.patience {
            let Some(client) = patience.overdue(enabled) else {
                return match patience.server(enabled, rng) {
                    Some(node) => self.drawer.ask(ChoiceKind::Request, node, enabled, rng),
                    None => self.clients.ask(ChoiceKind::Request, &self.drawer, enabled, rng),
                };
            };
            if !enabled.asks_once && !self.parameters.give_up.hits(rng) {
                return rng.bit_of(enabled.up).map(|node| Choice::Retry { node, client });
            }
            self.left += 1;
            Some(Choice::Abandon { client })
        } else if enabled.clients > 0 && enabled.clients_free() == 0 {
            if enabled.operators != 0
                && rng.chance(1, 2)
                && let Some(request) = self.clients.ask(ChoiceKind::Request, &self.drawer, enabled, rng)
            {
                return Some(request);
            }
            if !enabled.asks_once && !self.parameters.give_up.hits(rng) {
                return self.clients.ask(ChoiceKind::Retry, &self.drawer, enabled, rng);
            }
            self.left += 1;
            self.drawer.of_kind(ChoiceKind::Abandon, enabled, rng)
        } else {
            self.clients.ask(ChoiceKind::Request, &self.drawer, enabled, rng)
        }
    }

    /// Returns the choice, or a fault that is aimed at it; then the choice comes next.
    fn interrupt(&mut self, choice: Choice, enabled: &Enabled, rng: &mut Rng) -> Choice {
        let Some(node) = choice.caller() else { return choice };
        self.last = node;
        if let Some(fault) = self.disks.fault(choice, node, enabled, rng)
            && self.happens(self.parameters.interrupt, fault.kind(), rng)
        {
            self.follow_up = Some(choice);
            return fault;
        }
        self.disks.watch(choice, enabled);
        choice
    }
}

impl Strategy for Rounds {
    fn plan(&mut self, _archive: &Archive, _rng: &mut Rng) -> Plan {
        self.fresh = true;
        Plan::fresh(self.steps_max, 0)
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.next(run.enabled(), rng)
    }

    fn learn(&mut self, _plan: &Plan, _run: &Execution) -> ControlFlow<()> {
        ControlFlow::Continue(())
    }
}

/// A number of deliveries below 64, small ones more often.
fn few(rng: &mut Rng) -> u32 {
    let bound = 2 << rng.below(6);
    rng.below(bound)
}
