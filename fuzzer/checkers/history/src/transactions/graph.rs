//! The dependency graph. Where many transactions precede many others, as in real time, their edges meet in a
//! hub, a node that is no transaction. So the graph grows linearly with the history.

use super::model::Precedence;
use super::parts::PartId;
use super::{Dependency, Txn};
use crate::{History, Outcome};
use rustc_hash::{FxHashMap, FxHashSet};

/// A transaction by its position, or a hub behind those.
pub(super) type Node = u32;

/// One end of an edge.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    pub(super) node: Node,
    /// The micro-operation that is the reason for a dependency on data.
    pub(super) part: PartId,
}

impl End {
    fn whole(node: Node) -> Self {
        Self { node, part: 0 }
    }
}

/// Why one transaction precedes another.
#[derive(Clone, Copy, Debug)]
pub(super) struct Why {
    pub(super) dependency: Dependency,
    /// The order of transactions from which that follows.
    pub(super) given: Precedence,
}

impl From<Dependency> for Why {
    fn from(dependency: Dependency) -> Self {
        let given = match dependency {
            Dependency::Process => Precedence::Process,
            Dependency::RealTime => Precedence::RealTime,
            _ => Precedence::None,
        };
        Self { dependency, given }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Link {
    pub(super) from: End,
    pub(super) to: End,
    /// None out of a hub: the link into it tells.
    pub(super) why: Option<Why>,
}

pub(super) struct Graph {
    pub(super) transactions: u32,
    pub(super) nodes: u32,
    pub(super) links: Vec<Link>,
}

/// Ends in a row, with a hub before each that leads to it and to all behind it.
pub(super) struct Row {
    first_hub: Node,
    ends: Vec<End>,
}

/// How many ends before one that it must leave out [`Graph::link_from`] links singly.
const SINGLY_MAX: usize = 8;

impl Graph {
    /// With the edges of processes and of real time, as far as they are needed.
    pub(super) fn new(history: &History, precedence: Precedence) -> Self {
        let transactions = history.operations().len() as u32;
        let mut graph = Self { transactions, nodes: transactions, links: Vec::new() };
        let possible = || {
            let all = (0..).zip(history.operations());
            all.filter(|(_, operation)| !matches!(operation.outcome, Outcome::Failed { .. }))
        };
        if precedence >= Precedence::Process {
            let mut last: FxHashMap<u64, Txn> = FxHashMap::default();
            for (txn, operation) in possible() {
                if let Some(before) = last.get(&operation.process) {
                    graph.link(End::whole(*before), End::whole(txn), Dependency::Process);
                }
                // One without an answer may take effect after later ones.
                if operation.returned.is_some() {
                    last.insert(operation.process, txn);
                }
            }
        }
        if precedence == Precedence::RealTime {
            let begins: Vec<u64> = possible().map(|(_, operation)| operation.invoked).collect();
            let row = graph.row(possible().map(|(txn, _)| End::whole(txn)).collect());
            for (txn, operation) in possible() {
                let Some(returned) = operation.returned else { continue };
                let start = begins.partition_point(|invoked| *invoked < returned);
                graph.link_from(End::whole(txn), &row, start, &[], Dependency::RealTime.into());
            }
        }
        graph
    }

    /// No transaction depends on itself.
    pub(super) fn link(&mut self, from: End, to: End, why: impl Into<Why>) {
        if from.node != to.node {
            self.links.push(Link { from, to, why: Some(why.into()) });
        }
    }

    fn hub(&mut self) -> End {
        self.nodes += 1;
        End::whole(self.nodes - 1)
    }

    /// Each reader of one version precedes each writer of a later one.
    ///
    /// A reader that is also a writer would reach itself through the hub. The first such is linked singly. With a
    /// second, an update is lost, which all models forbid that look at these links; one link shows that.
    pub(super) fn link_readers(&mut self, readers: &[End], writers: &[End], given: Precedence) {
        let why = Why { dependency: Dependency::ReadWrite, given };
        if readers.len().min(writers.len()) <= 2 {
            for (reader, writer) in readers.iter().flat_map(|it| writers.iter().map(move |to| (it, to))) {
                self.link(*reader, *writer, why);
            }
            return;
        }
        let hub = self.hub();
        self.links.extend(writers.iter().map(|writer| Link { from: hub, to: *writer, why: None }));
        let writing: FxHashSet<Node> = writers.iter().map(|writer| writer.node).collect();
        let mut updater = None;
        for reader in readers {
            if !writing.contains(&reader.node) {
                self.link(*reader, hub, why);
            } else if let Some(updater) = updater {
                self.link(*reader, updater, why);
            } else {
                updater = writers.iter().copied().find(|writer| writer.node == reader.node);
                for writer in writers {
                    self.link(*reader, *writer, why);
                }
            }
        }
    }

    pub(super) fn row(&mut self, ends: Vec<End>) -> Row {
        let first_hub = self.nodes;
        for (at, end) in ends.iter().enumerate() {
            let hub = self.hub();
            self.links.push(Link { from: hub, to: *end, why: None });
            if at > 0 {
                self.links.push(Link { from: End::whole(hub.node - 1), to: hub, why: None });
            }
        }
        Row { first_hub, ends }
    }

    /// Links to the ends of a row from position `start` on, but not to those at `except`.
    pub(super) fn link_from(&mut self, from: End, row: &Row, start: usize, except: &[usize], why: Why) {
        let rest = except.iter().map(|at| at + 1).fold(start, usize::max);
        for at in (start..rest).filter(|at| !except.contains(at)).take(SINGLY_MAX) {
            self.link(from, row.ends[at], why);
        }
        if rest < row.ends.len() {
            self.link(from, End::whole(row.first_hub + rest as u32), why);
        }
    }
}
