//! The model follows the target: every step, whatever the contract, the size of the cluster and the faults.

use misrule_models::Outcome;
use misrule_openraft::openraft;
use misrule_testing::{
    Also, CRASH_AT, Drive, Driver, FOLLOWED, Given, LIE, assert_accepted_or_ignored, drive,
};
use misrule_world::{CRASH_POINT, Choice, DiskOutcome, Keep, NO_CLIENT, Rng, Run, Tally, Watch};

const KEPT_UNSYNCED: &str = "a node starts from a disk that has kept what was never synced";
const DISK_REFUSED: &str = "a node starts after its disk has refused an operation";

fn open(given: &[(&str, &str)], contract: &str, lenses: &[&str]) -> Box<dyn Run> {
    misrule_testing::open(&openraft(), given, contract, lenses)
}

/// Executions of 2,000 steps.
fn long(seed: u64, steps: u64) -> Drive {
    Drive { seed, steps, length: 2_000, ..Drive::default() }
}

/// Drives the target, which must not fail, and returns its counts.
#[track_caller]
fn follow(given: Given, contract: &str, seed: u64, steps: u64, also: Option<Also>) -> Tally {
    let mut run = open(given, contract, &[]);
    assert_eq!(drive(&mut *run, seed, steps, also), None, "{given:?} {contract} {seed}");
    run.about().tally
}

fn deviations(tally: &Tally) -> Vec<&'static str> {
    tally.deviations.iter().map(|(name, _)| *name).collect()
}

/// Settings that the model has, beside the size of the cluster.
const SETTINGS: [&[(&str, &str)]; 4] = [
    &[],
    &[("tasks", "fifo"), ("transfer", "off")],
    &[("elections", "trigger")],
    &[("snapshots", "off"), ("keys", "1"), ("clients", "1")],
];

#[test]
#[ignore = "slow"]
fn nightly_every_step_is_followed() {
    for nodes in ["3", "5", "7"] {
        for contract in ["fifo", "reorder+loss+dup", "reorder,immediate", "reorder,ordered"] {
            for settings in SETTINGS {
                let given: Vec<_> = settings.iter().copied().chain([("nodes", nodes)]).collect();
                let tally = follow(&given, contract, 1, 10_000, None);
                assert!(tally.steps_followed >= 9_990, "{given:?} {contract}: {}", tally.steps_followed);
                assert_eq!(tally.steps_followed, tally.steps_walked, "{given:?} {contract}");
                assert_eq!(deviations(&tally), Vec::<&str>::new());
                assert_accepted_or_ignored(&tally, &format!("{given:?} {contract}"));
            }
        }
    }
}

/// Settings with changes of membership.
const CHANGES: [&[(&str, &str)]; 4] = [
    &[("membership", "single"), ("learners", "1")],
    &[("membership", "joint"), ("tasks", "fifo")],
    &[("membership", "joint"), ("learners", "2"), ("snapshots", "off"), ("elections", "trigger")],
    &[("learners", "2"), ("transfer", "off")],
];

/// Asks for other members more often than campaigns do: for nodes 1 to 3, at any node, whatever operation has
/// that place.
const CHANGE: Also = |node, rng| Choice::Request {
    node,
    operation: 3 + rng.below(8) as u8,
    client: NO_CLIENT,
    argument: rng.below(3),
};

/// Drives clusters of one kind through changes of membership. Returns in how many executions the membership
/// was another one, and in how many a node has applied a joint one.
fn follow_changes(fixed: [(&str, &str); 2], seed: u64, steps: u64) -> [u64; 2] {
    let mut sometimes = Vec::new();
    for contract in ["fifo", "reorder+loss+dup", "reorder,ordered"] {
        for settings in CHANGES {
            let given: Vec<_> = settings.iter().copied().chain(fixed).collect();
            let tally = follow(&given, contract, seed, steps, Some(CHANGE));
            let kept = tally.deviations.iter().filter(|(name, _)| *name == KEPT_UNSYNCED);
            let resumed: u64 = kept.map(|(_, count)| count).sum();
            assert_eq!(tally.steps_followed, tally.steps_walked + resumed, "{given:?} {contract} {seed}");
            assert_eq!(tally.events.count(Outcome::Unmapped), 0, "{given:?} {contract} {seed}");
            sometimes.extend(tally.sometimes);
        }
    }
    ["configuration-changed", "configuration-joint"]
        .map(|of| sometimes.iter().filter(|(name, _)| *name == of).map(|(_, count)| count).sum())
}

/// The membership changes, and the model goes by the same one as the node after each step.
#[test]
#[ignore = "slow"]
fn nightly_changes_of_membership_are_followed() {
    // Changes are rare where each write waits for a choice, and more nodes have to be heard: one seed in four
    // sees no joint membership there, and others follow then.
    for (nodes, flush, steps) in
        [("3", "now", 10_000), ("3", "late", 10_000), ("5", "now", 10_000), ("5", "late", 40_000)]
    {
        let (mut changed, mut joint) = (0, 0);
        for seed in 1..=10 {
            let seen = follow_changes([("nodes", nodes), ("flush", flush)], seed, steps);
            (changed, joint) = (changed + seen[0], joint + seen[1]);
            if changed > 1 && joint > 0 {
                break;
            }
        }
        assert!(changed > 1 && joint > 0, "{nodes} {flush}: {changed} changed, {joint} joint");
    }
}

/// One time in three a crash point, else another membership.
const EITHER: Also = |node, rng| match rng.below(3) {
    0 => Choice::CrashAt { node, at: rng.below(5) as u16, keep: Keep::prefix(rng.below(4) as u16) },
    _ => CHANGE(node, rng),
};

/// A node starts with the membership that its disk has, also where it stopped in the middle of a change.
#[test]
#[ignore = "slow"]
fn nightly_changes_of_membership_go_on_after_crash_points() {
    for flush in ["now", "late"] {
        for settings in CHANGES {
            let given: Vec<_> = settings.iter().copied().chain([("flush", flush)]).collect();
            let tally = follow(&given, "reorder+dup,ordered", 3, 40_000, Some(EITHER));
            let names = deviations(&tally);
            assert!(names.contains(&CRASH_POINT), "{given:?}: {names:?}");
            assert!(
                names.iter().all(|name| [CRASH_POINT, KEPT_UNSYNCED].contains(name)),
                "{given:?}: {names:?}"
            );
            let all: u64 = tally.deviations.iter().map(|(_, count)| count).sum();
            assert_eq!(tally.steps_followed - tally.steps_walked, all, "{given:?}");
        }
    }
}

/// The model takes over the state of a node that starts after a crash point. What the node commits in that
/// step is not on its disk yet.
#[test]
#[ignore = "slow"]
fn nightly_a_commit_during_a_start_may_be_lost() {
    let mut run = open(&[("membership", "joint"), ("tasks", "fifo")], "reorder+dup,ordered", &[]);
    assert_eq!(drive(&mut *run, 2, 40_000, Some(EITHER)), None);
}

/// The same with late flushes. A start is a deviation only where the crash has kept what was never synced:
/// always on a disk where writes are durable at once, sometimes where a crash keeps some of them, and never
/// on others.
#[test]
#[ignore = "slow"]
fn nightly_every_step_is_followed_with_late_flushes() {
    for nodes in ["3", "5", "7"] {
        for contract in ["fifo", "reorder+loss+dup", "reorder,immediate", "reorder,ordered"] {
            for settings in SETTINGS {
                let late = [("nodes", nodes), ("flush", "late")];
                let given: Vec<_> = settings.iter().copied().chain(late).collect();
                let mut run = open(&given, contract, &[]);
                // Starts of nodes that waited for their disk when they crashed.
                let (mut unsynced, mut waited) = (0, [false; 8]);
                let driven =
                    Driver::default().drive_seen(&mut *run, long(1, 10_000), &mut |enabled, choice| {
                        match choice {
                            Choice::Crash { node, .. } => {
                                waited[usize::from(node)] = enabled.locals[usize::from(node)] & 1 != 0;
                            }
                            Choice::Restart { node } => unsynced += u64::from(waited[usize::from(node)]),
                            _ => {}
                        }
                    });
                assert_eq!(driven.violation, None, "{given:?} {contract}");
                let tally = run.about().tally;
                let kept = tally.deviations.iter().find(|(name, _)| *name == KEPT_UNSYNCED);
                let kept = kept.map_or(0, |(_, count)| *count);
                assert_eq!(tally.steps_followed, tally.steps_walked + kept, "{given:?} {contract}");
                let expected = match contract {
                    "reorder,immediate" => unsynced..=unsynced,
                    "reorder,ordered" => 1..=unsynced,
                    _ => 0..=0,
                };
                assert!(expected.contains(&kept), "{given:?} {contract}: {kept} of {unsynced}");
                assert_eq!(tally.events.count(Outcome::Unmapped), 0, "{given:?} {contract}");
            }
        }
    }
}

/// Nodes with late flushes that stop in the middle of a step, or whose disks refuse an operation.
#[test]
#[ignore = "slow"]
fn nightly_it_goes_on_with_late_flushes() {
    let refuse: Also = |node, rng: &mut Rng| {
        let outcome = if rng.chance(1, 2) { DiskOutcome::SyncFails } else { DiskOutcome::WriteError };
        Choice::Disk { node, outcome, at: 1 }
    };
    for (contract, also, deviation) in [
        ("reorder", CRASH_AT, CRASH_POINT),
        ("reorder+dup,ordered", CRASH_AT, CRASH_POINT),
        ("reorder,fsyncgate,media=write-error,media-budget=255", refuse, DISK_REFUSED),
    ] {
        for settings in SETTINGS {
            let given: Vec<_> = settings.iter().copied().chain([("flush", "late")]).collect();
            let tally = follow(&given, contract, 2, 40_000, Some(also));
            let counts = || tally.deviations.iter();
            assert!(
                counts().all(|(name, _)| [deviation, KEPT_UNSYNCED].contains(name)),
                "{:?}",
                tally.deviations
            );
            let count = counts().find(|(name, _)| *name == deviation).map_or(0, |(_, count)| *count);
            assert!(count > 50, "{given:?} {contract}: {:?}", tally.deviations);
        }
    }
}

/// What a bug of the storage lets out before the sync, the model refuses to let out. The kit's properties
/// would speak first.
#[test]
#[ignore = "slow"]
fn what_leaves_before_its_sync_is_refused() {
    for bug in ["early-flush", "vote-not-synced"] {
        let mut run = open(&[("flush", "late"), ("bug", bug), ("without", "all")], "reorder", &[]);
        let violation = drive(&mut *run, 3, 10_000, None);
        assert_eq!(violation.map(|violation| violation.checker), Some("model"), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_it_goes_on_after_crash_points() {
    for contract in ["reorder", "fifo,immediate", "reorder+dup,ordered"] {
        for settings in SETTINGS {
            let tally = follow(settings, contract, 2, 40_000, Some(CRASH_AT));
            assert_eq!(deviations(&tally), [CRASH_POINT]);
            assert!(tally.deviations[0].1 > 100, "{settings:?} {contract}: {:?}", tally.deviations);
            assert_eq!(tally.steps_followed - tally.steps_walked, tally.deviations[0].1);
        }
    }
}

#[test]
#[ignore = "slow"]
fn nightly_it_goes_on_after_a_disk_that_refuses() {
    for outcome in [DiskOutcome::SyncFails, DiskOutcome::WriteError] {
        let refuse: Also = match outcome {
            DiskOutcome::SyncFails => |node, _| Choice::Disk { node, outcome: DiskOutcome::SyncFails, at: 1 },
            _ => |node, _| Choice::Disk { node, outcome: DiskOutcome::WriteError, at: 1 },
        };
        let tally =
            follow(&[], "reorder,fsyncgate,media=write-error,media-budget=255", 3, 60_000, Some(refuse));
        assert_eq!(deviations(&tally), [DISK_REFUSED]);
        assert!(tally.deviations[0].1 > 50, "{:?}", tally.deviations);
        // Once in some 10,000 steps a disk that refuses leaves entries that the mapping cannot trace to a
        // request.
        let unmapped = tally.events.count(Outcome::Unmapped);
        assert!(unmapped <= 2, "{unmapped} unmapped events");
        assert_eq!(tally.steps_followed - tally.steps_walked, tally.deviations[0].1 + unmapped);
    }
}

/// A disk that says it has synced and has not is what no protocol survives: the model must say so, or a
/// checker that looks at the same step.
#[test]
#[ignore = "slow"]
fn a_disk_that_lies_is_noticed() {
    for flush in ["now", "late"] {
        let mut run = open(&[("flush", flush)], "reorder,lying-disk", &[]);
        let violation = drive(&mut *run, 4, 200_000, Some(LIE));
        assert!(violation.is_some(), "{flush}");
    }
}

#[test]
#[ignore = "slow"]
fn every_lens_at_the_model_makes_keys() {
    let watch = Watch { keys: true, ..FOLLOWED };
    for flush in ["now", "late"] {
        for lens in misrule_checks::LENSES_AT_MODEL {
            let mut run = open(&[("flush", flush)], "reorder", &[lens]);
            let driven = Driver::default().drive(&mut *run, Drive { watch, ..long(6, 10_000) });
            assert_eq!(driven.violation, None);
            assert!(driven.keys > 1_000, "{flush} {lens}: {}", driven.keys);
        }
    }
}
