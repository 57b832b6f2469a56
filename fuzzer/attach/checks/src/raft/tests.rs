//! Correct steps that few implementations take.

use super::{Message, Raft};
use crate::{Durable, Entry, Facts, Replica, Replicated, Replication, replicated};
use misrule_models::fields;
use misrule_world::{
    Answer, Argument, BootError, Call, Choice, Context, Input, MessageId, Operation, Report, System,
    Vocabulary, Watch,
};

#[derive(Clone, Default)]
struct Node {
    /// The term of its only entry, or 0.
    last: u64,
}

fields!(Node { last });

/// In term 2, n1 leads and probes n2, whose only entry is of term 1.
struct Pair {
    vocabulary: Vocabulary,
    declares_cut: bool,
    cuts: bool,
    /// Whether a snapshot stands for the entry of n1.
    hides: bool,
}

impl System for Pair {
    type Node = Node;
    type Message = ();
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Node, BootError> {
        cx.set_timer(0);
        Ok(Node { last: 2 - u64::from(cx.me()) })
    }

    fn handle(&self, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
        match input {
            Input::Timer(_) if cx.me() == 0 => cx.send(1, ()),
            Input::Message { .. } if self.cuts => node.last = 0,
            _ => {}
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

impl Replicated for Pair {
    fn replica(&self, node: &Node) -> Replica {
        let length = node.last.min(1);
        let durable = Durable { term: 2, vote: Some(0), length, commit: 0 };
        let leads = node.last == 2;
        Replica { term: 2, vote: Some(0), leads, length, log_term: node.last, durable, ..Replica::default() }
    }

    fn entry(&self, node: &Node, _: u64) -> Option<Entry> {
        (!self.hides || node.last != 2).then_some(Entry { term: node.last, hash: node.last })
    }

    fn facts(&self, (): &()) -> Facts {
        Facts::default()
    }
}

impl Raft for Pair {
    fn message(&self, (): &()) -> Option<Message> {
        Some(Message::Append { term: 2, previous: (1, 2), entries: Vec::new(), commit: 0 })
    }

    fn truncates_on_rejection(&self) -> bool {
        self.declares_cut
    }
}

#[test]
fn a_declared_cut_and_a_first_snapshot_are_followed() {
    for (declares_cut, cuts, hides, refused) in [
        (true, true, false, None),
        (true, false, false, None),
        (true, true, true, None),
        (false, true, false, Some("log")),
    ] {
        let target = replicated("pair", move |setup| {
            let vocabulary =
                Vocabulary { nodes: 2, kinds: vec!["Append"], timers: vec!["tick"], ..Vocabulary::default() };
            let pair = Pair { vocabulary, declares_cut, cuts, hides };
            let checker = Replication::new(setup)?.follows_raft(setup, &pair)?;
            Ok((pair, checker))
        });
        let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        run.reset(1, Watch { model: true, ..Watch::default() }, &mut report);
        for node in [1, 0] {
            run.step(Choice::Timer { node, timer: 0 }, &mut report);
            assert_eq!(report.violation, None);
        }
        let id: MessageId = report.sent[0];
        run.step(Choice::Deliver(id), &mut report);
        assert_eq!(report.violation.map(|it| it.property).as_deref(), refused);
    }
}

/// A lone voter that elects itself at its first request. It answers at once, and keeps no committed entry.
struct Lone {
    vocabulary: Vocabulary,
    appends: bool,
}

#[derive(Clone, Default)]
struct Compacted {
    leads: bool,
    length: u64,
}

fields!(Compacted { leads, length });

impl System for Lone {
    type Node = Compacted;
    type Message = ();
    type View = Compacted;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, _: &mut Context<()>) -> Result<Compacted, BootError> {
        Ok(Compacted::default())
    }

    fn handle(&self, node: &mut Compacted, input: Input<()>, cx: &mut Context<()>) {
        if let Input::Request { call: Some(call), .. } = input {
            node.leads = true;
            node.length += u64::from(self.appends);
            cx.answer(call, Answer::Nothing);
        }
    }

    fn view(&self, node: &Compacted, out: &mut Compacted) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

impl Replicated for Lone {
    fn replica(&self, &Compacted { leads, length }: &Compacted) -> Replica {
        let term = u64::from(leads);
        let vote = leads.then_some(0);
        Replica { term, vote, leads, length, commit: length, log_term: length.min(1), ..Replica::default() }
            .synced()
    }

    fn entry(&self, _: &Compacted, _: u64) -> Option<Entry> {
        None
    }

    fn facts(&self, (): &()) -> Facts {
        Facts::default()
    }
}

impl Raft for Lone {
    fn message(&self, (): &()) -> Option<Message> {
        None
    }

    fn value_of_call(&self, call: Call) -> Option<u32> {
        Some(call.number())
    }
}

#[test]
fn an_answer_may_rest_on_an_entry_that_no_view_has_shown() {
    for (appends, refused) in [(true, None), (false, Some("answer"))] {
        let target = replicated("lone", move |setup| {
            let operations = vec![Operation::new("put", Argument::None)];
            let vocabulary = Vocabulary { nodes: 1, clients: 1, operations, ..Vocabulary::default() };
            let lone = Lone { vocabulary, appends };
            let checker = Replication::new(setup)?.follows_raft(setup, &lone)?;
            Ok((lone, checker))
        });
        let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        run.reset(1, Watch { model: true, ..Watch::default() }, &mut report);
        run.step(Choice::Request { node: 0, operation: 0, argument: 0, client: 0 }, &mut report);
        assert_eq!(report.violation.map(|it| it.property).as_deref(), refused);
    }
}
