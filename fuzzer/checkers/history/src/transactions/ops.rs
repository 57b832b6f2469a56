//! The micro-operations of a history, by key.

use super::flaw::{Flaw, Flaws};
use super::{Kind, Txn};
use crate::{History, Misfit, Operation, Outcome, Value};
use rustc_hash::FxHashMap;

/// The position of a micro-operation among all.
pub(super) type MicroOpId = u32;

/// A write, or a read whose result is known.
#[derive(Clone, Copy)]
pub(super) struct MicroOp<'a> {
    pub(super) txn: Txn,
    pub(super) key: &'a Value,
    /// The key's position in [`MicroOps::by_key`].
    slot: u32,
    pub(super) value: &'a Value,
    pub(super) is_write: bool,
    /// Whether its transaction writes the key again.
    pub(super) is_intermediate: bool,
}

impl<'a> MicroOp<'a> {
    /// The list that was read.
    pub(super) fn list(&self) -> &'a [Value] {
        if let Value::List(elements) = self.value { elements } else { &[] }
    }
}

fn is_read(op: &Value) -> bool {
    let Value::List(fields) = op else { return false };
    matches!(fields.first(), Some(Value::Text(function)) if function == "r")
}

pub(super) struct MicroOps<'a> {
    pub(super) history: &'a History,
    pub(super) kind: Kind,
    all: Vec<MicroOp<'a>>,
    /// For each key, its micro-operations in history order, except those of failed transactions.
    pub(super) by_key: Vec<Vec<MicroOpId>>,
    slots: FxHashMap<(Option<&'a Value>, &'a Value), u32>,
    writes: FxHashMap<(u32, &'a Value), MicroOpId>,
}

impl<'a> MicroOps<'a> {
    pub(super) fn of(history: &'a History, kind: Kind) -> Result<Self, Misfit> {
        let (slots, writes) = Default::default();
        let mut ops = Self { history, kind, all: Vec::new(), by_key: Vec::new(), slots, writes };
        for (txn, operation) in (0..).zip(history.operations()) {
            let (list, event, has_results) = match &operation.outcome {
                Outcome::Ok(result) if *result != Value::Nil => (result, operation.returned, true),
                _ => (&operation.argument, None, false),
            };
            let misfit = |text| Misfit { event: event.unwrap_or(operation.invoked), field: "value", text };
            let Value::List(list) = list else {
                return Err(misfit(format!("expected a list of micro-operations, found {list}")));
            };
            if operation.outcome == Outcome::Ok(Value::Nil) && list.iter().any(is_read) {
                let text = "expected the transaction with the results of its reads, found null".to_owned();
                return Err(Misfit {
                    event: operation.returned.unwrap_or(operation.invoked),
                    field: "value",
                    text,
                });
            }
            for op in list {
                ops.add(txn, op, has_results).map_err(misfit)?;
            }
        }
        for key in &ops.by_key {
            let mut later = None;
            for id in key.iter().rev() {
                let op = &mut ops.all[*id as usize];
                if op.is_write {
                    op.is_intermediate = later.replace(op.txn) == Some(op.txn);
                }
            }
        }
        Ok(ops)
    }

    fn add(&mut self, txn: Txn, op: &'a Value, has_results: bool) -> Result<(), String> {
        let write = if self.kind == Kind::ListAppend { "append" } else { "w" };
        let wrong = || format!(r#"expected ["r",key,value] or ["{write}",key,value], found {op}"#);
        let Value::List(fields) = op else { return Err(wrong()) };
        let (function, key, value) = match &fields[..] {
            [Value::Text(function), key, value] => (function, key, value),
            // Elle treats a read without a value as a read of null.
            [Value::Text(function), key] if function == "r" => (function, key, &Value::Nil),
            _ => return Err(wrong()),
        };
        let is_write = function == write;
        match (self.kind, value) {
            _ if !is_write && function != "r" => return Err(wrong()),
            _ if !is_write && !has_results => return Ok(()),
            (Kind::RwRegister, Value::Nil) if is_write => {
                return Err(format!("{op} writes null, which stands for a key that was never written"));
            }
            (Kind::ListAppend, Value::Bool(_) | Value::Integer(_) | Value::Text(_)) if !is_write => {
                return Err(format!("expected a read of a list or null, found {op}"));
            }
            _ => {}
        }
        let object = self.operation(txn).key.as_ref();
        let slot = *self.slots.entry((object, key)).or_insert_with(|| {
            self.by_key.push(Vec::new());
            self.by_key.len() as u32 - 1
        });
        let id = self.all.len() as MicroOpId;
        let has_failed = self.has_failed(txn);
        if is_write {
            // A write that failed may be tried again.
            match self.writes.get(&(slot, value)).map(|first| self.get(*first).txn) {
                Some(_) if has_failed => {}
                Some(first) if !self.has_failed(first) => {
                    let first = self.operation(first).invoked;
                    return Err(format!("{op} repeats a write of event {first}; a key's values must differ"));
                }
                _ => drop(self.writes.insert((slot, value), id)),
            }
        }
        self.all.push(MicroOp { txn, key, slot, value, is_write, is_intermediate: false });
        if !has_failed {
            self.by_key[slot as usize].push(id);
        }
        Ok(())
    }

    pub(super) fn get(&self, id: MicroOpId) -> MicroOp<'a> {
        self.all[id as usize]
    }

    pub(super) fn operation(&self, txn: Txn) -> &'a Operation {
        &self.history.operations()[txn as usize]
    }

    pub(super) fn has_failed(&self, txn: Txn) -> bool {
        matches!(self.operation(txn).outcome, Outcome::Failed { .. })
    }

    /// The parts of one key, transaction by transaction.
    pub(super) fn by_txn<'k>(&self, key: &'k [MicroOpId]) -> impl Iterator<Item = &'k [MicroOpId]> {
        key.chunk_by(|one, other| self.get(*one).txn == self.get(*other).txn)
    }

    /// The write of a value that was read. If there is none or its transaction failed, records a flaw and
    /// returns `None`.
    pub(super) fn source(&self, read: MicroOp<'a>, value: &'a Value, flaws: &mut Flaws) -> Option<MicroOpId> {
        let key = read.key;
        let Some(write) = self.writes.get(&(read.slot, value)).copied() else {
            flaws.add(Flaw::Garbage, &[read.txn], || {
                format!("T1 read {value} at key {key}, which nobody wrote")
            });
            return None;
        };
        let writer = self.get(write).txn;
        if self.has_failed(writer) {
            let text = || format!("T1 read {value} at key {key} from T2, which failed");
            flaws.add(Flaw::Aborted, &[read.txn, writer], text);
            return None;
        }
        Some(write)
    }

    /// The transaction that wrote this value to the key of a read.
    pub(super) fn writer(&self, read: MicroOp<'a>, value: &'a Value) -> Option<Txn> {
        self.writes.get(&(read.slot, value)).map(|write| self.get(*write).txn)
    }

    /// Whether a register's read saw a value that no transaction even tried to write.
    pub(super) fn is_unwritten(&self, read: MicroOp<'a>) -> bool {
        *read.value != Value::Nil && !self.writes.contains_key(&(read.slot, read.value))
    }

    /// Whether a read saw another transaction's final write of the key. Records a flaw if it saw an
    /// intermediate write.
    pub(super) fn is_installed(&self, read: MicroOp<'a>, write: MicroOpId, flaws: &mut Flaws) -> bool {
        let write = self.get(write);
        if write.txn != read.txn && write.is_intermediate {
            flaws.add(Flaw::Intermediate, &[read.txn, write.txn], || {
                format!(
                    "T1 read {} at key {}, but {} is not T2's last write there",
                    read.value, read.key, write.value
                )
            });
        }
        write.txn != read.txn && !write.is_intermediate
    }

    /// Looks for two transactions that read the same state of a key and then write it.
    pub(super) fn find_lost_update(&self, key: &[MicroOpId], flaws: &mut Flaws) {
        let mut updaters = FxHashMap::default();
        for own in self.by_txn(key) {
            let read = self.get(own[0]);
            if read.is_write || !own.iter().any(|id| self.get(*id).is_write) {
                continue;
            }
            let is_empty = self.kind == Kind::ListAppend && read.list().is_empty();
            if let Some(first) = updaters.insert((!is_empty).then_some(read.value), read.txn) {
                let text =
                    || format!("T1 and T2 both read {} at key {} and then wrote it", read.value, read.key);
                return flaws.add(Flaw::LostUpdate, &[first, read.txn], text);
            }
        }
    }
}
