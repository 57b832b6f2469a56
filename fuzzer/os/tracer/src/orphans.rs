//! Counts the CPU time of processes that are killed together with their parents. Linux adds a process's time
//! to whoever reaps it, and for these that is `init`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// In the ticks of `/proc`, which last 10 ms.
static TICKS: AtomicU64 = AtomicU64::new(0);

/// The CPU time of all killed processes that were not children of this one.
pub fn orphans_cpu_time() -> Duration {
    Duration::from_millis(10 * TICKS.load(Ordering::Relaxed))
}

/// Counts a process that is about to be killed, with the children that it has reaped.
#[cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]
pub(crate) fn count(process: libc::pid_t) {
    let stat = std::fs::read(format!("/proc/{process}/stat")).unwrap_or_default();
    let stat = String::from_utf8_lossy(&stat);
    // Fields 14 to 17 are times. Field 2 is the name, in parentheses.
    let times = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(4);
    TICKS.fetch_add(times.filter_map(|ticks| ticks.parse::<u64>().ok()).sum(), Ordering::Relaxed);
}
