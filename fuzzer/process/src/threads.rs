//! Whether all threads of a process sleep, as Linux tells in `/proc`.

use crate::platform::has_timeout;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::time::Duration;

/// The threads of a process and of the processes that it has started.
pub(crate) struct Threads {
    root: u32,
    all: Vec<Thread>,
}

/// A thread with its files in `/proc`, which stay open: they are read in every step.
struct Thread {
    process: u32,
    stat: File,
    schedstat: File,
    /// The processes that it has started, and the file that lists them, where the kernel has one.
    children: Option<(String, File)>,
    /// The system call in which it sleeps; not everybody may read that.
    syscall: Option<File>,
}

impl Threads {
    pub(crate) fn of(process: u32) -> Self {
        Self { root: process, all: Vec::new() }
    }

    /// Whether all threads slept at one moment during this call. The result is how often they have run until then: it is the
    /// same again only if none has run in between.
    ///
    /// Threads are looked at one by one, and one that slept may have been woken by the next before that fell asleep. So each is
    /// looked at twice: if it slept both times and has not run in between, it slept all the time.
    pub(crate) fn asleep(&mut self) -> io::Result<Option<u64>> {
        let first = self.look()?;
        Ok(if first.is_some() && first == self.look()? { first } else { None })
    }

    /// How often the threads have run, if each of them sleeps when it is looked at.
    fn look(&mut self) -> io::Result<Option<u64>> {
        if self.all.is_empty() {
            self.all = threads(self.root)?;
            if self.all.is_empty() {
                return Ok(None);
            }
        }
        let mut runs = 0;
        let mut text = [0; 1_024];
        let mut at = 0;
        while let Some(thread) = self.all.get(at) {
            let siblings = self.all.iter().filter(|other| other.process == thread.process).count();
            match thread.runs(siblings, &mut text) {
                Seen::Asleep(more) => runs += more,
                Seen::Awake => return Ok(None),
                Seen::Changed => {
                    self.all.clear();
                    return Ok(None);
                }
            }
            at += 1;
        }
        Ok(Some(runs))
    }

    /// For how long the threads that are known have computed, in all.
    pub(crate) fn computed(&self) -> Duration {
        let mut text = [0; 256];
        let mut nanoseconds = |thread: &Thread| -> Option<u64> {
            read(&thread.schedstat, &mut text)?.split_whitespace().next()?.parse().ok()
        };
        Duration::from_nanos(self.all.iter().filter_map(&mut nanoseconds).sum())
    }

    /// Whether some thread sleeps until a time that it has set itself, or has just woken; also where Linux does not tell.
    pub(crate) fn has_timer(&self) -> bool {
        let mut text = [0; 256];
        self.all.iter().any(|thread| {
            let call = thread.syscall.as_ref().and_then(|file| read(file, &mut text));
            call.is_none_or(has_timeout)
        })
    }

    /// The processes that the first one has started, and those that they have.
    pub(crate) fn descendants(&self) -> impl Iterator<Item = u32> {
        self.all.iter().map(|thread| thread.process).filter(|process| *process != self.root)
    }
}

enum Seen {
    /// The thread sleeps, and has run so often.
    Asleep(u64),
    Awake,
    /// There are other threads or processes than before.
    Changed,
}

impl Thread {
    fn open(process: u32, number: u32) -> io::Result<Self> {
        let open = |name| File::open(format!("/proc/{process}/task/{number}/{name}"));
        let (stat, schedstat) = (open("stat")?, open("schedstat")?);
        let children = open("children").ok().map(|file| {
            let mut text = vec![0; 4_096];
            let length = file.read_at(&mut text, 0).unwrap_or(0);
            (String::from_utf8_lossy(&text[..length]).into_owned(), file)
        });
        let syscall = open("syscall").ok();
        Ok(Self { process, stat, schedstat, children, syscall })
    }

    /// What the thread does, one of so many in its process.
    fn runs(&self, siblings: usize, buffer: &mut [u8]) -> Seen {
        // `17 (name) S …`: the state is the third field, the number of threads the twentieth.
        let Some(stat) = read(&self.stat, buffer) else { return Seen::Changed };
        let mut fields = stat.rsplit(") ").next().unwrap_or_default().split(' ');
        let state = fields.next();
        let threads = fields.nth(16).and_then(|field| field.parse().ok());
        // A process that has ended stays until its parent has taken notice.
        let is_gone = matches!(state, Some("Z" | "X"));
        if !is_gone && threads != Some(siblings) {
            return Seen::Changed;
        }
        if !is_gone && state != Some("S") {
            return Seen::Awake;
        }
        if let Some((known, file)) = &self.children
            && read(file, buffer) != Some(known)
        {
            return Seen::Changed;
        }
        // Nanoseconds of running, nanoseconds of waiting, and how often it has run.
        let schedstat = read(&self.schedstat, buffer);
        let runs = schedstat.and_then(|text| text.split_whitespace().nth(2)?.parse().ok());
        runs.map_or(Seen::Changed, Seen::Asleep)
    }
}

fn read<'a>(file: &File, buffer: &'a mut [u8]) -> Option<&'a str> {
    let length = file.read_at(buffer, 0).ok()?;
    std::str::from_utf8(&buffer[..length]).ok()
}

/// The threads of a process, and of those that it has started.
fn threads(process: u32) -> io::Result<Vec<Thread>> {
    let mut all = Vec::new();
    let mut processes = vec![process];
    while let Some(process) = processes.pop() {
        for entry in fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten() {
            let number = entry?.file_name().to_string_lossy().parse().map_err(io::Error::other)?;
            // It may have ended in the meantime; then the number of threads differs when they are looked at.
            let Ok(thread) = Thread::open(process, number) else { continue };
            let children = thread.children.iter().flat_map(|(children, _)| children.split_whitespace());
            processes.extend(children.filter_map(|child| child.parse::<u32>().ok()));
            all.push(thread);
        }
    }
    Ok(all)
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
}
