//! Aims crash points and disk faults at the calls that write.
//!
//! Such a fault applies to a node's next call only, and most calls write nothing. So the sampler learns how
//! many disk operations each kind of call does, and puts faults right before calls with many, such as a
//! compaction. It remembers this across executions, so it can also interrupt the call that creates a node's
//! first file.
//!
//! It learns from the world's `Totals`, so adapters need to declare nothing.

use super::tuning::Chance;
use crate::draw::disk::{draw_keep, draw_outcome};
use misrule_world::{Choice, DiskEvents, Enabled, Keep, NodeId, Rng};
use serde::{Deserialize, Serialize};

/// A call gets a fault for sure if the square of its disk operations reaches this. The square stands for the
/// pairs of operations whose order a crash can expose.
const CERTAIN_PAIRS: u32 = 32;
/// A start counts as at least this many operations, because it reads the disk even if it writes nothing.
const START_OPERATIONS_MIN: u32 = 3;
/// A fault inside a call is a disk error, if the contract has any. Otherwise it is a crash point.
const DISK_ERROR: Chance = Chance::of(1, 2);
/// A crash point in a call that sends before it syncs lets those messages out. In any other call, an ordinary
/// crash point leads to the same state.
const KEEP_SENT: Chance = Chance::of(1, 2);
/// A crash point lies before the first operation. That leaves the same disk as a crash before the call.
const BEFORE_FIRST_OPERATION: Chance = Chance::of(1, 16);
/// A crash keeps a prefix of the unsynced records, as a log does, if the target has no files.
const KEEP_PREFIX: Chance = Chance::of(3, 4);
/// Any other crash decides about at most this many unsynced writes.
const UNSYNCED_MAX: u32 = 64;
/// A write to a file may span several blocks. The guess is a power of two, with an exponent below this.
const BLOCKS_PER_WRITE_BITS: u32 = 4;

/// The sampler's statistics on the disk operations of each kind of call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DiskStats {
    /// The [kinds of calls](input_kind) that have written, each with the disk operations of the last one that
    /// did.
    operations: Vec<(u16, u16)>,
    /// The kinds of calls that have [sent early](DiskEvents::EARLY_SEND).
    early_senders: Vec<u16>,
    /// The running call: its kind, and the world's count of disk operations before it.
    running: Option<(u16, u64)>,
}

impl DiskStats {
    /// Records that `call` runs next, without a fault.
    pub(crate) fn watch(&mut self, call: Choice, enabled: &Enabled) {
        self.running = Some((input_kind(call), enabled.totals.writes));
    }

    /// Starts an execution, and forgets the running call of the previous one.
    pub(crate) fn begin(&mut self) {
        self.running = None;
    }

    /// Records the disk operations of the last call.
    pub(crate) fn observe(&mut self, enabled: &Enabled) {
        if let Some((kind, before)) = self.running.take()
            && enabled.totals.writes > before
        {
            let operations = u16::try_from(enabled.totals.writes - before).unwrap_or(u16::MAX);
            match self.operations.iter_mut().find(|(known, _)| *known == kind) {
                Some(known) => known.1 = operations,
                None => self.operations.push((kind, operations)),
            }
            if enabled.last().disk_events.contains(DiskEvents::EARLY_SEND)
                && !self.early_senders.contains(&kind)
            {
                self.early_senders.push(kind);
            }
        }
    }

    /// The expected number of disk operations in a call.
    pub(crate) fn operations(&self, call: Choice) -> u32 {
        let kind = input_kind(call);
        let known = self.operations.iter().find(|(known, _)| *known == kind);
        known.map_or(0, |(_, operations)| u32::from(*operations))
    }

    /// Proposes a fault inside the call. The chance is 1/32 for one operation, and 1 for six or more.
    pub(crate) fn fault(
        &self,
        call: Choice,
        node: NodeId,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        let least = if enabled.is_up(node) { 0 } else { START_OPERATIONS_MIN };
        let operations = self.operations(call).max(least);
        if !rng.chance(operations * operations, CERTAIN_PAIRS) {
            return None;
        }
        if DISK_ERROR.hits(rng)
            && let Some(outcome) = draw_outcome(enabled, rng)
        {
            return Some(Choice::Disk { node, outcome, at: draw_failing_operation(operations, rng) });
        }
        if !may_stop(node, enabled) {
            return None;
        }
        if self.early_senders.contains(&input_kind(call)) && KEEP_SENT.hits(rng) {
            return Some(Choice::CrashAt { node, at: rng.below(operations) as u16, keep: Keep::SENT });
        }
        Some(draw_crash_point(node, operations, enabled, rng))
    }
}

/// Whether the contract allows a crash point in the node's next call. A node that starts is down already.
pub(super) fn may_stop(node: NodeId, enabled: &Enabled) -> bool {
    if enabled.is_up(node) { enabled.has_crashes() } else { enabled.contract.down > 0 }
}

/// Draws a crash point in a call that has about this many disk operations.
pub fn draw_crash_point(node: NodeId, operations: u32, enabled: &Enabled, rng: &mut Rng) -> Choice {
    let at = if BEFORE_FIRST_OPERATION.hits(rng) { 0 } else { 1 + rng.below(operations) };
    let units = u32::from(enabled.unsynced[usize::from(node)]) + at;
    let keep = if enabled.files == 0 && KEEP_PREFIX.hits(rng) {
        Keep::prefix(rng.below(units + 1) as u16)
    } else {
        draw_keep((1 + units.min(UNSYNCED_MAX)) << rng.below(BLOCKS_PER_WRITE_BITS), rng)
    };
    Choice::CrashAt { node, at: at as u16, keep }
}

/// Draws which of a call's `operations` a disk fault hits. A fault counts only the operations that it can
/// apply to, so small numbers are likelier to hit one.
pub fn draw_failing_operation(operations: u32, rng: &mut Rng) -> u16 {
    let bound = 1 + rng.below(operations);
    1 + rng.below(bound) as u16
}

/// Classifies an input by its message kind, timer, local step or operation, ignoring node and client.
pub fn input_kind(choice: Choice) -> u16 {
    let name = match choice {
        Choice::Deliver(id) => id.kind,
        Choice::Retry { .. } | Choice::Abandon { .. } => 0,
        _ => choice.about().1,
    };
    (choice.kind() as u16) << u8::BITS | u16::from(name)
}
