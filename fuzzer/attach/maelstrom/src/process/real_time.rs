//! A node in real time. Only `/proc` tells when its step is over. Every limit counts the node's CPU time or
//! its sleep, never the time that a busy machine makes it wait.

use super::error::{NodeError, UNRESPONSIVE_MAX, busy_max};
use super::step::{TimeSlice, Written};
use super::threads::Threads;
use misrule_tracer::BYTES_MAX;
use misrule_world::cancel;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::io::ioctl_fionread;
use rustix::process::{Pid, Signal, kill_process};
use std::io::{self, ErrorKind, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// After this long without sleep or enough CPU time for a verdict, the execution is inconclusive.
const WATCH_MAX: Duration = Duration::from_mins(10);
/// How long to wait at first before looking again, and at most.
const PAUSE: (Duration, Duration) = (Duration::from_micros(10), Duration::from_millis(1));
const SLICE: Duration = Duration::from_millis(200);

pub(super) struct RealTime {
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
    stderr: ChildStderr,
    threads: Threads,
    /// How often the threads had been scheduled when the node was last idle.
    runs: u64,
    slice: TimeSlice,
    /// Whether it has never read its input.
    is_starting: bool,
    /// Input that its pipe has had no room for.
    unsent: Vec<u8>,
    /// The log since the node was last idle.
    unsettled: Vec<u8>,
}

/// The time that a node has used in one step.
#[derive(Default)]
struct Used {
    /// Its CPU time when the step turned out to be long.
    computed: Option<Duration>,
    /// Real time in which it did not sleep, and in which it slept with input to read.
    awake: Duration,
    asleep: Duration,
}

/// Reads the available bytes, up to one beyond the limit of a step. Returns whether there were any, or `None`
/// if the pipe is closed.
fn read_from(pipe: &mut impl Read, into: &mut Vec<u8>) -> Option<bool> {
    let before = into.len();
    let room = (BYTES_MAX + 1).saturating_sub(before) as u64;
    match pipe.take(room).read_to_end(into) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => Some(into.len() > before),
        _ => (into.len() > BYTES_MAX).then_some(true),
    }
}

#[expect(clippy::disallowed_methods, reason = "these processes run in real time")]
fn now() -> Instant {
    Instant::now()
}

/// Sleeps in real time.
pub(super) fn sleep_real_time(time: Duration) {
    _ = poll(&mut [], Timespec::try_from(time).ok().as_ref());
}

impl RealTime {
    pub(super) fn start(mut command: Command, slice: &TimeSlice) -> io::Result<Self> {
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let (Some(stdin), Some(stdout), Some(stderr)) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take())
        else {
            unreachable!("all three are pipes")
        };
        fcntl_setfl(&stdin, OFlags::NONBLOCK)?;
        fcntl_setfl(&stdout, OFlags::NONBLOCK)?;
        fcntl_setfl(&stderr, OFlags::NONBLOCK)?;
        Ok(Self {
            threads: Threads::of(child.id()),
            child,
            stdin,
            stdout,
            stderr,
            runs: 0,
            slice: slice.clone(),
            is_starting: true,
            unsent: Vec::new(),
            unsettled: Vec::new(),
        })
    }

    pub(super) fn id(&self) -> u32 {
        self.child.id()
    }

    pub(super) fn send_input(&mut self, line: &str, written: &mut Written) -> Result<(), NodeError> {
        self.unsent.extend_from_slice(line.as_bytes());
        self.write()?;
        self.settle(written)
    }

    /// Waits until all threads of the node sleep and it has read its input, or until it has used up its
    /// slice.
    ///
    /// A timer may wake the node right afterward. A specification must not see half of what it does then, so
    /// its output and its log are both read up to the same moment at which it slept.
    fn settle(&mut self, written: &mut Written) -> Result<(), NodeError> {
        let mut used = Used::default();
        let mut pause = PAUSE.0;
        let has_spun = loop {
            if cancel::requested() || used.awake > WATCH_MAX {
                return Err(NodeError::Unwatched);
            }
            let had_input = self.has_input();
            let asleep = self.threads.asleep().map_err(|error| NodeError::unwatched(&error))?;
            self.is_starting &= had_input;
            // It may have slept because a pipe was full.
            let has_moved = self.read(written)? | self.write()? || had_input != self.has_input();
            match asleep {
                Some(_) if has_moved => {}
                Some(runs) if !had_input => {
                    self.runs = runs;
                    break false;
                }
                Some(_) if used.asleep > UNRESPONSIVE_MAX => {
                    let text = format!("has not read its input for {} s", UNRESPONSIVE_MAX.as_secs());
                    return Err(NodeError::new("node-settles", text));
                }
                Some(_) => {
                    self.pause(PAUSE.1);
                    used.asleep += PAUSE.1;
                }
                None if pause == PAUSE.1 && self.spins(&mut used)? && !had_input => break true,
                None => {
                    self.pause(pause);
                    used.awake += pause;
                    pause = (pause * 2).min(PAUSE.1);
                }
            }
        };
        self.slice.adapt(has_spun);
        written.log.append(&mut self.unsettled);
        Ok(())
    }

    /// Whether a node that is still running has used up its slice.
    fn spins(&self, used: &mut Used) -> Result<bool, NodeError> {
        let all = self.threads.computed();
        let computed = all.saturating_sub(*used.computed.get_or_insert(all));
        if computed > busy_max(self.is_starting) {
            return Err(NodeError::busy(busy_max(self.is_starting)));
        }
        Ok(computed >= self.slice.get(SLICE))
    }

    /// Whether the node has not read all that it was given.
    fn has_input(&self) -> bool {
        !self.unsent.is_empty() || ioctl_fionread(&self.stdin).is_ok_and(|unread| unread > 0)
    }

    /// Writes as much input as the pipe takes, if there is some.
    fn write(&mut self) -> Result<bool, NodeError> {
        if self.unsent.is_empty() {
            return Ok(false);
        }
        match self.stdin.write(&self.unsent) {
            Ok(length) => Ok(self.unsent.drain(..length).len() > 0),
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(false),
            Err(_) => Err(self.ended()),
        }
    }

    /// Reads the node's output and log. Returns whether there was any.
    fn read(&mut self, written: &mut Written) -> Result<bool, NodeError> {
        let has_logged = self.read_log();
        let has_written = read_from(&mut self.stdout, &mut written.output).ok_or_else(|| self.ended())?;
        if written.output.len() > BYTES_MAX { Err(NodeError::flood()) } else { Ok(has_logged || has_written) }
    }

    /// The start of a log that grows without end is dropped.
    fn read_log(&mut self) -> bool {
        if self.unsettled.len() > BYTES_MAX {
            self.unsettled.drain(..BYTES_MAX / 2);
        }
        read_from(&mut self.stderr, &mut self.unsettled) == Some(true)
    }

    /// Takes the whole log, even in the middle of a step.
    pub(super) fn flush_log(&mut self, written: &mut Written) {
        self.read_log();
        written.log.append(&mut self.unsettled);
    }

    /// Sleeps for less than a second, and no longer than until the node writes something.
    fn pause(&self, time: Duration) {
        let time = Timespec { tv_sec: 0, tv_nsec: time.subsec_nanos().into() };
        _ = poll(&mut [PollFd::new(&self.stdout, PollFlags::IN)], Some(&time));
    }

    /// The node has closed a stream: it has ended, or is about to.
    fn ended(&mut self) -> NodeError {
        let begun = now();
        while self.status().is_none() && begun.elapsed() < Duration::from_secs(1) {
            self.read_log();
            sleep_real_time(Duration::from_micros(200));
        }
        NodeError::ended(self.status())
    }

    /// The exit status, if the process has ended.
    pub(super) fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok()?
    }

    /// Whether the node may act without input.
    pub(super) fn may_wake(&mut self) -> bool {
        self.threads.has_timer() || !self.has_stayed_idle()
    }

    /// Whether no thread has run since the node was last idle.
    fn has_stayed_idle(&mut self) -> bool {
        self.threads.asleep().is_ok_and(|runs| runs == Some(self.runs))
    }

    /// Lets real time pass, and returns how much has. Output ends that early.
    pub(super) fn sleep(
        &mut self,
        longest: Duration,
        ends_if_it_runs: bool,
        written: &mut Written,
    ) -> Result<Duration, NodeError> {
        let begun = now();
        let before = written.output.len();
        while begun.elapsed() < longest && !cancel::requested() {
            self.read(written)?;
            if written.output.len() > before || ends_if_it_runs && !self.has_stayed_idle() {
                break;
            }
            self.pause(PAUSE.1);
        }
        let passed = begun.elapsed().min(longest);
        self.settle(written).map(|()| passed)
    }

    pub(super) fn kill(&mut self) {
        _ = self.child.kill();
        for process in self.threads.descendants() {
            let process = i32::try_from(process).ok().and_then(Pid::from_raw);
            _ = process.map(|process| kill_process(process, Signal::KILL));
        }
        _ = self.child.wait();
        // Linux may now reuse the IDs of these processes.
        self.threads = Threads::of(self.child.id());
    }
}

impl Drop for RealTime {
    fn drop(&mut self) {
        self.kill();
    }
}
