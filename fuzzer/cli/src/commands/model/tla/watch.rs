//! Shows the progress of a model check, and stops it at Ctrl-C or when memory runs out.

use crate::exit::Error;
use crate::session::Session;
use misrule_host::clock::Stopwatch;
use misrule_host::interrupt;
use misrule_report::terminal::grouped;
use misrule_tla::Progress;
use std::time::Duration;

const MEASURE_EVERY: Duration = Duration::from_millis(20);
const REWRITE_EVERY: Duration = Duration::from_secs(1);
const PRINT_EVERY: Duration = Duration::from_secs(30);

/// Why a search was stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StopReason {
    /// At this many MiB.
    Memory(u64),
    Interrupt,
}

pub(super) struct Watcher {
    /// In MiB.
    limit: Option<u64>,
    since: Stopwatch,
    measured: Option<Duration>,
    shown: Duration,
    stop_reason: Option<StopReason>,
}

/// Reads a line `NAME: N kB` from a file in /proc, and returns the value in MiB.
fn mib(file: &str, name: &str) -> Option<u64> {
    let text = std::fs::read_to_string(file).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(name))?;
    Some(value.split_whitespace().next()?.parse::<u64>().ok()? >> 10)
}

/// Three quarters of what the machine, or the container, has left.
fn default_limit() -> Option<u64> {
    let of_group = std::fs::read_to_string("/sys/fs/cgroup/memory.max").ok();
    let of_group = of_group.and_then(|text| text.trim().parse::<u64>().ok()).map(|bytes| bytes >> 20);
    mib("/proc/meminfo", "MemAvailable:").into_iter().chain(of_group).min().map(|mib| mib / 4 * 3)
}

impl Watcher {
    pub(super) fn new(limit: Option<u64>) -> Self {
        interrupt::install();
        Self {
            limit: limit.or_else(default_limit),
            since: Stopwatch::start(),
            measured: None,
            shown: Duration::ZERO,
            stop_reason: None,
        }
    }

    pub(super) fn should_continue(&mut self, progress: &Progress, session: &mut Session<'_>) -> bool {
        let now = self.since.elapsed();
        if self.stop_reason.is_some() || self.measured.is_some_and(|last| now < last + MEASURE_EVERY) {
            return self.stop_reason.is_none();
        }
        self.measured = Some(now);
        let used = mib("/proc/self/status", "VmRSS:").unwrap_or(0);
        let full = self.limit.filter(|limit| used >= *limit).map(StopReason::Memory);
        self.stop_reason = interrupt::requested().then_some(StopReason::Interrupt).or(full);
        if now >= self.shown + if session.rewrite { REWRITE_EVERY } else { PRINT_EVERY } {
            self.shown = now;
            let [states, queue, used] = [progress.states, progress.queue, used].map(grouped);
            let depth = progress.depth.saturating_sub(1);
            let line = format!(
                "{} s: {states} states, {queue} in the queue, depth {depth}, {used} MiB",
                now.as_secs()
            );
            session.show_progress(&line);
        }
        self.stop_reason.is_none()
    }

    pub(super) fn finish(self, session: &mut Session<'_>) -> Result<Option<StopReason>, Error> {
        if session.rewrite && !self.shown.is_zero() {
            session.err.rewrite("")?;
        }
        Ok(self.stop_reason)
    }
}
