//! Checkpoints of a specification's state, taken while it follows executions.
//!
//! A branch repeats its ancestors up to its origin. The second world runs those steps again, but the
//! specification resumes from the last checkpoint among them. So the target needs no snapshots.

use misrule_engine::Combination;
use misrule_models::stable_hash;
use misrule_world::{Choice, Run};
use rustc_hash::FxHashMap;
use std::any::Any;
use std::rc::Rc;

/// Steps between two checkpoints.
pub(super) const SPACING: usize = 16;
/// Checkpoints per generation of the cache. Neighboring checkpoints share most of their values.
const GENERATION: usize = 2_048;

/// A two-generation cache of checkpoints, keyed by a hash of the settings, the seed and the choices so far. A
/// checkpoint that goes unused for a whole generation is dropped.
#[derive(Default)]
pub(super) struct Checkpoints {
    young: FxHashMap<u64, Rc<dyn Any>>,
    old: FxHashMap<u64, Rc<dyn Any>>,
}

impl Checkpoints {
    fn insert(&mut self, key: u64, checkpoint: Rc<dyn Any>) {
        if self.young.len() == GENERATION {
            self.old = std::mem::take(&mut self.young);
        }
        self.young.insert(key, checkpoint);
    }

    /// The checkpoints for an execution with these settings, seed and choices. It shares its first `origin`
    /// steps with its ancestors.
    pub(super) fn cursor_for(
        &mut self,
        start: (Combination, u64),
        choices: &[Choice],
        origin: usize,
    ) -> CheckpointCursor<'_> {
        let link = |key: &mut u64, part: &[Choice; SPACING]| {
            *key = stable_hash(&(*key, part.as_slice()));
            Some(*key)
        };
        let keys = choices.as_chunks().0.iter().scan(stable_hash(&start), link).collect();
        CheckpointCursor { checkpoints: self, keys, origin, resumed: 0 }
    }
}

/// Reads and writes the checkpoints of one execution.
pub(super) struct CheckpointCursor<'a> {
    checkpoints: &'a mut Checkpoints,
    /// Key `n` is that of step `(n + 1) * SPACING`.
    keys: Vec<u64>,
    origin: usize,
    /// The step at which the specification has started.
    resumed: usize,
}

impl CheckpointCursor<'_> {
    /// Resumes the specification from the last checkpoint at or before the origin. Call it before the
    /// execution.
    pub(super) fn resume(&mut self, run: &mut dyn Run) {
        for (place, key) in self.keys[..self.origin / SPACING].iter().enumerate().rev() {
            let Some(checkpoint) =
                self.checkpoints.young.get(key).or_else(|| self.checkpoints.old.get(key)).cloned()
            else {
                continue;
            };
            self.resumed = (place + 1) * SPACING;
            run.resume_observer(Rc::clone(&checkpoint), self.resumed as u32);
            self.checkpoints.insert(*key, checkpoint);
            return;
        }
    }

    /// Saves a checkpoint. Call it after a step that the specification has allowed.
    pub(super) fn checkpoint(&mut self, number: usize, run: &dyn Run) {
        assert!(number.is_multiple_of(SPACING), "checkpoints are evenly spaced");
        // A target that is not deterministic may have skipped a choice.
        if number > self.resumed
            && run.enabled().last().number as usize == number
            && let Some(checkpoint) = run.save_observer()
        {
            self.checkpoints.insert(self.keys[number / SPACING - 1], checkpoint);
        }
    }
}
