//! The copy of a child process is a fork of that child, and Linux cannot give it the copy of the parent as
//! its parent. So the parent gets a *proxy*: a real child that never runs, and that ends as the copy does.
//! Linux then sends `SIGCHLD` and answers `wait` as it would for the original.

use super::injector::Injector;
use super::sys::{Stop, Tid};
use libc::c_int;
use std::io;

#[derive(Clone, Copy, Debug)]
pub(super) struct Proxy {
    pub(super) tid: Tid,
    /// The signal that the child has asked for at its parent's end, or 0.
    pub(super) death_signal: c_int,
}

/// Ends a proxy with this status of `wait`.
pub(super) fn end(tid: Tid, status: c_int) -> io::Result<()> {
    let process = Injector::new(tid)?;
    if libc::WIFEXITED(status) {
        process.enter(libc::SYS_exit_group, &[libc::WEXITSTATUS(status) as u64])?;
    } else {
        let signal = libc::WTERMSIG(status);
        // This fails for `SIGKILL`, which has no handler anyway.
        _ = process.call(libc::SYS_rt_sigaction, &[signal as u64, process.put(&[0; 32])?, 0, 8]);
        tid.set_mask(!(1 << (signal - 1)))?;
        tid.kill(signal);
    }
    let mut signal = 0;
    loop {
        // After `SIGKILL` it runs already.
        _ = tid.resume(signal);
        signal = match tid.next_stop()? {
            Stop::Ended(_) => return Ok(()),
            Stop::Signal(signal) => signal,
            _ => 0,
        };
    }
}
