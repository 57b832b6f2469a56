//! Finds a behavior that satisfies a case: a path to a cycle, in the product of the state graph and the
//! case's automaton.

use super::automaton::{Automaton, Eventualities};
use super::graph::Edge;
use super::liveness::Case;
use super::{Graph, Liveness, Part};
use crate::error::{ErrorKind, Fallible};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use rustc_hash::FxHashMap;
use std::collections::VecDeque;
use std::collections::hash_map::Entry;

/// The number of product nodes between calls to `may_continue`.
const POLL_EVERY: usize = 1 << 16;

/// A behavior that ends in a cycle.
pub(crate) struct Lasso {
    /// An initial state.
    pub start: u32,
    /// The edges from `start`, without stuttering steps.
    pub edges: Vec<Edge>,
    /// How many of them lead to the cycle. If all do, the behavior stutters forever.
    pub prefix: usize,
}

#[derive(Clone, Copy)]
struct Arrow {
    from: u32,
    to: u32,
    edge: Edge,
    postponed: Eventualities,
}

/// The product of the state graph and the automaton. Its nodes are numbered breadth first.
struct Product<'a> {
    liveness: &'a Liveness,
    graph: &'a Graph,
    case: &'a Case,
    /// In the order of `from`.
    arrows: Vec<Arrow>,
    /// For each node but the initial ones, the arrow that first led to it.
    origins: Vec<Option<u32>>,
}

impl Liveness {
    /// Whether it is certain that no behavior of the graph is fair. Every liveness property then holds.
    pub(crate) fn is_vacuous(
        &self,
        graph: &Graph,
        initial: u32,
        may_continue: &mut dyn FnMut() -> bool,
    ) -> bool {
        let is_empty = |case| {
            Product::new(self, graph, case, initial, may_continue)
                .is_ok_and(|product| product.fair_component().is_none())
        };
        !self.fair.is_empty() && self.fair.iter().all(is_empty)
    }

    /// A fair behavior that breaks a property, with its name. A case that is given up is added to
    /// `unchecked`.
    pub(crate) fn violation(
        &mut self,
        graph: &Graph,
        initial: u32,
        may_continue: &mut dyn FnMut() -> bool,
    ) -> Option<Part<Lasso>> {
        for Part { name, formula } in std::mem::take(&mut self.cases) {
            match Product::new(self, graph, &formula, initial, may_continue).map(|product| product.lasso()) {
                Ok(Some(formula)) => return Some(Part { name, formula }),
                Ok(None) => {}
                Err(formula) => self.unchecked.push(Part { name, formula }),
            }
        }
        None
    }
}

impl<'a> Product<'a> {
    fn new(
        liveness: &'a Liveness,
        graph: &'a Graph,
        case: &'a Case,
        initial: u32,
        may_continue: &mut dyn FnMut() -> bool,
    ) -> Fallible<Self> {
        let mut automaton = Automaton::new(liveness, &graph.letters, &case.rest);
        let mut nodes: Vec<(u32, u32)> = (0..initial).map(|state| (state, 0)).collect();
        let mut numbers: FxHashMap<_, _> = nodes.iter().copied().zip(0..).collect();
        let mut origins = vec![None; nodes.len()];
        let mut arrows = Vec::new();
        let mut from = 0;
        while let Some(&(state, obligations)) = nodes.get(from) {
            if arrows.len() > i32::MAX as usize || from % POLL_EVERY == 0 && !may_continue() {
                return Err(ErrorKind::Limit.at(liveness.at, "the search for a cycle was stopped"));
            }
            for &edge in graph.edges(state) {
                for step in automaton.moves(obligations, edge.letter)?.iter() {
                    let to = *numbers.entry((edge.to, step.to)).or_insert_with_key(|node| {
                        nodes.push(*node);
                        origins.push(Some(arrows.len() as u32));
                        nodes.len() as u32 - 1
                    });
                    arrows.push(Arrow { from: from as u32, to, edge, postponed: step.postponed });
                }
            }
            from += 1;
        }
        Ok(Self { liveness, graph, case, arrows, origins })
    }

    fn arrow(&self, index: u32) -> &Arrow {
        &self.arrows[index as usize]
    }

    fn satisfies(&self, index: u32, term: Option<usize>) -> bool {
        term.is_some_and(|term| {
            self.liveness.holds(term, &self.graph.letters[self.arrow(index).edge.letter as usize])
        })
    }

    /// The eventualities that all of these arrows postpone.
    fn unfulfilled(&self, arrows: &[u32]) -> Eventualities {
        arrows.iter().fold(Eventualities::MAX, |all, index| all & self.arrow(*index).postponed)
    }

    /// The indexes of the Streett pairs that a cycle through all these arrows violates.
    fn violated_pairs(&self, arrows: &[u32]) -> impl Iterator<Item = usize> {
        (0..self.case.pairs.len()).filter(move |place| {
            let pair = self.case.pairs[*place];
            !arrows.iter().any(|index| self.satisfies(*index, pair.recurrent))
                && !arrows.iter().all(|index| self.satisfies(*index, pair.persistent))
        })
    }

    /// Groups the arrows by strongly connected component, and drops those between components.
    fn components(&self, mut arrows: Vec<u32>) -> Vec<Vec<u32>> {
        let mut graph = DiGraph::<(), ()>::default();
        let mut nodes = FxHashMap::<u32, NodeIndex>::default();
        for arrow in arrows.iter().map(|index| self.arrow(*index)) {
            let [from, to] =
                [arrow.from, arrow.to].map(|node| *nodes.entry(node).or_insert_with(|| graph.add_node(())));
            if from != to {
                graph.add_edge(from, to, ());
            }
        }
        let mut components = vec![0_u32; nodes.len()];
        // Unlike `tarjan_scc`, it does not recurse.
        for (members, number) in kosaraju_scc(&graph).into_iter().zip(0..) {
            for member in members {
                components[member.index()] = number;
            }
        }
        let component = |node: u32| components[nodes[&node].index()];
        arrows.retain(|index| component(self.arrow(*index).from) == component(self.arrow(*index).to));
        arrows.sort_by_cached_key(|index| component(self.arrow(*index).from));
        let together = |a: &u32, b: &u32| component(self.arrow(*a).from) == component(self.arrow(*b).from);
        arrows.chunk_by(together).map(<[_]>::to_vec).collect()
    }

    /// The accepting component nearest to an initial state. A component is accepting if a cycle through all
    /// its arrows satisfies the case.
    fn fair_component(&self) -> Option<Vec<u32>> {
        let mut nearest: Option<Vec<u32>> = None;
        let mut open = self.components((0..self.arrows.len() as u32).collect());
        while let Some(mut arrows) = open.pop() {
            if self.unfulfilled(&arrows) != 0
                || nearest.as_ref().is_some_and(|nearest| nearest[0] < arrows[0])
            {
                continue;
            }
            // No arrow here satisfies a violated pair's `recurrent` term, so a cycle may use only arrows that
            // satisfy its `persistent` term.
            let Some(pair) = self.violated_pairs(&arrows).next() else {
                nearest = Some(arrows);
                continue;
            };
            arrows.retain(|index| self.satisfies(*index, self.case.pairs[pair].persistent));
            if !arrows.is_empty() {
                open.extend(self.components(arrows));
            }
        }
        nearest
    }

    /// A shortest path within a component that ends with a `wanted` arrow.
    fn path(&self, component: &[u32], start: u32, wanted: impl Fn(u32) -> bool) -> Vec<u32> {
        let mut origins = FxHashMap::from_iter([(start, None)]);
        let mut queue = VecDeque::from([start]);
        while let Some(node) = queue.pop_front() {
            let first = component.partition_point(|index| self.arrow(*index).from < node);
            for &index in component[first..].iter().take_while(|index| self.arrow(**index).from == node) {
                if wanted(index) {
                    let before = |index: &u32| origins[&self.arrow(*index).from];
                    let mut path: Vec<u32> = std::iter::successors(Some(index), before).collect();
                    path.reverse();
                    return path;
                }
                if let Entry::Vacant(origin) = origins.entry(self.arrow(index).to) {
                    origin.insert(Some(index));
                    queue.push_back(self.arrow(index).to);
                }
            }
        }
        unreachable!("the component is connected, and has what its cycles lack")
    }

    /// Builds an accepting cycle. Starts with a shortest cycle, and adds a detour for each unmet condition.
    fn cycle(&self, component: &[u32], start: u32) -> Vec<u32> {
        let mut walk: Vec<u32> = Vec::new();
        loop {
            let end = walk.last().map_or(start, |index| self.arrow(*index).to);
            let mut cycle = walk.clone();
            if walk.is_empty() || end != start {
                cycle.extend(self.path(component, end, |index| self.arrow(index).to == start));
            }
            let unfulfilled = self.unfulfilled(&cycle);
            let violated_pairs = self.violated_pairs(&cycle).next();
            walk.extend(match violated_pairs {
                Some(pair) => {
                    self.path(component, end, |index| self.satisfies(index, self.case.pairs[pair].recurrent))
                }
                None if unfulfilled != 0 => {
                    self.path(component, end, |index| unfulfilled & !self.arrow(index).postponed != 0)
                }
                None => return cycle,
            });
        }
    }

    fn lasso(&self) -> Option<Lasso> {
        let component = self.fair_component()?;
        let entry = self.arrow(component[0]).from;
        let before = |index: &u32| self.origins[self.arrow(*index).from as usize];
        let mut prefix: Vec<u32> = std::iter::successors(self.origins[entry as usize], before).collect();
        prefix.reverse();
        let moving = |arrows: &[u32]| -> Vec<Edge> {
            arrows.iter().map(|index| self.arrow(*index).edge).filter(|edge| edge.successor > 0).collect()
        };
        let mut edges = moving(&prefix);
        let length = edges.len();
        edges.extend(moving(&self.cycle(&component, entry)));
        // An initial node has the number of its state.
        Some(Lasso {
            start: prefix.first().map_or(entry, |index| self.arrow(*index).from),
            edges,
            prefix: length,
        })
    }
}
