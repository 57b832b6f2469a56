//! Predicates are named facts about a node and its peers. The lens `predicates` combines a few of them into a
//! coverage point.
//!
//! [`Predicates`] is the table that a model fills in. A [`Granularity`] picks from it, and a [`Tracker`]
//! turns the steps of an execution into keys.

pub use crate::model::{BRANCHES, Predicates};
pub use crate::tracking::{Granularity, Holding, ModelPart, PredicateName, StepFacts, Tracker, of_log};
