//! A target that is random by itself: a node that counts up by what it gets from one source.
//! `tests/it/random.rs` says what `misrule check` has to say of each.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "what a target may do is what this is about"
)]

use misrule::{
    BootError, Checker, Context, Fields, Input, Report, Seen, Setting, System, Target, Vocabulary, target,
};
use std::collections::HashMap;
use std::fmt::{Debug, Display};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};
use std::{cell, env, fs, net, process, thread};

/// A source and its name.
type Source = (&'static str, fn() -> u64);

/// A number for anything.
fn hash(value: impl Debug) -> u64 {
    let mut hasher = DefaultHasher::new();
    format!("{value:?}").hash(&mut hasher);
    hasher.finish()
}

static COUNTER: AtomicU64 = AtomicU64::new(0);

thread_local! {
    static LOCAL_COUNTER: cell::Cell<u64> = const { cell::Cell::new(0) };
}

const SOURCES: [Source; 21] = [
    ("hash-map", || hash((0..9).map(|key| (key, key)).collect::<HashMap<u8, u8>>())),
    ("rand-0.8", || rand::random::<u32>().into()),
    ("rand-0.9", || rand_0_9::random::<u32>().into()),
    ("uuid", || hash(uuid::Uuid::new_v4())),
    ("fastrand", || fastrand::u64(..)),
    ("ahash", || ahash::RandomState::new().hash_one(7)),
    ("instant", || hash(Instant::now())),
    ("system-time", || hash(SystemTime::now())),
    ("sleep", || {
        let start = Instant::now();
        thread::sleep(Duration::from_hours(1));
        start.elapsed().as_secs()
    }),
    ("process-id", || process::id().into()),
    ("thread", || thread::spawn(|| 7).join().unwrap_or_default()),
    ("process", || hash(process::Command::new("true").status().map_err(|error| error.kind()))),
    ("file", || hash(fs::read("/proc/sys/kernel/random/uuid").ok())),
    ("file-time", || hash(fs::metadata("/proc/self/stat").and_then(|file| file.modified()).ok())),
    ("socket", || hash(net::UdpSocket::bind("127.0.0.1:0").and_then(|socket| socket.local_addr()).ok())),
    ("name", || hash(net::ToSocketAddrs::to_socket_addrs("localhost:7").is_ok())),
    ("environment", || hash(env::var("MISRULE_TEST"))),
    ("processors", || hash(thread::available_parallelism().ok())),
    ("static-counter", || COUNTER.fetch_add(1, Ordering::Relaxed)),
    ("local-counter", || LOCAL_COUNTER.replace(LOCAL_COUNTER.get() + 1)),
    ("address", || std::ptr::from_ref(&COUNTER).addr() as u64),
];

struct Random {
    vocabulary: Vocabulary,
    source: fn() -> u64,
}

#[derive(Clone, Default)]
struct View(u64);

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("got", &self.0);
    }
}

impl System for Random {
    type Node = u64;
    type Message = ();
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<u64, BootError> {
        cx.set_timer(0);
        Ok(0)
    }

    fn handle(&self, node: &mut u64, _: Input<()>, cx: &mut Context<()>) {
        *node = (self.source)();
        cx.set_timer(0);
    }

    fn view(&self, node: &u64, out: &mut View) {
        out.0 = *node;
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

struct Nothing;

impl Checker<Random> for Nothing {
    fn reset(&mut self, _: &Seen<'_, Random>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Random>, _: &mut Report) {}
}

fn random() -> Target {
    target("random", |setup| {
        let vocabulary =
            Vocabulary { nodes: 2, kinds: vec!["Nothing"], timers: vec!["ask"], ..Vocabulary::default() };
        let named = setup.settings.word("source");
        let source =
            SOURCES.iter().find(|(name, _)| *name == named).map_or(SOURCES[0].1, |(_, source)| *source);
        Ok((Random { vocabulary, source }, Nothing))
    })
    .version("0.1.0")
    .description("two nodes that are random by themselves")
    .setting(Setting::words(
        "source",
        SOURCES.map(|(name, _)| name).to_vec(),
        "hash-map",
        "what nodes ask",
    ))
}

fn main() -> ExitCode {
    misrule::main(vec![random()])
}
