//! What tasks tell each other of their archives.

use super::{Archive, Cell};
use crate::recipe::Recipe;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What executions have added to an archive, or all that an archive holds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Learned {
    /// Cells that changed: their counts since, and their new or used exemplars.
    cells: Vec<Cell>,
    /// The recipes of these exemplars, with all ancestors: the receiver may have dropped some.
    recipes: Vec<Recipe>,
    runs: u64,
    beyond: Vec<u64>,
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

impl Archive {
    /// What was added since the archive was as `before`; its cells are the first ones here.
    pub(crate) fn learned_since(&self, before: &Self) -> Learned {
        let unknown = Cell::default();
        let changes = self.cells.iter().enumerate().filter_map(|(at, cell)| {
            let known = before.cells.get(at).unwrap_or(&unknown);
            let (runs, spent) = (cell.runs - known.runs, cell.spent - known.spent);
            let exemplars = cell.exemplars.iter().filter(|it| !known.exemplars.contains(it)).copied();
            (runs + spent > 0).then(|| Cell { runs, spent, exemplars: exemplars.collect(), ..*cell })
        });
        let cells: Vec<Cell> = changes.collect();
        Learned {
            recipes: self.lineages(&cells).into_iter().map(|recipe| Recipe::clone(recipe)).collect(),
            cells,
            runs: self.run - before.run,
            beyond: self.beyond.iter().zip(&before.beyond).map(|(now, before)| now - before).collect(),
        }
    }

    /// Adds what was learned elsewhere, and drops the recipes that no exemplar needs. Returns how many cells are new.
    pub(crate) fn learn(&mut self, learned: &Learned) -> u64 {
        self.run += learned.runs;
        self.beyond.iter_mut().zip(&learned.beyond).for_each(|(sum, more)| *sum += more);
        let before = self.cells.len();
        for change in &learned.cells {
            let Some(at) = self.find_or_add(change.as_key()) else { continue };
            let cell = &mut self.cells[at as usize];
            cell.runs += change.runs;
            cell.spent += change.spent;
            cell.roots |= change.roots;
            change.exemplars.iter().for_each(|exemplar| cell.merge(*exemplar, Self::slots(at)));
        }
        for recipe in &learned.recipes {
            self.recipes.entry(recipe.id).or_insert_with(|| Arc::new(recipe.clone()));
        }
        let needed = self.lineages(&self.cells).into_iter();
        self.recipes = needed.map(|recipe| (recipe.id, Arc::clone(recipe))).collect();
        (self.cells.len() - before) as u64
    }
}
