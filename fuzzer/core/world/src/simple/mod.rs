//! The short way to a target. It is built on [`System`](crate::System) and [`Checker`](crate::Checker), and can do less.

mod builder;
mod debug_fields;
mod enums;
mod node;

pub use builder::{TargetBuilder, system};
pub use enums::{Kinds, Timers};
pub use node::{Cluster, Node, NodeView, cluster};
