//! What the caller asks of a traced program, and what it hears back.

use std::process::ExitStatus;
use std::time::Duration;

/// A thread that polls is woken at most this often.
pub const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// What a program may write in one step. Of its log, the rest is dropped.
pub const BYTES_MAX: usize = 64 << 20;

/// What makes one start of a program differ from another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    /// Decides its random bytes.
    pub seed: u64,
    /// Starts whose numbers are less than 25,000 apart have different process IDs.
    pub number: u32,
    /// Whether its steps list their [calls](Stepped::calls). That is slow.
    pub lists_calls: bool,
    /// Whether threads that poll are woken every [`POLL_INTERVAL`], however long that has been in vain. Old schedules count on it.
    pub polls_steadily: bool,
}

/// All that programs can learn from a clock at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reading {
    pub(crate) words: [u64; 2],
    pub(crate) date: Duration,
}

/// Why a program runs.
#[derive(Clone, Debug)]
pub enum Cause {
    /// These bytes come on its standard input.
    Input(Vec<u8>),
    /// Its timers that have expired fire.
    Time,
    /// The threads that are [held](Step::hold) go on.
    Release,
}

/// A program runs until none of its threads can.
#[derive(Clone, Debug)]
pub struct Step {
    /// What happens first.
    pub cause: Cause,
    /// Decides at each call which thread runs next. Without it, a thread runs until it waits.
    pub order: Option<u64>,
    /// The thread that makes this call of the step, counted from 0, stops before it until a [`Cause::Release`]. A futex call
    /// that wakes a thread counts twice, and the second stop is after it.
    pub hold: Option<u32>,
    /// Whether threads that poll are woken again after [`POLL_INTERVAL`], however long the program has been silent.
    pub is_urgent: bool,
    /// A thread that uses this much CPU time without a call is paused for [`POLL_INTERVAL`], or until the next input.
    pub slice: Duration,
    /// The step ends as [`End::Busy`] after this much CPU time in such threads, or this much simulated time in which threads poll
    /// and none reads the input.
    pub busy_max: Duration,
}

impl Step {
    /// Without races, and with generous limits.
    pub fn of(cause: Cause) -> Self {
        Self {
            cause,
            order: None,
            hold: None,
            is_urgent: false,
            slice: Duration::from_secs(2),
            busy_max: Duration::from_mins(2),
        }
    }
}

/// Why a program cannot go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It has closed its standard output. This is how its first process has ended, if it has.
    Closed(Option<ExitStatus>),
    /// It goes on and on without reading its input.
    Busy,
    /// It has written more than [`BYTES_MAX`].
    Flood,
    /// The caller has called the step off.
    CalledOff,
}

/// Why a program may not repeat itself. Of several reasons, reports name the last in this list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Inexact {
    /// The system does not let a process turn off the randomization of addresses.
    Addresses,
    /// A thread was paused while it computed.
    Spin,
    /// It has connected a socket, so it may wake in real time.
    Connect,
}

impl Inexact {
    /// The reason as reports give it.
    #[must_use]
    pub fn text(self) -> &'static str {
        match self {
            Self::Addresses => "this machine forbids `personality`, so addresses are random",
            Self::Spin => "a thread computed without a system call until it was paused",
            Self::Connect => "a node called `connect`, so its time is real from then on",
        }
    }
}

/// What a step has done, and what it has left.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
pub struct Stepped {
    /// What was written to standard output.
    pub output: Vec<u8>,
    /// And to standard error.
    pub log: Vec<u8>,
    /// A line for each call that the kernel has answered, with its result, if that is [wanted](Identity::lists_calls).
    pub calls: Vec<String>,
    /// When the next timer expires. That may be in the past.
    pub due: Option<Duration>,
    /// Whether some input is not read yet.
    pub has_input: bool,
    /// How many threads it has.
    pub threads: usize,
    /// Whether a thread is [held](Step::hold).
    pub is_held: bool,
    /// Whether a thread was paused in this step, because it computed for its whole [slice](Step::slice).
    pub has_spun: bool,
    /// Whether it has ever changed a file, or done something else that a copy would skip or lack.
    pub is_entangled: bool,
    /// The worst reason since the start.
    pub inexact: Option<Inexact>,
    /// Set if no step can follow.
    pub end: Option<End>,
}
