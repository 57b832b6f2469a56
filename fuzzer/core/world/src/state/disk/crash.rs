//! Decides what a crash keeps, applies that at the next start, and describes it for traces.

use super::Disk;
use super::op::OpKind;
use super::units::{Group, Unit, UnitPart, survivors};
use crate::schedule::choice::keep::Keep;
use crate::schedule::contract::storage::{Completion, Survive};

impl Disk {
    /// Decides what a crash keeps: the units that `keep` names, as far as the contract permits. Returns the
    /// canonical form of that set. The disk changes only at the next start.
    pub(crate) fn crash(&mut self, keep: Keep) -> Keep {
        if self.files.ops().is_empty() {
            return self.crash_log(keep);
        }
        let units = self.units();
        survivors(&units, keep, &self.contract, &mut self.kept);
        debug_assert_eq!(self.kept.len(), units.len(), "each unit has a fate");
        let records = units.iter().zip(&self.kept).filter(|(unit, kept)| unit.group == Group::Log && **kept);
        self.crashed = Some(records.count());
        Keep::canonical(&self.kept, keep)
    }

    /// A crash with only records pending. Listing units would allocate, and a log always keeps a prefix.
    fn crash_log(&mut self, keep: Keep) -> Keep {
        let pending = self.log.pending();
        let last = (pending.saturating_sub(1), pending);
        let kept = match (self.contract.completion, self.contract.survive) {
            (Completion::Sync, _) => pending,
            (Completion::Async, Survive::None) => 0,
            (Completion::Async, Survive::Subset) => (0..pending).take_while(|at| keep.has(*at, last)).count(),
        };
        self.crashed = Some(kept);
        self.kept.clear();
        u16::try_from(kept).map_or(keep, Keep::prefix)
    }

    /// Applies the last crash, if there was one. Call it before the node starts.
    pub(crate) fn recover(&mut self) {
        let Some(records) = self.crashed.take() else { return };
        if self.files.is_used() {
            let units = self.units();
            self.files.recover(&units, &self.kept, &self.contract);
        }
        self.log.recover(records);
        debug_assert_eq!(self.pending(), 0, "all that survives a crash is durable");
    }

    /// Describes what the last crash keeps, line by line.
    pub(crate) fn describe_crash(&self, mut line: impl FnMut(String)) {
        let Some(records) = self.crashed else { return };
        if self.files.ops().is_empty() {
            let pending = self.log.pending();
            if pending > 0 {
                line(format!("disk kept {records} of {pending} records not synced"));
            }
            return;
        }
        let units = self.units();
        let fates = units.iter().zip(self.kept.iter().copied());
        let written = fates.clone().filter(|(unit, _)| !unit.is_garbage());
        let count = written.clone().count();
        let survived = written.filter(|(_, is_kept)| *is_kept).count();
        line(format!("disk kept {survived} of {count} units not synced"));
        for (at, (unit, is_kept)) in fates.enumerate() {
            // Garbage shows only in place of a lost block, which is the unit before it.
            let is_hidden = unit.is_garbage() && (!is_kept || self.kept[at - 1]);
            if !is_hidden {
                let fate = if is_kept { "kept" } else { "lost" };
                line(format!("disk {fate} {at} {}", self.describe(unit)));
            }
        }
    }

    fn describe(&self, unit: &Unit) -> String {
        let op = unit.index.and_then(|index| self.files.ops().get(index));
        let Some(op) = op else { return "record".to_owned() };
        let file = self.files.name(op.inode);
        match (unit.part, &op.kind) {
            (UnitPart::Block { from, to }, _) => format!("write {file} {from}+{}", to - from),
            (UnitPart::Garbage { from, to }, _) => format!("garbage {file} {from}+{}", to - from),
            (UnitPart::Whole, OpKind::SetLen(len)) => format!("set-len {file} {len}"),
            (UnitPart::Whole, OpKind::Create(name)) => format!("create {name}"),
            (UnitPart::Whole, OpKind::Rename(from, to)) => format!("rename {from} to {to}"),
            (UnitPart::Whole, OpKind::Remove(name)) => format!("remove {name}"),
            (UnitPart::Whole, OpKind::Exchange(moves)) => {
                format!("exchange {} and {}", moves[0].from, moves[1].from)
            }
            (UnitPart::Whole, OpKind::Punch(range)) => {
                format!("punch {file} {}+{}", range.start, range.len())
            }
            (UnitPart::Whole, OpKind::Write { .. }) => "write".to_owned(),
        }
    }
}
