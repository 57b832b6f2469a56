//! The difference between two archives: a task returns it, and the campaign merges it.

use super::{Archive, Cell};
use crate::codec::{impl_packed, packed};
use crate::recipe::Recipe;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::Arc;

/// The additions to an archive. The delta from an empty archive holds a whole archive.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ArchiveDelta {
    /// Cells that changed: how much their counts grew, and their new or used exemplars.
    cells: Vec<Cell>,
    /// The recipes of these exemplars, with all ancestors: the receiver may have dropped some.
    recipes: Vec<Recipe>,
    runs: u64,
    beyond: Vec<u64>,
}

impl_packed!(ArchiveDelta);

// An archive serializes as plain bytes. It is also LibAFL metadata, and LibAFL would otherwise compile its
// own code for each nested type.
impl Serialize for Archive {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        packed::serialize(&self.delta_since(&Self::new(self.lenses())), to)
    }
}

impl<'de> Deserialize<'de> for Archive {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        packed::deserialize::<ArchiveDelta, D>(from).map(Self::from)
    }
}

impl From<ArchiveDelta> for Archive {
    fn from(delta: ArchiveDelta) -> Self {
        let mut archive = Self::new(delta.beyond.len());
        archive.merge(&delta);
        archive
    }
}

impl Archive {
    /// The additions to this archive since it was a copy of `before`.
    pub(crate) fn delta_since(&self, before: &Self) -> ArchiveDelta {
        let unknown = Cell::default();
        let mut cells = Vec::new();
        for (at, cell) in self.cells.iter().enumerate() {
            let known = before.cells.get(at);
            assert!(known.is_none_or(|known| known.key == cell.key), "an archive only appends cells");
            let known = known.unwrap_or(&unknown);
            let runs = cell.runs - known.runs;
            let spent = cell.spent - known.spent;
            let climbed = cell.climbed - known.climbed;
            if runs + spent + climbed > 0 {
                let changed = cell.exemplars.iter().filter(|exemplar| !known.exemplars.contains(exemplar));
                cells.push(Cell {
                    runs,
                    spent,
                    climbed,
                    branches: cell.branches - known.branches,
                    exemplars: changed.copied().collect(),
                    ..*cell
                });
            }
        }
        ArchiveDelta {
            recipes: self.lineages(&cells).into_iter().map(|recipe| Recipe::clone(recipe)).collect(),
            cells,
            runs: self.run - before.run,
            beyond: self.beyond.iter().zip(&before.beyond).map(|(now, before)| now - before).collect(),
        }
    }

    /// Merges a delta, and drops the recipes that no exemplar needs. Returns how many cells are new.
    pub(crate) fn merge(&mut self, delta: &ArchiveDelta) -> u64 {
        self.run += delta.runs;
        for (sum, more) in self.beyond.iter_mut().zip(&delta.beyond) {
            *sum += more;
        }
        let before = self.cells.len();
        for change in &delta.cells {
            let Some(at) = self.find_or_add(change.key) else { continue };
            let cell = &mut self.cells[at as usize];
            if cell.runs == 0 {
                cell.discovery = change.discovery;
            }
            cell.climbed += change.climbed;
            cell.runs += change.runs;
            cell.spent += change.spent;
            cell.branches += change.branches;
            cell.roots |= change.roots;
            for exemplar in &change.exemplars {
                cell.merge(*exemplar);
            }
        }
        for recipe in &delta.recipes {
            self.recipes.entry(recipe.id).or_insert_with(|| Arc::new(recipe.clone()));
        }
        let needed = self.lineages(&self.cells).into_iter();
        self.recipes = needed.map(|recipe| (recipe.id, Arc::clone(recipe))).collect();
        assert_eq!(self.index.len(), self.cells.len(), "each key has one cell");
        assert_eq!(self.counts.iter().sum::<usize>(), self.cells.len(), "each cell counts for one lens");
        (self.cells.len() - before) as u64
    }
}
