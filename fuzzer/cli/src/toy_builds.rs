//! A toy lock whose code changes from build to build, for the tests of corpora and repairs.

use misrule_world::{
    Argument, BootError, Checker, Context, Fields, Input, Operation, Report, Seen, Setting, System, Target,
    Violation, Vocabulary, target,
};
use std::fmt::Display;

/// What differs between builds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Build {
    /// A node asks at every so many ticks.
    pub(crate) ticks: u8,
    /// Whether it greets its peer first.
    pub(crate) greets: bool,
    /// The names of the question and of the timer.
    pub(crate) names: (&'static str, &'static str),
    /// Whether a node that holds the lock, or wants it, grants it.
    pub(crate) is_wrong: bool,
    /// Which of two lines panics at such a grant, if any.
    pub(crate) panics: Option<bool>,
}

pub(crate) const FIRST: Build =
    Build { ticks: 2, greets: false, names: ("Ask", "tick"), is_wrong: true, panics: None };

#[derive(Clone, Copy, Debug)]
enum Message {
    Hello,
    Welcome,
    Ask,
    Answer(bool),
}

#[derive(Clone, Copy, Default)]
struct Node {
    ticks: u8,
    wants: bool,
    holds: bool,
    /// The last random draw.
    luck: u32,
}

impl Fields for Node {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("wants", &self.wants);
        visit("holds", &self.holds);
    }
}

struct Lock(Build, Vocabulary);

impl System for Lock {
    type Node = Node;
    type Message = Message;
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.1
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        cx.set_timer(0);
        Ok(Node { luck: cx.draw(0), ..Node::default() })
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        let build = self.0;
        let peer = 1 - cx.me();
        match input {
            Input::Timer(_) => {
                cx.set_timer(0);
                node.ticks = node.ticks.saturating_add(1);
                if node.ticks == build.ticks {
                    node.wants = true;
                    cx.send(peer, if build.greets { Message::Hello } else { Message::Ask });
                }
            }
            Input::Message { message: Message::Hello, .. } => cx.send(peer, Message::Welcome),
            Input::Message { message: Message::Welcome, .. } => cx.send(peer, Message::Ask),
            Input::Message { message: Message::Ask, .. } => {
                assert!(!node.holds || build.panics != Some(false), "held");
                assert!(!node.holds || build.panics != Some(true), "held");
                cx.send(
                    peer,
                    Message::Answer(if build.is_wrong { node.holds || !node.wants } else { !node.wants }),
                );
            }
            Input::Message { message: Message::Answer(granted), .. } => node.holds |= granted,
            Input::Request { argument, .. } if argument == node.luck => cx.send(peer, Message::Answer(false)),
            Input::Request { .. } | Input::Local(_) => {}
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        *out = *node;
    }

    fn fork(&self, node: &Node) -> Option<Node> {
        Some(*node)
    }

    fn kind(&self, message: &Message) -> u8 {
        let first = if self.0.greets { 2 } else { 0 };
        match message {
            Message::Hello => 0,
            Message::Welcome => 1,
            Message::Ask => first,
            Message::Answer(_) => first + 1,
        }
    }
}

struct Exclusive;

impl Checker<Lock> for Exclusive {
    fn reset(&mut self, _: &Seen<'_, Lock>, _: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Lock>, report: &mut Report) {
        if seen.views.iter().all(|node| node.holds) {
            report.violation.get_or_insert(Violation::new("lock", "one-holder", "both hold the lock"));
        }
    }
}

/// The target `lock` in this build.
pub(crate) fn lock(build: Build) -> Target {
    target("lock", move |_| {
        let greetings = ["Hello", "Welcome"].into_iter().filter(|_| build.greets);
        let vocabulary = Vocabulary {
            nodes: 2,
            kinds: greetings.chain([build.names.0, "Answer"]).collect(),
            timers: vec![build.names.1],
            operations: vec![Operation::new("guess", Argument::Below(16))],
            draws: vec![misrule_world::DrawName { name: "luck", below: 16 }],
            ..Vocabulary::default()
        };
        Ok((Lock(build, vocabulary), Exclusive))
    })
    .setting(Setting::switch(if build.greets { "new" } else { "old" }, false, "does nothing"))
    .contract("reorder+loss,no-crash")
    .steps_max(60)
}
