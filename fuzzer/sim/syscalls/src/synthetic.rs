//! What a program learns about its machine: its names, its user, and the files in `/proc` and `/sys`.

use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::entry::{Child, Entry, Purpose};
use crate::host_tmp::is_code;
use crate::layout::NOBODY;
use crate::node::terminals;
use crate::proc_pid::children;
use crate::site::OUTBOX;
use crate::state::SimulatedSyscalls;
use misrule_abi as abi;
use misrule_kernel::net::{Family, Protocol};
use misrule_tracer::{Clock, Namespace, processor_features};
use misrule_world::mix;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::mem::offset_of;
use std::path::Path;
use std::sync::LazyLock;

/// Below these directories, only the synthetic files exist.
const HIDDEN: [&str; 4] = ["/proc", "/sys", "/run", "/var/run"];
/// The programs of a machine that runs Nix are here.
pub(crate) const NIX_PROGRAMS: &str = "/run/current-system";

const KERNEL_RELEASE: &str = "6.12.0";

const FIXED: &[(&str, &str)] = &[
    ("/proc/sys/fs/file-max", "1048576\n"),
    ("/proc/sys/fs/nr_open", "1048576\n"),
    ("/proc/sys/fs/pipe-max-size", "1048576\n"),
    ("/proc/sys/kernel/core_pattern", "core\n"),
    ("/proc/sys/kernel/random/entropy_avail", "256\n"),
    ("/proc/sys/kernel/tainted", "0\n"),
    ("/proc/sys/kernel/pid_max", "268435456\n"),
    ("/proc/sys/vm/max_map_count", "262144\n"),
    ("/proc/sys/net/ipv4/ip_local_port_range", "32768\t65535\n"),
    ("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"),
    ("/etc/resolv.conf", "nameserver 127.0.0.53\n"),
    ("/proc/filesystems", "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\n\text4\n"),
    ("/proc/sys/fs/inotify/max_queued_events", "16384\n"),
    ("/proc/sys/fs/inotify/max_user_instances", "128\n"),
    ("/proc/sys/fs/inotify/max_user_watches", "131072\n"),
    ("/proc/sys/fs/lease-break-time", "45\n"),
    ("/proc/sys/fs/pipe-user-pages-soft", "16384\n"),
    ("/proc/sys/kernel/msgmax", "8192\n"),
    ("/proc/sys/kernel/msgmnb", "16384\n"),
    ("/proc/sys/kernel/msgmni", "32000\n"),
    ("/proc/sys/kernel/sem", "32000\t1024000000\t500\t32000\n"),
    ("/proc/sys/kernel/shmall", "18446744073692774399\n"),
    ("/proc/sys/kernel/shmmax", "18446744073692774399\n"),
    ("/proc/sys/kernel/shmmni", "4096\n"),
    ("/sys/kernel/mm/hugepages/hugepages-1048576kB/nr_hugepages", "0\n"),
    ("/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages", "0\n"),
    ("/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"),
    ("/proc/mounts", "/dev/root / ext4 rw 0 0\ntmpfs /dev/shm tmpfs rw 0 0\n"),
    (
        "/proc/meminfo",
        "MemTotal: 16777216 kB\nMemFree: 8388608 kB\nMemAvailable: 8388608 kB\n\
         Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
    ),
    ("/proc/sys/net/core/somaxconn", "4096\n"),
    ("/proc/sys/vm/overcommit_memory", "1\n"),
    ("/sys/devices/system/cpu/online", "0-1\n"),
    ("/sys/devices/system/cpu/possible", "0-1\n"),
    ("/sys/devices/system/cpu/present", "0-1\n"),
    ("/sys/devices/system/cpu/cpu0/topology/core_siblings", "3\n"),
    ("/sys/devices/system/cpu/cpu0/topology/thread_siblings", "1\n"),
    ("/sys/devices/system/cpu/cpu1/topology/core_siblings", "3\n"),
    ("/sys/devices/system/cpu/cpu1/topology/thread_siblings", "2\n"),
    ("/sys/devices/system/cpu/cpu0/topology/core_id", "0\n"),
    ("/sys/devices/system/cpu/cpu0/topology/physical_package_id", "0\n"),
    ("/sys/devices/system/cpu/cpu0/topology/thread_siblings_list", "0\n"),
    ("/sys/devices/system/cpu/cpu1/topology/core_id", "1\n"),
    ("/sys/devices/system/cpu/cpu1/topology/physical_package_id", "0\n"),
    ("/sys/devices/system/cpu/cpu1/topology/thread_siblings_list", "1\n"),
    ("/sys/devices/system/node/online", "0\n"),
    ("/sys/devices/system/node/possible", "0\n"),
    ("/sys/devices/system/node/node0/cpulist", "0-1\n"),
    ("/sys/devices/system/node/node0/cpumap", "3\n"),
    ("/sys/devices/system/node/node0/distance", "10\n"),
    ("/sys/devices/system/node/node0/meminfo", "Node 0 MemTotal: 16777216 kB\nNode 0 MemFree: 8388608 kB\n"),
];

/// The type, level and KiB of each cache of a core, as `cpuid` reports them.
const CACHES: [(&str, u32, u32); 4] =
    [("Data", 1, 32), ("Instruction", 1, 32), ("Unified", 2, 256), ("Unified", 3, 8_192)];

/// The files that never change, by their paths.
fn fixed_files() -> BTreeMap<String, String> {
    let mut files: BTreeMap<_, _> = FIXED.iter().map(|&(path, text)| (path.into(), text.into())).collect();
    for core in 0..2 {
        for (index, (kind, level, size)) in CACHES.into_iter().enumerate() {
            let (list, map) = if level == 3 { ("0-1".to_owned(), 3) } else { (core.to_string(), 1 << core) };
            for (name, text) in [
                ("type", kind.to_owned()),
                ("level", level.to_string()),
                ("size", format!("{size}K")),
                ("coherency_line_size", "64".to_owned()),
                ("shared_cpu_list", list),
                ("shared_cpu_map", map.to_string()),
            ] {
                let path = format!("/sys/devices/system/cpu/cpu{core}/cache/index{index}/{name}");
                files.insert(path, text + "\n");
            }
        }
    }
    files
}

static FIXED_FILES: LazyLock<BTreeMap<String, String>> = LazyLock::new(fixed_files);

type Content = fn(&SimulatedSyscalls) -> String;

const COMPUTED: &[(&str, Content)] = &[
    ("/etc/hosts", SimulatedSyscalls::hosts),
    ("/etc/hostname", |it| it.host_name() + "\n"),
    ("/etc/machine-id", |it| format!("{:0>32}\n", &it.node_name()[1..])),
    ("/proc/cpuinfo", |_| [0, 1].map(processor).concat()),
    ("/proc/stat", SimulatedSyscalls::statistics),
    ("/proc/uptime", |it| format!("{0:.2} {0:.2}\n", it.boot_clock().uptime().as_secs_f64())),
    ("/proc/net/tcp", |it| it.socket_table(Protocol::Tcp, Family::V4)),
    ("/proc/net/tcp6", |it| it.socket_table(Protocol::Tcp, Family::V6)),
    ("/proc/net/udp", |it| it.socket_table(Protocol::Udp, Family::V4)),
    ("/proc/net/udp6", |it| it.socket_table(Protocol::Udp, Family::V6)),
    ("/proc/sys/kernel/hostname", |it| it.host_name() + "\n"),
    ("/proc/sys/kernel/random/boot_id", |it| uuid(it.node.shared().boot.id)),
    ("/proc/sys/kernel/random/uuid", SimulatedSyscalls::next_uuid),
    ("/proc/version", |_| format!("Linux version {KERNEL_RELEASE} #1 SMP\n")),
    ("/proc/sys/kernel/osrelease", |_| format!("{KERNEL_RELEASE}\n")),
    ("/proc/sysvipc/msg", SimulatedSyscalls::list_queues),
    ("/proc/sysvipc/sem", SimulatedSyscalls::list_semaphores),
    ("/proc/sysvipc/shm", SimulatedSyscalls::list_segments),
];

fn processor(number: u32) -> String {
    format!(
        "processor\t: {number}\nvendor_id\t: GenuineIntel\nmodel name\t: misrule\ncpu MHz\t\t: 1000.000\n\
         physical id\t: 0\ncore id\t\t: {number}\ncpu cores\t: 2\nflags\t\t: {}\n\n",
        processor_features().join(" ")
    )
}

fn uuid(seed: u64) -> String {
    format!("{:08x}-0000-4000-8000-{:012x}\n", mix(seed) >> 32, mix(!seed) >> 16)
}

/// The names in a directory that follow from the paths of the synthetic files.
fn names_in(directory: &Path) -> Vec<Child> {
    let paths = FIXED_FILES.keys().map(String::as_str).chain(COMPUTED.iter().map(|(path, _)| *path));
    let below = paths.filter_map(|path| Path::new(path).strip_prefix(directory).ok()?.to_str());
    let names: BTreeMap<_, _> = below
        .map(|rest| rest.split_once('/').map_or((rest, libc::S_IFREG), |(name, _)| (name, libc::S_IFDIR)))
        .collect();
    names.into_iter().map(|(name, file_type)| Child { name: name.to_owned(), file_type }).collect()
}

impl SimulatedSyscalls {
    fn host_name(&self) -> String {
        self.site.host.clone().unwrap_or_else(|| self.node_name())
    }

    fn node_name(&self) -> String {
        let mut name = String::new();
        self.kernel(abi::Call::HostName(&mut name)).expect("each node has a name");
        name
    }

    pub(crate) fn hosts(&self) -> String {
        self.machine.with(|state| {
            let mut lines = "127.0.0.1 localhost\n".to_owned();
            for node in 0..usize::from(state.nodes()) {
                let name = format!("n{}", node + 1);
                let chosen = self.site.hosts.get(node).filter(|host| **host != name);
                let chosen = chosen.map_or_default(|host| format!("{host} "));
                _ = writeln!(lines, "{} {chosen}{name}", state.addresses(&name)[0]);
            }
            lines
        })
    }

    pub(crate) fn boot_clock(&self) -> Clock {
        self.node.shared().boot.clock.clone().expect("a program joins its node before its first step")
    }

    fn statistics(&self) -> String {
        let clock = self.boot_clock();
        let booted = (clock.date() + clock.now()).saturating_sub(clock.uptime()).as_secs();
        format!(
            "cpu  0 0 0 2 0 0 0 0 0 0\ncpu0 0 0 0 1 0 0 0 0 0 0\ncpu1 0 0 0 1 0 0 0 0 0 0\nbtime {booted}\n"
        )
    }

    fn next_uuid(&self) -> String {
        let boot = &mut self.node.shared().boot;
        boot.uuids += 1;
        uuid(boot.id.wrapping_add(boot.uuids))
    }

    /// What is at a path outside the node's own files, such as one below `/proc` or `/sys`. Each call on such
    /// a path asks here. The path is absolute, and has no `.` or `..`.
    pub(crate) fn entry_at(&mut self, call: &Call<'_>, path: &Path, purpose: Purpose) -> Result<Entry> {
        if path == OUTBOX && !self.node.shared().boot.has_outbox {
            return fail(libc::ENOENT);
        }
        if let Some(entry) = self.site.entry_at(path) {
            return Ok(entry);
        }
        if path.starts_with(terminals::DIRECTORY) {
            return self.node.shared().terminals.entry_at(path);
        }
        let text = path.to_string_lossy();
        if let Some((_, content)) = COMPUTED.iter().find(|(known, _)| *known == text) {
            return Ok(Entry::File(content(self).into()));
        }
        if let Some(content) = FIXED_FILES.get(&*text) {
            return Ok(Entry::File(content.as_str().into()));
        }
        if !HIDDEN.iter().any(|start| path.starts_with(start)) || path.starts_with(NIX_PROGRAMS) {
            return Ok(Entry::Real);
        }
        // Version managers put their programs on the `PATH` by links in `/run/user`.
        if path.starts_with("/run") && is_code(path) {
            return Ok(Entry::Real);
        }
        match text.split('/').filter(|part| !part.is_empty()).collect::<Vec<_>>()[..] {
            ["proc"] if purpose == Purpose::Open => {
                let mut all = names_in(path);
                all.extend(children(["self", "thread-self"], libc::S_IFLNK));
                all.extend(children([Namespace::INIT, Namespace::MANAGER], libc::S_IFDIR));
                all.extend(children(self.namespace().members().iter().map(|it| it.id), libc::S_IFDIR));
                Ok(Entry::Directory(all))
            }
            ["proc", "self"] => Ok(Entry::Link(call.process.to_string().into())),
            ["proc", "thread-self"] => {
                Ok(Entry::Link(format!("{}/task/{}", call.process, call.thread).into()))
            }
            ["proc", "self", ref rest @ ..] => self.process_entry(call, call.process, rest, purpose),
            ["proc", "thread-self", ref rest @ ..] => self.process_entry(call, call.thread, rest, purpose),
            ["proc", id, ref rest @ ..] if let Ok(id) = id.parse() => {
                self.process_entry(call, id, rest, purpose)
            }
            _ => match names_in(path) {
                names if names.is_empty() && !HIDDEN.contains(&&*text) => fail(libc::ENOENT),
                names => Ok(Entry::Directory(names)),
            },
        }
    }

    pub(crate) fn uname(&mut self, call: &mut Call<'_>, out: Address) -> Result {
        let mut bytes = vec![0; size_of::<libc::utsname>()];
        for (offset, text) in [
            (offset_of!(libc::utsname, sysname), "Linux"),
            (offset_of!(libc::utsname, nodename), &self.host_name()),
            (offset_of!(libc::utsname, release), KERNEL_RELEASE),
            (offset_of!(libc::utsname, version), "#1 SMP"),
            (offset_of!(libc::utsname, machine), "x86_64"),
            (offset_of!(libc::utsname, domainname), "(none)"),
        ] {
            bytes[offset..][..text.len()].copy_from_slice(text.as_bytes());
        }
        call.write(out, &bytes).and(DONE)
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
