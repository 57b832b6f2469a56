//! The options and the results of model checking.

use crate::error::Error;
use crate::follow::Refusal;
use crate::runtime::Progress;
use crate::spec::Stage;
use crate::value::Value;

/// The options of [`Spec::explore`](crate::Spec::explore).
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The maximum number of distinct states.
    pub max_states: u64,
    /// Whether a state without successors is a failure. `CHECK_DEADLOCK FALSE` in the configuration overrides
    /// this.
    pub deadlock: bool,
    /// Whether to check liveness: the conjuncts of properties other than initial predicates, `[]P` and
    /// `[][A]_v`.
    pub liveness: bool,
    /// How many threads compute successors. It changes no result.
    pub workers: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { max_states: u64::MAX, deadlock: true, liveness: true, workers: 1 }
    }
}

/// The result of [`Spec::explore`](crate::Spec::explore).
#[derive(Clone, Debug, Default)]
pub struct Explored {
    /// Distinct states that satisfy the constraints. In a simulation, the states of all behaviors.
    pub states: u64,
    /// The number of initial states. In a simulation, the number of behaviors.
    pub initial: u64,
    /// All states that were computed. TLC also counts each way in which a guard holds.
    pub generated: u64,
    /// The number of states on the longest shortest path.
    pub depth: u64,
    /// Whether all states were visited, or all behaviors of a simulation drawn.
    pub complete: bool,
    /// Whether the specification has ended the search, with `TLCSet("exit", TRUE)`.
    pub exited: bool,
    /// How often each of [`Spec::labels`](crate::Spec::labels) was taken.
    pub taken: Vec<u64>,
    /// The actions that were never taken, if the search is complete. An unnamed action is identified by its
    /// source position.
    pub never_taken: Vec<String>,
    /// The properties of which misrule could not check a conjunct.
    pub unchecked: Vec<Unchecked>,
    /// Whether liveness holds only because no fair behavior stays within the constraints.
    pub is_vacuous: bool,
    /// The first violation found.
    pub counterexample: Option<Counterexample>,
}

/// A property that was not fully checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unchecked {
    /// The property's name in the configuration.
    pub name: String,
    /// The reason, in one sentence.
    pub why: String,
}

/// A behavior that shows a violation. It is a shortest one, unless it has a cycle or comes from a simulation.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// The violation.
    pub broken: Broken,
    /// The states, starting with an initial one.
    pub behavior: Vec<Stage>,
    /// For an infinite behavior, the index of the state that follows the last one. If the behavior ends by
    /// stuttering, that is the last index.
    pub cycle: Option<usize>,
    /// For each state, the record that `ALIAS` makes of it, if there is one.
    pub aliases: Vec<Option<Value>>,
    /// Why the last state has no successor, if the specification has read a trace of JSON lines and is stuck.
    pub obstacle: Option<TraceMismatch>,
    /// The false formula, if the last step violates a property.
    pub reason: Option<Refusal>,
}

/// Where a recorded trace stops being a behavior of its specification.
#[derive(Clone, Debug)]
pub struct TraceMismatch {
    /// The file and the line that the next step looks at most, if it looks at any.
    pub line: Option<(String, u32)>,
    /// The action that got furthest.
    pub refusal: Refusal,
}

/// The violation that a [`Counterexample`] shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Broken {
    /// The invariant of this name is false in the last state.
    Invariant(String),
    /// No step is possible.
    Deadlock,
    /// The property of this name is false.
    Property(String),
    /// An `Assert` fails in the last state, or in a step from it.
    Assertion(Error),
    /// The `POSTCONDITION` of this name is false.
    Postcondition(String),
}

/// A callback that receives the counts every few dozen states. It returns false to stop the search.
pub type Watch<'a> = &'a mut dyn FnMut(&Progress) -> bool;
