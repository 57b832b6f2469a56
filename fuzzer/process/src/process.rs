//! One node: a child process that is given lines and says lines.

use crate::guard::Guard;
use crate::platform;
use crate::program::Program;
use crate::shown::json_of;
use crate::threads::Threads;
use misrule_world::goals::Line;
use misrule_world::observe::is_followed;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::io::ioctl_fionread;
use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, ChildStdin, ChildStdout, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// A node that computes for so long hangs, and so does one that sleeps for so long without reading its input.
const BUSY_MAX: Duration = Duration::from_secs(10);
/// So long a node may take for that on a machine that has little time for it.
const SETTLE_MAX: Duration = Duration::from_mins(1);
/// How long to wait at first before looking again, and at most.
const PAUSE: (Duration, Duration) = (Duration::from_micros(20), Duration::from_millis(1));
/// What a node may write in one step, in bytes.
const BYTES_MAX: usize = 64 << 20;
/// Memory that a node may take once it has started, in bytes.
const MEMORY: u64 = 4 << 30;
/// How much of the end of a log is looked at after a failure.
const LOG_END: usize = 4_096;

/// What a node did that no node may do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fault {
    /// The property that it breaks.
    pub(crate) property: &'static str,
    /// What it did, in words that follow its name.
    pub(crate) text: String,
}

impl Fault {
    pub(crate) fn new(property: &'static str, text: impl Into<String>) -> Self {
        Self { property, text: text.into() }
    }
}

/// A running node.
pub(crate) struct Process {
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    threads: Threads,
    /// How often its threads had run when it was quiet last.
    runs: u64,
    /// What it wrote and was not taken yet.
    written: Vec<u8>,
    log: File,
    /// The part of its log that was read and not taken yet.
    logged: Vec<u8>,
}

impl Process {
    /// Starts a node in a folder of that name below the guard's. Its log is beside it.
    pub(crate) fn start(program: &Program, guard: &Guard, name: &str) -> io::Result<Self> {
        let (folder, log) = guard.places(name);
        fs::create_dir_all(&folder)?;
        let writes = File::options().create(true).append(true).open(&log)?;
        // Another place in the file than where the node writes.
        let mut log = File::open(log)?;
        log.seek(SeekFrom::End(0))?;
        let mut child = program
            .command()
            .current_dir(folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(writes)
            .process_group(guard.group().as_raw_nonzero().get())
            .spawn()
            .map_err(|error| {
                io::Error::new(error.kind(), format!("`{program}` cannot be started: {error}"))
            })?;
        let missing = || io::Error::other("a stream of the new process is missing");
        let stdin = child.stdin.take().ok_or_else(missing)?;
        let stdout = child.stdout.take().ok_or_else(missing)?;
        fcntl_setfl(&stdin, OFlags::NONBLOCK)?;
        fcntl_setfl(&stdout, OFlags::NONBLOCK)?;
        let threads = Threads::of(child.id());
        Ok(Self { child, stdin, stdout, threads, runs: 0, written: Vec::new(), log, logged: Vec::new() })
    }

    /// Limits the memory that the node takes from now on. What it has reserved at its start does not count: sanitizers reserve
    /// terabytes.
    pub(crate) fn limit_memory(&self) {
        let status = fs::read_to_string(format!("/proc/{}/status", self.id())).unwrap_or_default();
        let reserved =
            status.lines().find_map(|line| line.strip_prefix("VmData:")?.split_whitespace().next());
        let Some(reserved) = reserved.and_then(|kib| kib.parse::<u64>().ok()) else { return };
        platform::limit_data(Pid::from_child(&self.child), (reserved << 10) + MEMORY);
    }

    /// The number of the process.
    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    /// Gives the node a line and waits until it has nothing to do any more.
    pub(crate) fn give(&mut self, line: &str) -> Result<(), Fault> {
        let mut left = line.as_bytes();
        let begun = now();
        while !left.is_empty() {
            match self.stdin.write(left) {
                Ok(length) => left = &left[length..],
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.read()?;
                    self.pause(PAUSE.1);
                    if begun.elapsed() > BUSY_MAX {
                        return Err(self.deaf());
                    }
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return Err(self.ended()),
            }
        }
        self.settle()
    }

    /// Waits until the node has read all that it was given, and all its threads sleep.
    ///
    /// A timer may wake the node right afterward. A specification must not see half of what it does then, so its output and its
    /// log are both read up to the same moment at which it slept.
    pub(crate) fn settle(&mut self) -> Result<(), Fault> {
        let (begun, computed) = (now(), self.threads.computed());
        let mut pause = PAUSE.0;
        loop {
            let unread = ioctl_fionread(&self.stdin).unwrap_or(0);
            let asleep = self.threads.asleep().map_err(|_| self.ended())?;
            match asleep {
                // It may have slept because its output was full.
                Some(runs) if unread == 0 => {
                    let has_logged = is_followed() && self.read_log();
                    if !self.read()? && !has_logged {
                        self.runs = runs;
                        return Ok(());
                    }
                }
                Some(_) if begun.elapsed() > BUSY_MAX => return Err(self.deaf()),
                None if begun.elapsed() > BUSY_MAX
                    && (self.threads.computed().saturating_sub(computed) > BUSY_MAX
                        || begun.elapsed() > SETTLE_MAX) =>
                {
                    return Err(self.busy());
                }
                _ => {
                    self.pause(pause);
                    self.read()?;
                    pause = (pause * 2).min(PAUSE.1);
                }
            }
        }
    }

    /// Lets real time pass until something in the node has run by itself, at most for so long. Returns how long that took.
    pub(crate) fn wait(&mut self, longest: Duration) -> Result<Duration, Fault> {
        let begun = now();
        while begun.elapsed() < longest && self.is_still() {
            self.pause(PAUSE.1);
        }
        let waited = begun.elapsed();
        self.settle().map(|()| waited)
    }

    /// Whether nothing in the node has run since it was quiet last.
    fn is_still(&mut self) -> bool {
        self.threads.asleep().is_ok_and(|runs| runs == Some(self.runs))
    }

    /// Whether the node will do something by itself after some time, or has done so just now.
    pub(crate) fn has_timer(&mut self) -> bool {
        self.threads.has_timer() || !self.is_still()
    }

    /// What the node has written since it was asked last.
    pub(crate) fn written(&self) -> &[u8] {
        &self.written
    }

    /// The lines of what it has written. They are asked for once.
    pub(crate) fn take_lines(&mut self) -> Vec<String> {
        let Some(end) = self.written.iter().rposition(|byte| *byte == b'\n') else { return Vec::new() };
        let rest = self.written.split_off(end + 1);
        let lines = std::mem::replace(&mut self.written, rest);
        String::from_utf8_lossy(&lines).lines().map(str::to_owned).collect()
    }

    /// The part of its log that is new since the last call. For a specification, it ends where the node last settled.
    pub(crate) fn take_log(&mut self, has_settled: bool) -> Vec<u8> {
        if !is_followed() || !has_settled {
            self.read_log();
        }
        std::mem::take(&mut self.logged)
    }

    /// Kills the node, and returns the rest of its log.
    pub(crate) fn kill(&mut self) -> Vec<u8> {
        self.stop();
        self.read_log();
        std::mem::take(&mut self.logged)
    }

    /// Reads what the node has logged, if there is something.
    fn read_log(&mut self) -> bool {
        self.log.read_to_end(&mut self.logged).is_ok_and(|length| length > 0)
    }

    /// Takes what the node has written, if there is something.
    fn read(&mut self) -> Result<bool, Fault> {
        let before = self.written.len();
        let mut buffer = [0; 1 << 14];
        loop {
            match self.stdout.read(&mut buffer) {
                Ok(0) => return Err(self.ended()),
                Ok(length) => self.written.extend_from_slice(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return Err(self.ended()),
            }
            if self.written.len() > BYTES_MAX {
                let text = format!("wrote more than {BYTES_MAX} bytes in one step{}", self.last_words());
                return Err(Fault::new("node-settles", text));
            }
        }
        Ok(self.written.len() > before)
    }

    /// Sleeps, but no longer than until the node writes something.
    fn pause(&self, time: Duration) {
        let time = Timespec { tv_sec: 0, tv_nsec: time.subsec_nanos().into() };
        let _ = poll(&mut [PollFd::new(&self.stdout, PollFlags::IN)], Some(&time));
    }

    fn busy(&self) -> Fault {
        let text =
            format!("is still busy {} s after its last input{}", BUSY_MAX.as_secs(), self.last_words());
        Fault::new("node-settles", text)
    }

    fn deaf(&self) -> Fault {
        let text = format!("has not read its input for {} s{}", BUSY_MAX.as_secs(), self.last_words());
        Fault::new("node-settles", text)
    }

    /// The node has closed a stream: it has ended, or is about to.
    fn ended(&mut self) -> Fault {
        let begun = now();
        let mut status = self.child.try_wait();
        while matches!(status, Ok(None)) && begun.elapsed() < Duration::from_secs(1) {
            let _ = poll(&mut [], Some(&Timespec { tv_sec: 0, tv_nsec: 1_000_000 }));
            status = self.child.try_wait();
        }
        let how = match status {
            Ok(Some(status)) => how(status),
            _ => "closed its standard input or output".to_owned(),
        };
        Fault::new("node-runs", how + &self.last_words())
    }

    /// The last line of the node's log, for the message of a failure.
    pub(crate) fn last_words(&self) -> String {
        let mut text = [0; LOG_END];
        let length = self.log.metadata().map_or(0, |log| log.len());
        let read = self.log.read_at(&mut text, length.saturating_sub(LOG_END as u64)).unwrap_or(0);
        let text = String::from_utf8_lossy(&text[..read]);
        let is_ours = |line: &str| Line::parse(line).is_some() || json_of(line.as_bytes()).is_some();
        let last = text.lines().map(str::trim).rfind(|line| !line.is_empty() && !is_ours(line));
        last.map_or_else(String::new, |line| format!("; the last line of its log: {line}"))
    }

    fn stop(&mut self) {
        let _ = self.child.kill();
        for process in self.threads.descendants() {
            let process = i32::try_from(process).ok().and_then(Pid::from_raw);
            let _ = process.map(|process| kill_process(process, Signal::KILL));
        }
        let _ = self.child.wait();
        // Their numbers may be given to other processes now.
        self.threads = Threads::of(self.child.id());
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.stop();
    }
}

fn how(status: ExitStatus) -> String {
    match (status.signal(), status.code()) {
        (Some(signal), _) => format!("ended by signal {signal}"),
        (None, Some(code)) => format!("ended by itself with exit code {code}"),
        (None, None) => "ended by itself".to_owned(),
    }
}

#[expect(clippy::disallowed_methods, reason = "processes run in real time")]
fn now() -> Instant {
    Instant::now()
}
