//! Ctrl-C: once to finish and save, twice to stop at once.

use crate::exit::INTERRUPTED;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag::{register, register_conditional_shutdown};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};

static REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Listens for Ctrl-C and termination from now on, and for the end of the terminal unless `nohup` started this process.
pub fn install() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        for signal in [SIGINT, SIGTERM, SIGHUP].into_iter().filter(|signal| !is_ignored(*signal)) {
            // Without a handler Ctrl-C stops at once: nothing that was saved is lost.
            let _ = register_conditional_shutdown(signal, i32::from(INTERRUPTED), Arc::clone(&REQUESTED));
            let _ = register(signal, Arc::clone(&REQUESTED));
        }
    });
}

/// Whether whoever started this process wants it to ignore a signal, as far as Linux tells.
fn is_ignored(signal: i32) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .is_some_and(|mask| mask >> (signal - 1) & 1 == 1)
}

/// Whether to finish and save.
pub fn requested() -> bool {
    REQUESTED.load(Ordering::Relaxed)
}

/// Asks a child to end as after Ctrl-C. A shell may have set `SIGINT` to be ignored, so this sends `SIGTERM`.
pub fn send(child: &std::process::Child) {
    // It may just have ended.
    let _ =
        rustix::process::kill_process(rustix::process::Pid::from_child(child), rustix::process::Signal::TERM);
}
