//! The local search: looks near a schedule for a shorter one, when deleting does not help.
//!
//! A mutant that fails and is not longer replaces the schedule, so that one change may prepare the next. A
//! longer one gets a chance if it lacks some step of the schedule: then it fails in a new way, and may reduce
//! further.
//!
//! Its mutants move, copy and renumber steps to get away from the schedule. [`Nearby`](crate::Nearby) does
//! the opposite: it keeps the order of a schedule, and follows it as closely as the build allows.

use super::candidate::{Candidate, Repair};
use super::item::Item;
use super::mutate::{Mutant, Picker, below};
use super::order::regrouped;
use super::{Executor, Minimizer};
use misrule_world::{Choice, Rng};
use std::collections::BTreeMap;

/// A schedule of more choices than this is cut coarsely first.
const LONG: usize = 100;

/// In a schedule of more choices than this, even rare draws can make all deletions of chunks fail, so draws
/// are pinned.
const VERY_LONG: usize = 500;

/// The first chunks are at least 1/`GRAIN` of a long schedule.
const GRAIN: usize = 8;

/// A schedule of this many choices gets no walks: they may lead to another bug, and seldom to a shorter
/// schedule.
const SHORT: usize = 20;

/// The shortest walk or excerpt. Each doubling is half as likely, so all lengths get the same share of steps.
const EXCERPT_MIN: usize = 50;

/// The search ends after this many steps without a gain, times the cube of the length: a change has about two
/// positions, and each try runs the whole schedule.
const PATIENCE: u64 = 3;
const PATIENCE_MAX: u64 = 500_000;

/// A schedule that was hard to shorten is probably far from the shortest. So the patience grows to all steps
/// so far divided by this, up to `PATIENCE_GROWTH_MAX` times its usual value.
const PATIENCE_SHARE: u64 = 4;
const PATIENCE_GROWTH_MAX: u64 = 16;

/// If a step runs a whole service, the search divides its patience by this.
const LONG_CALLS_DIVISOR: u64 = 8;

/// At least this many mutants are tried to carry a schedule over to other settings.
const TRIES: u64 = 128;

impl Minimizer<'_> {
    /// An RNG and a picker. The seed depends only on the failure, so equal inputs give equal results.
    fn rng_and_picker(&self) -> (Rng, Picker) {
        let seed = if let Executor::InProcess(wanted) = self.executor { wanted.fingerprint.0 } else { 0 };
        (Rng::new(seed), Picker::new(self.faults))
    }

    /// Removes large parts of a long schedule. If deleting chunks hardly helps, the same number of steps is
    /// spent on excerpts, which are short enough to try many.
    pub(super) fn reduce_coarsely(&mut self) {
        let (mut rng, mut picker) = self.rng_and_picker();
        let mut grain = GRAIN;
        while self.current.len() > LONG.max(2 * grain) && !self.exhausted() {
            let length = self.current.len();
            let steps_before = self.steps;
            self.reduce_once(length / grain);
            let reduced = self.current.len();
            let until = self.steps + (self.steps - steps_before);
            // Deleting still works while it removes more than a quarter.
            if reduced * 4 < length * 3 {
                continue;
            }
            if reduced > VERY_LONG && grain == GRAIN && !self.run.enabled().draws.is_empty() {
                self.reduce_pinned();
            }
            while self.steps < until && self.current.len() == reduced && !self.exhausted() {
                let mutant = self.excerpt_or_walk(&self.current, &mut rng);
                if self.mutant_fails(&mutant, reduced * 3 / 4, &mut picker, &mut rng) {
                    self.accept();
                }
            }
            grain = if self.current.len() < reduced { GRAIN } else { grain * 4 };
        }
    }

    /// An excerpt of a schedule, or a walk from one of its first steps.
    fn excerpt_or_walk(&self, items: &[Item], rng: &mut Rng) -> Mutant {
        let length = EXCERPT_MIN << rng.next().trailing_zeros().min(6);
        if rng.chance(1, 4) {
            Mutant::walk(items, below(length.min(items.len()), rng), length)
        } else {
            Mutant::excerpt(items, length, self.run.enabled(), rng)
        }
    }

    pub(super) fn search_locally(&mut self) {
        let (mut rng, mut picker) = self.rng_and_picker();
        let mut gained = self.steps;
        while self.steps - gained < self.patience(self.best.len()) && !self.exhausted() {
            let shortest = self.best.len();
            let length = self.current.len();
            let fails = match rng.below(24) {
                0 => {
                    let items = regrouped(&self.current, self.run.enabled(), &mut rng);
                    self.fails(&Candidate::of(&items, Repair::InFront, length))
                }
                1 | 2 if length > SHORT => self.mutant_fails(
                    &self.excerpt_or_walk(&self.current, &mut rng),
                    usize::MAX,
                    &mut picker,
                    &mut rng,
                ),
                _ => {
                    let mutant = Mutant::of(&self.current, 1 + rng.below(3), self.run.enabled(), &mut rng);
                    let limit = length + if rng.chance(1, 2) { length / 2 } else { 0 };
                    self.mutant_fails(&mutant, limit, &mut picker, &mut rng)
                }
            };
            if fails {
                self.consider(&mut rng);
            }
            debug_assert!(self.best.len() <= shortest, "the best schedule only gets simpler");
            // Only a shorter schedule resets the patience. That happens finitely often, so the loop ends.
            if self.best.len() < shortest {
                gained = self.steps;
            }
        }
        self.current.clone_from(&self.best);
        self.reduce();
    }

    /// Looks for the failure near `items`, which come from other settings, and begins the search there. Under
    /// those settings the schedule had `length` steps.
    pub(super) fn reproduce_near(&mut self, items: &[Item], length: usize) -> bool {
        let (mut rng, mut picker) = self.rng_and_picker();
        while !self.exhausted() && (self.executions < TRIES || self.steps < self.patience(length)) {
            // The first mutants differ only in their repair: often the schedule needs no change at all.
            let is_early = self.executions < TRIES / 16;
            let changes = if is_early { 0 } else { rng.below(3) };
            let mutant =
                if !is_early && items.len() > LONG && !rng.chance(LONG as u32 / 2, items.len() as u32) {
                    // Mutants of the whole long schedule would use up the budget.
                    self.excerpt_or_walk(items, &mut rng)
                } else if !is_early && changes == 0 && !items.is_empty() {
                    Mutant::excerpt(items, length, self.run.enabled(), &mut rng)
                } else {
                    Mutant::of(items, changes, self.run.enabled(), &mut rng)
                };
            if self.mutant_fails(&mutant, 2 * length, &mut picker, &mut rng) {
                self.begin();
                return true;
            }
        }
        false
    }

    /// After how many steps without a gain the search near a schedule of this length ends.
    fn patience(&self, length: usize) -> u64 {
        let usual = (length as u64).saturating_pow(3).saturating_mul(PATIENCE).min(PATIENCE_MAX);
        let scaled = (self.steps_before + self.steps) / PATIENCE_SHARE;
        let steps = scaled.clamp(usual, PATIENCE_GROWTH_MAX * usual) / self.patience_divisor;
        if self.run.enabled().has_long_calls() { steps / LONG_CALLS_DIVISOR } else { steps }
    }

    /// Whether a mutant fails within `limit` steps.
    fn mutant_fails(&mut self, mutant: &Mutant, limit: usize, picker: &mut Picker, rng: &mut Rng) -> bool {
        picker.reset(mutant, self.run.enabled());
        let Mutant { items, gaps, repair, efforts } = mutant;
        let candidate = Candidate { items, repair: *repair, limit, efforts: *efforts, gaps, is_paced: false };
        self.fails_with(&candidate, &mut |enabled| picker.pick(enabled, rng))
    }

    /// Decides whether to go on from the mutant that has just failed.
    fn consider(&mut self, rng: &mut Rng) {
        let before = self.current.clone();
        let length = self.items.executed.len();
        let is_new = lacks_a_step(&self.items.executed, &before);
        if length > before.len() && !is_new {
            return;
        }
        self.accept();
        // Reducing costs many executions, and seldom helps a mutant of the same length.
        if length != before.len() || (is_new && rng.chance(1, 2)) {
            self.reduce_quickly(before.len());
        }
        // The mutant is still longer after reducing, so discard it.
        if self.current.len() > before.len() {
            self.current = before;
        }
    }

    /// Deletes chunks while the schedule is much longer than `goal`, then makes one pass from the end.
    fn reduce_quickly(&mut self, goal: usize) {
        if !self.exhausted() {
            self.attempt_cone(None);
        }
        let mut chunk = self.current.len().saturating_sub(goal) / 2;
        while chunk > 1 {
            self.sweep(&|_| true, chunk);
            chunk = (chunk / 2).min(self.current.len().saturating_sub(goal) / 2);
        }
        for at in (0..self.current.len()).rev() {
            // One deletion may take several steps with it.
            if at < self.current.len() && !self.exhausted() {
                self.attempt_shorter(self.without(&|_| true, at, 1));
            }
        }
    }
}

/// Whether some node has fewer steps of some sort in `after` than in `before`.
fn lacks_a_step(after: &[Item], before: &[Item]) -> bool {
    let sort = |choice: Choice| {
        (choice.kind(), choice.node(), choice.message().map_or(choice.about().1, |id| id.kind))
    };
    let mut lost = BTreeMap::new();
    for item in before {
        *lost.entry(sort(item.choice)).or_insert(0) += 1;
    }
    for item in after {
        *lost.entry(sort(item.choice)).or_insert(0) -= 1;
    }
    lost.values().any(|count| *count > 0)
}
