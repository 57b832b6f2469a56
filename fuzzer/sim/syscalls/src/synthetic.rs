//! Synthetic information about the machine: names, limits, and the parts of `/proc` that would differ between
//! runs.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_abi as abi;
use misrule_kernel::files::memory_file;
use misrule_tracer::Outcome;
use misrule_world::mix;
use std::fmt::Write as _;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::path::Path;
use syscalls::Sysno as S;

/// Below these directories, only the synthetic files exist.
const HIDDEN: [&str; 7] =
    ["/sys/kernel", "/proc", "/sys/fs/cgroup", "/sys/class", "/sys/block", "/run", "/var/run"];
/// The entries of `/proc/PID` that stay real.
const REAL_ENTRIES: [&str; 10] =
    ["exe", "maps", "auxv", "cmdline", "comm", "environ", "limits", "fd", "cwd", "coredump_filter"];

const FIXED: [(&str, &str); 14] = [
    ("/proc/sys/vm/max_map_count", "262144\n"),
    ("/proc/sys/kernel/osrelease", "6.1.0\n"),
    ("/proc/sys/net/ipv4/ip_local_port_range", "32768\t65535\n"),
    ("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"),
    ("/etc/resolv.conf", "nameserver 127.0.0.1\n"),
    ("/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"),
    ("/proc/mounts", "/dev/root / ext4 rw 0 0\n"),
    (
        "/proc/meminfo",
        "MemTotal: 16777216 kB\nMemFree: 8388608 kB\nMemAvailable: 8388608 kB\n\
         Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
    ),
    (
        "/proc/stat",
        "cpu  0 0 0 2 0 0 0 0 0 0\ncpu0 0 0 0 1 0 0 0 0 0 0\ncpu1 0 0 0 1 0 0 0 0 0 0\nbtime 1893369600\n",
    ),
    ("/proc/cpuinfo", "processor\t: 0\ncpu MHz\t\t: 1000.000\n\nprocessor\t: 1\ncpu MHz\t\t: 1000.000\n\n"),
    ("/proc/sys/net/core/somaxconn", "4096\n"),
    ("/proc/sys/vm/overcommit_memory", "1\n"),
    ("/sys/devices/system/cpu/online", "0-1\n"),
    ("/sys/devices/system/cpu/possible", "0-1\n"),
];

/// The name of a per-process entry: `stat` for both `/proc/self/stat` and `/proc/17/task/18/stat`.
fn of_process(path: &str) -> Option<&str> {
    let (who, rest) = path.strip_prefix("/proc/")?.split_once('/')?;
    let rest =
        rest.strip_prefix("task/").and_then(|rest| rest.split_once('/')).map_or(rest, |(_, rest)| rest);
    rest.split('/').next().filter(|_| who.ends_with("self") || who.parse::<u32>().is_ok())
}

/// Servers size their tables by the limits on descriptors and processes, so those are the same on all
/// machines.
pub(crate) fn limit(call: &Call<'_>) -> Result {
    let (resource, old) = match (call.name, call.arguments) {
        (S::getrlimit, [resource, old, ..]) | (S::prlimit64, [_, resource, _, old, ..]) => (resource, old),
        (_, [resource, ..]) => (resource, 0),
    };
    match (resource as _, old) {
        (libc::RLIMIT_NOFILE | libc::RLIMIT_NPROC | libc::RLIMIT_CORE, 0) => DONE,
        (libc::RLIMIT_NOFILE | libc::RLIMIT_NPROC, _) => {
            call.write(old, &16_384_u64.to_le_bytes().repeat(2)).and(DONE)
        }
        (libc::RLIMIT_CORE, _) => call.write(old, &[0; 16]).and(DONE),
        _ => Ok(Outcome::Unhandled),
    }
}

impl SimulatedSyscalls {
    fn host_name(&self) -> String {
        let mut name = String::new();
        _ = self.kernel(abi::Call::HostName(&mut name));
        name
    }

    fn content(&self, call: &Call<'_>, path: &str) -> Option<String> {
        let id = call.process;
        Some(match of_process(path).unwrap_or(path) {
            "/etc/hosts" => self.machine.with(|state| {
                let mut lines = "127.0.0.1 localhost\n".to_owned();
                for name in (1..=state.nodes()).map(|number| format!("n{number}")) {
                    _ = writeln!(lines, "{} {name}", state.addresses(&name)[0]);
                }
                lines
            }),
            "/etc/hostname" | "/proc/sys/kernel/hostname" => self.host_name() + "\n",
            "/etc/machine-id" => format!("{:0>32}\n", &self.host_name()[1..]),
            "/proc/sys/kernel/random/uuid" | "/proc/sys/kernel/random/boot_id" => {
                let drawn = if path.ends_with("uuid") {
                    mix(call.now.as_nanos() as u64 ^ u64::from(id) << 40) >> 16
                } else {
                    0
                };
                format!("{:08x}-0000-4000-8000-{drawn:012x}\n", self.first.unwrap_or(id))
            }
            "/proc/uptime" => format!("{0}.00 {0}.00\n", 86_400 + call.now.as_secs()),
            "stat" => format!(
                "{id} (server) R 1 {id} {id} 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 1 268435456 8192{}\n",
                " 0".repeat(28)
            ),
            "statm" => "65536 8192 0 0 0 0 0\n".to_owned(),
            "status" => {
                format!("Name:\tserver\nPid:\t{id}\nVmSize:\t262144 kB\nVmRSS:\t32768 kB\nThreads:\t1\n")
            }
            "mounts" => return self.content(call, "/proc/mounts"),
            _ => FIXED.iter().find(|(known, _)| *known == path)?.1.to_owned(),
        })
    }

    /// Opens a synthetic file, or fails for a hidden one. `None` if the program may open the real file.
    pub(crate) fn open_synthetic(&self, call: &mut Call<'_>, path: &Path, flags: c_int) -> Option<Result> {
        let text = path.to_str()?;
        let Some(content) = self.content(call, text) else {
            let is_real = of_process(text).is_some_and(|name| REAL_ENTRIES.contains(&name));
            return (!is_real && HIDDEN.iter().any(|start| path.starts_with(start)))
                .then_some(fail(libc::ENOENT));
        };
        let file = memory_file().and_then(|mut file| file.write_all(content.as_bytes()).map(|()| file));
        let opened = file
            .map_err(Error::Lost)
            .and_then(|file| call.open_ours(file.as_raw_fd(), flags & libc::O_CLOEXEC));
        Some(opened.map(count))
    }

    /// `uname`
    pub(crate) fn uname(&self, call: &Call<'_>) -> Result {
        let fields = ["Linux", &self.host_name(), "6.1.0", "#1 SMP", "x86_64", "(none)"];
        call.write(call.arguments[0], fields.map(|field| format!("{field:\0<65}")).concat().as_bytes())
            .and(DONE)
    }
}
