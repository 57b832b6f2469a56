//! `check` is silent about a deterministic target and names the first difference of one that is not; the
//! causal cone leaves out what has no part.

use crate::common::{open, replayed, setup, two_phase_commit};
use crate::toy::{Toy, names};
use misrule_engine::explain::causes;
use misrule_engine::{check, replay};
use misrule_world::{Choice, Context, FaultProfile, Input, MessageId, Schedule, Tail, Target, Watch, system};
use std::cell::Cell;
use std::collections::BTreeMap;

thread_local! {
    static LEAK: Cell<u64> = const { Cell::new(0) };
}

/// Two nodes that send each other what a timer counted; the fifth count comes from outside the world.
fn leaky(leaks: bool) -> Target {
    let handle = move |count: &mut u64, input, cx: &mut Context<u64>| match input {
        Input::Timer(_) => {
            *count += 1;
            if *count == 5 && leaks {
                LEAK.set(LEAK.get() + 1);
                *count += LEAK.get();
            }
            cx.set_timer(0);
            cx.send(1 - cx.me(), *count);
        }
        Input::Message { message, .. } => *count = (*count).max(message),
        Input::Local(_) | Input::Request { .. } => {}
    };
    system("leaky", move |_| Toy::new(names(2, &["Count"], &["tick"], &[]), handle).ticking()).target()
}

#[test]
#[ignore = "slow"]
fn a_deterministic_target_does_not_differ() {
    for (target, setup) in [
        (two_phase_commit(), setup(&two_phase_commit(), &[], &["pairs@model", "waiting@impl"])),
        (leaky(false), setup(&leaky(false), &[], &[])),
    ] {
        let mut one = target.open(&setup).unwrap();
        let mut other = target.open(&setup).unwrap();
        let first = check(&mut *one, &mut *other, 5, 50, 200, FaultProfile::Default).unwrap();
        let again = check(&mut *one, &mut *other, 5, 50, 200, FaultProfile::Default).unwrap();
        assert_eq!(first, again);
    }
}

#[test]
fn a_leak_is_located() {
    let [mut one, mut other] = [(); 2].map(|()| open(&leaky(true), &[], ""));
    let difference = check(&mut *one, &mut *other, 5, 50, 200, FaultProfile::None).unwrap_err();
    assert_eq!(difference.execution, 1);
    // Only what differs is told: the message that the node sent, not the timer that fired.
    let sent = |line: &str| line.starts_with("sent ");
    assert!(sent(&difference.first) && sent(&difference.second), "{difference:?}");
    assert_ne!(difference.first, difference.second);
}

#[test]
fn the_causes_of_a_step_leave_out_what_has_no_part() {
    let mut run = open(&leaky(false), &[], "");
    let tick = |node| Choice::Timer { node, timer: 0 };
    let deliver = |from, to| Choice::Deliver(MessageId::new(from, to, 0, 1));
    let replayed = replayed(&mut *run, &[tick(0), tick(1), tick(1), deliver(0, 1), tick(0)]);
    assert_eq!(replayed.skipped, 0);
    assert_eq!(causes(&replayed.trace, 4), [1, 3, 4], "who wrote the count last, and the send");
    assert_eq!(causes(&replayed.trace, 5), [1, 5], "node 1 heard of nothing");
}

#[test]
fn a_restart_depends_on_the_last_write() {
    let mut run = open(&misrule_kv::kv(), &[], "");
    let schedule = Schedule {
        choices: Vec::new(),
        tail: Some(Tail { seed: 1, steps: 3_000, faults: FaultProfile::Heavy }),
    };
    let trace = replay(&mut *run, 1, &schedule, Watch::default(), true, &mut |_, _| {}).trace;
    let says = |at: usize, words| trace.steps[at].details.effects.iter().any(|line| line.starts_with(words));
    let mut last_writes = BTreeMap::new();
    let mut checked = 0;
    for (at, step) in trace.steps.iter().enumerate() {
        if let Some(Choice::Restart { node }) = step.choice {
            let Some(write) = last_writes.remove(&Some(node)) else { continue };
            // A sync may follow the write.
            assert!(
                causes(&trace, at).iter().any(|cause| (write..at).contains(cause) && says(*cause, "disk ")),
                "{at}"
            );
            checked += 1;
        } else if says(at, "disk write") {
            last_writes.insert(step.details.node, at);
        }
    }
    assert!(checked > 10, "{checked}");
}
