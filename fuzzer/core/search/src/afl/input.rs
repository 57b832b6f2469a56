//! The fuzz input.

use crate::archive::Moves;
use crate::recipe::Recipe;
use crate::step::Event;
use libafl::inputs::Input;
use serde::{Deserialize, Serialize};

/// A recipe, and how to run it. The corpus keeps only the recipe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Candidate {
    pub(crate) recipe: Recipe,
    /// How many steps to run after the recipe's origin, at most.
    pub(crate) steps: u32,
    /// Who draws the choices after the recipe's script.
    pub(crate) sampler: Sampler,
    /// Whether lenses look at the execution.
    pub(crate) is_keyed: bool,
    /// Where `rewind` has put it, relative to the step that reached the cell.
    pub(crate) place: Place,
    /// The story that `rewind` has drawn for it.
    pub(crate) plot: Option<Plot>,
    /// Bit set of the mutators that made it.
    pub(crate) mutators: u16,
    /// The moves that they drew.
    pub(crate) moves: Moves,
}

impl Input for Candidate {}

impl Candidate {
    /// An entry of the corpus.
    pub(crate) fn kept(recipe: Recipe) -> Self {
        Self { recipe, ..Self::default() }
    }

    /// Whether it begins just before a step that writes files. Then a fault is aimed at that step.
    pub(crate) fn is_aimed(&self, event: Event) -> bool {
        self.place == Place::JustBefore && event.writes > 0
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Sampler {
    /// `rounds`, seeded by the recipe.
    #[default]
    Recipe,
    /// The same, but it is kept as a list of choices, for mutators that edit those.
    Listed,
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
    /// After it, to go on undisturbed.
    Onward,
}

/// The kind of story that a branch gets. Each is a mutator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Plot {
    Hold,
    Swing,
    Probe,
    CrashTwice,
    Stir,
    Audit,
    Retell,
}
