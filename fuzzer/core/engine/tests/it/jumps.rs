//! Clocks that jump: a bug of leases that needs one, from drawn executions to the text of its schedule.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{MODE, found};
use misrule_engine::{Execution, Failure, execute_explicit};
use misrule_world::{
    BootError, Checker, Choice, ChoiceKind, Context, FaultKind, FaultProfile, Fields, Header, Input, Report,
    Rng, Schedule, ScheduleFile, Seen, System, Target, Violation, Vocabulary, target, text,
};
use std::fmt::Display;

/// A server lends a lease to two clients in turn, 100 ticks each. Clients give it up after 90: in time, as
/// long as no clock jumps.
struct Leases(Vocabulary);

#[derive(Clone, Default)]
struct Node {
    holds: bool,
    next: u8,
}

impl Fields for Node {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("holds", &self.holds);
    }
}

impl System for Leases {
    type Node = Node;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Node, BootError> {
        if cx.me() == 0 {
            cx.set_timer(0);
        }
        Ok(Node::default())
    }

    fn handle(&self, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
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

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn kind(&self, _message: &()) -> u8 {
        0
    }
}

struct OneHolder;

impl Checker<Leases> for OneHolder {
    fn reset(&mut self, _seen: &Seen<'_, Leases>, _report: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Leases>, report: &mut Report) {
        if seen.views.iter().filter(|view| view.holds).count() > 1 {
            report.violation = Some(Violation::new("leases", "one-holder", "two clients hold the lease"));
        }
    }
}

fn leases() -> Target {
    target("leases", |_| {
        let kinds = vec!["Grant"];
        let timers = vec!["ends"];
        let timer_ticks = vec![100];
        let vocabulary = Vocabulary { nodes: 3, kinds, timers, timer_ticks, ..Vocabulary::default() };
        Ok((Leases(vocabulary), OneHolder))
    })
}

/// Draws executions with no fault but jumps.
fn failure(contract: &str) -> Option<Failure> {
    let target = leases();
    let mut run = target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap();
    let none = FaultProfile::None.weights(&mut Rng::new(0));
    let jumps = FaultProfile::Custom(none.with(FaultKind::One(ChoiceKind::Jump), 500));
    found(&mut *run, &[], jumps, 20..120, 1_000)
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

    let target = leases();
    let mut world = target.open(&target.setup(&[], &contract, &[]).unwrap()).unwrap();
    let header =
        Header { target: "leases".to_owned(), version: "1".to_owned(), contract, ..Header::default() };
    let schedule = Schedule { choices: failure.minimized.clone(), tail: None };
    let written = ScheduleFile { header, schedule, ..ScheduleFile::default() };
    let vocabulary = world.about().vocabulary.clone();
    let read = text::parse(&text::print(&written, &vocabulary), &vocabulary).unwrap();
    let mut execution = Execution::default();
    execute_explicit(&mut *world, MODE, &read.schedule.choices, &mut execution);
    assert_eq!(execution.fingerprint(), Some(failure.fingerprint));
    assert!(execution.drift.is_empty(), "{:?}", execution.drift);
    assert_eq!(execution.choices, failure.minimized);
    // Within a shorter reach the same jump does not fit.
    let mut near = target.open(&target.setup(&[], &format!("{exact},jumps=1"), &[]).unwrap()).unwrap();
    execute_explicit(&mut *near, MODE, &read.schedule.choices, &mut execution);
    let at = failure.minimized.iter().position(|choice| matches!(choice, Choice::Jump { .. })).unwrap();
    assert_eq!(execution.drift[0], (at as u32, "the contract does not let a clock jump so far"));
}
