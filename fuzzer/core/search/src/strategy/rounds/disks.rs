//! Aims crash points and disk faults at the calls that write.
//!
//! Such a fault applies to a node's next call only, and most calls write nothing. So the sampler learns how many disk operations each
//! kind of call does, and puts faults right before calls with many, such as a compaction. It remembers this across executions, so it
//! can also interrupt the call that creates a node's first file.

use crate::recipe::input_kind;
use misrule_engine::{draw_keep, draw_outcome};
use misrule_world::{Choice, Enabled, NodeId, Rng};
use serde::{Deserialize, Serialize};

/// What the sampler has learned about disks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Disks {
    /// Bit set of the nodes that had files in any execution.
    files: u64,
    /// The [kinds of calls](input_kind) that have written, each with the disk operations of the last one that did.
    operations: Vec<(u16, u16)>,
    /// The last call: its kind, and the disk operations of the execution before it.
    running: Option<(u16, u64)>,
}

impl Disks {
    /// A call runs next, without a fault.
    pub(super) fn watch(&mut self, call: Choice, enabled: &Enabled) {
        self.running = Some((input_kind(call), enabled.totals.writes));
    }

    /// An execution begins: the last call belongs to another one.
    pub(super) fn begin(&mut self) {
        self.running = None;
    }

    /// Looks at what the last call did.
    pub(super) fn observe(&mut self, enabled: &Enabled) {
        self.files |= enabled.files;
        if let Some((kind, before)) = self.running.take()
            && enabled.totals.writes > before
        {
            let operations = u16::try_from(enabled.totals.writes - before).unwrap_or(u16::MAX);
            match self.operations.iter_mut().find(|(known, _)| *known == kind) {
                Some(known) => known.1 = operations,
                None => self.operations.push((kind, operations)),
            }
        }
    }

    /// Proposes a fault inside the call. The chance grows with the pairs of operations whose order a crash can expose: it is 1/32
    /// for one operation, and 1 for six or more.
    pub(super) fn fault(
        &self,
        call: Choice,
        node: NodeId,
        enabled: &Enabled,
        rng: &mut Rng,
    ) -> Option<Choice> {
        if self.files & 1 << node == 0 {
            return None;
        }
        let kind = input_kind(call);
        let operations =
            self.operations.iter().find(|(known, _)| *known == kind).map_or(0, |known| u32::from(known.1));
        if !rng.chance(operations * operations, 32) {
            return None;
        }
        if rng.chance(1, 2)
            && let Some(outcome) = draw_outcome(enabled, rng)
        {
            // `at` counts only the operations that can end this way, so small values are likelier to hit one.
            let bound = 1 + rng.below(operations);
            return Some(Choice::Disk { node, outcome, at: 1 + rng.below(bound) as u16 });
        }
        let (at, units) = (rng.below(operations + 1) as u16, (1 + operations.min(64)) << rng.below(4));
        enabled.may_crash(node).then(|| Choice::CrashAt { node, at, keep: draw_keep(units, rng) })
    }
}
