//! The dependency graph. Where many transactions precede many others, as in real time, their edges meet in a
//! hub, a node that is no transaction. So the graph grows linearly with the history.

use super::model::Precedence;
use super::ops::MicroOpId;
use super::{Dependency, Txn};
use crate::{History, Outcome};
use rustc_hash::{FxHashMap, FxHashSet};

/// A transaction's position in the history. Hubs are numbered after the transactions.
pub(super) type Node = u32;

/// One end of an edge.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    pub(super) node: Node,
    /// The micro-operation that is the reason for a dependency on data.
    pub(super) op: MicroOpId,
}

impl End {
    fn whole(node: Node) -> Self {
        Self { node, op: 0 }
    }
}

/// Why one transaction precedes another.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cause {
    pub(super) dependency: Dependency,
    /// The ordering assumption on which the dependency rests.
    pub(super) given: Precedence,
}

impl From<Dependency> for Cause {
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
    /// `None` for a link out of a hub. The link into the hub holds the reason.
    pub(super) cause: Option<Cause>,
}

pub(super) struct Graph {
    pub(super) transactions: u32,
    pub(super) nodes: u32,
    pub(super) links: Vec<Link>,
}

/// A sequence of ends with a chain of hubs. Each hub leads to its own end and to all later ones.
pub(super) struct Row {
    first_hub: Node,
    ends: Vec<End>,
}

/// The maximum number of direct links that [`Graph::link_from`] adds for the ends before an excluded one.
const DIRECT_LINKS_MAX: usize = 8;

impl Graph {
    /// A graph with the process and real-time edges that `precedence` requires.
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
                // An unanswered transaction may take effect after its client's later ones.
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

    /// Adds a link, unless it would be a self-loop.
    pub(super) fn link(&mut self, from: End, to: End, cause: impl Into<Cause>) {
        if from.node != to.node {
            self.links.push(Link { from, to, cause: Some(cause.into()) });
        }
    }

    fn hub(&mut self) -> End {
        self.nodes += 1;
        End::whole(self.nodes - 1)
    }

    /// Each reader of one version precedes each writer of a later one.
    ///
    /// A reader that is also a writer would reach itself through the hub, so the first one gets direct links.
    /// A second one means a lost update, which every model that uses these links forbids. One link is enough
    /// to show it.
    pub(super) fn link_readers(&mut self, readers: &[End], writers: &[End], given: Precedence) {
        let cause = Cause { dependency: Dependency::ReadWrite, given };
        if readers.len().min(writers.len()) <= 2 {
            for (reader, writer) in readers.iter().flat_map(|it| writers.iter().map(move |to| (it, to))) {
                self.link(*reader, *writer, cause);
            }
            return;
        }
        let hub = self.hub();
        self.links.extend(writers.iter().map(|writer| Link { from: hub, to: *writer, cause: None }));
        let writing: FxHashSet<Node> = writers.iter().map(|writer| writer.node).collect();
        let mut updater = None;
        for reader in readers {
            if !writing.contains(&reader.node) {
                self.link(*reader, hub, cause);
            } else if let Some(updater) = updater {
                self.link(*reader, updater, cause);
            } else {
                updater = writers.iter().copied().find(|writer| writer.node == reader.node);
                for writer in writers {
                    self.link(*reader, *writer, cause);
                }
            }
        }
    }

    pub(super) fn row(&mut self, ends: Vec<End>) -> Row {
        let first_hub = self.nodes;
        for (at, end) in ends.iter().enumerate() {
            let hub = self.hub();
            self.links.push(Link { from: hub, to: *end, cause: None });
            if at > 0 {
                self.links.push(Link { from: End::whole(hub.node - 1), to: hub, cause: None });
            }
        }
        Row { first_hub, ends }
    }

    /// Links to the ends of a row from position `start` on, but not to those at `except`.
    pub(super) fn link_from(&mut self, from: End, row: &Row, start: usize, except: &[usize], cause: Cause) {
        let rest = except.iter().map(|at| at + 1).fold(start, usize::max);
        for at in (start..rest).filter(|at| !except.contains(at)).take(DIRECT_LINKS_MAX) {
            self.link(from, row.ends[at], cause);
        }
        if rest < row.ends.len() {
            self.link(from, End::whole(row.first_hub + rest as u32), cause);
        }
    }
}
