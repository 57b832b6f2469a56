//! Published strategies, for comparison.

mod bonus_max_rl;
mod mallory;
mod modelfuzz;
mod pos;

pub(super) use bonus_max_rl::BonusMaxRl;
pub(super) use mallory::Mallory;
pub(super) use modelfuzz::ModelFuzz;
pub(super) use pos::Pos;

use crate::archive::Archive;
use misrule_world::Key;
use rustc_hash::FxHashSet;

/// The keys of an execution that no earlier one had. The archive learns of them only when it ends.
#[derive(Default)]
struct NewKeys(FxHashSet<Key>);

impl NewKeys {
    /// Whether one of the keys of a step is new.
    fn on_keys(&mut self, keys: &[Key], archive: &Archive) -> bool {
        let before = self.0.len();
        self.0.extend(keys.iter().filter(|key| archive.runs_of(**key) == Some(0)));
        self.0.len() > before
    }
}
