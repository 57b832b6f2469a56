//! Infers dependencies from the reads of one list. The longest read gives the order of the appends, and all
//! other reads must be its prefixes.

use super::Dependency;
use super::flaw::{Flaw, Flaws};
use super::graph::{End, Graph};
use super::model::Precedence;
use super::ops::{MicroOp, MicroOpId, MicroOps};
use crate::Value;
use rustc_hash::FxHashMap;

/// The appends that one read shows.
#[derive(Default)]
struct Order {
    /// None for an element that no transaction can have committed.
    appends: Vec<Option<MicroOpId>>,
    positions: FxHashMap<MicroOpId, usize>,
}

impl Order {
    fn of<'a>(ops: &MicroOps<'a>, read: MicroOp<'a>, flaws: &mut Flaws) -> Self {
        let mut order = Self::default();
        for (at, element) in read.list().iter().enumerate() {
            let mut append = ops.source(read, element, flaws);
            if append.is_some_and(|append| *order.positions.entry(append).or_insert(at) != at) {
                let text =
                    || format!("T1 read {element} twice at key {}, where it was appended once", read.key);
                flaws.add(Flaw::Duplicate, &[read.txn], text);
                append = None;
            }
            order.appends.push(append);
        }
        order
    }
}

/// Adds the dependencies and the flaws of one key.
pub(super) fn infer(ops: &MicroOps<'_>, key: &[MicroOpId], graph: &mut Graph, flaws: &mut Flaws) {
    let end = |op: MicroOpId| End { node: ops.get(op).txn, op };
    let reads = || key.iter().map(|id| (*id, ops.get(*id))).filter(|(_, op)| !op.is_write);
    let Some((_, longest)) = reads().rev().max_by_key(|(_, read)| read.list().len()) else { return };
    let order = Order::of(ops, longest, flaws);
    for own in ops.by_txn(key) {
        check_internal(ops, own, flaws);
        check_own_appends(ops, own, (longest, &order), flaws);
    }
    let mut is_one_order = true;
    let mut up_to_date = Vec::new();
    for (id, read) in reads() {
        let length = read.list().len();
        let is_prefix = longest.list().starts_with(read.list());
        let last = if is_prefix {
            order.appends[..length].last().copied()
        } else {
            is_one_order = false;
            flaws.add(Flaw::Incompatible, &[read.txn, longest.txn], || {
                let one = read.value;
                let other = longest.value;
                let key = read.key;
                let second = if read.txn == longest.txn { "T1" } else { "T2" };
                format!("T1 read {one} and {second} read {other} at key {key}; neither begins with the other")
            });
            Order::of(ops, read, flaws).appends.pop()
        };
        match last {
            Some(Some(last)) if ops.is_installed(read, last, flaws) => {
                graph.link(end(last), end(id), Dependency::WriteRead);
            }
            Some(_) => continue,
            None => {}
        }
        match order.appends.get(length) {
            Some(Some(next)) if is_prefix => graph.link(end(id), end(*next), Dependency::ReadWrite),
            None if is_prefix => up_to_date.push(end(id)),
            _ => {}
        }
    }
    let seen: Vec<End> = order.appends.iter().flatten().copied().map(end).collect();
    for pair in seen.windows(2) {
        graph.link(pair[0], pair[1], Dependency::WriteWrite);
    }
    if is_one_order {
        // An append that no read observed came after all observed ones, if it happened at all.
        let is_unseen = |id: &MicroOpId| ops.get(*id).is_write && !order.positions.contains_key(id);
        let unseen: Vec<End> = key.iter().copied().filter(is_unseen).map(end).collect();
        if let Some(last) = seen.last() {
            for append in &unseen {
                graph.link(*last, *append, Dependency::WriteWrite);
            }
        }
        graph.link_readers(&up_to_date, &unseen, Precedence::None);
    }
}

/// Checks that a read returns the transaction's previous read, if any, followed by its appends since then.
fn check_internal(ops: &MicroOps<'_>, own: &[MicroOpId], flaws: &mut Flaws) {
    let (mut before, mut appended): (Option<&[Value]>, Vec<&Value>) = (None, Vec::new());
    for op in own.iter().map(|id| ops.get(*id)) {
        if op.is_write {
            appended.push(op.value);
            continue;
        }
        let (head, tail) = op.list().split_at(op.list().len().saturating_sub(appended.len()));
        if !tail.iter().eq(appended.iter().copied()) || before.is_some_and(|before| before != head) {
            flaws.add(Flaw::Internal, &[op.txn], || {
                let known = before.into_iter().flatten().chain(appended.iter().copied());
                let known = Value::List(known.cloned().collect());
                let verb = if before.is_some() { "be" } else { "end with" };
                format!("T1 read {} at key {}; by its own steps it must {verb} {known}", op.value, op.key)
            });
        }
        before = Some(op.list());
        appended.clear();
    }
}

/// Checks that a transaction's appends appear in program order, and that it reads none before making it.
fn check_own_appends(
    ops: &MicroOps<'_>,
    own: &[MicroOpId],
    (longest, order): (MicroOp<'_>, &Order),
    flaws: &mut Flaws,
) {
    let (mut seen, mut previous): (&[Value], Option<(&Value, usize)>) = (&[], None);
    for (id, op) in own.iter().map(|id| (id, ops.get(*id))) {
        let key = op.key;
        let element = op.value;
        if !op.is_write {
            seen = if op.list().len() > seen.len() { op.list() } else { seen };
            continue;
        }
        let at = order.positions.get(id).copied().unwrap_or(usize::MAX);
        if seen.get(at) == Some(element) {
            flaws.add(Flaw::Future, &[op.txn], || {
                format!("T1 read {element} at key {key} before it appended it")
            });
        }
        if let Some((first, _)) = previous.replace((element, at)).filter(|(_, first)| *first > at) {
            flaws.add(Flaw::Incompatible, &[op.txn, longest.txn], || {
                let reader = if op.txn == longest.txn { "T1" } else { "T2" };
                format!(
                    "T1 appended {first} and then {element} to key {key}, but {reader} read {}",
                    longest.value
                )
            });
        }
    }
}
