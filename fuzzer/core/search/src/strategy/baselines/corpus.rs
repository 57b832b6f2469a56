//! `corpus`: edits kept schedules as lists of choices, as fuzzers of programs edit bytes.
//!
//! After AFL, with the energy by rarity of `AFLFast` (Boehme, Pham, Roychoudhury 2016, "Coverage-based
//! Greybox Fuzzing as Markov Chain", section 4). One to three edits make a mutant; then `random` draws some
//! more steps.

use crate::archive::Archive;
use crate::strategy::random::Random;
use crate::strategy::{Plan, Source, Strategy};
use misrule_engine::Execution;
use misrule_world::{Choice, FaultProfile, Rng, Run};
use std::ops::ControlFlow;

/// Random executions get one in this many steps. They supply the schedules to mutate.
const PARTS: u64 = 10;

pub(crate) struct Corpus {
    random: Random,
    random_steps: u64,
    steps: u64,
}

impl Corpus {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self { random: Random::new(faults, steps_max), random_steps: 0, steps: 0 }
    }
}

impl Strategy for Corpus {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        let fresh = self.random.plan(archive, rng);
        let mutates = self.random_steps * PARTS > self.steps && archive.has_recipes();
        if mutates { Plan { source: Source::Mutant, ..fresh } } else { fresh }
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.random.pick(run, rng)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let steps = u64::from(run.steps()).max(1);
        self.steps += steps;
        if plan.source == Source::Mutant {
            return ControlFlow::Continue(());
        }
        self.random_steps += steps;
        self.random.learn(plan, run)
    }
}
