//! Marks: the states of a specification at steps of executions that it has followed.
//!
//! A branch repeats its ancestors up to its origin. The second world runs those steps again, but the specification starts at
//! the last mark among them. So the target needs no snapshots.

use misrule_engine::Combination;
use misrule_models::stable_hash;
use misrule_world::{Choice, Run};
use rustc_hash::FxHashMap;
use std::any::Any;
use std::rc::Rc;

/// Steps from one mark to the next.
pub(super) const SPACING: usize = 16;
/// How many marks a generation has. Neighbors share most of their values.
const GENERATION: usize = 2_048;

/// By a hash of all that led to the step. One that a whole generation has not used is dropped.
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

    /// For an execution with these settings, seed and choices, whose ancestors have taken the first `origin` steps.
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

/// The marks of one execution.
pub(super) struct Trail<'a> {
    marks: &'a mut Marks,
    /// Key `n` is that of step `(n + 1) * SPACING`.
    keys: Vec<u64>,
    origin: usize,
    /// The step at which the specification has started.
    resumed: usize,
}

impl Trail<'_> {
    /// Call this before the execution. It takes the last mark that is not after the origin.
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

    /// Call this after a step that the specification has allowed.
    pub(super) fn mark(&mut self, number: usize, run: &dyn Run) {
        assert!(number.is_multiple_of(SPACING), "marks are evenly spaced");
        // A target that does not repeat itself may have skipped a choice.
        if number > self.resumed
            && run.enabled().last().number as usize == number
            && let Some(mark) = run.save_observer()
        {
            self.marks.insert(self.keys[number / SPACING - 1], mark);
        }
    }
}
