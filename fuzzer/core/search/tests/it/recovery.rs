//! Recoveries in campaigns: which executions end in one, and that nothing else depends on it.

use crate::common::{executions, run, setup, two_phase_commit};
use misrule_engine::{Execution, PLAIN};
use misrule_search::{Options, RecoveryWhen, Summary};
use misrule_world::{Choice, MessageId, NO_CLIENT, Target};

fn campaign(target: &Target, recovery: RecoveryWhen) -> Summary {
    let options = Options { seed: 5, steps_max: 300, recovery, ..executions("random", 600) };
    let outcome = run(target, &setup(target, &[], &[]), &options);
    assert_eq!(outcome.failures, Vec::new());
    outcome.summary
}

#[test]
#[ignore = "slow"]
fn recoveries_change_nothing_else() {
    let target = two_phase_commit();
    let [never, sampled, always] = [RecoveryWhen::Never, RecoveryWhen::Sampled, RecoveryWhen::Always]
        .map(|when| campaign(&target, when));
    assert_eq!((never.recovery.executions, never.recovery.steps), (0, 0));
    assert!(sampled.recovery.executions > 10, "{:?}", sampled.recovery);
    // At most a sixteenth of the steps, and what the last recovery took beyond.
    assert!(sampled.recovery.steps < sampled.steps / 16 + 1_000, "{sampled:?}");
    let counted = always.recovery;
    assert_eq!((counted.executions, counted.progressed, counted.stalled), (600, 600, 0));
    for other in [sampled, always] {
        assert_eq!((other.steps, other.executions), (never.steps, never.executions));
        assert_eq!((other.choices, other.overflow), (never.choices, never.overflow), "no drawn fault more");
    }
}

#[test]
#[ignore = "slow"]
fn campaigns_with_recoveries_are_reproducible() {
    let target = two_phase_commit();
    let [first, second] = [(); 2].map(|()| campaign(&target, RecoveryWhen::Always));
    assert_eq!((first.corpus_digest, first.recovery), (second.corpus_digest, second.recovery));
}

#[test]
fn targets_without_a_policy_have_no_recoveries() {
    let [_, passes] = &misrule_canary::targets()[..] else { panic!("two canaries") };
    assert_eq!(campaign(passes, RecoveryWhen::Always).recovery.executions, 0);
}

#[test]
#[ignore = "slow"]
fn targets_of_this_repository_recover() {
    let omnipaxos = misrule_omnipaxos::omnipaxos;
    for (target, settings, contract) in [
        (two_phase_commit(), &[][..], ""),
        (two_phase_commit(), &[("managers", "2"), ("transactions", "1")], "fsyncgate"),
        (two_phase_commit(), &[("transactions", "4")], "fifo"),
        (omnipaxos(), &[("trim", "off")], "fifo"),
        (omnipaxos(), &[("trim", "off"), ("nodes", "5"), ("batch", "4")], "fifo+loss"),
        (two_phase_commit(), &[], "clock=within-0%,delay=3"),
        (omnipaxos(), &[("trim", "off")], "fifo,clock=within-10%,delay=3"),
        // Links that lose nearly everything do so before the recovery only.
        (two_phase_commit(), &[], "capacity=1"),
        (omnipaxos(), &[("trim", "off")], "fifo,capacity=1"),
    ] {
        let mut setup = setup(&target, settings, &[]);
        setup.contract = target.contract.overridden(contract).expect("known words");
        let options = Options {
            seed: 9,
            steps_max: 1_000,
            recovery: RecoveryWhen::Always,
            ..executions("random", 200)
        };
        let outcome = run(&target, &setup, &options);
        assert_eq!(outcome.failures, Vec::new(), "{settings:?}");
        let counted = outcome.summary.recovery;
        assert_eq!((counted.executions, counted.progressed), (200, 200), "{settings:?}");
    }
}

#[test]
fn a_long_backlog_is_no_stall() {
    let target = misrule_small_raft::small_raft();
    let mut world = target.open(&setup(&target, &[], &[])).unwrap();
    let sync = |node| Choice::Local { node, step: 0 };
    let deliver = |from, to, kind| Choice::Deliver(MessageId::new(from, to, kind, 1));
    // n1 gets the vote of n2, and then appends entries that reach nobody.
    let mut choices = vec![Choice::Timer { node: 0, timer: 0 }; 4];
    choices.extend([sync(0), deliver(0, 1, 0), sync(1), deliver(1, 0, 1)]);
    choices.extend([Choice::Cut { from: 0, to: 1 }, Choice::Cut { from: 0, to: 2 }]);
    choices.extend(vec![Choice::Request { node: 0, operation: 0, argument: 0, client: NO_CLIENT }; 6_000]);
    choices.push(Choice::Recover { core: 0b111 });
    let execution = Execution::of(&mut *world, 1, PLAIN, &choices);
    assert_eq!((execution.skipped, execution.violation), (0, None));
    let rounds = execution.recovery.unwrap().rounds;
    let usual = world.recovery().unwrap().rounds_max;
    assert!(rounds > usual, "the backlog took only {rounds} rounds");
}
