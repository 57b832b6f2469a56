//! The state graph, with the facts of each step in place of the states.

use super::Letter;
use rustc_hash::FxHashMap;

#[derive(Clone, Copy)]
pub(crate) struct Edge {
    pub to: u32,
    /// Which successor it is, from 1; 0 for the stuttering step.
    pub successor: u32,
    /// An index of [`Graph::letters`].
    pub(super) letter: u32,
}

/// States are numbered as they were found. One whose successors were not computed has no edge, and so lies on
/// no cycle.
#[derive(Default)]
pub(crate) struct Graph {
    /// For each state, where its edges end.
    ends: Vec<usize>,
    edges: Vec<Edge>,
    pub(super) letters: Vec<Letter>,
    numbers: FxHashMap<Letter, u32>,
}

impl Graph {
    /// Adds the edges of the next state. `letters` starts with the stuttering step. For each further letter,
    /// `successors` has the destination and the successor number.
    pub(crate) fn add(&mut self, successors: &[(u32, u32)], letters: Vec<Letter>) {
        assert_eq!(successors.len() + 1, letters.len(), "each step has a letter");
        let stuttering = (self.ends.len() as u32, 0);
        let mut edges = Vec::with_capacity(letters.len());
        for (&(to, successor), letter) in std::iter::once(&stuttering).chain(successors).zip(letters) {
            let letter = *self.numbers.entry(letter).or_insert_with_key(|letter| {
                self.letters.push(letter.clone());
                self.letters.len() as u32 - 1
            });
            edges.push(Edge { to, successor, letter });
        }
        edges.sort_unstable_by_key(|edge| (edge.to, edge.letter, edge.successor));
        edges.dedup_by_key(|edge| (edge.to, edge.letter));
        edges.sort_unstable_by_key(|edge| edge.successor);
        self.edges.extend(edges);
        self.ends.push(self.edges.len());
    }

    pub(super) fn edges(&self, state: u32) -> &[Edge] {
        let state = state as usize;
        let Some(end) = self.ends.get(state) else { return &[] };
        &self.edges[state.checked_sub(1).map_or(0, |before| self.ends[before])..*end]
    }
}
