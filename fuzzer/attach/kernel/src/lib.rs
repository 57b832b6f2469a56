//! The simulated kernel of one node: sockets on the world's links, files on its disk, and threads that take turns.
//!
//! [`State`] has the semantics, which are Linux's, and never blocks. [`Machine`] adds threads and blocking, and answers the
//! calls that `misrule-interpose` takes from libc. Internal to misrule; it may change in any release.

#[cfg(target_os = "linux")]
mod calls;
mod disorder;
pub mod files;
mod machine;
pub mod net;
mod state;
mod threads;

pub use disorder::Disorder;
pub use machine::{Hooks, Machine};
pub use state::{Errno, Rules, Setup, State};
