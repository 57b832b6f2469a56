//! Faults of links in campaigns: a bug that swizzles find and losses do not, and bounded distances.

use crate::common::{run, setup};
use misrule_engine::{Execution, IfDisabled, Mode, execute_explicit};
use misrule_search::{Options, Outcome};
use misrule_world::{
    BootError, Checker, Choice, ChoiceKind, Context, FaultKind, FaultProfile, Fields, Input, NodeId, Report,
    Rng, Seen, Setting, System, Target, Violation, Vocabulary, Watch, mix, target,
};
use std::fmt::Display;

/// A server lends a lease to its clients in turn. It takes the lease back before it lends it again and
/// repeats itself until it is answered, so losses do no harm. The bug: terms are counted modulo the number of
/// clients, so an answer of the last round is taken for one of this round, if it was held that long.
struct Leases {
    vocabulary: Vocabulary,
    clients: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Message {
    Grant,
    Revoke(u8),
    Released(u8),
}

#[derive(Debug)]
enum Node {
    Server { term: u8, revoking: bool },
    Client { holds: bool },
}

#[derive(Clone, Default)]
struct Holds(bool);

impl Fields for Holds {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("holds", &self.0);
    }
}

const SERVER: NodeId = 0;

impl System for Leases {
    type Node = Node;
    type Message = Message;
    type View = Holds;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        if cx.me() != SERVER {
            return Ok(Node::Client { holds: false });
        }
        cx.set_timer(0);
        cx.send(1, Message::Grant);
        Ok(Node::Server { term: 0, revoking: false })
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        match (node, input) {
            (Node::Server { term, revoking }, Input::Timer(_)) => {
                *revoking = true;
                cx.send(1 + *term, Message::Revoke(*term));
                cx.set_timer(0);
            }
            (Node::Server { term, revoking }, Input::Message { message, .. })
                if *revoking && message == Message::Released(*term) =>
            {
                (*term, *revoking) = ((*term + 1) % self.clients, false);
                cx.send(1 + *term, Message::Grant);
            }
            (Node::Client { holds }, Input::Message { message: Message::Grant, .. }) => *holds = true,
            (Node::Client { holds }, Input::Message { message: Message::Revoke(term), .. }) => {
                *holds = false;
                cx.send(SERVER, Message::Released(term));
            }
            _ => {}
        }
    }

    fn view(&self, node: &Node, out: &mut Holds) {
        out.0 = matches!(node, Node::Client { holds: true });
    }

    fn kind(&self, message: &Message) -> u8 {
        match message {
            Message::Grant => 0,
            Message::Revoke(_) => 1,
            Message::Released(_) => 2,
        }
    }
}

struct OneHolder;

impl Checker<Leases> for OneHolder {
    fn reset(&mut self, _seen: &Seen<'_, Leases>, _report: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Leases>, report: &mut Report) {
        if seen.views.iter().filter(|view| view.0).count() > 1 {
            report.violation.get_or_insert(Violation::new(
                "leases",
                "one-holder",
                "two clients hold the lease",
            ));
        }
    }
}

fn leases() -> Target {
    target("leases", |setup| {
        let clients = setup.settings.integer("clients") as u8;
        let vocabulary = Vocabulary {
            nodes: clients + 1,
            kinds: vec!["Grant", "Revoke", "Released"],
            timers: vec!["repeat"],
            ..Vocabulary::default()
        };
        Ok((Leases { vocabulary, clients }, OneHolder))
    })
    .setting(Setting::integer("clients", 2, 20, 6, "how many"))
    .contract("fifo+loss")
}

/// No faults but this one, and what ends it.
fn only(kind: FaultKind, weight: u16) -> FaultProfile {
    FaultProfile::Custom(FaultProfile::None.weights(&mut Rng::new(0)).with(kind, weight))
}

fn lease_campaign(seed: u64, clients: &str, faults: FaultProfile, steps: u64) -> Outcome {
    let target = leases();
    let setup = setup(&target, &[("clients", clients)], &[]);
    let options = Options {
        seed,
        guidance: "random".to_owned(),
        faults,
        stop_after_steps: Some(steps),
        steps_max: 3_000,
        ..Options::default()
    };
    run(&target, &setup, &options)
}

#[test]
fn the_minimizer_takes_a_swizzle_apart() {
    let outcome = lease_campaign(1, "4", only(FaultKind::Swizzle, 150), 300_000);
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
    let options =
        Options { guidance: "random".to_owned(), stop_after_steps: Some(3_000_000), ..Options::default() };
    let outcome = run(&target, &setup, &options);
    let failure = outcome.failures.first().expect("a stale vote counts under this contract too");
    assert!(failure.minimized.len() < failure.found.len() && failure.minimal);
    let mut world = target.open(&setup).unwrap();
    let mut execution = Execution::default();
    let mode = Mode { seed: mix(1), watch: Watch::default(), if_disabled: IfDisabled::Skip };
    execute_explicit(&mut *world, mode, &failure.minimized, &mut execution);
    // What goes beyond them would be skipped.
    assert_eq!((execution.skipped, execution.choices), (0, failure.minimized.clone()));
}
