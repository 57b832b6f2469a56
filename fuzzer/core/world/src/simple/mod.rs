//! A simpler API to define a target. It is built on [`System`](crate::System) and
//! [`Checker`](crate::Checker), and can do less.

mod actor;
mod builder;
mod debug_fields;
mod enums;

pub use actor::{Actor, ActorView, Actors, cluster};
pub use builder::{TargetBuilder, system};
pub use enums::{Kinds, Timers};
