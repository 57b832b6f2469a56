//! What an adapter implements and calls: [`System`](crate::System), [`Context`](crate::Context), settings,
//! and the values that a specification reads.

pub(crate) mod actor_state;
pub(crate) mod context;
pub(crate) mod live_nodes;
pub(crate) mod locals;
pub mod observe;
pub(crate) mod settings;
pub(crate) mod setup;
pub(crate) mod system;
