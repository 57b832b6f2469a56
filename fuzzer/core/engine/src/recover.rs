//! The fair driver: what a schedule's recovery executes.
//!
//! Faults have stopped, and a core of nodes can talk. Everything is computed from the world, so that nothing of it
//! stands in the schedule: a minimizer that could delete a delivery of a recovery would make up its stalls.

mod directed;
mod limit;

use crate::execute::{Execution, Watcher};
use limit::{Overtime, Trend};
use misrule_world::{
    Argument, Choice, Core, Effect, Keep, Keyed, KeyedValues, NO_CLIENT, NodeId, Recovery, Report, Run,
    Standing, TIMERS_MAX, Violation, bits, mix, nth_bit, whole_core,
};

/// Rounds between two client requests.
const REQUEST_EVERY: u32 = 4;
/// Rounds until the messages that piled up during the faults must be gone.
const BACKLOG_ROUNDS: u32 = 8;
/// Rounds that a node may need for a request that it missed: one round trip to find the gap, and one to fill it.
const CATCH_UP_ROUNDS: u64 = 4;
/// The bounds of a policy cover catching up with this many requests.
const REQUESTS_COVERED: u64 = 100;
/// After this many firings a timer takes its rounds once more: timeouts grow beyond every delay, as partially synchronous
/// protocols need it (Dwork, Lynch and Stockmeyer 1988, section 4).
const FIRED_TO_GROW: u32 = 16;

/// How a recovery ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecoveryEnd {
    /// The core made progress, and then was quiet.
    Progressed,
    /// It made none, or messages or disks grew beyond the bounds: the execution has failed.
    Stalled,
    /// Another checker failed on the way.
    Failed,
    /// It made none, and none was promised: the core is too small, or the target has no policy. A perpetual
    /// partition refutes nothing.
    Unknown,
    /// A limit ended the check while the core was still advancing: neither a pass nor a failure.
    Inconclusive,
}

impl RecoveryEnd {
    /// The end in a word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Progressed => "progressed",
            Self::Stalled => "stalled",
            Self::Failed => "failed",
            Self::Unknown => "unknown",
            Self::Inconclusive => "inconclusive",
        }
    }
}

/// What became of a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// Bit set of the nodes that came back.
    pub core: u32,
    /// Rounds of fair delivery.
    pub rounds: u32,
    /// Executed steps, the one with the choice itself left out.
    pub steps: u32,
    /// How it ended.
    pub end: RecoveryEnd,
}

/// Ends an execution with a recovery of `core`. Where a checker fails, the violation is in `out`.
pub fn recover(
    run: &mut dyn Run,
    core: u32,
    watcher: &mut dyn Watcher,
    report: &mut Report,
    out: &mut Execution,
) {
    let first = out.resumed + out.steps() + 1;
    let Some(policy) = run.recovery() else {
        out.choices.push(Choice::Recover { core });
        out.recovery = Some(Recovered { core, rounds: 0, steps: 0, end: RecoveryEnd::Unknown });
        return;
    };
    let policy = with_time_to_catch_up(policy, run.enabled().totals.requests);
    let nodes = run.enabled().nodes;
    let core = core & whole_core(nodes);
    let promised = policy.refusal(core, nodes).is_none();
    let timers = usize::from(nodes) * TIMERS_MAX;
    let links = run.enabled().deliverable.len();
    let mut driver = Driver {
        policy,
        promised,
        core,
        first,
        progressed: false,
        rounds: 0,
        steps: 0,
        requests: 0,
        asked: vec![0; usize::from(run.enabled().clients)],
        due: vec![0; timers],
        fired: vec![0; timers],
        waiting: Vec::with_capacity(links),
        overflow: 0,
        trend: Trend::default(),
        overtime: None,
        run,
        watcher,
        report,
    };
    let mut over = driver.drive();
    if !matches!(over, Over::Failed(_) | Over::Stalled(_)) {
        driver.run.conclude(driver.report);
        over = driver.report.violation.take().map_or(over, Over::Failed);
    }
    out.disk_full |= matches!(over, Over::DiskFull);
    let (end, violation) = match over {
        Over::Progressed => (RecoveryEnd::Progressed, None),
        Over::Failed(violation) => (RecoveryEnd::Failed, Some(violation)),
        Over::Inconclusive | Over::DiskFull if promised => (RecoveryEnd::Inconclusive, None),
        Over::Inconclusive | Over::DiskFull => (RecoveryEnd::Unknown, None),
        Over::Stalled(_) if !promised => (RecoveryEnd::Unknown, None),
        Over::Stalled(violation) => (RecoveryEnd::Stalled, Some(violation)),
    };
    out.recovery = Some(Recovered { core, rounds: driver.rounds, steps: driver.steps, end });
    out.choices.push(Choice::Recover { core });
    out.violation = violation;
}

/// Raises the bounds after many requests: a node that missed thousands of them needs time to catch up, and that is no stall.
fn with_time_to_catch_up(mut policy: Recovery, requests: u64) -> Recovery {
    let rounds = requests.saturating_sub(REQUESTS_COVERED) * CATCH_UP_ROUNDS;
    let rounds = u32::try_from(rounds).unwrap_or(u32::MAX);
    let steps = rounds.saturating_mul(policy.steps_max / policy.rounds_max.max(1));
    policy.rounds_max = policy.rounds_max.saturating_add(rounds);
    policy.steps_max = policy.steps_max.saturating_add(steps);
    policy
}

/// Why a recovery is over.
enum Over {
    Progressed,
    /// A checker failed that is none of the recovery's own.
    Failed(Violation),
    /// The core does not do what is promised.
    Stalled(Violation),
    /// A limit was reached while the core was advancing.
    Inconclusive,
    /// A disk has outgrown the simulator.
    DiskFull,
}

struct Driver<'a> {
    policy: Recovery,
    /// Whether progress is promised to this core.
    promised: bool,
    core: u32,
    progressed: bool,
    /// The number of the step that begins the recovery.
    first: u32,
    rounds: u32,
    steps: u32,
    /// How often somebody has asked.
    requests: u32,
    /// How often each client has.
    asked: Vec<u32>,
    /// For each node and timer, the round from which on it may fire.
    due: Vec<u32>,
    /// How often it fired.
    fired: Vec<u32>,
    /// For each link, how many messages waited when the round began.
    waiting: Vec<u16>,
    /// Messages lost because links were full, when the backlog was gone.
    overflow: u64,
    trend: Trend,
    /// Set once the step limit is reached without progress.
    overtime: Option<Overtime>,
    run: &'a mut dyn Run,
    watcher: &'a mut dyn Watcher,
    report: &'a mut Report,
}

impl Driver<'_> {
    fn drive(&mut self) -> Over {
        if let Err(over) = self.begin() {
            return over;
        }
        if let Some(first) = self.run.direct() {
            return self.follow(first);
        }
        let result = self.rounds_until_progress();
        let Some(overtime) = self.overtime.take() else {
            return result.and_then(|()| self.quiet()).err().unwrap_or(Over::Progressed);
        };
        let advances = matches!(result, Ok(()) | Err(Over::DiskFull))
            || overtime.advances(&*self.run, &self.policy, &self.trend, self.rounds);
        (self.rounds, self.steps) = (overtime.rounds, self.policy.steps_max);
        if advances { Over::Inconclusive } else { Over::Stalled(overtime.stall) }
    }

    fn rounds_until_progress(&mut self) -> Result<(), Over> {
        while self.rounds < self.rounds_max() {
            self.round()?;
            self.request()?;
            self.progressed = self.checked()?.progressed;
            if self.progressed {
                return Ok(());
            }
            self.trend.note(self.rounds, self.run.remaining());
            if let Some(overtime) = &mut self.overtime {
                overtime.end_round(&*self.run);
            }
        }
        Err(if self.trend.falls(self.rounds) { Over::Inconclusive } else { Over::Stalled(self.stall()) })
    }

    fn rounds_max(&self) -> u32 {
        match self.overtime {
            Some(_) => Overtime::rounds_max(&self.policy, &self.trend),
            None => self.policy.rounds_max,
        }
    }

    /// Decides whether the check may take a step beyond its step limit.
    #[cold]
    fn beyond_limit(&mut self) -> Result<(), Over> {
        if self.progressed {
            // Only growth is checked after the progress, and that is not worth more steps.
            return Err(Over::Progressed);
        }
        if self.overtime.is_none() {
            if !self.promised || self.trend.falls(self.rounds) {
                return Err(Over::Inconclusive);
            }
            self.overtime = Some(Overtime::begin(&*self.run, self.core, self.stall(), self.rounds));
        }
        if self.steps < Overtime::steps_max(&self.policy) { Ok(()) } else { Err(Over::Inconclusive) }
    }

    /// Clients have stopped: messages and disks must not keep growing.
    fn quiet(&mut self) -> Result<(), Over> {
        let before = self.standing()?.disk_bytes;
        for _ in 0..self.policy.quiet_rounds {
            self.round()?;
            self.checked()?;
        }
        let grown = self.standing()?.disk_bytes.saturating_sub(before);
        let (rounds, max) = (self.policy.quiet_rounds, self.policy.disk_bytes_max);
        if grown <= max {
            return Ok(());
        }
        let text = format!(
            "disks grew by {grown} bytes in {rounds} rounds without a request (at most {max}): {}",
            self.run.stall()
        );
        Err(Over::Stalled(Violation::new("rate", "disk-bounded", text)))
    }

    /// Begins the recovery, starts nodes that are down, and those again that have given up.
    fn begin(&mut self) -> Result<(), Over> {
        self.run.recover(self.core, self.report);
        // What was set before the recovery counts from its beginning.
        self.run.take_armed();
        self.tell(self.first)?;
        for node in Core(self.core).nodes() {
            for timer in 0..TIMERS_MAX as u8 {
                self.set(node, timer);
            }
        }
        let stopped = self.standing()?.stopped;
        for node in Core(stopped).nodes() {
            self.step(Choice::Crash { node, keep: Keep::ALL })?;
        }
        for node in Core(self.core).nodes() {
            if !self.run.enabled().is_up(node) {
                self.step(Choice::Restart { node })?;
            }
        }
        Ok(())
    }

    /// One round: every message that waits at its start arrives, in the order of links and the oldest of a link
    /// first; then enabled local steps run, and timers fire that are due.
    fn round(&mut self) -> Result<(), Over> {
        self.rounds += 1;
        self.waiting.clear();
        self.waiting.extend_from_slice(&self.run.enabled().deliverable);
        for link in 0..self.waiting.len() {
            let (from, to) = self.run.enabled().ends(link);
            for _ in 0..self.waiting[link] {
                let Some(id) = self.run.enabled().links.message(from, to, 0) else { break };
                self.step(Choice::Deliver(id))?;
            }
        }
        for node in Core(self.core).nodes() {
            let at = usize::from(node);
            for step in bits(self.run.enabled().locals[at]) {
                if self.run.enabled().locals[at] & (1 << step) != 0 {
                    self.step(Choice::Local { node, step })?;
                }
            }
            for timer in bits(self.run.enabled().timers[at]) {
                let is_set = self.run.enabled().timers[at] & (1 << timer) != 0;
                if is_set && self.due[at * TIMERS_MAX + usize::from(timer)] <= self.rounds {
                    self.fired[at * TIMERS_MAX + usize::from(timer)] += 1;
                    self.step(Choice::Timer { node, timer })?;
                }
            }
        }
        Ok(())
    }

    /// A client asks a node of the core. Clients go round the nodes each by itself, and the one that has asked the least
    /// is next.
    fn request(&mut self) -> Result<(), Over> {
        if self.rounds % REQUEST_EVERY != 1 % REQUEST_EVERY {
            return Ok(());
        }
        let enabled = self.run.enabled();
        let Some(operation) = self.policy.operation else { return Ok(()) };
        let Some((_, argument)) = enabled.operations.get(usize::from(operation)) else { return Ok(()) };
        let turn = self.requests;
        self.requests += 1;
        // Clients go on asking for what was not answered, every other time where one is free.
        let (waiting, free) = (enabled.clients_waiting, enabled.clients_free());
        let retries = waiting != 0 && (free == 0 || turn % 2 == 1);
        let clients = if retries { waiting } else { free };
        let next = bits(clients).min_by_key(|client| self.asked[usize::from(*client)]);
        let client = next.filter(|_| !enabled.is_of_operator(operation));
        // The first client begins with the first node, the second with the second.
        let at = client.map_or(turn, |client| u32::from(client) + self.asked[usize::from(client)]);
        let size = self.core.count_ones().max(1);
        let node_at = |number: u32| nth_bit(u64::from(self.core), number % size);
        let Some(node) = node_at(at) else { return Ok(()) };
        if let Some(client) = client {
            if retries && enabled.asks_once {
                return self.step(Choice::Abandon { client });
            }
            self.asked[usize::from(client)] += 1;
            if retries {
                return self.step(Choice::Retry { node, client });
            }
        }
        let argument = match argument {
            Argument::Keyed { keys, values } => {
                let fresh = enabled.fresh.min(u32::from(Keyed::VALUE_MAX)) as u16;
                let value = if *values == KeyedValues::None { 0 } else { fresh };
                Keyed { key: (turn % u32::from(*keys).max(1)) as u8, from: 0, value }.argument()
            }
            Argument::None => 0,
            Argument::Fresh => enabled.fresh,
            Argument::Below(bound) => turn % (*bound).max(1),
            Argument::Peer => node_at(at + 1).map_or(0, u32::from),
        };
        self.step(Choice::Request { node, operation, argument, client: client.unwrap_or(NO_CLIENT) })
    }

    fn step(&mut self, choice: Choice) -> Result<(), Over> {
        if self.steps >= self.policy.steps_max {
            self.beyond_limit()?;
        }
        let node = choice.caller();
        let before = node.map_or(0, |node| self.run.enabled().timers[usize::from(node)]);
        self.run.step(choice, self.report);
        if self.report.effect != Effect::Applied {
            return if self.report.effect == Effect::DISK_FULL { Err(Over::DiskFull) } else { Ok(()) };
        }
        self.steps += 1;
        let armed = self.run.take_armed();
        if let Some(node) = node {
            let fired = if let Choice::Timer { timer, .. } = choice { 1 << timer } else { 0 };
            let new = self.run.enabled().timers[usize::from(node)]
                & (!before | fired | armed & self.policy.restarting);
            for timer in bits(new) {
                self.set(node, timer);
            }
        }
        self.tell(self.first.saturating_add(self.steps))
    }

    /// Shows the step to the watcher.
    fn tell(&mut self, number: u32) -> Result<(), Over> {
        if self.overtime.is_none() {
            self.watcher.saw_recovery(number, &*self.run, self.report);
        }
        match self.report.violation.take() {
            Some(violation) => Err(Over::Failed(violation)),
            None => Ok(()),
        }
    }

    /// A timer begins in this round. Its rounds are those of the policy, up to twice as many, others for
    /// each node and time, and more the oftener it fired. In a fixed order nodes that count their timeouts could tie for ever.
    fn set(&mut self, node: NodeId, timer: u8) {
        let at = usize::from(node) * TIMERS_MAX + usize::from(timer);
        let (least, fired) = (self.policy.timer_rounds(timer), self.fired[at]);
        let spread = mix(u64::from(node) << 32 | u64::from(fired)) % u64::from(least + 1);
        self.due[at] = self.rounds + least + spread as u32 + least * (fired / FIRED_TO_GROW);
    }

    fn standing(&self) -> Result<Standing, Over> {
        self.run.standing().map_err(Over::Failed)
    }

    /// Checks the end of a round: how the recovery stands, and whether messages grow without bound.
    fn checked(&mut self) -> Result<Standing, Over> {
        let standing = self.standing()?;
        if self.rounds <= BACKLOG_ROUNDS {
            self.overflow = standing.overflow;
            return Ok(standing);
        }
        let (waiting, max) = (self.run.enabled().waiting, self.policy.waiting_max);
        let lost = standing.overflow - self.overflow;
        if waiting <= max && lost == 0 {
            return Ok(standing);
        }
        let what = match lost {
            0 => format!("{waiting} messages wait (at most {max})"),
            lost => format!("{waiting} messages wait, and {lost} were lost because a link was full"),
        };
        let text = format!("after {} rounds of fair delivery {what}: {}", self.rounds, self.run.stall());
        Err(Over::Stalled(Violation::new("rate", "messages-bounded", text)))
    }

    fn stall(&self) -> Violation {
        self.stall_for(&format!("{} rounds", self.rounds))
    }

    /// The failure of a core that has made no progress for `time`.
    fn stall_for(&self, time: &str) -> Violation {
        let away = !self.core & whole_core(self.run.enabled().nodes);
        let numbering = self.run.about().vocabulary.numbering();
        let names: Vec<_> = Core(away).nodes().map(|node| numbering.name(node)).collect();
        let away =
            if away == 0 { "all nodes run".to_owned() } else { format!("without {}", names.join(", ")) };
        let text = format!(
            "no progress in {time} of fair delivery ({} steps), {away}: {}",
            self.steps,
            if self.promised { self.run.stall() } else { String::new() }
        );
        Violation::new("progress", "recovers-after-heal", text)
    }
}
