//! Strategies decide what runs next. Each has its own file, and `docs/guides/coverage.md` describes them.

mod baselines;
mod exhaustive;
mod lengths;
mod mixed;
mod pct;
mod priority;
mod random;
mod rounds;
mod table;
mod task_sizing;

pub(crate) use task_sizing::TaskSizing;

pub use table::{DefaultLenses, STRATEGIES, StrategyEntry, VARIANTS};

use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, Enabled, FaultProfile, Key, Rng, Run};
use std::ops::ControlFlow;

/// Decides what runs next.
pub trait Strategy {
    /// Whether some of its executions branch from kept states.
    fn branches(&self) -> bool {
        false
    }

    /// Plans the next execution: its source and its length.
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan;

    /// The next choice of an execution that the strategy draws itself, or `None` when nothing can happen.
    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice>;

    /// Called after each step of such an execution, if the step has keys.
    fn on_keys(&mut self, _keys: &[Key], _archive: &Archive) {}

    /// Called after the execution. `Break` means that nothing is left to run.
    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()>;
}

/// The plan for one execution.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Where the choices come from.
    pub source: Source,
    /// How many steps to draw from the start. Mutants ignore it.
    pub tail: u32,
    /// Which of its alternatives the strategy chose, such as a length. Only the strategy reads it.
    pub arm: usize,
    /// Whether lenses run. Without them the execution is faster, but finds no coverage.
    pub keys: bool,
}

/// Where the choices of an execution come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The strategy picks each choice.
    Strategy,
    /// A sampler draws them from a recipe's seed, so that branches can resume the sampler at any step.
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

/// A part of `frontier` that a variant leaves out, for ablation experiments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// Preferring rare cells.
    Picking,
    /// The mutator `extend`.
    Extension,
    /// Actions, and faults inside a step.
    Mutants,
    /// Acting on the node that a cell's predicates name.
    Aiming,
    /// Mutations of the sampler's parameters.
    Tuning,
    /// Branches of several lengths.
    Suffixes,
    Snapshots,
}

/// The arguments of a strategy's constructor.
#[derive(Clone, Copy)]
struct Context {
    faults: FaultProfile,
    steps_max: u32,
    generation: u32,
    /// Whether lenses run in every execution of `rounds` within `mixed`.
    watches_all: bool,
    is_guided_at_once: bool,
}

/// Whether the contract allows a choice in this state. Strategies pick no others.
pub(crate) fn is_allowed(choice: Choice, enabled: &Enabled) -> bool {
    match choice {
        Choice::Crash { node, .. } => enabled.may_crash(node),
        // The choice generator may aim a crash point at any restart. The world decides whether it applies.
        Choice::CrashAt { .. } => true,
        _ => enabled.contract.allows(choice.kind()),
    }
}

/// With this, a branch that counts work costs about as many steps as a branch of other targets has.
const CALLS_PER_STEP: u64 = 16;
/// The estimated cost of restoring a snapshot, in steps. It is no measured time, because a clock would make
/// results depend on the machine.
const RESTORE_STEPS: u32 = 30;
/// A deeper state is larger, so restoring it costs one more step for this many of its depth.
const DEPTH_PER_RESTORE_STEP: u32 = 24;

/// The cost of an execution, in steps; at least 1. Replays that make a snapshot are not counted, because
/// they depend on the worker's cache.
pub(crate) fn steps_cost(run: &Execution) -> u32 {
    if let Some(work) = run.work {
        // One step may be a millisecond's wait or a restart, so the system calls count instead.
        return u32::try_from(u64::from(RESTORE_STEPS) + work / CALLS_PER_STEP).unwrap_or(u32::MAX);
    }
    let restoring = if run.resumed > 0 { RESTORE_STEPS + run.resumed / DEPTH_PER_RESTORE_STEP } else { 0 };
    (run.steps() + restoring).max(1)
}
