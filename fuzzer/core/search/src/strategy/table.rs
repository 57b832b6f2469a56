//! The strategies by name.

use super::baselines::{BonusMaxRl, Mallory, ModelFuzz, Pos};
use super::exhaustive::Exhaustive;
use super::mixed::Mixed;
use super::pct::Pct;
use super::random::Random;
use super::rounds::Rounds;
use super::{Context, Part, Strategy, TaskSizing};
use misrule_world::FaultProfile;

/// The lenses that guide a strategy if the user names none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultLenses {
    /// No lens: the strategy ignores coverage.
    Nothing,
    /// Shapes, predicates and goals, as far as the target has them.
    Standard,
    /// The lens or signal that it was published with, if the target has that.
    Named(&'static str),
}

/// A strategy by its name.
#[derive(Clone, Copy, Debug)]
pub struct StrategyEntry {
    /// The name.
    pub name: &'static str,
    /// One sentence.
    pub about: &'static str,
    /// Its lenses if the user names none.
    pub default_lenses: DefaultLenses,
    /// Whether it exists only to be compared with others, so that lists for users leave it out.
    pub is_for_experiments: bool,
    pub(crate) task_sizing: TaskSizing,
    /// Whether it keeps schedules, and branches from them.
    pub(crate) is_guided: bool,
    pub(crate) without: Option<Part>,
    make: fn(Context) -> Box<dyn Strategy>,
}

impl StrategyEntry {
    /// All of [`STRATEGIES`] and [`VARIANTS`].
    pub fn all() -> impl Iterator<Item = &'static Self> {
        STRATEGIES.iter().chain(&VARIANTS)
    }

    /// The strategy of that name.
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|strategy| strategy.name == name)
    }

    /// Whether the strategy supports varied settings. It does not if it carries choices or states from one
    /// execution to the next.
    pub fn can_vary(&self) -> bool {
        self.task_sizing != TaskSizing::Whole
    }

    /// The strategy, for a task of this generation, counted from 1. No execution is longer than `steps_max`
    /// steps. With `watches_all`, lenses look at every execution of `rounds` in a mixture.
    pub fn make(
        &self,
        faults: FaultProfile,
        steps_max: u32,
        generation: u32,
        watches_all: bool,
    ) -> Box<dyn Strategy> {
        (self.make)(Context { faults, steps_max, generation, watches_all, is_guided_at_once: false })
    }

    /// The strategy with shares that are the same in each generation.
    pub(crate) fn make_guided_at_once(&self, faults: FaultProfile, steps_max: u32) -> Box<dyn Strategy> {
        (self.make)(Context { faults, steps_max, generation: 1, watches_all: true, is_guided_at_once: true })
    }
}

const fn unguided(
    name: &'static str,
    about: &'static str,
    make: fn(Context) -> Box<dyn Strategy>,
) -> StrategyEntry {
    StrategyEntry {
        name,
        about,
        default_lenses: DefaultLenses::Nothing,
        is_for_experiments: false,
        task_sizing: TaskSizing::Long,
        is_guided: false,
        without: None,
        make,
    }
}

const fn frontier(name: &'static str, about: &'static str) -> StrategyEntry {
    let entry = unguided(name, about, |cx| Box::new(Mixed::frontier(cx)));
    StrategyEntry {
        default_lenses: DefaultLenses::Standard,
        task_sizing: TaskSizing::Short,
        is_guided: true,
        ..entry
    }
}

/// A published method that learns within one process, so its campaign is one task.
const fn published(to: &'static str, entry: StrategyEntry) -> StrategyEntry {
    let entry = for_experiments(entry);
    StrategyEntry { default_lenses: DefaultLenses::Named(to), task_sizing: TaskSizing::Whole, ..entry }
}

const fn for_experiments(entry: StrategyEntry) -> StrategyEntry {
    StrategyEntry { is_for_experiments: true, ..entry }
}

const fn variant(name: &'static str, about: &'static str, without: Part) -> StrategyEntry {
    for_experiments(StrategyEntry { without: Some(without), ..frontier(name, about) })
}

/// The strategies, the default first.
pub const STRATEGIES: [StrategyEntry; 11] = [
    StrategyEntry {
        make: |cx| Box::new(Mixed::new(cx)),
        ..frontier(
            "mixed",
            "the default: mostly `rounds` for a short while, then half guided; some `random` and `pct`",
        )
    },
    frontier(
        "frontier",
        "returns to rare states and tries each kind of action there; a quarter `rounds` from the start",
    ),
    unguided(
        "rounds",
        "round by round: one node acts, often with a bare majority; then requests, deliveries, \
         perhaps a crash",
        |cx| Box::new(Rounds::new(cx.faults, cx.steps_max)),
    ),
    unguided("random", "picks enabled choices by weight, in executions of 30 to 30,000 steps", |cx| {
        Box::new(Random::new(cx.faults, cx.steps_max))
    }),
    unguided(
        "pct",
        "random priorities of links and timers, and few points at which one falls (Burckhardt et al. 2010)",
        |cx| Box::new(Pct::new(cx.faults, cx.steps_max)),
    ),
    for_experiments(unguided(
        "pos",
        "random priorities, redrawn for what races with the step that runs (Yuan et al. 2018)",
        |cx| Box::new(Pos::new(cx.faults, cx.steps_max)),
    )),
    published(
        "message",
        unguided(
            "modelfuzz",
            "swaps choices in schedules that reached new model states (Gulcan et al. 2025)",
            |cx| Box::new(ModelFuzz::new(cx.faults, cx.steps_max, false)),
        ),
    ),
    published(
        "message",
        unguided("modelfuzz-as-published", "the same, with the defects of the published code", |cx| {
            Box::new(ModelFuzz::new(cx.faults, cx.steps_max, true))
        }),
    ),
    published(
        "detailed",
        unguided(
            "bonus-max-rl",
            "tabular Q-learning with a bonus for rare states (Borgarelli et al. 2024)",
            |cx| Box::new(BonusMaxRl::new(cx.faults, cx.steps_max)),
        ),
    ),
    published(
        "happens-before",
        unguided(
            "mallory",
            "Q-learning over the timeline picks the kinds of faults (Meng et al. 2023)",
            |cx| Box::new(Mallory::new(cx.faults, cx.steps_max)),
        ),
    ),
    StrategyEntry {
        task_sizing: TaskSizing::Whole,
        ..unguided(
            "exhaustive",
            "every schedule of 60 steps with at most two delays, then ends (Emmi et al. 2011)",
            |cx| Box::new(Exhaustive::new(cx.faults, cx.steps_max)),
        )
    },
];

/// Variants of `frontier`, for the ablation experiments of `benches/search`. The one without snapshots also
/// serves targets that cannot have any.
pub const VARIANTS: [StrategyEntry; 7] = [
    variant("frontier-without-picking", "returns to any coverage point, not to rare ones", Part::Picking),
    variant(
        "frontier-without-extension",
        "never lengthens a branch that begins with a replay",
        Part::Extension,
    ),
    variant("frontier-without-mutants", "takes no actions, and puts no fault inside a step", Part::Mutants),
    variant(
        "frontier-without-aiming",
        "actions hit the node that ran, not the one that predicates name",
        Part::Aiming,
    ),
    variant("frontier-without-tuning", "never mutates the parameters of the sampler", Part::Tuning),
    variant("frontier-without-suffixes", "all branches have one length", Part::Suffixes),
    variant("frontier-without-snapshots", "every return is a replay", Part::Snapshots),
];
