//! Crashes a short workload at every disk operation, restarts from every state that the contract lets the
//! crash leave, and runs a campaign's checkers on the result.
//!
//! The exploration is exhaustive within bounds instead of random, as ALICE (Pillai et al., OSDI 2014) and Ace
//! (Mohan et al., OSDI 2018) are for file systems.

use crate::execute::{IfDisabled, Mode, apart, execute_explicit, follow};
use crate::execution::{Execution, RecoveryEnd, Unwatched};
use crate::fingerprint::Fingerprint;
use crate::{examination_of, tactics_of};
use misrule_world::{
    Choice, CrashState, DiskEvents, Keep, NodeFault, NodeId, Report, Run, Snapshot, Violation, Watch,
};
use std::collections::BTreeSet;

/// Bounds of an exploration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CrashOptions {
    /// The most sets of surviving units (unsynced disk changes) to try at one crash point.
    pub sets_max: usize,
    /// How many crashes in a row: 1 is a crash of the workload, 2 also one in the middle of each recovery.
    pub crashes: u32,
    /// The most executions in all. A workload that needs more is not explored to its end.
    pub executions_max: u64,
}

impl Default for CrashOptions {
    fn default() -> Self {
        Self { sets_max: 4_096, crashes: 1, executions_max: 10_000_000 }
    }
}

/// The counts of an exploration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CrashCounts {
    /// Crash points: between two disk operations of a call, and after each call.
    pub points: u64,
    /// Sets of surviving units that the contract permits, summed over all crash points.
    pub sets: u64,
    /// States that a node restarted from. Sets of one crash point that leave the same disk image count once.
    /// On a single server, so do those of consecutive points.
    pub states: u64,
    /// Distinct pairs of node and disk image among those states.
    pub images: u64,
    /// States that broke a checker.
    pub failing: u64,
    /// States whose liveness phase ended at a limit, without a verdict.
    pub inconclusive: u64,
    /// Executions: one per crash point, and one per state.
    pub executions: u64,
    /// Whether every permitted state was recovered from.
    pub complete: bool,
}

/// States that broke one checker in the same way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenStates {
    /// The first such violation.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// The choices that show it.
    pub choices: Vec<Choice>,
    /// How many states showed it.
    pub states: u64,
}

/// The result of an exploration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CrashReport {
    /// How much was explored.
    pub counts: CrashCounts,
    /// What failed, in the order found.
    pub broken: Vec<BrokenStates>,
}

/// Recovers from every state that the contract permits at every disk operation of a workload. After the
/// restart it executes the rest of the workload, and skips the choices that cannot apply.
///
/// `should_continue` is called after each crash point. If it returns false, the report covers the points so
/// far and is not complete.
///
/// # Errors
/// When the workload itself fails, without any crash added: its violation.
pub fn crash_states(
    run: &mut dyn Run,
    seed: u64,
    workload: &[Choice],
    options: CrashOptions,
    should_continue: &mut dyn FnMut(&CrashCounts) -> bool,
) -> Result<CrashReport, Box<Violation>> {
    // The model is left out: it may not know the crash points that are added here.
    let mode = Mode { seed, watch: Watch::default(), if_disabled: IfDisabled::Repair };
    let mut explorer = Explorer {
        run,
        mode,
        options,
        images: BTreeSet::new(),
        report: CrashReport::default(),
        execution: Execution::default(),
        should_continue,
        stopped: false,
        base: None,
        has_snapshots: false,
        later_crash_suffices: false,
    };
    explorer.report.counts.complete = true;
    execute_explicit(explorer.run, mode, workload, &mut explorer.execution);
    if let Some(violation) = explorer.execution.violation.take() {
        return Err(Box::new(violation));
    }
    // Crash points belong to the calls that really ran, so skipped and repaired choices are settled first.
    let workload = explorer.execution.choices.clone();
    let enabled = explorer.run.enabled();
    explorer.has_snapshots = tactics_of(enabled).copier().is_some() && enabled.is_exact();
    explorer.later_crash_suffices = tactics_of(enabled).later_crash_suffices(&workload, enabled);
    let mut before = Vec::with_capacity(workload.len() + 4);
    for (at, choice) in workload.iter().enumerate() {
        explorer.move_base(&before);
        explorer.call(&mut before, *choice, &workload[at + 1..], options.crashes);
        debug_assert_eq!(before.len(), at, "`call` restores the prefix");
        before.push(*choice);
    }
    explorer.report.counts.images = explorer.images.len() as u64;
    Ok(explorer.report)
}

/// A place at which a node loses power, and the states that this may leave.
struct CrashPoint {
    node: NodeId,
    /// The choices that lead there, and the position of the crash among them.
    choices: Vec<Choice>,
    crash: usize,
    states: Vec<CrashState>,
}

struct Explorer<'a> {
    run: &'a mut dyn Run,
    mode: Mode,
    options: CrashOptions,
    images: BTreeSet<(NodeId, u64)>,
    report: CrashReport,
    execution: Execution,
    should_continue: &'a mut dyn FnMut(&CrashCounts) -> bool,
    stopped: bool,
    /// A copy of processes after the steps with which all further executions begin.
    base: Option<(Snapshot, Execution)>,
    has_snapshots: bool,
    /// Whether the states of a crash point wait for the next point, which may have the same ones.
    later_crash_suffices: bool,
}

impl Explorer<'_> {
    /// Crashes the node of a call after each of its disk operations, and after the call. Leaves `before` as
    /// it was.
    fn call(&mut self, before: &mut Vec<Choice>, call: Choice, rest: &[Choice], crashes: u32) {
        // A wait runs every node, so any of them can crash in it.
        let is_wait = matches!(call, Choice::Timer { .. }) && examination_of(self.run).timers_run_all_nodes;
        for node in (0..self.run.enabled().nodes).filter(|node| is_wait || call.caller() == Some(*node)) {
            if self.run.enabled().exposed_to(NodeFault::Crash) >> node & 1 != 0 {
                self.call_of(node, before, call, rest, crashes);
            }
        }
    }

    fn call_of(
        &mut self,
        node: NodeId,
        before: &mut Vec<Choice>,
        call: Choice,
        rest: &[Choice],
        crashes: u32,
    ) {
        let start = before.len();
        // The previous crash point, with the states that are still to be recovered from.
        let mut waiting = None;
        // The number of operations is not known in advance. The node survives the first point beyond the last
        // one.
        for at in 1..=u16::MAX {
            before.extend([Choice::CrashAt { node, at, keep: Keep::NONE }, call]);
            let holds = self.execute(before);
            // A checker ended the execution, so the states of this point stay unknown.
            self.report.counts.complete &= holds;
            let dies = holds && self.run.enabled().up & (1 << node) == 0;
            let has_sent_early = self.run.enabled().last().disk_events.contains(DiskEvents::EARLY_SEND);
            if dies {
                let point = self.point(node, before, start);
                self.recover_unlike(waiting.take(), Some(&point), rest, crashes);
                if self.later_crash_suffices {
                    waiting = Some(point);
                } else {
                    self.recover_all(point, rest, crashes);
                }
            }
            before.truncate(start);
            // One more state: the disk is as at the previous crash point, but the node has already sent its
            // output.
            if dies && has_sent_early && !self.stopped {
                before.extend([Choice::CrashAt { node, at: at - 1, keep: Keep::SENT }, call]);
                self.recovers(before, node, rest);
                before.truncate(start);
            }
            if !dies || self.stopped {
                break;
            }
        }
        before.extend([call, Choice::Crash { node, keep: Keep::NONE }]);
        let has_crashed = !self.stopped && self.execute(before) && self.execution.skipped == 0;
        let last = has_crashed.then(|| self.point(node, before, start + 1));
        self.recover_unlike(waiting, last.as_ref(), rest, crashes);
        if let Some(point) = last {
            self.recover_all(point, rest, crashes);
        }
        before.truncate(start);
    }

    /// The crash point of the last execution, which has run these choices.
    fn point(&mut self, node: NodeId, choices: &[Choice], crash: usize) -> CrashPoint {
        let found = self.run.crash_states(node, self.options.sets_max);
        let counts = &mut self.report.counts;
        counts.points += 1;
        counts.sets += found.sets as u64;
        counts.complete &= found.complete;
        CrashPoint { node, choices: choices.to_vec(), crash, states: found.states }
    }

    /// Recovers from those states of a crash point that the next one lacks.
    fn recover_unlike(
        &mut self,
        point: Option<CrashPoint>,
        next: Option<&CrashPoint>,
        rest: &[Choice],
        crashes: u32,
    ) {
        let Some(mut point) = point else { return };
        let later = next.map_or(&[][..], |next| &next.states);
        point.states.retain(|state| later.iter().all(|it| it.image != state.image));
        self.recover_all(point, rest, crashes);
    }

    fn recover_all(&mut self, point: CrashPoint, rest: &[Choice], crashes: u32) {
        let CrashPoint { node, mut choices, crash, states } = point;
        for state in states {
            if self.stopped {
                break;
            }
            self.images.insert((node, state.image));
            let (Choice::Crash { keep, .. } | Choice::CrashAt { keep, .. }) = &mut choices[crash] else {
                unreachable!("a crash point has its crash")
            };
            *keep = state.keep;
            let holds = self.recovers(&choices, node, rest);
            // A restart repairs the disk, so a crash in the middle of it leaves states of its own.
            if crashes > 1 && holds {
                self.call(&mut choices, Choice::Restart { node }, rest, crashes - 1);
            }
        }
        self.stopped |= !(self.should_continue)(&self.report.counts);
        self.report.counts.complete &= !self.stopped;
    }

    /// Restarts the node that `choices` leave down, and runs the rest of the workload. Returns whether every
    /// checker held.
    fn recovers(&mut self, choices: &[Choice], node: NodeId, rest: &[Choice]) -> bool {
        let holds = self.execute(&[choices, &[Choice::Restart { node }], rest].concat());
        self.report.counts.states += 1;
        self.report.counts.failing += u64::from(!holds);
        let is_open = self.execution.recovery.is_some_and(|it| it.end == RecoveryEnd::Inconclusive);
        // After a stop, the execution is that of an earlier state.
        self.report.counts.inconclusive += u64::from(is_open && !self.stopped);
        holds
    }

    fn move_base(&mut self, before: &[Choice]) {
        if self.has_snapshots && !self.stopped {
            let Self { run, mode, base, execution, .. } = self;
            apart(*run, |run| {
                execute_after(base.as_ref(), run, *mode, before, execution);
                if let Some(snapshot) = run.save().filter(|_| execution.choices == before) {
                    *base = Some((snapshot, execution.clone()));
                }
            });
        }
    }

    /// Executes and notes a violation. Returns whether every checker held.
    fn execute(&mut self, choices: &[Choice]) -> bool {
        if self.report.counts.executions >= self.options.executions_max {
            self.stopped = true;
            self.report.counts.complete = false;
            return true;
        }
        self.report.counts.executions += 1;
        execute_after(self.base.as_ref(), self.run, self.mode, choices, &mut self.execution);
        let found = self.execution.fingerprint();
        let is_new = found.is_some_and(|found| self.report.broken.iter().all(|it| it.fingerprint != found));
        // A failure counts only after a replay from the start.
        if is_new && self.base.is_some() {
            execute_explicit(self.run, self.mode, choices, &mut self.execution);
            self.has_snapshots = self.execution.fingerprint() == found;
            self.base.take_if(|_| !self.has_snapshots);
        }
        let Some(violation) = self.execution.violation.take() else { return true };
        let fingerprint = Fingerprint::of(&violation);
        if let Some(known) = self.report.broken.iter_mut().find(|known| known.fingerprint == fingerprint) {
            known.states += 1;
        } else {
            let choices = self.execution.choices.clone();
            self.report.broken.push(BrokenStates { violation, fingerprint, choices, states: 1 });
        }
        false
    }
}

/// Executes the choices, from a snapshot after the first of them if there is one.
fn execute_after(
    base: Option<&(Snapshot, Execution)>,
    run: &mut dyn Run,
    mode: Mode,
    choices: &[Choice],
    out: &mut Execution,
) {
    apart(run, |run| match base.filter(|(snapshot, _)| run.restore(snapshot, mode.watch)) {
        Some((_, before)) => {
            let rest = choices.strip_prefix(&before.choices[..]).expect("crashes come after the snapshot");
            out.clone_from(before);
            follow(run, mode, rest, None, &mut Unwatched, &mut Report::default(), out);
        }
        None => execute_explicit(run, mode, choices, out),
    });
}
