//! `frontier`: returns to rare steps, and branches there with faults aimed at them.
//!
//! After Go-Explore (Ecoffet et al. 2021, "First return, then explore"). This file only divides the budget;
//! the scheduler and the mutators are in `afl`.

use super::{Context, Plan, Source, Strategy, steps_cost};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Rng, Run};
use std::ops::ControlFlow;

/// About as long is an execution of `rounds`.
pub(super) const ROOT_STEPS: u32 = 1_000;

/// A part of `frontier` that a variant leaves out, to measure what it is worth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// Preferring rare cells.
    Picking,
    /// The mutator `extend`.
    Extension,
    /// Nearly all executions from the start.
    Random,
    /// Kicks, stories, aimed faults and splices.
    Mutants,
    /// The node that a cell's predicates name, and the yields of moves.
    Aiming,
    /// Branches of several lengths.
    Suffixes,
    Snapshots,
    /// All cells but the ends of the seeds, and all executions from the start.
    Cells,
}

pub(super) struct Frontier {
    steps_max: u32,
    /// Executions from the start get one part in this many of the cost. They bring the new roots.
    parts: Option<u64>,
    cost_of_roots: u64,
    cost: u64,
}

impl Frontier {
    pub(super) fn new(cx: Context) -> Self {
        let parts = match cx.without {
            Some(Part::Cells) => None,
            Some(Part::Random) => Some(64),
            // Only they try other settings.
            _ if cx.varies => Some(4),
            _ => Some(16),
        };
        Self { steps_max: cx.steps_max, parts, cost_of_roots: 0, cost: 0 }
    }
}

impl Strategy for Frontier {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        if self.cost == 0 && archive.has_recipes() {
            // As if a root had run a while ago. If each short task began with one, roots would get twice their share.
            self.cost_of_roots = rng.below(ROOT_STEPS).into();
        }
        let roots_are_due = self.parts.is_some_and(|parts| self.cost_of_roots * parts <= self.cost);
        let source = if roots_are_due || !archive.has_recipes() { Source::Root } else { Source::Mutant };
        Plan { source, ..Plan::fresh(self.steps_max, 0) }
    }

    /// Recipes draw all its choices.
    fn pick(&mut self, _run: &dyn Run, _rng: &mut Rng) -> Option<Choice> {
        None
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let cost = u64::from(steps_cost(run));
        self.cost += cost;
        if plan.source == Source::Root {
            self.cost_of_roots += cost;
        }
        ControlFlow::Continue(())
    }
}
