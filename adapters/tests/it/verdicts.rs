//! The verdict of a schedule depends on the target, the contract and the checks, and on no other option.

use crate::common::Folder;
use misrule_testing::{Drive, Driver, open};
use misrule_world::{Choice, FaultProfile, Report, Rng, Run, Target, Violation, Watch};
use serde_json::Value;

const STEPS: u64 = 250;

/// The step that failed, counted from 1, and how.
type Verdict = Option<(usize, Violation)>;

/// Executes the choices. Before the one at `restores`, it takes a snapshot, runs on, and returns to it.
fn verdict(
    run: &mut dyn Run,
    seed: u64,
    watch: Watch,
    choices: &[Choice],
    restores: Option<usize>,
) -> Verdict {
    let mut report = Report::default();
    run.reset(seed, watch, &mut report);
    for (at, choice) in choices.iter().enumerate() {
        if restores == Some(at)
            && let Some(snapshot) = run.save()
        {
            for choice in &choices[at..choices.len() - 1] {
                run.step(*choice, &mut report);
            }
            assert!(run.restore(&snapshot, watch));
        }
        run.step(*choice, &mut report);
        if let Some(violation) = report.violation.take() {
            return Some((at + 1, violation));
        }
    }
    None
}

/// Draws a schedule, and compares its verdict under other options. Returns whether it fails.
fn compare(target: &Target, settings: &[(&str, &str)], seed: u64) -> bool {
    let mut rng = Rng::new(seed);
    // The model is a check, so it is on in all runs of a schedule or in none.
    let model = rng.chance(1, 2);
    let plain = Watch { keys: false, model, conformance: model, trace: false };
    let mut run = open(target, settings, "", &[]);
    let mut choices = Vec::new();
    let drive = Drive { seed, steps: STEPS, length: STEPS, watch: plain, also: None };
    Driver::new(FaultProfile::Heavy).drive_seen(&mut *run, drive, &mut |_, choice| choices.push(choice));
    let expected = verdict(&mut *run, seed, plain, &choices, None);
    // A model that only guides runs for its lenses alone, and must not show in the verdict either.
    let lenses: Vec<&str> = target.lenses.iter().copied().filter(|_| rng.chance(1, 2)).collect();
    let mut with_lenses = open(target, settings, "", &lenses);
    let restores = Some(rng.below(choices.len() as u32) as usize);
    for (watch, restores) in [
        (Watch { keys: true, ..plain }, None),
        (Watch { trace: true, ..plain }, None),
        (Watch { keys: true, trace: true, ..plain }, None),
        (Watch { keys: true, ..plain }, restores),
        (plain, restores),
    ] {
        let found = verdict(&mut *with_lenses, seed, watch, &choices, restores);
        assert_eq!(
            found, expected,
            "{} {settings:?}, seed {seed}: {watch:?} {lenses:?} {restores:?}",
            target.name
        );
    }
    expected.is_some()
}

fn targets() -> [Target; 5] {
    [
        misrule_kv::kv(),
        misrule_omnipaxos::omnipaxos(),
        misrule_raft::raft(),
        misrule_small_raft::small_raft(),
        misrule_two_phase_commit::two_phase_commit(),
    ]
}

#[test]
#[ignore = "slow"]
fn lenses_snapshots_and_tracing_change_no_verdict() {
    let mut failing = 0;
    let mut all = 0;
    for target in targets() {
        let bugs = target.bugs.iter().map(|(bug, _)| vec![("bug", *bug)]);
        for settings in bugs.chain([Vec::new()]) {
            for _ in 0..3 {
                all += 1;
                failing += u64::from(compare(&target, &settings, all));
            }
        }
    }
    assert!((5..all).contains(&failing), "{failing} of {all} schedules fail");
}

/// What a campaign executed, and how it judged that.
fn judged(told: &Value) -> Vec<Value> {
    let failures = told["failures"].as_array().into_iter().flatten();
    let failures = failures.flat_map(|failure| [&failure["fingerprint"], &failure["count"]]);
    [&told["verdict"], &told["steps"], &told["corpus_digest"]].into_iter().chain(failures).cloned().collect()
}

#[test]
#[ignore = "slow"]
fn workers_change_no_verdict() {
    let folder = Folder::new("verdicts");
    let mut rng = Rng::new(1);
    let mut failing = 0;
    let mut all = 0;
    for target in targets() {
        for _ in 0..4 {
            let bug = target.bugs.get(rng.below(target.bugs.len() as u32 + 1) as usize);
            let bug = bug.map_or_default(|(bug, _)| format!("--set bug={bug}"));
            let guidance = ["mixed", "rounds", "frontier"][rng.below(3) as usize];
            let line = format!(
                "fuzz {} {bug} --seed {all} --strategy {guidance} --faults heavy --executions 60 \
                 --steps-max 250 \
                 --stop-after 0 --no-minimize --json",
                target.name
            );
            let alone = folder.json(&format!("{line} --workers 0"));
            let shared = folder.json(&format!("{line} --workers {}", 1 + rng.below(3)));
            assert_eq!(judged(&alone), judged(&shared), "{line}");
            // A worker has judged this schedule, from a snapshot and with lenses. A replay has none of them.
            for failure in shared["failures"].as_array().unwrap() {
                let replayed = folder.json(&format!("replay --json {}", failure["path"].as_str().unwrap()));
                assert_eq!(replayed["fingerprint"], failure["fingerprint"], "{line}");
            }
            all += 1;
            failing += u64::from(shared["verdict"] == "fail");
        }
    }
    assert!((3..all).contains(&failing), "{failing} of {all} campaigns fail");
}

#[test]
fn without_conformance_no_default_lens_runs_the_model() {
    let folder = Folder::new("conformance-off");
    for (conformance, runs_model) in [("always", true), ("off", false)] {
        let line =
            format!("fuzz two-phase-commit --seed 1 --steps 500 --workers 0 --conformance {conformance}");
        let output = folder.expect(&line, 0);
        assert_eq!(String::from_utf8_lossy(&output.stdout).contains("@model"), runs_model, "{output:?}");
    }
}
