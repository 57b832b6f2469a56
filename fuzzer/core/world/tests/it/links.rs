//! What links do: cuts lose, clogs hold, contracts bound how far messages are reordered and duplicates go.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::toy::{Stepper, Toy, names, request};
use misrule_world::{Choice, ChoiceKind, Input, Keep, Link, MessageId};

/// The operation that sends to the node itself.
const KEEP: u8 = 1;

/// Two nodes; a request lets a node send the number to the other one, or to itself.
fn senders(contract: &str) -> Stepper {
    let system =
        Toy::new(names(2, &["N"], &[], &["send", "keep"]), |got: &mut Vec<u32>, input, cx| match input {
            Input::Request { operation: KEEP, argument, .. } => cx.send(cx.me(), argument),
            Input::Request { argument, .. } => cx.send(1 - cx.me(), argument),
            Input::Message { message, .. } => got.push(message),
            Input::Timer(_) | Input::Local(_) => {}
        });
    Stepper::new(system, (), contract)
}

impl Stepper {
    fn send(&mut self, number: u32) {
        self.apply(request(0, 0, number));
    }

    /// Delivers the message at a position, counted from 1. Returns all numbers that its receiver has got.
    fn deliver(&mut self, at: usize) -> Result<String, &'static str> {
        self.step(Choice::Deliver(self.at(at)))?;
        Ok(self.report.trace.take().unwrap().changes.remove(0).after)
    }

    fn at(&self, at: usize) -> MessageId {
        self.run.enabled().links.message(0, 1, at - 1).unwrap_or(MessageId::new(0, 1, 0, 99))
    }
}

const CUT: Choice = Choice::Cut { from: 0, to: 1 };
const HEAL: Choice = Choice::Heal { from: 0, to: 1 };
const CLOG: Choice = Choice::Clog { from: 0, to: 1 };
const UNCLOG: Choice = Choice::Unclog { from: 0, to: 1 };

#[test]
fn a_clog_holds_what_waits_and_what_is_sent() {
    let mut told = senders("fifo");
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
    assert_eq!(told.deliver(1).unwrap(), "[1, 2]");
    assert_eq!((told.count(ChoiceKind::Clog), told.count(ChoiceKind::Unclog)), ((1, 1), (1, 1)));
}

#[test]
fn a_clogged_link_that_is_full_loses_the_rest() {
    let mut told = senders("fifo,capacity=2");
    told.step(CLOG).unwrap();
    (1..=3).for_each(|number| told.send(number));
    told.step(UNCLOG).unwrap();
    told.deliver(1).unwrap();
    assert_eq!(told.deliver(1).unwrap(), "[1, 2]");
    assert_eq!((told.deliver(1), told.run.about().overflow), (Err("no such message waits"), 1));
}

#[test]
fn a_link_may_be_cut_and_clogged() {
    let mut told = senders("fifo");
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
    assert_eq!(told.deliver(1).unwrap(), "[1]");
    assert_eq!(told.deliver(1), Err("no such message waits"), "the second was cut off");
}

#[test]
fn clogs_outlive_a_crash_and_end_with_the_execution() {
    let mut told = senders("fifo");
    told.step(CLOG).unwrap();
    told.send(1);
    told.step(Choice::Crash { node: 1, keep: Keep::NONE }).unwrap();
    told.step(Choice::Restart { node: 1 }).unwrap();
    assert_eq!(told.deliver(1), Err("the link is clogged"));
    told.reset();
    assert_eq!((told.run.enabled().clogs, told.run.enabled().links.get(0, 1).clog.on), (0, false));
    assert_eq!(told.step(UNCLOG), Err("the link is not clogged"));
}

#[test]
fn a_recovery_undoes_clogs() {
    let mut told = senders("fifo");
    told.send(1);
    told.step(CLOG).unwrap();
    told.step(CUT).unwrap();
    let before = told.run.about().faults;
    told.run.recover(0b11, &mut told.report);
    assert_eq!((told.run.enabled().clogs, told.run.enabled().cuts, told.run.enabled().waiting), (0, 0, 1));
    let effects = told.report.trace.iter().flat_map(|step| &step.effects);
    assert!(effects.clone().any(|effect| effect == "unclogged 1->2"));
    assert_eq!(told.deliver(1).unwrap(), "[1]");
    assert_eq!(told.run.about().faults, before, "it is no fault that was drawn");
}

#[test]
fn a_connection_loses_nothing_until_an_end_crashes() {
    let mut told = senders("tcp,capacity=1");
    told.send(1);
    told.step(CUT).unwrap();
    told.send(2);
    assert_eq!((told.run.enabled().waiting, told.deliver(1)), (0, Err("the link is cut")));
    told.step(HEAL).unwrap();
    assert_eq!(told.run.enabled().waiting, 2, "a cut stalls, and no link is full");
    told.deliver(1).unwrap();
    assert_eq!(told.deliver(1).unwrap(), "[1, 2]");
    for crashes in [0, 1] {
        for node in [0, 1] {
            told.step(request(node, 0, 3)).unwrap();
        }
        assert_eq!(told.run.enabled().waiting, 2);
        told.step(Choice::Crash { node: crashes, keep: Keep::NONE }).unwrap();
        assert!(told.run.enabled().links.all().iter().all(Link::is_empty), "both directions are reset");
        told.apply(request(1 - crashes, 0, 4));
        told.step(Choice::Restart { node: crashes }).unwrap();
        assert_eq!(told.run.enabled().waiting, 0, "nobody was there to connect to");
    }
}

#[test]
fn what_a_node_sent_to_itself_goes_with_its_crash() {
    for contract in ["fifo", "reorder+loss+dup", "tcp"] {
        let mut told = senders(contract);
        told.step(request(0, KEEP, 1)).unwrap();
        assert_eq!(told.run.enabled().waiting, 1, "{contract}");
        told.step(Choice::Crash { node: 0, keep: Keep::NONE }).unwrap();
        told.step(Choice::Restart { node: 0 }).unwrap();
        assert_eq!(told.run.enabled().waiting, 0, "{contract}");
    }
}

#[test]
fn a_clog_that_holds_nothing_is_drawn_but_not_applied() {
    let mut told = senders("fifo");
    told.step(CLOG).unwrap();
    told.step(UNCLOG).unwrap();
    assert_eq!((told.count(ChoiceKind::Clog), told.count(ChoiceKind::Unclog)), ((1, 0), (1, 0)));
}

#[test]
fn a_message_overtakes_no_more_than_the_contract_says() {
    let mut told = senders("reorder=3+loss+dup");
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
    assert_eq!((told.deliver(1).unwrap().as_str(), told.run.enabled().waiting), ("[3, 4, 1, 2]", 0));
    let mut told = senders("fifo");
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
        let mut told = senders(contract);
        (1..=4).for_each(|number| told.send(number));
        told.step(Choice::Duplicate(told.at(at))).unwrap();
        assert_eq!(told.report.sent, [MessageId::new(0, 1, 0, MessageId::COPY + 1)], "{contract}");
        let got = std::iter::from_fn(|| told.deliver(1).ok()).last();
        assert_eq!(got.unwrap(), expected, "{contract}");
    }
}
