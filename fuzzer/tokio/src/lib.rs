//! Runs tokio services in the world of misrule.
//!
//! Describe a service with [`Service`]. On Linux with glibc it runs as it is: inside a node, libc's sockets,
//! files and threads are simulated. A storage engine without tokio is an [`Engine`].
//!
//! Elsewhere a service uses this crate in the place of tokio. It is tokio, except for [`net`], [`fs`],
//! [`task::spawn`], [`task::spawn_blocking`] and [`select!`], which call the same simulation directly.
//!
//! # A node
//!
//! Node `n2` has the addresses `10.0.0.2` and `fd00::2`, its own `localhost`, and its own disk, with the
//! working directory `/` and with `/tmp`. It can also read the real `/etc` and `/usr`. With reqwest, point
//! `SSL_CERT_FILE` at a single certificate below `/etc`, or each start parses all of the system's.
//!
//! A destructor or a thread that waits forever after a crash is abandoned, and its memory leaks. misrule
//! replaces a worker that has too many of those. A `#[test]` cannot be replaced, so it ends with an error.
//!
//! With a release of tokio that misrule was not tested with, `block_in_place` needs
//! [`Service::worker_threads`], and `select!` replays exactly only with `--cfg tokio_unstable`. misrule reads
//! the release from the crate's path, so a vendored copy without a version there counts as tested.
//!
//! # Preemption
//!
//! The wrapper `preempting-rustc` lets a schedule switch threads before atomic operations. It needs Linux,
//! `bash`, `cc` and `ar`.
//!
//! - A node's first start has no preemption.
//! - Nodes share statics, so only `swap`, `compare_exchange` and locks preempt a thread in a `static`.
//! - A lazy `static` is initialized in only one execution, which moves that step's preemptions. Force such
//!   statics before the campaign, and do not use rayon's global pool outside nodes.
//! - A crate without instrumentation may spin on a lock whose holder is preempted. That is slow on x86-64,
//!   and fails `execution-ends` elsewhere, so add the crate to `MISRULE_PREEMPT`.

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
