//! Draws an execution phase by phase, for a system with [a clock of its own](Timing).
//!
//! In such a system, time cannot advance while a message waits, so a partition of `rounds` hardly ever
//! outlasts a timeout. A phase sets who can talk to whom, and lasts a multiple of the nodes' longest timeout.
//! Most phases also last until a request succeeds, since the relevant timeout may not have been observed yet.
//! Messages arrive promptly, time passes when none is left, and clients send requests to all sides of a
//! partition.

mod backoff;
mod tuned;

use backoff::Backoff;
use misrule_engine::ChoiceGenerator;
use misrule_engine::sampler::workload::{is_read, offered, request, tuned_request};
use misrule_engine::sampler::{Chance, CompoundAction, Connections, Sampler, Tuning, one_of, small};
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng, Standstill, Timing};

/// The parameters of one execution. The comment on a [`Chance`] names the event that has this probability.
#[derive(Clone, Copy, Debug)]
struct Parameters {
    /// A phase only forces a failover, and ends with it. Some bugs need several in a row.
    failover: Chance,
    /// A phase breaks links, or crashes a node.
    partition: Chance,
    crash: Chance,
    /// Broken links hold their messages back, or a node is paused.
    delay: Chance,
    /// Clients make at most this many requests in a row.
    burst: u32,
    /// A request comes although messages wait.
    overlap: Chance,
    /// Time passes although messages wait.
    late: Chance,
    /// A message is lost or duplicated.
    disturb: Chance,
    /// Threads race for an input or a timer.
    race: Chance,
    /// A message to or from a service overtakes others.
    overtake: Chance,
}

impl Parameters {
    fn of(tuning: &Tuning) -> Self {
        let mut read = tuning.reader();
        Self {
            failover: Chance(read(&[0, 32, 60], &[])),
            partition: Chance(read(&[32, 48, 48, 60], &[])),
            crash: Chance(read(&[0, 8, 24], &[])),
            delay: Chance(read(&[0, 12, 32], &[])),
            burst: read(&[2, 4, 8], &[]),
            overlap: Chance(read(&[0, 8, 32, 64], &[])),
            late: Chance(read(&[0, 0, 1, 4], &[])),
            disturb: Chance(read(&[0, 0, 1, 5], &[])),
            race: Chance(read(&[0, 0, 8, 32], &[])),
            overtake: Chance(read(&[0, 16, 32], &[])),
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Phase {
    /// The earliest time for the phase's final bursts of requests.
    until: u64,
    /// Bit set of nodes. Unless it is empty, the final bursts also wait until one of these nodes has served a
    /// request.
    servers: u64,
    /// Bit set of the nodes that no client asks before the last bursts.
    paused: u64,
    bursts: u32,
    steps: u32,
    /// Whether it ends in the middle of an exchange.
    is_cut_short: bool,
    /// The node that has just lost its peers. It gets the first burst, while it still takes requests.
    deposed: Option<NodeId>,
    /// Whether clients only read. A write would hide that the node which serves now has a wrong state.
    only_reads: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Phases {
    parameters: Parameters,
    tuning: Tuning,
    /// How many phases follow this one.
    more: u32,
    phase: Phase,
    connections: Connections,
    /// Requests that are still to come in this burst, and when the next burst is due.
    requests: u32,
    next_burst: u64,
    backoff: Backoff,
    /// The node that last sent a deliverable message on a timer. It is usually the leader.
    likely_leader: NodeId,
    standstill: Standstill,
    /// A stack of the choices that come next.
    script: Vec<Choice>,
    /// A node whose thread was just held.
    held: Option<NodeId>,
}

/// A random order for the threads of a node.
fn order(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Choice {
    Choice::Draw { node, name: Timing::ORDER, value: rng.below(enabled.draws[usize::from(Timing::ORDER)]) }
}

impl Phases {
    pub(super) fn new(tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) -> Self {
        let mut connections = Connections::default();
        connections.open(false, enabled);
        Self {
            parameters: Parameters::of(tuning),
            tuning: *tuning,
            more: one_of(tuned::PHASES, rng),
            phase: Phase {
                servers: enabled.all_nodes(),
                bursts: 1,
                steps: tuned::PHASE_STEPS,
                ..Phase::default()
            },
            connections,
            requests: 0,
            next_burst: 0,
            backoff: Backoff::new(),
            likely_leader: 0,
            standstill: Standstill::default(),
            script: Vec::new(),
            held: None,
        }
    }

    fn observe(&mut self, timing: &Timing, enabled: &Enabled) {
        let last = enabled.last();
        if let Some(Choice::Timer { node, .. }) = last.choice
            && last.sent != 0
            && enabled.waiting > 0
        {
            // This node may be a new leader, so clients try again at once.
            if self.likely_leader != node && self.backoff.is_failing() {
                self.next_burst = timing.now;
            }
            self.likely_leader = node;
        }
        let server = self.backoff.observe(timing.now, enabled);
        if server.is_some_and(|node| self.phase.servers >> node & 1 != 0) || self.backoff.is_exhausted() {
            self.phase.servers = 0;
            self.next_burst = self.next_burst.min(timing.now + timing.timeout);
        }
    }

    /// Starts a phase. Returns its crash or restart, if it has one.
    fn begin_phase(
        &mut self,
        timing: &Timing,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let is_failover = self.parameters.failover.hits_fault(ChoiceKind::Cut, generator, rng);
        let quarters = if is_failover { 0 } else { one_of(tuned::QUARTERS_OF_TIMEOUT, rng) };
        let length = timing.timeout * quarters / 4;
        self.phase = Phase {
            until: timing.now + length,
            servers: if is_failover || tuned::AWAITS_SUCCESS.hits(rng) { enabled.all_nodes() } else { 0 },
            paused: 0,
            bursts: 1 + rng.below(tuned::FINAL_BURSTS_MAX),
            steps: tuned::PHASE_STEPS,
            is_cut_short: tuned::CUT_SHORT.hits(rng),
            deposed: None,
            only_reads: offered(enabled).any(|operation| is_read(operation, enabled))
                && if is_failover { tuned::ONLY_READS_IN_FAILOVER } else { tuned::ONLY_READS }.hits(rng),
        };
        self.backoff.begin_phase();
        self.requests = 0;
        self.next_burst = timing.now + if tuned::ASKS_AT_ONCE.hits(rng) { 0 } else { length };
        self.draw_links(is_failover, generator, enabled, rng);
        if enabled.up != enabled.all_nodes()
            && generator.faults().draws(ChoiceKind::Restart)
            && tuned::RESTARTS.hits(rng)
        {
            return generator.of_kind(ChoiceKind::Restart, enabled, rng);
        }
        let victim =
            if tuned::CRASHES_LEADER.hits(rng) { self.likely_leader } else { rng.bit_of(enabled.up)? };
        let crashes = enabled.may_crash(victim)
            && enabled.contract.allows(ChoiceKind::Crash)
            && self.parameters.crash.hits_fault(ChoiceKind::Crash, generator, rng);
        crashes.then(|| generator.crash(victim, enabled, rng))
    }

    /// Decides who can talk to whom in a new phase.
    fn draw_links(
        &mut self,
        is_failover: bool,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) {
        let delays = self.parameters.delay.hits_fault(ChoiceKind::Clog, generator, rng);
        self.connections.open(delays, enabled);
        if !is_failover && !delays && !self.parameters.partition.hits_fault(ChoiceKind::Cut, generator, rng) {
            return;
        }
        match rng.bit_of(enabled.all_nodes() & !(1 << self.likely_leader)) {
            Some(other) if tuned::SEVERS_ONE_LINK.hits(rng) => {
                self.connections.sever(self.likely_leader, other, enabled, rng);
                self.phase.servers &= 1 << other;
            }
            Some(other) if is_failover || tuned::ISOLATES_LEADER.hits(rng) => {
                self.phase.servers &= !(1 << self.likely_leader);
                if delays && tuned::PAUSES_LEADER.hits(rng) {
                    self.connections.pause(self.likely_leader, enabled);
                    self.phase.paused = 1 << self.likely_leader;
                } else {
                    self.connections.majority(other, self.likely_leader, enabled, rng);
                    self.phase.deposed =
                        (is_failover && tuned::ASKS_OLD_LEADER.hits(rng)).then_some(self.likely_leader);
                }
            }
            _ => {
                self.connections.break_any(enabled, rng);
                self.phase.servers *= u64::from(tuned::AWAITS_SUCCESS_IN_ANY_PARTITION.hits(rng));
            }
        }
    }

    /// The next choice of the phase, or `None` when the phase is over.
    fn choose(
        &mut self,
        timing: &Timing,
        generator: &mut ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        self.phase.steps = self.phase.steps.checked_sub(1)?;
        let timer = |node: NodeId| {
            (enabled.timers[usize::from(node)] != 0).then_some(Choice::Timer { node, timer: 0 })
        };
        let is_held =
            |node: &NodeId| enabled.is_up(*node) && enabled.locals[usize::from(*node)] >> Timing::RESUME != 0;
        let held = self.held.take().filter(is_held);
        if let Some(second) = held.and_then(|node| Self::second_input(node, generator, enabled, rng)) {
            return Some(second);
        }
        if let Some(choice) = rng.bit_of(timing.acted).and_then(timer) {
            return Some(choice);
        }
        let wait = timing.next.and_then(timer).or_else(|| generator.of_kind(ChoiceKind::Timer, enabled, rng));
        loop {
            let is_quiet = enabled.waiting + enabled.locals_enabled == 0;
            if self.requests > 0
                && (is_quiet || self.parameters.overlap.hits(rng) || tuned::ASKS_IN_TRAFFIC.hits(rng))
                && let Some(request) = self.request(timing, generator, enabled, rng)
            {
                return Some(request);
            }
            if !is_quiet {
                self.requests += u32::from(tuned::ADDS_REQUEST_IN_TRAFFIC.hits(rng));
                return wait
                    .filter(|_| self.parameters.late.hits(rng))
                    .or_else(|| self.deliver(generator, enabled, rng));
            }
            let is_over = timing.now >= self.phase.until && self.phase.servers == 0;
            let is_early =
                if is_over { self.backoff.expects_answer(timing.now) } else { timing.now < self.next_burst };
            let must_wait = is_early || self.requests > 0;
            if must_wait && wait.is_some() && self.standstill.may_try(timing.now) {
                return wait;
            }
            if is_over || must_wait {
                self.phase.paused = 0;
                self.phase.bursts = self.phase.bursts.checked_sub(1)?;
                if self.phase.bursts == 0 && self.phase.is_cut_short {
                    self.phase.steps =
                        self.phase.steps.min(tuned::LAST_STEPS_MIN + small(tuned::LAST_STEPS_BITS, rng));
                }
            }
            let parts = u64::from(rng.below(tuned::PAUSE_PARTS));
            let pause =
                self.backoff.begin_burst().max(timing.timeout * parts / u64::from(tuned::PAUSE_PARTS));
            let burst =
                if self.backoff.is_failing() { tuned::FAILING_BURST_MAX } else { self.parameters.burst };
            self.requests = 1 + rng.below(burst);
            self.next_burst = timing.now + 1 + pause;
            if is_over && wait.is_some() && tuned::WAITS_BEFORE_FINAL_BURST.hits(rng) {
                return wait;
            }
        }
    }

    /// The next request of a burst. If all clients are waiting, one abandons its call, or the result is
    /// `None` so that time can pass.
    fn request(
        &mut self,
        timing: &Timing,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if enabled.clients_waiting != 0 && enabled.clients_free() == 0 {
            let is_quiet = enabled.waiting + enabled.locals_enabled == 0;
            let client = self.backoff.timed_out_client(timing, enabled).filter(|_| is_quiet)?;
            if generator.faults().draws(ChoiceKind::Abandon) {
                return Some(Choice::Abandon { client });
            }
            self.requests = 0;
            return None;
        }
        self.requests -= 1;
        let awake = enabled.up & !self.phase.paused;
        let deposed = self.phase.deposed.filter(|node| enabled.is_up(*node));
        self.phase.deposed = deposed.filter(|_| self.requests > 0);
        let node = if deposed.is_some() {
            deposed
        } else if awake >> self.likely_leader & 1 != 0 && tuned::ASKS_LEADER.hits(rng) {
            Some(self.likely_leader)
        } else {
            rng.bit_of(awake)
        };
        let only_reads = self.phase.only_reads && deposed.is_none();
        let request = node.and_then(|node| {
            if only_reads {
                request(node, |operation| is_read(operation, enabled).into(), enabled, rng)
            } else {
                tuned_request(node, &self.tuning, enabled, rng)
            }
        });
        self.requests *= u32::from(request.is_some());
        request
    }

    fn deliver(&self, generator: &mut ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let fault = if tuned::EITHER.hits(rng) { ChoiceKind::Drop } else { ChoiceKind::Duplicate };
        let disturbs = self.parameters.disturb.hits_fault(fault, generator, rng);
        if let Some(choice) = disturbs.then(|| generator.of_kind(fault, enabled, rng)).flatten() {
            return Some(choice);
        }
        let is_local = rng.below(enabled.waiting + enabled.locals_enabled) < enabled.locals_enabled;
        let kind = if is_local { ChoiceKind::Local } else { ChoiceKind::Deliver };
        std::iter::repeat_with(|| generator.of_kind(kind, enabled, rng))
            .take(tuned::DELIVERY_TRIES)
            .flatten()
            .next()
    }

    /// A message or a request for a node whose thread is held.
    fn second_input(
        node: NodeId,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let senders = (0..enabled.nodes).map(|from| u64::from(enabled.reach(from, node) > 0) << from).sum();
        let message =
            rng.bit_of(senders).and_then(|from| enabled.links.message(from, node, 0)).map(Choice::Deliver);
        let request = generator.ask(ChoiceKind::Request, node, enabled, rng);
        if tuned::EITHER.hits(rng) { message.or(request) } else { request.or(message) }
    }

    /// Returns the choice, or a draw that makes it race or overtake. After a draw, the choice follows from
    /// the script.
    fn varied(&mut self, choice: Choice, timing: &Timing, enabled: &Enabled, rng: &mut Rng) -> Choice {
        let draw = self.overtaking(choice, timing, rng).or_else(|| self.racing(choice, timing, enabled, rng));
        self.script.extend(draw.map(|_| choice));
        if let Some(Choice::Draw { node, name: Timing::HOLD, .. }) = draw
            && tuned::REORDERS_BEFORE_HOLD.hits(rng)
        {
            self.script.push(order(node, enabled, rng));
        }
        draw.unwrap_or(choice)
    }

    fn overtaking(&self, choice: Choice, timing: &Timing, rng: &mut Rng) -> Option<Choice> {
        let Choice::Local { node, .. } = choice else { return None };
        let may = timing.crowded >> node & 1 != 0;
        (may && self.parameters.overtake.hits(rng)).then(|| Choice::Draw {
            node,
            name: Timing::OVERTAKE,
            value: 1 + rng.below(tuned::OVERTAKEN_MAX),
        })
    }

    fn racing(
        &mut self,
        choice: Choice,
        timing: &Timing,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let node = choice.caller().filter(|_| timing.has_threads)?;
        let runs_threads = match choice {
            Choice::Timer { .. } => timing.acted >> node & 1 == 0 && tuned::TIMER_MAY_RACE.hits(rng),
            _ => matches!(choice, Choice::Deliver(_) | Choice::Request { .. } | Choice::Local { .. }),
        };
        if !runs_threads {
            return None;
        }
        let is_held = enabled.locals[usize::from(node)] >> Timing::RESUME != 0;
        if is_held && tuned::REORDERS_DURING_HOLD.hits(rng) {
            return Some(order(node, enabled, rng));
        }
        self.parameters.race.hits(rng).then(|| {
            self.held = Some(node);
            let calls = enabled.draws[usize::from(Timing::HOLD)] >> rng.below(tuned::HOLD_SCALES);
            Choice::Draw { node, name: Timing::HOLD, value: rng.below(calls) }
        })
    }
}

impl Sampler for Phases {
    fn next(&mut self, generator: &mut ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let timing = enabled.timing()?;
        self.observe(timing, enabled);
        if let Some(choice) = self.script.pop() {
            return Some(choice);
        }
        loop {
            let fault = generator.rest(enabled).or_else(|| self.connections.next(None, enabled));
            if let Some(fault) = fault {
                if generator.faults().draws(fault.kind()) {
                    return Some(fault);
                }
            } else if let Some(choice) = self.choose(timing, generator, enabled, rng) {
                return Some(self.varied(choice, timing, enabled, rng));
            } else {
                self.more = self.more.checked_sub(1)?;
                if let Some(choice) = self.begin_phase(timing, generator, enabled, rng) {
                    return Some(choice);
                }
            }
        }
    }

    fn prolong(&mut self) {
        self.more = tuned::PROLONGED_PHASES;
        self.script.clear();
    }

    fn retune(&mut self, tuning: &Tuning, _: &Enabled, _: &mut Rng) {
        self.parameters = Parameters::of(tuning);
        self.tuning = *tuning;
    }

    /// Begins a new phase, whose faults usually hit this node.
    fn steer(&mut self, node: NodeId, steer: CompoundAction, _: &ChoiceGenerator, _: &Enabled, _: &mut Rng) {
        if steer != CompoundAction::Deliver {
            self.phase.steps = 0;
            self.likely_leader = node;
        }
    }

    fn copy(&self) -> Box<dyn Sampler> {
        Box::new(self.clone())
    }
}
