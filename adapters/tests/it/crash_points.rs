//! Nodes of targets with a model stop in the middle of calls, and the model goes on.

use misrule_testing::{Also, Drive, Driver, open};
use misrule_world::{CRASH_POINT, Choice, Keep, Target};

/// Drives a target at random, with crash points at any node. Returns how often one was passed.
fn drive(target: &Target, contract: &str, given: &[(&str, &str)]) -> u64 {
    let mut run = open(target, given, contract, &[]);
    let crash: Also = |node, rng| Choice::CrashAt {
        node,
        keep: Keep::prefix(rng.below(3) as u16),
        at: rng.below(4) as u16,
    };
    let drive = Drive { steps: 200_000, also: Some(crash), ..Drive::default() };
    assert_eq!(Driver::default().drive(&mut *run, drive).violation, None, "{} {contract}", target.name);
    let tally = run.about().tally;
    assert_eq!(tally.deviations.len(), 1, "{:?}", tally.deviations);
    assert_eq!(tally.deviations[0].0, CRASH_POINT);
    assert_eq!(tally.steps_followed - tally.steps_walked, tally.deviations[0].1);
    tally.deviations[0].1
}

#[test]
#[ignore = "slow"]
fn models_go_on_after_crash_points() {
    let omnipaxos = misrule_omnipaxos::omnipaxos();
    let commit = misrule_two_phase_commit::two_phase_commit();
    for disk in ["explicit-sync", "immediate", "ordered"] {
        let deviations =
            drive(&omnipaxos, &format!("fifo,{disk}"), &[("trim", "off")]) + drive(&commit, disk, &[]);
        // Each crash point that is passed counts once, and so does the start after it.
        assert!(deviations > 1_000, "{disk}: {deviations}");
    }
}
