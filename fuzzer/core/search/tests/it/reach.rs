//! Each choice that the world accepts happens under the default strategy and under `rounds`, on every kind of
//! disk, link and clock.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{run, steps};
use crate::toy::{Toy, after};
use misrule_search::{Options, SnapshotUse};
use misrule_world::{
    Argument, Choice, ChoiceKind, Context, DiskEvents, DiskOutcome, DiskPreset, DrawName, Effect, Input,
    Keep, MessageId, Operation, Report, Setup, Target, Vocabulary, Watch, target,
};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

/// Four disk operations. Their errors do not matter here.
fn write(has_files: bool, cx: &Context<u8>) {
    for _ in 0..2 {
        if !has_files {
            let _ = cx.disk().append(b"record").and_then(|()| cx.disk().sync());
        } else if let Ok(file) = cx.disk().open_or_create("data") {
            let _ = file.write_at(0, b"record").and_then(|()| file.sync_all());
        }
    }
}

fn boot(has_files: bool, cx: &mut Context<u8>) {
    if !has_files {
        let _ = cx.disk().read(|_| {});
    } else if let Ok(file) = cx.disk().open_or_create("data") {
        let _ = file.read_at(0, &mut [0; 6]);
    }
    write(has_files, cx);
    for number in 0..2 {
        cx.set_timer(number);
        cx.enable_local(number);
    }
}

fn handle(has_files: bool, input: Input<u8>, cx: &mut Context<u8>) {
    match input {
        Input::Timer(timer) => {
            cx.set_timer(timer);
            cx.send(1 - cx.me(), timer);
        }
        Input::Local(step) => cx.disable_local(step),
        Input::Request { operation, .. } => cx.send(1 - cx.me(), operation),
        Input::Message { .. } => write(has_files, cx),
    }
}

/// Two nodes that use every feature of the world. They read only when they start. `applied` collects the
/// choices that apply.
fn busy(has_files: bool, applied: Arc<Mutex<BTreeSet<Choice>>>) -> Target {
    target("busy", move |_| {
        let operations = ["a", "b"].map(|name| Operation { name, argument: Argument::Below(2), weight: 1 });
        let names = Vocabulary {
            nodes: 2,
            clients: 2,
            kinds: vec!["A", "B"],
            timers: vec!["a", "b"],
            locals: vec!["a", "b"],
            operations: operations.into(),
            draws: vec![DrawName { name: "coin", below: 2 }],
            ..Vocabulary::default()
        };
        let busy = Toy::new(names, move |(), input, cx| handle(has_files, input, cx)).booting(move |cx| {
            boot(has_files, cx);
            Ok(())
        });
        let applied = Arc::clone(&applied);
        let collector = after(move |seen, _| {
            // Messages of one kind on one link count as the same.
            let first = seen.choice.message().map(|id| MessageId::new(id.from, id.to, id.kind, 1));
            applied.lock().unwrap().insert(first.map_or(seen.choice, |id| seen.choice.with_message(id)));
        });
        Ok((Toy { kind: |kind| *kind, ..busy }, collector))
    })
}

/// Short schedules that end in a choice of this kind. Their arguments are made of `node`, `a` and `b`, each 0
/// or 1.
fn schedules(kind: ChoiceKind, node: u8, a: u8, b: u8) -> Vec<Vec<Choice>> {
    let from = node;
    let to = 1 - node;
    let request = Choice::Request { node, operation: a, client: b, argument: b.into() };
    let id = MessageId::new(from, to, a, 1);
    let crash = Choice::Crash { node, keep: Keep::NONE };
    let at = 1 + u16::from(2 * a + b);
    vec![match kind {
        ChoiceKind::Deliver => vec![request, Choice::Deliver(id)],
        ChoiceKind::Drop => vec![request, Choice::Drop(id)],
        ChoiceKind::Duplicate => vec![request, Choice::Duplicate(id)],
        ChoiceKind::Timer => vec![Choice::Timer { node, timer: a }],
        ChoiceKind::Local => vec![Choice::Local { node, step: a }],
        ChoiceKind::Request => vec![request],
        ChoiceKind::Retry => vec![request, Choice::Retry { node: a, client: b }],
        ChoiceKind::Abandon => vec![request, Choice::Abandon { client: b }],
        ChoiceKind::Draw => vec![Choice::Draw { node, name: 0, value: a.into() }],
        ChoiceKind::Restart => vec![crash, Choice::Restart { node }],
        ChoiceKind::Cut => vec![Choice::Cut { from, to }],
        ChoiceKind::Heal => vec![Choice::Cut { from, to }, Choice::Heal { from, to }],
        ChoiceKind::Clog => vec![Choice::Clog { from, to }],
        ChoiceKind::Unclog => vec![Choice::Clog { from, to }, Choice::Unclog { from, to }],
        ChoiceKind::Jump => vec![Choice::Jump { node, ticks: [-2, -1, 1, 2][usize::from(at - 1)] }],
        ChoiceKind::Recover => vec![Choice::Recover { core: 3 }],
        ChoiceKind::Crash => {
            let points =
                [Keep::NONE, Keep::prefix(1), Keep::ALL].map(|keep| Choice::CrashAt { node, at, keep });
            return points.into_iter().chain([crash]).map(|choice| vec![choice]).collect();
        }
        ChoiceKind::Disk => {
            return DiskOutcome::ALL
                .map(|(outcome, _)| vec![Choice::Disk { node, outcome, at: 1 + u16::from(a) }])
                .into();
        }
        _ => unreachable!("the test lists no {kind:?}"),
    }]
}

/// Runs all those schedules, and a restart after each. Returns what happened to the disks.
fn try_each_choice(target: &Target, setup: &Setup) -> DiskEvents {
    let mut world = misrule_search::open(target, setup).unwrap();
    let mut report = Report::default();
    let mut events = DiskEvents::default();
    let all = ChoiceKind::all()
        .flat_map(|kind| (0..8).flat_map(move |n| schedules(kind, n & 1, n >> 1 & 1, n >> 2)));
    for schedule in all {
        world.reset(1, Watch::default(), &mut report);
        if matches!(schedule[0], Choice::Disk { .. } | Choice::CrashAt { .. }) {
            world.step(Choice::Crash { node: 0, keep: Keep::NONE }, &mut report);
        }
        for choice in schedule.into_iter().chain([Choice::Restart { node: 0 }]) {
            world.step(choice, &mut report);
            if report.effect == Effect::Applied {
                events.insert(world.enabled().last().disk_events);
            }
        }
    }
    events
}

fn assert_reached(has_files: bool, contract: &str) {
    let seen = Arc::default();
    let target = busy(has_files, Arc::clone(&seen));
    let setup = target.setup(&[], contract, &["shape"]).unwrap();
    let events = try_each_choice(&target, &setup);
    let accepted = std::mem::take(&mut *seen.lock().unwrap());
    assert!(accepted.len() > 30 && events.contains(DiskEvents::WRITE), "{contract}: {accepted:?}");
    for strategy in ["mixed", "rounds"] {
        seen.lock().unwrap().clear();
        let mut happened = DiskEvents::default();
        let is_complete = (0..400).any(|seed| {
            // A process of snapshots would collect into its own copy of the set.
            let options = Options { seed, snapshots: SnapshotUse::Off, ..steps(strategy, 10_000) };
            happened.insert(run(&target, &setup, &options).summary.disk_events);
            happened.contains(events) && accepted.is_subset(&seen.lock().unwrap())
        });
        let missing = &accepted - &seen.lock().unwrap();
        assert!(
            is_complete,
            "{strategy}, {contract}, files {has_files}: {missing:?}; {happened:?} of {events:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn nightly_each_choice_happens_on_every_kind_of_disk() {
    let media: Vec<_> =
        DiskOutcome::ALL.iter().filter(|(it, _)| it.is_media()).map(|(_, word)| *word).collect();
    for has_files in [false, true] {
        assert_reached(has_files, &format!("posix-min,media={}", media.join("+")));
        for (_, preset) in DiskPreset::ALL {
            assert_reached(has_files, preset);
        }
    }
}

#[test]
#[ignore = "slow"]
fn nightly_each_choice_happens_on_every_kind_of_link_and_clock() {
    for links in ["fifo", "tcp,down=1", "fifo+loss+dup", "reorder=2+dup,no-crash", "reorder+loss+dup"] {
        for clock in ["clock=free", "clock=within-10%,jumps=2", "clock=within-10%,delay=5"] {
            assert_reached(false, &format!("{links},{clock}"));
        }
    }
}
