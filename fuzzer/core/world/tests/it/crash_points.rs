//! Crashes, crash points and disk outcomes in a world, seen from outside.

use crate::toy::{Stepper, Toy, names, request};
use misrule_world::{
    BootError, Choice, ChoiceKind, Context, DiskOutcome, Input, Keep, Report, Rng, TraceHash,
};

/// Positions of the operations.
const PUT: u8 = 0;
const INSIST: u8 = 1;
const GROW: u8 = 2;

/// Counts its starts in a file.
fn boot(cx: &mut Context<&'static str>) -> Result<(u64, u64), BootError> {
    let starts = cx.disk().open_or_create("starts")?;
    starts.append(b"s")?;
    starts.sync_all()?;
    cx.disk().sync_dir()?;
    Ok((starts.len()?, 0))
}

/// A put makes a node append to its file, tell the other, sync, and tell the other again.
fn handle((_, puts): &mut (u64, u64), input: Input<&'static str>, cx: &mut Context<&'static str>) {
    let Input::Request { operation, .. } = input else { return };
    let disk = cx.disk();
    let peer = 1 - cx.me();
    match operation {
        PUT => {
            *puts += 1;
            let file = disk.open_or_create("puts").expect("a dead process may say anything");
            file.append(b"first").expect("a dead process may say anything");
            cx.send(peer, "written");
            if file.sync_all().is_ok() {
                cx.send(peer, "synced");
            }
            cx.send(peer, "returned");
        }
        INSIST => while disk.append(b"x").is_err() {},
        _ => {
            let file = disk.open_or_create("large").expect("the file is there");
            while file.append(&vec![0; 1 << 20]).is_ok() {}
        }
    }
}

fn teller(contract: &str) -> Stepper {
    let names = names(2, &["Told"], &[], &["put", "insist", "grow"]);
    Stepper::new(Toy::new(names, handle).booting(boot), (), contract)
}

impl Stepper {
    fn put(&mut self) -> Vec<String> {
        self.apply(request(0, PUT, 0))
    }

    fn is_up(&self) -> bool {
        self.run.enabled().is_up(0)
    }
}

fn crash_at(at: u16, keep: Keep) -> Choice {
    Choice::CrashAt { node: 0, at, keep }
}

const RESTART: Choice = Choice::Restart { node: 0 };

fn sent(lines: &[String]) -> Vec<&str> {
    lines.iter().filter_map(|line| line.strip_prefix("sent 1->2 ")).collect()
}

#[test]
fn what_was_done_before_the_point_stands() {
    // A put creates its file, writes and syncs.
    // The first message is sent behind the write, where the second point lies.
    let told: [&[&str]; 5] =
        [&[], &[], &[], &["\"written\""], &["\"written\"", "\"synced\"", "\"returned\""]];
    for (at, expected) in (0..).zip(told) {
        let mut fixture = teller("posix-min");
        fixture.apply(crash_at(at, Keep::NONE));
        let lines = fixture.put();
        assert_eq!(sent(&lines), expected, "{at}: {lines:?}");
        assert_eq!(fixture.is_up(), at == 4);
        assert_eq!(fixture.report.violation, None, "what a dead node says is nothing");
        assert_eq!(fixture.run.enabled().deliverable.iter().sum::<u16>() as usize, expected.len());
        let applied = u64::from(at < 4);
        assert_eq!(fixture.count(ChoiceKind::Crash), (1, applied));
    }
}

#[test]
fn the_crash_tells_what_it_kept() {
    let mut fixture = teller("posix-min");
    fixture.apply(crash_at(2, "[1]".parse().expect("a set")));
    let lines = fixture.put();
    assert_eq!(
        lines,
        [
            "disk create puts",
            "disk write puts 0+5",
            "disk kept 1 of 2 units not synced",
            "disk lost 0 create puts",
            "disk kept 1 write puts 0+5",
        ]
    );
}

#[test]
fn starts_crash_too() {
    let mut fixture = teller("posix-min");
    fixture.apply(Choice::Crash { node: 0, keep: Keep::NONE });
    for at in 0..3 {
        fixture.apply(crash_at(at, Keep::NONE));
        fixture.apply(RESTART);
        assert!(!fixture.is_up() && fixture.report.violation.is_none(), "{at}");
    }
    fixture.apply(RESTART);
    assert!(fixture.is_up());
    // Only the start that died behind its sync counts.
    fixture.apply(Choice::Crash { node: 0, keep: Keep::NONE });
    fixture.apply(RESTART);
    let changes = fixture.report.trace.take().map_or_default(|step| step.changes);
    assert!(
        changes.iter().any(|change| change.before == "(3, 0)" && change.after == "(4, 0)"),
        "{changes:?}"
    );
    assert_eq!(fixture.count(ChoiceKind::Crash), (5, 5));
}

#[test]
fn a_node_that_does_not_notice_is_unwound() {
    let mut fixture = teller("posix-min");
    fixture.apply(crash_at(0, Keep::NONE));
    fixture.apply(request(0, INSIST, 0));
    assert!(!fixture.is_up() && fixture.report.violation.is_none());
}

#[test]
fn writing_without_bound_is_a_failure() {
    let mut fixture = teller("immediate");
    fixture.apply(request(0, GROW, 0));
    let violation = fixture.report.violation.take().expect("a violation");
    assert_eq!((violation.checker, violation.property.as_str()), ("step-budget", "disk-bytes-per-node"));
}

#[test]
fn outcomes_are_counted_when_they_are_met() {
    let mut fixture = teller("fsync-keeps,media=write-error");
    let outcome = |outcome, at| Choice::Disk { node: 0, outcome, at };
    fixture.apply(outcome(DiskOutcome::SyncFails, 1));
    let lines = fixture.put();
    assert!(lines.contains(&"disk fault sync-fails".to_owned()), "{lines:?}");
    assert_eq!(sent(&lines), ["\"written\"", "\"returned\""]);
    assert_eq!(fixture.count(ChoiceKind::Disk), (1, 1));
    fixture.apply(outcome(DiskOutcome::WriteError, 9));
    assert_eq!(sent(&fixture.put()).len(), 3, "what is not met is forgotten");
    fixture.put();
    assert_eq!(fixture.count(ChoiceKind::Disk), (2, 1));
    assert_eq!(fixture.run.enabled().media_faults, 0);
    fixture.apply(outcome(DiskOutcome::WriteError, 1));
    fixture.put();
    assert_eq!((fixture.run.enabled().media_faults, fixture.report.violation.is_some()), (1, true));
}

#[test]
fn a_crash_that_names_what_is_not_there_does_not_apply() {
    let mut fixture = teller("posix-min");
    let crash = Choice::Crash { node: 0, keep: Keep::only(1) };
    assert_eq!(fixture.step(crash), Err("the crash keeps a unit that is not there"));
    let fitted = fixture.run.enabled().fitted(crash);
    assert_eq!(fitted, Choice::Crash { node: 0, keep: Keep::NONE });
    fixture.apply(fitted);
}

#[test]
fn crash_states_are_seen_before_and_after() {
    let mut fixture = teller("posix-min");
    assert_eq!(fixture.run.crash_states(0, 100).states.len(), 1);
    fixture.apply(crash_at(2, Keep::NONE));
    fixture.put();
    let states = fixture.run.crash_states(0, 100);
    // The name, and below it the content: none, empty, written.
    assert_eq!((states.units, states.sets, states.states.len(), states.complete), (2, 4, 3, true));
    assert!(fixture.run.crash_states(7, 100).states.is_empty());
}

/// A choice, not always one that applies.
fn random(rng: &mut Rng) -> Choice {
    let node = rng.below(2) as u8;
    let keep = Keep::bits(rng.next() as u32 & 0xff);
    match rng.below(8) {
        0 => Choice::Crash { node, keep: keep.within(4) },
        1 => Choice::CrashAt { node, at: rng.below(6) as u16, keep },
        2 => Choice::Disk { node, outcome: DiskOutcome::SyncFails, at: 1 },
        3 | 4 => Choice::Restart { node },
        _ => request(node, PUT, rng.below(100)),
    }
}

#[test]
fn what_was_executed_replays() {
    let mut fixture = teller("no-powersafe-overwrite,sync-fail=drops,block=2");
    let vocabulary = fixture.run.vocabulary().clone();
    let mut rng = Rng::new(8);
    for round in 0..200 {
        fixture.reset();
        let mut executed = Vec::new();
        let mut hash = TraceHash::default();
        for _ in 0..60 {
            if fixture.step(random(&mut rng)).is_ok() {
                let Report { choice, trace, .. } = &fixture.report;
                executed.push(*choice);
                hash.update(&vocabulary, *choice, trace.as_ref().unwrap());
            }
            if fixture.report.violation.is_some() {
                break;
            }
        }
        let mut again = TraceHash::default();
        fixture.reset();
        for choice in &executed {
            assert_eq!((fixture.step(*choice), fixture.report.choice), (Ok(()), *choice));
            again.update(&vocabulary, *choice, &fixture.report.trace.take().unwrap_or_default());
        }
        assert_eq!(hash.digest(), again.digest(), "round {round}");
    }
}
