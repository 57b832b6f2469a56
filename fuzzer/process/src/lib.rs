//! Nodes in any language, which run as child processes.
//!
//! - [`targets`] tests programs that speak the JSON lines of
//!   [Maelstrom](https://github.com/jepsen-io/maelstrom). A program written for Maelstrom runs unmodified.
//! - [`server`] tests unmodified servers, such as etcd or Redis, on simulated sockets and files.

use misrule_world::Target;

/// A target for each of Maelstrom's workloads.
///
/// They need Linux. On other systems the targets exist, and opening one is an error.
pub fn targets() -> Vec<Target> {
    misrule_maelstrom::targets()
}

/// The target for unmodified servers, which only Linux on x86-64 has.
pub fn server() -> Option<Target> {
    cfg_select! {
        all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)) => {
            Some(misrule_server::server())
        }
        _ => None,
    }
}
