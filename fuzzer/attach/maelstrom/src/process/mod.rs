//! One node: a child process that reads and writes lines.

mod error;
mod real_time;
mod step;
mod threads;
mod timers;
mod traced;

pub(crate) use error::{NodeError, STARTS};
pub(crate) use step::{Race, TimeSlice};

use crate::clock::Clock;
use crate::platform;
use misrule_launch::{excerpt, explaining, report_untraced, signature, without_secrets};
use misrule_tracer::{Cause, End, Identity, Image, Inexact};
use misrule_world::machine::own_code;
use misrule_world::observe::is_followed;
use real_time::RealTime;
use rustix::process::Pid;
use std::fs;
use std::io;
use std::process::{Command, ExitStatus};
use std::time::Duration;
use step::Written;
use traced::Traced;

/// Memory that a node may take once it has started, in bytes.
const MEMORY: u64 = 4 << 30;
/// How much of the end of a log is looked at if the failing step has logged nothing.
const LOG_END: usize = 4_096;

enum Runner {
    Traced(Box<Traced>),
    RealTime(RealTime),
}

/// A running node.
pub(crate) struct Process {
    runner: Runner,
    id: u32,
    clock: Clock,
    /// When time last passed for the node.
    passed: Duration,
    /// A hash of the times at which its timers have fired, and when the last did.
    fired: u64,
    fired_at: Duration,
    /// When the node last got an input, or a timer made it write.
    last_activity: Duration,
    timeout: Duration,
    /// An error in a timer, which the node's next step reports.
    failure: Option<NodeError>,
    written: Written,
    /// The end of the log that was taken.
    log_end: Vec<u8>,
}

impl Process {
    /// On a simulated clock, the command must be one of [`misrule_tracer::command`].
    pub(crate) fn start(
        command: Command,
        clock: &Clock,
        identity: Identity,
        slice: &TimeSlice,
    ) -> io::Result<Self> {
        if let Clock::Simulated(simulated) = clock {
            return Ok(Self::of(misrule_tracer::Traced::start(command, simulated, identity)?, clock, slice));
        }
        let real_time = RealTime::start(command, slice)?;
        Ok(Self::new(real_time.id(), Runner::RealTime(real_time), clock))
    }

    pub(crate) fn of(program: misrule_tracer::Traced, clock: &Clock, slice: &TimeSlice) -> Self {
        Self::new(program.id(), Runner::Traced(Box::new(Traced::new(program, slice))), clock)
    }

    fn new(id: u32, runner: Runner, clock: &Clock) -> Self {
        Self {
            runner,
            id,
            clock: clock.clone(),
            passed: Duration::ZERO,
            fired: 0,
            fired_at: Duration::ZERO,
            last_activity: clock.now(),
            timeout: Duration::ZERO,
            failure: None,
            written: Written::default(),
            log_end: Vec::new(),
        }
    }

    /// An image for later starts, if the process has had only one input and can be copied.
    pub(crate) fn image(&mut self) -> Option<Image> {
        let Runner::Traced(traced) = &mut self.runner else { return None };
        own_code(|| traced.program.as_mut()?.image())
    }

    /// Whether the process has had an effect that an image cannot capture, such as changing a file.
    pub(crate) fn has_side_effects(&self) -> bool {
        self.traced().is_some_and(|traced| traced.last.has_side_effects)
    }

    /// Limits the memory that the node allocates from now on. Memory that it reserved at its start does not
    /// count: sanitizers reserve terabytes.
    pub(crate) fn limit_memory(&self) {
        let status = fs::read_to_string(format!("/proc/{}/status", self.id)).unwrap_or_default();
        let reserved =
            status.lines().find_map(|line| line.strip_prefix("VmData:")?.split_whitespace().next());
        if let Some((process, reserved)) =
            Pid::from_raw(self.id.cast_signed()).zip(reserved.and_then(|kib| kib.parse::<u64>().ok()))
        {
            platform::limit_data(process, (reserved << 10) + MEMORY);
        }
    }

    /// The process ID.
    pub(crate) fn id(&self) -> u32 {
        self.id
    }

    /// Gives the node a line and waits until it has nothing to do any more.
    pub(crate) fn send_input(&mut self, line: &str, race: Race) -> Result<(), NodeError> {
        self.take_failure()?;
        let before = self.traced().and_then(|traced| traced.last.due);
        let result = match &mut self.runner {
            Runner::Traced(traced) => traced.step(Cause::Input(line.into()), race, &mut self.written),
            Runner::RealTime(real_time) => {
                real_time.send_input(line, &mut self.written).inspect(|()| report_untraced(self.id))
            }
        };
        self.last_activity = self.clock.now();
        let after = self.traced().and_then(|traced| traced.last.due);
        if let Some((_, due)) = before.zip(after).filter(|(before, after)| before < after) {
            self.note_timeout(due.saturating_sub(self.last_activity));
        }
        result.map_err(|error| self.with_log(error))
    }

    /// Resumes the held threads.
    pub(crate) fn release(&mut self, race: Race) -> Result<(), NodeError> {
        self.take_failure()?;
        let Runner::Traced(traced) = &mut self.runner else { return Ok(()) };
        traced.step(Cause::Release, race, &mut self.written).map_err(|error| self.with_log(error))
    }

    fn traced(&self) -> Option<&Traced> {
        match &self.runner {
            Runner::Traced(traced) => Some(traced),
            Runner::RealTime(_) => None,
        }
    }

    pub(crate) fn is_held(&self) -> bool {
        self.traced().is_some_and(|traced| traced.last.is_held)
    }

    /// Whether it has threads that the tracer can make race.
    pub(crate) fn has_threads(&self) -> bool {
        self.traced().is_some_and(|traced| traced.last.threads > 1)
    }

    /// Why the process may be nondeterministic despite the tracer.
    pub(crate) fn inexact(&self) -> Option<Inexact> {
        self.traced()?.inexact()
    }

    /// A hash of the times at which timers have fired.
    pub(crate) fn fired(&self) -> u64 {
        self.fired
    }

    /// The output that has not been taken yet.
    pub(crate) fn written(&self) -> &[u8] {
        &self.written.output
    }

    /// Removes the complete lines from the output, and returns them.
    pub(crate) fn take_lines(&mut self) -> Vec<String> {
        let output = &mut self.written.output;
        let Some(end) = output.iter().rposition(|byte| *byte == b'\n') else { return Vec::new() };
        let rest = output.split_off(end + 1);
        let lines = std::mem::replace(output, rest);
        String::from_utf8_lossy(&lines).lines().map(str::to_owned).collect()
    }

    /// The part of its log that is new since the last call. For a specification, it ends where the node last
    /// settled.
    pub(crate) fn take_log(&mut self, has_settled: bool) -> Vec<u8> {
        if !is_followed() || !has_settled {
            self.flush_log();
        }
        let log = std::mem::take(&mut self.written.log);
        self.log_end.extend_from_slice(&log);
        if self.log_end.len() > LOG_END {
            // A cut may split a secret, which would no longer be recognized afterward.
            let end = without_secrets(&String::from_utf8_lossy(&self.log_end)).into_owned();
            self.log_end = end.as_bytes()[end.len().saturating_sub(LOG_END)..].to_vec();
        }
        log
    }

    /// The node's system calls since the last call of this method, with `calls=log`.
    pub(crate) fn take_calls(&mut self) -> Vec<String> {
        std::mem::take(&mut self.written.calls)
    }

    fn flush_log(&mut self) {
        if let Runner::RealTime(real_time) = &mut self.runner {
            real_time.flush_log(&mut self.written);
        }
    }

    /// Kills the node, and returns the rest of its log.
    pub(crate) fn kill(&mut self) -> Vec<u8> {
        match &mut self.runner {
            Runner::Traced(traced) => own_code(|| traced.program = None),
            Runner::RealTime(real_time) => real_time.kill(),
        }
        self.take_log(false)
    }

    /// The error for a node that has done what `text` says, with an excerpt of its log.
    pub(crate) fn error_with_log(&mut self, property: &'static str, text: &str) -> NodeError {
        self.flush_log();
        let is_recent = !self.written.log.is_empty();
        let log =
            explaining(&String::from_utf8_lossy(&self.log_end), &String::from_utf8_lossy(&self.written.log));
        // The excerpt may cut a secret in two.
        let log = without_secrets(&log).into_owned();
        let detail = (property == error::RUNS).then(|| signature(self.status(), &log, is_recent, &[]));
        let text = without_secrets(text).into_owned() + &excerpt(&log);
        NodeError::Violated { property, text, detail: detail.unwrap_or_default() }
    }

    fn with_log(&mut self, error: NodeError) -> NodeError {
        match error {
            NodeError::Violated { property, text, .. } => self.error_with_log(property, &text),
            NodeError::Unwatched => error,
        }
    }

    /// The exit status, if the process has ended.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        match &mut self.runner {
            Runner::Traced(traced) => {
                let Some(End::Closed(status)) = traced.last.end else { return None };
                status
            }
            Runner::RealTime(real_time) => real_time.status(),
        }
    }
}
