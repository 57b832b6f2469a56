//! A target with one setting of each sort. Nodes collect sizes, and pass each full batch to the next node.
//! That one panics at its next tick if the batch has two large sizes.

use misrule_world::{
    Argument, BootError, Checker, Context, DrawName, Fields, Input, Operation, Report, Seen, Setting,
    Settings, System, Target, Vocabulary, target,
};
use std::fmt::Display;

pub(super) const LARGE: u32 = 37;

struct Relay {
    vocabulary: Vocabulary,
    settings: Settings,
}

#[derive(Clone, Default)]
struct Node {
    batch: Vec<u32>,
    is_doomed: bool,
    has_restarted: bool,
}

impl Fields for Node {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("doomed", &self.is_doomed);
    }
}

impl System for Relay {
    type Node = Node;
    type Message = (Vec<u32>, u64);
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Self::Message>) -> Result<Node, BootError> {
        cx.set_timer(0);
        Ok(Node { has_restarted: cx.restarts(), ..Node::default() })
    }

    fn handle(&self, node: &mut Node, input: Input<Self::Message>, cx: &mut Context<Self::Message>) {
        // With noise, each step draws, and does something only once in 16 times.
        let is_lucky = !self.settings.is_on("noise") || cx.draw(0) == 0;
        cx.set_timer(0);
        match input {
            Input::Request { operation: 0, argument, .. } if is_lucky => {
                node.batch.push(argument);
                if node.batch.len() as u64 >= self.settings.integer("batch") + self.settings.integer("spare")
                {
                    let message = (std::mem::take(&mut node.batch), self.settings.integer("padding"));
                    cx.send((cx.me() + 1) % cx.nodes(), message);
                }
            }
            Input::Message { message: (batch, _), .. } => {
                let is_guarded = self.settings.is_on("guard") && cx.nodes() > 2 && !node.has_restarted;
                node.is_doomed |= !is_guarded && batch.iter().filter(|size| **size >= LARGE).count() >= 2;
            }
            Input::Timer(_) if is_lucky => assert!(!node.is_doomed, "too large"),
            _ => {}
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.is_doomed = node.is_doomed;
    }

    fn kind(&self, _message: &Self::Message) -> u8 {
        0
    }
}

struct Content;

impl Checker<Relay> for Content {
    fn reset(&mut self, _seen: &Seen<'_, Relay>, _report: &mut Report) {}

    fn after(&mut self, _seen: &Seen<'_, Relay>, _report: &mut Report) {}
}

pub(super) fn relay() -> Target {
    target("relay", |setup| {
        let settings = setup.settings.clone();
        assert!(settings.integer("nodes") > 1, "a node cannot relay to itself");
        let ping =
            Operation { weight: settings.is_on("pings").into(), ..Operation::new("ping", Argument::None) };
        let vocabulary = Vocabulary {
            nodes: settings.integer("nodes") as u8,
            clients: settings.integer("clients") as u8,
            kinds: vec!["Batch"],
            timers: vec!["tick"],
            operations: vec![Operation::new("add", Argument::Below(1_000)), ping],
            draws: Vec::from_iter(settings.is_on("noise").then_some(DrawName { name: "noise", below: 16 })),
            ..Vocabulary::default()
        };
        Ok((Relay { vocabulary, settings }, Content))
    })
    .setting(Setting::integer("nodes", 1, 8, 3, "nodes in the ring"))
    .setting(Setting::integer("clients", 0, 16, 0, "clients; nobody answers them"))
    .setting(Setting::integer("batch", 1, 16, 1, "sizes in a batch"))
    .setting(Setting::integer("spare", 0, 5, 0, "more sizes in a batch"))
    .setting(Setting::integer("padding", 1, 100, 50, "bytes behind a batch"))
    .setting(Setting::switch("pings", true, "whether clients ping"))
    .setting(Setting::switch("noise", false, "whether most steps do nothing"))
    .setting(Setting::switch("guard", false, "among three nodes or more, only one that restarted panics"))
    .setting(Setting::switch("history", true, "belongs to a checker"))
    .setting(Setting::words("audit", vec!["lax", "strict"], "lax", "belongs to a checker"))
    .setting(Setting::text("motto", "says nothing"))
}
