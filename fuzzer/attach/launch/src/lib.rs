//! Parses the command that starts a node, and reads the node's log. Maelstrom programs and servers share this
//! code.

mod exit;
mod lines;
mod program;

pub use exit::{describe_exit, excerpt};
pub use lines::{LINE_MAX, Lines, json_of};
pub use program::{Program, located};
