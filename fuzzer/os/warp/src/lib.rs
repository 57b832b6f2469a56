//! Runs an unmodified program on a simulated clock: it reads the time that the caller sets, and its sleeps end when the caller
//! says so. This works in the kernel's interface, so it reaches static programs and Go, which a preloaded library does not.
//!
//! - The program's clock functions, in the vDSO, are redirected to a page that it shares with the [`Clock`].
//! - A seccomp filter stops each system call that has a timeout. A tracing thread notes the deadline, and lets the call go on
//!   without one. So the call still ends by itself if what it waits for happens.
//! - [`Traced::wake`] interrupts a call whose deadline has come, and gives it the result of a timeout.
//!
//! This needs Linux on x86-64, and permission to trace child processes. [`is_available`] tells.

#[cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]
mod linux;
#[cfg(not(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable))))]
mod portable;

#[cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]
pub use linux::{Clock, Traced};
#[cfg(not(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable))))]
pub use portable::{Clock, Traced};

use std::ffi::OsStr;
use std::io;
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

/// A thread that polls is woken at most this often.
pub const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A command that starts `program` only once [`Traced::attach`] is ready for it. Its standard input must be a pipe.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", r#"read -r _ && exec "$@""#, "sh"]).arg(program);
    command
}

/// Whether this system lets a program run on a simulated clock. It tries that once.
///
/// # Errors
/// A [shortage](is_shortage) kept it from trying.
pub fn is_available() -> io::Result<bool> {
    static IS_AVAILABLE: OnceLock<bool> = OnceLock::new();
    let works = || -> io::Result<bool> {
        let clock = Clock::new()?;
        let mut command = command("/bin/sh");
        command.args(["-c", ":"]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut traced = Traced::attach(&mut command.spawn()?, &clock)?;
        traced.join();
        traced.shortage().map_or(Ok(()), Err)?;
        Ok(traced.status().is_some_and(|status| status.success()) && !traced.needs_real_time())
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
