//! `mixed` and `frontier`: divide the cost between guided and unguided search.
//!
//! Guided search returns to rare states and branches there, after Go-Explore (Ecoffet et al. 2021, "First
//! return, then explore"). Its scheduler and mutators are in `afl`. No search is best for every bug, so the
//! shares never depend on what was found: a member with half of the cost needs at most about twice as long as
//! it would alone.

use super::pct::Pct;
use super::random::Random;
use super::rounds::Rounds;
use super::{Context, Plan, Source, Strategy, steps_cost};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Rng, Run};
use std::ops::ControlFlow;

/// An execution of `rounds` has about this many steps.
const ROOT_STEPS: u32 = 1_000;
/// Until this many executions have run, every state looks rare.
const ROOTS_MIN: u64 = 4;

/// The relative cost of a step without lenses, with lenses, and in a mutant, which includes the replay that
/// makes its snapshot. These ratios were measured once; a clock would make the results depend on the machine.
const PLAIN_COST: u64 = 10;
const KEYED_COST: u64 = 12;
const MUTANT_COST: u64 = 14;

/// Shares of the cost that climbing leaves, in 64ths.
#[derive(Clone, Copy)]
struct Shares {
    /// Executions of the sampler with lenses on. They supply the schedules to mutate.
    roots: u64,
    mutants: u64,
    rounds: u64,
    /// The share of `random`, and also that of `pct`.
    walks: u64,
}

impl Shares {
    /// The first generation of `mixed` has no branches. With the default 8 shards, it lasts for 100,000
    /// steps. Trying each rare state once takes a few hundred thousand, and `rounds` finds most bugs sooner
    /// than that.
    const EARLY: Self = Self { roots: 8, mutants: 0, rounds: 52, walks: 2 };
    /// The next two generations, up to about 300,000 steps.
    const GROWING: Self = Self { roots: 20, mutants: 16, rounds: 26, walks: 1 };
    /// From then on, branches get half of the cost, and never more: general lenses have shown no gain from
    /// them (`docs/evidence/benchmarks.md`).
    const LATE: Self = Self { roots: 14, mutants: 32, rounds: 16, walks: 1 };
    /// For a scenario, and for targets whose tactics ask for it.
    const GUIDED_AT_ONCE: Self = Self { roots: 32, mutants: 32, rounds: 0, walks: 0 };
    /// `frontier` runs roots only to supply the schedules to mutate.
    const FRONTIER: Self = Self { roots: 16, mutants: 48, rounds: 0, walks: 0 };
}

struct Member {
    /// `None` if recipes draw its choices.
    strategy: Option<Box<dyn Strategy>>,
    source: Source,
    share: u64,
    spent: u64,
    /// Whether it waits until its share covers its next plan. One long random walk would fill a short task.
    waits_for_share: bool,
    planned: Option<Plan>,
}

impl Member {
    /// The member with the lowest value runs next.
    fn due(&self) -> u64 {
        let planned =
            self.planned.as_ref().filter(|_| self.waits_for_share).map_or(0, |plan| u64::from(plan.tail));
        (self.spent + planned * PLAIN_COST).checked_div(self.share).unwrap_or(u64::MAX)
    }
}

pub(super) struct Mixed {
    members: [Member; 5],
    steps_max: u32,
    /// The member that runs; `None` before the first execution.
    now: Option<usize>,
}

impl Mixed {
    /// The default strategy. Its share of guidance grows with the campaign.
    pub(super) fn new(cx: Context) -> Self {
        let mut shares = match cx.generation {
            _ if cx.is_guided_at_once => Shares::GUIDED_AT_ONCE,
            0 | 1 => Shares::EARLY,
            2 | 3 => Shares::GROWING,
            _ => Shares::LATE,
        };
        if cx.watches_all {
            shares.roots += std::mem::take(&mut shares.rounds);
        }
        Self::with(shares, cx)
    }

    /// Guided search alone.
    pub(super) fn frontier(cx: Context) -> Self {
        Self::with(Shares::FRONTIER, cx)
    }

    fn with(shares: Shares, Context { faults, steps_max, .. }: Context) -> Self {
        let member = |share, source| Member {
            strategy: None,
            source,
            share,
            spent: 0,
            waits_for_share: false,
            planned: None,
        };
        let unguided =
            |share, strategy| Member { strategy: Some(strategy), ..member(share, Source::Strategy) };
        let members = [
            member(shares.roots, Source::Root),
            member(shares.mutants, Source::Mutant),
            unguided(shares.rounds, Box::new(Rounds::new(faults, steps_max))),
            Member {
                waits_for_share: true,
                ..unguided(shares.walks, Box::new(Random::new(faults, steps_max)))
            },
            Member { waits_for_share: true, ..unguided(shares.walks, Box::new(Pct::new(faults, steps_max))) },
        ];
        Self { members, steps_max, now: None }
    }
}

impl Strategy for Mixed {
    fn branches(&self) -> bool {
        self.members.iter().any(|member| member.source == Source::Mutant && member.share > 0)
    }

    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        if self.now.is_none() && archive.has_recipes() {
            // Start roots with a random cost. If each short task began with a root, roots would exceed their
            // share.
            self.members[0].spent = u64::from(rng.below(ROOT_STEPS)) * KEYED_COST;
        }
        for member in &mut self.members {
            if let Some(strategy) = &mut member.strategy {
                member.planned.get_or_insert_with(|| Plan { keys: false, ..strategy.plan(archive, rng) });
            }
        }
        let can_mutate = archive.has_recipes() && archive.runs() >= ROOTS_MIN;
        let able = (0..).zip(&self.members).filter(|(_, it)| can_mutate || it.source != Source::Mutant);
        let now = able.min_by_key(|(_, member)| member.due()).map_or(0, |(at, _)| at);
        self.now = Some(now);
        let member = &mut self.members[now];
        member.planned.take().unwrap_or(Plan { source: member.source, ..Plan::fresh(self.steps_max, 0) })
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.members[self.now?].strategy.as_mut()?.pick(run, rng)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let member = &mut self.members[self.now.expect("each execution was planned")];
        let factor = match plan.source {
            Source::Strategy => PLAIN_COST,
            Source::Root => KEYED_COST,
            Source::Mutant => MUTANT_COST,
        };
        member.spent += u64::from(steps_cost(run)) * factor;
        member.strategy.as_mut().map_or(ControlFlow::Continue(()), |strategy| strategy.learn(plan, run))
    }
}
