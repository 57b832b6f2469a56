//! The archive: what has been seen, and the shortest known path to it.

use crate::path::{Path, Shared, packed};
use misrule_world::{FacetId, Key, Rng, Snapshot, mix};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Cells of one lens beyond which new keys are counted but no longer kept: past a few thousand cells a lens
/// guides nothing.
pub(crate) const CELLS_MAX: usize = 10_000;

/// Snapshots held at once. Where more come, those of cells often visited are given up.
pub(crate) const SNAPSHOTS_MAX: usize = 4_096;

/// One key in the archive.
#[derive(Clone, Debug, Default)]
pub struct Cell {
    /// Lens, facet and code of the key.
    pub key: (u8, u8, u64),
    /// The shortest path known, or `None` for a cell that only failing runs have seen.
    pub path: Option<Path>,
    /// How often runs entered it.
    pub visits: u64,
    /// The state at the end of the path, where it was saved and is still held.
    pub snapshot: Option<Snapshot>,
    /// The kept schedule that the path belongs to.
    owner: usize,
    /// The last run that claimed a new or shorter path to it.
    claimed: u64,
    /// The last run that entered it.
    entered: u64,
    /// How many runs entered it.
    runs: u64,
}

impl Cell {
    /// How many choices lead to it.
    pub fn depth(&self) -> u32 {
        self.path.as_ref().map_or(u32::MAX, Path::len)
    }

    /// How many runs entered it; a run that enters it several times counts once.
    pub fn runs(&self) -> u64 {
        self.runs
    }
}

/// What executions have added to an archive, or all that an archive holds; for other processes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Learned {
    cells: Vec<Entered>,
    /// For each of these cells the path to it, where that is new.
    #[serde(with = "packed")]
    paths: Vec<Option<Path>>,
    runs: u64,
    beyond: Vec<u64>,
}

/// A cell that was entered.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Entered {
    key: (u8, u8, u64),
    visits: u64,
    runs: u64,
    owner: usize,
}

impl From<Archive> for Learned {
    fn from(archive: Archive) -> Self {
        archive.learned_since(&Archive::new(archive.lenses()))
    }
}

impl From<Learned> for Archive {
    fn from(learned: Learned) -> Self {
        let mut archive = Self::new(learned.beyond.len());
        archive.learn(&learned);
        archive
    }
}

/// What a run met when it made a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Met {
    /// A key that nobody had seen.
    New(u32),
    /// A known cell, by a clearly shorter path.
    Shorter(u32),
    /// A known cell.
    Known,
    /// A key beyond the limit of its lens.
    Beyond,
}

/// All cells, one archive for each lens. While a task runs it lives in LibAFL's state.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Learned", into = "Learned")]
pub struct Archive {
    index: FxHashMap<(u8, u8, u64), u32>,
    cells: Vec<Cell>,
    /// For each lens, the cells that have a path.
    reachable: Vec<Vec<u32>>,
    /// For each lens, how many cells it has.
    counts: Vec<usize>,
    /// For each facet that has any, how many cells it has.
    facets: BTreeMap<FacetId, u64>,
    /// For each kept schedule, how many cells it owns.
    owned: FxHashMap<usize, u32>,
    /// The number of the next kept schedule that comes from elsewhere.
    owners: usize,
    run: u64,
    /// The cells that hold a snapshot.
    held: Vec<u32>,
    /// For each lens, how many keys were not kept because it was full.
    beyond: Vec<u64>,
}

impl Archive {
    /// An archive for so many lenses.
    pub fn new(lenses: usize) -> Self {
        Self {
            reachable: vec![Vec::new(); lenses],
            counts: vec![0; lenses],
            beyond: vec![0; lenses],
            ..Self::default()
        }
    }

    /// A new run begins.
    pub fn start_run(&mut self) {
        self.run += 1;
    }

    /// Counts an entry into the cell of `key` at `depth` and says what it is.
    pub fn meet(&mut self, key: Key, depth: u32) -> Met {
        let id = (key.lens, key.facet, key.code);
        if let Some(at) = self.index.get(&id) {
            let cell = &mut self.cells[*at as usize];
            cell.visits += 1;
            if cell.entered != self.run {
                cell.entered = self.run;
                cell.runs += 1;
            }
            let shorter = match &cell.path {
                Some(path) => depth.saturating_add(depth / 8 + 2) < path.len(),
                None => true,
            };
            if shorter && cell.claimed != self.run {
                cell.claimed = self.run;
                return Met::Shorter(*at);
            }
            return Met::Known;
        }
        let Some(at) = self.enter(key) else { return Met::Beyond };
        let cell = &mut self.cells[at as usize];
        (cell.visits, cell.runs, cell.claimed, cell.entered) = (1, 1, self.run, self.run);
        Met::New(at)
    }

    /// A new cell that nobody has counted yet, unless its lens is full.
    fn enter(&mut self, key: Key) -> Option<u32> {
        let (id, lens) = ((key.lens, key.facet, key.code), usize::from(key.lens));
        // A lens that the archive was not made for has no room.
        if self.counts.get(lens).is_none_or(|count| *count >= CELLS_MAX) {
            self.beyond.get_mut(lens).into_iter().for_each(|beyond| *beyond += 1);
            return None;
        }
        let at = self.cells.len() as u32;
        self.counts[lens] += 1;
        self.index.insert(id, at);
        *self.facets.entry((key.lens, key.facet)).or_default() += 1;
        self.cells.push(Cell { key: id, ..Cell::default() });
        Some(at)
    }

    /// Gives a cell its path, which belongs to the kept schedule `owner`. Returns the schedule
    /// that owned it before, if that owns no cell any more.
    pub fn settle(&mut self, cell: u32, path: Path, owner: usize) -> Option<usize> {
        self.hold(cell, None);
        let cell_at = &mut self.cells[cell as usize];
        *self.owned.entry(owner).or_default() += 1;
        let before = std::mem::replace(&mut cell_at.owner, owner);
        if cell_at.path.replace(path).is_none() {
            self.reachable[usize::from(cell_at.key.0)].push(cell);
            return None;
        }
        let left = self.owned.get_mut(&before)?;
        *left -= 1;
        if *left > 0 {
            return None;
        }
        self.owned.remove(&before);
        Some(before)
    }

    /// What was entered since the archive was as `before`; its cells are the first ones here.
    pub(crate) fn learned_since(&self, before: &Self) -> Learned {
        let mut learned = Learned { runs: self.run - before.run, ..Learned::default() };
        let beyond = self.beyond.iter().zip(&before.beyond);
        learned.beyond = beyond.map(|(now, before)| now - before).collect();
        for (at, cell) in self.cells.iter().enumerate() {
            let known = before.cells.get(at);
            let visits = cell.visits - known.map_or(0, |cell| cell.visits);
            if visits == 0 {
                continue;
            }
            let runs = cell.runs - known.map_or(0, |cell| cell.runs);
            let path = cell.path.clone().filter(|path| known.is_none_or(|known| path.len() < known.depth()));
            learned.cells.push(Entered { key: cell.key, visits, runs, owner: cell.owner });
            learned.paths.push(path);
        }
        learned
    }

    /// Adds what was learned elsewhere. Returns how many cells are new.
    pub(crate) fn learn(&mut self, learned: &Learned) -> u64 {
        let mut shared = Shared::default();
        for path in self.cells.iter().filter_map(|cell| cell.path.as_ref()) {
            shared.share(path);
        }
        self.run += learned.runs;
        self.beyond.iter_mut().zip(&learned.beyond).for_each(|(sum, more)| *sum += more);
        let first = self.owners;
        let mut new_cells = 0;
        for (entered, path) in learned.cells.iter().zip(&learned.paths) {
            let (lens, facet, code) = entered.key;
            let at = match self.index.get(&entered.key) {
                Some(at) => *at,
                None => match self.enter(Key { lens, facet, code }) {
                    Some(at) => {
                        new_cells += 1;
                        at
                    }
                    None => continue,
                },
            };
            let cell = &mut self.cells[at as usize];
            cell.visits += entered.visits;
            cell.runs += entered.runs;
            if let Some(path) = path.as_ref().filter(|path| path.len() < cell.depth()) {
                let owner = first + entered.owner;
                self.owners = self.owners.max(owner + 1);
                self.settle(at, shared.share(path), owner);
            }
        }
        new_cells
    }

    /// A copy to begin a task with: the same in every process.
    pub(crate) fn without_snapshots(&self) -> Self {
        let mut archive = self.clone();
        archive.held.clear();
        // One that was read elsewhere has this order.
        archive.reachable.iter_mut().for_each(|cells| cells.sort_unstable());
        archive.cells.iter_mut().for_each(|cell| cell.snapshot = None);
        archive
    }

    /// The kept schedules, each with the cells that belong to it, in the order in which they were kept.
    pub(crate) fn schedules(&self) -> BTreeMap<usize, Vec<u32>> {
        let mut schedules: BTreeMap<usize, Vec<u32>> = BTreeMap::new();
        for (at, cell) in (0..).zip(&self.cells).filter(|(_, cell)| cell.path.is_some()) {
            schedules.entry(cell.owner).or_default().push(at);
        }
        schedules
    }

    /// Lets cells belong to kept schedules, by their new numbers.
    pub(crate) fn assign(&mut self, schedules: impl IntoIterator<Item = (usize, Vec<u32>)>) {
        self.owned.clear();
        for (owner, cells) in schedules {
            self.owned.insert(owner, cells.len() as u32);
            for cell in cells {
                self.cells[cell as usize].owner = owner;
            }
        }
    }

    /// How many kept schedules cells belong to.
    pub(crate) fn kept(&self) -> usize {
        self.owned.len()
    }

    /// Holds the state at the end of a cell's path of `depth` choices, unless the cell has got a shorter one since.
    pub(crate) fn hold_at(&mut self, key: (u8, u8, u64), depth: u32, snapshot: Snapshot) {
        if let Some(cell) = self.index.get(&key).copied()
            && self.cells[cell as usize].depth() == depth
        {
            self.hold(cell, Some(snapshot));
        }
    }

    /// Puts the state into the cell in place of the one before.
    fn hold(&mut self, cell: u32, snapshot: Option<Snapshot>) {
        let slot = &mut self.cells[cell as usize].snapshot;
        let (held, holds) = (slot.is_some(), snapshot.is_some());
        *slot = snapshot;
        match (held, holds) {
            (true, false) => self.held.retain(|at| *at != cell),
            (false, true) => self.held.push(cell),
            _ => {}
        }
        if self.held.len() <= SNAPSHOTS_MAX {
            return;
        }
        // Of some of them, drawn by a number that is the same in every process, the one most visited.
        let mut rng = Rng::new(mix(self.run ^ u64::from(cell)));
        let drawn = (0..8).map(|_| rng.below(self.held.len() as u32) as usize);
        if let Some(at) = drawn.max_by_key(|at| self.cells[self.held[*at] as usize].visits) {
            let given_up = self.held.swap_remove(at);
            self.cells[given_up as usize].snapshot = None;
        }
    }

    /// The kept schedule that owns one of the least visited cells, if there is any.
    pub(crate) fn pick_owner(&self, rng: &mut Rng) -> Option<usize> {
        let lens = rng.below(self.reachable.len() as u32) as usize;
        self.pick(lens, 8, u32::MAX, rng).map(|cell| cell.owner)
    }

    /// All cells, in the order in which they were found.
    pub fn cells(&self) -> &[Cell] {
        &self.cells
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
        self.facets.iter().map(|(id, cells)| (*id, *cells))
    }

    /// How many runs there were.
    pub fn runs(&self) -> u64 {
        self.run
    }

    /// For each lens, how many keys were not kept because it was full.
    pub fn beyond(&self) -> &[u64] {
        &self.beyond
    }

    /// The least visited of some randomly drawn cells of a lens. While no cell holds a snapshot, only cells within `depth_max`
    /// choices count; `None` if no such cell is drawn.
    pub fn pick(&self, lens: usize, tournament: u32, depth_max: u32, rng: &mut Rng) -> Option<&Cell> {
        let reachable = self.reachable.get(lens)?;
        let drawn = (0..tournament).filter_map(|_| {
            let at = *reachable.get(rng.below(reachable.len() as u32) as usize)?;
            Some(&self.cells[at as usize])
        });
        drawn.filter(|cell| !self.held.is_empty() || cell.depth() <= depth_max).min_by_key(|cell| cell.visits)
    }

    /// A hash of all cells and their depths, the same for equal archives in every process.
    pub fn digest(&self) -> u64 {
        self.cells.iter().fold(0, |digest, cell| {
            let key = mix(u64::from(cell.key.0) << 8 | u64::from(cell.key.1)) ^ cell.key.2;
            mix(digest ^ mix(key) ^ mix(cell.visits) ^ u64::from(cell.depth()))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Archive, Met};
    use crate::path::Path;
    use misrule_world::{Choice, Key, Rng};

    fn key(code: u64) -> Key {
        Key { lens: 0, facet: 0, code }
    }

    fn path(length: usize) -> Path {
        Path::new(&vec![Choice::Restart { node: 0 }; length])
    }

    #[test]
    fn a_clearly_shorter_way_replaces_and_orphans_its_owner() {
        let mut archive = Archive::new(1);
        archive.start_run();
        assert_eq!(archive.meet(key(1), 100), Met::New(0));
        assert_eq!(archive.meet(key(1), 50), Met::Known, "one run claims a cell once");
        assert_eq!(archive.settle(0, path(100), 7), None);
        archive.start_run();
        assert_eq!(archive.meet(key(1), 95), Met::Known, "not clearly shorter");
        assert_eq!(archive.meet(key(1), 80), Met::Shorter(0));
        assert_eq!(archive.settle(0, path(80), 8), Some(7), "nothing else belongs to schedule 7");
        assert_eq!(archive.cells()[0].depth(), 80);
    }

    #[test]
    fn rarely_visited_cells_within_reach_are_picked() {
        let mut archive = Archive::new(1);
        archive.start_run();
        for code in 0..4 {
            archive.meet(key(code), 1);
            archive.settle(code as u32, path(10 * (code as usize + 1)), code as usize);
        }
        for _ in 0..50 {
            archive.meet(key(0), 10);
        }
        let mut rng = Rng::new(3);
        for _ in 0..100 {
            let depth = archive.pick(0, 64, 25, &mut rng).map(super::Cell::depth);
            assert_eq!(depth, Some(20), "the other cell within reach has many visits");
        }
        assert!(archive.pick(0, 16, 5, &mut rng).is_none());
    }
}
