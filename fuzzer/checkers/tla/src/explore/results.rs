//! What a check is given, and what it returns.

use crate::error::Error;
use crate::follow::Refusal;
use crate::spec::Stage;
use crate::surroundings::Progress;
use crate::value::Value;

/// What [`Spec::explore`](crate::Spec::explore) checks, and when it stops.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// After this many distinct states.
    pub max_states: u64,
    /// At a state without successors, unless the configuration says `CHECK_DEADLOCK FALSE`.
    pub deadlock: bool,
    /// Whether to check the conjuncts of properties that are no initial predicate, `[]P` or `[][A]_v`.
    pub liveness: bool,
    /// How many threads compute successors. It changes no result.
    pub workers: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { max_states: u64::MAX, deadlock: true, liveness: true, workers: 1 }
    }
}

/// What [`Spec::explore`](crate::Spec::explore) found.
#[derive(Clone, Debug, Default)]
pub struct Explored {
    /// Distinct states that satisfy the constraints. In a simulation, the states of all behaviors.
    pub states: u64,
    /// How many of them are initial. In a simulation, the behaviors.
    pub initial: u64,
    /// All states that were computed. TLC also counts each way in which a guard holds.
    pub generated: u64,
    /// The states on the longest of the shortest paths.
    pub depth: u64,
    /// Whether all states were visited, or all behaviors of a simulation drawn.
    pub complete: bool,
    /// Whether the specification has ended the search, with `TLCSet("exit", TRUE)`.
    pub exited: bool,
    /// How often each of [`Spec::labels`](crate::Spec::labels) was taken.
    pub taken: Vec<u64>,
    /// If it is complete, the actions that were never taken. One without a name is given by its place.
    pub never_taken: Vec<String>,
    /// The properties of which misrule could not check a conjunct.
    pub unchecked: Vec<Unchecked>,
    /// Whether liveness holds only because no fair behavior stays within the constraints.
    pub is_vacuous: bool,
    /// The first thing that was found broken.
    pub counterexample: Option<Counterexample>,
}

/// A property that was not checked whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unchecked {
    /// As the configuration names it.
    pub name: String,
    /// One sentence.
    pub why: String,
}

/// A behavior that breaks something. Without a cycle it is a shortest one, unless it is from a simulation.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// What is wrong.
    pub broken: Broken,
    /// From an initial state.
    pub behavior: Vec<Stage>,
    /// If it goes on forever: the place of the state that follows the last. That is the last itself if it stutters.
    pub cycle: Option<usize>,
    /// For each state, the record that `ALIAS` makes of it, if there is one.
    pub aliases: Vec<Option<Value>>,
    /// If the specification has read JSON lines and no step leaves the last state, why none does.
    pub obstacle: Option<Obstacle>,
    /// If the last step breaks a property, what is false in it.
    pub reason: Option<Refusal>,
}

/// Where a recorded trace stops being a behavior of its specification.
#[derive(Clone, Debug)]
pub struct Obstacle {
    /// The file and the line that the next step looks at most, if it looks at any.
    pub line: Option<(String, u32)>,
    /// The action that got furthest.
    pub refusal: Refusal,
}

/// What a [`Counterexample`] shows.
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

/// Is told the counts so far, every few dozen states. It returns false to stop the search.
pub type Watch<'a> = &'a mut dyn FnMut(&Progress) -> bool;
