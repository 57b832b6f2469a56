//! From the text of a module to its tree.

mod tree;

pub use tree::*;
