//! Aims crash points and disk faults at the calls that write.
//!
//! Such a fault applies to a node's next call only, and most calls write nothing. So the sampler learns how many disk operations each
//! kind of call does, and puts faults right before calls with many, such as a compaction. It remembers this across executions, so it
//! can also interrupt the call that creates a node's first file.

use misrule_engine::{draw_keep, draw_outcome};
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng};

/// What the sampler has learned about disks.
#[derive(Debug)]
pub(super) struct Disks {
    /// Bit set of the nodes that had files in any execution.
    files: u64,
    /// For each [kind of call](kind_of), the disk operations of the last one that did any.
    operations: Vec<u16>,
    /// The last call: its kind, and the disk operations of the execution before it.
    running: Option<(usize, u64)>,
}

impl Disks {
    pub(super) fn new() -> Self {
        Self { files: 0, operations: vec![0; ChoiceKind::COUNT << u8::BITS], running: None }
    }

    /// A call runs next, without a fault.
    pub(super) fn watch(&mut self, call: Choice, enabled: &Enabled) {
        self.running = Some((kind_of(call), enabled.totals.writes));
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
            self.operations[kind] = u16::try_from(enabled.totals.writes - before).unwrap_or(u16::MAX);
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
        let operations = u32::from(self.operations[kind_of(call)]);
        if self.files & 1 << node == 0 || !rng.chance(operations * operations, 32) {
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

/// Tells calls apart by their message kind, timer, local step or operation. All retries are one kind.
fn kind_of(call: Choice) -> usize {
    let name = match call {
        Choice::Deliver(id) => id.kind,
        Choice::Retry { .. } => 0,
        _ => call.about().1,
    };
    (call.kind() as usize) << u8::BITS | usize::from(name)
}
