//! A simpler API to define a target. It is built on [`System`](crate::System) and
//! [`Checker`](crate::Checker), and can do less.

mod abstraction;
mod actor;
mod builder;
mod checks;
mod context;
mod converges;
mod debug_fields;
mod debug_kind;
mod enums;
mod handlers;
mod hidden;
mod transition;
mod updates;

pub use actor::{Actor, ActorView, Actors, cluster};
pub use builder::{TargetBuilder, system};
pub use debug_kind::debug_kind;
pub use enums::{Kinds, Timers};
pub use hidden::Hidden;
pub use transition::Transition;
pub use updates::Updates;
