//! Infers dependencies from the reads of one register. Null precedes all versions, and a version that a
//! transaction read precedes the one that it then wrote. If a model orders transactions, the versions that
//! they saw follow that order.
//!
//! A value that no transaction wrote is the initial value, and precedes all versions as null does. This holds
//! only if it is the sole candidate. If reads show two such values, or one and null, then something outside
//! the history wrote the register at an unknown time. Such a value is then an ordinary version without a
//! writer.

use super::flaw::{Flaw, Flaws};
use super::graph::{Cause, End, Graph};
use super::model::Precedence;
use super::ops::{MicroOpId, MicroOps};
use super::{Dependency, Txn};
use crate::Value;
use crate::sort::sort_by_number;
use rustc_hash::FxHashMap;

/// A value that the register held.
#[derive(Default)]
struct Version {
    /// None if no transaction of the history wrote it.
    write: Option<End>,
    readers: Vec<End>,
    /// The writes of the transactions that read this version and then wrote the key.
    updates: Vec<End>,
    /// The writes of versions that a process saw next.
    seen_next: Vec<End>,
}

#[derive(Default)]
struct Register<'a> {
    /// The versions that have a writer come first.
    versions: Vec<Version>,
    /// The position of each transaction's version.
    by_writer: FxHashMap<Txn, usize>,
    /// The position of each value that nobody wrote.
    unwritten: FxHashMap<&'a Value, usize>,
    null_readers: Vec<End>,
    /// The version that each process saw last.
    last_seen: FxHashMap<u64, usize>,
}

/// Adds the dependencies and the flaws of one key.
pub(super) fn infer(
    ops: &MicroOps<'_>,
    key: &[MicroOpId],
    order: Precedence,
    graph: &mut Graph,
    flaws: &mut Flaws,
) {
    let mut register = Register::default();
    for (id, op) in key.iter().map(|id| (*id, ops.get(*id))) {
        if op.is_write && !op.is_intermediate {
            register.by_writer.insert(op.txn, register.versions.len());
            let write = Some(End { node: op.txn, op: id });
            register.versions.push(Version { write, ..Version::default() });
        }
    }
    for own in ops.by_txn(key) {
        check_internal(ops, own, flaws);
        register.follow(ops, own, graph, flaws);
    }
    let writes: Vec<End> = register.versions.iter().filter_map(|version| version.write).collect();
    let (written, unwritten) = register.versions.split_at(writes.len());
    let versions = if let ([initial], []) = (unwritten, &register.null_readers[..]) {
        graph.link_readers(&initial.readers, &writes, Precedence::None);
        written
    } else {
        graph.link_readers(&register.null_readers, &writes, Precedence::None);
        // The unknown writer comes after the readers of null, and before the readers of its value.
        let later: Vec<End> = unwritten.iter().flat_map(|version| &version.readers).copied().collect();
        graph.link_readers(&register.null_readers, &later, Precedence::None);
        &register.versions
    };
    for version in versions {
        version.precedes(&version.updates, Precedence::None, graph);
        if order >= Precedence::Process {
            version.precedes(&version.seen_next, Precedence::Process, graph);
        }
    }
    if order == Precedence::RealTime {
        order_by_time(ops, versions, graph);
    }
}

impl Version {
    fn precedes(&self, later: &[End], given: Precedence, graph: &mut Graph) {
        if let Some(own) = self.write {
            for write in later {
                graph.link(own, *write, Cause { dependency: Dependency::WriteWrite, given });
            }
        }
        graph.link_readers(&self.readers, later, given);
    }
}

impl<'a> Register<'a> {
    /// Notes what one transaction read and wrote.
    fn follow(&mut self, ops: &MicroOps<'a>, own: &[MicroOpId], graph: &mut Graph, flaws: &mut Flaws) {
        let txn = ops.get(own[0]).txn;
        let written = self.by_writer.get(&txn).copied();
        let mut has_written = false;
        let mut first_read = None;
        for (id, op) in own.iter().map(|id| (*id, ops.get(*id))) {
            let reader = End { node: txn, op: id };
            has_written |= op.is_write;
            if op.is_write || *op.value == Value::Nil {
                self.null_readers.extend((!has_written).then_some(reader));
                continue;
            }
            let Some(at) = self.find_version(ops, id, flaws) else { continue };
            if let Some(write) = self.versions[at].write {
                graph.link(write, reader, Dependency::WriteRead);
            }
            self.versions[at].readers.extend((!has_written).then_some(reader));
            first_read = first_read.or((id == own[0]).then_some(at));
        }
        if let (Some(read), Some(written)) = (first_read, written) {
            let write = self.versions[written].write;
            self.versions[read].updates.extend(write);
        }
        let operation = ops.operation(txn);
        if let (Some(before), Some(now)) = (self.last_seen.get(&operation.process), first_read.or(written))
            && *before != now
        {
            let write = self.versions[now].write;
            self.versions[*before].seen_next.extend(write);
        }
        if let (Some(last), Some(_)) = (written.or(first_read), operation.returned) {
            self.last_seen.insert(operation.process, last);
        }
    }

    /// The version that a read saw, unless it is the reader's own or was never installed.
    fn find_version(&mut self, ops: &MicroOps<'a>, id: MicroOpId, flaws: &mut Flaws) -> Option<usize> {
        let read = ops.get(id);
        let Some(write) = ops.source(read, read.value, flaws) else {
            return ops.is_unwritten(read).then(|| {
                *self.unwritten.entry(read.value).or_insert_with(|| {
                    self.versions.push(Version::default());
                    self.versions.len() - 1
                })
            });
        };
        if ops.get(write).txn == read.txn && write > id {
            let text = || format!("T1 read {} at key {} before it wrote it", read.value, read.key);
            flaws.add(Flaw::Future, &[read.txn], text);
        }
        ops.is_installed(read, write, flaws).then(|| self.by_writer[&ops.get(write).txn])
    }
}

/// A version precedes another if a transaction that read or wrote it ended before one began that read or
/// wrote the other.
fn order_by_time(ops: &MicroOps<'_>, versions: &[Version], graph: &mut Graph) {
    let users = |version: &Version| {
        let ends = version.readers.iter().chain(&version.write);
        let operations = ends.map(|end| ops.operation(end.node));
        operations.fold((u64::MAX, 0), |(ended, began), operation| {
            (ended.min(operation.returned.unwrap_or(u64::MAX)), began.max(operation.invoked))
        })
    };
    let mut sorted: Vec<((u64, u64), &Version)> = versions.iter().map(|it| (users(it), it)).collect();
    sort_by_number(&mut sorted, |((_, began), _)| *began);
    let writes: Vec<(u64, End)> =
        sorted.iter().filter_map(|((_, began), version)| Some((*began, version.write?))).collect();
    let positions: FxHashMap<Txn, usize> =
        writes.iter().enumerate().map(|(at, (_, write))| (write.node, at)).collect();
    let row = graph.row(writes.iter().map(|(_, write)| *write).collect());
    let cause = |dependency| Cause { dependency, given: Precedence::RealTime };
    let mut except = Vec::new();
    for ((ended, _), version) in &sorted {
        let start = writes.partition_point(|(began, _)| began < ended);
        let at = version.write.map(|write| positions[&write.node]);
        if let Some(write) = version.write {
            graph.link_from(write, &row, start, at.as_slice(), cause(Dependency::WriteWrite));
        }
        for reader in &version.readers {
            except.clear();
            except.extend(at.iter().chain(positions.get(&reader.node)).copied());
            graph.link_from(*reader, &row, start, &except, cause(Dependency::ReadWrite));
        }
    }
}

/// Checks that a read returns the value that its transaction last read or wrote.
fn check_internal(ops: &MicroOps<'_>, own: &[MicroOpId], flaws: &mut Flaws) {
    for pair in own.windows(2) {
        let before = ops.get(pair[0]);
        let read = ops.get(pair[1]);
        if !read.is_write && read.value != before.value {
            flaws.add(Flaw::Internal, &[read.txn], || {
                let verb = if before.is_write { "wrote" } else { "read" };
                format!("T1 {verb} {} at key {} and then read {}", before.value, read.key, read.value)
            });
        }
    }
}
