//! Fixed answers for code that is random by itself.
//!
//! `HashMap`, `rand`, `uuid`, `Instant::now` and the like ask libc for entropy and for the time. This crate
//! defines those functions of libc anew, and a program that links it calls them instead. While
//! [code of a node](inside) runs, they answer with what depends on nothing but the schedule; everybody else
//! gets what libc gives. What cannot be fixed, such as an open file, is done and [written down](record()).
//! Threads and sockets are refused.
//!
//! With the feature `places`, each recorded or refused call comes with its place in the code. Without it, the
//! place is reported as unknown.
//!
//! A node may have a simulated [`kernel`] instead. Then its calls on sockets, files and threads go there.
//!
//! Much of what is random is drawn once and kept in a thread-local. So a whole execution goes through
//! [`execution`], which starts a fresh thread where the thread-locals of this one may hold something already.
//!
//! [`snapshots`] lets a copy of the process return to earlier states of its memory.
//!
//! All this is for Linux with glibc as a shared library: a static program does not hold the functions of libc
//! that these replace. [`IS_ACTIVE`] is false elsewhere, and nothing is fixed or written down there.
//!
//! What no function of libc is called for escapes unseen: a `static` that survives an execution, an address,
//! a time stamp counter, a system call in assembly (the crate `rustix` does that). The last is caught on
//! x86-64, for a node with a kernel.

#![cfg_attr(
    not(all(
        target_os = "linux",
        target_env = "gnu",
        not(target_feature = "crt-static"),
        not(misrule_portable)
    )),
    allow(dead_code, reason = "only the functions that replace libc's use it")
)]

mod generators;
mod here;
pub mod kernel;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    not(target_feature = "crt-static"),
    not(misrule_portable)
))]
mod libc_calls;
mod record;
#[cfg(feature = "tokio")]
pub mod runtime;
pub mod snapshots;
mod thread;

pub use here::{CHECKER, DATE, in_execution, inside, outside, set_time, timeless, with_any_entropy};
pub use record::{Asked, Kind, normalized, record, recorded};
pub use thread::{KeepAlive, NoThread, aside, execution, has_answered, lend, seed};

/// Whether this program has functions in place of libc's.
pub const IS_ACTIVE: bool = cfg!(all(
    target_os = "linux",
    target_env = "gnu",
    not(target_feature = "crt-static"),
    not(misrule_portable)
));

/// Says whether system calls that bypass libc are to be caught on this thread.
fn trap_raw_calls(are_trapped: bool) {
    #[cfg(all(
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64",
        not(target_feature = "crt-static"),
        not(misrule_portable)
    ))]
    libc_calls::trap::set(are_trapped);
    let _ = are_trapped;
}
