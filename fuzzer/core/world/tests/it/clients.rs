//! Clients: their choices, and how steps report them.

use crate::toy::{Stepper, Toy, names};
use misrule_world::{
    Answer, Argument, Call, CallCounts, Checker, Choice, ChoiceKind, ClientEvent, Context, Input, Keep,
    Keyed, KeyedValues, MessageId, NO_CLIENT, Operation, Report, Seen, Vocabulary,
};
use std::fmt::Display;

const GET: u8 = 0;
const PUT: u8 = 1;
const TWICE: u8 = 2;
/// What an operator asks for.
const TRIM: u8 = 3;

#[derive(Clone, Debug)]
struct Pass {
    operation: u8,
    argument: u32,
    call: Option<Call>,
    #[expect(dead_code, reason = "seen in traces")]
    retry: bool,
}

type Relay = Toy<[u16; 2], Pass>;

/// Two nodes without a replica: node 1 passes each call on to node 2, which answers it from what it holds.
/// Node 2 writes to its log before and after it answers a put.
fn handle(held: &mut [u16; 2], input: Input<Pass>, cx: &mut Context<Pass>) {
    let Pass { operation, argument, call, .. } = match input {
        Input::Request { operation, argument, call, retry } if cx.me() == 0 => {
            return cx.send(1, Pass { operation, argument, call, retry });
        }
        Input::Request { operation, argument, call, retry } => Pass { operation, argument, call, retry },
        Input::Message { message, .. } => message,
        Input::Timer(_) | Input::Local(_) => return,
    };
    let Keyed { key, value, .. } = Keyed::of(argument);
    let answer = match operation {
        GET => match held[usize::from(key)] {
            0 => Answer::Nothing,
            value => Answer::Number(u32::from(value)),
        },
        PUT => {
            held[usize::from(key)] = value;
            let _ = cx.disk().append(b"x");
            Answer::Nothing
        }
        _ => Answer::Failed,
    };
    let Some(call) = call else { return };
    cx.answer(call, answer);
    match operation {
        PUT => drop(cx.disk().append(b"acknowledged")),
        TWICE => cx.answer(call, Answer::Bool(true)),
        _ => {}
    }
}

/// Keeps what it is shown of clients, and shows it in the place of a model's state.
#[derive(Default)]
struct Listener(Vec<ClientEvent>);

impl Checker<Relay> for Listener {
    fn reset(&mut self, seen: &Seen<'_, Relay>, _report: &mut Report) {
        assert!(seen.clients.is_empty());
    }

    fn after(&mut self, seen: &Seen<'_, Relay>, _report: &mut Report) {
        self.0.clear();
        self.0.extend_from_slice(seen.clients);
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("heard", &format_args!("{:?}", self.0));
    }
}

fn relay(clients: u8) -> Stepper {
    let keyed = |values| Argument::Keyed { keys: 2, values };
    let operations = vec![
        Operation::new("get", keyed(KeyedValues::None)),
        Operation::new("put", keyed(KeyedValues::Fresh)),
        Operation::new("twice", Argument::None),
        Operation::new("trim", Argument::None),
    ];
    let names = Vocabulary { operations, operators: 1 << TRIM, clients, ..names(2, &["Pass"], &[], &[]) };
    Stepper::new(Toy::new(names, handle), Listener::default(), "")
}

impl Stepper {
    /// Executes a choice; returns what clients did and saw, and the lines about them.
    fn events(&mut self, choice: Choice) -> (Vec<ClientEvent>, Vec<String>) {
        let mut lines = self.apply(choice);
        lines.retain(|line| line.starts_with("c1#") || line.starts_with("c2#"));
        let trace = self.report.trace.take().expect("traces are on");
        if let Some(heard) = trace.model.first() {
            assert_eq!(heard.after, format!("{:?}", trace.clients), "checker and trace are told the same");
        }
        (trace.clients, lines)
    }

    fn lines(&mut self, choice: Choice) -> Vec<String> {
        self.events(choice).1
    }

    fn calls(&self) -> CallCounts {
        self.run.about().calls
    }

    fn waiting(&self) -> (u64, u64) {
        (self.run.enabled().clients_waiting, self.run.enabled().clients_free())
    }
}

fn ask(node: u8, operation: u8, key: u8, value: u16, client: u8) -> Choice {
    Choice::Request { node, operation, argument: Keyed { key, from: 0, value }.argument(), client }
}

/// Delivers the `count`-th message from node 1 to node 2.
fn deliver(count: u32) -> Choice {
    Choice::Deliver(MessageId::new(0, 1, 0, count))
}

#[test]
fn a_client_asks_waits_and_is_answered() {
    let mut fixture = relay(2);
    assert_eq!(fixture.waiting(), (0b00, 0b11));
    let put = ask(0, PUT, 1, 7, 1);
    let call = Call::new(1, 1).expect("a call");
    let Choice::Request { argument, .. } = put else { unreachable!() };
    assert_eq!(
        fixture.events(put),
        (vec![ClientEvent::Asked { call, node: 0, operation: PUT, argument }], vec!["c2#1 asked".to_owned()])
    );
    assert_eq!(fixture.waiting(), (0b10, 0b01));
    assert_eq!(fixture.step(ask(1, GET, 1, 0, 1)), Err("the client waits for an answer"));
    assert_eq!(
        fixture.events(deliver(1)),
        (
            vec![ClientEvent::Answered { call, answer: Answer::Nothing }],
            vec!["c2#1 answered nothing".to_owned()]
        )
    );
    assert_eq!(fixture.waiting(), (0b00, 0b11));
    // Asked and answered in one step; the next number, whichever client asks.
    assert_eq!(fixture.lines(ask(1, GET, 1, 0, 0)), ["c1#2 asked", "c1#2 answered 7"]);
    assert_eq!(fixture.lines(ask(1, GET, 0, 0, 1)), ["c2#3 asked", "c2#3 answered nothing"]);
    let counts = CallCounts { asked: 3, answered: 3, ..CallCounts::default() };
    assert_eq!(fixture.calls(), counts);
    assert_eq!((fixture.run.enabled().fresh, fixture.run.enabled().recent.as_slice()), (8, &[0, 7][..]));
}

#[test]
fn a_retry_is_the_same_call_and_only_one_answer_counts() {
    let mut fixture = relay(1);
    let retry = Choice::Retry { node: 1, client: 0 };
    assert_eq!(fixture.step(retry), Err("the client has no call open"));
    fixture.events(ask(0, PUT, 0, 9, 0));
    assert_eq!(fixture.lines(retry), ["c1#1 asked again", "c1#1 answered nothing"]);
    assert_eq!(fixture.lines(deliver(1)), ["c1#1 answered nothing (ignored: not open)"]);
    // The second of two answers in one step is too late as well.
    assert_eq!(
        fixture.lines(Choice::Request { node: 1, operation: TWICE, argument: 0, client: 0 }),
        ["c1#2 asked", "c1#2 answered failed", "c1#2 answered true (ignored: not open)"]
    );
    let counts =
        CallCounts { asked: 2, retried: 1, answered: 2, failed: 1, ignored: 2, ..CallCounts::default() };
    assert_eq!(fixture.calls(), counts);
    assert_eq!(fixture.count(ChoiceKind::Retry).1, 1);
}

#[test]
fn a_node_knows_a_retry() {
    let mut fixture = relay(1);
    for (choice, told) in
        [(ask(0, PUT, 0, 9, 0), "retry: false"), (Choice::Retry { node: 0, client: 0 }, "retry: true")]
    {
        let effects = fixture.apply(choice);
        assert!(
            effects.iter().any(|line| line.starts_with("sent 1->2") && line.contains(told)),
            "{effects:?}"
        );
    }
}

#[test]
fn operators_are_no_clients() {
    let mut fixture = relay(2);
    let trim = |client| Choice::Request { node: 0, operation: TRIM, argument: 0, client };
    assert_eq!(fixture.step(trim(0)), Err("an operator asks for this, not a client"));
    assert_eq!(fixture.run.enabled().fitted(trim(0)), trim(NO_CLIENT));
    assert_eq!(fixture.events(trim(NO_CLIENT)), (Vec::new(), Vec::new()));
    assert_eq!((fixture.calls(), fixture.waiting()), (CallCounts::default(), (0, 0b11)));
    assert_eq!(fixture.run.enabled().asks(TRIM, |_| 0), Some(NO_CLIENT));
    assert_eq!(fixture.run.enabled().asks(PUT, |free| free - 1), Some(1));
}

#[test]
fn an_abandoned_call_is_never_answered_and_the_client_goes_on() {
    let mut fixture = relay(1);
    let abandon = Choice::Abandon { client: 0 };
    assert_eq!(fixture.step(abandon), Err("the client has no call open"));
    fixture.events(ask(0, PUT, 0, 9, 0));
    let call = Call::new(0, 1).expect("a call");
    assert_eq!(
        fixture.events(abandon),
        (vec![ClientEvent::Abandoned { call }], vec!["c1#1 abandoned".to_owned()])
    );
    assert_eq!(fixture.waiting(), (0, 1));
    fixture.events(ask(0, PUT, 0, 10, 0));
    assert_eq!(fixture.lines(deliver(1)), ["c1#1 answered nothing (ignored: not open)"]);
    assert_eq!(fixture.lines(deliver(2)), ["c1#2 answered nothing"]);
}

#[test]
fn a_node_beyond_its_crash_point_answers_nothing() {
    for (at, answered) in [(0, false), (1, false), (2, true)] {
        let mut fixture = relay(1);
        fixture.events(Choice::CrashAt { node: 1, at, keep: Keep::NONE });
        let lines = fixture.lines(ask(1, PUT, 0, 9, 0));
        assert_eq!(lines.len(), 1 + usize::from(answered), "crash point {at}: {lines:?}");
        assert_eq!(fixture.waiting().0, u64::from(!answered));
        assert!(!fixture.run.enabled().is_up(1));
        // The call survives the node: another one may answer.
        if !answered {
            fixture.events(Choice::Restart { node: 1 });
            let lines = fixture.lines(Choice::Retry { node: 1, client: 0 });
            assert_eq!(lines, ["c1#1 asked again", "c1#1 answered nothing"]);
        }
    }
}

#[test]
fn what_cannot_apply_is_skipped() {
    let mut fixture = relay(2);
    fixture.events(ask(0, PUT, 0, 9, 0));
    fixture.events(Choice::Crash { node: 1, keep: Keep::NONE });
    for (choice, why) in [
        (ask(0, PUT, 0, 9, 2), "no such client"),
        (ask(1, PUT, 0, 9, 1), "the node is down"),
        (ask(0, PUT, 2, 9, 1), "the operation does not take the argument"),
        (ask(0, PUT, 0, 0, 1), "the operation does not take the argument"),
        (ask(0, GET, 0, 1, 1), "the operation does not take the argument"),
        (Choice::Retry { node: 1, client: 0 }, "the node is down"),
        (Choice::Retry { node: 2, client: 0 }, "no such node"),
        (Choice::Retry { node: 0, client: 2 }, "no such client"),
        (Choice::Retry { node: 0, client: NO_CLIENT }, "no such client"),
        (Choice::Abandon { client: NO_CLIENT }, "no such client"),
    ] {
        assert_eq!(fixture.step(choice), Err(why), "{choice:?}");
    }
    let enabled = fixture.run.enabled();
    assert_eq!(enabled.fitted(ask(0, PUT, 0, 9, 0)), ask(0, PUT, 0, 9, 1), "another client is free");
    assert_eq!(enabled.fitted(ask(0, PUT, 0, 9, 1)), ask(0, PUT, 0, 9, 1));
}

#[test]
fn without_clients_nobody_waits() {
    let mut fixture = relay(0);
    assert_eq!(fixture.events(ask(0, PUT, 0, 9, NO_CLIENT)), (Vec::new(), Vec::new()));
    assert_eq!(fixture.step(ask(0, PUT, 0, 9, 0)), Err("no such client"));
    assert_eq!(fixture.events(deliver(1)), (Vec::new(), Vec::new()));
    assert_eq!((fixture.calls(), fixture.waiting()), (CallCounts::default(), (0, 0)));
    // A vocabulary with clients takes such requests too: schedules from before it had any still mean the
    // same.
    let mut fixture = relay(2);
    assert_eq!(fixture.events(ask(1, PUT, 0, 9, NO_CLIENT)), (Vec::new(), Vec::new()));
}

#[test]
fn a_new_execution_knows_no_call_of_the_last() {
    let mut fixture = relay(64);
    let first = fixture.events(ask(0, PUT, 0, 9, 63));
    assert_eq!(fixture.waiting(), (1 << 63, u64::MAX >> 1));
    fixture.reset();
    assert_eq!(fixture.waiting(), (0, u64::MAX));
    assert_eq!(fixture.events(ask(0, PUT, 0, 9, 63)), first);
    assert_eq!(fixture.run.enabled().recent, [9, 0]);
}
