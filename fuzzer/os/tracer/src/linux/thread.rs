//! What the tracer knows of one thread.

use super::sys::{Registers, Tid};
use super::timeouts::Timeout;
use libc::c_int;
use std::fs::File;
use std::rc::Rc;
use std::time::Duration;

/// A sleep of at most this length is a *nap*: it counts as part of the thread's current work, not as a timer.
/// Go takes seven naps while it panics.
const NAP_MAX: Duration = Duration::from_millis(2);

/// The ID of a thread or a process, as the program knows it.
pub(super) type Id = u32;

/// What happens when a thread gets its turn.
#[derive(Clone, Copy, Debug)]
pub(super) enum Next {
    /// It continues with its registers unchanged, and gets this signal unless that is 0.
    Go(c_int),
    /// The tracer decides on its call.
    Call,
    /// Its call returns this.
    Return(i64),
    /// A pending signal interrupts its call, with this error of the kernel.
    Interrupt(i64),
    /// It is inside `clone`, which returns this.
    Cloned(Id),
}

/// What ends a wait, besides its deadline and a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Awaited {
    Nothing,
    Futex {
        address: u64,
        bits: u32,
    },
    /// Any of the thread's [`futexes`](Thread::futexes).
    Futexes,
    /// Something to read on standard input.
    Input,
    /// A condition that only Linux knows. The call was interrupted with `error`, and is retried once
    /// `is_stale` is set.
    Kernel {
        error: i64,
        is_stale: bool,
    },
    /// The tracer has paused a busy thread. The next input resumes it, by retrying its call if `is_in_call`.
    Paused {
        is_in_call: bool,
    },
    /// The child of its `vfork` loads a program or ends.
    Child(Id),
    /// Its hold at a failpoint ends. No signal interrupts that.
    Failpoint,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    pub(super) awaited: Awaited,
    pub(super) begun: Duration,
    /// The timeout of the blocked call.
    pub(super) timeout: Option<Timeout>,
    /// When the thread retries even if nothing has woken it.
    pub(super) poll: Option<Duration>,
    /// The shortest duration of this wait, if the thread is a poller.
    pub(super) backoff: Duration,
    /// Orders the waiting threads: the lowest has waited longest.
    pub(super) ticket: u64,
    /// Whether the wait began in the current step.
    pub(super) is_new: bool,
    /// Whether a change in the handler may end the wait.
    pub(super) is_in_handler: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum State {
    Ready(Next),
    Waiting(Wait),
}

/// The mask of the two cores that a program sees.
pub(super) const CORES: u8 = 0b11;

/// The settings of a thread that new threads and programs inherit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Inherited {
    pub(super) cores: u8,
    /// Whether `rdtsc` raises `SIGSEGV`.
    pub(super) forbids_counter: bool,
    /// `PR_SET_NO_NEW_PRIVS`. For Linux it is always set, since the tracer's filter needs it.
    pub(super) has_no_new_privileges: bool,
}

/// A named pipe that a thread waits to open.
#[derive(Clone, Debug)]
pub(super) struct Fifo {
    /// Its device and its inode.
    pub(super) name: (u64, u64),
    pub(super) writes: bool,
    /// The tracer's own descriptor of the pipe, opened once another thread waits at the other end.
    pub(super) both_ends: Option<Rc<File>>,
}

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each has its own cause")]
pub(super) struct Thread {
    pub(super) tid: Tid,
    pub(super) process: Id,
    pub(super) state: State,
    /// Its registers at the start of its last call.
    pub(super) call: Registers,
    /// Whether it is still stopped at the start of that call. Otherwise it must be rewound to make the call.
    pub(super) is_at_call: bool,
    /// Whether it stands at the start of a function, and that call is already counted.
    pub(super) is_at_breakpoint: bool,
    /// Its signal mask, as long as no code of the thread or of Linux can have changed it.
    pub(super) known_mask: Option<u64>,
    /// The wait of a call that it retries, and that call's stack pointer. The pointer identifies the call,
    /// since a signal handler may run first.
    pub(super) earlier: Option<(Wait, u64)>,
    /// The bytes that a blocked write has written so far, and that call's stack pointer.
    pub(super) written: Option<(u64, u64)>,
    pub(super) fifo: Option<Fifo>,
    /// The addresses in its last `futex_waitv`.
    pub(super) futexes: Vec<u64>,
    pub(super) inherited: Inherited,
    /// The address of the futex that Linux wakes when the thread exits.
    pub(super) clear_child_tid: u64,
    /// Orders the ready threads: the lowest runs first.
    pub(super) ticket: u64,
    pub(super) is_held: bool,
    /// Whether its process has got `SIGSTOP`, and no `SIGCONT` since.
    pub(super) is_stopped: bool,
    pub(super) activity: Activity,
}

/// Counters that detect a thread that polls or spins.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each has its own cause")]
pub(super) struct Activity {
    /// Calls since it was last paused.
    pub(super) calls: u32,
    /// Grows with each yield, poll and reading of the clock since it last waited or got something done.
    pub(super) idleness: u32,
    /// Whether it has yielded or polled since it last waited or was paused.
    pub(super) has_polled: bool,
    /// How often in a row it was paused after polling. It stays 0 for a thread that only computes, which must
    /// not be slowed down.
    pub(super) pauses: u32,
    /// Whether it is paused because it has made the most calls that a step allows.
    pub(super) is_exhausted: bool,
    /// Whether it is paused in a spinlock, where it may still be when it goes on.
    pub(super) is_spinning: bool,
    pub(super) naps: u8,
    /// Whether it has ever used up the naps of a step, as a thread does that sleeps in a loop.
    pub(super) is_poller: bool,
}

impl Thread {
    pub(super) fn new(tid: Tid, process: Id, call: Registers, ticket: u64) -> Self {
        Self {
            tid,
            process,
            state: State::Ready(Next::Go(0)),
            call,
            is_at_call: false,
            is_at_breakpoint: false,
            known_mask: None,
            earlier: None,
            written: None,
            fifo: None,
            futexes: Vec::new(),
            inherited: Inherited { cores: CORES, forbids_counter: false, has_no_new_privileges: false },
            clear_child_tid: 0,
            ticket,
            is_held: false,
            is_stopped: false,
            activity: Activity::default(),
        }
    }

    /// What its call has written so far.
    pub(super) fn take_written(&mut self) -> u64 {
        self.written.take_if(|(_, place)| *place == self.call.rsp).map_or(0, |(written, _)| written)
    }

    pub(super) fn is_amid_transfer(&self) -> bool {
        self.written.is_some_and(|(written, place)| written > 0 && place == self.call.rsp)
    }

    pub(super) fn wait(&self) -> Option<&Wait> {
        match &self.state {
            State::Waiting(wait) => Some(wait),
            State::Ready(_) => None,
        }
    }

    pub(super) fn awaited(&self) -> Option<Awaited> {
        self.wait().map(|wait| wait.awaited)
    }

    /// When its nap ends, if it takes one.
    pub(super) fn nap(&self) -> Option<Duration> {
        let wait = self.wait().filter(|wait| wait.poll.is_none())?;
        wait.timeout.map(|timeout| timeout.deadline).filter(|deadline| *deadline <= wait.begun + NAP_MAX)
    }

    /// When it wakes. Oversleeping is always allowed, and waking a poller every few microseconds would be
    /// slow.
    pub(super) fn due(&self) -> Option<Duration> {
        let wait = self.wait()?;
        let earliest = if self.activity.is_poller { wait.begun + wait.backoff } else { Duration::ZERO };
        wait.timeout.map(|timeout| timeout.deadline.max(earliest)).into_iter().chain(wait.poll).min()
    }
}
