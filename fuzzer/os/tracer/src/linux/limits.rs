//! The resource limits of a server. Servers size their tables by them, and Linux places mappings by the
//! limit on the stack, so they are the same on all machines.

use super::sys::Tid;
use libc::{RLIM_INFINITY, c_int};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use std::fmt;

/// The limit on one resource.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limit {
    pub(super) soft: u64,
    pub(super) hard: u64,
}

const fn both(value: u64) -> Limit {
    Limit { soft: value, hard: value }
}

const NONE: Limit = both(RLIM_INFINITY);
/// Linux's default for `fs.nr_open`.
const OPEN_FILES_MAX: u64 = 1 << 20;

/// In the order of their numbers: each resource, its name and unit in `/proc`, and its first limit.
const RESOURCES: [(Resource, &str, &str, Limit); 16] = [
    (Resource::Cpu, "cpu time", "seconds", NONE),
    (Resource::Fsize, "file size", "bytes", NONE),
    (Resource::Data, "data size", "bytes", NONE),
    (Resource::Stack, "stack size", "bytes", Limit { soft: 8 << 20, ..NONE }),
    (Resource::Core, "core file size", "bytes", both(0)),
    (Resource::Rss, "resident set", "bytes", NONE),
    (Resource::Nproc, "processes", "processes", both(16_384)),
    (Resource::Nofile, "open files", "files", both(16_384)),
    (Resource::Memlock, "locked memory", "bytes", both(8 << 20)),
    (Resource::As, "address space", "bytes", NONE),
    (Resource::Locks, "file locks", "locks", NONE),
    (Resource::Sigpending, "pending signals", "signals", both(16_384)),
    (Resource::Msgqueue, "msgqueue size", "bytes", both(819_200)),
    (Resource::Nice, "nice priority", "", both(0)),
    (Resource::Rtprio, "realtime priority", "", both(0)),
    (Resource::Rttime, "realtime timeout", "us", NONE),
];

pub(super) fn resource(number: u32) -> Option<Resource> {
    let (resource, ..) = *RESOURCES.get(number as usize)?;
    debug_assert_eq!(resource as u32, number);
    Some(resource)
}

/// The most that the real machine allows.
pub(super) fn ceiling(resource: Resource) -> u64 {
    getrlimit(resource).maximum.unwrap_or(RLIM_INFINITY)
}

/// The limits that a process sees. They print as in `/proc/PID/limits`.
#[derive(Clone, Debug)]
pub struct Limits([Limit; RESOURCES.len()]);

impl Default for Limits {
    fn default() -> Self {
        Self(RESOURCES.map(|(.., limit)| limit))
    }
}

impl Limits {
    pub(super) fn get(&self, resource: Resource) -> Limit {
        self.0[resource as usize]
    }

    /// A hard limit may rise too: the start scripts of servers often run as root, and count on that.
    pub(super) fn set(&mut self, resource: Resource, limit: Limit) -> Result<(), c_int> {
        if limit.soft > limit.hard {
            return Err(libc::EINVAL);
        }
        if resource == Resource::Nofile && limit.hard > OPEN_FILES_MAX {
            return Err(libc::EPERM);
        }
        self.0[resource as usize] = limit;
        Ok(())
    }

    /// Whether the real machine allows less than the process was told.
    pub(super) fn is_short_of(&self, resource: Resource) -> bool {
        ceiling(resource) < self.get(resource).soft
    }

    /// Sets the real limits of the process, as far as the machine allows.
    pub(super) fn apply(&self, process: Tid) {
        for (resource, ..) in RESOURCES {
            let wanted = match resource {
                Resource::Nofile | Resource::Stack | Resource::As | Resource::Data => self.get(resource).soft,
                // Linux would write a core dump to the real disk.
                Resource::Core => 0,
                // The others count real time, or all processes of the real user.
                _ => RLIM_INFINITY,
            };
            let most = ceiling(resource);
            let real = Rlimit { current: Some(wanted.min(most)), maximum: Some(most) };
            // It fails only if the process was killed, which its next stop shows.
            _ = prlimit(Pid::from_raw(process.0), resource, real);
        }
    }
}

impl fmt::Display for Limits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown =
            |value: u64| if value == RLIM_INFINITY { "unlimited".to_owned() } else { value.to_string() };
        writeln!(f, "{:25} {:20} {:20} {:10}", "Limit", "Soft Limit", "Hard Limit", "Units")?;
        for ((_, name, unit, _), limit) in RESOURCES.iter().zip(self.0) {
            writeln!(f, "Max {name:21} {:20} {:20} {unit:10}", shown(limit.soft), shown(limit.hard))?;
        }
        Ok(())
    }
}
