//! Finds a short cycle that a model forbids.
//!
//! Each kind of cycle has a view of the graph in which all cycles are of that kind, so strongly connected
//! components find one in linear time. If anti-dependencies must not be adjacent, the view has two copies of
//! each node: one reached by an anti-dependency, and one reached by any other edge.

use super::graph::{Cause, End, Graph, Link};
use super::model::{Level, Precedence};
use super::{Dependency, Meter, Model};
use crate::sort::sort_by_number;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, EdgeReference, NodeIndex};
use petgraph::visit::EdgeRef;
use rustc_hash::FxHashMap;
use std::collections::VecDeque;

/// An edge from one transaction to another.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub(super) from: End,
    pub(super) to: End,
    pub(super) cause: Cause,
}

impl Step {
    pub(super) fn is_anti(&self) -> bool {
        self.cause.dependency == Dependency::ReadWrite
    }
}

/// Whether one anti-dependency of a cycle follows another.
pub(super) fn has_adjacent(cycle: &[Step]) -> bool {
    cycle.iter().zip(cycle.iter().cycle().skip(1)).any(|(step, next)| step.is_anti() && next.is_anti())
}

/// The maximum number of start transactions for a search that only improves the report.
const STARTS_MAX: usize = 16;

/// A cycle of the most severe kind that the model forbids. Returns `None` if there is none or the budget runs
/// out.
pub(super) fn find(graph: &Graph, model: Model, meter: &mut Meter<'_>) -> Option<Vec<Step>> {
    if !meter.spend(graph.transactions as usize) {
        return None;
    }
    let view = View::new(graph, &graph.links, model.level, model.precedence);
    let found = view.cycle(usize::MAX, meter)?;
    // The model also forbids any more severe cycle, so such a cycle uses only links on this view's cycles.
    let links = view.links_on_cycles();
    drop(view);
    for precedence in [Precedence::None, Precedence::Process, Precedence::RealTime] {
        for level in [Level::Writes, Level::Flow, Level::Single, Level::Nonadjacent, Level::All] {
            if (level, precedence) == (model.level, model.precedence) || !meter.spend(links.len()) {
                return Some(found);
            }
            if level <= model.level
                && let Some(cycle) = View::new(graph, &links, level, precedence).cycle(STARTS_MAX, meter)
            {
                return Some(cycle);
            }
        }
    }
    Some(found)
}

/// The links that cycles of one kind may have.
struct View<'a> {
    links: &'a [Link],
    level: Level,
    /// Edges carry their position in `links`.
    graph: DiGraph<(), u32>,
    /// The number of copies of each node.
    copies: usize,
    transactions: usize,
    /// The components that have a cycle, smallest first.
    components: Vec<Vec<NodeIndex>>,
    /// For each node its position in `components`.
    component: Vec<Option<u32>>,
}

fn admits(level: Level, precedence: Precedence, cause: Cause) -> bool {
    let least = match cause.dependency {
        // The order of observers implies the order of versions only at levels that forbid stale reads.
        Dependency::WriteWrite if cause.given != Precedence::None => Level::Single,
        Dependency::ReadWrite => Level::Single,
        Dependency::WriteRead => Level::Flow,
        Dependency::WriteWrite | Dependency::Process | Dependency::RealTime => Level::Writes,
    };
    level >= least && precedence >= cause.given
}

impl<'a> View<'a> {
    fn new(whole: &Graph, links: &'a [Link], level: Level, precedence: Precedence) -> Self {
        let copies = if matches!(level, Level::Single | Level::Nonadjacent) { 2 } else { 1 };
        let nodes = whole.nodes as usize * copies;
        let mut graph = DiGraph::with_capacity(nodes, links.len() * copies);
        for _ in 0..nodes {
            graph.add_node(());
        }
        for (at, link) in (0..).zip(links) {
            let pairs: &[(usize, usize)] = match link.cause {
                Some(cause) if !admits(level, precedence, cause) => &[],
                _ if copies == 1 => &[(0, 0)],
                Some(cause) if cause.dependency == Dependency::ReadWrite => &[(0, 1)],
                Some(_) => &[(0, 0), (1, 0)],
                None => &[(0, 0), (1, 1)],
            };
            let node = |end: End, copy: usize| NodeIndex::new(end.node as usize * copies + copy);
            for (from, to) in pairs {
                graph.add_edge(node(link.from, *from), node(link.to, *to), at);
            }
        }
        // Unlike petgraph's Tarjan, this does not recurse.
        let mut components = kosaraju_scc(&graph);
        components.retain(|nodes| nodes.len() > 1);
        for nodes in &mut components {
            sort_by_number(nodes, |node| node.index() as u64);
        }
        // By size, and then by the first node.
        sort_by_number(&mut components, |nodes| nodes[0].index() as u64);
        sort_by_number(&mut components, |nodes| nodes.len() as u64);
        let mut component = vec![None; nodes];
        for (at, nodes) in (0..).zip(&components) {
            for node in nodes {
                component[node.index()] = Some(at);
            }
        }
        Self { links, level, graph, copies, transactions: whole.transactions as usize, components, component }
    }

    fn is_on_cycle(&self, edge: EdgeReference<'_, u32>) -> bool {
        let component = self.component[edge.source().index()];
        component.is_some() && component == self.component[edge.target().index()]
    }

    fn links_on_cycles(&self) -> Vec<Link> {
        let edges = self.graph.edge_references().filter(|edge| self.is_on_cycle(*edge));
        let mut positions: Vec<u32> = edges.map(|edge| *edge.weight()).collect();
        positions.dedup();
        positions.into_iter().map(|at| self.links[at as usize]).collect()
    }

    fn is_transaction(&self, node: NodeIndex) -> bool {
        node.index() / self.copies < self.transactions
    }

    /// Finds a short cycle. Only the search for a single anti-dependency can fail from one start and need
    /// another.
    fn cycle(&self, starts: usize, meter: &mut Meter<'_>) -> Option<Vec<Step>> {
        let nodes = self.components.iter().flatten().copied().filter(|node| self.is_transaction(*node));
        let mut best = None;
        for start in nodes.filter(|node| self.first_edges(*node).next().is_some()).take(starts) {
            best = self.shortest(start, meter);
            if best.is_some() || meter.is_over {
                break;
            }
        }
        let mut best = best?;
        for start in best.iter().map(|(node, _)| *node).take(STARTS_MAX).collect::<Vec<_>>() {
            if best.len() > 2 && !meter.is_over {
                best = self.shortest(start, meter).filter(|cycle| cycle.len() < best.len()).unwrap_or(best);
            }
        }
        Some(simple(best.into_iter().map(|(_, step)| step).collect()))
    }

    fn first_edges(&self, node: NodeIndex) -> impl Iterator<Item = EdgeReference<'_, u32>> {
        self.edges(node, true)
    }

    /// The edges that can continue a cycle. A cycle with a single anti-dependency must begin with that edge.
    fn edges(&self, node: NodeIndex, is_first: bool) -> impl Iterator<Item = EdgeReference<'_, u32>> {
        self.graph.edges(node).filter(move |edge| {
            let cause = self.links[*edge.weight() as usize].cause;
            let is_anti = cause.is_some_and(|cause| cause.dependency == Dependency::ReadWrite);
            self.is_on_cycle(*edge) && (self.level != Level::Single || is_anti == is_first)
        })
    }

    /// The cycle through `start` with the fewest transactions, each with its step to the next.
    fn shortest(&self, start: NodeIndex, meter: &mut Meter<'_>) -> Option<Vec<(NodeIndex, Step)>> {
        let mut reached_by = FxHashMap::default();
        let mut queue: VecDeque<_> = self.first_edges(start).collect();
        while !reached_by.contains_key(&start) {
            let edge = queue.pop_front()?;
            meter.spend(1);
            if reached_by.contains_key(&edge.target()) {
                continue;
            }
            reached_by.insert(edge.target(), edge);
            for next in self.edges(edge.target(), false) {
                // An edge out of a hub adds no length, because it completes the step into the hub.
                if self.is_transaction(next.source()) {
                    queue.push_back(next);
                } else {
                    queue.push_front(next);
                }
            }
        }
        let mut cycle = Vec::new();
        let mut at = start;
        let mut to = None;
        while cycle.is_empty() || at != start {
            let edge = reached_by[&at];
            let link = self.links[*edge.weight() as usize];
            let end = to.take().unwrap_or(link.to);
            match link.cause {
                Some(cause) => cycle.push((edge.source(), Step { from: link.from, to: end, cause })),
                None => to = Some(end),
            }
            at = edge.source();
        }
        cycle.reverse();
        Some(cycle)
    }
}

/// Reduces a closed walk to a simple cycle that starts at its earliest transaction. A walk through both
/// copies of a transaction splits there into two cycles, one of which has no adjacent anti-dependencies.
fn simple(mut walk: Vec<Step>) -> Vec<Step> {
    loop {
        let mut seen = FxHashMap::default();
        let twice = (0..walk.len()).find_map(|at| Some((seen.insert(walk[at].from.node, at)?, at)));
        let Some((first, second)) = twice else { break };
        let inner: Vec<Step> = walk.drain(first..second).collect();
        if !has_adjacent(&inner) {
            walk = inner;
        }
    }
    let earliest = (0..walk.len()).min_by_key(|at| walk[*at].from.node).unwrap_or(0);
    walk.rotate_left(earliest);
    walk
}
