//! Faults of links in campaigns: a bug that swizzles find and losses do not, and bounded distances.

use crate::common::{run, setup, steps};
use crate::toy::{Toy, names};
use misrule_engine::{Execution, PLAIN};
use misrule_search::Options;
use misrule_world::{
    Choice, ChoiceKind, Context, FaultKind, FaultProfile, Input, Kinds, NodeId, Rng, Target, mix, system,
};

misrule_world::names! {
    enum Message { Grant, Revoke(u8), Released(u8) }
}

#[derive(Clone, Debug, Default)]
struct Node {
    term: u8,
    revoking: bool,
    holds: bool,
}

const SERVER: NodeId = 0;
const CLIENTS: u8 = 4;

/// A server lends a lease to its clients in turn. It takes the lease back before it lends it again and
/// repeats itself until it is answered, so losses do no harm. The bug: terms are counted modulo the number of
/// clients, so an answer of the last round is taken for one of this round, if it was held that long.
#[expect(clippy::needless_pass_by_value, reason = "the signature of a handler")]
fn handle(node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
    match input {
        Input::Timer(_) => {
            node.revoking = true;
            cx.send(1 + node.term, Message::Revoke(node.term));
            cx.set_timer(0);
        }
        Input::Message { message: Message::Released(term), .. } if node.revoking && term == node.term => {
            node.term = (term + 1) % CLIENTS;
            node.revoking = false;
            cx.send(1 + node.term, Message::Grant);
        }
        Input::Message { message: Message::Grant, .. } => node.holds = true,
        Input::Message { message: Message::Revoke(term), .. } => {
            node.holds = false;
            cx.send(SERVER, Message::Released(term));
        }
        _ => {}
    }
}

fn leases() -> Target {
    let leases = system("leases", |_| {
        let names = names(CLIENTS + 1, Message::NAMES, &["repeat"], &[]);
        Toy { kind: Message::number, ..Toy::new(names, handle) }.booting(|cx| {
            if cx.me() == SERVER {
                cx.set_timer(0);
                cx.send(1, Message::Grant);
            }
            Ok(Node::default())
        })
    });
    let leases =
        leases.invariant("one-holder", |views| views.iter().filter(|view| view.0.holds).count() <= 1);
    leases.target().contract("fifo+loss")
}

#[test]
fn the_minimizer_takes_a_swizzle_apart() {
    let faults =
        FaultProfile::Custom(FaultProfile::None.weights(&mut Rng::new(0)).with(FaultKind::Swizzle, 150));
    let options = Options { faults, steps_max: 3_000, ..steps("random", 300_000) };
    let outcome = run(&leases(), &setup(&leases(), &[], &[]), &options);
    let failure = &outcome.failures[0];
    assert_eq!((failure.violation.property.as_str(), failure.minimal), ("one-holder", true));
    let clogs = |choices: &[Choice]| choices.iter().filter(|c| c.kind() == ChoiceKind::Clog).count();
    assert!(clogs(&failure.found) >= 2, "{:?}", failure.found);
    assert_eq!(clogs(&failure.minimized), 0, "held messages need no clog once others are chosen by hand");
    assert!(outcome.summary.choices[ChoiceKind::Clog as usize].applied > 0);
    assert!(outcome.summary.choices[ChoiceKind::Unclog as usize].applied > 0);
}

#[test]
#[ignore = "slow"]
fn nightly_failures_under_bounded_distances_are_minimized_within_them() {
    let target = crate::common::two_phase_commit();
    let mut setup = setup(&target, &[("bug", "stale-vote-counted")], &[]);
    setup.contract = setup.contract.overridden("reorder=2+loss+dup=1").unwrap();
    let options = steps("random", 3_000_000);
    let outcome = run(&target, &setup, &options);
    let failure = outcome.failures.first().expect("a stale vote counts under this contract too");
    assert!(failure.minimized.len() < failure.found.len() && failure.minimal);
    let mut world = target.open(&setup).unwrap();
    let execution = Execution::of(&mut *world, mix(1), PLAIN, &failure.minimized);
    // What goes beyond them would be skipped.
    assert_eq!((execution.skipped, execution.choices), (0, failure.minimized.clone()));
}
