//! Parses the command that starts a node, decides what it gets of the user's variables and home directory,
//! and reads the node's log. Maelstrom programs and servers share this code.

mod cause;
mod dead_thread;
mod exit;
mod guard;
mod home;
mod lines;
mod program;
mod sources;
mod variables;

pub use cause::Cause;
pub use dead_thread::DeadThread;
pub use exit::{describe_exit, excerpt, explaining, is_notice_of_java, lacks_a_program, signature};
pub use guard::{Guard, unwritable};
pub use home::Home;
pub use lines::{LINE_MAX, Lines, json_of};
pub use program::{Program, located};
pub use sources::{ALL_NODES, report_sources, report_untraced, wants_sources};
pub use variables::{
    WithoutSecrets, check_variable, common_variables, field_text, masked, with_variables, without_secrets,
};

/// Runs a call into a node. Only misrule's code runs in this process, so it gets the real clock, and its
/// panic is no failure of the node.
pub fn own_call<R>(run: impl FnOnce() -> R) -> R {
    misrule_world::machine::own_code(|| misrule_world::outside(run))
}
