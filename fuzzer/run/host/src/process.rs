//! What Linux's `/proc` says of a process.

use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use std::fs;
use std::time::Duration;

/// Some fields of `/proc/PID/stat`. Times have a resolution of 10 ms.
pub(crate) struct Stat {
    pub(crate) name: String,
    is_zombie: bool,
    pub(crate) cpu_time: Duration,
    /// The CPU time of the children that it has waited for, and of theirs.
    pub(crate) reaped_cpu_time: Duration,
    /// Ticks since the machine started.
    started: u64,
}

impl Stat {
    pub(crate) fn of(process: u32) -> Option<Self> {
        let stat = fs::read(format!("/proc/{process}/stat")).ok()?;
        // The name may hold any bytes.
        let stat = String::from_utf8_lossy(&stat);
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(')')?;
        // As numbered in proc(5), where the name is field 2.
        let field = |number: usize| rest.split_whitespace().nth(number - 3);
        let ticks = |number| field(number)?.parse::<u64>().ok();
        let time = |user, system| Some(Duration::from_millis(10 * (ticks(user)? + ticks(system)?)));
        Some(Self {
            name: name.to_owned(),
            is_zombie: field(3)? == "Z",
            cpu_time: time(14, 15)?,
            reaped_cpu_time: time(16, 17)?,
            started: ticks(22)?,
        })
    }
}

pub(crate) fn children(process: u32) -> Vec<u32> {
    let children: String = read_of_each_thread(process, "children").collect();
    children.split_whitespace().filter_map(|child| child.parse().ok()).collect()
}

pub(crate) fn read_of_each_thread(process: u32, file: &'static str) -> impl Iterator<Item = String> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    threads.filter_map(move |thread| fs::read_to_string(thread.path().join(file)).ok())
}

/// Names the boot and the container in which this process's ID has its meaning.
pub fn namespace() -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), fs::read_link("/proc/self/ns/pid").ok()?.display()))
}

/// When a process started. That distinguishes it from a later one with the same ID.
pub fn started(process: u32) -> Option<u64> {
    Stat::of(process).map(|stat| stat.started)
}

/// Whether the process that [`started`] then has certainly ended.
pub fn has_ended(process: u32, started: u64) -> bool {
    if let Some(stat) = Stat::of(process) {
        return stat.is_zombie || stat.started != started;
    }
    // `/proc` may hide the processes of other users.
    let id = i32::try_from(process).ok().and_then(Pid::from_raw);
    id.is_some_and(|id| test_kill_process(id) == Err(Errno::SRCH))
}
