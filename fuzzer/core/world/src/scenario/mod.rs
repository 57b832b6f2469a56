//! Scenarios: situations as ordered stages, and how many of them an execution has matched.
//!
//! [`Stages::parse`] reads the stages that a user has written, and a [`Behavior`] has the states of a
//! counterexample. During a step, [`marks`] collects the events that the scenario names. After the step, the
//! [`Matcher`] takes them. A scenario only watches: it changes no step and no verdict.

mod behavior;
mod chosen;
mod course;
pub mod marks;
mod matcher;
mod order;
mod parse;
mod partial;
mod stages;
#[cfg(test)]
mod tests;
mod words;

pub use behavior::{Behavior, ModelFields};
pub(crate) use chosen::Chosen;
pub use course::{Course, Scenario};
pub use matcher::{Matcher, Wanted};
pub use parse::Names;
pub use stages::{Relation, STAGES_MAX, StageError, Stages, Subject, fits};
