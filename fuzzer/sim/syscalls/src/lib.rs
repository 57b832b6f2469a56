//! Answers the system calls of a traced program from the simulated kernel of its node.
//!
//! A simulated socket or file has an eventfd as its stand-in, so Linux still picks the numbers of
//! descriptors, and closes them at `execve`. Pipes and Unix sockets are real. So are the files outside
//! [`DATA`] and `/tmp`, which can only be read. [`Overlays`] let programs add files to some real directories.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu", not(misrule_portable)))]
#![expect(
    clippy::cast_sign_loss,
    clippy::cast_possible_wrap,
    reason = "registers hold C's integers of either sign"
)]
#![allow(
    clippy::unused_self,
    clippy::unnecessary_wraps,
    clippy::too_many_arguments,
    reason = "the method of each call has the form that the dispatch needs, and the arguments of Linux"
)]

mod aio;
mod arguments;
mod attributes;
mod batches;
mod blocked;
mod boot;
mod buffer;
mod call;
mod control;
mod copies;
mod descriptors;
mod dispatch;
mod entry;
mod extended;
mod fifos;
mod file_state;
mod files;
mod handler;
mod handles;
mod host_tmp;
mod identities;
mod inotify;
mod interfaces;
mod ip_options;
mod ipc;
mod layout;
mod locked_memory;
mod locking;
mod locks;
mod lookup;
mod mapping_filter;
mod mappings;
mod messages;
mod netlink;
mod node;
mod notices;
mod openat2;
mod opening;
mod option_names;
mod overlays;
mod passing;
mod paths;
mod polls;
mod priority;
mod proc_net;
mod proc_pid;
mod process;
mod resolver;
mod site;
mod snapshot;
mod sockets;
mod splicing;
mod state;
mod status;
mod synthetic;
mod terminals;
mod transfer;
mod unix;
mod validity;

pub use node::NodeState;
pub use site::overlays::Overlays;
pub use site::{DATA, OUTBOX, OUTBOX_DIRECTORY, Site};
pub use state::SimulatedSyscalls;
