//! The archive: the cells that executions have reached, and recipes that reach them.

mod cell;
mod delta;

pub use cell::Cell;
pub(crate) use cell::{Discovery, Exemplar, Reached, Visit};
pub(crate) use delta::ArchiveDelta;

use crate::recipe::{Point, Recipe};
use misrule_world::{FacetId, Key, mix};
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A lens keeps at most this many cells, and only counts further keys. Past a few thousand cells, a lens
/// guides nothing.
const CELLS_MAX: usize = 10_000;

/// Exemplars of a cell. It keeps several, because executions that reach it differ in all that its lens
/// ignores.
const EXEMPLARS: u8 = 4;
/// Only the first this many cells keep several exemplars. Later cells keep one. Every task receives the
/// archive, so it must stay small.
const CELLS_WITH_MANY: usize = 3_000;

/// How new a reported key is to the archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Novelty {
    /// A cell that no execution had reached.
    New(u32),
    /// A known cell, for the first time in this execution.
    Known(u32),
    /// A cell that this execution has reached before.
    Repeated,
    /// A new key that was not kept, because its lens is full.
    LensFull,
}

/// The cells of all lenses. While a task runs it lives in LibAFL's state.
#[derive(Clone, Debug, Default)]
pub struct Archive {
    /// The position of each key in `cells`.
    index: FxHashMap<Key, u32>,
    cells: Vec<Cell>,
    /// The cells of each facet that has any.
    facets: BTreeMap<FacetId, Vec<u32>>,
    /// For each lens, how many cells it has.
    counts: Vec<usize>,
    /// For each lens, how many keys were not kept because it was full.
    beyond: Vec<u64>,
    /// The recipes of the exemplars and their ancestors, by id.
    recipes: FxHashMap<u64, Arc<Recipe>>,
    /// How many executions have begun, and so the number of the current one.
    run: u64,
}

impl Archive {
    /// An archive for this many lenses.
    pub fn new(lenses: usize) -> Self {
        Self { counts: vec![0; lenses], beyond: vec![0; lenses], ..Self::default() }
    }

    /// A new execution begins.
    pub fn start_run(&mut self) {
        self.run += 1;
    }

    /// Counts a key of the execution, which descends from `root`.
    pub fn record_key(&mut self, key: Key, root: u32) -> Novelty {
        let Some(at) = self.find_or_add(key) else { return Novelty::LensFull };
        let cell = &mut self.cells[at as usize];
        if cell.entered == self.run {
            return Novelty::Repeated;
        }
        cell.entered = self.run;
        cell.runs += 1;
        cell.roots |= 1 << (root % u128::BITS);
        if cell.runs == 1 { Novelty::New(at) } else { Novelty::Known(at) }
    }

    /// How many executions have reached a key; `None` if it is new and its lens is full.
    pub(crate) fn runs_of(&self, key: Key) -> Option<u64> {
        let known = self.find(key).map(|at| self.cells[at as usize].runs);
        known.or((self.count(key.lens.into()) < CELLS_MAX).then_some(0))
    }

    /// The cell of a key, unless it is new and its lens is full.
    #[inline]
    fn find_or_add(&mut self, key: Key) -> Option<u32> {
        self.index.get(&key).copied().or_else(|| self.add(key))
    }

    #[cold]
    fn add(&mut self, key: Key) -> Option<u32> {
        let lens = usize::from(key.lens);
        // A lens that the archive was not made for has no room.
        if self.counts.get(lens).is_none_or(|count| *count >= CELLS_MAX) {
            if let Some(beyond) = self.beyond.get_mut(lens) {
                *beyond += 1;
            }
            return None;
        }
        let at = self.cells.len() as u32;
        let slots = if self.cells.len() < CELLS_WITH_MANY { EXEMPLARS } else { 1 };
        self.counts[lens] += 1;
        let known = self.index.insert(key, at);
        debug_assert!(known.is_none(), "each key has one cell");
        self.facets.entry((key.lens, key.facet)).or_default().push(at);
        self.cells.push(Cell { key, slots, ..Cell::default() });
        Some(at)
    }

    /// Whether a cell would take an exemplar with this root and price.
    pub(crate) fn wants(&self, cell: u32, root: u32, price: u32) -> bool {
        self.cells[cell as usize].wants(root, price)
    }

    /// Keeps a recipe as an exemplar of these cells.
    pub(crate) fn keep(&mut self, recipe: Recipe, exemplars: &[(u32, Exemplar)]) {
        debug_assert!(
            exemplars.iter().all(|(_, it)| it.point.recipe == recipe.id),
            "an exemplar's recipe is kept with it"
        );
        self.recipes.insert(recipe.id, Arc::new(recipe));
        for (cell, exemplar) in exemplars {
            self.cells[*cell as usize].offer(*exemplar);
        }
    }

    /// Adds the cost of a branch from a cell's exemplar with this root.
    pub(crate) fn charge(&mut self, cell: u32, root: u32, cost: u32) {
        self.cells[cell as usize].charge(root, cost);
    }

    /// Adds the cost of a branch that was to get beyond a cell.
    pub(crate) fn charge_climb(&mut self, cell: u32, cost: u32) {
        self.cells[cell as usize].climbed += u64::from(cost);
    }

    pub(crate) fn set_discovery(&mut self, cell: u32, discovery: Discovery) {
        self.cells[cell as usize].discovery = discovery;
    }

    /// The position of a key's cell.
    pub(crate) fn find(&self, key: Key) -> Option<u32> {
        self.index.get(&key).copied()
    }

    pub(crate) fn recipe(&self, id: u64) -> Option<&Recipe> {
        self.recipes.get(&id).map(|recipe| &**recipe)
    }

    /// Whether there is anything to return to.
    pub(crate) fn has_recipes(&self) -> bool {
        !self.recipes.is_empty()
    }

    /// The point this many steps earlier, but after the first step. It may lie on an ancestor.
    pub(crate) fn rewound(&self, point: Point, steps: u32) -> Point {
        let depth = point.depth.saturating_sub(steps).max(1);
        let mut recipe = point.recipe;
        // A recipe shares the steps up to its origin with its parent.
        while let Some(parent) = self.recipe(recipe).and_then(Recipe::parent)
            && depth <= parent.depth
        {
            recipe = parent.recipe;
        }
        Point { recipe, depth }
    }

    /// The recipes of the exemplars, each once, in the order of the cells.
    pub(crate) fn kept(&self) -> impl Iterator<Item = &Recipe> {
        let mut seen = FxHashSet::default();
        let ids = self.cells.iter().flat_map(|cell| &cell.exemplars).map(|exemplar| exemplar.point.recipe);
        ids.filter(move |id| seen.insert(*id)).filter_map(|id| self.recipe(id))
    }

    /// The recipes of these cells' exemplars and their ancestors, each once.
    fn lineages(&self, cells: &[Cell]) -> Vec<&Arc<Recipe>> {
        let mut seen = FxHashSet::default();
        let mut recipes = Vec::new();
        for exemplar in cells.iter().flat_map(|cell| &cell.exemplars) {
            let mut next = Some(exemplar.point);
            // If a recipe was seen, its ancestors are in the list already.
            while let Some(point) = next
                && seen.insert(point.recipe)
                && let Some(recipe) = self.recipes.get(&point.recipe)
            {
                recipes.push(recipe);
                next = recipe.parent();
            }
        }
        recipes
    }

    /// All cells, in the order in which they were found.
    pub fn cells(&self) -> &[Cell] {
        &self.cells
    }

    /// The cell at a position of [`cells`](Self::cells).
    pub(crate) fn cell(&self, at: u32) -> &Cell {
        &self.cells[at as usize]
    }

    /// How many lenses the archive was made for.
    pub fn lenses(&self) -> usize {
        self.counts.len()
    }

    /// How many cells a lens has.
    pub fn count(&self, lens: usize) -> usize {
        self.counts.get(lens).copied().unwrap_or(0)
    }

    /// The facets that have cells, in order, and how many.
    pub fn facets(&self) -> impl Iterator<Item = (FacetId, u64)> {
        self.facets.iter().map(|(id, cells)| (*id, cells.len() as u64))
    }

    /// The cells of a facet, as positions in [`cells`](Self::cells).
    pub(crate) fn cells_of(&self, facet: FacetId) -> &[u32] {
        self.facets.get(&facet).map_or(&[], Vec::as_slice)
    }

    /// How many executions have reported their coverage.
    pub fn runs(&self) -> u64 {
        self.run
    }

    /// For each lens, how many keys were not kept because it was full.
    pub fn beyond(&self) -> &[u64] {
        &self.beyond
    }

    /// A hash of all cells and their exemplars, the same for equal archives in every process.
    pub fn digest(&self) -> u64 {
        let mut digest = 0;
        for cell in &self.cells {
            let Key { lens, facet, code } = cell.key;
            let key = mix(u64::from(lens) << 8 | u64::from(facet)) ^ code;
            digest = mix(digest ^ mix(key) ^ mix(cell.runs));
            for exemplar in &cell.exemplars {
                digest = mix(digest ^ exemplar.point.recipe ^ u64::from(exemplar.point.depth));
            }
        }
        digest
    }
}

#[cfg(test)]
mod tests;
