//! Reads `/proc/PID/fdinfo`.

use super::clock::{SCRATCH, SCRATCH_BYTES};
use super::injector::{Injector, copyable_if};
use super::sys::Tid;
use rustix::fs::stat;
use std::fmt::Display;
use std::{fs, io};

pub(super) const CLOSES_ON_EXEC: u64 = libc::O_CLOEXEC as u64;
const EVENT: u64 = size_of::<libc::epoll_event>() as u64;

/// The numbers of a process's descriptors, in order.
pub(super) fn numbers(process: Tid) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(format!("/proc/{}/fd", process.0))? {
        numbers.push(entry?.file_name().to_string_lossy().parse().map_err(io::Error::other)?);
    }
    numbers.sort_unstable();
    Ok(numbers)
}

/// What Linux shows of a descriptor.
pub(super) fn text_of(process: Tid, number: impl Display) -> io::Result<String> {
    fs::read_to_string(format!("/proc/{}/fdinfo/{number}", process.0))
}

/// The number after a name.
pub(super) fn field(text: &str, name: &str, radix: u32) -> io::Result<u64> {
    let digits = text.split_once(name).and_then(|(_, rest)| rest.split_whitespace().next());
    u64::from_str_radix(digits.unwrap_or_default(), radix).map_err(io::Error::other)
}

/// A descriptor that an epoll instance watches.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Interest {
    descriptor: u64,
    events: u32,
    data: u64,
}

impl Interest {
    /// `text` is the `fdinfo` of an epoll instance of the process.
    pub(super) fn all_in(text: &str, process: Tid) -> io::Result<Vec<Self>> {
        let read = |line| {
            let descriptor = field(line, "tfd:", 10)?;
            let inode = field(line, "ino:", 16)?;
            let is_open = stat(process.path_of(descriptor)).is_ok_and(|file| file.st_ino == inode);
            copyable_if(is_open, "an epoll instance that watches a closed descriptor")?;
            Ok(Self {
                descriptor,
                events: field(line, "events:", 16)? as u32,
                data: field(line, "data:", 16)?,
            })
        };
        text.lines().filter(|line| line.starts_with("tfd:")).map(read).collect()
    }

    pub(super) fn is_edge_triggered(&self) -> bool {
        self.events & libc::EPOLLET as u32 != 0
    }

    /// Puts the ready ones first, in the order in which the instance reports them. All must be
    /// level-triggered.
    pub(super) fn sort_by_readiness(all: &mut [Self], epoll: u64, process: &Injector) -> io::Result<()> {
        // Linux queues the ready events again in the same order. It forgets the places of those that are
        // over, which shows only if more are ready later than one call takes.
        let count = drain_events(epoll, process)?;
        let data = |at| process.tid.read(SCRATCH + at * EVENT + 4).map(u64::from_le_bytes);
        let ready = (0..count).map(data).collect::<io::Result<Vec<_>>>()?;
        all.sort_by_key(|interest| {
            ready.iter().position(|data| *data == interest.data).unwrap_or(usize::MAX)
        });
        Ok(())
    }

    /// Whether reporting its event leaves it as it was.
    pub(super) fn is_level_triggered(&self) -> bool {
        self.events & (libc::EPOLLET | libc::EPOLLONESHOT) as u32 == 0
    }

    pub(super) fn add_to(&self, epoll: u64, process: &Injector) -> io::Result<()> {
        let event = process.put(&[&self.events.to_le_bytes()[..], &self.data.to_le_bytes()].concat())?;
        let add = libc::EPOLL_CTL_ADD as u64;
        process.call(libc::SYS_epoll_ctl, &[epoll, add, self.descriptor, event]).map(drop)
    }
}

/// Takes the edge-triggered events out of an epoll instance. Leaves all events in the scratch memory, and
/// returns their number.
pub(super) fn drain_events(epoll: u64, process: &Injector) -> io::Result<u64> {
    let room = SCRATCH_BYTES as u64 / EVENT;
    let count = process.call(libc::SYS_epoll_wait, &[epoll, SCRATCH, room, 0])?;
    copyable_if(count < room, "an epoll instance with hundreds of pipes or Unix sockets").and(Ok(count))
}
