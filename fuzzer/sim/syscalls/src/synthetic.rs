//! Synthetic information about the machine: names, limits, and the parts of `/proc` that would differ between
//! runs.

use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::entry::{Entry, Purpose};
use crate::layout::{NOBODY, record};
use crate::state::SimulatedSyscalls;
use misrule_abi as abi;
use misrule_tracer::Outcome;
use misrule_world::mix;
use std::fmt::Write as _;
use std::mem::offset_of;
use std::path::Path;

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

    /// What is at a path outside the node's own files, such as one below `/proc` or `/sys`. Each call on such
    /// a path asks here. The path is absolute, and has no `.` or `..`.
    pub(crate) fn entry_at(&mut self, call: &Call<'_>, path: &Path, purpose: Purpose) -> Result<Entry> {
        let (Some(text), Purpose::Open) = (path.to_str(), purpose) else { return Ok(Entry::Real) };
        if let Some(content) = self.content(call, text) {
            return Ok(Entry::File(content.into_bytes()));
        }
        let is_real = of_process(text).is_some_and(|name| REAL_ENTRIES.contains(&name));
        let is_hidden = !is_real && HIDDEN.iter().any(|start| path.starts_with(start));
        if is_hidden { fail(libc::ENOENT) } else { Ok(Entry::Real) }
    }

    pub(crate) fn uname(&mut self, call: &mut Call<'_>, out: Address) -> Result {
        let mut bytes = vec![0; size_of::<libc::utsname>()];
        for (offset, text) in [
            (offset_of!(libc::utsname, sysname), "Linux"),
            (offset_of!(libc::utsname, nodename), &self.host_name()),
            (offset_of!(libc::utsname, release), "6.1.0"),
            (offset_of!(libc::utsname, version), "#1 SMP"),
            (offset_of!(libc::utsname, machine), "x86_64"),
            (offset_of!(libc::utsname, domainname), "(none)"),
        ] {
            bytes[offset..][..text.len()].copy_from_slice(text.as_bytes());
        }
        call.write(out, &bytes).and(DONE)
    }

    pub(crate) fn getrlimit(&mut self, call: &mut Call<'_>, resource: u32, old: Address) -> Result {
        self.prlimit64(call, 0, resource, 0, old)
    }

    pub(crate) fn setrlimit(&mut self, call: &mut Call<'_>, resource: u32, new: Address) -> Result {
        self.prlimit64(call, 0, resource, new, 0)
    }

    /// Servers size their tables by the limits on descriptors and processes, so those are the same on all
    /// machines.
    pub(crate) fn prlimit64(
        &mut self,
        call: &mut Call<'_>,
        _process: u32,
        resource: u32,
        _new: Address,
        old: Address,
    ) -> Result {
        let limit = match resource {
            libc::RLIMIT_NOFILE | libc::RLIMIT_NPROC => 16_384,
            libc::RLIMIT_CORE => 0,
            _ => return Ok(Outcome::Unhandled),
        };
        if old != 0 {
            call.write(old, &record!(libc::rlimit { rlim_cur: limit, rlim_max: limit }))?;
        }
        DONE
    }

    pub(crate) fn getuid(&mut self, _: &mut Call<'_>) -> Result {
        Ok(count(NOBODY as usize))
    }

    pub(crate) fn getresuid(
        &mut self,
        call: &mut Call<'_>,
        real: Address,
        effective: Address,
        saved: Address,
    ) -> Result {
        [real, effective, saved]
            .into_iter()
            .try_for_each(|out| call.write(out, &NOBODY.to_le_bytes()))
            .and(DONE)
    }

    /// The user has no further groups.
    pub(crate) fn getgroups(&mut self, _: &mut Call<'_>) -> Result {
        Ok(count(0))
    }
}
