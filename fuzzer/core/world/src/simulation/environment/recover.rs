//! Begins a recovery, and asks the checker about its progress.

use super::Environment;
use super::violations::checker_violation;
use crate::liveness::{Direction, Duty, Recovery, Standing};
use crate::report::{Effect, Report, Violation};
use crate::schedule::choice::core::{Core, whole_core};
use crate::schedule::choice::{Choice, ChoiceKind};
use crate::simulation::run::FaultCount;
use crate::state::enabled::Enabled;
use crate::support::bit_set::bits;
use crate::support::panics::guard;
use misrule_interpose::CHECKER;
use misrule_models::NodeId;

/// The stall of a large cluster lists at most this many links, and as many timers.
const LISTED_MAX: usize = 8;

/// [`Recovers`](crate::Recovers) without the target's types, applied to the current state. These methods run
/// the checker's code, so call them inside [`guard`].
pub(crate) trait Progress {
    fn progressed(&self) -> bool;

    fn waits_for(&self, node: NodeId) -> String;

    fn remaining(&self) -> Option<u64>;

    fn keeps_pace(&self) -> bool;

    fn final_read(&self) -> Option<u8>;

    fn stopped(&self, node: NodeId) -> bool;

    fn duty(&self, operation: u8, node: NodeId) -> Duty;

    fn owes(&self, operation: u8, argument: u32) -> bool;

    fn direct(&self, enabled: &Enabled) -> Option<Direction>;
}

/// A recovery that has begun.
pub(crate) struct ActiveRecovery {
    pub(crate) core: u32,
    /// The first value that no request had used when the recovery began.
    pub(crate) fresh: u32,
    /// The fault counts when the recovery began.
    pub(super) faults: [FaultCount; ChoiceKind::COUNT],
    pub(super) overflow: u64,
}

/// Runs code of the checker. The error is its panic.
fn ask<R>(question: impl FnOnce() -> R) -> Result<R, Violation> {
    guard(CHECKER, question).map_err(|unwound| checker_violation(*unwound))
}

/// The checker's measure of the work that is left. `None` if it has none, or panics.
pub(crate) fn remaining(progress: &dyn Progress) -> Option<u64> {
    ask(|| progress.remaining()).ok()?
}

pub(crate) fn keeps_pace(progress: &dyn Progress) -> bool {
    ask(|| progress.keeps_pace()).unwrap_or(false)
}

pub(crate) fn final_read(progress: &dyn Progress) -> Option<u8> {
    ask(|| progress.final_read()).ok()?
}

pub(crate) fn duty(progress: &dyn Progress, operation: u8, node: NodeId) -> Result<Duty, Violation> {
    ask(|| progress.duty(operation, node))
}

pub(crate) fn owes(progress: &dyn Progress, operation: u8, argument: u32) -> Result<bool, Violation> {
    ask(|| progress.owes(operation, argument))
}

impl Environment {
    /// Ends all faults inside the core, and cuts off the other nodes.
    pub(crate) fn begin_recovery(&mut self, core: u32, report: &mut Report) {
        self.begin_step(report);
        let core = core & whole_core(self.nodes());
        report.choice = Choice::Recover { core };
        report.effect = Effect::Applied;
        let ongoing =
            ActiveRecovery { core, fresh: self.enabled.fresh, faults: self.faults, overflow: self.overflow };
        self.recovery = Some(Box::new(ongoing));
        for from in 0..self.nodes() {
            for to in 0..self.nodes() {
                self.settle_link(Core(core), from, to);
            }
        }
        // A pending crash point or disk fault would otherwise be injected after faults have stopped.
        for disk in self.disks.iter_mut().flatten() {
            disk.faults().clear();
        }
        // A recovery counts time in rounds. If the clock also ordered timers, the two would block each other.
        if let Some(clock) = &mut self.clock {
            clock.stop_time();
        }
        self.enable_due_timers();
        self.note_last_step(report.choice, None);
    }

    /// Opens a link inside the core, and cuts any other. The core must make progress without outside help.
    fn settle_link(&mut self, core: Core, from: NodeId, to: NodeId) {
        let link = self.enabled.links.get(from, to);
        let is_cut = link.cut.on;
        let is_inside = core.contains(from) && core.contains(to);
        if link.clog.on {
            self.change_link(ChoiceKind::Unclog, "unclogged", from, to);
        }
        if is_inside && is_cut {
            self.change_link(ChoiceKind::Heal, "healed", from, to);
        } else if !is_inside && !is_cut {
            self.change_link(ChoiceKind::Cut, "cut", from, to);
        }
    }

    fn change_link(&mut self, kind: ChoiceKind, verb: &str, from: NodeId, to: NodeId) {
        self.block(kind, from, to);
        if self.watch.trace {
            self.trace_effect(format!("{verb} {}", self.vocabulary.numbering.link(from, to)));
        }
    }

    fn ongoing(&self) -> &ActiveRecovery {
        self.recovery.as_deref().expect("a `Progress` exists only during a recovery")
    }

    /// The nodes of the core, in order.
    fn core_nodes(&self) -> impl Iterator<Item = NodeId> {
        bits(Core(self.ongoing().core).members(self.nodes()))
    }

    /// Whether a node runs, but has given up by itself. Fails if the checker panics.
    pub(crate) fn has_stopped(&self, progress: &dyn Progress, node: NodeId) -> Result<bool, Violation> {
        ask(|| self.enabled.is_up(node) && progress.stopped(node))
    }

    /// The state of the recovery. Fails if the checker panics.
    pub(crate) fn standing(&self, progress: &dyn Progress) -> Result<Standing, Violation> {
        let ongoing = self.ongoing();
        let core = Core(ongoing.core);
        let mut standing = Standing {
            overflow: self.overflow - ongoing.overflow,
            disk_bytes: self.core_nodes().map(|node| self.disk_bytes(node)).sum(),
            ..Standing::default()
        };
        ask(|| {
            for node in core.nodes() {
                if self.enabled.is_up(node) && progress.stopped(node) {
                    standing.stopped |= 1 << node;
                }
            }
            // "Every node of the core has made progress" would hold for an empty core.
            standing.progressed = ongoing.core != 0 && progress.progressed();
        })?;
        Ok(standing)
    }

    /// The next step, if the checker directs the recovery.
    pub(crate) fn direction(&self, progress: &dyn Progress) -> Option<Direction> {
        ask(|| progress.direct(&self.enabled)).unwrap_or_else(|panic| Some(Direction::Failed(panic)))
    }

    /// What each node of the core waits for.
    pub(crate) fn waits(&self, progress: &dyn Progress) -> Vec<String> {
        let waits_for = |node| {
            ask(|| progress.waits_for(node)).unwrap_or_else(|_| "what its checker panics about".to_owned())
        };
        self.core_nodes().map(waits_for).collect()
    }

    /// Describes a stall: what each node waits for, which messages wait, and which timers are set.
    pub(crate) fn stall_text(&self, progress: &dyn Progress) -> String {
        let mut parts = self.waiters(progress);
        let mut timers = Vec::new();
        for node in self.core_nodes() {
            let waiter = self.vocabulary.numbering.name(node);
            for timer in bits(self.enabled.timers[usize::from(node)]) {
                let name = self.vocabulary.timers.get(usize::from(timer)).copied().unwrap_or("a timer");
                timers.push(format!("{name} of {waiter}"));
            }
        }
        let timers = if timers.is_empty() { "none".to_owned() } else { self.abridged(timers).join(", ") };
        // Waits are always possible, and deliver the messages themselves.
        if !self.enabled.capabilities().has_waits {
            parts.push(self.waiting_text());
            parts.push(format!("timers set: {timers}"));
        }
        parts.join("; ")
    }

    /// A clause for each node. In a large cluster, nodes that wait for the same share one, so that the odd
    /// node stands out.
    fn waiters(&self, progress: &dyn Progress) -> Vec<String> {
        let mut groups: Vec<(NodeId, String, u32)> = Vec::new();
        for (node, awaited) in self.core_nodes().zip(self.waits(progress)) {
            match groups.iter_mut().find(|(_, known, _)| self.is_large() && *known == awaited) {
                Some((_, _, others)) => *others += 1,
                None => groups.push((node, awaited, 0)),
            }
        }
        let clause = |(node, awaited, others)| {
            let first = self.vocabulary.numbering.name(node);
            match others {
                0 => format!("{first} waits for {awaited}"),
                _ => format!("{first} and {others} more wait for {awaited}"),
            }
        };
        groups.into_iter().map(clause).collect()
    }

    fn abridged(&self, mut items: Vec<String>) -> Vec<String> {
        if self.is_large() && items.len() > LISTED_MAX {
            let more = items.len() - LISTED_MAX;
            items.truncate(LISTED_MAX);
            items.push(format!("and {more} more"));
        }
        items
    }

    fn is_large(&self) -> bool {
        self.nodes() > Recovery::SMALL_CLUSTER
    }

    /// The messages inside the core by link and kind: `messages wait 1->2: 3 Prepare, 1 Ack`.
    fn waiting_text(&self) -> String {
        let mut links = Vec::new();
        for from in self.core_nodes() {
            for to in self.core_nodes() {
                let kinds = self.waiting_kinds(from, to);
                if !kinds.is_empty() {
                    let link = self.vocabulary.numbering.link(from, to);
                    links.push(format!("{link}: {}", kinds.join(", ")));
                }
            }
        }
        if links.is_empty() {
            return "no message waits".to_owned();
        }
        format!("messages wait {}", self.abridged(links).join("; "))
    }

    /// Each kind on a link with its count, in the order of their first messages.
    fn waiting_kinds(&self, from: NodeId, to: NodeId) -> Vec<String> {
        let mut counts: Vec<(u8, usize)> = Vec::new();
        for (id, _) in self.enabled.links.waiting(from, to) {
            match counts.iter_mut().find(|(kind, _)| *kind == id.kind) {
                Some((_, count)) => *count += 1,
                None => counts.push((id.kind, 1)),
            }
        }
        let name = |kind| self.vocabulary.kind_name(kind).unwrap_or("message");
        counts.into_iter().map(|(kind, count)| format!("{count} {}", name(kind))).collect()
    }
}
