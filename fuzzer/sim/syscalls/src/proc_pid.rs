//! `/proc/PID`, for the processes of all programs on the node. Their figures for memory and CPU time are
//! fixed, because the real ones differ between runs.

use crate::boot::Program;
use crate::call::{Call, Error, Result, fail};
use crate::entry::{Child, Entry, Purpose};
use crate::layout::NOBODY;
use crate::state::SimulatedSyscalls;
use libc::{ENOENT, S_IFDIR, S_IFLNK, S_IFREG, c_int, mode_t};
use misrule_tracer::{Clock, Life, Mapping, Member, Memory, Namespace};
use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

const SIZE_KIB: u64 = 256 << 10;
const RESIDENT_KIB: u64 = 32 << 10;
const PAGE_KIB: u64 = 4;
const TICK_MILLISECONDS: u128 = 10;

/// These have the content of the real process.
const REAL: [&str; 6] = ["auxv", "cmdline", "comm", "coredump_filter", "environ", "maps"];
const MADE_UP: [&str; 6] = ["limits", "mountinfo", "mounts", "stat", "statm", "status"];
/// The lines of `status` that are the same in each run.
const REAL_STATUS: [&str; 5] = ["SigPnd:", "ShdPnd:", "SigBlk:", "SigIgn:", "SigCgt:"];
const MOUNT_INFO: &str = "1 1 240:1 / / rw - ext4 /dev/root rw\n2 1 240:2 / /dev/shm rw - tmpfs tmpfs rw\n";

/// The namespaces of a machine that has just booted, with their inode numbers.
const NAMESPACES: [(&str, u32); 8] = [
    ("cgroup", 0xefff_fffb),
    ("ipc", 0xefff_ffff),
    ("mnt", 0xf000_0001),
    ("net", 0xf000_0000),
    ("pid", 0xefff_fffc),
    ("time", 0xefff_fffa),
    ("user", 0xefff_fffd),
    ("uts", 0xefff_fffe),
];

/// A link of `/proc/PID/ns`, or its target. Only Linux can answer the requests of an open namespace.
fn namespace_entry(name: &str, purpose: Purpose, real: impl FnOnce() -> Entry) -> Result<Entry> {
    let (kind, number) = name.split_once(':').unzip();
    let (kind, inode) =
        NAMESPACES.into_iter().find(|it| it.0 == kind.unwrap_or(name)).ok_or(Error::Code(ENOENT))?;
    Ok(match (number, purpose) {
        (Some(_), _) => Entry::File(Vec::new()),
        (None, Purpose::Open) => real(),
        (None, Purpose::Inspect) => Entry::Link(format!("{kind}:[{inode}]").into()),
    })
}

pub(crate) fn children<T: ToString>(names: impl IntoIterator<Item = T>, file_type: mode_t) -> Vec<Child> {
    names.into_iter().map(|name| Child { name: name.to_string(), file_type }).collect()
}

/// What `stat` and `status` say of a process or a thread.
#[derive(Default)]
struct Task {
    id: u32,
    process: u32,
    name: String,
    state: &'static str,
    parent: u32,
    group: u32,
    session: u32,
    threads: usize,
    started_ticks: u128,
    signals: String,
    locked_kib: u64,
    /// The mask of its affinity.
    cores: u8,
}

impl Task {
    fn file(&self, file: &str) -> Result<Entry> {
        let Self {
            id,
            process,
            name,
            state,
            parent,
            group,
            session,
            threads,
            started_ticks,
            signals,
            locked_kib,
            cores,
        } = self;
        let core_list = match cores {
            0b01 => "0",
            0b10 => "1",
            _ => "0-1",
        };
        let resident_pages = RESIDENT_KIB / PAGE_KIB;
        let text = match file {
            "stat" => format!(
                "{id} ({name}) {state:.1} {parent} {group} {session} {no_terminal} {flags_faults_and_times}\
                 {priority_and_nice} {threads} 0 {started_ticks} {size} {resident_pages}{rest}\n",
                no_terminal = "0 -1",
                flags_faults_and_times = "0 ".repeat(9),
                priority_and_nice = "20 0",
                size = SIZE_KIB << 10,
                rest = " 0".repeat(28),
            ),
            "statm" => format!("{} {resident_pages} 0 0 0 0 0\n", SIZE_KIB / PAGE_KIB),
            "status" => format!(
                "Name:\t{name}\nState:\t{state}\nTgid:\t{process}\nPid:\t{id}\nPPid:\t{parent}\n\
                 TracerPid:\t0\nUid:{owner}\nGid:{owner}\nVmSize:\t{SIZE_KIB} kB\n\
                 VmLck:\t{locked_kib} kB\n\
                 VmRSS:\t{RESIDENT_KIB} kB\n\
                 Threads:\t{threads}\n{signals}Cpus_allowed:\t{cores}\nCpus_allowed_list:\t{core_list}\n\
                 voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n",
                owner = format!("\t{NOBODY}").repeat(4),
            ),
            _ => return fail(ENOENT),
        };
        Ok(Entry::File(text.into()))
    }
}

/// An entry of one of the two made-up processes that are the ancestors of all others.
fn ancestor_entry(id: u32, path: &[&str]) -> Result<Entry> {
    let (name, parent) = if id == Namespace::INIT { ("init", 0) } else { ("misrule", Namespace::INIT) };
    let task = Task {
        id,
        process: id,
        name: name.to_owned(),
        state: "S (sleeping)",
        parent,
        group: id,
        session: id,
        threads: 1,
        ..Task::default()
    };
    match path {
        [] => Ok(Entry::Directory(children(["cmdline", "comm", "stat", "statm", "status"], S_IFREG))),
        ["cmdline"] => Ok(Entry::File(format!("{name}\0").into())),
        ["comm"] => Ok(Entry::File(format!("{name}\n").into())),
        ["mounts"] => Ok(Entry::Link("/proc/mounts".into())),
        [file] => task.file(file),
        _ => fail(ENOENT),
    }
}

fn descriptors_of(memory: Memory) -> Vec<c_int> {
    let entries = fs::read_dir(memory.entry("fd")).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

fn below(mut start: PathBuf, rest: &[&str]) -> PathBuf {
    start.extend(rest);
    start
}

impl Program for SimulatedSyscalls {
    fn directory_of_process(&mut self, process: u32) -> PathBuf {
        self.working_directory(process)
    }

    fn link_of_descriptor(&mut self, process: u32, number: c_int) -> Option<PathBuf> {
        let fd = *self.processes.get(&process)?.descriptors.get(&number)?;
        match self.machine.with(|state| state.socket_of(fd)) {
            Some(socket) => Some(format!("socket:[{}]", socket.inode()).into()),
            None => self.path_of(fd),
        }
    }
}

impl SimulatedSyscalls {
    /// Makes a program that has just started visible to the others. `program` is the ID of its first process.
    /// The seed of a node's first program decides the ID of the boot.
    pub fn join(this: &Arc<Mutex<Self>>, program: u32, clock: &Clock, seed: u64) {
        let own = this.lock().unwrap_or_else(PoisonError::into_inner);
        let boot = &mut own.node.shared().boot;
        if boot.clock.replace(clock.clone()).is_none() {
            boot.id = seed;
        }
        boot.programs.retain(|_, other| other.strong_count() > 0);
        boot.programs.insert(program, Arc::<Mutex<Self>>::downgrade(this));
    }

    /// The processes of the node.
    pub fn namespace(&self) -> Namespace {
        self.node.shared().boot.namespace.clone()
    }

    pub(crate) fn program(&self) -> u32 {
        self.first.expect("a program is loaded before its first call")
    }

    /// Asks the program of a process, unless the process has ended.
    fn ask<R>(&mut self, member: &Member, ask: impl FnOnce(&mut dyn Program) -> R) -> Result<R> {
        if member.life == Life::Zombie {
            return fail(ENOENT);
        }
        if member.program == self.program() {
            return Ok(ask(self));
        }
        let other = self.node.shared().boot.programs[&member.program].upgrade().ok_or(Error::Code(ENOENT))?;
        // One program runs at a time, so the other's lock is free.
        Ok(ask(&mut *other.lock().unwrap_or_else(PoisonError::into_inner)))
    }

    /// What is at a path below the directory of the process or thread with this ID.
    pub(crate) fn process_entry(
        &mut self,
        call: &Call<'_>,
        id: u32,
        path: &[&str],
        purpose: Purpose,
    ) -> Result<Entry> {
        if matches!(id, Namespace::INIT | Namespace::MANAGER) {
            return ancestor_entry(id, path);
        }
        let member = self.namespace().member(id).ok_or(Error::Code(ENOENT))?;
        let memory = *member.threads.get(&id).unwrap_or(&member.memory);
        let real = || Entry::RealAt(memory.entry(path.join("/")).into());
        Ok(match *path {
            [] => {
                let mut all = children(REAL.into_iter().chain(MADE_UP), S_IFREG);
                all.extend(children(["fd", "task"], S_IFDIR));
                all.extend(children(["cwd", "exe", "net", "root"], S_IFLNK));
                all.extend(children(["smaps"], S_IFREG));
                all.extend(children(["ns"], S_IFDIR));
                Entry::Directory(all)
            }
            ["task"] => Entry::Directory(children(member.threads.keys(), S_IFDIR)),
            ["task", thread, ref rest @ ..] => {
                let thread = thread.parse().ok().filter(|thread| member.threads.contains_key(thread));
                self.process_entry(call, thread.ok_or(Error::Code(ENOENT))?, rest, purpose)?
            }
            ["fd"] => Entry::Directory(children(descriptors_of(memory), S_IFLNK)),
            // A call has followed the link of a socket.
            ["fd", name] if name.starts_with("socket:[") => Entry::File(Vec::new()),
            ["fd", number, ref rest @ ..] => {
                let number = number.parse().or(fail(ENOENT))?;
                let link = self.ask(&member, |it| it.link_of_descriptor(member.id, number))?;
                link.map_or_else(real, |link| Entry::Link(below(link, rest)))
            }
            ["cwd", ref rest @ ..] => {
                Entry::Link(below(self.ask(&member, |it| it.directory_of_process(member.id))?, rest))
            }
            ["root", ref rest @ ..] => Entry::Link(below("/".into(), rest)),
            ["net" | "mounts", ..] => Entry::Link(below("/proc".into(), path)),
            ["ns"] => Entry::Directory(children(NAMESPACES.map(|(name, _)| name), S_IFLNK)),
            ["ns", name] => namespace_entry(name, purpose, real)?,
            ["smaps"] => Entry::File(self.detailed_maps(member.id, memory).into()),
            ["mountinfo"] => Entry::File(MOUNT_INFO.into()),
            ["limits"] => Entry::File(member.limits.to_string().into()),
            [name] if name == "exe" || REAL.contains(&name) => real(),
            [name] => self.task(call, id, &member, memory).file(name)?,
            _ => return fail(ENOENT),
        })
    }

    /// `smaps`. Which pages are resident differs between runs, so only the locked ones count.
    fn detailed_maps(&self, process: u32, memory: Memory) -> String {
        let maps = fs::read(memory.entry("maps")).unwrap_or_default();
        let detailed = |line: &str| {
            let range = Mapping::parse(line)?.range;
            let size = (range.end - range.start) >> 10;
            let locked = self.processes.get(&process).map_or(0, |it| it.locked.bytes_in(&range)) >> 10;
            Some(format!(
                "{line}\nSize: {size} kB\nRss: {locked} kB\nPss: {locked} kB\nPrivate_Clean: 0 kB\n\
                 Private_Dirty: {locked} kB\nSwap: 0 kB\nLocked: {locked} kB\n"
            ))
        };
        String::from_utf8_lossy(&maps).lines().filter_map(detailed).collect()
    }

    fn task(&self, call: &Call<'_>, id: u32, member: &Member, memory: Memory) -> Task {
        let read =
            |name| String::from_utf8_lossy(&fs::read(memory.entry(name)).unwrap_or_default()).into_owned();
        let is_kept = |line: &&str| REAL_STATUS.iter().any(|start| line.starts_with(start));
        let locked = self.processes.get(&member.id).map(|it| &it.locked);
        let locked_kib =
            locked.map_or(0, |it| if it.is_all { SIZE_KIB } else { it.bytes_in(&(0..u64::MAX)) >> 10 });
        Task {
            cores: call.tracee.cores(id),
            locked_kib,
            id,
            process: member.id,
            name: read("comm").trim_end_matches('\n').to_owned(),
            state: match member.life {
                Life::Alive if id == call.thread || call.tracee.is_runnable(id) => "R (running)",
                Life::Alive => "S (sleeping)",
                Life::Stopped => "T (stopped)",
                Life::Zombie => "Z (zombie)",
            },
            parent: member.parent,
            group: self.namespace().group_of(member),
            session: self.namespace().session_of(member),
            threads: member.threads.len().max(1),
            started_ticks: member.started.as_millis() / TICK_MILLISECONDS,
            signals: read("status").split_inclusive('\n').filter(is_kept).collect(),
        }
    }
}
