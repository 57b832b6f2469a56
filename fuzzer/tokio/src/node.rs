//! The identity and settings of the node that a service runs on.

use misrule_world::{NodeId, Settings};
use std::sync::Arc;

/// The node that a service runs on.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) number: NodeId,
    pub(crate) nodes: NodeId,
    pub(crate) settings: Arc<Settings>,
}

impl Node {
    /// Its position among the nodes, from 0.
    pub fn number(&self) -> usize {
        self.number.into()
    }

    /// Its name, which is its host name too: `n1`.
    pub fn name(&self) -> String {
        format!("n{}", self.number + 1)
    }

    /// The names of all nodes.
    pub fn names(&self) -> Vec<String> {
        (1..=self.nodes).map(|number| format!("n{number}")).collect()
    }

    /// The names of the other nodes.
    pub fn peers(&self) -> Vec<String> {
        self.names().into_iter().filter(|name| *name != self.name()).collect()
    }

    /// The value of a setting of the target, such as `bug`.
    pub fn setting(&self, name: &str) -> &str {
        self.settings.word(name)
    }
}
