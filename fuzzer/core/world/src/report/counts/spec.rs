//! The counts of a specification that follows executions.

use super::sums::Combine;
use crate::support::names::{self, Name};
use serde::{Deserialize, Serialize};

type Counts = Vec<(Name, u64)>;

/// Statistics of checking executions against a specification.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SpecCounts {
    /// Executions that the specification followed, from the start or from a snapshot.
    pub executions: u64,
    /// Steps of nodes that the specification allowed.
    pub steps: u64,
    /// Executions in which the specification refused a step, or an invariant was violated.
    pub refused: u64,
    /// Units of evaluation work: about one for each operator applied and each element visited.
    pub work: u64,
    /// Each action, and in how many steps it was taken.
    #[serde(deserialize_with = "names::counts")]
    pub actions: Counts,
    /// Each deviation, and in how many steps it was taken.
    #[serde(deserialize_with = "names::counts")]
    pub deviations: Counts,
    /// Each reason why the specification could not follow an execution to its end, with the number of such
    /// executions. They neither pass nor fail.
    #[serde(deserialize_with = "names::counts")]
    pub out_of_bounds: Counts,
}

impl SpecCounts {
    /// The increase of each count since `before`, which must come from the same observer.
    #[must_use]
    pub fn since(&self, before: &Self) -> Self {
        let less = |now: &Counts, before: &Counts| -> Counts {
            let earlier =
                |name| before.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count);
            now.iter().map(|(name, count)| (*name, count - earlier(*name))).collect()
        };
        let mut out_of_bounds = less(&self.out_of_bounds, &before.out_of_bounds);
        out_of_bounds.retain(|(_, count)| *count > 0);
        out_of_bounds.sort_unstable();
        Self {
            executions: self.executions - before.executions,
            steps: self.steps - before.steps,
            refused: self.refused - before.refused,
            work: self.work - before.work,
            actions: less(&self.actions, &before.actions),
            deviations: less(&self.deviations, &before.deviations),
            out_of_bounds,
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.refused += other.refused;
        self.work += other.work;
        Combine::Sum.list(&mut self.actions, &other.actions);
        Combine::Sum.list(&mut self.deviations, &other.deviations);
        Combine::Sum.list(&mut self.out_of_bounds, &other.out_of_bounds);
    }
}
