//! A storage engine with a journal and a thread, against a `BTreeMap`.

use crate::views::first_failure;
use misrule_test::Campaign;
use misrule_tokio::{Engine, EngineError, Node, Service};
use misrule_world::Below;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;

#[derive(Debug, serde::Deserialize)]
enum Operation {
    Put(Below<3>, u8),
    Get(Below<3>),
    Sync,
}

type Map = BTreeMap<u8, u8>;

struct Journal {
    file: File,
    len: u64,
    map: Map,
    bug: String,
    has_failed: bool,
}

impl Engine for Journal {
    type Operation = Operation;
    type Answer = Option<u8>;
    type Reference = Map;

    fn open(node: &Node) -> Result<Self, EngineError> {
        let bug = node.setting("bug").to_owned();
        let file = File::options().write(true).create(true).truncate(false).open("journal")?;
        if bug != "no-directory-sync" {
            File::open("/")?.sync_all()?;
        }
        let bytes = fs::read(if bug == "wrong-name" { "jornal" } else { "journal" })?;
        let records = bytes.as_chunks().0;
        let map = records.iter().map(|[key, value]| (*key, *value)).collect();
        Ok(Self { file, len: 2 * records.len() as u64, map, bug, has_failed: false })
    }

    fn run(&mut self, operation: &Operation) -> Result<Option<u8>, EngineError> {
        match *operation {
            Operation::Get(Below(2)) if self.bug == "refuses" => return Err("no such key".into()),
            Operation::Get(Below(2)) if self.bug == "deadlocks" => std::thread::park(),
            Operation::Get(key) => return Ok(self.map.get(&(key.0 as u8)).copied()),
            _ if self.has_failed => return Err("the journal is closed".into()),
            Operation::Put(key, value) => {
                let written = self.file.write_all_at(&[key.0 as u8, value], self.len);
                if self.bug != "ignores-errors" {
                    written.inspect_err(|_| self.has_failed = true)?;
                }
                self.len += 2;
                let known = self.map.entry(key.0 as u8).or_insert(value);
                *known = if self.bug == "keeps-first" { *known } else { value };
            }
            Operation::Sync => {
                let synced = std::thread::scope(|scope| scope.spawn(|| self.file.sync_all()).join());
                synced.unwrap().inspect_err(|_| self.has_failed = true)?;
            }
        }
        Ok(None)
    }

    fn expect(map: &mut Map, operation: &Operation) -> Option<u8> {
        match *operation {
            Operation::Put(key, value) => map.insert(key.0 as u8, value).and(None),
            Operation::Get(key) => map.get(&(key.0 as u8)).copied(),
            Operation::Sync => None,
        }
    }

    fn syncs(operation: &Operation) -> bool {
        matches!(operation, Operation::Sync)
    }

    fn contents(&mut self) -> Result<Map, EngineError> {
        Ok(self.map.clone())
    }
}

/// Each bug, with the property that it breaks.
const BUGS: [(&str, &str); 6] = [
    ("no-directory-sync", "recovers-synced-state"),
    ("ignores-errors", "recovers-synced-state"),
    ("keeps-first", "answers-match"),
    ("refuses", "operations-succeed"),
    ("deadlocks", "operations-end"),
    ("wrong-name", "service-runs"),
];

fn campaign() -> Campaign {
    let target = Service::engine::<Journal>("journal").target().bugs(&BUGS).steps_max(60);
    Campaign::new(target.contract("tcp,media=write-error"))
        .faults("disk=400,crash=200")
        .seed(1)
        .executions(400)
}

#[test]
fn a_sound_engine_passes_with_crashes_and_disk_errors() {
    let result = campaign().run();
    result.assert_ok();
    // The engine starts threads, and this build is not instrumented.
    assert!(result.warnings().iter().any(|it| it.contains("not instrumented")), "{:?}", result.warnings());
}

#[test]
fn each_bug_of_an_engine_breaks_its_property() {
    for (bug, property) in BUGS {
        assert_eq!(first_failure(campaign().set("bug", bug)), property, "{bug}");
    }
}

#[test]
fn contents_that_never_were_have_another_fingerprint_than_a_lost_sync() {
    let result = campaign().set("bug", "ignores-errors").minimize(false).stop_after(0).run();
    let says = |text| result.failures().iter().any(|failure| failure.message.contains(text));
    assert!(says("starts with earlier contents") && says("starts with contents that it never had"));
}

#[test]
fn an_engine_has_a_view_that_may_wait_for_its_threads() {
    let target = |most| {
        let count =
            |journal: &mut Journal| std::thread::scope(|it| it.spawn(|| journal.map.len()).join().unwrap());
        let viewed = Service::engine::<Journal>("journal").view_engine(count).cover("keys", |keys| **keys);
        viewed.invariant("few-keys", move |all| *all[0] <= most).target().bugs(&BUGS).steps_max(60)
    };
    Campaign::new(target(3)).seed(1).executions(30).run().assert_ok();
    assert_eq!(first_failure(Campaign::new(target(2)).seed(1).executions(30)), "few-keys");
}

/// Its thread panics if it cannot read a file back, and then never tells the caller.
struct Flusher;

impl Engine for Flusher {
    type Operation = Operation;
    type Answer = ();
    type Reference = ();

    fn open(_: &Node) -> Result<Self, EngineError> {
        Ok(Self)
    }

    fn run(&mut self, _: &Operation) -> Result<(), EngineError> {
        let (done, is_done) = std::sync::mpsc::channel();
        let own = done.clone();
        std::thread::spawn(move || {
            fs::write("table", "x").and_then(|()| fs::read("table")).unwrap();
            own.send(())
        });
        Ok(is_done.recv()?)
    }

    fn expect((): &mut (), _: &Operation) {}

    fn syncs(_: &Operation) -> bool {
        false
    }

    fn contents(&mut self) -> Result<(), EngineError> {
        Ok(())
    }
}

#[test]
fn an_operation_that_waits_for_a_thread_ends_with_a_crash_point() {
    let target = Service::engine::<Flusher>("flusher").target().steps_max(30);
    Campaign::new(target).faults("crash=400").seed(1).executions(40).run().assert_ok();
}
