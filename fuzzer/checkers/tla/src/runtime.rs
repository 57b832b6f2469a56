//! The files, registers and statistics that a specification can use during model checking.

use crate::value::Value;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// Access to the host, for the modules `Json`, `IOUtils` and `CSV`. Each error is a message for the user.
#[expect(clippy::missing_errors_doc, reason = "the trait's text says it")]
pub trait Outside: Send + Sync {
    /// The environment variables.
    fn variables(&self) -> Vec<(String, String)>;
    /// The text of a file.
    fn read(&self, path: &str) -> Result<Arc<str>, String>;
    /// Replaces a file, or adds to its end.
    fn write(&self, path: &str, text: &str, appends: bool) -> Result<(), String>;
    /// Runs a program with its arguments, and with more environment variables.
    fn run(&self, command: &[String], variables: &[(String, String)]) -> Result<Ran, String>;
    /// The seconds since the check began.
    fn seconds(&self) -> u64;
}

/// The result of running a program.
#[derive(Clone, Debug)]
pub struct Ran {
    /// Its exit code.
    pub code: i32,
    /// Its standard output.
    pub out: String,
    /// Its standard error.
    pub err: String,
}

/// Options for checking random behaviors instead of all states.
#[derive(Clone, Copy, Debug)]
pub struct Simulation {
    /// The number of behaviors.
    pub behaviors: u64,
    /// The maximum number of steps per behavior.
    pub depth: u32,
}

/// The setup for model checking without an implementation.
#[derive(Clone)]
pub struct Setup {
    /// Its files, environment and clock.
    pub outside: Arc<dyn Outside>,
    /// The random seed for simulation and the module `Randomization`.
    pub seed: u64,
    /// None for a search of all states.
    pub simulation: Option<Simulation>,
}

/// The counts of a search so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Distinct states, or in a simulation the states of all behaviors.
    pub states: u64,
    /// The number of initial states. In a simulation, the number of behaviors.
    pub initial: u64,
    /// All states that were computed.
    pub generated: u64,
    /// The number of states on the longest shortest path.
    pub depth: u64,
    /// The states whose successors are still to be computed.
    pub queue: u64,
}

/// A file of JSON lines that the specification has read.
pub(crate) struct Recording {
    pub path: String,
    pub items: Rc<[Value]>,
    /// The line of each item.
    pub lines: Vec<u32>,
}

pub(crate) struct Runtime {
    pub setup: Setup,
    pub progress: Cell<Progress>,
    /// The registers of `TLCSet`.
    pub registers: RefCell<BTreeMap<Value, Value>>,
    /// Whether the specification has asked to end the search.
    pub exits: Cell<bool>,
    /// Suppresses side effects once the search is over, while the steps of a counterexample are recomputed.
    pub is_muted: Cell<bool>,
    pub recordings: RefCell<Vec<Recording>>,
}

impl Runtime {
    pub(crate) fn new(setup: Setup) -> Self {
        Self {
            setup,
            progress: Cell::default(),
            registers: RefCell::default(),
            exits: Cell::new(false),
            is_muted: Cell::new(false),
            recordings: RefCell::default(),
        }
    }
}

/// Whether `TLCGet(key)` is the same in whichever order states are visited.
pub(crate) fn is_orderless(key: &str) -> bool {
    matches!(key, "config" | "level") || key.starts_with("-D")
}
