//! Strategy: what runs next. One file a strategy; `docs/search.md` describes each.

mod exhaustive;
mod frontier;
mod ladder;
mod mixed;
mod pct;
mod priority;
mod random;
mod rounds;

use crate::archive::Archive;
use crate::path::Path;
use misrule_engine::Execution;
use misrule_world::{Choice, FaultProfile, Rng, Run, Snapshot};
use std::ops::ControlFlow;

/// Decides what runs next.
pub trait Strategy {
    /// Before an execution: where to start from, and how many steps to draw after it.
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan;

    /// Inside the tail: the next choice, or `None` when nothing can happen.
    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice>;

    /// After the execution. `Break` says that nothing is left to run.
    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()>;
}

/// What to execute.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Where to start from: the start, or a path to a cell.
    pub path: Path,
    /// The cell at the end of the path, if that is one.
    pub cell: Option<(u8, u8, u64)>,
    /// The state at the end of the path, where the archive holds it.
    pub snapshot: Option<Snapshot>,
    /// Whether the path is to be mutated before it is executed.
    pub mutate: bool,
    /// How many steps to draw after it.
    pub tail: u32,
    /// Which of the strategy's arms this is; meaningful to the strategy only.
    pub arm: usize,
    /// Whether lenses look at the execution. Where they do not, it is faster and shows nothing new.
    pub keys: bool,
}

impl Plan {
    /// To draw so many steps from the start.
    pub fn fresh(tail: u32, arm: usize) -> Self {
        let (path, cell, snapshot) = (Path::default(), None, None);
        Self { path, cell, snapshot, mutate: false, tail, arm, keys: true }
    }
}

/// What an execution has cost, in steps that no lens looks at; at least 1.
fn cost(plan: &Plan, run: &Execution) -> u64 {
    /// A step that lenses look at takes 2.6 to 3.3 times as long as one of `random`; counting three did not pay.
    const LOOK: u64 = 2;
    /// What taking up a snapshot costs.
    const RETURN: u64 = 40;
    let steps = u64::from(run.steps()) * if plan.keys { LOOK } else { 1 };
    (steps + if run.resumed > 0 { RETURN } else { 0 }).max(1)
}

/// A strategy by its name.
#[derive(Clone, Copy, Debug)]
pub struct StrategyEntry {
    /// The name.
    pub name: &'static str,
    /// One sentence.
    pub about: &'static str,
    /// Whether it learns from the keys of lenses and signals.
    pub learns: bool,
    /// Whether it goes through its schedules in one order, so that a campaign cannot be divided.
    pub is_whole: bool,
    make: Make,
}

type Make = fn(FaultProfile, usize, u32) -> Box<dyn Strategy>;

impl StrategyEntry {
    /// The strategy of that name.
    pub fn named(name: &str) -> Option<&'static Self> {
        STRATEGIES.iter().find(|strategy| strategy.name == name)
    }
}

/// The strategies that exist, the default first.
pub const STRATEGIES: [StrategyEntry; 6] = [
    StrategyEntry {
        name: "mixed",
        about: "the default: 5/8 of the cost for `rounds`, 1/4 for `frontier`, 1/16 each for `random` and `pct`",
        learns: true,
        is_whole: false,
        make: |faults, lenses, steps_max| Box::new(mixed::Mixed::new(faults, lenses, steps_max)),
    },
    StrategyEntry {
        name: "frontier",
        about: "half `rounds` from the start, half from rarely visited cells and mutants of kept schedules",
        learns: true,
        is_whole: false,
        make: |faults, lenses, steps_max| Box::new(frontier::Frontier::new(faults, lenses, steps_max)),
    },
    StrategyEntry {
        name: "rounds",
        about: "round by round: one node acts, often with a bare majority; then requests, deliveries, perhaps a crash",
        learns: false,
        is_whole: false,
        make: |faults, _, steps_max| Box::new(rounds::Rounds::new(faults, steps_max)),
    },
    StrategyEntry {
        name: "random",
        about: "picks enabled choices by weight, in executions of 30 to 30,000 steps",
        learns: false,
        is_whole: false,
        make: |faults, _, steps_max| Box::new(random::Random::new(faults, steps_max)),
    },
    StrategyEntry {
        name: "pct",
        about: "random priorities of links and timers, and few points at which one falls (Burckhardt et al. 2010)",
        learns: false,
        is_whole: false,
        make: |faults, _, steps_max| Box::new(pct::Pct::new(faults, steps_max)),
    },
    StrategyEntry {
        name: "exhaustive",
        about: "every schedule of 60 steps with at most two delays, then ends (Emmi et al. 2011)",
        learns: false,
        is_whole: true,
        make: |faults, _, steps_max| Box::new(exhaustive::Exhaustive::new(faults, steps_max)),
    },
];

/// The strategy of that name, or `None`. No execution is longer than `steps_max` steps.
pub fn strategy(
    name: &str,
    faults: FaultProfile,
    lenses: usize,
    steps_max: u32,
) -> Option<Box<dyn Strategy>> {
    StrategyEntry::named(name).map(|strategy| (strategy.make)(faults, lenses, steps_max))
}
