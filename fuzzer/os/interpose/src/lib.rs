//! Makes code deterministic by replacing functions of libc.
//!
//! `HashMap`, `rand`, `uuid`, `Instant::now` and the like ask libc for entropy and for the time. This crate
//! redefines those functions, and a program that links it calls them instead. While [code of a node](inside)
//! runs, their results depend only on the schedule; all other code gets libc's results. A call that cannot be
//! made deterministic, such as opening a file, goes through and is [recorded](record()). Threads and sockets
//! are refused.
//!
//! With the feature `places`, each recorded or refused call comes with its place in the code. Without it, the
//! place is reported as unknown.
//!
//! A node may have a simulated [`kernel`] instead. Then its calls on sockets, files and threads go there.
//!
//! Many libraries draw entropy once and cache it in a thread-local. So a whole execution goes through
//! [`execution`], which starts a fresh thread if the current thread may have cached some already.
//!
//! [`snapshots`] lets a copy of the process return to earlier states of its memory.
//!
//! All this needs Linux with glibc as a shared library: a static program lacks the original functions.
//! Elsewhere [`IS_ACTIVE`] is false, and no call is replaced or recorded.
//!
//! Nondeterminism that bypasses libc goes unnoticed: a `static` that survives an execution, an address, a
//! time stamp counter, or a system call in assembly, as in the crate `rustix`. Such system calls are caught
//! on x86-64, for a node with a kernel.

#![cfg_attr(
    not(all(
        target_os = "linux",
        target_env = "gnu",
        not(target_feature = "crt-static"),
        not(misrule_portable)
    )),
    allow(dead_code, reason = "only the functions that replace libc's use it")
)]

mod context;
mod generators;
pub mod kernel;
#[cfg_attr(
    not(all(
        target_os = "linux",
        target_env = "gnu",
        not(target_feature = "crt-static"),
        not(misrule_portable)
    )),
    path = "no_libc_calls.rs"
)]
mod libc_calls;
mod locals;
mod memory;
mod record;
#[cfg(feature = "tokio")]
pub mod runtime;
pub mod snapshots;
mod thread;

pub use context::{
    CHECKER, DATE, in_execution, inside, outside, set_time, with_any_entropy, without_advancing_time,
};
pub use record::{Kind, RecordedCall, normalized, record, recorded};
pub use thread::{KeepAlive, NoThread, execution, has_answered, lend, on_scratch_thread, seed};

/// Whether this program has functions in place of libc's.
pub const IS_ACTIVE: bool = libc_calls::ARE_REPLACED;
