//! Strategy: what runs next. One file a strategy; `docs/search.md` describes each.

mod baselines;
mod division;
mod exhaustive;
mod frontier;
mod ladder;
mod mixed;
mod pct;
mod priority;
mod random;
mod rounds;
mod table;

pub(crate) use division::Division;
pub(crate) use rounds::{Disks, Rounds};
pub use table::{Listens, STRATEGIES, StrategyEntry, VARIANTS};
pub(crate) use table::{Mutants, Part};

use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, FaultProfile, Key, Rng, Run};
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
    /// How many steps to draw from the start; mutators decide that themselves.
    pub tail: u32,
    /// Which of the strategy's arms this is; meaningful to the strategy only.
    pub arm: usize,
    /// Whether lenses look at the execution. Where they do not, it is faster and shows nothing new.
    pub keys: bool,
}

/// Who makes an execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The strategy picks each choice.
    Strategy,
    /// `rounds` draws it from a seed, so that branches can resume the sampler anywhere in it.
    Root,
    /// LibAFL schedules a kept schedule and mutates it.
    Mutant,
}

impl Plan {
    /// To draw so many steps from the start.
    pub fn fresh(tail: u32, arm: usize) -> Self {
        Self { source: Source::Strategy, tail, arm, keys: true }
    }
}

/// What a strategy is made for.
#[derive(Clone, Copy)]
struct Context {
    faults: FaultProfile,
    steps_max: u32,
    generation: u32,
    without: Option<Part>,
}

/// What an execution has cost, in steps; at least 1. Taking up a snapshot costs more the deeper it is. Replays that make a snapshot
/// are not counted: they depend on the worker.
pub(crate) fn steps_cost(run: &Execution) -> u32 {
    (run.steps() + if run.resumed > 0 { 30 + run.resumed / 24 } else { 0 }).max(1)
}
