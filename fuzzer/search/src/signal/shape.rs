//! `shape`: what a step did, in terms that every target has.
//!
//! A shape is the kind of input, the kinds of messages sent, whether a client was answered, the order of the kinds of disk
//! operations, whether the call was cut short, and whether data was unsynced or lost by the last crash. A second facet
//! counts answers, so that the search also reaches states that take long to grow, such as the first compaction.

use super::{Emit, Signal};
use crate::recipe::input_kind;
use misrule_world::{Choice, Enabled, KeepShape, Report, mix};

/// The facet of sizes.
pub(super) const GROWTH: u8 = 1;

/// What a crash did to unsynced data.
#[derive(Clone, Copy, Debug, Default)]
enum Loss {
    #[default]
    Nothing,
    All,
    Part,
}

#[derive(Clone, Copy, Debug, Default)]
struct Disk {
    /// Units that were not synced after the node's last step.
    unsynced: u16,
    /// Of its last crash.
    loss: Loss,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Shape {
    disks: Vec<Disk>,
    /// Steps that answered a client; without clients, steps that wrote.
    size: u32,
}

impl Signal for Shape {
    fn start(&mut self, enabled: &Enabled, _report: &Report) {
        self.disks.clear();
        self.disks
            .extend(enabled.unsynced.iter().map(|units| Disk { unsynced: *units, loss: Loss::Nothing }));
        self.size = 0;
    }

    fn step(&mut self, enabled: &Enabled, report: &mut Report, emit: Emit) {
        let (last, choice) = (enabled.last(), report.choice);
        if let Choice::Crash { node, keep } | Choice::CrashAt { node, keep, .. } = choice {
            let disk = &mut self.disks[usize::from(node)];
            disk.loss = match keep.within(disk.unsynced).shape() {
                KeepShape::All => Loss::Nothing,
                KeepShape::Prefix(kept) if kept >= disk.unsynced => Loss::Nothing,
                KeepShape::Prefix(0) => Loss::All,
                _ if disk.unsynced == 0 => Loss::Nothing,
                _ => Loss::Part,
            };
        }
        let Some(node) = last.node.map(usize::from) else { return };
        let (disk, is_start) = (&mut self.disks[node], matches!(choice, Choice::Restart { .. }));
        let damage = if is_start {
            disk.loss as u64
        } else {
            u64::from(last.writes >= 3 && !last.died && disk.unsynced > 0)
        };
        disk.unsynced = enabled.unsynced[node];
        // If the call was cut short, only the disk matters.
        let call = if last.died {
            u64::from(is_start)
        } else {
            mix(last.sent)
                ^ u64::from(input_kind(choice)) << 2
                ^ u64::from(last.answered) << 1
                ^ u64::from(last.refused)
        };
        emit.key(report, 0, call.rotate_left(36) ^ u64::from(last.disk) << 2 ^ damage);
        let grows = if enabled.clients > 0 { last.answered } else { last.writes > 0 };
        if grows {
            self.size += 1;
            // Four cells for each doubling.
            if self.size.trailing_zeros() + 2 >= self.size.ilog2() {
                emit.key(report, GROWTH, self.size.into());
            }
        }
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}
