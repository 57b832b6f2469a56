//! Whose code this thread runs, and the answers that it gets.

use std::cell::Cell;
use std::time::Duration;

/// Stands for a node in [`inside`] where a checker runs.
pub const CHECKER: u8 = 64;

/// Stands for code in [`with_any_entropy`].
const ANY_ENTROPY: u8 = u8::MAX;

/// What the clock on the wall says at the start of an execution: 2026-01-01, in seconds since 1970.
pub const DATE: u64 = 1_767_225_600;
/// What the other clocks say then, in seconds. Programs subtract from it.
const UPTIME: u64 = 86_400;
/// Each look at a clock takes so many nanoseconds, so that nobody who waits for a moment waits for ever.
const LOOK: u64 = 1_000;

#[derive(Clone)]
pub(crate) struct Here {
    /// The node whose code runs and 1; 0 for code of misrule.
    who: Cell<u8>,
    /// Whether an execution goes on. Entropy is fixed then for misrule too: the thread-locals are the same.
    pub(crate) in_execution: Cell<bool>,
    /// Whether thread-locals may hold something that was asked for.
    pub(crate) is_used: Cell<bool>,
    pub(crate) answered: Cell<bool>,
    pub(crate) seed: Cell<u64>,
    /// Since the start of the execution, in nanoseconds: what the adapter says, and what nodes have waited
    /// besides.
    time: Cell<u64>,
    waited: Cell<u64>,
    /// How many words of entropy each node has got. Those of one do not depend on what others do.
    words: [Cell<u32>; CHECKER as usize + 2],
}

thread_local! {
    pub(crate) static HERE: Here = const {
        Here {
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

/// Runs code of a node, or of a [checker](CHECKER): what it asks the system for is fixed.
#[inline]
pub fn inside<R>(node: u8, run: impl FnOnce() -> R) -> R {
    run_as(node + 1, run)
}

/// Runs code of an adapter that deals with the system itself, such as one whose nodes are processes. It may
/// start threads, and sees the real time.
pub fn outside<R>(run: impl FnOnce() -> R) -> R {
    run_as(0, run)
}

/// Runs code of a node that draws random numbers of which nothing remains, since the adapter puts others in
/// their place. They are real ones, and executions need no threads of their own for them.
#[inline]
pub fn with_any_entropy<R>(run: impl FnOnce() -> R) -> R {
    run_as(ANY_ENTROPY, run)
}

#[inline]
fn run_as<R>(who: u8, run: impl FnOnce() -> R) -> R {
    /// Whose code ran before, and runs again afterwards, after a panic too.
    struct Before(u8);
    impl Drop for Before {
        #[inline]
        fn drop(&mut self) {
            HERE.with(|here| here.who.set(self.0));
        }
    }
    let _before = Before(HERE.with(|here| here.who.replace(who)));
    run()
}

/// Says what time it is in the node whose code runs: so long after the start of the execution. All clocks
/// that it can look at show that until the next call.
pub fn set_time(since_start: Duration) {
    HERE.with(|here| here.time.set(nanoseconds(since_start)));
}

/// Runs code whose waits must not show on the clocks of nodes.
pub fn timeless<R>(run: impl FnOnce() -> R) -> R {
    let before = HERE.with(|here| here.waited.get());
    let result = run();
    HERE.with(|here| here.waited.set(before));
    result
}

/// Whether this thread runs an [`execution`](crate::execution()).
pub fn in_execution() -> bool {
    HERE.with(|here| here.in_execution.get())
}

fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

/// Runs `draw` with the entropy of seed 0, and leaves this thread as it was.
pub(crate) fn without_trace(draw: impl FnOnce()) {
    HERE.with(|here| {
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
impl Here {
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

    /// Whether entropy is fixed for whoever runs. If not, thread-locals may hold some that is real from now
    /// on.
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

    /// What a clock says: the one on the wall, or any other.
    pub(crate) fn clock(&self, on_wall: bool) -> Duration {
        self.wait(Duration::from_nanos(LOOK));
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
