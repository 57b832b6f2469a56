//! The target as a whole: deterministic, silent without a bug, loud with each.

#![expect(clippy::unwrap_used, reason = "tests")]

use misrule_engine::{Budget, check};
use misrule_search::{Campaign, Options, Outcome, RecoveryWhen};
use misrule_testing::campaign;
use misrule_tokio_kv::{BUGS, tokio_kv};
use misrule_world::{ChoiceKind, FaultProfile};

fn run(bug: &str, contract: &str, steps: u64, recovery: RecoveryWhen) -> Outcome {
    let target = tokio_kv();
    let setup = target.setup(&[("bug", bug)], contract, &[]).unwrap();
    let options = Options {
        guidance: "random".to_owned(),
        stop_after_steps: Some(steps),
        steps_max: 1_000,
        minimize: Budget::NONE,
        recovery,
        ..Options::default()
    };
    campaign(&Campaign { target: &target, setup: &setup, options: &options, corpus: &[] }, &mut ()).unwrap()
}

#[test]
#[ignore = "slow"]
fn nightly_nothing_is_found_without_a_bug() {
    for contract in ["", "clock=within-10%"] {
        let outcome = run("none", contract, 100_000, RecoveryWhen::Sampled);
        assert_eq!(outcome.failures.first().map(|failure| &failure.violation), None, "{contract}");
        let summary = &outcome.summary;
        assert!(summary.choices[ChoiceKind::Crash as usize].applied > 100, "{contract}");
        assert!(summary.calls.answered > 200, "{contract}: {:?}", summary.calls);
    }
}

#[test]
#[ignore = "slow"]
fn nightly_every_recovery_answers_clients() {
    let outcome = run("none", "", 50_000, RecoveryWhen::Always);
    assert_eq!(outcome.failures.first().map(|failure| &failure.violation), None);
}

/// Bugs with a schedule in `adapters/tests/planted/` need a longer campaign. `adapters/tests/it/checkers.rs`
/// replays them.
#[test]
#[ignore = "slow"]
fn each_bug_is_found() {
    let planted = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/planted");
    for (bug, _) in BUGS {
        if planted.join(format!("{bug}.schedule")).exists() {
            continue;
        }
        let outcome = run(bug, "", 1_000_000, RecoveryWhen::Never);
        let found = outcome.failures.first().map(|failure| failure.violation.property.as_str());
        assert_eq!(found, Some("linearizable"), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_two_executions_are_equal() {
    let (target, setup) = (tokio_kv(), tokio_kv().setup(&[], "", &[]).unwrap());
    let (mut one, mut other) = (target.open(&setup).unwrap(), target.open(&setup).unwrap());
    let checked = check(one.as_mut(), other.as_mut(), 1, 50, 300, FaultProfile::Heavy);
    assert!(checked.is_ok(), "{checked:?}");
}

#[test]
#[ignore = "slow"]
fn each_step_of_a_known_failure_can_be_drawn() {
    misrule_testing::assert_drawable(&misrule_tokio_kv::tokio_kv());
}
