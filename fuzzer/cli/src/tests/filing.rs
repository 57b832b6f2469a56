//! Two bugs with the same faults and steps, which `keep` must tell apart.

use super::Sandbox;
use misrule_models::fields;
use misrule_world::{
    Argument, BootError, Context, DiskFile, Input, Operation, System, Target, Vocabulary, system,
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Flaw {
    /// It repeats a sync that has failed, which only loses data if the disk has dropped that.
    Retries,
    /// It ignores the error of a sync.
    Ignores,
    /// Like the last, and it panics when it finds that it has lost an entry.
    Panics,
    /// Like the last, in another place.
    PanicsElsewhere,
}

/// One node that appends to a log, and counts in another file what it has acknowledged.
struct Log(Vocabulary, Flaw);

#[derive(Clone, Default)]
struct Node {
    has_lost: bool,
}
fields!(Node { has_lost });

impl System for Log {
    type Node = Node;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Node, BootError> {
        let disk = cx.disk();
        let length = |name| disk.open_or_create(name).and_then(DiskFile::len).unwrap_or(0);
        let [log, acknowledged] = ["log", "acknowledged"].map(length);
        disk.sync_dir().map_err(|error| BootError(error.to_string()))?;
        let has_lost = log < acknowledged;
        assert!(!has_lost || self.1 != Flaw::Panics, "an entry is missing");
        assert!(!has_lost || self.1 != Flaw::PanicsElsewhere, "the count is too high");
        Ok(Node { has_lost })
    }

    fn handle(&self, _: &mut Node, _: Input<()>, cx: &mut Context<()>) {
        for name in ["log", "acknowledged"] {
            let Ok(file) = cx.disk().open_or_create(name) else { return };
            let is_written = file.append(b"x").is_ok();
            if !is_written
                || (file.sync_all().is_err() && self.1 == Flaw::Retries && file.sync_all().is_err())
            {
                return;
            }
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

fn log(flaw: Flaw) -> [Target; 1] {
    let operations = vec![Operation::new("append", Argument::None)];
    let names = Vocabulary { nodes: 1, kinds: vec!["None"], operations, ..Vocabulary::default() };
    let log = system("log", move |_| Log(names.clone(), flaw));
    [log.invariant("nothing-lost", |nodes| nodes.iter().all(|node| !node.has_lost)).target().steps_max(20)]
}

const FUZZ: &str = "fuzz --strategy random --liveness never --executions 2000 --stop-after 0";

fn with_kept(flaw: Flaw, contract: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let found = sandbox.run_with(&log(flaw), &format!("{FUZZ} --contract {contract} --seed 1"));
    let kept = sandbox.run_with(&log(flaw), &format!("keep {}", found.last("run")));
    assert_eq!((found.code, kept.code), (1, 0), "{found:?} {kept:?}");
    sandbox
}

#[test]
fn a_bug_of_a_harsh_disk_does_not_excuse_one_of_a_mild_disk() {
    let gate = format!("{FUZZ} --contract fsyncgate --allow-known --seed 2");
    for open in [Flaw::Retries, Flaw::Ignores] {
        with_kept(open, "fsyncgate").run_with(&log(open), &gate).expect(0);
    }
    let changed = with_kept(Flaw::Retries, "fsyncgate").run_with(&log(Flaw::Ignores), &gate);
    changed.expect_out(1, "sync-fail=drops`");
}

#[test]
fn two_panics_with_the_same_needs_are_two_bugs() {
    let sandbox = with_kept(Flaw::Panics, "fsync-keeps");
    let code = log(Flaw::PanicsElsewhere);
    let found = sandbox.run_with(&code, &format!("{FUZZ} --contract fsync-keeps --seed 1"));
    let kept = sandbox.run_with(&code, &format!("keep {}", found.last("run")));
    let bugs = sandbox.files("corpus/log").into_keys().filter(|name| name.contains(".bug."));
    assert_eq!(bugs.count(), 2, "{kept:?}");
}

#[test]
fn a_repair_never_takes_another_panic_in_the_same_file_and_step_for_the_recorded_one() {
    let sandbox = with_kept(Flaw::Panics, "fsync-keeps");
    let is_refused = || {
        let ran = sandbox.run_with(&log(Flaw::PanicsElsewhere), "regress --repair --update");
        ran.code == 1 && ran.out.contains("the count is too high") && !ran.out.contains("repaired")
    };
    assert!(is_refused());
    // With the user's own comment, only the bug's rule has the message.
    for (name, text) in sandbox.files("corpus/log") {
        sandbox.write(&format!("corpus/log/{name}"), &text.replace("# panicked at", "# why"));
    }
    assert!(is_refused());
}

#[test]
fn a_run_with_one_failure_can_be_kept_under_a_name() {
    let sandbox = Sandbox::new();
    sandbox.found();
    sandbox.run("keep found --name counts").expect_out(0, "file=corpus/toy/counts.schedule");
}
