//! The fuzz input.

use crate::recipe::Recipe;
use libafl::inputs::Input;
use serde::{Deserialize, Serialize};

/// A recipe, and how to run it. The corpus keeps only the recipe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Candidate {
    pub(crate) recipe: Recipe,
    /// How many steps to run after the recipe's origin, at most.
    pub(crate) steps: u32,
    /// Who draws the choices.
    pub(crate) picker: Picker,
    /// Whether lenses compute coverage for the execution.
    pub(crate) is_keyed: bool,
    /// Where the branch starts, relative to the step that reached the cell.
    pub(crate) place: Place,
    /// Whether it belongs to a climb.
    pub(crate) climbs: bool,
    /// Bit set of the mutators that made it.
    pub(crate) mutators: u16,
}

impl Input for Candidate {}

impl Candidate {
    /// An entry of the corpus.
    pub(crate) fn kept(recipe: Recipe) -> Self {
        Self { recipe, ..Self::default() }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Picker {
    /// The sampler, seeded by the recipe.
    #[default]
    Recipe,
    /// The campaign's strategy. Such an execution cannot be drawn again, so it is kept as a list of choices.
    Strategy,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Place {
    /// Just after the step that reached the cell.
    #[default]
    After,
    /// Just before it, so that a fault can hit the step itself.
    JustBefore,
    /// Some steps earlier, so that the step may come again in another situation.
    Earlier,
    /// Just after the step, and without actions or new parameters.
    Onward,
}
