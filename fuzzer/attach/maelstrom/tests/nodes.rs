//! Real processes, step by step.

#![cfg(all(target_os = "linux", not(misrule_portable)))]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_world::{Choice, Effect, Keep, Report, Run, Violation, Watch};

/// A run of a workload with two nodes, started.
fn run(workload: &str, node: &str, contract: &str) -> (Box<dyn Run>, Report) {
    let folder = env!("CARGO_MANIFEST_DIR");
    let node = format!("python3 {folder}/{node}");
    let target = misrule_maelstrom::targets().into_iter().find(|target| target.name == workload).unwrap();
    let setup = target.setup(&[("node", &node), ("nodes", "2")], contract, &[]).unwrap();
    let mut run = target.open(&setup).unwrap();
    let mut report = Report::default();
    run.reset(1, Watch { trace: true, ..Watch::default() }, &mut report);
    assert_eq!(report.violation, None);
    (run, report)
}

fn step(run: &mut dyn Run, choice: Choice, report: &mut Report) -> Option<Violation> {
    run.step(choice, report);
    assert_eq!(report.effect, Effect::Applied, "{choice:?}");
    report.violation.take()
}

fn ask(client: u8, operation: u8, argument: u32) -> Choice {
    Choice::Request { node: 0, operation, argument, client }
}

#[test]
fn a_message_arrives_when_a_choice_says_so() {
    let (mut run, mut report) = run("broadcast", "../../../adapters/process/broadcast.py", "");
    assert_eq!(step(&mut *run, ask(0, 0, 7), &mut report), None);
    let [gossip] = report.sent[..] else { panic!("{:?}", report.sent) };
    let name = |run: &dyn Run, kind| run.about().vocabulary.kind_name(kind);
    assert_eq!((gossip.from, gossip.to, name(&*run, gossip.kind)), (0, 1, Some("gossip")));
    let read = Choice::Request { node: 1, operation: 1, argument: 0, client: 1 };
    for (before, shown) in [(None, "[]"), (Some(Choice::Deliver(gossip)), "[7]")] {
        assert_eq!(before.and_then(|choice| step(&mut *run, choice, &mut report)), None);
        assert_eq!(step(&mut *run, read, &mut report), None);
        let told = report.trace.as_ref().unwrap();
        let replied = told.changes.iter().find(|change| change.field == "replied").unwrap();
        assert_eq!(replied.after, format!("read_ok messages={shown}"));
    }
}

#[test]
#[ignore = "slow"]
fn what_a_node_does_wrong_is_told_with_its_words() {
    for (misdeed, property, words) in [
        ("dies", "node-runs", "exit code 1; the last line of its log: KeyError: 'x'"),
        ("logs", "node-speaks-the-protocol", "not JSON (logs belong on standard error): got an echo"),
        ("lies", "node-speaks-the-protocol", "whose `src` is not n1"),
        ("is-silent", "requests-are-answered", r#"c1 gets no reply to "echo" from n1"#),
    ] {
        let (mut run, mut report) = run("echo", &format!("tests/misbehaves.py {misdeed}"), "");
        let violation = step(&mut *run, ask(0, 0, 1), &mut report).unwrap();
        assert_eq!((violation.checker, violation.property.as_str()), ("node", property));
        assert!(violation.message.contains(words), "{}", violation.message);
    }
}

#[test]
fn files_survive_a_crash_and_no_execution() {
    let (mut run, mut report) = run("echo", "tests/misbehaves.py remembers", "down=1");
    let size = |run: &mut dyn Run, report: &mut Report, client| {
        step(run, ask(client, 0, 1), report).unwrap().message.rsplit(' ').next().unwrap().to_owned()
    };
    assert_eq!(size(&mut *run, &mut report, 0), "1");
    assert_eq!(step(&mut *run, Choice::Crash { node: 0, keep: Keep::ALL }, &mut report), None);
    assert_eq!(step(&mut *run, Choice::Restart { node: 0 }, &mut report), None);
    assert_eq!(size(&mut *run, &mut report, 1), "2");
    run.reset(1, Watch::default(), &mut report);
    assert_eq!(size(&mut *run, &mut report, 0), "1");
}

#[test]
#[ignore = "slow"]
fn runs_in_parallel_threads_keep_their_own_processes_and_files() {
    std::thread::scope(|threads| {
        for resets in 1..=3 {
            threads.spawn(move || {
                let (mut run, mut report) = run("echo", "tests/misbehaves.py remembers", "");
                // The first thread drops its run, and kills its processes, while the others still use theirs.
                for _ in 0..resets {
                    let violation = step(&mut *run, ask(0, 0, 1), &mut report).unwrap();
                    assert!(violation.message.ends_with(" 1"), "{}", violation.message);
                    run.reset(1, Watch::default(), &mut report);
                    assert_eq!(report.violation, None);
                }
            });
        }
    });
}

#[test]
#[ignore = "slow"]
fn lines_on_standard_error_declare_and_reach_goals_and_break_invariants() {
    let (mut run, mut report) = self::run("echo", "tests/goals.py", "");
    assert_eq!(run.about().tally.sometimes, [("second echo", 0), ("impossible", 0)]);
    for client in 0..2 {
        assert_eq!(step(&mut *run, ask(client, 0, 1), &mut report), None);
    }
    assert_eq!(run.about().tally.sometimes, [("second echo", 1), ("impossible", 0)]);
    let violation = step(&mut *run, ask(2, 0, 1), &mut report).unwrap();
    assert_eq!((&*violation.property, &*violation.message), ("few-echoes", "`few-echoes` is false at n1"));

    let (mut run, mut report) = self::run("echo", "tests/goals.py misspells", "");
    let violation = step(&mut *run, ask(0, 0, 1), &mut report).unwrap();
    assert!(violation.message.ends_with("`true` or `false`: misrule: sometimes echo"), "{violation:?}");
}
