//! Fractured reads: a transaction sees one write of another, and misses a second one.
//!
//! Models from `read-atomic` up forbid them. Cycles do not show them where the model allows `G-single`, or
//! where both writers of a register are blind.

use super::flaw::{Example, Flaw};
use super::ops::{MicroOp, MicroOpId, MicroOps};
use super::{Kind, Meter, Txn};
use crate::Value;
use crate::sort::sort_by_number;
use std::collections::BTreeSet;

/// Comparing this many keys of two writers is part of one step of the budget.
const KEYS_PER_STEP: usize = 16;

/// The externally visible access of one transaction to one key.
#[derive(Clone, Copy)]
struct Access<'a> {
    /// The key's position in [`MicroOps::by_key`].
    slot: usize,
    /// Its first micro-operation there.
    first: MicroOp<'a>,
    /// The last value that it wrote.
    written: Option<&'a Value>,
}

struct Accesses<'p, 'a> {
    ops: &'p MicroOps<'a>,
    /// By transaction, and then by key.
    all: Vec<Access<'a>>,
    /// Where the accesses of each transaction begin, and where the last ones end.
    starts: Vec<usize>,
    /// For each key, the register's initial value, if the reads determine it.
    initial: Vec<Option<&'a Value>>,
}

/// The first fractured read. Returns `None` if there is none or the budget runs out.
pub(super) fn find(ops: &MicroOps<'_>, meter: &mut Meter<'_>) -> Option<Example> {
    let accesses = Accesses::of(ops);
    let mut seen = Vec::new();
    for own in accesses.all.chunk_by(|one, other| one.first.txn == other.first.txn) {
        seen.clear();
        seen.extend(own.iter().filter_map(|access| Some((accesses.source(access)?, access))));
        sort_by_number(&mut seen, |(writer, _)| (*writer).into());
        for reads in seen.chunk_by(|one, other| one.0 == other.0) {
            let (writer, _) = reads[0];
            // The reader or the writer may touch every key, so scan the shorter list for their common keys.
            let shorter = std::cmp::min_by_key(own, accesses.of_txn(writer), |accesses| accesses.len());
            if !meter.spend(shorter.len()) {
                return None;
            }
            let mut rivals = BTreeSet::new();
            let fracture = |access: &Access<'_>| accesses.fracture(reads, access.slot, &mut rivals, meter);
            if let Some(example) = shorter.iter().find_map(fracture) {
                return Some(example);
            }
        }
    }
    None
}

/// The only value of a register that was read and that nobody wrote. Null counts as one.
fn initial_value<'a>(ops: &MicroOps<'a>, key: &[MicroOpId]) -> Option<&'a Value> {
    let reads = key.iter().map(|id| ops.get(*id)).filter(|op| !op.is_write);
    let mut unwritten = reads.filter(|read| ops.writer(*read, read.value).is_none());
    let first = unwritten.next()?.value;
    unwritten.all(|read| read.value == first).then_some(first)
}

impl<'p, 'a> Accesses<'p, 'a> {
    fn of(ops: &'p MicroOps<'a>) -> Self {
        let mut all = Vec::new();
        for (slot, key) in ops.by_key.iter().enumerate() {
            for own in ops.by_txn(key) {
                let last_write = own.iter().map(|id| ops.get(*id)).rfind(|op| op.is_write);
                all.push(Access { slot, first: ops.get(own[0]), written: last_write.map(|op| op.value) });
            }
        }
        sort_by_number(&mut all, |access| u64::from(access.first.txn) << 32 | access.slot as u64);
        let txns = 0..=ops.history.operations().len() as Txn;
        let starts = txns.map(|txn| all.partition_point(|access| access.first.txn < txn)).collect();
        let initial = ops.by_key.iter().map(|key| initial_value(ops, key)).collect();
        Self { ops, all, starts, initial }
    }

    fn of_txn(&self, txn: Txn) -> &[Access<'a>] {
        &self.all[self.starts[txn as usize]..self.starts[txn as usize + 1]]
    }

    fn at(&self, txn: Txn, slot: usize) -> Option<&Access<'a>> {
        let own = self.of_txn(txn);
        own.binary_search_by_key(&slot, |access| access.slot).ok().map(|at| &own[at])
    }

    /// The other transaction whose version an access has read.
    fn source(&self, access: &Access<'a>) -> Option<Txn> {
        let read = Some(access.first).filter(|op| !op.is_write)?;
        let newest = if self.ops.kind == Kind::ListAppend { read.list().last()? } else { read.value };
        self.ops.writer(read, newest).filter(|writer| *writer != read.txn)
    }

    /// The fracture, if the transaction with these `reads` from one writer misses that writer at another key.
    /// `rivals` holds the writers that have been compared with this one already.
    fn fracture(
        &self,
        reads: &[(Txn, &Access<'a>)],
        slot: usize,
        rivals: &mut BTreeSet<Txn>,
        meter: &mut Meter<'_>,
    ) -> Option<Example> {
        let (writer, seen) = reads[0];
        let reader = seen.first.txn;
        let read = self.at(reader, slot).filter(|read| !read.first.is_write)?;
        let write = self.at(writer, slot)?;
        let written = write.written?;
        let example = |txns, seen: &Access<'a>, more| {
            let text = format!(
                "T1 read {} at key {} from T2, but {} at key {}, where T2 wrote {written}{more}",
                seen.first.value, seen.first.key, read.first.value, read.first.key
            );
            Example { flaw: Flaw::Fractured, txns, text }
        };
        if self.is_older(read, write, written) {
            return Some(example(vec![reader, writer], seen, ""));
        }
        let is_rival = |rival: &Txn| self.ops.kind == Kind::RwRegister && *rival != writer;
        let rival = self.source(read).filter(is_rival).filter(|rival| rivals.insert(*rival))?;
        let seen = self.shared(rival, reads, meter)?;
        Some(example(vec![reader, writer, rival], seen, "; T3 wrote both keys too, so one read is stale"))
    }

    /// Whether a read saw a version from before a write to its key.
    fn is_older(&self, read: &Access<'a>, write: &Access<'a>, written: &Value) -> bool {
        let value = read.first.value;
        match self.ops.kind {
            Kind::ListAppend => !read.first.list().iter().rev().any(|element| element == written),
            Kind::RwRegister => {
                *value == Value::Nil
                    || self.initial[read.slot] == Some(value)
                    || (!write.first.is_write && write.first.value == value)
            }
        }
    }

    /// The first of these `reads` from one writer whose register `rival` wrote too. Each of the two writers
    /// would then have to follow the other.
    fn shared<'r>(
        &self,
        rival: Txn,
        reads: &[(Txn, &'r Access<'a>)],
        meter: &mut Meter<'_>,
    ) -> Option<&'r Access<'a>> {
        // Both lists are in the order of their keys, so scan the shorter one.
        let own = self.of_txn(rival);
        if !meter.spend(own.len().min(reads.len()) / KEYS_PER_STEP) {
            return None;
        }
        if reads.len() <= own.len() {
            let is_written = |slot| self.at(rival, slot).is_some_and(|it| it.written.is_some());
            return reads.iter().map(|(_, read)| *read).find(|read| is_written(read.slot));
        }
        let position = |slot| reads.binary_search_by_key(&slot, |(_, read)| read.slot).ok();
        let at = own.iter().filter(|it| it.written.is_some()).find_map(|it| position(it.slot))?;
        Some(reads[at].1)
    }
}
