//! Counts steps, and ends the process when it has used its CPU time.

use nix::sys::resource::{UsageWho, getrusage};
use std::process::exit;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

#[cfg(not(tokio_unstable))]
compile_error!(
    "build inside benches/peers and without RUSTFLAGS: turmoil needs the flag in .cargo/config.toml"
);

/// CPU seconds that a run may use: 10, or what `PEERS_SECONDS` says.
pub fn cap() -> f64 {
    std::env::var("PEERS_SECONDS").ok().and_then(|seconds| seconds.parse().ok()).unwrap_or(10.0)
}

static STEPS: AtomicU64 = AtomicU64::new(0);

/// A message was delivered, a timer fired, a disk synced or a client asked.
pub fn step() {
    let steps = STEPS.fetch_add(1, Relaxed);
    if steps % 1024 == 0 && seconds() >= cap() {
        println!("{{\"cpu_seconds\": {}, \"steps\": {steps}}}", seconds());
        exit(0);
    }
}

/// A tool has found the bug.
pub fn found() {
    println!("{{\"cpu_seconds_found\": {}, \"steps_found\": {}}}", seconds(), STEPS.load(Relaxed));
}

/// CPU seconds used so far.
fn seconds() -> f64 {
    let usage = getrusage(UsageWho::RUSAGE_SELF).expect("the system counts processor time");
    let times = [usage.user_time(), usage.system_time()];
    times.iter().map(|time| time.tv_sec() as f64 + time.tv_usec() as f64 / 1e6).sum()
}
