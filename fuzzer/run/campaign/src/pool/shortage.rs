//! Decides whether a worker died because the machine ran out of a resource, or because of the target.

use super::processes::{Death, ExitCause};
use misrule_host::exit::UNWRITTEN;
use misrule_world::machine::NoThread;
use rustix::process::{Resource, getrlimit};

/// What Rust prints before it aborts for lack of memory.
pub(super) const NO_MEMORY: &str = "memory allocation of";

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

/// How many processes Linux has killed for lack of memory, including kills for a container's limit.
fn oom_kills() -> u64 {
    let counts = std::fs::read_to_string("/proc/vmstat").unwrap_or_default();
    counts.lines().find_map(|line| line.strip_prefix("oom_kill ")?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::super::KILLS_MAX;
    use super::{Death, ExitCause, Shortages};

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
