//! The actions of guided search keep to the contract.

use crate::common::{run, setup, steps};
use misrule_engine::{Axis, Subject, Varied};
use misrule_search::Options;
use misrule_world::{ChoiceKind, FaultProfile};

#[test]
fn no_action_draws_a_fault_that_the_profile_or_the_contract_lacks() {
    use ChoiceKind::{Clog, Crash, Cut, Disk, Drop, Duplicate};
    let target = misrule_kv::kv();
    for (faults, contract, absent) in [
        (FaultProfile::None, "", &[Crash, Cut, Clog, Disk, Drop, Duplicate][..]),
        (FaultProfile::Default, "fifo,no-crash", &[Crash, Drop, Duplicate]),
    ] {
        let setup = target.setup(&[], contract, &["shape"]).unwrap();
        let outcome = run(&target, &setup, &Options { faults, steps_max: 300, ..steps("frontier", 15_000) });
        assert!(outcome.failures.is_empty());
        // Those need a target without snapshots, a lens that shows progress, and a scenario.
        let idle = ["extend", "climb", "aim"];
        assert!(
            outcome.summary.mutators.iter().all(|it| it.executions > 0 || idle.contains(&it.name.as_str())),
            "{:?}",
            outcome.summary.mutators
        );
        for kind in absent {
            assert_eq!(outcome.summary.choices[*kind as usize].drawn, 0, "{kind:?} with `{contract}`");
        }
    }
}

#[test]
fn actions_fit_clusters_of_any_size() {
    let target = misrule_kv::kv();
    let nodes =
        Axis { subject: Subject::Setting("nodes"), values: ["5", "1", "2"].map(str::to_owned).into() };
    let options =
        Options { varied: Varied { axes: vec![nodes] }, steps_max: 100, ..steps("frontier", 40_000) };
    let outcome = run(&target, &setup(&target, &[("nodes", "5")], &["shape"]), &options);
    assert!(outcome.failures.is_empty() && outcome.summary.steps >= 40_000);
}
