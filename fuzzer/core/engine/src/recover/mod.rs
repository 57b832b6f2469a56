//! Executes the recovery that ends a schedule: faults have stopped, and a core of nodes gets fair delivery.
//!
//! The driver computes every step from the world, so the schedule lists none of them. A minimizer that could
//! delete a recovery's deliveries would cause stalls of its own.

mod directed;
mod limit;
mod probes;
mod recheck;
mod requests;
mod scale;
mod timers;

use crate::execution::{Execution, Recovered, RecoveryEnd, Watcher};
use crate::fingerprint::Fingerprint;
use limit::{GracePeriod, Trend};
use misrule_world::{
    CORE_NODES_MAX, Choice, Core, Direction, Effect, Keep, Recovery, Report, Run, Standing, Violation, bits,
    whole_core,
};
use probes::PendingCall;
use scale::{scaled, with_time_to_catch_up};
use timers::Timers;

/// Rounds until the messages that piled up during the faults must be gone.
const BACKLOG_ROUNDS: u32 = 8;
/// The checker that reports a lack of progress.
const PROGRESS: &str = "progress";

/// The liveness phase of all nodes, if the target has one and the choices do not end with any.
pub fn missing_recovery(run: &dyn Run, choices: &[Choice]) -> Option<Choice> {
    let has_one = matches!(choices.last(), Some(Choice::Recover { .. }));
    let core = whole_core(run.vocabulary().nodes);
    (run.recovery().is_some() && !has_one).then_some(Choice::Recover { core })
}

/// Ends an execution with a recovery of `core`. If a checker fails, the violation is in `out`.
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
    let nodes = run.enabled().nodes;
    // A schedule may name nodes that this world does not have.
    let core = core & whole_core(nodes);
    let promised = policy.refusal(core, nodes).is_none();
    let links = run.enabled().deliverable.len();
    let mut driver = Driver {
        policy: scaled(&policy, run.enabled()),
        hashed: with_time_to_catch_up(policy, run.enabled().totals.requests),
        promised,
        core: Core(core).members(nodes),
        first,
        progressed: false,
        rounds: 0,
        steps: 0,
        requests: 0,
        asked: vec![0; usize::from(run.enabled().clients)],
        timers: Timers::new(nodes),
        waiting: Vec::with_capacity(links),
        overflow: 0,
        trend: Trend::default(),
        grace_period: None,
        pending_call: None,
        run,
        watcher,
        report,
    };
    let mut stop = driver.drive();
    // The specification's deferred checks may still fail. Skip them after a recheck, whose steps no trace
    // would show.
    if !matches!(stop, Stop::Failed(_) | Stop::Stalled(_)) && !driver.is_recheck() {
        driver.run.conclude(driver.report);
        stop = driver.report.violation.take().map_or(stop, Stop::Failed);
    }
    if let Stop::EndedEarly(effect) = stop {
        out.end_early(effect);
    }
    let (end, violation) = match stop {
        Stop::Progressed => (RecoveryEnd::Progressed, None),
        Stop::Failed(violation) => (RecoveryEnd::Failed, Some(violation)),
        // Only a core that was promised progress can be stalled or inconclusive.
        Stop::Inconclusive | Stop::EndedEarly(_) if promised => (RecoveryEnd::Inconclusive, None),
        Stop::Inconclusive | Stop::EndedEarly(_) => (RecoveryEnd::Unknown, None),
        Stop::Stalled(_) if !promised => (RecoveryEnd::Unknown, None),
        Stop::Stalled(violation) => (RecoveryEnd::Stalled, Some(violation)),
    };
    debug_assert!(promised || !matches!(end, RecoveryEnd::Stalled | RecoveryEnd::Inconclusive));
    out.recovery = Some(Recovered { core, rounds: driver.rounds, steps: driver.steps, end });
    out.choices.push(Choice::Recover { core });
    out.violation = violation;
}

/// The violation of a core that makes no progress.
fn stall(text: String) -> Violation {
    Violation::new(PROGRESS, "recovers-after-heal", text)
}

/// The fingerprint of a recovery that a checker ends like this, if that is a failure.
pub(crate) fn fingerprint_of(end: &Direction) -> Option<Fingerprint> {
    match end {
        Direction::Failed(violation) => Some(Fingerprint::of(violation)),
        Direction::Stalled(_) => Some(Fingerprint::of(&stall(String::new()))),
        Direction::StalledBy { detail, .. } => {
            Some(Fingerprint::of(&Violation { detail: detail.clone(), ..stall(String::new()) }))
        }
        _ => None,
    }
}

/// Why a recovery is over.
enum Stop {
    Progressed,
    /// A checker other than the recovery's own failed.
    Failed(Violation),
    /// The core does not do what the policy promises.
    Stalled(Violation),
    /// A limit was reached while the core was advancing.
    Inconclusive,
    /// A disk has outgrown the simulator, or the execution was canceled.
    EndedEarly(Effect),
}

struct Driver<'a> {
    policy: Recovery,
    /// The limits without regard to the cluster's size. Stored trace hashes end at the first of them that is
    /// reached, so new hashes must too.
    hashed: Recovery,
    /// Whether progress is promised to this core.
    promised: bool,
    /// Bit set of all nodes of the core.
    core: u64,
    progressed: bool,
    /// The number of the step that begins the recovery.
    first: u32,
    rounds: u32,
    steps: u32,
    /// How many times clients have had a turn to send a request.
    requests: u32,
    /// For each client, how often it has asked.
    asked: Vec<u32>,
    timers: Timers,
    /// For each link, how many messages waited when the round began.
    waiting: Vec<u16>,
    /// The messages that full links had lost by the end of the backlog. Only later losses count as a failure.
    overflow: u64,
    trend: Trend,
    /// Set once the step limit is reached without progress.
    grace_period: Option<GracePeriod>,
    /// The last call of a probe.
    pending_call: Option<PendingCall>,
    run: &'a mut dyn Run,
    watcher: &'a mut dyn Watcher,
    report: &'a mut Report,
}

impl Driver<'_> {
    fn drive(&mut self) -> Stop {
        if let Err(stop) = self.begin() {
            return stop;
        }
        if let Some(first) = self.run.direct() {
            return self.follow(first);
        }
        let result = self.rounds_until_progress();
        let Some(grace_period) = self.grace_period.take() else {
            let result = result.map_err(|stop| self.recheck_stall(stop, Self::progress_again));
            let result = match result.and_then(|()| self.check_quiescence()) {
                // The step limit may cut the quiet rounds short. Probes have their own step budget.
                Ok(()) | Err(Stop::Progressed) => self.probe_operations(),
                stop => stop,
            };
            return result.err().unwrap_or(Stop::Progressed);
        };
        debug_assert!(
            self.promised && self.steps >= self.policy.steps_max,
            "the grace period begins at the limit"
        );
        // The grace period can only withdraw the stall. Progress in it does not count as a pass, because no
        // watcher has seen those steps.
        let advances = matches!(result, Ok(()) | Err(Stop::EndedEarly(_)))
            || grace_period.advances(&*self.run, &self.policy, &self.trend, self.rounds);
        // The counts must match the trace, which ends at the limit.
        self.rounds = grace_period.rounds;
        self.steps = self.policy.steps_max;
        let stop = if advances { Stop::Inconclusive } else { Stop::Stalled(grace_period.stall) };
        // A node that has panicked is halfway through a step, so it cannot be rechecked.
        if matches!(result, Err(Stop::Failed(_))) {
            stop
        } else {
            self.recheck_stall(stop, Self::progress_again)
        }
    }

    fn rounds_until_progress(&mut self) -> Result<(), Stop> {
        while self.rounds < self.rounds_max() {
            if self.rounds == self.hashed.rounds_max {
                self.watcher.end_hash();
            }
            self.round()?;
            self.request()?;
            self.progressed = self.check_message_bounds()?.progressed;
            if self.progressed {
                return Ok(());
            }
            self.trend.record(self.rounds, self.run.remaining());
            if let Some(grace_period) = &mut self.grace_period {
                grace_period.end_round(&*self.run);
            }
        }
        // A core that still works off its backlog is slow, not stalled.
        if self.trend.falls(self.rounds) { Err(Stop::Inconclusive) } else { Err(Stop::Stalled(self.stall())) }
    }

    fn rounds_max(&self) -> u32 {
        match self.grace_period {
            Some(_) => GracePeriod::rounds_max(&self.policy, &self.trend),
            None => self.policy.rounds_max,
        }
    }

    /// Decides whether the check may take a step beyond its step limit.
    #[cold]
    fn beyond_limit(&mut self) -> Result<(), Stop> {
        if self.is_recheck() {
            return Err(Stop::Inconclusive);
        }
        if self.progressed {
            // Only growth is checked after the progress, and that is not worth more steps.
            return Err(Stop::Progressed);
        }
        if self.grace_period.is_none() {
            // The grace period only serves to confirm a stall, and neither case would be reported as one.
            if !self.promised || self.trend.falls(self.rounds) {
                return Err(Stop::Inconclusive);
            }
            self.grace_period = Some(GracePeriod::begin(&*self.run, self.core, self.stall(), self.rounds));
        }
        if self.steps < GracePeriod::steps_max(&self.policy) { Ok(()) } else { Err(Stop::Inconclusive) }
    }

    /// Runs rounds without requests, and checks that messages and disks do not keep growing.
    fn check_quiescence(&mut self) -> Result<(), Stop> {
        let before = self.standing()?.disk_bytes;
        for _ in 0..self.policy.quiet_rounds {
            self.round()?;
            self.check_message_bounds()?;
        }
        let grown = self.standing()?.disk_bytes.saturating_sub(before);
        let rounds = self.policy.quiet_rounds;
        let max = self.policy.disk_bytes_max;
        if grown <= max {
            return Ok(());
        }
        let text = format!(
            "disks grew by {grown} bytes in {rounds} rounds without a request (at most {max}): {}",
            self.run.stall()
        );
        Err(Stop::Stalled(Violation::new("rate", "disk-bounded", text)))
    }

    /// Begins the recovery, and restarts the nodes that are down or have halted.
    fn begin(&mut self) -> Result<(), Stop> {
        self.run.recover(self.core as u32, self.report);
        // Timers that were set during the faults count from the beginning of the recovery.
        self.run.take_armed();
        self.notify_watcher(self.first)?;
        self.timers.set_all(&self.policy, self.core, self.rounds);
        // A node that has halted, for example after a disk fault, needs an operator to restart it. The
        // restart keeps as much unsynced data as the contract allows.
        let mut stopped = u64::from(self.standing()?.stopped);
        for node in CORE_NODES_MAX..self.run.enabled().nodes {
            stopped |= u64::from(self.run.has_stopped(node).map_err(Stop::Failed)?) << node;
        }
        for node in bits(stopped) {
            self.step(Choice::Crash { node, keep: Keep::ALL })?;
        }
        for node in bits(self.core) {
            if !self.run.enabled().is_up(node) {
                self.step(Choice::Restart { node })?;
            }
        }
        Ok(())
    }

    /// Runs one round: delivers every message that waits at its start, link by link and oldest first, then
    /// runs the enabled local steps and fires the timers that are due.
    fn round(&mut self) -> Result<(), Stop> {
        self.rounds += 1;
        // Replies wait for the next round. Otherwise two nodes that answer each other would never let a round
        // end.
        self.waiting.clear();
        self.waiting.extend_from_slice(&self.run.enabled().deliverable);
        for link in 0..self.waiting.len() {
            let (from, to) = self.run.enabled().ends(link);
            for _ in 0..self.waiting[link] {
                let Some(id) = self.run.enabled().links.message(from, to, 0) else { break };
                self.step(Choice::Deliver(id))?;
            }
        }
        for node in bits(self.core) {
            let at = usize::from(node);
            for step in bits(self.run.enabled().locals[at]) {
                // An earlier step of this loop may have disabled this one.
                if self.run.enabled().locals[at] & (1 << step) != 0 {
                    self.step(Choice::Local { node, step })?;
                }
            }
            for timer in bits(self.run.enabled().timers[at]) {
                let is_set = self.run.enabled().timers[at] & (1 << timer) != 0;
                if is_set && self.timers.fires(node, timer, self.rounds) {
                    self.step(Choice::Timer { node, timer })?;
                }
            }
        }
        Ok(())
    }

    /// Executes a choice if it applies, and starts the timeouts of the timers that it sets.
    fn step(&mut self, choice: Choice) -> Result<(), Stop> {
        if self.steps == self.hashed.steps_max {
            self.watcher.end_hash();
        }
        if self.steps >= self.policy.steps_max {
            self.beyond_limit()?;
        }
        if !self.is_traced() {
            self.watcher.before_untraced_step(&*self.run);
        }
        let node = choice.caller();
        let before = node.map_or(0, |node| self.run.enabled().timers[usize::from(node)]);
        self.run.step(choice, self.report);
        if self.report.effect != Effect::Applied {
            let effect = self.report.effect;
            return if effect.ends_execution() { Err(Stop::EndedEarly(effect)) } else { Ok(()) };
        }
        self.steps += 1;
        if let Some(pending_call) = &mut self.pending_call {
            pending_call.record(self.run.enabled());
        }
        let armed = self.run.take_armed();
        if let Some(node) = node {
            let fired = if let Choice::Timer { timer, .. } = choice { 1 << timer } else { 0 };
            let after = self.run.enabled().timers[usize::from(node)];
            // Setting a timer that is set already starts it over only if the policy says so, as for an
            // election timeout.
            let restarted = armed & self.policy.restarting;
            let started = after & (!before | fired | restarted);
            for timer in bits(started) {
                self.timers.set(&self.policy, node, timer, self.rounds);
            }
        }
        self.notify_watcher(self.first.saturating_add(self.steps))
    }

    /// Bit set of the core's nodes that take requests.
    fn serving(&self) -> u64 {
        self.core & !self.run.enabled().hosts().nodes
    }

    fn is_traced(&self) -> bool {
        self.grace_period.is_none() && !self.is_recheck()
    }

    /// Shows a traced step to the watcher, and ends the recovery if a checker has failed.
    fn notify_watcher(&mut self, number: u32) -> Result<(), Stop> {
        if self.is_traced() {
            self.watcher.on_recovery_step(number, &*self.run, self.report);
        }
        match self.report.violation.take() {
            Some(violation) => Err(Stop::Failed(violation)),
            None => Ok(()),
        }
    }

    fn standing(&self) -> Result<Standing, Stop> {
        self.run.standing().map_err(Stop::Failed)
    }

    /// Returns the standing at the end of a round, unless messages grow without bound.
    fn check_message_bounds(&mut self) -> Result<Standing, Stop> {
        let standing = self.standing()?;
        // Messages that piled up during the faults say nothing about the rate after them.
        if self.rounds <= BACKLOG_ROUNDS {
            self.overflow = standing.overflow;
            return Ok(standing);
        }
        let waiting = self.run.enabled().waiting;
        if waiting > self.hashed.waiting_max {
            self.watcher.end_hash();
        }
        let max = self.policy.waiting_max;
        let lost = standing.overflow - self.overflow;
        if waiting <= max && lost == 0 {
            return Ok(standing);
        }
        let what = match lost {
            0 => format!("{waiting} messages wait (at most {max})"),
            lost => format!("{waiting} messages wait, and {lost} were lost because a link was full"),
        };
        let text = format!("after {} rounds of fair delivery {what}: {}", self.rounds, self.run.stall());
        Err(Stop::Stalled(Violation::new("rate", "messages-bounded", text)))
    }

    fn stall(&self) -> Violation {
        self.stall_for(&format!("{} rounds", self.rounds))
    }

    /// The failure of a core that has made no progress for `time`.
    fn stall_for(&self, time: &str) -> Violation {
        let away = !self.core & self.run.enabled().all_nodes();
        let numbering = self.run.vocabulary().numbering;
        let names: Vec<_> = bits(away).map(|node| numbering.name(node)).collect();
        let away =
            if away == 0 { "all nodes run".to_owned() } else { format!("without {}", names.join(", ")) };
        let waits = if self.promised { self.run.stall() } else { String::new() };
        let text = format!("no progress in {time} of fair delivery ({} steps), {away}: {waits}", self.steps);
        stall(text)
    }
}
