//! Clocks that jump: a bug of leases that needs one, from drawn executions to the text of its schedule.

use crate::common::{executed, found, open};
use crate::toy::{Toy, names};
use misrule_engine::Failure;
use misrule_world::{
    Choice, ChoiceKind, Context, FaultKind, FaultProfile, Header, Input, Rng, Run, Schedule, ScheduleFile,
    Vocabulary, system, text,
};

#[derive(Clone, Debug, Default)]
struct Node {
    holds: bool,
    next: u8,
}

/// A server lends a lease to two clients in turn, 100 ticks each. Clients give it up after 90: in time, as
/// long as no clock jumps.
fn handle(node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
    match input {
        Input::Timer(_) if cx.me() == 0 => {
            cx.send(1 + node.next, ());
            node.next = 1 - node.next;
            cx.set_timer(0);
        }
        Input::Timer(_) => node.holds = false,
        _ => {
            node.holds = true;
            cx.set_timer_after(0, 90);
        }
    }
}

fn leases(contract: &str) -> Box<dyn Run> {
    let leases = system("leases", |_| {
        let names = Vocabulary { timer_ticks: vec![100], ..names(3, &["Grant"], &["ends"], &[]) };
        Toy::new(names, handle).booting(|cx| {
            if cx.me() == 0 {
                cx.set_timer(0);
            }
            Ok(Node::default())
        })
    });
    let leases =
        leases.invariant("one-holder", |views| views.iter().filter(|view| view.0.holds).count() <= 1);
    open(&leases.target(), &[], contract)
}

/// Draws executions with no fault but jumps.
fn failure(contract: &str) -> Option<Failure> {
    let none = FaultProfile::None.weights(&mut Rng::new(0));
    let jumps = FaultProfile::Custom(none.with(FaultKind::One(ChoiceKind::Jump), 500));
    found(&mut *leases(contract), &[], jumps, 20..120, 1_000)
}

#[test]
fn a_jump_breaks_a_lease_and_stays_in_the_minimized_schedule() {
    let exact = "fifo,clock=within-0%,delay=5";
    assert_eq!(failure(exact), None, "clocks that agree keep leases apart");
    let contract = format!("{exact},jumps=50");
    let failure = failure(&contract).unwrap();
    assert_eq!((failure.violation.property.as_str(), failure.minimal), ("one-holder", true));
    let jumps = failure.minimized.iter().filter(|choice| choice.kind() == ChoiceKind::Jump).count();
    assert_eq!((jumps, failure.minimized.len()), (1, 5), "{:?}", failure.minimized);

    let mut world = leases(&contract);
    let header =
        Header { target: "leases".to_owned(), version: "1".to_owned(), contract, ..Header::default() };
    let schedule = Schedule { choices: failure.minimized.clone(), tail: None };
    let written = ScheduleFile { header, schedule, ..ScheduleFile::default() };
    let vocabulary = world.about().vocabulary.clone();
    let read = text::parse(&text::print(&written, &vocabulary), &vocabulary).unwrap();
    let execution = executed(&mut *world, &read.schedule.choices);
    assert_eq!(execution.fingerprint(), Some(failure.fingerprint));
    assert!(execution.drift.is_empty(), "{:?}", execution.drift);
    assert_eq!(execution.choices, failure.minimized);
    // Within a shorter reach the same jump does not fit.
    let execution = executed(&mut *leases(&format!("{exact},jumps=1")), &read.schedule.choices);
    let at = failure.minimized.iter().position(|choice| matches!(choice, Choice::Jump { .. })).unwrap();
    assert_eq!(execution.drift[0], (at as u32, "the contract does not let a clock jump so far"));
}
