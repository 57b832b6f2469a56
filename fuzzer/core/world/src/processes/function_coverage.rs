//! Which functions of the servers have run.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// For each package, its functions and whether each has run.
pub type Packages = BTreeMap<String, BTreeMap<String, bool>>;

/// The servers' own functions, by the name of the executable. Two versions with one name count as one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FunctionCoverage(pub BTreeMap<String, Packages>);

/// Like `entry`, but it allocates only for a new key.
fn place<'a, T: Default>(all: &'a mut BTreeMap<String, T>, key: &str) -> &'a mut T {
    if !all.contains_key(key) {
        all.insert(key.to_owned(), T::default());
    }
    all.get_mut(key).expect("it was just inserted")
}

impl FunctionCoverage {
    /// Lists a function. Once it has run, it stays so.
    pub fn note(&mut self, program: &str, package: &str, function: &str, has_run: bool) {
        *place(place(place(&mut self.0, program), package), function) |= has_run;
    }

    /// Adds the coverage of other executions.
    pub fn add(&mut self, other: &Self) {
        for (program, packages) in &other.0 {
            for (package, functions) in packages {
                let own = place(place(&mut self.0, program), package);
                for (function, has_run) in functions {
                    *place(own, function) |= has_run;
                }
            }
        }
    }
}

/// Collects the coverage of many executions, without looking up a name twice.
#[derive(Default)]
pub struct FunctionCollector {
    /// The result.
    pub coverage: FunctionCoverage,
    /// For each executable, by a number of the target's choice: whether each function is noted as run.
    pub noted: BTreeMap<usize, Vec<bool>>,
}
