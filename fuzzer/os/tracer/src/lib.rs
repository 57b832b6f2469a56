//! Runs an unmodified program deterministically. The tracer works at the system call interface, so it handles
//! static programs and Go, which a preloaded library cannot.
//!
//! - One thread runs at a time. A seccomp filter stops each system call that may wait, and the tracer picks
//!   the next thread there.
//! - The tracer answers sleeps and futexes itself. It makes other calls with an interrupt pending, so that
//!   they return instead of blocking, and retries them later. So it knows when the program is idle.
//! - The clock functions, in the vDSO, read a page that the program shares with the [`Clock`].
//! - Random bytes, process IDs, addresses, the date and the processor's counters follow from a seed.
//! - An [`Image`] copies a program that has started.
//! - A `SyscallHandler` can answer calls in place of Linux. A program with one is called a *server* here. It
//!   shares a `Namespace` with the other programs of its node, and inherits nothing from the real machine.
//! - A [`Probe`] records which of a server's functions run, or holds a thread in one of them.
//!
//! This needs Linux with glibc on x86-64, and permission to trace children. [`is_available`] checks both.

#[cfg_attr(
    not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu", not(misrule_portable))),
    path = "portable.rs"
)]
mod linux;
mod orphans;
mod probe;
mod step;

pub use linux::*;
pub use misrule_symbols::{Executable, Function, Origin, name_hash};
pub use orphans::orphans_cpu_time;
pub use probe::{Failpoint, FailpointEvent, Phase, Probe, Probed, Reached, Recording};
pub use step::{
    BYTES_MAX, Cause, End, Identity, Incidents, Inexact, POLL_INTERVAL, Reading, Source, Step, Stepped,
    Switch, Usage,
};

use std::ffi::OsStr;
use std::io;
use std::process::Command;
use std::sync::OnceLock;

/// A variable that gives a [`command`] another `PWD` than its real working directory.
pub const SHOWN_DIRECTORY: &str = "MISRULE_PWD";

/// A command that starts `program` only once [`Traced::start`] is ready for it.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new("/bin/sh");
    let script =
        format!(r#"PWD=${{{SHOWN_DIRECTORY}:-$PWD}}; unset {SHOWN_DIRECTORY}; read -r _ && exec "$@""#);
    command.args(["-c", &script, "sh"]).arg(program);
    command
}

/// Whether this system lets a program be traced. It tries that once.
///
/// # Errors
/// A [shortage](is_shortage) kept it from trying.
pub fn is_available() -> io::Result<bool> {
    static IS_AVAILABLE: OnceLock<bool> = OnceLock::new();
    let works = || -> io::Result<bool> {
        let mut command = command("/bin/sh");
        command.args(["-c", "echo works"]);
        let mut traced = Traced::start(command, &Clock::new(0)?, Identity::default())?;
        let stepped = traced.step(Step::of(Cause::Input(Vec::new())), &|| false)?;
        Ok(stepped.output == b"works\n")
    };
    if let Some(known) = IS_AVAILABLE.get() {
        return Ok(*known);
    }
    match works() {
        Err(error) if is_shortage(&error) => Err(error),
        works => Ok(*IS_AVAILABLE.get_or_init(|| works.unwrap_or(false))),
    }
}

/// Whether the machine has run out of descriptors, memory or processes.
pub fn is_shortage(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE | libc::ENOMEM | libc::EAGAIN))
}
