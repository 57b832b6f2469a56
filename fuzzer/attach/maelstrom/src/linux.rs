//! The Linux-specific parts of running a node.

use misrule_world::SetupError;
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit, setrlimit};
use std::path::Path;

/// Checks that the kernel shows when a process is idle. Also raises the limit on open files, because watching
/// a node takes three for each of its threads.
pub(crate) fn check() -> Result<(), SetupError> {
    let files = getrlimit(Resource::Nofile);
    // Nodes inherit the limit, and some programs close every descriptor below it.
    let wanted = files.maximum.unwrap_or(u64::MAX).min(1 << 16);
    if files.current.is_some_and(|current| current < wanted) {
        let _ = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..files });
    }
    if Path::new("/proc/self/schedstat").exists() {
        return Ok(());
    }
    let text = "nodes that are processes need /proc/PID/schedstat to tell when a step is over, and \
                this kernel lacks it";
    Err(SetupError(text.to_owned()))
}

/// Limits the data segment of a process. A lower limit that is already set stays.
pub(crate) fn limit_data(process: Pid, bytes: u64) {
    let _ = prlimit(Some(process), Resource::Data, Rlimit { current: Some(bytes), maximum: Some(bytes) });
}

/// Whether a system call, as `/proc/PID/syscall` shows it, ends by itself after some time.
pub(crate) fn has_timeout(call: &str) -> bool {
    let mut words = call.split_whitespace();
    // The file says `running` for a thread that has woken, so its timeout has just expired.
    let Some(number) = words.next().and_then(|word| word.parse::<libc::c_long>().ok()) else { return true };
    let arguments: Vec<u64> =
        words.filter_map(|word| u64::from_str_radix(word.strip_prefix("0x")?, 16).ok()).collect();
    let argument = |at: usize| arguments.get(at).copied().unwrap_or(0);
    // A negative timeout means none.
    let milliseconds = |at| (argument(at) as i32) > 0;
    match number {
        libc::SYS_nanosleep | libc::SYS_clock_nanosleep => true,
        libc::SYS_futex => argument(3) != 0,
        libc::SYS_ppoll => argument(2) != 0,
        libc::SYS_pselect6 => argument(4) != 0,
        libc::SYS_epoll_pwait => milliseconds(3),
        libc::SYS_epoll_pwait2 => argument(3) != 0,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_epoll_wait => milliseconds(3),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_poll => milliseconds(2),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_select => argument(4) != 0,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::has_timeout;

    #[test]
    fn calls_with_a_timeout_are_recognized() {
        let call = |number: libc::c_long, rest: &str| has_timeout(&format!("{number} {rest} 0x7ffe 0x7f3b"));
        assert!(call(libc::SYS_clock_nanosleep, "0x0 0x0 0x7ffe 0x7ffe 0x0 0x0"));
        assert!(call(libc::SYS_futex, "0x7f 0x80 0x0 0x7ffe 0x0 0x0"));
        assert!(!call(libc::SYS_futex, "0x7f 0x80 0x0 0x0 0x0 0x0"));
        assert!(call(libc::SYS_epoll_pwait, "0x4 0x7f 0x400 0x64 0x0 0x8"));
        assert!(!call(libc::SYS_epoll_pwait, "0x4 0x7f 0x400 0xffffffff 0x0 0x8"));
        assert!(!call(libc::SYS_read, "0x0 0x7f 0x2000 0x0 0x0 0x0"));
        assert!(has_timeout("running"));
    }
}
