//! Which values, and which pairs of them, a campaign has run with.

use crate::observed::Observed;
use misrule_engine::{Axis, Combination, Varied};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The counts for one value of an axis.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct ValueCounts {
    /// Executions.
    pub executions: u64,
    /// Their steps.
    pub steps: u64,
    /// Executions that ended in a recovery.
    pub recoveries: u64,
}

/// The coverage of varied settings. Its size does not grow with the number of combinations.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Covered {
    /// By axis and value.
    values: BTreeMap<(usize, usize), Value>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Value {
    counts: ValueCounts,
    /// For each earlier axis, a bit set of the values that ran together with this one.
    partners: Vec<u16>,
}

const _: () = assert!(Axis::VALUES_MAX <= u16::BITS as usize, "each value has a bit");

impl Value {
    fn add(&mut self, counts: ValueCounts, partners: impl ExactSizeIterator<Item = u16>) {
        self.counts.executions += counts.executions;
        self.counts.steps += counts.steps;
        self.counts.recoveries += counts.recoveries;
        self.partners.resize(partners.len(), 0);
        self.partners.iter_mut().zip(partners).for_each(|(known, more)| *known |= more);
    }
}

impl Covered {
    pub(crate) fn count(&mut self, varied: &Varied, observed: &Observed) {
        let combination: Combination = observed.combination;
        let counts = ValueCounts {
            executions: 1,
            steps: observed.execution.steps().into(),
            recoveries: observed.execution.recovery.is_some().into(),
        };
        for axis in 0..varied.axes.len() {
            let partners = (0..axis).map(|other| 1 << combination.on(other));
            self.values.entry((axis, combination.on(axis))).or_default().add(counts, partners);
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        for (key, value) in &other.values {
            self.values.entry(*key).or_default().add(value.counts, value.partners.iter().copied());
        }
    }

    /// The counts for a value of an axis.
    pub fn of(&self, axis: usize, value: usize) -> ValueCounts {
        self.values.get(&(axis, value)).map_or_default(|value| value.counts)
    }

    /// How many pairs of values ran together, and how many there are. The target may refuse some.
    pub fn pairs(&self, varied: &Varied) -> (usize, usize) {
        let partners = self.values.values().flat_map(|value| &value.partners);
        let sizes = || varied.axes.iter().map(|axis| axis.values.len());
        let all = sizes().enumerate().map(|(axis, size)| size * sizes().take(axis).sum::<usize>()).sum();
        (partners.map(|set| set.count_ones() as usize).sum(), all)
    }
}
