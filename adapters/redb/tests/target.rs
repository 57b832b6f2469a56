//! The target as a whole: determinism, every operation, and crashes everywhere, also in the middle of a
//! repair.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_world::{
    Argument, Choice, Enabled, Keep, NO_CLIENT, Report, Rng, Run, TraceHash, Violation, Watch,
};

const QUIET: Watch = Watch { keys: false, model: false, conformance: false, trace: false };

const COMMIT: u8 = 3;
const END_READ: u8 = 9;
const REOPEN: u8 = 10;
const CHECK: u8 = 12;
const PEER: u8 = 20;
const KILL: u8 = 21;
const PANIC: u8 = 22;
const BALLAST: u8 = 23;
const FAIL_LOCK: u8 = 25;
const UNDO_BALLAST: u8 = 26;

const POWER_CYCLE: [Choice; 2] = [Choice::Crash { node: 0, keep: Keep::NONE }, Choice::Restart { node: 0 }];

fn open(given: &[(&str, &str)], contract: &str) -> Box<dyn Run> {
    let target = misrule_redb::redb();
    target.open(&target.setup(given, contract, &target.lenses).unwrap()).unwrap()
}

fn request(operation: u8, argument: u32) -> Choice {
    Choice::Request { node: 0, operation, client: NO_CLIENT, argument }
}

/// Runs an execution of these choices, of which none may fail. Returns the trace of each.
#[track_caller]
fn play(run: &mut dyn Run, choices: &[Choice]) -> Vec<String> {
    let mut report = Report::default();
    run.reset(1, Watch { trace: true, ..QUIET }, &mut report);
    let step = |choice: &Choice| {
        run.step(*choice, &mut report);
        assert_eq!(report.violation, None, "{choice:?} in {choices:?}");
        format!("{:?}", report.trace.take())
    };
    choices.iter().map(step).collect()
}

/// A request, with the weights of the workload.
fn work(enabled: &Enabled, rng: &mut Rng) -> Choice {
    let mut at = rng.below(enabled.operations.iter().map(|(weight, _)| u32::from(*weight)).sum());
    for (operation, (weight, argument)) in (0..).zip(&enabled.operations) {
        if at < u32::from(*weight) {
            let argument = match argument {
                Argument::Below(bound) => rng.below(*bound),
                Argument::Fresh => enabled.fresh,
                _ => 0,
            };
            return request(operation, argument);
        }
        at -= u32::from(*weight);
    }
    request(COMMIT, 0)
}

/// A set of units that a crash keeps.
fn keep(rng: &mut Rng) -> Keep {
    match rng.below(6) {
        0 => Keep::NONE,
        1 => Keep::ALL,
        2 => Keep::TORN_LAST,
        3 => Keep::prefix(rng.below(200) as u16),
        4 => Keep::all_but(rng.below(200) as u16),
        _ => Keep::bits(rng.next() as u32),
    }
}

/// Work with crashes, in the middle of calls and of starts.
fn with_crashes(enabled: &Enabled, rng: &mut Rng) -> Choice {
    let up = enabled.is_up(0);
    match rng.below(20) {
        0 => Choice::CrashAt { node: 0, at: rng.below(12) as u16, keep: keep(rng) },
        1 if up => Choice::Crash { node: 0, keep: keep(rng).within(enabled.unsynced[0]) },
        _ if !up => match rng.below(3) {
            0 => Choice::CrashAt { node: 0, at: rng.below(12) as u16, keep: keep(rng) },
            _ => Choice::Restart { node: 0 },
        },
        _ => work(enabled, rng),
    }
}

type Pick = fn(&Enabled, &mut Rng) -> Choice;

/// Steps of one execution, and what it found.
fn drive(run: &mut dyn Run, seed: u64, steps: u32, watch: Watch, pick: Pick) -> (Option<Violation>, u64) {
    let (mut rng, mut report, mut hash) = (Rng::new(seed), Report::default(), TraceHash::default());
    run.reset(seed, watch, &mut report);
    for _ in 0..steps {
        let choice = pick(run.enabled(), &mut rng);
        run.step(choice, &mut report);
        if let Some(step) = report.trace.take() {
            hash.update(run.about().vocabulary, report.choice, &step);
            hash.line(&format!("{:?}", report.keys));
        }
        if report.violation.is_some() {
            break;
        }
    }
    (report.violation, u64::from_str_radix(&hash.digest(), 16).unwrap())
}

#[test]
#[ignore = "slow"]
fn the_same_choices_give_the_same_trace() {
    let watch = Watch { keys: true, trace: true, ..QUIET };
    let mut one = open(&[], "");
    for seed in 1..=4 {
        let first = drive(&mut *one, seed, 500, watch, with_crashes);
        assert_eq!(first, drive(&mut *one, seed, 500, watch, with_crashes), "an execution leaves something");
        assert_eq!(first, drive(&mut *open(&[], ""), seed, 500, watch, with_crashes), "two worlds differ");
    }
}

#[test]
#[ignore = "slow"]
fn work_without_faults_is_silent() {
    for (given, steps) in [(("cache", "64"), 20_000), (("cache", "0"), 3_000), (("cache", "4096"), 3_000)] {
        assert_eq!(drive(&mut *open(&[given], ""), 1, steps, QUIET, work).0, None, "{given:?}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_crashes_under_the_contract_are_silent() {
    for contract in ["", "posix-min,block=512", "posix-min,block=8", "explicit-sync", "reorder-writes"] {
        let mut run = open(&[], contract);
        for seed in 0..40 {
            let (violation, _) = drive(&mut *run, seed, 300, QUIET, with_crashes);
            assert_eq!(violation, None, "{contract}, seed {seed}");
        }
        let crashes = run.about().faults[misrule_world::ChoiceKind::Crash as usize].applied;
        assert!(crashes > 500, "{contract}: {crashes} crashes");
    }
}

/// One durable commit, a second one that loses power at each of its operations with some of its blocks, then
/// a start that loses power at each of its operations, then a start.
#[test]
#[ignore = "slow"]
fn nightly_power_is_lost_at_every_operation_of_a_commit_and_of_the_repair() {
    let mut run = open(&[], "");
    let sets =
        [Keep::NONE, Keep::ALL, Keep::TORN_LAST, Keep::all_but(0), Keep::all_but(70), Keep::prefix(70)];
    let (mut report, mut reached, mut ends) = (Report::default(), [0, 0], [0, 0]);
    for (commit, first, second) in (3..=6)
        .flat_map(|commit| sets.map(|set| (commit, set)))
        .flat_map(|(commit, first)| sets.map(|second| (commit, first, second)))
    {
        for (at, again) in (0..14).flat_map(|at| (0..8).map(move |again| (at, again))) {
            run.reset(1, QUIET, &mut report);
            let choices = [
                request(0, 1),
                request(COMMIT, 0),
                request(0, 2),
                request(0, 3),
                Choice::CrashAt { node: 0, at, keep: first },
                request(commit, 0),
                Choice::CrashAt { node: 0, at: again, keep: second },
                Choice::Restart { node: 0 },
                Choice::Restart { node: 0 },
            ];
            for (step, choice) in choices.into_iter().enumerate() {
                run.step(choice, &mut report);
                assert_eq!(report.violation, None, "{choice:?} at={at} {first} then at={again} {second}");
                reached[0] += u32::from(step == 5 && !run.enabled().is_up(0));
                reached[1] += u32::from(step == 7 && !run.enabled().is_up(0));
            }
            ends[usize::from(run.enabled().is_up(0))] += 1;
        }
    }
    assert!(reached[0] > 4_000 && reached[1] > 2_000, "{reached:?}");
    assert_eq!(ends[0], 0);
}

#[test]
fn a_disk_that_breaks_its_promise_is_found_out() {
    // A sync that does nothing: the commit behind it is lost.
    let lie = Choice::Disk { node: 0, outcome: misrule_world::DiskOutcome::SyncLies, at: 1 };
    let choices = [
        request(0, 1),
        request(COMMIT, 0),
        request(0, 2),
        lie,
        request(COMMIT, 0),
        request(COMMIT, 0),
        Choice::Crash { node: 0, keep: Keep::NONE },
        Choice::Restart { node: 0 },
    ];
    for (contract, lies, property) in
        [("", false, None), ("lying-disk", true, Some("acknowledged-commits-survive"))]
    {
        let mut run = open(&[], contract);
        let mut report = Report::default();
        run.reset(1, QUIET, &mut report);
        for choice in choices.into_iter().filter(|choice| lies || *choice != lie) {
            // The second commit syncs everything; only the lie is to count.
            if lies && choice == request(COMMIT, 0) && report.choice == choice {
                continue;
            }
            run.step(choice, &mut report);
        }
        assert_eq!(report.violation.map(|violation| violation.property).as_deref(), property, "{contract}");
    }
}

#[test]
#[ignore = "slow"]
fn errors_of_the_disk_are_legal_until_the_database_is_opened_again() {
    let disk = |rng: &mut Rng| {
        use misrule_world::DiskOutcome::{NoSpace, ReadError, ShortRead, ShortWrite, SyncFails, WriteError};
        let outcomes = [SyncFails, WriteError, NoSpace, ReadError, ShortRead, ShortWrite];
        let outcome = outcomes[rng.below(6) as usize];
        Choice::Disk { node: 0, outcome, at: 1 + rng.below(8) as u16 }
    };
    let contract = "fsync-keeps,block=64,media=write-error+no-space+read-error+short-read+short-write";
    let mut run = open(&[], contract);
    let (mut report, mut stopped) = (Report::default(), 0);
    for seed in 0..60 {
        let mut rng = Rng::new(seed);
        run.reset(seed, QUIET, &mut report);
        for _ in 0..200 {
            let choice =
                if rng.chance(1, 10) { disk(&mut rng) } else { with_crashes(run.enabled(), &mut rng) };
            run.step(choice, &mut report);
            assert_eq!(report.violation, None, "seed {seed}");
            stopped += u32::from(matches!(choice, Choice::Disk { .. }));
        }
    }
    let struck = run.about().faults[misrule_world::ChoiceKind::Disk as usize].applied;
    assert!(stopped > 500 && struck > 100, "{struck} of {stopped}");
}

#[test]
fn multimaps_renames_and_interrupted_creations_survive_crashes() {
    let mut run = open(&["multimap", "rename", "create", "recreate"].map(|name| (name, "on")), "");
    for seed in 0..20 {
        assert_eq!(drive(&mut *run, seed, 60, QUIET, with_crashes).0, None, "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_second_process_survives_crashes() {
    for peer in ["refused", "reader", "writer"] {
        let mut run = open(&[("peer", peer)], "");
        let last = if peer == "refused" { "peer" } else { "kill" };
        assert_eq!(run.about().vocabulary.operations.last().unwrap().name, last);
        for seed in 0..10 {
            assert_eq!(drive(&mut *run, seed, 200, QUIET, with_crashes).0, None, "{peer}, seed {seed}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn rare_calls_survive_crashes() {
    for peer in ["none", "refused", "reader", "writer"] {
        let mut run = open(&[("peer", peer), ("rare-calls", "on"), ("cache", "1024")], "");
        assert_eq!(run.about().vocabulary.operations.last().unwrap().name, "undo-ballast");
        for seed in 0..3 {
            assert_eq!(drive(&mut *run, seed, 150, QUIET, with_crashes).0, None, "{peer}, seed {seed}");
        }
    }
}

#[test]
fn the_large_table_is_committed_and_leaves_nothing() {
    let mut run = open(&[("rare-calls", "on"), ("cache", "1024")], "");
    for operation in [BALLAST, UNDO_BALLAST] {
        let trace = play(&mut *run, &[request(operation, 0), request(CHECK, 0)]);
        assert!(
            trace[0].contains("Committed") && trace[1].contains("Checked(true)"),
            "{operation}: {trace:?}"
        );
    }
}

#[test]
fn an_error_of_the_disk_in_any_request_is_no_failure() {
    use misrule_world::DiskOutcome::{ReadError, WriteError};
    for (cache, outcome) in [("0", ReadError), ("1024", WriteError)] {
        let settings = [("rare-calls", "on"), ("create", "on"), ("recreate", "on"), ("cache", cache)];
        let mut run = open(&settings, "media=read-error+write-error");
        let error = Choice::Disk { node: 0, outcome, at: 1 };
        for operation in 0..run.about().vocabulary.operations.len() as u8 {
            play(&mut *run, &[request(COMMIT, 0), error, request(operation, 0), request(REOPEN, 0)]);
        }
    }
}

#[test]
fn only_all_rare_calls_hit_the_known_bug_of_a_panic() {
    let choices = [request(4, 0), request(0, 25), request(PANIC, 0), request(CHECK, 0), request(REOPEN, 0)];
    for (rare, property) in [("on", None), ("all", Some("no-panic"))] {
        let mut run = open(&[("rare-calls", rare)], "");
        let mut report = Report::default();
        run.reset(1, QUIET, &mut report);
        for choice in choices {
            run.step(choice, &mut report);
        }
        assert_eq!(report.violation.map(|violation| violation.property).as_deref(), property, "{rare}");
    }
}

/// The other process holds a read transaction meanwhile, and power is lost once a writer has looked at the
/// file.
#[test]
fn a_writer_is_killed_at_each_call_of_a_commit_and_then_another() {
    for (peer, reads) in [("reader", vec![PEER]), ("writer", vec![PEER, 8, PEER])] {
        let mut run = open(&[("peer", peer)], "");
        let mut traces = Vec::new();
        for (first, second) in (0..8).flat_map(|first| (0..8).map(move |second| (first, second))) {
            let mut choices = vec![request(0, 1), request(COMMIT, 0)];
            choices.extend(reads.iter().map(|operation| request(*operation, 0)));
            choices.extend([request(0, 2), request(KILL, first), request(COMMIT, 0)]);
            choices.extend([request(KILL, second), request(COMMIT, 0), request(COMMIT, 0)]);
            choices.push(request(END_READ, 0));
            choices.extend(POWER_CYCLE);
            traces.push(play(&mut *run, &choices).concat());
        }
        for answer in ["Unsure", "is killed"] {
            let count = traces.iter().filter(|trace| trace.contains(answer)).count();
            assert!(count >= 24, "{peer}: `{answer}` in {count} executions");
        }
    }
}

/// A refused lock, unlike an I/O error, does not stop redb by itself.
#[test]
fn commits_go_on_after_each_refused_lock_of_an_integrity_check() {
    for peer in ["reader", "writer"] {
        let mut run = open(&[("peer", peer), ("rare-calls", "on")], "");
        let mut refused = 0;
        for locks in 0..8 {
            let mut choices = vec![request(0, 1), request(COMMIT, 0), request(FAIL_LOCK, locks)];
            choices.extend([request(CHECK, 0), request(0, 2), request(0, 3), request(COMMIT, 0)]);
            choices.extend(POWER_CYCLE);
            let check = &play(&mut *run, &choices)[3];
            refused += u32::from(check.contains("gets no lock"));
        }
        assert!(refused >= 3, "{peer}: {refused} checks were refused a lock");
    }
}

#[test]
fn a_commit_survives_whichever_sync_of_the_creation_fails() {
    let mut run = open(&[("create", "on"), ("recreate", "on")], "fsync-keeps");
    for at in 1..=4 {
        let fails = Choice::Disk { node: 0, outcome: misrule_world::DiskOutcome::SyncFails, at };
        let choices = [fails, request(0, 1), request(REOPEN, 0), request(0, 2), request(COMMIT, 0)];
        play(&mut *run, &[&choices[..], &POWER_CYCLE].concat());
    }
}
