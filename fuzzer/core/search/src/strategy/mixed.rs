//! `mixed`: shares of the cost for strategies that find different bugs.
//!
//! No strategy is best for every bug. One that has a sixteenth of the cost needs about 16 times as long as it would alone in a long
//! campaign, and its share never depends on what was found so far. Most bugs fall to `rounds` at once, so the first generation hardly pays
//! for guidance.

use super::frontier::Frontier;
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
    /// Its share of the cost, in 32nds.
    share: u64,
    spent: u64,
    /// Its next execution, if it plans ahead.
    planned: Option<Plan>,
}

impl Member {
    /// The member with the lowest value runs next.
    fn due(&self) -> u64 {
        (self.spent + self.planned.as_ref().map_or(0, |plan| plan.tail.into())) / self.share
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
/// Members from this position on plan ahead, and wait until their share covers the plan. One of their long executions would otherwise
/// take a third of a short task.
const FIRST_WALK: usize = 2;

/// A step that lenses look at costs about as much as this many others.
const LOOK: u64 = 2;

impl Mixed {
    pub(super) fn new(cx: Context) -> Self {
        let Context { faults, steps_max, .. } = cx;
        let member = |share, strategy| Member { strategy, share, spent: 0, planned: None };
        let (guided, walks) = if cx.generation <= 1 { (2, 1) } else { (26, 2) };
        let members = [
            member(guided, Box::new(Frontier::new(cx))),
            member(32 - guided - 2 * walks, Box::new(Rounds::new(faults, steps_max))),
            member(walks, Box::new(Random::new(faults, steps_max))),
            member(walks, Box::new(Pct::new(faults, steps_max))),
        ];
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
        Plan { keys: plan.keys && self.now == GUIDED, ..plan }
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.members[self.now].strategy.pick(run, rng)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let member = &mut self.members[self.now];
        member.spent += u64::from(steps_cost(run)) * if plan.keys { LOOK } else { 1 };
        member.strategy.learn(plan, run)
    }
}
