//! Ends a branch of the climber once it stops making progress.

use misrule_engine::sampler::{Chance, one_of};
use misrule_engine::tactics_of;
use misrule_world::scenario::Matcher;
use misrule_world::{Enabled, Rng};

/// How many steps a branch runs after the last stage of a scenario, to let a failure show. Nothing tells how
/// long that takes, so each branch draws one of these.
const AFTER_LAST_STAGE: [u32; 4] = [8, 32, 128, 512];
/// A branch ends at a step that has left the states of a counterexample. A few go on, because the code may
/// pass through a state that the model lacks.
const END_IF_ASTRAY: Chance = Chance::of(3, 4);

#[derive(Clone, Debug)]
pub(super) struct StallLimit {
    /// The steps that each further stage may take.
    steps: u32,
    /// The number of the step with which the branch ends.
    until: u32,
    /// The most stages that have matched in the branch.
    matched: usize,
    has_completed: bool,
}

impl StallLimit {
    pub(super) fn new(steps: u32, enabled: &Enabled) -> Self {
        let matched = enabled.scenario().map_or(0, Matcher::matched);
        Self { steps, until: enabled.last().number + steps, matched, has_completed: false }
    }

    /// Whether the branch ends here. `is_busy` says that the next step only finishes what an earlier one has
    /// begun, so it does not count.
    pub(super) fn is_over(&mut self, is_busy: bool, enabled: &Enabled, rng: &mut Rng) -> bool {
        let now = enabled.last().number;
        match enabled.scenario() {
            Some(matcher) if matcher.is_complete() && !self.has_completed => {
                let lengths = tactics_of(enabled).numbers().branch_lengths;
                let own = lengths.map(|own| own[rng.below(own.len() as u32) as usize]);
                self.until = now + own.unwrap_or_else(|| one_of(AFTER_LAST_STAGE, rng));
                self.has_completed = true;
            }
            Some(matcher) if matcher.matched() < self.matched => return true,
            Some(matcher) if matcher.is_astray() && now > 0 && END_IF_ASTRAY.hits(rng) => return true,
            Some(matcher) if matcher.matched() > self.matched && !self.has_completed => {
                self.matched = matcher.matched();
                self.until = now + self.steps;
            }
            _ => {}
        }
        self.until += u32::from(is_busy && !self.has_completed);
        now >= self.until
    }
}
