//! One node: a child process that is given lines and says lines.

mod excerpt;
mod settle;
mod threads;
mod timers;

pub(crate) use settle::Slice;

use crate::clock::Clock;
use crate::guard::{Guard, unwritable};
use crate::platform;
use crate::program::Program;
use misrule_warp::Traced;
use misrule_world::observe::is_followed;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, ChildStdin, ChildStdout, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use threads::Threads;

/// What a node may write in one step, in bytes.
const BYTES_MAX: usize = 64 << 20;
/// Memory that a node may take once it has started, in bytes.
const MEMORY: u64 = 4 << 30;
/// How much of the end of a log is looked at if the failing step has logged nothing.
const LOG_END: usize = 4_096;

/// Why a node cannot go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// It did what no node may do.
    Broke {
        property: &'static str,
        /// What it did, in words that follow its name.
        text: String,
    },
    /// misrule has stopped watching it, so the execution is inconclusive.
    Unwatched,
}

impl Fault {
    pub(crate) fn new(property: &'static str, text: impl Into<String>) -> Self {
        Self::Broke { property, text: text.into() }
    }
}

/// A running node.
pub(crate) struct Process {
    child: Child,
    /// Set if it runs on the simulated clock.
    traced: Option<Traced>,
    clock: Clock,
    stdin: ChildStdin,
    stdout: ChildStdout,
    threads: Threads,
    /// How often its threads had run when it was quiet last.
    runs: u64,
    slice: Slice,
    /// Whether it has never read its input.
    is_starting: bool,
    /// When real time last passed for it.
    passed: Duration,
    /// How many of its timers have fired, and when the last did.
    fired: u64,
    fired_at: Duration,
    /// What went wrong in one of them.
    failure: Option<Fault>,
    /// Input that its pipe has had no room for.
    unsent: Vec<u8>,
    /// What it wrote and was not taken yet.
    written: Vec<u8>,
    log: File,
    /// The part of its log that was read and not taken yet.
    logged: Vec<u8>,
}

impl Process {
    /// Starts a node in a folder of that name below the guard's. Its log is beside it.
    pub(crate) fn start(
        program: &Program,
        guard: &Guard,
        name: &str,
        clock: &Clock,
        slice: &Slice,
    ) -> io::Result<Self> {
        let (folder, log) = guard.places(name);
        let unwritable = |error| unwritable(&folder, &error);
        fs::create_dir_all(&folder).map_err(unwritable)?;
        let writes = File::options().create(true).append(true).open(&log).map_err(unwritable)?;
        // Another place in the file than where the node writes.
        let mut log = File::open(log).map_err(unwritable)?;
        log.seek(SeekFrom::End(0))?;
        let refused = |error: io::Error| {
            io::Error::new(error.kind(), format!("`{program}` cannot be started: {error}"))
        };
        let mut child = program
            .command(clock.is_simulated())
            .current_dir(folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(writes)
            .process_group(guard.group().as_raw_nonzero().get())
            .spawn()
            .map_err(refused)?;
        let traced = match clock {
            Clock::Simulated(clock) => Some(Traced::attach(&mut child, clock).map_err(refused)?),
            Clock::Real(_) => None,
        };
        let missing = || io::Error::other("a stream of the new process is missing");
        let stdin = child.stdin.take().ok_or_else(missing)?;
        let stdout = child.stdout.take().ok_or_else(missing)?;
        fcntl_setfl(&stdin, OFlags::NONBLOCK)?;
        fcntl_setfl(&stdout, OFlags::NONBLOCK)?;
        Ok(Self {
            threads: Threads::of(child.id()),
            child,
            traced,
            clock: clock.clone(),
            stdin,
            stdout,
            runs: 0,
            slice: slice.clone(),
            is_starting: true,
            passed: Duration::ZERO,
            fired: 0,
            fired_at: Duration::ZERO,
            failure: None,
            unsent: Vec::new(),
            written: Vec::new(),
            log,
            logged: Vec::new(),
        })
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
        self.take_failure()?;
        self.unsent.extend_from_slice(line.as_bytes());
        self.write()?;
        self.traced.iter().for_each(Traced::unpark);
        self.settle(Duration::ZERO).map(drop)
    }

    /// How many of its timers have fired.
    pub(crate) fn fired(&self) -> u64 {
        self.fired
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

    /// The failure of a node that has done what `text` says, with the telling part of its log.
    pub(crate) fn fault(&mut self, property: &'static str, text: &str) -> Fault {
        self.read_log();
        let mut end = [0; LOG_END];
        let log = if self.logged.is_empty() {
            let length = self.log.metadata().map_or(0, |log| log.len());
            let read = self.log.read_at(&mut end, length.saturating_sub(LOG_END as u64)).unwrap_or(0);
            &end[..read]
        } else {
            &self.logged
        };
        Fault::new(property, format!("{text}{}", excerpt::of(&String::from_utf8_lossy(log))))
    }

    /// Reads what the node has logged, if there is something.
    fn read_log(&mut self) -> bool {
        self.log.read_to_end(&mut self.logged).is_ok_and(|length| length > 0)
    }

    /// Writes as much input as the pipe takes, if there is some.
    fn write(&mut self) -> Result<bool, Fault> {
        if self.unsent.is_empty() {
            return Ok(false);
        }
        match self.stdin.write(&self.unsent) {
            Ok(length) => Ok(self.unsent.drain(..length).len() > 0),
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(false),
            Err(_) => Err(self.ended()),
        }
    }

    /// Takes what the node has written, if there is something.
    fn read(&mut self) -> Result<bool, Fault> {
        let before = self.written.len();
        let mut buffer = [0; 1 << 13];
        loop {
            match self.stdout.read(&mut buffer) {
                Ok(0) => return Err(self.ended()),
                Ok(length) => self.written.extend_from_slice(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return Err(self.ended()),
            }
            if self.written.len() > BYTES_MAX {
                return Err(
                    self.fault("node-settles", &format!("wrote more than {BYTES_MAX} bytes in one step"))
                );
            }
        }
        Ok(self.written.len() > before)
    }

    /// Sleeps for less than a second, and no longer than until the node writes something.
    fn pause(&self, time: Duration) {
        let time = Timespec { tv_sec: 0, tv_nsec: time.subsec_nanos().into() };
        let _ = poll(&mut [PollFd::new(&self.stdout, PollFlags::IN)], Some(&time));
    }

    /// The node has closed a stream: it has ended, or is about to.
    fn ended(&mut self) -> Fault {
        let begun = now();
        while self.status().is_none() && begun.elapsed() < Duration::from_secs(1) {
            // It may have closed its streams before it says why.
            if let (Some(traced), Ok(Some(_))) = (&self.traced, self.threads.asleep()) {
                traced.end_naps(false);
            }
            let _ = poll(&mut [], Some(&Timespec { tv_sec: 0, tv_nsec: 200_000 }));
        }
        let how = self.status().map_or_else(|| "closed its standard input or output".to_owned(), how);
        self.fault("node-runs", &how)
    }

    /// How it has ended, if it has.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        match &self.traced {
            Some(traced) => traced.status(),
            None => self.child.try_wait().ok()?,
        }
    }

    fn stop(&mut self) {
        if let Some(traced) = &mut self.traced {
            return traced.kill();
        }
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
