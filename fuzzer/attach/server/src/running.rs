//! One program on a node, with all processes that it starts.

use misrule_kernel::Machine;
use misrule_launch::{Lines, Program, excerpt};
use misrule_syscalls::{Locks, SimulatedSyscalls};
use misrule_tracer::{Cause, Clock, End, Identity, Step, Stepped, Traced};
use misrule_world::{cancel, outside};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use std::collections::VecDeque;
use std::io;
use std::mem::take;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::ExitStatus;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Programs get only the variables that find their code, so that a replay does not depend on the shell.
const INHERITED_ENV: [&str; 10] = [
    "PATH",
    "HOME",
    "LD_LIBRARY_PATH",
    "PYTHONPATH",
    "NODE_PATH",
    "GEM_HOME",
    "GEM_PATH",
    "JAVA_HOME",
    "CLASSPATH",
    "PYENV_VERSION",
];
const FIXED_ENV: [(&str, &str); 6] = [
    // One thread runs at a time anyway, and waking a second costs several stops.
    ("GOMAXPROCS", "1"),
    // Go must not preempt a goroutine that only seems to run long because the tracer held its thread back.
    ("GODEBUG", "asyncpreemptoff=1"),
    // No node lives long enough to repay the optimizing compiler.
    ("JAVA_TOOL_OPTIONS", "-XX:-UsePerfData -XX:TieredStopAtLevel=1"),
    ("LANG", "C.UTF-8"),
    ("TZ", "UTC"),
    ("USER", "nobody"),
];
/// The log that explains an exit: at most this many lines, from at most this long before the last line.
const TAIL: (usize, Duration) = (2_000, Duration::from_millis(100));
/// Roughly how much of a log an error quotes. Errors are cut at 2,000 characters.
const END_BYTES: usize = 800;
/// Each pause of a spinning thread costs as much CPU time as it simulates, so one endless loop would take
/// minutes.
const SPINS_MAX: u32 = 500;

pub(crate) struct Running {
    traced: Option<Traced>,
    syscalls: Arc<Mutex<SimulatedSyscalls>>,
    machine: Arc<Machine>,
    /// The result of the last step, without its output.
    pub(crate) last: Stepped,
    /// The kernel's count of changes after the last step.
    seen: Option<u64>,
    /// The steps in which a thread was paused for spinning.
    spins: u32,
    pub(crate) input: Vec<u8>,
    streams: [Lines; 2],
    tail: VecDeque<(Duration, String)>,
    pub(crate) started: Duration,
}

/// The complete lines that a program wrote in one step.
#[derive(Default)]
pub(crate) struct Written {
    pub(crate) output: Vec<String>,
    pub(crate) log: Vec<String>,
    pub(crate) calls: Vec<String>,
}

impl Running {
    pub(crate) fn start(
        program: &Program,
        machine: &Arc<Machine>,
        locks: &Locks,
        clock: &Clock,
        identity: Identity,
    ) -> io::Result<Self> {
        let mut command = program.command(true);
        let kept = INHERITED_ENV.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
        command.env_clear().envs(kept).envs(FIXED_ENV).current_dir("/").process_group(0);
        let syscalls = Arc::new(Mutex::new(SimulatedSyscalls::new(Arc::clone(machine), locks.clone())));
        let traced = Traced::start_with(command, clock, identity, Some(syscalls.clone()))?;
        // Linux would write a core dump to the real disk.
        _ = prlimit(
            Pid::from_raw(traced.id().cast_signed()),
            Resource::Core,
            Rlimit { current: Some(0), maximum: Some(0) },
        );
        Ok(Self {
            traced: Some(traced),
            syscalls,
            machine: Arc::clone(machine),
            last: Stepped::default(),
            seen: None,
            spins: 0,
            input: Vec::new(),
            streams: Default::default(),
            tail: VecDeque::new(),
            started: clock.now(),
        })
    }

    pub(crate) fn syscalls(&self) -> MutexGuard<'_, SimulatedSyscalls> {
        self.syscalls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn can_run(&self, now: Duration) -> bool {
        let has_input =
            self.seen != Some(self.machine.with(|state| state.changes())) || !self.input.is_empty();
        self.last.end.is_none() && (has_input || self.last.due.is_some_and(|due| due <= now))
    }

    /// Runs the program until all its threads are blocked.
    pub(crate) fn step(&mut self, now: Duration, order: Option<u64>) -> io::Result<Written> {
        let cause = if self.input.is_empty() { Cause::Time } else { Cause::Input(take(&mut self.input)) };
        // Once it has spun, replay is not exact anyway.
        let slice = Duration::from_millis(if self.last.inexact >= Some(misrule_tracer::Inexact::Spin) {
            10
        } else {
            1_000
        });
        let traced = self.traced.as_mut().ok_or(io::ErrorKind::NotFound)?;
        // Lend the node's disk to the tracer's thread for the step.
        self.machine.swap_locals();
        let stepped = traced.step(Step { order, slice, ..Step::of(cause) }, &cancel::requested);
        self.machine.swap_locals();
        self.last = stepped?;
        self.spins += u32::from(self.last.has_spun);
        self.seen = Some(self.machine.with(|state| state.changes()));
        let mut written = Written { calls: take(&mut self.last.calls), ..Written::default() };
        let streams = [
            (take(&mut self.last.output), &mut written.output),
            (take(&mut self.last.log), &mut written.log),
        ];
        for ((mut bytes, out), lines) in streams.into_iter().zip(&mut self.streams) {
            bytes.extend(self.last.end.map(|_| b'\n'));
            lines.read(&bytes, |line| out.push(String::from_utf8_lossy(line).trim_end().to_owned()));
            out.retain(|line| !line.is_empty());
            for line in out {
                if self.tail.len() == TAIL.0 {
                    self.tail.pop_front();
                }
                self.tail.push_back((now, line.clone()));
            }
        }
        Ok(written)
    }

    /// Whether the program has hit one of misrule's limits.
    pub(crate) fn has_hit_limit(&self) -> bool {
        self.spins > SPINS_MAX || !matches!(self.last.end, None | Some(End::Closed(_)))
    }

    /// The exit status, once all processes have ended, one has crashed, or the first has failed. A successful
    /// exit of the first process does not count, because daemons fork and exit.
    pub(crate) fn status(&self) -> Option<ExitStatus> {
        let syscalls = self.syscalls();
        let is_over = matches!(self.last.end, Some(End::Closed(_)));
        syscalls
            .crashed
            .or(syscalls.status.filter(|status| *status != 0))
            .or(is_over.then_some(0))
            .map(ExitStatus::from_raw)
    }

    pub(crate) fn tail(&self) -> String {
        let last = self.tail.back().map(|(time, _)| *time).unwrap_or_default();
        let first = self.tail.partition_point(|(time, _)| *time + TAIL.1 < last);
        self.tail.range(first..).map(|(_, line)| line.as_str()).collect::<Vec<_>>().join("\n")
    }

    /// The text to append to an error: the unsupported calls that the program has tried, and the end of its
    /// log.
    pub(crate) fn last_lines(&self) -> String {
        let lacked = self.syscalls().unavailable.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        let lacked =
            if lacked.is_empty() { lacked } else { format!("; it has tried {lacked}, which misrule lacks") };
        if self.tail.is_empty() {
            return format!("{lacked}; it has logged nothing");
        }
        let mut end = String::new();
        let mut lines = self.tail.iter().rev();
        while end.len() < END_BYTES
            && let Some((_, line)) = lines.next()
        {
            end = format!("\n{line:.300}{end}");
        }
        // The reason may stand before a long stack.
        let excerpt = lines.next().map(|_| excerpt(&self.tail())).unwrap_or_default();
        format!("{lacked}{}; the end of its log:{end}", excerpt.lines().next().unwrap_or_default())
    }

    /// Kills the program and closes its descriptors. Its node keeps running.
    pub(crate) fn kill(self) {
        self.syscalls().close_all();
    }
}

impl Drop for Running {
    /// The world drops nodes while the clock is simulated, but waiting for the tracer needs the real one.
    fn drop(&mut self) {
        outside(|| self.traced = None);
    }
}
