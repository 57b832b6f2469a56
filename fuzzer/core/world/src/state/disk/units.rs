//! Splits pending operations into units, and decides which sets of units a crash may keep.

use super::log::Log;
use super::op::{Op, OpKind};
use crate::schedule::choice::keep::Keep;
use crate::schedule::contract::storage::{
    Collateral, Completion, Grid, Namespace, StorageContract, Survive, Tear, TearMode, WriteOrder,
};

/// The smallest thing that a crash keeps or loses as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Unit {
    /// The number of its operation among the operations of the disk.
    pub(super) number: u64,
    /// The position of its operation among the pending ones of files. `None` for a record of the log.
    pub(super) index: Option<usize>,
    pub(super) group: Group,
    pub(super) part: UnitPart,
}

/// What a unit belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Group {
    Log,
    Names,
    File(u32),
}

/// Which part of its operation a unit is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnitPart {
    /// All of it.
    Whole,
    /// Bytes of a write, by their place in the file.
    Block { from: usize, to: usize },
    /// Garbage in place of the block that is the unit before. It shows only if that block is lost. If the
    /// block survives, this counts as kept, so that each disk state has one set of units.
    Garbage { from: usize, to: usize },
}

impl Tear {
    /// The bounds of the blocks of a write, as places in the file.
    fn blocks(self, offset: usize, len: usize) -> impl Iterator<Item = (usize, usize)> {
        let unit = self.unit as usize;
        let origin = match self.grid {
            Grid::Absolute => 0,
            Grid::Write => offset % unit,
        };
        let end = offset + len;
        let mut at = offset;
        std::iter::from_fn(move || {
            let from = at;
            let block = if from >= origin { (from - origin) / unit * unit + origin } else { 0 };
            at = (block + unit).min(end);
            (from < end).then_some((from, at))
        })
    }

    /// The bytes that hold garbage if the block `from..to` of a write is torn, in a file of length `len`.
    pub(super) fn corrupted_range(self, from: usize, to: usize, len: usize) -> (usize, usize) {
        let unit = self.unit as usize;
        match self.collateral {
            Collateral::None => (from, to),
            // The device rewrites the whole block, so it can also spoil old bytes next to the write.
            Collateral::WholeUnit => {
                let block_start = from / unit * unit;
                let block_end = len.min(block_start + unit);
                (block_start, to.max(block_end))
            }
        }
    }
}

impl Unit {
    pub(super) fn is_garbage(&self) -> bool {
        matches!(self.part, UnitPart::Garbage { .. })
    }

    /// The number of units in a write.
    pub(super) fn count(offset: usize, len: usize, contract: &StorageContract) -> usize {
        match contract.tear.mode {
            TearMode::Never => 1,
            TearMode::Prefix | TearMode::AnySubset => contract.tear.blocks(offset, len).count(),
            TearMode::AnySubsetGarbage => 2 * contract.tear.blocks(offset, len).count(),
        }
    }

    /// The pending units of a disk.
    pub(super) fn list(log: &Log, ops: &[Op], contract: &StorageContract) -> Vec<Self> {
        let in_files: usize = ops.iter().map(|op| op.units).sum();
        let mut units = Vec::with_capacity(log.pending() + in_files);
        let mut records = log.numbers().peekable();
        let record = |number| Self { number, index: None, group: Group::Log, part: UnitPart::Whole };
        for (index, op) in ops.iter().enumerate() {
            while let Some(number) = records.next_if(|number| *number < op.number) {
                units.push(record(number));
            }
            Self::of(index, op, contract, &mut units);
        }
        units.extend(records.map(record));
        units
    }

    fn of(index: usize, op: &Op, contract: &StorageContract, units: &mut Vec<Self>) {
        let group = if op.is_name() { Group::Names } else { Group::File(op.inode) };
        let whole = Self { number: op.number, index: Some(index), group, part: UnitPart::Whole };
        let OpKind::Write { offset, len, .. } = op.kind else { return units.push(whole) };
        if contract.tear.mode == TearMode::Never {
            return units.push(Self { part: UnitPart::Block { from: offset, to: offset + len }, ..whole });
        }
        for (from, to) in contract.tear.blocks(offset, len) {
            units.push(Self { part: UnitPart::Block { from, to }, ..whole });
            if contract.tear.mode == TearMode::AnySubsetGarbage {
                units.push(Self { part: UnitPart::Garbage { from, to }, ..whole });
            }
        }
    }
}

/// The losses so far, in a pass over the units in order. They decide which later units may survive.
#[derive(Clone, Debug, Default)]
pub(super) struct Losses {
    any: bool,
    log: bool,
    names: bool,
    files: Vec<u32>,
    /// The number of the current operation.
    operation: Option<u64>,
    /// Its group, once one of its units is lost.
    torn: Option<Group>,
}

impl Losses {
    /// Whether the contract lets the unit survive.
    pub(super) fn permits(&mut self, unit: &Unit, contract: &StorageContract) -> bool {
        // Write order holds between operations, not between the blocks of one. So a loss counts only from the
        // next operation on.
        if self.operation != Some(unit.number) {
            self.operation = Some(unit.number);
            if let Some(group) = self.torn.take() {
                self.any = true;
                match group {
                    Group::Log => self.log = true,
                    Group::Names => self.names = true,
                    Group::File(file) => self.files.push(file),
                }
            }
        }
        if contract.survive == Survive::None {
            return contract.completion == Completion::Sync;
        }
        let per_file = contract.order == WriteOrder::PerFile;
        let follows_loss_in_group = match unit.group {
            // The log checks its records and ends at the first that is not there.
            Group::Log => self.log,
            Group::Names => self.names && (per_file || contract.names == Namespace::Journalled),
            Group::File(file) => per_file && self.files.contains(&file),
        };
        let follows_lost_block = self.torn.is_some() && contract.tear.mode == TearMode::Prefix;
        let follows_any_loss = self.any && contract.order == WriteOrder::Total;
        !(follows_loss_in_group || follows_lost_block || follows_any_loss)
    }

    /// The unit does not survive.
    pub(super) fn lose(&mut self, unit: &Unit) {
        self.torn = Some(unit.group);
    }
}

/// Fills `kept` with whether each unit survives. A unit survives if `keep` names it and the contract permits
/// it. So no schedule can leave a disk state that the contract rules out.
pub(super) fn survivors(units: &[Unit], keep: Keep, contract: &StorageContract, kept: &mut Vec<bool>) {
    kept.clear();
    let mut lost = Losses::default();
    let last = units.last().map_or(0, |last| units.partition_point(|unit| unit.number < last.number));
    for (at, unit) in units.iter().enumerate() {
        let wanted = keep.has(at, (last, units.len())) || contract.completion == Completion::Sync;
        if unit.is_garbage() {
            kept.push(kept[at - 1] || wanted);
            continue;
        }
        let survives = lost.permits(unit, contract) && wanted;
        kept.push(survives);
        if !survives {
            lost.lose(unit);
        }
    }
}
