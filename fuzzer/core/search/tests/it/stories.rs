//! The mutators that tell stories find bugs of their kinds, and keep to the fault model.

use crate::common::{run, setup};
use misrule_engine::{Axis, Budget, Subject, Varied};
use misrule_search::Options;
use misrule_world::{ChoiceKind, FaultProfile};

fn frontier(steps: u64) -> Options {
    Options { guidance: "frontier".to_owned(), stop_after_steps: Some(steps), ..Options::default() }
}

#[test]
#[ignore = "slow"]
fn a_move_finds_what_rounds_takes_a_minute_for() {
    let target = misrule_kv::kv();
    for bug in ["parked-reads-unconfirmed", "adjacent-reads-coalesced"] {
        let setup = setup(&target, &[("bug", bug), ("model", "off")], &["predicates@impl", "shape"]);
        let options = Options { minimize: Budget::NONE, ..frontier(3_000_000) };
        let summary = run(&target, &setup, &options).summary;
        let finders: Vec<&str> =
            summary.mutators.iter().filter(|it| it.failures > 0).map(|it| &*it.name).collect();
        assert!(
            ["hold", "swing", "probe", "retell"].iter().any(|story| finders.contains(story)),
            "{bug}: {finders:?}"
        );
    }
}

#[test]
fn no_story_draws_a_fault_that_the_profile_or_the_contract_lacks() {
    use ChoiceKind::{Clog, Crash, Cut, Disk, Drop, Duplicate};
    let target = misrule_kv::kv();
    for (faults, contract, absent) in [
        (FaultProfile::None, "", &[Crash, Cut, Clog, Disk, Drop, Duplicate][..]),
        (FaultProfile::Default, "fifo,no-crash", &[Crash, Drop, Duplicate]),
    ] {
        let setup = target.setup(&[], contract, &["shape"]).unwrap();
        let outcome = run(&target, &setup, &Options { faults, steps_max: 300, ..frontier(15_000) });
        assert!(outcome.failures.is_empty());
        assert!(
            outcome
                .summary
                .mutators
                .iter()
                .all(|it| it.executions > 0 || ["splice", "extend"].contains(&&*it.name)),
            "{:?}",
            outcome.summary.mutators
        );
        for kind in absent {
            assert_eq!(outcome.summary.choices[*kind as usize].drawn, 0, "{kind:?} with `{contract}`");
        }
    }
}

#[test]
fn stories_fit_clusters_of_any_size() {
    let target = misrule_kv::kv();
    let nodes =
        Axis { subject: Subject::Setting("nodes"), values: ["5", "1", "2"].map(str::to_owned).into() };
    let options = Options { varied: Varied { axes: vec![nodes] }, steps_max: 100, ..frontier(40_000) };
    let outcome = run(&target, &setup(&target, &[("nodes", "5")], &["shape"]), &options);
    assert!(outcome.failures.is_empty() && outcome.summary.steps >= 40_000);
}
