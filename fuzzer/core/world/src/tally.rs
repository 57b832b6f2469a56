//! The counts of a checker over all executions.

use crate::names;
use misrule_models::Outcomes;
use serde::{Deserialize, Serialize};

/// What a checker counts over all executions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Outcomes of events.
    pub events: Outcomes,
    /// Steps that the model was asked to follow.
    pub steps_followed: u64,
    /// Steps of those after which the model was in step with the implementation.
    pub steps_walked: u64,
    /// Declared deviations and how often each was used.
    #[serde(deserialize_with = "names::counts")]
    pub deviations: Vec<(&'static str, u64)>,
    /// Goals, and how many executions reached each: `sometimes` properties, and the `sometimes!` calls that some execution reached.
    #[serde(deserialize_with = "names::counts")]
    pub sometimes: Vec<(&'static str, u64)>,
    /// Transitions of the model by name, and how often each was taken; empty where the model does not name them.
    #[serde(deserialize_with = "names::counts")]
    pub transitions: Vec<(&'static str, u64)>,
    /// Properties that could not decide, and in how many executions: neither pass nor fail.
    #[serde(deserialize_with = "names::counts")]
    pub undecided: Vec<(&'static str, u64)>,
    /// Whether nodes that are processes do the same again.
    pub repeats: Repeats,
}

/// How often a node was given an input that another had been given in the same situation, and how often both did the same. It
/// tells how far programs that misrule does not control are deterministic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repeats {
    /// Steps that were repeated.
    pub steps: u64,
    /// Those with the same result.
    pub same: u64,
}

impl Repeats {
    fn add(&mut self, other: Self) {
        self.steps += other.steps;
        self.same += other.same;
    }
}

impl Tally {
    /// What two checkers have counted, of which one at most follows a model.
    #[must_use]
    pub fn joined(mut self, other: Self) -> Self {
        if other.steps_followed > 0 {
            (self.events, self.transitions) = (other.events, other.transitions);
            (self.steps_followed, self.steps_walked) = (other.steps_followed, other.steps_walked);
        }
        self.deviations.extend(other.deviations);
        self.sometimes.extend(other.sometimes);
        self.undecided.extend(other.undecided);
        self.repeats.add(other.repeats);
        self
    }

    /// Adds what a checker of the same target has counted in other executions.
    pub fn add(&mut self, other: &Self) {
        self.events.join(other.events);
        self.steps_followed += other.steps_followed;
        self.steps_walked += other.steps_walked;
        self.repeats.add(other.repeats);
        for (counts, more) in [
            (&mut self.deviations, &other.deviations),
            (&mut self.sometimes, &other.sometimes),
            (&mut self.transitions, &other.transitions),
            (&mut self.undecided, &other.undecided),
        ] {
            for (name, count) in more {
                match counts.iter_mut().find(|(known, _)| known == name) {
                    Some((_, sum)) => *sum += count,
                    None => counts.push((name, *count)),
                }
            }
        }
    }
}
