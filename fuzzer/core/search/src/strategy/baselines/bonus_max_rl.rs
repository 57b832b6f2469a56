//! `bonus-max-rl`: tabular Q-learning with a bonus for states that were seldom visited.
//!
//! After Borgarelli, Enea, Majumdar, Nagendra 2024, "Reward Augmentation in Reinforcement Learning for
//! Testing Distributed Systems", section 4 (BonusMaxRL): `Q(s,a) <- (1 - alpha) Q(s,a) + alpha max(1 /
//! visits(s'), gamma max Q(s',.))`, from an optimistic 1. The state is the last keys of a lens; actions are
//! the deliveries, timers and local steps that are enabled. The choice generator picks faults and requests,
//! and the table does not learn from them.

use crate::archive::Archive;
use crate::strategy::random::Random;
use crate::strategy::{Plan, Strategy};
use misrule_engine::Execution;
use misrule_world::{Choice, Enabled, FaultProfile, Key, Rng, Run, bits, mix};
use std::ops::ControlFlow;

/// 1.0 in the fixed-point format of Q-values.
const ONE: u32 = 1 << 20;
/// The learning rate, in parts of 100.
const ALPHA: u32 = 20;
/// The discount, in parts of 100.
const GAMMA: u32 = 95;
/// Picks in 100 that are left to the choice generator.
const EPSILON: u32 = 5;
/// Values that are kept. State-action pairs share a slot if their hashes collide.
const VALUES: usize = 1 << 20;
/// Visit counts that are kept, by the same rule.
const VISITS: usize = 1 << 18;

/// Q-learning over lens keys.
pub(crate) struct BonusMaxRl {
    random: Random,
    /// How far each value is below one, so a zeroed table is optimistic.
    deficits: Vec<u32>,
    visits: Vec<u32>,
    state: u64,
    /// The slot of the last action's value; none after a fault or a request.
    last: Option<usize>,
}

impl BonusMaxRl {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self {
            random: Random::new(faults, steps_max),
            deficits: vec![0; VALUES],
            visits: vec![0; VISITS],
            state: 0,
            last: None,
        }
    }

    /// The slot of an action's value in the current state.
    fn place(&self, choice: Choice) -> usize {
        let action = match choice {
            Choice::Deliver(id) => u64::from(id.from) << 8 | u64::from(id.to),
            Choice::Timer { node, timer } => 1 << 16 | u64::from(node) << 8 | u64::from(timer),
            Choice::Local { node, step } => 2 << 16 | u64::from(node) << 8 | u64::from(step),
            _ => 3 << 16,
        };
        mix(self.state ^ mix(action)) as usize & (VALUES - 1)
    }

    /// The action with the highest value, and its slot. The drawn one wins ties.
    fn best(&self, drawn: Choice, enabled: &Enabled) -> (Choice, usize) {
        let mut best = drawn;
        let mut best_place = self.place(drawn);
        actions(enabled, &mut |choice| {
            let place = self.place(choice);
            if self.deficits[place] < self.deficits[best_place] {
                best = choice;
                best_place = place;
            }
        });
        (best, best_place)
    }

    /// Updates the last action's Q-value, given the highest value of the state that it led to.
    fn reward(&mut self, highest: u32) {
        let Some(last) = self.last.take() else { return };
        let visits = self.visits[self.state as usize & (VISITS - 1)].max(1);
        let worth = (ONE / visits).max(highest / 100 * GAMMA);
        let before = ONE - self.deficits[last];
        let after = before / 100 * (100 - ALPHA) + worth / 100 * ALPHA;
        debug_assert!(after <= ONE, "no value exceeds the optimistic start");
        self.deficits[last] = ONE - after;
    }
}

/// Calls `with` for each enabled timer and local step, and for the first message of each link.
fn actions(enabled: &Enabled, with: &mut dyn FnMut(Choice)) {
    for (link, count) in enabled.deliverable.iter().enumerate() {
        if *count > 0 {
            let (from, to) = enabled.ends(link);
            if let Some(first) = enabled.links.message(from, to, 0) {
                with(Choice::Deliver(first));
            }
        }
    }
    for node in 0..enabled.nodes {
        bits(enabled.timers[usize::from(node)]).for_each(|timer| with(Choice::Timer { node, timer }));
        bits(enabled.locals[usize::from(node)]).for_each(|step| with(Choice::Local { node, step }));
    }
}

impl Strategy for BonusMaxRl {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        self.last = None;
        self.state = 0;
        self.random.plan(archive, rng)
    }

    fn on_keys(&mut self, keys: &[Key], _archive: &Archive) {
        let add =
            |state: u64, key: &Key| mix(state ^ key.code ^ u64::from(key.lens) << 8 ^ u64::from(key.facet));
        self.state = keys.iter().fold(0, add);
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        let visits = &mut self.visits[self.state as usize & (VISITS - 1)];
        *visits = visits.saturating_add(1);
        let drawn = self.random.pick(run, rng)?;
        if !matches!(drawn, Choice::Deliver(_) | Choice::Timer { .. } | Choice::Local { .. }) {
            self.last = None;
            return Some(drawn);
        }
        let (best, place) = self.best(drawn, enabled);
        self.reward(ONE - self.deficits[place]);
        let choice = if rng.chance(EPSILON, 100) { drawn } else { best };
        self.last = Some(self.place(choice));
        Some(choice)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        self.random.learn(plan, run)
    }
}

#[cfg(test)]
mod tests {
    use super::{BonusMaxRl, ONE};
    use misrule_world::{Choice, FaultProfile};

    #[test]
    fn values_fall_with_visits_and_hold_on_to_what_lies_ahead() {
        let mut learner = BonusMaxRl::new(FaultProfile::Default, 100);
        let place = learner.place(Choice::Timer { node: 0, timer: 0 });
        let mut after = |visits: u32, highest: u32| {
            learner.deficits[place] = 0;
            learner.visits[0] = visits;
            learner.last = Some(place);
            learner.reward(highest);
            ONE - learner.deficits[place]
        };
        let first = after(1, 0);
        let often = after(100, 0);
        let ahead = after(100, ONE);
        let near = |value: u32, hundredths: u32| value.abs_diff(ONE / 100 * hundredths) < ONE / 100;
        assert!(near(first, 100), "{first}");
        assert!(near(often, 80), "{often}");
        assert!(near(ahead, 99), "{ahead}");
    }
}
