//! Parses the command that starts a node, and reads the node's log. Maelstrom programs and servers share this
//! code.

mod exit;
mod lines;
mod program;

pub use exit::{describe_exit, excerpt, lacks_a_program};
pub use lines::{LINE_MAX, Lines, json_of};
pub use program::{Program, located};

/// Runs a call into a node. Only misrule's code runs in this process, so it gets the real clock, and its
/// panic is no failure of the node.
pub fn own_call<R>(run: impl FnOnce() -> R) -> R {
    misrule_world::machine::own_code(|| misrule_world::outside(run))
}
