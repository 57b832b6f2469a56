//! `frontier`: returns to rare steps, and branches there with faults aimed at them.
//!
//! After Go-Explore (Ecoffet et al. 2021, "First return, then explore"). This file only divides the budget; the scheduler and
//! the mutators are in `afl`.

use super::{Context, Part, Plan, Source, Strategy, steps_cost};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Rng, Run};
use std::ops::ControlFlow;

pub(super) struct Frontier {
    steps_max: u32,
    /// Executions from the start get one part in this many of the cost. They bring the new roots.
    parts: u64,
    cost_of_roots: u64,
    cost: u64,
}

impl Frontier {
    pub(super) fn new(cx: Context) -> Self {
        let parts = if cx.without == Some(Part::Random) { 64 } else { 4 };
        Self { steps_max: cx.steps_max, parts, cost_of_roots: 0, cost: 0 }
    }
}

impl Strategy for Frontier {
    fn plan(&mut self, archive: &Archive, _rng: &mut Rng) -> Plan {
        let is_root = self.cost_of_roots * self.parts <= self.cost || !archive.has_recipes();
        Plan { source: if is_root { Source::Root } else { Source::Mutant }, ..Plan::fresh(self.steps_max, 0) }
    }

    /// Recipes draw all its choices.
    fn pick(&mut self, _run: &dyn Run, _rng: &mut Rng) -> Option<Choice> {
        None
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let cost = u64::from(steps_cost(run));
        self.cost += cost;
        self.cost_of_roots += if plan.source == Source::Root { cost } else { 0 };
        ControlFlow::Continue(())
    }
}
