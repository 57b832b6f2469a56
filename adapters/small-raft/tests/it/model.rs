//! The Raft model follows the target: exactly without a bug, and as a guide with one.

use misrule_models::Outcome;
use misrule_small_raft::{BUGS, Bug, small_raft};
use misrule_testing::{Drive, Driver, FOLLOWED, LIE, open};
use misrule_world::{Choice, DiskPreset, FaultProfile, NO_CLIENT, NodeId, Report, Run, Tally, Watch};

const GUIDED: Watch = Watch { keys: true, model: true, conformance: false, trace: false };

fn objections(tally: &Tally) -> u64 {
    let differences = tally.deviations.iter().filter(|(name, _)| name.contains("differs"));
    tally.events.count(Outcome::Refused) + differences.map(|(_, count)| count).sum::<u64>()
}

#[test]
fn the_judge_accepts_every_step_without_a_bug() {
    let links = ["reorder", "reorder+loss+dup", "fifo", "tcp", "fifo,clock=within-10%"];
    let disks = DiskPreset::ALL.into_iter().filter(|(disk, _)| *disk != DiskPreset::LyingDisk);
    let mut all = Tally::default();
    for (at, (_, disk)) in disks.enumerate() {
        for membership in ["off", "on"] {
            let nodes = (3 + at % 5).to_string();
            let given = [("nodes", &*nodes), ("membership", membership), ("model", "judge")];
            let contract = format!("{},{disk}", links[at / 2]);
            let mut run = open(&small_raft(), &given, &contract, &[]);
            let drive = Drive { seed: at as u64, steps: 2_000, length: 2_000, ..Drive::default() };
            let driven = Driver::new(FaultProfile::ALL[at % 4].0).drive(&mut *run, drive);
            assert_eq!(driven.violation, None, "{given:?} {contract}");
            all.add(&run.about().tally);
        }
    }
    assert_eq!(all.events.count(Outcome::Unmapped), 0);
    assert!(all.steps_walked * 100 > all.steps_followed * 98, "{all:?}");
    assert!(all.sometimes.iter().all(|(_, count)| *count > 0), "{:?}", all.sometimes);
}

fn step(run: &mut dyn Run, choice: Choice) {
    let mut report = Report::default();
    run.step(choice, &mut report);
    assert_eq!(report.violation, None, "{choice:?}");
}

/// n1 and `peer` sync and exchange messages until none waits.
fn settle(run: &mut dyn Run, peer: NodeId) {
    for (from, to) in [(0, peer), (peer, 0)].repeat(4) {
        step(run, Choice::Local { node: from, step: 0 });
        while let Some(id) = run.enabled().links.message(from, to, 0) {
            step(run, Choice::Deliver(id));
        }
    }
}

#[test]
fn an_acknowledgement_from_before_a_server_joined_counts() {
    let run = &mut *open(&small_raft(), &[("membership", "on"), ("model", "judge")], "", &[]);
    let request = |operation, argument| Choice::Request { node: 0, operation, argument, client: NO_CLIENT };
    let (append, add, remove) = (request(0, 0), request(2, 2), request(3, 2));
    let commits = |run: &dyn Run| {
        run.about().tally.transitions.iter().find(|(name, _)| *name == "AdvanceCommit").unwrap().1
    };
    run.reset(1, FOLLOWED, &mut Report::default());
    (0..4).for_each(|_| step(run, Choice::Timer { node: 0, timer: 0 }));
    settle(run, 1);
    step(run, remove);
    settle(run, 1);
    // n3 answers what it was sent as a member, and so catches up. n2 never gets this entry.
    step(run, append);
    settle(run, 2);
    let before = commits(run);
    step(run, add);
    step(run, Choice::Local { node: 0, step: 0 });
    assert_eq!(commits(run), before + 1);
}

#[test]
fn the_judge_objects_where_the_guide_continues() {
    for bug in ["vote-before-sync", "vote-ignores-log", "stale-read"] {
        let drive = Drive { steps: 50_000, ..Drive::default() };
        let given = |model| [("bug", bug), ("without", "all"), ("model", model)];
        let mut judge = open(&small_raft(), &given("judge"), "", &[]);
        let judged = Driver::default().drive(&mut *judge, drive);
        assert_eq!(judged.violation.map(|violation| violation.checker), Some("model"), "{bug}");

        let mut guide = open(&small_raft(), &given("guide"), "", &["pairs@model"]);
        let drive = Drive { steps: judged.steps + 100, watch: GUIDED, ..drive };
        let guided = Driver::default().drive(&mut *guide, drive);
        let tally = guide.about().tally;
        assert_eq!(guided.violation, None, "{bug}");
        assert!(objections(&tally) > 0 && tally.steps_walked > judged.steps + 50, "{bug}: {tally:?}");
    }
}

#[test]
fn the_guide_changes_no_verdict() {
    for (bug, name, _) in BUGS {
        let given = [&[("bug", name), ("model", "guide")], Bug::settings(bug)].concat();
        let mut run = open(&small_raft(), &given, "", &["detailed@model"]);
        let mut drive =
            |watch| Driver::default().drive(&mut *run, Drive { steps: 300, watch, ..Drive::default() });
        let (plain, guided) = (drive(Watch::default()), drive(GUIDED));
        assert_eq!((plain.steps, plain.violation), (guided.steps, guided.violation), "{name}");
        assert!(guided.keys > 0, "{name}");
    }
}

#[test]
fn a_lying_disk_makes_the_judge_a_guide() {
    let given = [("model", "judge"), ("without", "all"), ("reads", "off")];
    let mut run = open(&small_raft(), &given, "lying-disk", &[]);
    let drive = Drive { steps: 5_000, watch: GUIDED, also: Some(LIE), ..Drive::default() };
    assert_eq!(Driver::new(FaultProfile::Heavy).drive(&mut *run, drive).violation, None);
    assert!(objections(&run.about().tally) > 0);
}

#[test]
fn the_guide_runs_only_for_keys() {
    let mut run = open(&small_raft(), &[("model", "guide")], "", &[]);
    Driver::default().drive(&mut *run, Drive { steps: 100, watch: FOLLOWED, ..Drive::default() });
    assert_eq!(run.about().tally.steps_followed, 0);
    let off = small_raft().setup(&[("model", "off")], "", &["pairs@model"]).unwrap();
    assert!(!small_raft().is_modelled(&off.settings) && small_raft().open(&off).is_err());
}

#[test]
fn a_snapshot_continues_in_another_world_with_the_same_keys() {
    let target = small_raft();
    let world = || open(&target, &[("membership", "on"), ("model", "judge")], "", &target.lenses);
    let (mut first, mut second, mut choices) = (world(), world(), Vec::new());
    let drive = Drive { steps: 1_000, watch: GUIDED, ..Drive::default() };
    Driver::new(FaultProfile::Light).drive_seen(&mut *first, drive, &mut |_, choice| choices.push(choice));
    let (mut report, mut other) = (Report::default(), Report::default());
    first.reset(drive.seed, GUIDED, &mut report);
    for part in choices.chunks(20) {
        second.reset(0, GUIDED, &mut other);
        assert!(second.restore(&first.save().unwrap(), GUIDED));
        for choice in part {
            first.step(*choice, &mut report);
            second.step(*choice, &mut other);
            assert_eq!((&report.keys, &other.violation), (&other.keys, &None));
        }
    }
}
