//! Recoveries: what the fair driver does, what stalls and what does not.

mod drift;
mod elects;
mod probes;

use crate::common::{SEED, drawn, executed, found, open, replayed, two_phase_commit};
use crate::toy::request;
use elects::elects;
use misrule_engine::{Budget, Failure, RecoveryEnd, replay};
use misrule_world::{Choice, Core, FaultProfile, MessageId, Report, Schedule, Tail, Watch};

const ALL: Choice = Choice::Recover { core: 0b111 };

/// Elections of all nodes in one term: every request for a vote is lost, nobody is elected.
fn all_lose() -> Vec<Choice> {
    let fire = |node| Choice::Timer { node, timer: 0 };
    let lose = |from, to| Choice::Drop(MessageId::new(from, to, 0, 1));
    let links = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];
    (0..3).map(fire).chain(links.map(|(from, to)| lose(from, to))).collect()
}

#[test]
fn a_sound_protocol_recovers_from_everything() {
    let mut world = elects(&[]);
    for (seed, core) in (0..600).zip([0b111, 0b011, 0b101, 0b110].into_iter().cycle()) {
        let execution = drawn(&mut *world, &[Choice::Recover { core }], FaultProfile::Default, seed, 300);
        let recovered = execution.recovery.expect("nothing fails before");
        assert_eq!((recovered.end, execution.violation), (RecoveryEnd::Progressed, None), "seed {seed}");
    }
}

#[test]
fn without_a_policy_a_recovery_refutes_nothing() {
    let shown = replayed(&mut *elects(&[("promises", "no")]), &[ALL]);
    let recovered = shown.recovery.unwrap();
    assert_eq!((recovered.end, recovered.steps, shown.violation), (RecoveryEnd::Unknown, 0, None));
}

/// A planted stall or growth is found, and is as good as any other failure.
fn is_found(bug: &str, checker: &str, property: &str, says: &str) -> Failure {
    let mut world = elects(&[("bug", bug)]);
    let failure = found(&mut *world, &[ALL], FaultProfile::Default, 0..100, 100).expect(bug);
    assert_eq!((failure.violation.checker, failure.violation.property.as_str()), (checker, property));
    assert!(failure.violation.message.contains(says), "{}", failure.violation.message);
    assert!(failure.minimal && matches!(failure.minimized.last(), Some(Choice::Recover { .. })));
    let (first, second) =
        (replayed(&mut *world, &failure.minimized), replayed(&mut *world, &failure.minimized));
    assert_eq!(first, second);
    assert_eq!(first.fingerprint(), Some(failure.fingerprint));
    assert_eq!((first.skipped, first.steps() as usize), (0, failure.minimized.len() - 1));
    assert_eq!(first.recovery.map(|recovered| recovered.end), Some(RecoveryEnd::Stalled));

    // No choice can be left out, and the recovery is of all nodes where that shows it too.
    for at in 0..failure.minimized.len() {
        let mut choices = failure.minimized.clone();
        choices.remove(at);
        let execution = executed(&mut *world, &choices);
        assert_ne!(execution.fingerprint(), Some(failure.fingerprint), "choice {at} can be left out");
    }
    failure
}

#[test]
fn a_candidate_that_never_tries_again_stalls() {
    let failure = is_found("no-retry", "progress", "recovers-after-heal", "n1 waits for a leader of term ");
    let message = &failure.violation.message;
    assert!(message.starts_with("no progress in 400 rounds of fair delivery ("), "{message}");
    assert!(message.ends_with("; no message waits; timers set: none"), "{message}");
    let kinds = |choice: &Choice| matches!(choice, Choice::Timer { .. } | Choice::Recover { .. });
    assert!(failure.minimized.iter().filter(|choice| kinds(choice)).count() >= 3, "{:?}", failure.minimized);
}

#[test]
fn messages_and_disks_without_bound_are_found() {
    is_found("storm", "rate", "messages-bounded", "messages wait");
    let growing =
        is_found("grows", "rate", "disk-bounded", "bytes in 40 rounds without a request (at most 4096)");
    assert_eq!(growing.minimized, [ALL], "it grows whatever happened before");
}

#[test]
fn nodes_that_gave_up_are_started_again() {
    let mut world = elects(&[("bug", "gives-up")]);
    let give_up: Vec<Choice> = (0..3).map(|node| Choice::Timer { node, timer: 0 }).collect();
    let shown = replayed(&mut *world, &[&give_up[..], &[ALL]].concat());
    let restarted = shown.trace.steps.iter().filter(|step| step.recovery).filter_map(|step| step.choice);
    let restarted: Vec<Choice> =
        restarted.filter(|choice| matches!(choice, Choice::Restart { .. })).collect();
    assert_eq!(restarted, [0, 1, 2].map(|node| Choice::Restart { node }));
}

#[test]
fn a_recovery_restarts_and_heals_its_core_and_freezes_the_rest() {
    let before = [
        Choice::Crash { node: 0, keep: misrule_world::Keep::NONE },
        Choice::Cut { from: 0, to: 1 },
        Choice::Cut { from: 1, to: 0 },
        Choice::CrashAt { node: 1, at: 0, keep: misrule_world::Keep::NONE },
        Choice::Timer { node: 2, timer: 0 },
        Choice::Recover { core: 0b011 },
    ];
    let shown = replayed(&mut *elects(&[]), &before);
    assert_eq!((shown.violation, shown.skipped), (None, 0));
    assert_eq!(shown.recovery.unwrap().end, RecoveryEnd::Progressed);
    let begin = &shown.trace.steps[before.len()];
    assert_eq!((begin.choice, begin.recovery), (Some(before[5]), false));
    let effects = begin.details.effects.join(", ");
    assert_eq!(effects, "healed 1->2, cut 1->3, healed 2->1, cut 2->3, cut 3->1, cut 3->2, cut 3->3");
    let steps = &shown.trace.steps[before.len() + 1..];
    assert_eq!(steps.len(), shown.recovery.unwrap().steps as usize);
    assert_eq!(steps[0].choice, Some(Choice::Restart { node: 0 }));
    assert!(steps.iter().all(|step| step.recovery && step.details.node.is_some_and(|node| node < 2)));
    let faults = |choice: &Choice| choice.kind().is_fault() && !matches!(choice, Choice::Restart { .. });
    assert!(!steps.iter().filter_map(|step| step.choice).any(|choice| faults(&choice)));
}

/// Nobody answers, so that all clients soon ask again and again.
#[test]
fn each_client_asks_every_node() {
    for clients in 1..=8 {
        let mut world = elects(&[("clients", &clients.to_string()), ("bug", "no-retry")]);
        let shown = replayed(&mut *world, &[&all_lose()[..], &[ALL]].concat());
        let mut asked = vec![0; clients];
        for step in &shown.trace.steps {
            if let Some(Choice::Request { node, client, .. } | Choice::Retry { node, client }) = step.choice {
                asked[usize::from(client)] |= 1 << node;
            }
        }
        assert_eq!(asked, vec![0b111; clients], "{clients} clients, nodes asked by each");
    }
}

#[test]
fn a_perpetual_partition_refutes_nothing() {
    for (core, end) in [
        (0b001, RecoveryEnd::Unknown),
        (0b100, RecoveryEnd::Unknown),
        (0b000, RecoveryEnd::Unknown),
        (0b011, RecoveryEnd::Progressed),
        (0b111, RecoveryEnd::Progressed),
    ] {
        let shown = replayed(&mut *elects(&[]), &[Choice::Recover { core }]);
        assert_eq!((shown.recovery.unwrap().end, shown.violation), (end, None), "{}", Core(core));
    }
    let choices = [&all_lose()[..], &[Choice::Recover { core: 0b001 }]].concat();
    assert_eq!(replayed(&mut *elects(&[("bug", "no-retry")]), &choices).violation, None);
}

#[test]
fn a_recovery_comes_last() {
    let choices = [ALL, Choice::Timer { node: 0, timer: 0 }];
    let shown = replayed(&mut *elects(&[]), &choices);
    assert_eq!((shown.skipped, shown.choices, shown.recovery), (1, choices[1..].to_vec(), None));
}

#[test]
fn a_recovery_follows_a_tail() {
    let tail = Tail { seed: 3, steps: 40, faults: FaultProfile::Heavy };
    let schedule = Schedule { choices: vec![ALL], tail: Some(tail) };
    let mut world = elects(&[]);
    let drawn = replay(&mut *world, SEED, &schedule, Watch::default(), false, &mut |_, _| {});
    assert_eq!((drawn.steps(), drawn.choices.len(), drawn.choices.last()), (40, 41, Some(&ALL)));
    assert_eq!(replayed(&mut *world, &drawn.choices).trace_hash, drawn.trace_hash);
}

#[test]
fn all_nodes_come_back_where_that_fails_too() {
    let mut world = elects(&[("bug", "no-retry")]);
    let choices = [&all_lose()[..], &[request(0, 0, 1), Choice::Recover { core: 0b110 }]].concat();
    let violation = replayed(&mut *world, &choices).violation.expect("a stall");
    assert!(violation.message.contains("without n1: n2 waits"), "{}", violation.message);
    let failure = Failure::examine(&mut *world, SEED, violation, choices, Budget::default(), &mut |_| true);
    assert_eq!(failure.minimized.last(), Some(&ALL), "{:?}", failure.minimized);
    assert!(failure.violation.message.contains("all nodes run"), "{}", failure.violation.message);
    assert!(!failure.minimized.iter().any(|choice| matches!(choice, Choice::Request { .. })));
}

#[test]
fn other_checkers_fail_in_recoveries_too() {
    let mut world = open(&two_phase_commit(), &[("bug", "commit-on-first-yes")], "");
    let choices = [request(0, 0, 0), Choice::Recover { core: 0b1111 }];
    let shown = replayed(&mut *world, &choices);
    let violation = shown.violation.clone().expect("a commit without every vote");
    assert_eq!(violation.property, "one-outcome");
    assert_eq!(shown.recovery.unwrap().end, RecoveryEnd::Failed);
    let failure =
        Failure::examine(&mut *world, SEED, violation, choices.to_vec(), Budget::default(), &mut |_| true);
    let spelled_out = replayed(&mut *world, &failure.minimized);
    assert_eq!(spelled_out.recovery, None);
    assert_eq!(spelled_out.violation.unwrap().property, "one-outcome");
}

/// Server 3 promises the ballot of server 5, which stays away. The others elect a leader with a lower ballot
/// and decide what clients ask for; server 3 refuses that leader, and learns nothing as long as it stays.
#[test]
fn omnipaxos_leaves_out_a_server_that_promised_a_leader_who_went_away() {
    let mut world = open(&misrule_omnipaxos::omnipaxos(), &[("trim", "off"), ("nodes", "5")], "fifo");
    let mut choices = vec![Choice::Timer { node: 4, timer: 0 }];
    world.reset(SEED, Watch::default(), &mut Report::default());
    world.step(choices[0], &mut Report::default());
    choices.extend(world.enabled().links.waiting(4, 2).map(|(id, _)| Choice::Deliver(id)).take(2));
    choices.push(Choice::Recover { core: 0b0_1111 });
    let shown = replayed(&mut *world, &choices);
    assert_eq!(shown.recovery.unwrap().end, RecoveryEnd::Progressed);
    let decides = |node| {
        let steps = shown.trace.steps.iter().filter(|step| step.details.node == Some(node));
        steps.flat_map(|step| &step.details.changes).filter(|change| change.field == "decided").count() > 1
    };
    assert_eq!([0, 1, 2, 3].map(decides), [true, true, false, true]);
    // Where server 5 comes back too, all five decide.
    let all = replayed(&mut *world, &[&choices[..3], &[Choice::Recover { core: 0b1_1111 }]].concat());
    assert_eq!(all.recovery.unwrap().end, RecoveryEnd::Progressed);
}
