//! The simulated kernel of one node: sockets on the world's links, files on its disk, and threads that take
//! turns.
//!
//! [`State`] has the semantics, which are Linux's, and never blocks. [`Machine`] adds threads and blocking,
//! and answers the calls that `misrule-interpose` takes from libc.

mod disorder;
mod machine;
mod preemptions;
mod state;

pub use disorder::Disorder;
pub use machine::{Hooks, Machine, Stuck};
pub use state::{Errno, Setup, State, files, net};
