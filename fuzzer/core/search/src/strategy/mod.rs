//! Strategies decide what runs next. Each has its own file, and `docs/reference/search.md` describes them.

mod baselines;
mod division;
mod exhaustive;
mod ladder;
mod mixed;
mod pct;
mod priority;
mod random;
mod rounds;
mod table;

pub(crate) use division::Division;

pub(crate) use table::Mutants;
pub use table::{Listens, STRATEGIES, StrategyEntry, VARIANTS};

use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Enabled, FaultProfile, Key, Rng, Run};
use std::ops::ControlFlow;

/// Decides what runs next.
pub trait Strategy {
    /// Before an execution: who makes it, and how long it is.
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan;

    /// Inside an execution that it draws: the next choice, or `None` when nothing can happen.
    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice>;

    /// After each step of such an execution that made keys.
    fn saw(&mut self, _keys: &[Key], _archive: &Archive) {}

    /// After the execution. `Break` says that nothing is left to run.
    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()>;
}

/// What to execute.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Who makes the execution.
    pub source: Source,
    /// How many steps to draw from the start. Mutants ignore it.
    pub tail: u32,
    /// Which of its alternatives the strategy chose, such as a length. Only the strategy reads it.
    pub arm: usize,
    /// Whether lenses look at the execution. Without them it is faster, but finds no coverage.
    pub keys: bool,
}

/// Who makes an execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The strategy picks each choice.
    Strategy,
    /// The sampler of branches draws it from a seed, so that they can resume that anywhere in it.
    Root,
    /// LibAFL schedules a kept schedule and mutates it.
    Mutant,
}

impl Plan {
    /// A plan to draw `tail` steps from the start.
    pub fn fresh(tail: u32, arm: usize) -> Self {
        Self { source: Source::Strategy, tail, arm, keys: true }
    }
}

/// A part of `frontier` that a variant leaves out, to measure what it is worth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// Preferring rare cells.
    Picking,
    /// The mutator `extend`.
    Extension,
    /// Nearly all executions from the start.
    Random,
    /// Actions, and faults inside a step.
    Mutants,
    /// Acting on the node that a cell's predicates name.
    Aiming,
    /// Mutations of the sampler's parameters.
    Tuning,
    /// Branches of several lengths.
    Suffixes,
    Snapshots,
    /// All cells but the ends of the seeds, and all executions from the start.
    Cells,
}

/// The arguments of a strategy's constructor.
#[derive(Clone, Copy)]
struct Context {
    faults: FaultProfile,
    steps_max: u32,
    generation: u32,
    /// Whether lenses look at every execution of `rounds` in a mixture.
    watches_all: bool,
    without: Option<Part>,
}

/// Whether the contract allows a choice in this state. Strategies pick no others.
pub(crate) fn is_allowed(choice: Choice, enabled: &Enabled) -> bool {
    match choice {
        Choice::Crash { node, .. } => enabled.may_crash(node),
        // The drawer may aim a crash point at any restart. The world decides whether it applies.
        Choice::CrashAt { .. } => true,
        _ => enabled.contract.allows(choice.kind()),
    }
}

/// What an execution has cost, in steps; at least 1. Replays that make a snapshot are not counted, because
/// they depend on the worker's cache.
pub(crate) fn steps_cost(run: &Execution) -> u32 {
    // An estimate: restoring a snapshot takes longer the deeper it is.
    let restoring = if run.resumed > 0 { 30 + run.resumed / 24 } else { 0 };
    (run.steps() + restoring).max(1)
}
