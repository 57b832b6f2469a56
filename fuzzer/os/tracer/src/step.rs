//! The parameters and the result of one step of a traced program.

use crate::probe::{Probe, Probed};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::time::Duration;

/// A thread that polls is woken at most this often.
pub const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The most bytes that a program may write in one step. Any more on standard error are dropped, except for a
/// server, whose two streams count together.
pub const BYTES_MAX: usize = 64 << 20;

/// What makes one start of a program differ from another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
pub struct Identity {
    /// Decides its random bytes.
    pub seed: u64,
    /// Starts whose numbers are less than 25,000 apart have different process IDs.
    pub number: u32,
    /// Whether its steps list their [calls](Stepped::calls). That is slow.
    pub lists_calls: bool,
    /// Whether its steps list their [sources](Stepped::sources).
    pub lists_sources: bool,
    /// Whether polling threads are woken every [`POLL_INTERVAL`], without backoff. A program may measure
    /// time by counting its sleeps.
    pub polls_steadily: bool,
    /// Whether a thread of a Go server yields where the runtime spins without a system call. Set it if
    /// `GOMAXPROCS` is above 1, or a garbage collection may end in [`Inexact::Spin`]. It changes the order of
    /// threads.
    pub yields_in_spins: bool,
}

/// All that programs can learn from a clock at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reading {
    pub(crate) words: [u64; 2],
    pub(crate) date: Duration,
}

/// The event that starts a step.
#[derive(Clone, Debug)]
pub enum Cause {
    /// These bytes come on its standard input.
    Input(Vec<u8>),
    /// Its timers that have expired fire.
    Time,
    /// The threads that are [held](Step::hold) go on.
    Release,
}

/// One step, in which a program runs until all its threads are blocked.
#[derive(Clone, Debug)]
pub struct Step {
    /// What happens first.
    pub cause: Cause,
    /// The seed that picks the next thread at each call. Without it, a thread runs until it blocks.
    pub order: Option<u64>,
    /// The thread that makes this call of the step, counted from 0, stops before it until a
    /// [`Cause::Release`]. A futex call that wakes a thread counts twice, and the second stop is after it.
    pub hold: Option<u32>,
    /// Whether threads that poll are woken again after [`POLL_INTERVAL`], however long the program has been
    /// silent.
    pub is_urgent: bool,
    /// A thread that uses this much CPU time without a call is paused for [`POLL_INTERVAL`], or until the
    /// next input.
    pub slice: Duration,
    /// The step ends as [`End::Busy`] after this much CPU time in such threads, or this much simulated time
    /// in which threads poll and none reads the input.
    pub busy_max: Duration,
    /// These take effect in order, before anything runs. Only a server can have any.
    pub probes: Vec<Probe>,
}

impl Step {
    /// A step without races, and with generous limits.
    pub fn of(cause: Cause) -> Self {
        Self {
            cause,
            order: None,
            hold: None,
            is_urgent: false,
            slice: Duration::from_secs(2),
            busy_max: Duration::from_mins(2),
            probes: Vec::new(),
        }
    }
}

/// Why a program cannot go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It has closed its standard output. This is how its first process has ended, if it has.
    Closed(Option<ExitStatus>),
    /// It keeps running without reading its input, or is a server that never comes to rest.
    Busy,
    /// It has written more than [`BYTES_MAX`].
    Flood,
    /// The caller has canceled the step.
    Canceled,
}

/// Why a program may not be deterministic. If several reasons apply, reports name the last in this list.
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

/// A moment at which a program turned from standard error to standard output. Since the previous one, it has
/// written first to standard output and then to standard error.
#[derive(Clone, Copy, Debug)]
pub struct Switch {
    /// The length of [`Stepped::output`] then.
    pub output: usize,
    /// The length of [`Stepped::log`] then.
    pub log: usize,
}

/// The events of a step that help to explain why a server fails.
#[derive(Clone, Debug, Default)]
pub struct Incidents {
    /// A signal that the real machine has sent, such as that of its OOM killer.
    pub outside_signal: Option<i32>,
    /// The signals from other programs of the node.
    pub signals: BTreeSet<i32>,
    /// A resource of which the real machine has given the program less than its limits promise.
    pub shortage: Option<&'static str>,
    /// The calls that the tracer has failed, although Linux has them.
    pub unavailable: BTreeSet<String>,
    /// The stack of the first thread that has crashed, with a line for each frame.
    pub stack: Vec<String>,
}

/// A real file that a process has run or read.
#[derive(Clone, Debug)]
pub struct Source {
    /// Its path, without symbolic links.
    pub path: PathBuf,
    /// What the process is to the program.
    pub usage: Usage,
}

/// The kind of process that has used a [`Source`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// It does the program's work: a server's uses the network, and any other program's uses its standard
    /// input or output.
    Service,
    /// It has counted as the service, but was only a helper. This cancels one earlier report of the file.
    Withdrawn,
    /// Any other, such as a start script.
    Other,
}

/// The output of a step, and the program's state after it.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
pub struct Stepped {
    /// The bytes written to standard output.
    pub output: Vec<u8>,
    /// The bytes written to standard error.
    pub log: Vec<u8>,
    /// The order of the bytes of those two streams.
    pub switches: Vec<Switch>,
    /// Empty unless the program is a server.
    pub incidents: Incidents,
    /// The results of the [probes](Step::probes) of this step and earlier ones.
    pub probed: Probed,
    /// A line for each call that the kernel has answered, with its result, if that is
    /// [wanted](Identity::lists_calls).
    pub calls: Vec<String>,
    /// The files that are new in this step, if they are [wanted](Identity::lists_sources). A file comes again
    /// once its process turns out to be the service, or a helper.
    pub sources: Vec<Source>,
    /// When the next timer expires. That may be in the past.
    pub due: Option<Duration>,
    /// When the last timer of the next month expires.
    pub last_due: Option<Duration>,
    /// Whether some input is not read yet.
    pub has_input: bool,
    /// How many threads the program has.
    pub threads: usize,
    /// Whether a thread is [held](Step::hold).
    pub is_held: bool,
    /// Whether a thread was paused in this step, because it computed for its whole [slice](Step::slice).
    pub has_spun: bool,
    /// Whether the program has ever changed a file, or had another side effect that a copy would skip or
    /// lack.
    pub has_side_effects: bool,
    /// The most serious source of nondeterminism since the start.
    pub inexact: Option<Inexact>,
    /// Set if no step can follow.
    pub end: Option<End>,
}
