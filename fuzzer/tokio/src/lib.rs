//! Runs tokio services in the world of misrule.
//!
//! Describe a service with [`Service`]. On Linux with glibc it runs as it is: inside a node, libc's sockets,
//! files and threads are simulated. A storage engine without tokio is an [`Engine`].
//!
//! Elsewhere a service uses this crate in the place of tokio. It is tokio, except for [`net`], [`fs`],
//! [`task::spawn`], [`task::spawn_blocking`] and [`select!`], which call the same simulation directly.

mod broken;
mod checker;
mod clients;
mod clock;
mod engine;
mod entry;
mod event;
pub mod fs;
mod host;
mod log;
pub mod net;
mod node;
mod nodes;
mod park;
mod parts;
mod running;
#[cfg(feature = "s3")]
pub mod s3;
mod service;
mod system;
pub mod task;
mod turns;
mod view;
mod workers;

#[doc(hidden)]
pub use tokio as __tokio;
#[doc(no_inline)]
pub use tokio::*;

pub use clients::Request;
pub use engine::{Engine, EngineError};
pub use entry::Ending;
pub use event::event;
pub use host::{Host, fault_strikes};
pub use misrule_world::Answer;
pub use node::Node;
pub use nodes::{NodeView, ServiceNodes};
pub use running::{per_execution, per_node, report};
pub use service::Service;
pub use task::spawn;

/// tokio's `select!`, which begins with a branch that the schedule chooses, and not with a random one.
#[macro_export]
macro_rules! select {
    (biased; $($branches:tt)*) => { $crate::__tokio::select!(biased; $($branches)*) };
    (else => $($rest:tt)*) => { $crate::__tokio::select!(else => $($rest)*) };
    // This is the expansion of tokio's macro, except for the starting branch.
    ($($branches:tt)+) => {
        $crate::__tokio::select!(@{ start = { $crate::__first_branch() }; () } $($branches)+)
    };
}

/// Where [`select!`] begins: tokio takes it modulo the number of branches.
#[doc(hidden)]
pub fn __first_branch() -> u32 {
    running::kernel(|state| state.disorder.below(64)).unwrap_or(0)
}
