//! What links do: cuts lose, clogs hold, contracts bound how far messages are reordered and duplicates go.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_world::{
    Argument, BootError, Checker, Choice, ChoiceKind, Context, Contract, Effect, FaultCount, Fields, Input,
    Keep, Link, MessageId, NO_CLIENT, Operation, Report, Run, Seen, Settings, Setup, System, Target,
    Vocabulary, Watch, target,
};
use std::fmt::Display;

/// Two nodes; a request lets a node send the number to the other one, which remembers it, or to itself.
struct Sender(Vocabulary);

/// The numbers that came, in order.
#[derive(Clone, Default)]
struct Got(Vec<u32>);

impl Fields for Got {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("got", &format!("{:?}", self.0));
    }
}

impl System for Sender {
    type Node = Vec<u32>;
    type Message = u32;
    type View = Got;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, _cx: &mut Context<u32>) -> Result<Vec<u32>, BootError> {
        Ok(Vec::new())
    }

    fn handle(&self, node: &mut Vec<u32>, input: Input<u32>, cx: &mut Context<u32>) {
        match input {
            Input::Request { operation: KEEP, argument, .. } => cx.send(cx.me(), argument),
            Input::Request { argument, .. } => cx.send(1 - cx.me(), argument),
            Input::Message { message, .. } => node.push(message),
            Input::Timer(_) | Input::Local(_) => {}
        }
    }

    fn view(&self, node: &Vec<u32>, out: &mut Got) {
        out.0.clone_from(node);
    }

    fn kind(&self, _message: &u32) -> u8 {
        0
    }
}

/// The operation that sends to the node itself.
const KEEP: u8 = 1;

struct Unchecked;

impl Checker<Sender> for Unchecked {
    fn reset(&mut self, _seen: &Seen<'_, Sender>, _report: &mut Report) {}
    fn after(&mut self, _seen: &Seen<'_, Sender>, _report: &mut Report) {}
}

fn sender() -> Target {
    target("sender", |_| {
        let operation = |name| Operation { name, argument: Argument::Fresh, weight: 1 };
        Ok((
            Sender(Vocabulary {
                nodes: 2,
                kinds: vec!["N"],
                operations: vec![operation("send"), operation("keep")],
                ..Vocabulary::default()
            }),
            Unchecked,
        ))
    })
}

/// An execution under a contract, driven step by step.
struct Told {
    run: Box<dyn Run>,
    report: Report,
    got: String,
}

impl Told {
    fn new(contract: &str) -> Self {
        let contract = Contract::default().overridden(contract).unwrap();
        let setup = Setup { settings: Settings::default(), contract, lenses: Vec::new() };
        let mut run = sender().open(&setup).unwrap();
        let mut report = Report::default();
        run.reset(1, Watch { trace: true, ..Watch::default() }, &mut report);
        Self { run, report, got: "[]".to_owned() }
    }

    /// Executes one choice; the reason where it is skipped.
    fn step(&mut self, choice: Choice) -> Result<(), &'static str> {
        self.run.step(choice, &mut self.report);
        let changes = self.report.trace.iter().flat_map(|step| &step.changes);
        if let Some(change) = changes.last().filter(|change| change.after != "[]") {
            self.got.clone_from(&change.after);
        }
        match self.report.effect {
            Effect::Applied => Ok(()),
            Effect::Skipped(why) => Err(why),
        }
    }

    fn send(&mut self, number: u32) {
        self.step(Choice::Request { node: 0, operation: 0, client: NO_CLIENT, argument: number }).unwrap();
    }

    /// Delivers the message at a position, counted from 1.
    fn deliver(&mut self, at: usize) -> Result<(), &'static str> {
        self.step(Choice::Deliver(self.at(at)))
    }

    fn at(&self, at: usize) -> MessageId {
        self.run.enabled().links.message(0, 1, at - 1).unwrap_or(MessageId::new(0, 1, 0, 99))
    }

    fn count(&self, kind: ChoiceKind) -> (u64, u64) {
        let FaultCount { drawn, applied } = self.run.about().faults[kind as usize];
        (drawn, applied)
    }
}

const CUT: Choice = Choice::Cut { from: 0, to: 1 };
const HEAL: Choice = Choice::Heal { from: 0, to: 1 };
const CLOG: Choice = Choice::Clog { from: 0, to: 1 };
const UNCLOG: Choice = Choice::Unclog { from: 0, to: 1 };

#[test]
fn a_clog_holds_what_waits_and_what_is_sent() {
    let mut told = Told::new("fifo");
    told.send(1);
    told.step(CLOG).unwrap();
    told.send(2);
    assert_eq!(told.run.enabled().waiting, 0, "nothing is offered");
    assert_eq!(told.deliver(1), Err("the link is clogged"));
    assert_eq!(told.step(CLOG), Err("the link is clogged already"));
    told.step(UNCLOG).unwrap();
    assert_eq!(told.run.enabled().waiting, 2);
    assert_eq!(told.step(UNCLOG), Err("the link is not clogged"));
    told.deliver(1).unwrap();
    told.deliver(1).unwrap();
    assert_eq!(told.got, "[1, 2]");
    assert_eq!((told.count(ChoiceKind::Clog), told.count(ChoiceKind::Unclog)), ((1, 1), (1, 1)));
}

#[test]
fn a_clogged_link_that_is_full_loses_the_rest() {
    let mut told = Told::new("fifo,capacity=2");
    told.step(CLOG).unwrap();
    (1..=3).for_each(|number| told.send(number));
    told.step(UNCLOG).unwrap();
    told.deliver(1).unwrap();
    told.deliver(1).unwrap();
    assert_eq!(told.deliver(1), Err("no such message waits"));
    assert_eq!((told.got.as_str(), told.run.about().overflow), ("[1, 2]", 1));
}

#[test]
fn a_link_may_be_cut_and_clogged() {
    let mut told = Told::new("fifo");
    told.send(1);
    told.step(CUT).unwrap();
    told.step(CLOG).unwrap();
    told.send(2);
    told.step(HEAL).unwrap();
    assert_eq!((told.run.enabled().waiting, told.deliver(1)), (0, Err("the link is clogged")));
    told.step(CUT).unwrap();
    told.step(UNCLOG).unwrap();
    assert_eq!((told.run.enabled().waiting, told.deliver(1)), (0, Err("the link is cut")));
    told.step(HEAL).unwrap();
    told.deliver(1).unwrap();
    assert_eq!(told.deliver(1), Err("no such message waits"), "the second was cut off");
    assert_eq!(told.got, "[1]");
}

#[test]
fn clogs_outlive_a_crash_and_end_with_the_execution() {
    let mut told = Told::new("fifo");
    told.step(CLOG).unwrap();
    told.send(1);
    told.step(Choice::Crash { node: 1, keep: misrule_world::Keep::NONE }).unwrap();
    told.step(Choice::Restart { node: 1 }).unwrap();
    assert_eq!(told.deliver(1), Err("the link is clogged"));
    let mut report = Report::default();
    told.run.reset(1, Watch::default(), &mut report);
    assert_eq!((told.run.enabled().clogs, told.run.enabled().links.get(0, 1).clog.on), (0, false));
    assert_eq!(told.step(UNCLOG), Err("the link is not clogged"));
}

#[test]
fn a_recovery_undoes_clogs() {
    let mut told = Told::new("fifo");
    told.send(1);
    told.step(CLOG).unwrap();
    told.step(CUT).unwrap();
    let before = told.run.about().faults;
    told.run.recover(0b11, &mut told.report);
    assert_eq!((told.run.enabled().clogs, told.run.enabled().cuts, told.run.enabled().waiting), (0, 0, 1));
    let effects = told.report.trace.iter().flat_map(|step| &step.effects);
    assert!(effects.clone().any(|effect| effect == "unclogged 1->2"));
    told.deliver(1).unwrap();
    assert_eq!(
        (told.got.as_str(), told.run.about().faults),
        ("[1]", before),
        "it is no fault that was drawn"
    );
}

#[test]
fn a_connection_loses_nothing_until_an_end_crashes() {
    let mut told = Told::new("tcp,capacity=1");
    told.send(1);
    told.step(CUT).unwrap();
    told.send(2);
    assert_eq!((told.run.enabled().waiting, told.deliver(1)), (0, Err("the link is cut")));
    told.step(HEAL).unwrap();
    assert_eq!(told.run.enabled().waiting, 2, "a cut stalls, and no link is full");
    told.deliver(1).unwrap();
    told.deliver(1).unwrap();
    assert_eq!(told.got, "[1, 2]");
    for crashes in [0, 1] {
        for node in [0, 1] {
            told.step(Choice::Request { node, operation: 0, client: NO_CLIENT, argument: 3 }).unwrap();
        }
        assert_eq!(told.run.enabled().waiting, 2);
        told.step(Choice::Crash { node: crashes, keep: Keep::NONE }).unwrap();
        assert!(told.run.enabled().links.all().iter().all(Link::is_empty), "both directions are reset");
        let node = 1 - crashes;
        let argument = 4;
        told.step(Choice::Request { node, operation: 0, client: NO_CLIENT, argument }).unwrap();
        told.step(Choice::Restart { node: crashes }).unwrap();
        assert_eq!(told.run.enabled().waiting, 0, "nobody was there to connect to");
    }
}

#[test]
fn what_a_node_sent_to_itself_goes_with_its_crash() {
    for contract in ["fifo", "reorder+loss+dup", "tcp"] {
        let mut told = Told::new(contract);
        told.step(Choice::Request { node: 0, operation: KEEP, client: NO_CLIENT, argument: 1 }).unwrap();
        assert_eq!(told.run.enabled().waiting, 1, "{contract}");
        told.step(Choice::Crash { node: 0, keep: Keep::NONE }).unwrap();
        told.step(Choice::Restart { node: 0 }).unwrap();
        assert_eq!(told.run.enabled().waiting, 0, "{contract}");
    }
}

#[test]
fn a_clog_that_holds_nothing_is_drawn_but_not_applied() {
    let mut told = Told::new("fifo");
    told.step(CLOG).unwrap();
    told.step(UNCLOG).unwrap();
    assert_eq!((told.count(ChoiceKind::Clog), told.count(ChoiceKind::Unclog)), ((1, 0), (1, 0)));
}

#[test]
fn a_message_overtakes_no_more_than_the_contract_says() {
    let mut told = Told::new("reorder=3+loss+dup");
    (1..=5).for_each(|number| told.send(number));
    let fourth = told.at(4);
    let fifth = told.at(5);
    for choice in [Choice::Deliver(fourth), Choice::Drop(fourth), Choice::Duplicate(fifth)] {
        assert_eq!(told.step(choice), Err("the contract does not let a message overtake so many"));
    }
    told.deliver(3).unwrap();
    told.deliver(3).unwrap();
    told.step(Choice::Drop(told.at(3))).unwrap();
    told.deliver(1).unwrap();
    told.deliver(1).unwrap();
    assert_eq!((told.got.as_str(), told.run.enabled().waiting), ("[3, 4, 1, 2]", 0));
    let mut told = Told::new("fifo");
    (1..=2).for_each(|number| told.send(number));
    assert_eq!(told.deliver(2), Err("the contract keeps the order of links"));
}

#[test]
fn a_duplicate_goes_as_far_behind_as_the_contract_says() {
    for (contract, at, expected) in [
        ("fifo+dup", 1, "[1, 2, 3, 4, 1]"),
        ("fifo+dup=1", 1, "[1, 1, 2, 3, 4]"),
        ("fifo+dup=2", 1, "[1, 2, 1, 3, 4]"),
        ("reorder+dup=2", 2, "[1, 2, 3, 2, 4]"),
        ("reorder+dup=2", 3, "[1, 2, 3, 4, 3]"),
        ("reorder+dup=4096", 4, "[1, 2, 3, 4, 4]"),
    ] {
        let mut told = Told::new(contract);
        (1..=4).for_each(|number| told.send(number));
        told.step(Choice::Duplicate(told.at(at))).unwrap();
        assert_eq!(told.report.sent, [MessageId::new(0, 1, 0, MessageId::COPY + 1)], "{contract}");
        while told.deliver(1).is_ok() {}
        assert_eq!(told.got, expected, "{contract}");
    }
}
