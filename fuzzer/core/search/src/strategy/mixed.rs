//! `mixed`: divides the cost among strategies that find different bugs.
//!
//! No strategy is best for every bug. In a long campaign, one with a sixteenth of the cost needs about 16
//! times as long as it would alone, and its share never depends on what was found so far. Cost is counted in
//! steps, with no factor for each strategy: such factors differ between targets.

use super::frontier::{Frontier, ROOT_STEPS};
use super::pct::Pct;
use super::random::Random;
use super::rounds::Rounds;
use super::{Context, Plan, Strategy, steps_cost};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Rng, Run};
use std::ops::ControlFlow;

struct Member {
    strategy: Box<dyn Strategy>,
    /// Its share of the cost, out of [`SHARES`].
    share: u64,
    spent: u64,
    /// Its next execution, if it plans ahead.
    planned: Option<Plan>,
}

impl Member {
    /// The member with the lowest value runs next.
    fn due(&self) -> u64 {
        let planned = self.planned.as_ref().map_or(0, |plan| u64::from(plan.tail));
        (self.spent + planned) / self.share
    }
}

/// The strategy.
pub(super) struct Mixed {
    members: [Member; 4],
    /// The member that runs.
    now: usize,
}

/// The position of `frontier`, the only member that learns from lenses.
const GUIDED: usize = 0;
const ROUNDS: usize = 1;
/// Members from this position on plan ahead, and wait until their share covers the plan. One of their long
/// executions would otherwise take a third of a short task.
const FIRST_WALK: usize = 2;

/// A step that lenses look at costs about as much as this many others.
const LOOK: u64 = 2;

/// The sum of all shares.
const SHARES: u64 = 64;

impl Mixed {
    pub(super) fn new(cx: Context) -> Self {
        let Context { faults, steps_max, .. } = cx;
        let member = |share, strategy| Member { strategy, share, spent: 0, planned: None };
        // The first generation is mostly `rounds`: most bugs fall to it before guidance would pay for itself.
        let is_warming_up = cx.generation <= 1;
        let guided = if is_warming_up { 4 } else { 59 };
        let walk = 2;
        let mut members = [
            member(guided, Box::new(Frontier::new(cx))),
            member(SHARES - guided - 2 * walk, Box::new(Rounds::new(faults, steps_max))),
            member(walk, Box::new(Random::new(faults, steps_max))),
            member(walk, Box::new(Pct::new(faults, steps_max))),
        ];
        // Otherwise it would run in each short task. The roots of `frontier` do much the same work.
        members[ROUNDS].spent = if is_warming_up { 0 } else { ROOT_STEPS.into() };
        assert!(members.iter().all(|member| member.share > 0), "every strategy gets its turn");
        Self { members, now: GUIDED }
    }
}

impl Strategy for Mixed {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        for Member { strategy, planned, .. } in &mut self.members[FIRST_WALK..] {
            planned.get_or_insert_with(|| strategy.plan(archive, rng));
        }
        let behind = self.members.iter().enumerate().min_by_key(|(_, member)| member.due());
        self.now = behind.map_or(GUIDED, |(at, _)| at);
        let member = &mut self.members[self.now];
        let plan = member.planned.take().unwrap_or_else(|| member.strategy.plan(archive, rng));
        // Keys would only slow the other members down.
        Plan { keys: plan.keys && self.now == GUIDED, ..plan }
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.members[self.now].strategy.pick(run, rng)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let member = &mut self.members[self.now];
        let factor = if plan.keys { LOOK } else { 1 };
        member.spent += u64::from(steps_cost(run)) * factor;
        member.strategy.learn(plan, run)
    }
}
