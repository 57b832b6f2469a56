//! Writes down what nodes ask the system for, with the place in the code.

use crate::here::outside;
use backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

/// Calls of one function are written down up to this number: each takes some 20 µs.
const CALLS_MAX: u64 = 10_000;

/// Crates that people call to get something random or the time: the place in the code is where they are called from.
const SOURCES: [&str; 13] = [
    "std",
    "core",
    "alloc",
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

/// What kind of thing a node asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Random bytes. They are fixed.
    Entropy,
    /// The time. It is fixed.
    Clock,
    /// To wait. The call returns at once, and the clocks show a later time.
    Sleep,
    /// The number of the process. It is fixed.
    Process,
    /// A thread or a process. It is refused.
    Thread,
    /// A file, or what is known of one.
    File,
    /// A socket, or the address of a name. It is refused.
    Network,
    /// An environment variable.
    Environment,
    /// The name of the machine, or its processors.
    Machine,
}

impl Kind {
    /// Whether two executions get the same.
    pub fn is_fixed(self) -> bool {
        matches!(self, Self::Entropy | Self::Clock | Self::Sleep | Self::Process)
    }
}

/// What nodes asked for at one place in the code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// The kind.
    pub kind: Kind,
    /// The function as people know it, such as `SystemTime::now`; `HashMap` for the order of one.
    pub call: String,
    /// The code that called it: `crate/src/file.rs:line`, or a function where the program has no line numbers.
    pub place: String,
    /// Who called that code, the nearest first.
    pub callers: Vec<String>,
    /// How often.
    pub count: u64,
    /// Whether there were more calls, since not all were written down.
    pub is_often: bool,
}

/// A function of libc, and the return addresses above it.
type Way = (&'static str, Vec<usize>);

/// The calls that came the same way.
struct Calls {
    kind: Kind,
    call: &'static str,
    count: u64,
    /// The number of the last one among all calls.
    last: u64,
    trace: Backtrace,
}

/// A recording in progress.
#[derive(Default)]
pub(crate) struct Notes {
    counts: BTreeMap<&'static str, u64>,
    ways: BTreeMap<Way, Calls>,
    calls: u64,
}

thread_local! {
    /// Separate from `NOTES`, whose first use allocates: an allocator may itself call what we replace.
    static IS_ON: Cell<bool> = const { Cell::new(false) };
    static NOTES: RefCell<Option<Notes>> = const { RefCell::new(None) };
}

/// Records what nodes ask for in this thread and its executions, until [`recorded`].
pub fn record() {
    swap(Some(Notes::default()));
}

/// Replaces this thread's recording.
pub(crate) fn swap(notes: Option<Notes>) -> Option<Notes> {
    let is_needed = IS_ON.replace(notes.is_some()) || notes.is_some();
    if is_needed { NOTES.replace(notes) } else { None }
}

/// The calls since [`record`], the latest first.
pub fn recorded() -> Vec<Asked> {
    let notes = swap(None).unwrap_or_default();
    let mut ways: Vec<_> = notes.ways.into_iter().collect();
    ways.sort_by_key(|(_, calls)| std::cmp::Reverse(calls.last));
    let mut all: Vec<Asked> = Vec::new();
    for ((function, _), Calls { kind, call, count, mut trace, .. }) in ways {
        trace.resolve();
        let is_often = notes.counts.get(function).is_some_and(|count| *count > CALLS_MAX);
        let asked = Asked { count, is_often, ..told(kind, function, call, &trace) };
        match all.iter_mut().find(|known| (&known.call, &known.place) == (&asked.call, &asked.place)) {
            Some(known) => known.count += count,
            None => all.push(asked),
        }
    }
    all
}

/// Writes down that a node calls a function of libc, which `call` stands for in Rust.
#[inline]
pub(crate) fn note(kind: Kind, function: &'static str, call: &'static str) {
    // With a kernel, clocks follow the schedule and real files are those that the adapter has named: there is nothing to tell.
    if IS_ON.get() && !(matches!(kind, Kind::Clock | Kind::Sleep | Kind::File) && crate::kernel::is_present())
    {
        // Calls made while recording are not the node's.
        outside(|| NOTES.with_borrow_mut(|notes| write_down(notes.as_mut(), kind, function, call)));
    }
}

#[cold]
fn write_down(notes: Option<&mut Notes>, kind: Kind, function: &'static str, call: &'static str) {
    let Some(notes) = notes else { return };
    notes.calls += 1;
    let count = notes.counts.entry(function).or_default();
    *count += 1;
    if *count > CALLS_MAX {
        return;
    }
    let trace = Backtrace::new_unresolved();
    let addresses = trace.frames().iter().map(|frame| frame.ip().addr()).collect();
    let calls =
        notes.ways.entry((function, addresses)).or_insert(Calls { kind, call, count: 0, last: 0, trace });
    calls.count += 1;
    calls.last = notes.calls;
}

/// A function that was running.
#[derive(Debug)]
struct Frame {
    name: String,
    /// Its file and line, where the program has them.
    place: Option<String>,
}

impl Frame {
    /// The crate that it is of, as far as file and name tell.
    fn package(&self) -> &str {
        match &self.place {
            Some(place) => place.split('/').next().unwrap_or_default(),
            None => self.name.trim_start_matches(['<', '&']).split("::").next().unwrap_or_default(),
        }
    }

    fn is_at(&self, file: &str) -> bool {
        self.place.as_ref().is_some_and(|place| place.starts_with(file))
    }

    /// The last part of its name without type parameters. Names of functions that were inlined have no other.
    fn function(&self) -> &str {
        let mut depth = 0;
        let parts = self.name.split(|c| {
            depth += i32::from(c == '<') - i32::from(c == '>');
            depth == 0 && c == ':'
        });
        let last = parts.filter(|part| !part.is_empty() && !part.starts_with(['<', '{'])).last();
        last.and_then(|part| part.split('<').next()).unwrap_or(&self.name)
    }

    fn told(&self) -> String {
        self.place.clone().unwrap_or_else(|| self.name.clone())
    }
}

/// The functions from the one that called libc outwards to the node's own.
fn frames(trace: &Backtrace, function: &str) -> Vec<Frame> {
    let symbols = trace.frames().iter().flat_map(backtrace::BacktraceFrame::symbols);
    let frames: Vec<Frame> = symbols
        .filter_map(|symbol| {
            // Without the hash at its end.
            let name = format!("{:#}", symbol.name()?);
            let file = symbol.filename().map(|file| normalized(&file.to_string_lossy()));
            let place = file.zip(symbol.lineno()).map(|(file, line)| format!("{file}:{line}"));
            Some(Frame { name, place })
        })
        .collect();
    let called =
        frames.iter().rposition(|frame| frame.is_at("interpose/src/libc_calls/") || frame.name == function);
    let frames = frames.into_iter().skip(called.map_or(0, |at| at + 1));
    let is_misrule = |frame: &Frame| {
        frame.is_at("interpose/src/here.rs")
            || ["misrule_interpose::", "misrule_world::"].iter().any(|start| frame.name.contains(start))
    };
    frames.take_while(|frame| !is_misrule(frame)).collect()
}

fn told(kind: Kind, function: &str, call: &str, trace: &Backtrace) -> Asked {
    let frames = frames(trace, function);
    let is_source = |frame: &Frame| SOURCES.contains(&frame.package());
    let sources = frames.iter().take_while(|frame| is_source(frame)).count();
    let is_order =
        |frame: &Frame| frame.is_at("std/src/hash/random.rs") || frame.name.contains("std::hash::random");
    let call = match frames[..sources].last() {
        _ if kind != Kind::Entropy => call.to_owned(),
        _ if frames.iter().any(is_order) => "HashMap".to_owned(),
        Some(frame) => format!("{}::{}", frame.package(), frame.function()),
        None => call.to_owned(),
    };
    let mut callers = frames[sources..].iter().filter(|frame| !is_source(frame)).map(Frame::told);
    let place = callers.next().unwrap_or_else(|| "unknown".to_owned());
    Asked { kind, call, place, callers: callers.collect(), count: 1, is_often: false }
}

/// Who has called this function of libc: the place, and the first one above it that is in another crate.
pub(crate) fn caller(function: &str) -> String {
    const PASSES_ON: [&str; 6] = ["libc", "mio", "socket2", "tokio", "rustix", "misrule_tokio"];
    let frames = outside(|| frames(&Backtrace::new(), function));
    let is_own = |frame: &&Frame| {
        let package = frame.package();
        let is_known = SOURCES.contains(&package) || PASSES_ON.contains(&package);
        frame.place.as_ref().map_or(!is_known && frame.name.contains("::"), |place| {
            place.contains(".rs:") && (!is_known || place.contains("/tests/"))
        })
    };
    let mut own = frames.iter().filter(is_own);
    let Some(first) = own.next() else {
        return "code without debug information".to_owned();
    };
    match own.find(|frame| frame.package() != first.package()) {
        Some(above) if !above.told().contains("misrule") && above.package() != "kernel" => {
            format!("{} (called by {})", first.told(), above.told())
        }
        _ => first.told(),
    }
}

/// The path of a file of code from its crate's folder on, without machine, registry and version: `crate/src/file.rs`.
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
    use super::normalized;

    #[test]
    fn paths_lose_machine_and_version() {
        let path = "/home/x/.cargo/registry/src/index.crates.io-1949/omnipaxos-0.2.4/src/storage/mod.rs";
        assert_eq!(normalized(path), "omnipaxos/src/storage/mod.rs");
        assert_eq!(normalized("adapters/two-phase-commit/src/lib.rs"), "two-phase-commit/src/lib.rs");
        assert_eq!(normalized("src/lib.rs"), "src/lib.rs");
    }
}
