//! Decides whether a worker died because the machine ran out of a resource, or because of the target, and
//! whether it will soon run out of one.

use super::processes::{Death, ExitCause};
use misrule_host::exit::UNWRITTEN;
use misrule_world::machine::{NoThread, left_behind};
use rustix::process::{Resource, getrlimit};

/// What Rust prints before it aborts for lack of memory.
pub(super) const NO_MEMORY: &str = "memory allocation of";

/// A worker is replaced once its nodes have left this many threads behind, since only its end frees them.
const LEFT_BEHIND_MAX: usize = 1_000;

pub(super) struct Shortages {
    /// The MiB that `--memory` grants the target. The target is blamed only if it needs more.
    memory: u64,
    /// How many processes Linux had killed for lack of memory before the first worker started.
    oom_kills: u64,
}

impl Shortages {
    pub(super) fn watch(memory: u64) -> Self {
        Self { memory, oom_kills: oom_kills() }
    }

    /// Describes the shortage that ended a worker, if one did.
    pub(super) fn cause(&self, death: &Death) -> Option<String> {
        self.cause_with(death, oom_kills())
    }

    fn cause_with(&self, death: &Death, oom_kills: u64) -> Option<String> {
        let memory = self.memory;
        let advice = "to blame the target for that, lower --memory";
        if death.errors.contains(NO_MEMORY) {
            let (flag, limit) = lowest_limit().filter(|(_, limit)| *limit < memory)?;
            return Some(format!(
                "it has no memory left: `ulimit {flag}` allows {limit} MiB of its {memory}; {advice}"
            ));
        }
        // The count of kills is for the whole machine, so it is evidence only if it grew by one for every
        // attempt at the order.
        if death.how == ExitCause::Signal(libc::SIGKILL)
            && oom_kills > self.oom_kills + u64::from(super::KILLS_MAX)
        {
            return Some(format!(
                "Linux kills it for lack of memory before it has its {memory} MiB; {advice}"
            ));
        }
        // The exit code alone is not enough, since a target may exit with it too.
        let last = death.errors.lines().last().filter(|_| death.how == ExitCause::Exit(UNWRITTEN.into()))?;
        let cause = last.strip_prefix("error: ")?;
        (!death.was_ready || cause.starts_with(NoThread::TEXT)).then(|| cause.to_owned())
    }
}

/// The lowest limit on memory that workers inherit, in MiB, with its flag of `ulimit`. A worker raises its
/// own soft limit on addresses.
fn lowest_limit() -> Option<(&'static str, u64)> {
    let limits = [("-v", getrlimit(Resource::As).maximum), ("-d", getrlimit(Resource::Data).current)];
    limits.into_iter().filter_map(|(flag, bytes)| Some((flag, bytes? >> 20))).min_by_key(|(_, limit)| *limit)
}

/// Whether this worker should be replaced before its next order.
pub(super) fn has_leaked_too_much() -> bool {
    is_too_much(left_behind(), addresses_used, getrlimit(Resource::As).current)
}

/// Whether minimizing must stop with the schedule that it has, because each attempt may leak more.
pub(super) fn is_about_to_run_out() -> bool {
    let limit = || getrlimit(Resource::As).current;
    left_behind() > 0 && addresses_used().zip(limit()).is_some_and(|(used, limit)| used > limit / 4 * 3)
}

/// Abandoned code can hold megabytes for each thread, such as the stacks of others that it would have joined.
/// So half of the limit on addresses is kept free for the next order.
fn is_too_much(left_behind: usize, used: impl FnOnce() -> Option<u64>, limit: Option<u64>) -> bool {
    left_behind > LEFT_BEHIND_MAX
        || left_behind > 0 && used().zip(limit).is_some_and(|(used, limit)| used > limit / 2)
}

/// The bytes of this process that count towards its limit on addresses.
fn addresses_used() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let size = status.lines().find_map(|line| line.strip_prefix("VmSize:")?.strip_suffix("kB"))?;
    size.trim().parse::<u64>().ok().map(|kibibytes| kibibytes << 10)
}

/// How many processes Linux has killed for lack of memory, including kills for a container's limit.
fn oom_kills() -> u64 {
    let counts = std::fs::read_to_string("/proc/vmstat").unwrap_or_default();
    counts.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::super::KILLS_MAX;
    use super::{Death, ExitCause, LEFT_BEHIND_MAX, Shortages, is_too_much};

    #[test]
    fn a_worker_is_replaced_for_many_leaks_or_for_large_ones() {
        assert!(is_too_much(LEFT_BEHIND_MAX + 1, || None, None));
        assert!(is_too_much(1, || Some(51), Some(100)));
        assert!(!is_too_much(LEFT_BEHIND_MAX, || Some(50), Some(100)));
        // A new worker would need as much again.
        assert!(!is_too_much(0, || Some(99), Some(100)));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn addresses_are_counted_in_bytes() {
        let reserved = std::hint::black_box(Vec::<u8>::with_capacity(64 << 20));
        assert!(super::addresses_used().unwrap() > reserved.capacity() as u64);
    }

    #[test]
    fn linux_is_blamed_only_if_it_has_killed_at_every_attempt() {
        let shortages = Shortages { memory: 100, oom_kills: 7 };
        let cause = |signal, kills: u64| {
            let death = Death { how: ExitCause::Signal(signal), errors: String::new(), was_ready: true };
            shortages.cause_with(&death, 7 + kills)
        };
        let attempts = u64::from(KILLS_MAX) + 1;
        assert!(cause(libc::SIGKILL, attempts).is_some_and(|cause| cause.contains("lack of memory")));
        assert_eq!(cause(libc::SIGKILL, attempts - 1), None);
        assert_eq!(cause(libc::SIGSEGV, attempts), None);
    }
}
