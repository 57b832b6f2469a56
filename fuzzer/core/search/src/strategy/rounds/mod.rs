//! `rounds`: draws an execution round by round instead of step by step.
//!
//! A round restarts nodes, picks one as its *actor*, and sets who can talk to whom. It fires a timer of the
//! actor until the actor reacts, and delivers the messages that follow. Then clients make requests, some of
//! the resulting messages arrive, and a node may crash.

mod asking;
mod clients;
mod connections;
mod episodes;
mod held;
mod messages;
mod pace;
mod parameters;
mod patience;
mod quiet;
mod requests;
mod steering;
mod timed;

use super::{Plan, Strategy, is_allowed};
use crate::archive::Archive;
use crate::disks::Disks;
use clients::Clients;
use connections::Connections;
use episodes::Episodes;
use messages::Messages;
use misrule_engine::{Drawer, Execution, draw_power_loss};
use misrule_world::{Choice, ChoiceKind, Enabled, FaultProfile, FaultWeights, NodeId, Rng, Run};
use pace::Pace;
use parameters::{Chance, Parameters};
use patience::Patience;
use quiet::Quiet;
use std::ops::ControlFlow;
use steering::Calm;
use timed::Timed;

/// A round gives up on a timer that has fired this often without effect.
const FIRES_MAX: u32 = 24;
/// A stage delivers at most this many messages: some protocols never fall quiet.
const DELIVERIES_MAX: u32 = 150;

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
    /// Only if calls are long. The search of other systems was tuned with clients that give up at once.
    patience: Option<Patience>,
    disks: Disks,
    actor: NodeId,
    /// The node whose code ran last.
    last: NodeId,
    /// The choice that must come next: the call that a fault was just aimed at, or the restart of a reboot.
    follow_up: Option<Choice>,
    /// A request that a branch has asked for. It comes after that.
    granted: Option<Choice>,
    /// How many rounds follow this one.
    more: u32,
    stage: Stage,
    /// Choices that the stage may still make.
    left: u32,
    calm: Calm,
    /// How many rounds have ended.
    ended: u32,
    quiet: Option<Quiet>,
    /// Only in the guided search.
    pace: Option<Pace>,
    /// Rounds in which clients only read.
    idle: u32,
    /// A node that is to crash inside its next call that writes.
    fragile: Option<NodeId>,
    /// A timer that a branch fires until its node reacts, with the fires that are left.
    firing: Option<(Choice, Activity, u32)>,
    /// Takes the place of rounds in most executions of a system with its own clock, until a branch steers.
    timed: Option<Box<Timed>>,
    /// Takes their place in all executions of servers.
    episodes: Option<Box<Episodes>>,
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
            granted: None,
            more: 0,
            stage: Stage::Crash,
            left: 0,
            calm: Calm::default(),
            ended: 0,
            quiet: None,
            pace: None,
            idle: 0,
            fragile: None,
            firing: None,
            timed: None,
            episodes: None,
        }
    }

    /// The next choice; `None` after the last round.
    pub(crate) fn next(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if std::mem::take(&mut self.fresh) {
            self.begin(enabled, rng);
        }
        if let Some(choice) = self.follow_up.take().or_else(|| self.fire_again(enabled)) {
            return Some(choice);
        }
        if self.granted.is_none() {
            self.clients.observe(enabled, rng);
        }
        if let Some(patience) = &mut self.patience {
            patience.observe(enabled);
        }
        self.disks.observe(enabled);
        if let Some(request) = self.granted.take() {
            return Some(self.interrupt(request, enabled, rng));
        }
        if let Some(episodes) = &mut self.episodes {
            return episodes.next(&mut self.drawer, enabled, rng);
        }
        if let Some(timed) = &mut self.timed {
            return timed.next(&mut self.drawer, enabled, rng);
        }
        loop {
            // The drawer expands some faults into several choices, and those come first.
            if let Some(choice) = self.drawer.rest(enabled) {
                if self.draws(choice.kind()) {
                    return Some(choice);
                }
                continue;
            }
            match self.choose(enabled, rng) {
                Some(choice) if self.draws(choice.kind()) => {
                    let choice = self.interrupt(choice, enabled, rng);
                    debug_assert!(self.draws(choice.kind()), "the profile excludes {choice:?}");
                    debug_assert!(is_allowed(choice, enabled), "the contract excludes {choice:?}");
                    return Some(choice);
                }
                // Not every stage looks at the profile.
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
        self.episodes = enabled.cluster().map(|_| Box::new(Episodes::draw(enabled, rng)));
        let is_timed = enabled.timing().is_some() && self.episodes.is_none();
        self.timed = (is_timed && rng.chance(7, 8)).then(|| Box::new(Timed::draw(enabled, rng)));
        self.connections.open(false, enabled);
        self.messages.begin(enabled);
        self.disks.begin();
        self.actor = rng.below(enabled.nodes.into()) as NodeId;
        self.last = self.actor;
        self.follow_up = None;
        self.clients = Clients::default();
        self.clients.last_server = self.actor;
        // Messages may wait already, sent at boot or on the way to a cell. They get their turn before the
        // first round makes them late.
        let deliveries = if enabled.waiting > 0 { few(rng) } else { 0 };
        self.more = self.parameters.rounds;
        self.enter(Stage::DeliverMore, deliveries);
    }

    /// Starts a stage that may make this many choices.
    fn enter(&mut self, stage: Stage, choices: u32) {
        self.stage = stage;
        self.left = choices;
    }

    /// Goes on to the next stage; `None` after the last round.
    fn next_stage(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<()> {
        match self.stage {
            Stage::Crash | Stage::Outage => {
                self.more = self.more.checked_sub(1)?;
                self.ended += 1;
                self.idle = self.idle.saturating_sub(1);
                self.enter(Stage::Restart, enabled.nodes.into());
            }
            Stage::Restart => {
                if let Some(patience) = &mut self.patience {
                    patience.begin_round(
                        self.quiet.as_mut().map_or(&mut self.parameters, |quiet| &mut quiet.usual),
                    );
                }
                match self.quiet {
                    Some(quiet) => self.begin_quiet_round(quiet, enabled, rng),
                    None => self.pick_actor(enabled, rng),
                }
                self.connect(enabled, rng);
                self.enter_connect(enabled, rng);
            }
            Stage::Connect if self.quiet.is_some() => self.enter(Stage::Draw, 1),
            Stage::Connect => self.enter(Stage::Draw, rng.below(2)),
            Stage::Draw => {
                let timer = rng.bit_of(enabled.timers[usize::from(self.actor)].into());
                let fires = self.pace.as_mut().map_or(FIRES_MAX, |pace| pace.begin(rng));
                let fires = if self.quiet.is_none_or(Quiet::fires) { fires } else { 0 };
                self.enter(Stage::Timer(timer, Activity::of(enabled)), fires);
            }
            Stage::Timer(_, before) => {
                self.pace
                    .iter_mut()
                    .filter(|_| Activity::of(enabled) != before)
                    .for_each(Pace::note_reaction);
                let settles = self.calm.keeps_actor() || self.parameters.settle.hits(rng);
                let deliveries = if settles { DELIVERIES_MAX } else { few(rng) };
                self.enter(Stage::Deliver, deliveries);
            }
            Stage::Deliver => self.enter_request(rng),
            Stage::Request => {
                let finishes = self.patience.as_ref().is_some_and(|patience| patience.finishes(rng));
                let deliveries = if finishes || self.quiet.is_some() { DELIVERIES_MAX } else { few(rng) };
                self.enter(Stage::DeliverMore, deliveries);
            }
            Stage::DeliverMore => {
                if self.has_more_requests(rng) {
                    self.enter_request(rng);
                } else {
                    self.enter_crash(enabled, rng);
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
        let is_steered = self.quiet.is_some() || self.idle > 0;
        self.enter(Stage::Request, if is_steered { 1 } else { rng.below(self.parameters.requests + 1) });
    }

    /// A round without a crash passes through the stage too, with no choice to make.
    fn enter_crash(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let crashes = self.calm.rounds == 0 && self.happens(self.parameters.crash, ChoiceKind::Crash, rng);
        if crashes && self.parameters.outage.hits(rng) {
            self.enter(Stage::Outage, enabled.nodes.into());
        } else {
            self.enter(Stage::Crash, crashes.into());
        }
    }

    /// Whether more requests follow in this round.
    fn has_more_requests(&mut self, rng: &mut Rng) -> bool {
        let system_answers = self.patience.as_mut().is_some_and(|patience| patience.goes_on(rng));
        system_answers || self.parameters.more_requests.hits(rng)
    }

    /// Whether a fault happens that has this chance in the default profile. Another profile scales the chance
    /// by the fault's weight.
    fn happens(&self, chance: Chance, fault: ChoiceKind, rng: &mut Rng) -> bool {
        if chance.0 == 0 {
            return false;
        }
        let weight = self.drawer.faults().of_choice(fault);
        let usual_weight = self.usual.of_choice(fault);
        rng.chance(chance.0 * weight, Chance::WHOLE * usual_weight)
    }

    /// Mostly picks another node, one whose timer may fire if there is any.
    fn pick_actor(&mut self, enabled: &Enabled, rng: &mut Rng) {
        if self.calm.keeps_actor() || self.parameters.same_actor.hits(rng) {
            return;
        }
        let armed = armed(enabled);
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
        let fault = if hold { ChoiceKind::Clog } else { ChoiceKind::Cut };
        if !self.happens(partition, fault, rng) {
            return;
        }
        self.idle_in_partition(enabled, rng);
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
            // Sometimes nodes stay down for another round.
            Stage::Restart => None,
            Stage::Connect => self.connections.next(&self.messages.held.messages, enabled),
            Stage::Draw if self.quiet.is_some() => self.nudge(enabled, rng),
            Stage::Draw => self.drawer.of_kind(ChoiceKind::Draw, enabled, rng),
            Stage::Timer(timer, before) if self.pace.is_some() => self.tick(timer, before, enabled, rng),
            Stage::Timer(timer, before) => {
                let timer = timer?;
                let is_set = enabled.timers[usize::from(self.actor)] & (1 << timer) != 0;
                // A node that counts ticks reacts only after several.
                let has_reacted = Activity::of(enabled) != before;
                (is_set && !has_reacted).then_some(Choice::Timer { node: self.actor, timer })
            }
            Stage::Deliver | Stage::DeliverMore if enabled.waiting + enabled.locals_enabled == 0 => None,
            Stage::Deliver | Stage::DeliverMore => {
                self.disturb(enabled, rng).or_else(|| self.deliver(enabled, rng))
            }
            Stage::Request if self.idle > 0 => self.poll(enabled, rng),
            Stage::Request if self.quiet.is_some() => self.ask_quietly(enabled, rng),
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
            let restarts = self.draws(ChoiceKind::Restart);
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

    /// Returns the choice, or a fault that is aimed at it. After a fault, the choice comes next.
    fn interrupt(&mut self, choice: Choice, enabled: &Enabled, rng: &mut Rng) -> Choice {
        let Some(node) = choice.caller() else { return choice };
        self.last = node;
        if let Some(crash) = self.crash_if_fragile(choice, node, enabled, rng) {
            self.follow_up = Some(choice);
            return crash;
        }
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

/// Bit set of the nodes that have a timer that may fire.
fn armed(enabled: &Enabled) -> u64 {
    enabled.timers.iter().enumerate().map(|(node, timers)| u64::from(*timers != 0) << node).sum()
}

/// A number of deliveries below 64, small ones more often.
fn few(rng: &mut Rng) -> u32 {
    let bound = 2 << rng.below(6);
    rng.below(bound)
}
