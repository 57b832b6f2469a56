//! Anomalies and their descriptions.

use super::cycles::{Step, has_adjacent};
use super::flaw::Example;
use super::model::Precedence;
use super::ops::MicroOps;
use super::{Dependency, Kind, Txn};
use crate::{History, Operation, Outcome};
use std::fmt;

/// An edge of a cycle.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Edge {
    /// The transaction that must come first, as a position in [`History::operations`].
    pub from: usize,
    /// The one that must follow it.
    pub to: usize,
    /// The kind of dependency.
    pub dependency: Dependency,
    /// A readable explanation of the dependency.
    pub reason: String,
}

/// Something that a model forbids. Its texts call the transactions T1, T2, ... in the order of `operations`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    /// Elle's name. A cycle is `G0`, `G1c`, `G-single`, `G-nonadjacent` or `G2-item`, with `-process` or
    /// `-realtime` where it rests on that order. The others are `garbage-read`, `duplicate-elements`, `G1a`,
    /// `G1b`, `future-read`, `internal`, `incompatible-order` and `lost-update`. `fractured-read` is our own.
    pub name: String,
    /// A one-line description.
    pub summary: String,
    /// The transactions, as positions in [`History::operations`].
    pub operations: Vec<usize>,
    /// The edges of the cycle; empty if the anomaly is not a cycle.
    pub edges: Vec<Edge>,
    /// The transactions as they are displayed.
    shown: Vec<String>,
}

impl Anomaly {
    fn new(history: &History, name: String, summary: String, txns: &[Txn], edges: Vec<Edge>) -> Self {
        let operations: Vec<usize> = txns.iter().map(|txn| *txn as usize).collect();
        let shown = operations.iter().map(|at| show(&history.operations()[*at])).collect();
        Self { name, summary, operations, edges, shown }
    }

    pub(super) fn of_flaw(history: &History, example: Example) -> Self {
        Self::new(history, example.flaw.name().into(), example.text, &example.txns, Vec::new())
    }

    pub(super) fn of_cycle(ops: &MicroOps<'_>, cycle: &[Step]) -> Self {
        let kind = match cycle.iter().filter(|step| step.is_anti()).count() {
            0 if cycle.iter().any(|step| step.cause.dependency == Dependency::WriteRead) => "G1c",
            0 => "G0",
            1 => "G-single",
            _ if has_adjacent(cycle) => "G2-item",
            _ => "G-nonadjacent",
        };
        let order = match cycle.iter().map(|step| step.cause.given).max() {
            Some(Precedence::RealTime) => "-realtime",
            Some(Precedence::Process) => "-process",
            _ => "",
        };
        let edge = |(at, step): (usize, &Step)| Edge {
            from: step.from.node as usize,
            to: step.to.node as usize,
            dependency: step.cause.dependency,
            reason: reason(ops, step, at + 1, (at + 1) % cycle.len() + 1),
        };
        let edges = cycle.iter().enumerate().map(edge).collect();
        let txns: Vec<Txn> = cycle.iter().map(|step| step.from.node).collect();
        let summary = format!("each of {} transactions must precede the next, in a cycle", cycle.len());
        Self::new(ops.history, format!("{kind}{order}"), summary, &txns, edges)
    }

    /// Formats the anomaly like `Display`, but calls `transaction` with each transaction's index in the
    /// history to describe it.
    pub fn describe(&self, transaction: impl Fn(usize) -> String) -> String {
        self.lines(self.operations.iter().map(|at| transaction(*at)))
    }

    fn lines(&self, transactions: impl Iterator<Item = String>) -> String {
        let mut lines = vec![format!("{}: {}", self.name, self.summary)];
        lines.extend((1..).zip(transactions).map(|(number, text)| format!("  T{number} = {text}")));
        for (number, edge) in (1..).zip(&self.edges) {
            let kind = edge.dependency.name();
            let next = number % self.edges.len() + 1;
            lines.push(format!("  T{number} -{kind}-> T{next}: {}", edge.reason));
        }
        lines.join("\n")
    }
}

impl fmt::Display for Anomaly {
    /// The name and the summary, a line for each transaction, and one for each edge.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.lines(self.shown.iter().cloned()))
    }
}

fn show(operation: &Operation) -> String {
    let Operation { process, argument, invoked, .. } = operation;
    let transaction = match &operation.outcome {
        Outcome::Ok(result @ crate::Value::List(_)) => result.to_string(),
        Outcome::Ok(_) => argument.to_string(),
        Outcome::Failed { .. } => format!("{argument} -> fail"),
        Outcome::Unknown => format!("{argument} -> unknown"),
    };
    format!("process {process}, event {invoked}: {transaction}")
}

/// Why the transaction with number `one` precedes the `other`.
fn reason(ops: &MicroOps<'_>, step: &Step, one: usize, other: usize) -> String {
    let dependency = step.cause.dependency;
    match dependency {
        Dependency::Process => return format!("one process ran T{one} and then T{other}"),
        Dependency::RealTime => return format!("T{one} ended before T{other} began"),
        _ => {}
    }
    let from = ops.get(step.from.op);
    let to = ops.get(step.to.op);
    let key = from.key;
    let first = from.value;
    let second = to.value;
    let later = match step.cause.given {
        Precedence::None => "a later version",
        Precedence::Process => "which one process saw or wrote later",
        Precedence::RealTime => "which was seen or written later",
    };
    match (ops.kind, dependency) {
        (Kind::ListAppend, Dependency::WriteWrite) => {
            format!("T{one} appended {first} to key {key} before T{other} appended {second}")
        }
        (Kind::ListAppend, Dependency::WriteRead) => {
            format!("T{one} appended {first} to key {key}, and T{other} read it")
        }
        (Kind::ListAppend, _) => {
            format!("T{one} read {first} at key {key}, without the {second} that T{other} appended")
        }
        (Kind::RwRegister, Dependency::WriteWrite) => {
            format!("T{one} wrote {first} at key {key}, and T{other} wrote {second}, {later}")
        }
        (Kind::RwRegister, Dependency::WriteRead) => {
            format!("T{one} wrote {first} at key {key}, and T{other} read it")
        }
        (Kind::RwRegister, _) if !to.is_write => {
            format!("T{one} read {first} at key {key}, and T{other} read {second}, {later}")
        }
        (Kind::RwRegister, _) if ops.is_unwritten(from) => {
            format!(
                "T{one} read {first} at key {key}, which nobody wrote, and T{other} wrote {second}, {later}"
            )
        }
        (Kind::RwRegister, _) => {
            format!("T{one} read {first} at key {key}, and T{other} wrote {second}, {later}")
        }
    }
}
