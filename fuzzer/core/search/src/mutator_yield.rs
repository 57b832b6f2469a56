//! The counts of a mutator.

use crate::observed::Observed;
use serde::{Deserialize, Serialize};

/// The cost and the results of one mutator in a campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MutatorYield {
    /// The mutator.
    pub name: String,
    /// Mutants executed.
    pub executions: u64,
    /// Steps that they took.
    pub steps: u64,
    /// New cells that they reached.
    pub new_cells: u64,
    /// Mutants that failed.
    pub failures: u64,
}

impl MutatorYield {
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), executions: 0, steps: 0, new_cells: 0, failures: 0 }
    }

    /// Counts a mutant that this mutator helped to make.
    pub(crate) fn count(&mut self, observed: &Observed) {
        self.executions += 1;
        self.steps += u64::from(observed.execution.steps());
        self.new_cells += observed.new_points.len() as u64;
        self.failures += u64::from(observed.execution.violation.is_some());
    }

    /// Adds another task's counts for the same mutator.
    pub(crate) fn add(&mut self, other: &Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.new_cells += other.new_cells;
        self.failures += other.failures;
    }
}
