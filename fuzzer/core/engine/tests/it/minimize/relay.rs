//! A target with one setting of each sort. Nodes collect sizes, and pass each full batch to the next node.
//! That one panics at its next tick if the batch has two large sizes.

use crate::toy::Toy;
use misrule_world::{
    Argument, Context, DrawName, Input, Operation, Setting, Settings, Target, Vocabulary, target,
};

pub(super) const LARGE: u32 = 37;

#[derive(Clone, Debug, Default)]
struct Node {
    batch: Vec<u32>,
    is_doomed: bool,
    has_restarted: bool,
}

type Batch = (Vec<u32>, u64);

fn handle(settings: &Settings, node: &mut Node, input: Input<Batch>, cx: &mut Context<Batch>) {
    // With noise, each step draws, and does something only once in 16 times.
    let is_lucky = !settings.is_on("noise") || cx.draw(0) == 0;
    cx.set_timer(0);
    match input {
        Input::Request { operation: 0, argument, .. } if is_lucky => {
            node.batch.push(argument);
            if node.batch.len() as u64 >= settings.integer("batch") + settings.integer("spare") {
                let message = (std::mem::take(&mut node.batch), settings.integer("padding"));
                cx.send((cx.me() + 1) % cx.nodes(), message);
            }
        }
        Input::Message { message: (batch, _), .. } => {
            let is_guarded = settings.is_on("guard") && cx.nodes() > 2 && !node.has_restarted;
            node.is_doomed |= !is_guarded && batch.iter().filter(|size| **size >= LARGE).count() >= 2;
        }
        Input::Timer(_) if is_lucky => assert!(!node.is_doomed, "too large"),
        _ => {}
    }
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
        let relay = Toy::new(vocabulary, move |node, input, cx| handle(&settings, node, input, cx));
        let relay = relay.booting(|cx| {
            cx.set_timer(0);
            Ok(Node { has_restarted: cx.restarts(), ..Node::default() })
        });
        Ok((relay, ()))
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
