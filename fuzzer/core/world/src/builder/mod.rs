//! A simpler API to define a target. It is built on [`System`](crate::System) and
//! [`Checker`](crate::Checker), and can do less.

mod abstraction;
mod actor;
mod checks;
mod context;
mod converges;
mod debug_fields;
mod debug_kind;
mod enums;
mod handlers;
mod hidden;
mod requests;
mod target_builder;
mod transition;
mod updates;
mod word;

pub use word::assert_word;

pub use actor::{Actor, ActorView, Actors, cluster};
pub use checks::BuiltIn;
pub use debug_fields::{tagged_datum, visit_debug};
pub use debug_kind::debug_kind;
pub use enums::{Kinds, Timers};
pub use hidden::Hidden;
pub use requests::{operations_for, request_of};
pub use target_builder::{TargetBuilder, system};
pub use transition::Transition;
pub use updates::Updates;
