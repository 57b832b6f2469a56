//! Finds out from `/proc` whether all threads of a process sleep.

use crate::platform::has_timeout;
use std::cell::{Cell, OnceCell};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::time::Duration;

/// The threads of a process and of the processes that it has started.
pub(super) struct Threads {
    root: u32,
    all: BTreeMap<u32, Thread>,
    /// The thread that was last seen awake. It is looked at first.
    busy: u32,
}

/// A thread with its files in `/proc`, which stay open: they are read in every step.
struct Thread {
    process: u32,
    /// How many threads its process had when they were listed.
    siblings: usize,
    stat: File,
    schedstat: File,
    /// The processes that it has started, and the file that lists them, where the kernel has one.
    children: Option<(String, File)>,
    /// The file that shows the system call in which the thread sleeps; `None` without permission to read it.
    syscall: OnceCell<Option<File>>,
    /// Whether it has children, or its process had some.
    is_parent: Cell<bool>,
    /// The thread's CPU usage when it was last seen asleep.
    used: Usage,
    has_ended: bool,
}

/// Nanoseconds that a thread has run, and how often it has run.
type Usage = (u64, u64);

enum ThreadState {
    Asleep,
    /// The thread has ended, but its parent has not reaped it yet.
    Ended,
    Awake,
    /// The set of threads or processes has changed.
    Changed,
}

impl Threads {
    pub(super) fn of(process: u32) -> Self {
        Self { root: process, all: BTreeMap::new(), busy: process }
    }

    /// If all threads slept at one moment during this call, returns how often they had been scheduled. Two
    /// calls return the same count only if no thread has run in between.
    ///
    /// Threads are inspected one by one, so a later thread may wake an earlier one and then fall asleep.
    /// Therefore each is inspected twice: if it sleeps and has not run since the first inspection, it slept
    /// all the time in between.
    pub(super) fn asleep(&mut self) -> io::Result<Option<u64>> {
        let mut text = [0; 1_024];
        let mut seen =
            self.all.get(&self.busy).map_or(ThreadState::Changed, |thread| thread.state(&mut text));
        if matches!(seen, ThreadState::Asleep | ThreadState::Ended) {
            for thread in self.all.values_mut() {
                thread.used = thread.usage(&mut text).unwrap_or(thread.used);
            }
            for (number, thread) in &mut self.all {
                seen = thread.inspect(*number, &mut text);
                let had_ended = std::mem::replace(&mut thread.has_ended, matches!(seen, ThreadState::Ended));
                if thread.has_ended && !had_ended {
                    // Its exit may have woken a thread that was inspected earlier.
                    seen = ThreadState::Awake;
                }
                if matches!(seen, ThreadState::Awake | ThreadState::Changed) {
                    self.busy = *number;
                    break;
                }
            }
        }
        match seen {
            ThreadState::Asleep | ThreadState::Ended => {
                Ok(Some(self.all.values().map(|thread| thread.used.1).sum()))
            }
            ThreadState::Awake => Ok(None),
            // Once the process is gone, nothing of it runs.
            ThreadState::Changed => self.list().map(|()| self.all.is_empty().then_some(0)),
        }
    }

    /// The total CPU time of the known threads.
    pub(super) fn computed(&self) -> Duration {
        let usage = |thread: &Thread| thread.usage(&mut [0; 256]).unwrap_or(thread.used);
        Duration::from_nanos(self.all.values().map(|thread| usage(thread).0).sum())
    }

    /// Whether some thread sleeps with a timeout or has just woken. Also true if Linux does not show a
    /// thread's system call.
    pub(super) fn has_timer(&self) -> bool {
        let mut text = [0; 256];
        self.all.iter().any(|(number, thread)| thread.call(*number, &mut text).is_none_or(has_timeout))
    }

    /// The IDs of all descendants of the root process, once for each of their threads.
    pub(super) fn descendants(&self) -> impl Iterator<Item = u32> {
        self.all.values().map(|thread| thread.process).filter(|process| *process != self.root)
    }

    /// Lists the threads again. Fails if there are too many to keep their files open. The list is then empty,
    /// so that the next inspection retries.
    fn list(&mut self) -> io::Result<()> {
        let is_gone = |error: &io::Error| {
            error.kind() == ErrorKind::NotFound || error.raw_os_error() == Some(libc::ESRCH)
        };
        let mut known = std::mem::take(&mut self.all);
        let mut all = BTreeMap::new();
        let mut processes = vec![self.root];
        while let Some(process) = processes.pop() {
            if all.contains_key(&process) {
                continue;
            }
            let entries = match fs::read_dir(format!("/proc/{process}/task")) {
                Err(error) if is_gone(&error) => continue,
                entries => entries?,
            };
            let numbers: Vec<u32> =
                entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect();
            for number in &numbers {
                let mut thread = match known.remove(number).map_or_else(|| Thread::open(process, *number), Ok)
                {
                    // The next inspection notices that the number of threads has changed.
                    Err(error) if is_gone(&error) => continue,
                    thread => thread?,
                };
                thread.siblings = numbers.len();
                if let Some((children, file)) = &mut thread.children {
                    read(file, &mut [0; 1_024]).unwrap_or_default().clone_into(children);
                    processes
                        .extend(children.split_whitespace().filter_map(|child| child.parse::<u32>().ok()));
                }
                all.insert(*number, thread);
            }
        }
        self.all = all;
        self.busy = self.root;
        Ok(())
    }
}

impl Thread {
    fn open(process: u32, number: u32) -> io::Result<Self> {
        // Any other error must not hide the children: a shell that waits for one would seem to hang.
        let children = match open(process, number, "children") {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            file => Some((String::new(), file?)),
        };
        Ok(Self {
            process,
            siblings: 0,
            stat: open(process, number, "stat")?,
            schedstat: open(process, number, "schedstat")?,
            children,
            syscall: OnceCell::new(),
            is_parent: Cell::new(false),
            used: (0, 0),
            has_ended: false,
        })
    }

    fn state(&self, buffer: &mut [u8]) -> ThreadState {
        // `17 (name) S …`: the state is the third field, the page faults of the children that it has waited
        // for the eleventh, and the number of threads the twentieth.
        let Some(stat) = read(&self.stat, buffer) else { return ThreadState::Changed };
        let mut fields = stat.rsplit_once(')').map_or("", |(_, fields)| fields).split_ascii_whitespace();
        let state = fields.next();
        let has_waited = fields.nth(7) != Some("0");
        let threads = fields.nth(8).and_then(|field| field.parse().ok());
        self.is_parent.set(has_waited || self.children.as_ref().is_some_and(|(known, _)| !known.is_empty()));
        match state {
            Some("Z" | "X") => ThreadState::Ended,
            _ if threads != Some(self.siblings) => ThreadState::Changed,
            Some("S") => ThreadState::Asleep,
            _ => ThreadState::Awake,
        }
    }

    /// Whether it sleeps, and has not run since [`used`](Self::used) was read.
    fn inspect(&self, number: u32, buffer: &mut [u8]) -> ThreadState {
        match self.state(buffer) {
            // Linux shows a thread as asleep while `wait` cleans up an ended child. Its system call tells the
            // truth.
            ThreadState::Asleep
                if self.is_parent.get() && self.call(number, buffer).is_some_and(is_running) =>
            {
                ThreadState::Awake
            }
            ThreadState::Asleep
                if self.children.as_ref().is_some_and(|(known, file)| read(file, buffer) != Some(known)) =>
            {
                ThreadState::Changed
            }
            ThreadState::Asleep if self.usage(buffer) != Some(self.used) => ThreadState::Awake,
            seen => seen,
        }
    }

    /// The system call in which it sleeps.
    fn call<'a>(&self, number: u32, buffer: &'a mut [u8]) -> Option<&'a str> {
        read(self.syscall.get_or_init(|| open(self.process, number, "syscall").ok()).as_ref()?, buffer)
    }

    fn usage(&self, buffer: &mut [u8]) -> Option<Usage> {
        // The skipped field is the time that the thread has waited for a processor.
        let mut fields = read(&self.schedstat, buffer)?.split_whitespace();
        Some((fields.next()?.parse().ok()?, fields.nth(1)?.parse().ok()?))
    }
}

fn is_running(call: &str) -> bool {
    call.starts_with("running")
}

fn open(process: u32, thread: u32, name: &str) -> io::Result<File> {
    File::open(format!("/proc/{process}/task/{thread}/{name}"))
}

fn read<'a>(file: &File, buffer: &'a mut [u8]) -> Option<&'a str> {
    let length = file.read_at(buffer, 0).ok()?;
    // The name of a thread is cut after 15 bytes, even in the middle of a character.
    buffer[..length].iter_mut().filter(|byte| !byte.is_ascii()).for_each(|byte| *byte = b'?');
    std::str::from_utf8(&buffer[..length]).ok()
}

#[cfg(test)]
#[cfg(all(target_os = "linux", not(misrule_portable)))]
mod tests {
    use super::Threads;
    use std::io::Write;
    use std::process::{Command, Stdio};

    #[test]
    fn a_process_sleeps_once_it_has_nothing_to_do() {
        // The shell starts `cat`, which waits for input, and then waits for it.
        let mut child = Command::new("sh")
            .args(["-c", "cat; exit 3"])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let mut threads = Threads::of(child.id());
        let mut settled = || loop {
            // `cat` is there, and waits.
            if let Some(runs) = threads.asleep().unwrap()
                && threads.descendants().count() == 1
            {
                return runs;
            }
        };
        let before = settled();
        assert_eq!(settled(), before, "nothing runs");
        child.stdin.as_mut().unwrap().write_all(b"x").unwrap();
        while settled() == before {}
        drop(child.stdin.take());
        assert_eq!(child.wait().unwrap().code(), Some(3));
    }

    #[test]
    fn a_shell_that_starts_one_child_after_another_never_sleeps() {
        let script = "while :; do output=$(exec true); done";
        let mut child = Command::new("sh").args(["-c", script]).spawn().unwrap();
        let mut threads = Threads::of(child.id());
        let sleeps = (0..20_000).filter(|_| threads.asleep().unwrap().is_some()).count();
        child.kill().unwrap();
        child.wait().unwrap();
        assert_eq!(sleeps, 0);
    }
}
