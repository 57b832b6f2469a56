//! `pos`: random priorities, drawn anew for what races with the step that runs.
//!
//! After Yuan, Yang, Gu 2018, "Partial Order Aware Concurrency Sampling", section 4 (POS): each pending event
//! has a random priority, the highest runs, and those in a race with it draw anew. Here events are the first
//! messages of links and the timers that are set, and two race when they are of the same node; the choice
//! generator picks between the kinds.

use crate::archive::Archive;
use crate::strategy::priority::Priorities;
use crate::strategy::random::Random;
use crate::strategy::{Plan, Strategy};
use misrule_engine::Execution;
use misrule_world::{Choice, FaultProfile, NodeId, Rng, Run};
use std::ops::ControlFlow;

/// Partial order sampling.
pub(crate) struct Pos {
    random: Random,
    priorities: Priorities,
    /// Whether the next pick is the first of an execution.
    fresh: bool,
}

impl Pos {
    pub(crate) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self { random: Random::new(faults, steps_max), priorities: Priorities::default(), fresh: true }
    }
}

/// The node that a choice runs, stops or starts.
fn node_of(choice: Choice) -> Option<NodeId> {
    match choice {
        Choice::Crash { node, .. } => Some(node),
        called => called.caller(),
    }
}

impl Strategy for Pos {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        self.fresh = true;
        self.random.plan(archive, rng)
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        if std::mem::take(&mut self.fresh) {
            self.priorities.draw(enabled, 0, rng);
        }
        let drawn = self.random.pick(run, rng)?;
        let (choice, _) = self.priorities.highest_of_kind(drawn, enabled);
        if let Some(node) = node_of(choice) {
            self.priorities.redraw(node, enabled, rng);
        }
        Some(choice)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        self.random.learn(plan, run)
    }
}
