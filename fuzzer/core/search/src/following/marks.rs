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
pub(super) struct Marks {
    young: FxHashMap<u64, Rc<dyn Any>>,
    old: FxHashMap<u64, Rc<dyn Any>>,
}

impl Marks {
    fn insert(&mut self, key: u64, mark: Rc<dyn Any>) {
        if self.young.len() == GENERATION {
            self.old = std::mem::take(&mut self.young);
        }
        self.young.insert(key, mark);
    }

    /// The checkpoints for an execution with these settings, seed and choices. It shares its first `origin`
    /// steps with its ancestors.
    pub(super) fn along(
        &mut self,
        start: (Combination, u64),
        choices: &[Choice],
        origin: usize,
    ) -> Trail<'_> {
        let link = |key: &mut u64, part: &[Choice]| {
            *key = stable_hash(&(*key, part));
            Some(*key)
        };
        let keys = choices.chunks_exact(SPACING).scan(stable_hash(&start), link).collect();
        Trail { marks: self, keys, origin, resumed: 0 }
    }
}

/// Reads and writes the checkpoints of one execution.
pub(super) struct Trail<'a> {
    marks: &'a mut Marks,
    /// Key `n` is that of step `(n + 1) * SPACING`.
    keys: Vec<u64>,
    origin: usize,
    /// The step at which the specification has started.
    resumed: usize,
}

impl Trail<'_> {
    /// Resumes the specification from the last checkpoint at or before the origin. Call it before the
    /// execution.
    pub(super) fn resume(&mut self, run: &mut dyn Run) {
        for (place, key) in self.keys[..self.origin / SPACING].iter().enumerate().rev() {
            let Some(mark) = self.marks.young.get(key).or_else(|| self.marks.old.get(key)).cloned() else {
                continue;
            };
            self.resumed = (place + 1) * SPACING;
            run.resume_observer(Rc::clone(&mark), self.resumed as u32);
            self.marks.insert(*key, mark);
            return;
        }
    }

    /// Saves a checkpoint. Call it after a step that the specification has allowed.
    pub(super) fn mark(&mut self, number: usize, run: &dyn Run) {
        assert!(number.is_multiple_of(SPACING), "marks are evenly spaced");
        // A target that is not deterministic may have skipped a choice.
        if number > self.resumed
            && run.enabled().last().number as usize == number
            && let Some(mark) = run.save_observer()
        {
            self.marks.insert(self.keys[number / SPACING - 1], mark);
        }
    }
}
