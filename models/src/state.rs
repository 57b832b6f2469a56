//! How states name their nodes and show their fields. Models, lenses and views of real nodes all use this.

use std::fmt::Display;

/// A node's index in its cluster, counted from 0. Reports count from 1.
pub type NodeId = u8;

/// A value that can be shown field by field: states of models, views of nodes.
pub trait Fields {
    /// Calls `visit` with the name and value of each field, always in the same order. Values must not
    /// contain floats, addresses or anything else that differs between two runs.
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display));
}
