//! `pct`: priorities that change at few points.
//!
//! After Burckhardt, Kothari, Musuvathi, Nagarakatte 2010, "A Randomized Scheduler with Probabilistic
//! Guarantees of Finding Bugs", section 3: each thread has a random priority, the highest that is enabled
//! runs, and at `d - 1` random steps the one that runs falls below all others. Here links and timers are the
//! threads; the choice generator picks between the kinds, and `d` is drawn for each execution, since nobody
//! knows a bug's depth.

use super::priority::Priorities;
use super::random::Random;
use super::{Plan, Strategy};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Enabled, FaultProfile, Rng, Run};
use std::ops::ControlFlow;

/// The largest depth `d` that is drawn. The paper's guarantee falls exponentially with the depth.
const DEPTH_MAX: u32 = 8;

/// Probabilistic concurrency testing.
pub(super) struct Pct {
    random: Random,
    priorities: Priorities,
    /// A stack of the remaining change points, the earliest on top. At each, a priority is lowered.
    changes: Vec<u32>,
    picks: u32,
    /// How many steps are planned; 0 once priorities are drawn.
    planned: u32,
}

impl Pct {
    pub(super) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self {
            random: Random::new(faults, steps_max),
            priorities: Priorities::default(),
            changes: Vec::with_capacity(DEPTH_MAX as usize),
            picks: 0,
            planned: 0,
        }
    }

    fn begin(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let planned = std::mem::take(&mut self.planned);
        self.picks = 0;
        // The lowest priorities are reserved for the change points.
        self.priorities.draw(enabled, u64::from(DEPTH_MAX), rng);
        self.changes.clear();
        let changes = rng.below(DEPTH_MAX);
        self.changes.extend((0..changes).map(|_| rng.below(planned)));
        self.changes.sort_unstable_by(|a, b| b.cmp(a));
    }
}

impl Strategy for Pct {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        let plan = self.random.plan(archive, rng);
        self.planned = plan.tail;
        plan
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        if self.planned > 0 {
            self.begin(enabled, rng);
        }
        let drawn = self.random.pick(run, rng)?;
        let (choice, place) = self.priorities.highest_of_kind(drawn, enabled);
        if let Some(place) = place {
            // If a fault came at a change point, the change waits for the next delivery or timer.
            while self.changes.last().is_some_and(|change| *change <= self.picks) {
                self.changes.pop();
                // Each change falls below the one before.
                let priority = self.changes.len() as u64;
                debug_assert!(priority < u64::from(DEPTH_MAX), "it falls below all drawn priorities");
                self.priorities.set(place, priority);
            }
        }
        self.picks += 1;
        Some(choice)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        self.random.learn(plan, run)
    }
}
