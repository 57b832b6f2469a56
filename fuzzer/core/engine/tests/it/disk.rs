//! Executions of a target that keeps a file: crash points, sets of blocks and disk outcomes are drawn where
//! the contract has them, find what it permits, and are minimized and replayed.

use crate::common::{SEED, executed, found, open};
use crate::toy::{Toy, after, names, request};
use misrule_engine::{
    AuditOptions, Budget, Class, CrashOptions, CrashReport, Failure, audit, classify, crash_states, minimize,
};
use misrule_world::{
    BootError, Choice, ChoiceKind, Context, Control, DiskError, DiskFile, FaultCount, FaultProfile, Input,
    Keep, Report, Run, Seen, Violation, Watch, system, target,
};

/// Bytes of a record: three blocks of the contracts below.
const RECORD: usize = 24;

fn recover(cx: &Context<()>) -> Result<(DiskFile, u64, bool), DiskError> {
    let file = cx.disk().open_or_create("log")?;
    cx.disk().sync_dir()?;
    let mut end = 0;
    let mut record = [0; RECORD];
    let mut whole = true;
    while file.read_at(end, &mut record)? == RECORD {
        whole &= record.iter().all(|byte| *byte == record[0] && *byte > 0);
        end += RECORD as u64;
    }
    Ok((file, end, whole))
}

/// A log of records in a file, which trusts every record of full length, or what a sync that fails has left.
fn log() -> Toy<Option<(DiskFile, u64)>> {
    let log = Toy::new(names(2, &[], &[], &["put"]), |node: &mut Option<(DiskFile, u64)>, input, _| {
        let (Some((file, end)), Input::Request { argument, .. }) = (*node, input) else { return };
        let record = [1 + argument as u8 % 250; RECORD];
        let written = file.write_at(end, &record).and_then(|()| file.sync_all());
        *node = written.is_ok().then_some((file, end + RECORD as u64));
    });
    log.booting(|cx| match recover(cx) {
        Ok((file, end, true)) => Ok(Some((file, end))),
        Ok(_) => Err(BootError("a record is torn".to_owned())),
        Err(_) => Ok(None),
    })
}

fn store(contract: &str) -> Box<dyn Run> {
    open(&system("store", |_| log()).target().controls(&[Control::Disk]), &[], contract)
}

fn put(value: u32) -> Choice {
    request(0, 0, value)
}

/// Runs 2,000 drawn executions or until one fails, and counts what was drawn.
fn random(contract: &str) -> (Option<Failure>, [FaultCount; ChoiceKind::COUNT]) {
    let mut run = store(contract);
    (found(&mut *run, &[], FaultProfile::Default, 0..2_000, 100), run.about().faults)
}

#[test]
fn torn_records_are_found_where_blocks_survive_in_any_order() {
    for contract in ["posix-min,block=8", "fsyncgate,block=8", "no-powersafe-overwrite,block=8"] {
        let failure = random(contract).0.expect(contract);
        assert_eq!(failure.violation.property, "node-starts");
        // A put, the crash in it and the start.
        assert_eq!(failure.minimized.len(), 3, "{:?}", failure.minimized);
        assert!(matches!(failure.minimized[0], Choice::CrashAt { .. }), "{:?}", failure.minimized);
    }
}

/// A crash point may name many more units than the call writes. Each goes, and they are not tried one a
/// round.
#[test]
fn a_set_of_many_units_becomes_the_one_that_matters() {
    let mut run = store("posix-min,block=8");
    for listed in [0x7fff_fffd, 0x5555_5554, 0x7fff_fffc] {
        let crash = Choice::CrashAt { node: 0, at: 1, keep: Keep::bits(listed) };
        let choices = [put(3), crash, put(7), Choice::Restart { node: 0 }];
        let fingerprint = executed(&mut *run, &choices).fingerprint().expect("a torn record");
        let watch = Watch::default();
        let budget = Budget::default();
        let minimized = minimize(&mut *run, 1, watch, &choices, fingerprint, budget, &mut |_| true);
        let minimized = minimized.expect("fails");
        let crash = Choice::CrashAt { node: 0, at: 1, keep: Keep::only(2) };
        assert_eq!(minimized.choices, [crash, put(1), Choice::Restart { node: 0 }]);
        assert!(minimized.minimal && minimized.executions < 200, "{}", minimized.executions);
    }
}

#[test]
#[ignore = "slow"]
fn nothing_is_found_where_they_do_not() {
    for contract in ["explicit-sync", "ordered,block=8", "torn-prefix,block=8", "reorder-writes,block=8"] {
        assert_eq!(random(contract).0, None, "{contract}");
    }
}

#[test]
#[ignore = "slow"]
fn every_fault_of_the_contract_is_drawn_and_met() {
    let (failure, counts) = random("torn-prefix,block=8,sync-fail=drops,media=no-space+write-error");
    assert_eq!(failure, None);
    for kind in [ChoiceKind::Crash, ChoiceKind::Disk] {
        let count = counts[kind as usize];
        assert!(count.applied > 100 && count.applied <= count.drawn, "{kind:?}: {count:?}");
    }
    let (_, quiet) = random("torn-prefix,block=8");
    assert_eq!(quiet[ChoiceKind::Disk as usize].drawn, 0);
}

/// Recovers from every state of a workload of `puts` requests at node 1.
fn explore(contract: &str, puts: u32, crashes: u32) -> CrashReport {
    let mut run = store(contract);
    let workload: Vec<Choice> = (1..=puts).map(put).collect();
    crash_states(&mut *run, 1, &workload, CrashOptions { crashes, ..CrashOptions::default() }, &mut |_| true)
        .expect("a valid setup")
}

#[test]
fn every_state_of_a_workload_is_recovered_from() {
    // A put writes three blocks and syncs. Crash points: after the write, where any of 2^3 sets survives;
    // after the sync and after the call, where everything is durable. A record is torn where its last block
    // survives and another one does not: 3 of the 8. The put's lost write leaves the image of the put before.
    for puts in 1..=3 {
        let report = explore("posix-min,block=8", puts, 1);
        let puts = u64::from(puts);
        let counts = &report.counts;
        assert_eq!((counts.points, counts.sets, counts.states), (3 * puts, 10 * puts, 10 * puts));
        assert_eq!((counts.images, counts.failing, counts.complete), (7 * puts + 1, 3 * puts, true));
        assert_eq!(report.broken.len(), 1, "one fingerprint");
        assert_eq!(report.broken[0].violation.property, "node-starts");
        assert_eq!(report.broken[0].states, 3 * puts);
    }
}

#[test]
fn only_states_that_the_contract_permits_are_recovered_from() {
    // What survives of a put's three blocks: nothing or all of them; or a prefix.
    for (contract, states) in
        [("explicit-sync", 1), ("reorder-writes", 2), ("torn-prefix", 4), ("immediate", 1)]
    {
        let report = explore(&format!("{contract},block=8"), 1, 1);
        assert_eq!((report.counts.states, report.counts.failing), (states + 2, 0), "{contract}");
    }
}

#[test]
fn recoveries_are_crashed_too() {
    // Each of the 7 states that are recovered from has two crash points more: after the directory's sync, and
    // after the start. Nothing is pending at either.
    let once = explore("posix-min,block=8", 1, 1);
    let twice = explore("posix-min,block=8", 1, 2);
    let sound = once.counts.states - once.counts.failing;
    assert_eq!(twice.counts.states, once.counts.states + 2 * sound);
    assert_eq!(twice.broken, once.broken);
}

#[test]
fn an_exploration_that_is_cut_short_says_so() {
    let mut run = store("posix-min,block=8");
    let mut explore = |options, should_continue: bool| {
        crash_states(&mut *run, 1, &[put(1)], options, &mut |_| should_continue).unwrap().counts.complete
    };
    let all = CrashOptions::default();
    assert!(explore(all, true));
    assert!(!explore(all, false));
    assert!(!explore(CrashOptions { sets_max: 7, ..all }, true));
    assert!(!explore(CrashOptions { executions_max: 12, ..all }, true));
}

#[test]
#[ignore = "slow"]
fn an_audit_shows_what_each_contract_hides() {
    let contracts =
        ["immediate,block=8", "explicit-sync,block=8", "torn-prefix,block=8", "posix-min,block=8"];
    let options = AuditOptions { seed: SEED, executions: 600, steps: 60, faults: FaultProfile::Heavy };
    let audited = || audit(&mut contracts.map(store), options, &mut |_| true);
    let result = audited();
    assert_eq!(result, audited(), "the same once more");
    assert_eq!((result.executions, result.rows.len()), (600, 1));
    let row = &result.rows[0];
    assert_eq!((row.violation.property.as_str(), row.contract), ("node-starts", 3));
    // A record is torn only where blocks survive in any order.
    assert_eq!(row.executions[..3], [0, 0, 0]);
    assert!(row.executions[3] > 10 && row.first[3].is_some_and(|first| first < 200), "{row:?}");
    assert_eq!(row.first[..3], [None, None, None]);
    // All contracts got the same length; only violations are shorter.
    assert!(result.steps[..3].iter().all(|steps| *steps == 600 * 60), "{:?}", result.steps);
    let execution = executed(&mut *store(contracts[3]), &row.choices);
    assert_eq!(execution.fingerprint(), Some(row.fingerprint), "the choices show it again");
}

#[test]
fn a_checker_that_runs_only_beside_the_model_confirms_a_loss() {
    // Fails each step as a model does, but under conformance as a checker of the target.
    let objects = |seen: &Seen<'_, _>, report: &mut Report| {
        let checker = if seen.watch.conformance { "store" } else { "model-property" };
        report.violation = seen.watch.model.then(|| Violation::new(checker, "durable", String::new()));
    };
    let mut run = open(&target("store", move |_| Ok((log(), after(objects)))).cheap_model(), &[], "");
    let objection = Violation::new("model-property", "durable", String::new());
    let crash = Choice::Crash { node: 0, keep: Keep::NONE };
    let (class, evidence) = classify(&mut *run, 1, &objection, &[crash]);
    assert_eq!(class, Class::Implementation, "{evidence}");
}
