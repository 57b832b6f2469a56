//! Records the calls that nodes make to the system, with their source locations.

mod frame;
#[cfg(not(feature = "places"))]
mod no_stack;
#[cfg(feature = "places")]
mod stack;

use crate::context::outside;
use frame::Frame;
#[cfg(not(feature = "places"))]
use no_stack::{Stack, UNKNOWN_CALLER, UNKNOWN_PLACE};
#[cfg(feature = "places")]
use stack::{Stack, UNKNOWN_CALLER, UNKNOWN_PLACE};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

/// At most this many calls of one function are recorded, since each takes about 20 µs.
const CALLS_MAX: u64 = 10_000;

/// Crates that provide randomness or the time. The reported location is that of their caller.
const SOURCES: [&str; 10] = [
    "getrandom",
    "rand",
    "rand_core",
    "rand_chacha",
    "fastrand",
    "uuid",
    "ahash",
    "foldhash",
    "hashbrown",
    "chrono",
];

/// Crates whose functions, such as `LocalKey::with`, only pass a call on. They name neither a call nor its
/// location.
const PLUMBING: [&str; 6] = ["std", "core", "alloc", "once_cell", "lazy_static", "__rust_try"];

/// What kind of thing a node asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Random bytes. They are fixed.
    Entropy,
    /// The time. It is fixed.
    Clock,
    /// To wait. The call returns at once, and the clocks show a later time.
    Sleep,
    /// The process ID. It is fixed.
    Process,
    /// A thread or a process. It is refused.
    Thread,
    /// A file, or its metadata.
    File,
    /// A socket, or the address of a name. It is refused.
    Network,
    /// An environment variable.
    Environment,
    /// The name of the machine, or its processors.
    Machine,
}

impl Kind {
    /// Whether the result is the same in every execution of a schedule.
    pub fn is_fixed(self) -> bool {
        matches!(self, Self::Entropy | Self::Clock | Self::Sleep | Self::Process)
    }
}

/// The calls of one function that nodes made from one source location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedCall {
    /// The kind.
    pub kind: Kind,
    /// The function's familiar name, such as `SystemTime::now`; `HashMap` if the call seeded a hash map.
    pub call: String,
    /// The code that called it: `crate/src/file.rs:line`, or a function where the program has no line
    /// numbers. It is unknown without the feature `places`.
    pub place: String,
    /// The callers of that code, innermost first.
    pub callers: Vec<String>,
    /// The number of recorded calls.
    pub count: u64,
    /// Whether recording hit its limit, so that there may have been more calls.
    pub is_truncated: bool,
}

/// A function of libc, and the return addresses above it.
type CallStack = (&'static str, Vec<usize>);

/// The calls that had the same stack.
struct Calls {
    kind: Kind,
    call: &'static str,
    count: u64,
    /// The position of the latest of these calls among all calls.
    last: u64,
    stack: Stack,
}

/// A recording in progress.
#[derive(Default)]
pub(crate) struct Recording {
    counts: BTreeMap<&'static str, u64>,
    by_stack: BTreeMap<CallStack, Calls>,
    calls: u64,
}

thread_local! {
    /// Separate from `RECORDING`, whose first use allocates: an allocator may itself call a replaced
    /// function.
    static IS_ON: Cell<bool> = const { Cell::new(false) };
    static RECORDING: RefCell<Option<Recording>> = const { RefCell::new(None) };
}

/// Records what nodes ask for in this thread and its executions, until [`recorded`].
pub fn record() {
    swap(Some(Recording::default()));
}

/// Replaces this thread's recording.
pub(crate) fn swap(recording: Option<Recording>) -> Option<Recording> {
    let is_needed = IS_ON.replace(recording.is_some()) || recording.is_some();
    if is_needed { RECORDING.replace(recording) } else { None }
}

/// The calls since [`record`], the latest first.
pub fn recorded() -> Vec<RecordedCall> {
    let recording = swap(None).unwrap_or_default();
    let mut by_stack: Vec<_> = recording.by_stack.into_iter().collect();
    by_stack.sort_by_key(|(_, calls)| std::cmp::Reverse(calls.last));
    let mut all: Vec<RecordedCall> = Vec::new();
    for ((function, _), Calls { kind, call, count, stack, .. }) in by_stack {
        let is_truncated = recording.counts.get(function).is_some_and(|count| *count > CALLS_MAX);
        let found = RecordedCall { count, is_truncated, ..describe(kind, call, &frames(stack, function)) };
        match all.iter_mut().find(|known| (&known.call, &known.place) == (&found.call, &found.place)) {
            Some(known) => known.count += count,
            None => all.push(found),
        }
    }
    all
}

/// Whether this thread records.
#[inline]
pub(crate) fn is_on() -> bool {
    IS_ON.get()
}

/// Adds a call to this thread's recording.
#[cold]
pub(crate) fn add(kind: Kind, function: &'static str, call: &'static str) {
    // Calls made while recording are not the node's.
    outside(|| RECORDING.with_borrow_mut(|recording| count_call(recording.as_mut(), kind, function, call)));
}

fn count_call(recording: Option<&mut Recording>, kind: Kind, function: &'static str, call: &'static str) {
    let Some(recording) = recording else { return };
    recording.calls += 1;
    let count = recording.counts.entry(function).or_default();
    *count += 1;
    if *count > CALLS_MAX {
        return;
    }
    let stack = Stack::capture();
    let key = (function, stack.addresses());
    let calls = recording.by_stack.entry(key).or_insert(Calls { kind, call, count: 0, last: 0, stack });
    calls.count += 1;
    calls.last = recording.calls;
}

/// The functions from the one that called libc outwards to the node's own.
fn frames(stack: Stack, function: &str) -> Vec<Frame> {
    let mut frames = stack.frames();
    // A node's thread begins in `pthread_create`'s file, which must not be taken for the call.
    let start = frames.iter().position(|frame| frame.name.contains("__rust_begin_short_backtrace"));
    frames.truncate(start.unwrap_or(usize::MAX));
    let called =
        frames.iter().rposition(|frame| frame.is_at("interpose/src/libc_calls/") || frame.name == function);
    let frames = frames.into_iter().skip(called.map_or(0, |at| at + 1));
    let is_misrule = |frame: &Frame| {
        frame.is_at("interpose/src/here.rs")
            || ["misrule_interpose::", "misrule_world::"].iter().any(|start| frame.name.contains(start))
    };
    frames.take_while(|frame| !is_misrule(frame)).collect()
}

fn describe(kind: Kind, call: &str, frames: &[Frame]) -> RecordedCall {
    let is_source = |frame: &Frame| is_library(frame.package());
    let sources = frames.iter().take_while(|frame| is_source(frame)).count();
    let generator = if kind == Kind::Entropy { generator(&frames[..sources]) } else { None };
    let call = generator.unwrap_or_else(|| call.to_owned());
    let mut callers = frames[sources..].iter().filter(|frame| !is_source(frame)).map(Frame::describe);
    let place = callers.next().unwrap_or_else(|| UNKNOWN_PLACE.to_owned());
    RecordedCall { kind, call, place, callers: callers.collect(), count: 1, is_truncated: false }
}

fn is_library(package: &str) -> bool {
    SOURCES.contains(&package) || PLUMBING.contains(&package)
}

/// The name by which a user knows the code that asked for entropy, if one of these frames shows it.
fn generator(frames: &[Frame]) -> Option<String> {
    // An optimized build inlines `RandomState::new`, but the standard library has no other use for entropy.
    let seeds_map = |frame: &Frame| {
        ["std/src/hash/random", "std/src/sys/random"].iter().any(|file| frame.is_at(file))
            || ["std::hash::random", "std::sys::random"].iter().any(|path| frame.name.contains(path))
    };
    if frames.iter().any(seeds_map) {
        return Some("HashMap".to_owned());
    }
    let outermost = frames.iter().rfind(|frame| SOURCES.contains(&frame.package()))?;
    Some(format!("{}::{}", outermost.package(), outermost.function()))
}

/// Describes the caller of a libc function: its location, and the nearest outer frame in another crate.
pub(crate) fn caller(function: &str) -> String {
    const WRAPPERS: [&str; 6] = ["libc", "mio", "socket2", "tokio", "rustix", "misrule_tokio"];
    let frames = outside(|| frames(Stack::capture(), function));
    let is_own = |frame: &&Frame| {
        let package = frame.package();
        let is_known = is_library(package) || WRAPPERS.contains(&package);
        frame.place.as_ref().map_or(!is_known && frame.name.contains("::"), |place| {
            place.contains(".rs:") && (!is_known || place.contains("/tests/"))
        })
    };
    let mut own = frames.iter().filter(is_own);
    let Some(first) = own.next() else {
        return UNKNOWN_CALLER.to_owned();
    };
    match own.find(|frame| frame.package() != first.package()) {
        Some(above) if !above.describe().contains("misrule") && above.package() != "kernel" => {
            format!("{} (called by {})", first.describe(), above.describe())
        }
        _ => first.describe(),
    }
}

/// The path of a file of code from its crate's folder on, without machine, registry and version:
/// `crate/src/file.rs`.
pub fn normalized(file: &str) -> String {
    let file = file.replace('\\', "/");
    let parts: Vec<&str> = file.split('/').collect();
    let Some(src) = parts.iter().rposition(|part| matches!(*part, "src" | "tests" | "examples" | "benches"))
    else {
        return parts.last().copied().unwrap_or_default().to_owned();
    };
    if src == 0 {
        return file;
    }
    let name = match parts[src - 1].rsplit_once('-') {
        Some((name, version)) if version.starts_with(|c: char| c.is_ascii_digit()) => name,
        _ => parts[src - 1],
    };
    format!("{name}/{}", parts[src..].join("/"))
}

#[cfg(test)]
mod tests {
    use super::{Frame, Kind, describe, normalized};

    #[test]
    fn plumbing_names_neither_a_call_nor_its_place() {
        let outer = [
            "std::thread::local::LocalKey<T>::with",
            "once_cell::imp::initialize_or_wait",
            "<&mut I as core::iter::traits::iterator::Iterator>::next",
            "<gossip::Peer as core::default::Default>::default",
        ];
        for (inner, call) in [
            ("std::sys::random::linux::hashmap_random_keys", "HashMap"),
            ("<R as rand::rng::Rng>::random", "rand::random"),
            ("core::ops::function::FnOnce::call_once", "getrandom"),
        ] {
            let frame = |name: &str| Frame { name: name.to_owned(), place: None };
            let frames: Vec<Frame> = [inner].into_iter().chain(outer).map(frame).collect();
            let found = describe(Kind::Entropy, "getrandom", &frames);
            assert_eq!((&*found.call, &*found.place), (call, outer[3]));
        }
    }

    #[test]
    fn paths_lose_machine_and_version() {
        let path = "/home/x/.cargo/registry/src/index.crates.io-1949/omnipaxos-0.2.4/src/storage/mod.rs";
        assert_eq!(normalized(path), "omnipaxos/src/storage/mod.rs");
        assert_eq!(normalized("adapters/two-phase-commit/src/lib.rs"), "two-phase-commit/src/lib.rs");
        assert_eq!(normalized("src/lib.rs"), "src/lib.rs");
    }
}
