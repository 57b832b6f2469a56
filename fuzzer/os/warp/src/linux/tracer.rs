//! The tracing thread's side: what happens at each stop of a traced thread.

use super::alarms::Alarms;
use super::calls::{Awaited, Unit, Wait, number, read_clock};
use super::clock::{Clock, PAUSE};
use super::install::install;
use super::sys::{Registers, Stop, Tid, argument};
use crate::{POLL_INTERVAL, is_shortage};
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::Duration;

/// A sleep of at most this length only yields the processor, and returns at once.
const YIELD_MAX: Duration = Duration::from_micros(5);
/// A thread that has yielded or polled this often in a row waits for something. It is put to sleep.
const YIELDS_MAX: u8 = 20;
/// In `orig_rax`: the kernel skips the call, and does not restart it.
const NO_CALL: u64 = u64::MAX;

/// What is known of a program. The tracing thread and the caller share it.
#[derive(Debug)]
pub(super) struct State {
    pub(super) clock: Clock,
    pub(super) root: Tid,
    pub(super) threads: BTreeMap<Tid, Thread>,
    pub(super) alarms: Alarms,
    /// POSIX timers that are set. They run in real time.
    real_timers: BTreeSet<u64>,
    /// Whether something else than its input and the simulated clock may wake the program.
    has_real_events: bool,
    has_filter: bool,
    /// The number of the first error that was a shortage of the machine.
    pub(super) shortage: Option<c_int>,
    /// How many threads have ended.
    pub(super) ends: u64,
    /// How the first process has ended.
    pub(super) status: Option<c_int>,
    pub(super) is_killed: bool,
}

#[derive(Debug, Default)]
pub(super) struct Thread {
    pub(super) sleep: Option<Sleep>,
    /// The registers that it gets back after a call that the tracer has changed or watches, or after it was parked.
    saved: Option<Registers>,
    /// Yields and polls since it last slept.
    pub(super) yields: u8,
    /// Short sleeps that were ended in this step.
    pub(super) naps: u8,
    /// Whether it has been seen to take short sleeps without end.
    pub(super) is_poller: bool,
    /// Whether it is to be parked at its next `SIGSTOP`.
    pub(super) is_to_park: bool,
}

/// A thread sleeps until the caller wakes it, or what it waits for happens.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sleep {
    /// Its call; none if it was parked in the middle of computing.
    pub(super) wait: Option<Wait>,
    pub(super) begun: Duration,
    pub(super) deadline: Duration,
    /// Whether it began in the step that goes on.
    pub(super) is_new: bool,
    /// Whether the caller has ended it.
    pub(super) is_over: bool,
}

impl Sleep {
    fn new(wait: Option<Wait>, begun: Duration, deadline: Duration) -> Self {
        Self { wait, begun, deadline, is_new: true, is_over: false }
    }
}

impl State {
    pub(super) fn new(root: Tid, clock: Clock) -> Self {
        Self {
            clock,
            root,
            threads: BTreeMap::from([(root, Thread::default())]),
            alarms: Alarms::default(),
            real_timers: BTreeSet::new(),
            has_real_events: false,
            has_filter: false,
            shortage: None,
            ends: 0,
            status: None,
            is_killed: false,
        }
    }

    pub(super) fn needs_real_time(&self) -> bool {
        self.has_real_events || !self.real_timers.is_empty()
    }

    /// Remembers an error that the program is not to blame for.
    pub(super) fn note(&mut self, error: &io::Error) {
        if is_shortage(error) {
            self.shortage = self.shortage.or(error.raw_os_error());
        }
    }

    /// Handles a stop, and lets the thread go on. It fails only if the thread was killed meanwhile.
    pub(super) fn handle(&mut self, tid: Tid, stop: Stop) -> io::Result<()> {
        self.threads.entry(tid).or_default();
        match stop {
            Stop::Ended(status) => {
                self.threads.remove(&tid);
                self.alarms.forget(tid);
                self.ends += 1;
                self.status = self.status.or((tid == self.root).then_some(status));
                Ok(())
            }
            _ if self.is_killed => {
                tid.signal(libc::SIGKILL);
                tid.resume(0)
            }
            Stop::Exec => {
                self.threads.insert(tid, Thread::default());
                match install(tid, &self.clock, self.has_filter) {
                    Ok(()) => self.has_filter = true,
                    // It was killed meanwhile, and `install` has waited for it.
                    Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                        return self.handle(tid, Stop::Ended(libc::SIGKILL));
                    }
                    Err(error) => {
                        self.note(&error);
                        self.has_real_events = true;
                    }
                }
                tid.resume(0)
            }
            Stop::Filtered => self.enter(tid),
            Stop::Call => self.leave(tid),
            Stop::Signal(signal) => self.signal(tid, signal),
            Stop::Other => tid.resume(0),
        }
    }

    fn thread(&mut self, tid: Tid) -> &mut Thread {
        self.threads.entry(tid).or_default()
    }

    /// The thread is about to make a call that the filter names.
    fn enter(&mut self, tid: Tid) -> io::Result<()> {
        let call = tid.registers()?;
        if let Some(result) = read_clock(tid, &call, &self.clock) {
            return skip(tid, call, result);
        }
        let now = self.clock.now();
        if let Some(wait) = Wait::of(tid, &call, &self.clock, now) {
            return self.wait(tid, call, wait, now);
        }
        match number(&call) {
            libc::SYS_connect => return self.replace(tid, call, &call),
            libc::SYS_io_uring_setup => self.has_real_events = true,
            libc::SYS_timer_settime if Unit::Nanoseconds.read(tid, call.rdx + 16) == Some(Duration::ZERO) => {
                self.real_timers.remove(&call.rdi);
            }
            libc::SYS_timer_settime => drop(self.real_timers.insert(call.rdi)),
            _ => {}
        }
        match self.alarms.set(tid, &call, &self.clock) {
            Some(Ok(off)) => return self.replace(tid, call, &off),
            Some(Err(error)) => self.note(&error),
            None => {}
        }
        tid.resume(0)
    }

    fn wait(&mut self, tid: Tid, call: Registers, wait: Wait, now: Duration) -> io::Result<()> {
        let is_yield = match wait.awaited {
            Awaited::Time => wait.deadline <= now + YIELD_MAX,
            Awaited::Files | Awaited::Sets => wait.deadline == now,
            Awaited::Event(_) => false,
        };
        let thread = self.thread(tid);
        if is_yield && thread.yields < YIELDS_MAX {
            thread.yields += 1;
            self.clock.advance_to(wait.deadline);
            return if wait.awaited == Awaited::Time { skip(tid, call, 0) } else { tid.resume(0) };
        }
        let deadline = if is_yield { now + POLL_INTERVAL } else { wait.deadline };
        thread.yields = 0;
        thread.sleep = Some(Sleep::new(Some(wait), now, deadline));
        self.replace(tid, call, &wait.endless(call))
    }

    /// Makes another call in place of the thread's own, and stops when that returns.
    fn replace(&mut self, tid: Tid, call: Registers, other: &Registers) -> io::Result<()> {
        self.thread(tid).saved = Some(call);
        tid.set_registers(other)?;
        tid.resume_to_call()
    }

    /// A replaced call returns.
    fn leave(&mut self, tid: Tid) -> io::Result<()> {
        let thread = self.thread(tid);
        let (Some(mut call), sleep) = (thread.saved.take(), thread.sleep.take()) else {
            return tid.resume(0);
        };
        let mut registers = tid.registers()?;
        let mut result = registers.rax.cast_signed();
        if let Some(Sleep { wait: Some(wait), is_over, .. }) = sleep {
            result = wait.result(tid, &call, result, is_over, self.clock.now());
        }
        // A server outside answers in real time.
        self.has_real_events |=
            number(&call) == libc::SYS_connect && (result == 0 || result == -i64::from(libc::EINPROGRESS));
        for at in 0..6 {
            *argument(&mut registers, at) = *argument(&mut call, at);
        }
        tid.set_registers(&Registers { rax: result.cast_unsigned(), orig_rax: call.orig_rax, ..registers })?;
        tid.resume(0)
    }

    /// `SIGSTOP` is how the caller interrupts a thread. The program never gets it.
    fn signal(&mut self, tid: Tid, signal: c_int) -> io::Result<()> {
        let now = self.clock.now();
        let thread = self.thread(tid);
        // No call is in progress at this stop, so the thread was parked.
        if let Some(registers) = thread.saved.take() {
            thread.sleep = None;
            tid.set_registers(&registers)?;
        } else if signal == libc::SIGSTOP && std::mem::take(&mut thread.is_to_park) {
            let registers = tid.registers()?;
            thread.saved = Some(registers);
            thread.sleep = Some(Sleep::new(None, now, now + POLL_INTERVAL));
            tid.set_registers(&Registers { rip: PAUSE, orig_rax: NO_CALL, ..registers })?;
        }
        tid.resume(if signal == libc::SIGSTOP { 0 } else { signal })
    }
}

/// Gives a call its result without making it.
fn skip(tid: Tid, call: Registers, result: u64) -> io::Result<()> {
    tid.set_registers(&Registers { orig_rax: NO_CALL, rax: result, ..call })?;
    tid.resume(0)
}
