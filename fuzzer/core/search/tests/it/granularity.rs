//! Finer lenses join a campaign whose coverage stalls, and change nothing but its coverage.

use crate::common::{run, setup, two_phase_commit};
use misrule_search::{Options, SnapshotUse, open, refinements};
use misrule_world::Setup;

#[test]
fn every_refinement_makes_points_and_changes_no_execution() {
    for (target, lens) in [(misrule_kv::kv(), "predicates@impl"), (two_phase_commit(), "predicates@model")] {
        let own = setup(&target, &[], &[lens, "shape"]);
        let finer = refinements(&target, &own.lenses);
        assert!(finer.len() >= 7, "{finer:?}");
        let all = Setup { lenses: [own.lenses.clone(), finer].concat(), ..own.clone() };
        let options =
            Options { guidance: "rounds".to_owned(), stop_after_steps: Some(10_000), ..Options::default() };
        let [coarse, fine] = [&own, &all].map(|setup| run(&target, setup, &options).summary);
        assert!(fine.cells.iter().all(|cells| *cells > 1), "{:?} {:?}", fine.lenses, fine.cells);
        assert_eq!(
            (&fine.cells[..2], fine.steps, fine.choices),
            (&coarse.cells[..], coarse.steps, coarse.choices)
        );
    }
}

#[test]
fn no_refinement_lets_a_model_judge_that_did_not() {
    let target = misrule_kv::kv();
    let finer = |lens: &str| refinements(&target, &[lens.to_owned()]).join(",");
    assert!(
        !finer("predicates@impl").contains("@model") && finer("predicates@model").contains("pairs@model")
    );
    assert!(!finer("shape").contains("two-nodes") && !finer("pairs@impl").contains("pairs"));
}

#[test]
fn a_signal_with_nothing_to_read_is_refused() {
    let target = two_phase_commit();
    let error = open(&target, &setup(&target, &[], &["two-nodes"])).err().unwrap();
    assert_eq!(error.0, "the lens `two-nodes` needs the lens `predicates` beside it");
    assert!(open(&target, &setup(&target, &[], &["cell-order"])).is_err());
}

#[test]
#[ignore = "slow"]
fn nightly_snapshots_of_both_kinds_follow_a_change_of_lenses() {
    for target in [two_phase_commit(), misrule_omnipaxos::omnipaxos()] {
        // Few nodes and short executions have few shapes, so coverage soon stalls.
        let setup = target.setup(&[], "fifo,no-crash", &["shape"]).unwrap();
        let options = |snapshots| Options {
            guidance: "frontier".to_owned(),
            refinements: refinements(&target, &setup.lenses),
            shards: 1,
            steps_max: 40,
            stop_after_steps: Some(200_000),
            stop_after_failures: 0,
            recovery: misrule_search::RecoveryWhen::Never,
            snapshots,
            ..Options::default()
        };
        let [on, off] =
            [SnapshotUse::On, SnapshotUse::Off].map(|it| run(&target, &setup, &options(it)).summary);
        assert!(on.cells.get(1) > Some(&0), "{}: {:?}", target.name, on.granularity);
        assert!(on.snapshots.branches > 0 && on.snapshots.off.is_none(), "{:?}", on.snapshots);
        assert_eq!(on.corpus_digest, off.corpus_digest, "{}", target.name);
    }
}
