//! The states of a counterexample, divided into parts.

use misrule_world::NodeId;
use misrule_world::scenario::ModelFields;

pub(super) struct Parts {
    /// For each state, the digest of each part.
    pub digests: Vec<Vec<u64>>,
    /// For each part, its node.
    pub nodes: Vec<Option<NodeId>>,
    /// The fields that make the parts, if the model is in Rust.
    pub fields: Option<ModelFields>,
    /// The names of what is compared.
    pub views: Vec<String>,
    /// The names that stand for something else in the specification, each with that value.
    pub renamed: Vec<(String, String)>,
    /// Why the first state is none in which the model starts.
    pub other_start: Option<String>,
}
