//! Campaigns as calls in a test.

use super::Sandbox;
use crate::toy::toy;
use crate::{Campaign, CampaignResult};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

fn campaign(sandbox: &Sandbox) -> Campaign {
    Campaign::new(toy()).regressions(sandbox.0.join("saved")).executions(50).steps_max(300)
}

fn found(sandbox: &Sandbox) -> String {
    campaign(sandbox).seed(2).run().failures()[0].schedule.clone()
}

/// What `assert_ok` panics with.
fn complaint(result: &CampaignResult) -> String {
    *catch_unwind(AssertUnwindSafe(|| result.assert_ok())).unwrap_err().downcast().unwrap()
}

fn saved(sandbox: &Sandbox) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(sandbox.0.join("saved/toy")).into_iter().flatten();
    entries.map(|entry| entry.unwrap().path()).collect()
}

#[test]
fn a_failure_panics_with_its_report_and_is_replayed_first_next_time() {
    let sandbox = Sandbox::new();
    let first = campaign(&sandbox).seed(2).out(sandbox.0.join("run")).run();
    assert!(!first.is_ok() && saved(&sandbox).is_empty(), "only `assert_ok` saves");
    let text = complaint(&first);
    assert!(text.contains("FAILED  count-bounded: a node counts 5, more than 4"), "{text}");
    assert!(text.contains("seed 2") && !text.contains("misrule replay"), "{text}");
    let [file] = &saved(&sandbox)[..] else { panic!("{text}") };
    assert!(text.contains(file.to_str().unwrap()), "{text}");
    assert_eq!(sandbox.run(&format!("replay {}", file.display())).last("verdict"), "fail");

    let second = campaign(&sandbox).seed(3).run();
    assert_eq!((second.executions(), second.failures()[0].file.as_ref()), (0, Some(file)));
    assert!(complaint(&second).contains("FAILED  count-bounded"));
    assert_eq!(saved(&sandbox).len(), 1);
}

#[test]
fn a_saved_schedule_concerns_only_campaigns_that_could_find_it() {
    let sandbox = Sandbox::new();
    complaint(&campaign(&sandbox).seed(2).out(sandbox.0.join("run")).run());
    campaign(&sandbox).set("safe", "on").run().assert_ok();
    assert!(campaign(&sandbox).contract("capacity=7").run().executions() > 0);
}

#[test]
fn a_saved_schedule_that_passes_is_a_guard_and_a_damaged_one_an_error() {
    let sandbox = Sandbox::new();
    let schedule = found(&sandbox);
    sandbox.write("saved/toy/fixed.schedule", &schedule.replace("contract", "set safe=on\ncontract"));
    let result = campaign(&sandbox).set("safe", "on").run();
    assert!(result.is_ok() && result.executions() == 50, "{result}");
    sandbox.write("saved/toy/merged.schedule", &format!("{schedule}<<<<<<< HEAD\n"));
    let error = campaign(&sandbox).try_run().unwrap_err().to_string();
    assert!(error.contains(&format!("merged.schedule:{}:1", schedule.lines().count() + 1)), "{error}");
}

#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
#[test]
#[ignore = "slow"]
fn a_result_says_whether_snapshots_were_used() {
    use crate::SnapshotUse::{Off, On};
    let sandbox = Sandbox::new();
    let guided = || campaign(&sandbox).set("safe", "on").strategy("frontier").executions(1_000);
    let [on, off] = [On, Off].map(|snapshots| guided().snapshots(snapshots).run().snapshot_branches());
    assert!(on > 0 && off == 0, "{on}, {off}");
}

#[test]
fn campaigns_in_parallel_threads_have_the_results_of_the_command() {
    let sandbox = Sandbox::new();
    let digest = |seed| campaign(&sandbox).set("safe", "on").seed(seed).run().corpus_digest();
    let digests = std::thread::scope(|scope| {
        [7, 8, 9, 7]
            .map(|seed| (seed, scope.spawn(move || digest(seed))))
            .map(|(seed, thread)| (seed, thread.join().unwrap()))
    });
    for (seed, digest) in digests {
        let ran =
            sandbox.run(&format!("fuzz toy --set safe=on --executions 50 --steps-max 300 --seed {seed}"));
        assert_eq!(ran.last("corpus_digest"), digest, "seed {seed}");
    }
}

#[test]
fn wrong_options_are_errors_and_never_a_pass() {
    let sandbox = Sandbox::new();
    let new = || campaign(&sandbox);
    for (campaign, text) in [
        (new().set("saef", "on"), "safe"),
        (new().strategy("randm"), "did you mean `random`?"),
        (new().until("count-bouned"), "unknown property"),
        (new().steps(0), "more than 0"),
        (new().steps_max(0), "from 1 to"),
    ] {
        let error = campaign.try_run().unwrap_err().to_string();
        assert!(error.contains(text), "{error}");
    }
}

#[test]
fn a_campaign_replays_its_own_schedule_even_if_the_minimizer_added_a_fault() {
    let sandbox = Sandbox::new();
    let calm = || campaign(&sandbox).faults("none").seed(2);
    let schedule = calm().run().failures()[0].schedule.clone();
    let (header, choices) = schedule.split_once("\n\n").unwrap();
    sandbox.write("saved/toy/a.schedule", &format!("{header}\n\ncut 1->2\nheal 1->2\n{choices}"));
    let result = calm().run();
    assert!(result.executions() == 0 || !result.warnings().is_empty(), "it was skipped: {result}");
}

#[test]
fn a_saved_schedule_that_has_drifted_is_no_pass() {
    let sandbox = Sandbox::new();
    let schedule = found(&sandbox);
    let drifted = schedule.replace("contract", "set safe=on\ncontract").replace("Low 1", "Low 99");
    sandbox.write("saved/toy/a.schedule", &drifted);
    let result = campaign(&sandbox).set("safe", "on").steps_max(50).run();
    assert!(result.executions() == 50 && result.warnings()[0].contains("drift"), "{result}");
    assert!(complaint(&result).contains("a saved schedule has drifted"));
}

#[test]
fn a_second_contract_overrides_only_what_it_names() {
    let sandbox = Sandbox::new();
    let safe = || campaign(&sandbox).set("safe", "on").seed(1).steps_max(50);
    let chained = safe().contract("fifo,down=1").contract("no-crash").run();
    assert_eq!(chained.corpus_digest(), safe().contract("fifo,no-crash").run().corpus_digest());
    assert_ne!(chained.corpus_digest(), safe().contract("no-crash").run().corpus_digest());
    assert!(safe().contract("fifoo").contract("no-crash").try_run().is_err());
}

#[test]
fn a_saved_schedule_that_is_not_replayed_is_named_with_the_reason() {
    let sandbox = Sandbox::new();
    let schedule = found(&sandbox);
    sandbox.write("saved/toy/a.schedule", &schedule);
    let result = campaign(&sandbox).contract("capacity=7").seed(2).run().to_string();
    assert!(result.contains("a.schedule: it has another contract"), "{result}");
    sandbox.write("saved/toy/a.schedule", &schedule.replace(" Low ", " Renamed "));
    let error = campaign(&sandbox).try_run().unwrap_err().to_string();
    assert!(error.contains("`Renamed`") && error.ends_with("or delete it."), "{error}");
}
