//! `mallory`: Q-learning over the timeline chooses kinds of faults within an execution.
//!
//! After Meng, Pirlea, Roychoudhury, Sergey 2023, "Greybox Fuzzing of Distributed Systems" (Mallory), section
//! 4. An execution has a few decisions. At each, a table maps a summary of the timeline to the next kind of
//! fault. A fault is punished if no new coverage follows it. Other choices are drawn by weight. The constants
//! are those of the published code; its softmax over actions is left out, since at its temperature it is
//! nearly uniform.

use super::NewKeys;
use crate::archive::Archive;
use crate::strategy::random::Random;
use crate::strategy::{Plan, Strategy};
use misrule_engine::Execution;
use misrule_world::{Choice, ChoiceKind, Enabled, FaultKind, FaultProfile, FaultWeights, Key, Rng, Run, mix};
use std::ops::ControlFlow;

/// Decisions in an execution: the published runs take 30 seconds, and decide every 2.5.
const DECISIONS: u32 = 12;
/// Fewest steps between two decisions.
const STEPS_MIN: u32 = 5;
/// The learning rate, in parts of 100.
const ALPHA: i64 = 10;
/// The discount, in parts of 100.
const GAMMA: i64 = 60;
/// Decisions in 100 that are random.
const EPSILON: u32 = 20;
/// The reward when nothing was new: -1.0 in the fixed-point format of Q-values.
const NO_COVERAGE_REWARD: i64 = -(1 << 20);
/// While a message or disk fault is chosen, it hits one step in this many.
const FAULT_ONE_IN: u32 = 8;
/// States that are kept; those whose hashes agree in these bits share a row.
const STATES: usize = 1 << 14;

/// The actions, each with the weight that the profile must give it. `None` leaves the system alone.
const ACTIONS: [Option<(ChoiceKind, FaultKind)>; 10] = [
    None,
    Some((ChoiceKind::Drop, FaultKind::One(ChoiceKind::Drop))),
    Some((ChoiceKind::Duplicate, FaultKind::One(ChoiceKind::Duplicate))),
    Some((ChoiceKind::Disk, FaultKind::One(ChoiceKind::Disk))),
    Some((ChoiceKind::Crash, FaultKind::One(ChoiceKind::Crash))),
    Some((ChoiceKind::Restart, FaultKind::One(ChoiceKind::Restart))),
    Some((ChoiceKind::Cut, FaultKind::Isolate)),
    Some((ChoiceKind::Heal, FaultKind::One(ChoiceKind::Heal))),
    Some((ChoiceKind::Clog, FaultKind::Swizzle)),
    Some((ChoiceKind::Unclog, FaultKind::One(ChoiceKind::Unclog))),
];

/// Actions 1 to this one last until the next decision.
const LASTING: usize = 3;

/// Q-learning that picks faults.
pub(crate) struct Mallory {
    random: Random,
    profile: FaultProfile,
    /// The weights of this execution.
    faults: FaultWeights,
    values: Vec<[i64; ACTIONS.len()]>,
    /// The last key of the timeline.
    summary: u64,
    /// Whether a key was new since the last decision.
    has_new_key: bool,
    new_keys: NewKeys,
    /// Steps between two decisions.
    steps: u32,
    step: u32,
    /// State and action of the last decision.
    last: Option<(usize, usize)>,
}

impl Mallory {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self {
            // Only the table picks faults.
            random: Random::new(FaultProfile::None, steps_max),
            profile: faults,
            faults: FaultWeights::default(),
            values: vec![[0; ACTIONS.len()]; STATES],
            summary: 0,
            has_new_key: false,
            new_keys: NewKeys::default(),
            steps: STEPS_MIN,
            step: 0,
            last: None,
        }
    }

    /// The state that the summary stands for.
    fn state(&self) -> usize {
        mix(self.summary) as usize & (STATES - 1)
    }

    /// Learns from the last decision and makes the next.
    fn decide(&mut self, rng: &mut Rng) -> usize {
        let state = self.state();
        self.reward(state);
        let row = &self.values[state];
        let action = if rng.chance(EPSILON, 100) {
            rng.below(ACTIONS.len() as u32) as usize
        } else {
            // Break ties at random: at first all actions tie.
            let highest = row.iter().max().copied().unwrap_or(0);
            let best = || (0..ACTIONS.len()).filter(|action| row[*action] == highest);
            best().nth(rng.below(best().count() as u32) as usize).unwrap_or(0)
        };
        self.last = Some((state, action));
        self.has_new_key = false;
        action
    }

    fn reward(&mut self, state: usize) {
        let Some((before, action)) = self.last else { return };
        let reward = if self.has_new_key { 0 } else { NO_COVERAGE_REWARD };
        let ahead = self.values[state].iter().max().copied().unwrap_or(0);
        let value = &mut self.values[before][action];
        let target = reward + ahead * GAMMA / 100;
        *value += (target - *value) * ALPHA / 100;
    }

    /// The fault that is due now, if there is one and it is enabled.
    fn fault(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let action = if self.step.is_multiple_of(self.steps) {
            self.decide(rng)
        } else {
            let (_, action) = self.last?;
            if action > LASTING || !rng.chance(1, FAULT_ONE_IN) {
                return None;
            }
            action
        };
        let (kind, weight) = ACTIONS[action]?;
        if self.faults.of(weight) == 0 {
            return None;
        }
        self.random.of_kind(kind, enabled, rng)
    }
}

impl Strategy for Mallory {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        let plan = self.random.plan(archive, rng);
        self.new_keys.0.clear();
        self.faults = self.profile.weights(rng);
        self.steps = (plan.tail / DECISIONS).max(STEPS_MIN);
        self.step = 0;
        self.summary = 0;
        self.has_new_key = false;
        self.last = None;
        plan
    }

    fn on_keys(&mut self, keys: &[Key], archive: &Archive) {
        self.has_new_key |= self.new_keys.on_keys(keys, archive);
        self.summary = keys.last().map_or(self.summary, |key| key.code);
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        let fault = if self.profile == FaultProfile::None { None } else { self.fault(enabled, rng) };
        self.step += 1;
        fault.or_else(|| self.random.pick(run, rng))
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        self.reward(self.state());
        self.random.learn(plan, run)
    }
}

#[cfg(test)]
mod tests {
    use super::{ACTIONS, EPSILON, Mallory};
    use misrule_world::{FaultProfile, Rng};

    #[test]
    fn what_brings_news_is_chosen_more_often() {
        let mut learner = Mallory::new(FaultProfile::Default, 1_000);
        let mut rng = Rng::new(5);
        let mut chosen = [0_u32; ACTIONS.len()];
        for _ in 0..4_000 {
            let action = learner.decide(&mut rng);
            chosen[action] += 1;
            learner.has_new_key = action == 4;
        }
        // All but a part of the random decisions.
        assert!(chosen[4] > 4_000 * (90 - EPSILON) / 100, "{chosen:?}");
    }
}
