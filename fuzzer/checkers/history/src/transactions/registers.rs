//! What the reads of one register tell. Null precedes all versions, and a version that a transaction read precedes
//! the one that it then wrote. Where a model keeps transactions in order, the versions that they saw follow it.

use super::flaw::{Flaw, Flaws};
use super::graph::{End, Graph, Why};
use super::model::Precedence;
use super::parts::{PartId, Parts};
use super::{Dependency, Txn};
use crate::Value;
use crate::sort::sort_by_number;
use rustc_hash::FxHashMap;

/// A value that a transaction left in the register.
struct Version {
    write: End,
    readers: Vec<End>,
    /// The writes of those that read it first.
    updates: Vec<End>,
    /// The writes of versions that a process saw next.
    seen_next: Vec<End>,
}

#[derive(Default)]
struct Register {
    versions: Vec<Version>,
    /// The position of each transaction's version.
    by_writer: FxHashMap<Txn, usize>,
    null_readers: Vec<End>,
    /// The version that each process saw last.
    last_seen: FxHashMap<u64, usize>,
}

/// Adds the dependencies and the flaws of one key.
pub(super) fn infer(
    parts: &Parts<'_>,
    key: &[PartId],
    order: Precedence,
    graph: &mut Graph,
    flaws: &mut Flaws,
) {
    let mut register = Register::default();
    for (id, part) in key.iter().map(|id| (*id, parts.get(*id))) {
        if part.is_write && !part.is_intermediate {
            register.by_writer.insert(part.txn, register.versions.len());
            let write = End { node: part.txn, part: id };
            register.versions.push(Version { write, readers: vec![], updates: vec![], seen_next: vec![] });
        }
    }
    for own in parts.by_txn(key) {
        check_internal(parts, own, flaws);
        register.follow(parts, own, graph, flaws);
    }
    let writes: Vec<End> = register.versions.iter().map(|version| version.write).collect();
    graph.link_readers(&register.null_readers, &writes, Precedence::None);
    for version in &register.versions {
        version.precedes(&version.updates, Precedence::None, graph);
        if order >= Precedence::Process {
            version.precedes(&version.seen_next, Precedence::Process, graph);
        }
    }
    if order == Precedence::RealTime {
        order_by_time(parts, &register.versions, graph);
    }
}

impl Version {
    fn precedes(&self, later: &[End], given: Precedence, graph: &mut Graph) {
        for write in later {
            graph.link(self.write, *write, Why { dependency: Dependency::WriteWrite, given });
        }
        graph.link_readers(&self.readers, later, given);
    }
}

impl Register {
    /// Notes what one transaction read and wrote.
    fn follow(&mut self, parts: &Parts<'_>, own: &[PartId], graph: &mut Graph, flaws: &mut Flaws) {
        let txn = parts.get(own[0]).txn;
        let written = self.by_writer.get(&txn).copied();
        let mut has_written = false;
        let mut first_read = None;
        for (id, part) in own.iter().map(|id| (*id, parts.get(*id))) {
            let reader = End { node: txn, part: id };
            has_written |= part.is_write;
            if part.is_write || *part.value == Value::Nil {
                self.null_readers.extend((!has_written).then_some(reader));
                continue;
            }
            let Some(write) = parts.source(part, part.value, flaws) else { continue };
            if parts.get(write).txn == txn && write > id {
                let text = || format!("T1 read {} at key {} before it wrote it", part.value, part.key);
                flaws.add(Flaw::Future, &[txn], text);
            }
            if parts.is_installed(part, write, flaws) {
                let at = self.by_writer[&parts.get(write).txn];
                graph.link(self.versions[at].write, reader, Dependency::WriteRead);
                self.versions[at].readers.extend((!has_written).then_some(reader));
                first_read = first_read.or((id == own[0]).then_some(at));
            }
        }
        if let (Some(read), Some(written)) = (first_read, written) {
            let write = self.versions[written].write;
            self.versions[read].updates.push(write);
        }
        let operation = parts.operation(txn);
        if let (Some(before), Some(now)) = (self.last_seen.get(&operation.process), first_read.or(written))
            && *before != now
        {
            let write = self.versions[now].write;
            self.versions[*before].seen_next.push(write);
        }
        if let (Some(last), Some(_)) = (written.or(first_read), operation.returned) {
            self.last_seen.insert(operation.process, last);
        }
    }
}

/// A version precedes another if a transaction that read or wrote it ended before one began that read or wrote the
/// other.
fn order_by_time(parts: &Parts<'_>, versions: &[Version], graph: &mut Graph) {
    let users = |version: &Version| {
        let ends = version.readers.iter().chain([&version.write]);
        let operations = ends.map(|end| parts.operation(end.node));
        operations.fold((u64::MAX, 0), |(ended, began), operation| {
            (ended.min(operation.returned.unwrap_or(u64::MAX)), began.max(operation.invoked))
        })
    };
    let mut sorted: Vec<((u64, u64), &Version)> = versions.iter().map(|it| (users(it), it)).collect();
    sort_by_number(&mut sorted, |((_, began), _)| *began);
    let positions: FxHashMap<Txn, usize> =
        sorted.iter().enumerate().map(|(at, (_, version))| (version.write.node, at)).collect();
    let row = graph.row(sorted.iter().map(|(_, version)| version.write).collect());
    let why = |dependency| Why { dependency, given: Precedence::RealTime };
    for (at, ((ended, _), version)) in sorted.iter().enumerate() {
        let start = sorted.partition_point(|((_, began), _)| began < ended);
        graph.link_from(version.write, &row, start, &[at], why(Dependency::WriteWrite));
        for reader in &version.readers {
            let own = positions.get(&reader.node).copied().unwrap_or(at);
            graph.link_from(*reader, &row, start, &[at, own], why(Dependency::ReadWrite));
        }
    }
}

/// A read gives what the transaction last read or wrote.
fn check_internal(parts: &Parts<'_>, own: &[PartId], flaws: &mut Flaws) {
    for pair in own.windows(2) {
        let before = parts.get(pair[0]);
        let read = parts.get(pair[1]);
        if !read.is_write && read.value != before.value {
            flaws.add(Flaw::Internal, &[read.txn], || {
                let verb = if before.is_write { "wrote" } else { "read" };
                format!("T1 {verb} {} at key {} and then read {}", before.value, read.key, read.value)
            });
        }
    }
}
