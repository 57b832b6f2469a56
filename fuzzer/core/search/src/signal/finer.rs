//! Signals that refine other lenses: the order of their points, all predicates of a node, and the predicates
//! of two nodes.

use super::{Emit, Signal};
use crate::step::shape;
use misrule_models::predicates::Holding;
use misrule_world::{Enabled, NodeId, Report, Run, mix};

/// `cell-order` covers at most this many of the preceding lenses.
const ORDERED_MAX: usize = 4;

/// `cell-order`: pairs of consecutive coverage points at one node. It has one facet for each preceding lens.
#[derive(Clone, Debug, Default)]
pub(super) struct Order {
    /// For each node and lens, the code of its last point of facet 0.
    last: Vec<[Option<u64>; ORDERED_MAX]>,
}

impl Signal for Order {
    fn start(&mut self, enabled: &Enabled, _report: &Report) {
        self.last.clear();
        self.last.resize(enabled.nodes.into(), [None; ORDERED_MAX]);
    }

    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit) {
        let Some(node) = run.enabled().last().node else { return };
        for (lens, last) in (0..emit.0).zip(&mut self.last[usize::from(node)]) {
            let Some(key) = report.keys.iter().find(|key| (key.lens, key.facet) == (lens, 0)) else {
                continue;
            };
            let now = key.code;
            if let Some(before) = last.replace(now).filter(|before| *before != now) {
                emit.key(report, lens, mix(before) ^ now);
            }
        }
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}

/// The node that ran, and its true predicates.
fn stepped(run: &dyn Run) -> Option<(NodeId, Holding)> {
    let node = run.enabled().last().node?;
    Some((node, run.tracker()?.holding(node)?))
}

fn code(holding: Holding) -> u64 {
    mix(mix(holding.role.into()) ^ holding.predicates)
}

/// `all-predicates`: all predicates of the node that ran. A second facet pairs each predicate with the shape
/// of the step.
#[derive(Clone, Debug)]
pub(super) struct AllPredicates;

impl Signal for AllPredicates {
    fn start(&mut self, _enabled: &Enabled, _report: &Report) {}

    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit) {
        let Some((_, holding)) = stepped(run) else { return };
        emit.key(report, 0, code(holding));
        let shape = u64::from(shape(run.enabled().last()));
        for one in holding.each() {
            emit.key(report, 1, code(one) ^ shape);
        }
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(Self)
    }
}

/// `two-nodes`: a predicate that has become true of the node that ran, and one of another node.
#[derive(Clone, Debug, Default)]
pub(super) struct TwoNodes {
    /// The true predicates of each node after its last step.
    before: Vec<Holding>,
}

impl Signal for TwoNodes {
    fn start(&mut self, enabled: &Enabled, _report: &Report) {
        self.before.clear();
        self.before.resize(enabled.nodes.into(), Holding::default());
    }

    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit) {
        let Some(((node, holding), tracker)) = stepped(run).zip(run.tracker()) else { return };
        let before = std::mem::replace(&mut self.before[usize::from(node)], holding);
        if before.includes(holding) {
            return;
        }
        let peers = (0..run.enabled().nodes).filter(|peer| *peer != node);
        for theirs in peers.filter_map(|peer| tracker.holding(peer)).flat_map(Holding::each) {
            for new in holding.each().filter(|one| !before.includes(*one)) {
                emit.key(report, 0, mix(code(theirs)) ^ code(new));
            }
        }
    }

    fn copy(&self) -> Box<dyn Signal> {
        Box::new(self.clone())
    }
}
