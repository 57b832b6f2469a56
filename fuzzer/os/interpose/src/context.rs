//! Per-thread state: whose code is running, and the deterministic entropy and time that this code gets.

use std::cell::Cell;
use std::time::Duration;

/// The node number to pass to [`inside`] for a checker's code.
pub const CHECKER: u8 = 64;

/// Stands for code in [`with_any_entropy`].
const ANY_ENTROPY: u8 = u8::MAX;

/// The wall-clock time at the start of an execution: 2026-01-01, in seconds since 1970.
pub const DATE: u64 = 1_767_225_600;
/// The value of the other clocks at the start, in seconds. It is not 0, because programs subtract from it.
const UPTIME: u64 = 86_400;
/// Each clock read advances time by this many nanoseconds, so that a busy wait for a deadline ends.
const CLOCK_READ_NANOS: u64 = 1_000;

#[derive(Clone)]
pub(crate) struct ThreadContext {
    /// One more than the number of the node whose code is running; 0 for misrule's own code.
    who: Cell<u8>,
    /// Whether an execution is running. misrule's own code then gets deterministic entropy too, because it
    /// shares thread-locals with the nodes.
    pub(crate) in_execution: Cell<bool>,
    /// Whether thread-locals may have cached entropy or a time.
    pub(crate) is_used: Cell<bool>,
    pub(crate) answered: Cell<bool>,
    pub(crate) seed: Cell<u64>,
    /// Nanoseconds since the start of the execution: `time` is set by the adapter, and `waited` is the time
    /// that nodes have waited on top of it.
    time: Cell<u64>,
    waited: Cell<u64>,
    /// How many words of entropy each node has drawn. A node's entropy does not depend on what other nodes
    /// do.
    words: [Cell<u32>; CHECKER as usize + 2],
}

thread_local! {
    pub(crate) static CONTEXT: ThreadContext = const {
        ThreadContext {
            who: Cell::new(0),
            in_execution: Cell::new(false),
            is_used: Cell::new(false),
            answered: Cell::new(false),
            seed: Cell::new(0),
            time: Cell::new(0),
            waited: Cell::new(0),
            words: [const { Cell::new(0) }; CHECKER as usize + 2],
        }
    };
}

/// Runs code of a node, or of a [checker](CHECKER), with deterministic entropy and time.
#[inline]
pub fn inside<R>(node: u8, run: impl FnOnce() -> R) -> R {
    run_as(node + 1, run)
}

/// Runs code of an adapter that deals with the system itself, such as one whose nodes are processes. It may
/// start threads, and sees the real time.
pub fn outside<R>(run: impl FnOnce() -> R) -> R {
    run_as(0, run)
}

/// Runs code of a node whose random numbers do not matter, because the adapter overwrites them. The code gets
/// real entropy, and does not force later executions onto fresh threads.
#[inline]
pub fn with_any_entropy<R>(run: impl FnOnce() -> R) -> R {
    run_as(ANY_ENTROPY, run)
}

#[inline]
fn run_as<R>(who: u8, run: impl FnOnce() -> R) -> R {
    /// Restores the previous value of `who`, after a panic too.
    struct Before(u8);
    impl Drop for Before {
        #[inline]
        fn drop(&mut self) {
            CONTEXT.with(|here| here.who.set(self.0));
        }
    }
    let _before = Before(CONTEXT.with(|here| here.who.replace(who)));
    run()
}

/// Sets the time of the running node, as a duration since the start of the execution. All clocks that the
/// node can read count from this time until the next call.
pub fn set_time(since_start: Duration) {
    CONTEXT.with(|here| here.time.set(nanoseconds(since_start)));
}

/// Runs code whose waits must not show on the clocks of nodes.
pub fn without_advancing_time<R>(run: impl FnOnce() -> R) -> R {
    let before = CONTEXT.with(|here| here.waited.get());
    let result = run();
    CONTEXT.with(|here| here.waited.set(before));
    result
}

/// Whether this thread runs an [`execution`](crate::execution()).
pub fn in_execution() -> bool {
    CONTEXT.with(|here| here.in_execution.get())
}

fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

/// Runs `draw` with the entropy of seed 0, and leaves this thread as it was.
pub(crate) fn with_scratch_entropy(draw: impl FnOnce()) {
    CONTEXT.with(|here| {
        let words = &here.words[usize::from(CHECKER) + 1];
        let seed = here.seed.replace(0);
        let drawn = words.replace(0);
        let is_used = here.is_used.get();
        let answered = here.answered.get();
        inside(CHECKER, draw);
        here.seed.set(seed);
        words.set(drawn);
        here.is_used.set(is_used);
        here.answered.set(answered);
    });
}

/// For the functions that replace libc's.
impl ThreadContext {
    /// Whether code of a node or a checker runs.
    pub(crate) fn is_inside(&self) -> bool {
        !matches!(self.who.get(), 0 | ANY_ENTROPY)
    }

    /// Whether code of a node runs.
    pub(crate) fn is_node(&self) -> bool {
        (1..=CHECKER).contains(&self.who.get())
    }

    /// Continues where another thread of the execution has stopped.
    pub(crate) fn swap(&self, other: &Self) {
        self.who.swap(&other.who);
        self.in_execution.swap(&other.in_execution);
        self.is_used.swap(&other.is_used);
        self.answered.swap(&other.answered);
        self.seed.swap(&other.seed);
        self.time.swap(&other.time);
        self.waited.swap(&other.waited);
        self.words.iter().zip(&other.words).for_each(|(own, other)| own.swap(other));
    }

    /// Begins an execution with this seed, at the start of time.
    pub(crate) fn begin(&self, seed: u64) {
        self.seed.set(seed);
        self.time.set(0);
    }

    fn answers(&self) {
        self.is_used.set(true);
        self.answered.set(true);
    }

    /// Whether the running code gets deterministic entropy. If not, this notes that thread-locals may now
    /// hold real entropy.
    pub(crate) fn fixes_entropy(&self) -> bool {
        if self.who.get() == ANY_ENTROPY {
            return false;
        }
        let is_fixed = self.is_inside() || self.in_execution.get();
        self.is_used.set(self.is_used.get() || !is_fixed);
        is_fixed
    }

    /// The next word of fixed entropy.
    pub(crate) fn entropy(&self) -> u64 {
        self.answers();
        let who = self.who.get();
        let words = &self.words[usize::from(who)];
        words.set(words.get() + 1);
        mix(mix(self.seed.get() ^ mix(u64::from(who))) ^ u64::from(words.get()))
    }

    /// Reads the wall clock, or the clock that stands for all others.
    pub(crate) fn clock(&self, on_wall: bool) -> Duration {
        self.wait(Duration::from_nanos(CLOCK_READ_NANOS));
        let start = Duration::from_secs(if on_wall { DATE } else { UPTIME });
        start + self.elapsed()
    }

    /// The time since the start of the execution.
    pub(crate) fn elapsed(&self) -> Duration {
        Duration::from_nanos(self.time.get().saturating_add(self.waited.get()))
    }

    /// Lets time pass for the nodes.
    pub(crate) fn wait(&self, time: Duration) {
        self.answers();
        self.waited.set(self.waited.get().saturating_add(nanoseconds(time)));
    }
}

/// `SplitMix64`.
fn mix(value: u64) -> u64 {
    let mut word = value.wrapping_add(0x9E37_79B9_7F4A_7C15);
    word = (word ^ (word >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    word = (word ^ (word >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    word ^ (word >> 31)
}
