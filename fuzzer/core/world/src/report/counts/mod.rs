//! The counts of a checker over all executions.

mod servers;
mod services;
mod spec;
mod sums;
#[cfg(test)]
mod tests;
mod traffic;

pub use servers::ServerCounts;
pub use services::{DatagramFaults, ServiceCounts};
pub use spec::SpecCounts;
pub use traffic::{Requests, Traffic};

use crate::support::names;
use misrule_models::Outcomes;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use sums::Combine;

/// A checker's counts over all executions. It may gain fields, so end a literal with `..Tally::default()`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// How the model responded to the mapping's events.
    pub events: Outcomes,
    /// Steps that the model was asked to follow.
    pub steps_followed: u64,
    /// Those steps that the model followed by its own actions, without a projection.
    pub steps_walked: u64,
    /// Declared deviations and how often each was used.
    #[serde(deserialize_with = "names::counts")]
    pub deviations: Vec<(&'static str, u64)>,
    /// Goals, and how many executions reached each: `sometimes` properties, and the `sometimes!` calls that
    /// some execution reached.
    #[serde(deserialize_with = "names::counts")]
    pub sometimes: Vec<(&'static str, u64)>,
    /// Transitions of the model by name, and how often each was taken. Empty if the model does not name them.
    #[serde(deserialize_with = "names::counts")]
    pub transitions: Vec<(&'static str, u64)>,
    /// Properties that could not be decided, each with its number of executions. Those executions neither
    /// pass nor fail.
    #[serde(deserialize_with = "names::counts")]
    pub undecided: Vec<(&'static str, u64)>,
    /// How deterministic the nodes were, if they are processes.
    pub repeats: Repeats,
    /// The counts of the target's specification, if it has one.
    pub spec: Option<SpecCounts>,
    /// For each operation, the calls of clients.
    #[doc(hidden)]
    #[serde(deserialize_with = "names::counts")]
    pub asked: Vec<(&'static str, u64)>,
    /// For each operation, the calls that were answered and did not fail.
    #[doc(hidden)]
    #[serde(deserialize_with = "names::counts")]
    pub served: Vec<(&'static str, u64)>,
    /// The steps in which a node has committed more entries, if the target is a replicated log.
    #[doc(hidden)]
    pub commits: Option<u64>,
    /// The requests and messages of processes.
    #[doc(hidden)]
    pub traffic: Traffic,
    /// What the executions of servers have exercised.
    #[doc(hidden)]
    pub servers: ServerCounts,
    /// What the executions of a service have exercised.
    #[doc(hidden)]
    pub service: ServiceCounts,
}

/// How often a node got the same input in the same situation again, and how often it then did the same. This
/// measures the determinism of programs that misrule does not control.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repeats {
    /// Steps that were repeated.
    pub steps: u64,
    /// The repeated steps that had the same result.
    pub same: u64,
}

impl Tally {
    /// Combines the counts of two checkers. At most one of them may follow a model.
    #[must_use]
    pub fn joined(mut self, mut other: Self) -> Self {
        if other.steps_followed > 0 {
            self.events = other.events;
            self.transitions = std::mem::take(&mut other.transitions);
            self.steps_followed = other.steps_followed;
            self.steps_walked = other.steps_walked;
        }
        self.deviations.append(&mut other.deviations);
        self.sometimes.append(&mut other.sometimes);
        self.undecided.append(&mut other.undecided);
        self.add_parts(&other);
        self
    }

    /// Adds the counts that have types of their own.
    fn add_parts(&mut self, other: &Self) {
        self.commits = self.commits.into_iter().chain(other.commits).reduce(u64::saturating_add);
        self.repeats.steps += other.repeats.steps;
        self.repeats.same += other.repeats.same;
        other.spec.iter().for_each(|counts| self.add_spec(counts));
        Combine::Sum.list(&mut self.asked, &other.asked);
        Combine::Sum.list(&mut self.served, &other.served);
        self.traffic.add(&other.traffic);
        self.servers.combine(&other.servers, Combine::Sum);
        self.service.add(&other.service);
    }

    /// Adds the counts of a specification.
    pub fn add_spec(&mut self, counts: &SpecCounts) {
        self.spec.get_or_insert_default().add(counts);
    }

    /// The increase of each count since `earlier`, which must come from the same checker. The lists keep only
    /// the names whose counts grew, except for a specification's actions and deviations.
    #[must_use]
    pub fn since(mut self, earlier: &Self) -> Self {
        self.events = self.events.since(earlier.events);
        self.steps_followed = self.steps_followed.saturating_sub(earlier.steps_followed);
        self.steps_walked = self.steps_walked.saturating_sub(earlier.steps_walked);
        self.commits = self.commits.map(|count| count.saturating_sub(earlier.commits.unwrap_or(0)));
        self.repeats.steps = self.repeats.steps.saturating_sub(earlier.repeats.steps);
        self.repeats.same = self.repeats.same.saturating_sub(earlier.repeats.same);
        if let (Some(now), Some(before)) = (&mut self.spec, &earlier.spec) {
            *now = now.since(before);
        }
        Combine::Increase.list(&mut self.asked, &earlier.asked);
        Combine::Increase.list(&mut self.served, &earlier.served);
        self.traffic = self.traffic.since(&earlier.traffic);
        self.servers.combine(&earlier.servers, Combine::Increase);
        self.service.combine(&earlier.service, Combine::Increase);
        for (counts, before) in [
            (&mut self.deviations, &earlier.deviations),
            (&mut self.sometimes, &earlier.sometimes),
            (&mut self.transitions, &earlier.transitions),
            (&mut self.undecided, &earlier.undecided),
        ] {
            // Two checkers may use one name, so each earlier count is used once. The match is usually at the
            // front.
            let mut rest: VecDeque<_> = before.iter().collect();
            counts.retain_mut(|(name, count)| {
                let known = rest.iter().position(|(known, _)| known == name).and_then(|at| rest.remove(at));
                *count = count.saturating_sub(known.map_or(0, |(_, count)| *count));
                *count > 0
            });
        }
        self
    }

    /// Adds the counts from other executions of the same target.
    pub fn add(&mut self, other: &Self) {
        self.events.join(other.events);
        self.steps_followed += other.steps_followed;
        self.steps_walked += other.steps_walked;
        self.add_parts(other);
        for (counts, more) in [
            (&mut self.deviations, &other.deviations),
            (&mut self.sometimes, &other.sometimes),
            (&mut self.transitions, &other.transitions),
            (&mut self.undecided, &other.undecided),
        ] {
            Combine::Sum.list(counts, more);
        }
    }
}
