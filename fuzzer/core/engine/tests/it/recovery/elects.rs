//! A toy for recoveries: three nodes elect a leader, which tells the others the last value that a client gave
//! it. It keeps nothing on disk but what `grows` writes, and has no checker but its promises.

use crate::common::open;
use crate::toy::{Liveness, Toy, names};
use misrule_world::{
    Context, Input, NodeId, Recovering, Recovers, Recovery, Run, Setting, Vocabulary, target,
};

const ELECT: u8 = 0;
const BEAT: u8 = 1;

/// What the toy can do wrong.
const BUGS: [(&str, &str); 4] = [
    ("no-retry", "a candidate that has lost never tries again"),
    ("storm", "whoever hears of a leader tells everybody twice"),
    ("grows", "a leader writes at each beat"),
    ("gives-up", "a node whose election timer fires stops, as after a disk fault"),
];

#[derive(Clone, Copy, Debug, Default)]
struct View {
    term: u32,
    votes: u8,
    leads: bool,
    value: u32,
    stopped: bool,
}

#[derive(Clone, Copy, Debug)]
enum Message {
    Ask(u32),
    Grant(u32),
    Refuse(u32),
    Lead(u32, u32),
}

type Elects = Toy<View, Message>;

/// A message of a newer term ends what the node was in.
fn follow(node: &mut View, term: u32) {
    if term > node.term {
        *node = View { term, value: node.value, ..View::default() };
    }
}

fn receive(bug: &str, node: &mut View, from: NodeId, message: Message, cx: &mut Context<Message>) {
    match message {
        Message::Ask(term) if term > node.term => {
            follow(node, term);
            cx.set_timer(ELECT);
            cx.send(from, Message::Grant(term));
        }
        Message::Ask(_) => cx.send(from, Message::Refuse(node.term)),
        Message::Refuse(term) => {
            follow(node, term);
            if bug != "no-retry" {
                cx.set_timer(ELECT);
            }
        }
        Message::Grant(term) if term == node.term => {
            node.votes |= 1 << from;
            node.leads = 2 * node.votes.count_ones() > u32::from(cx.nodes());
            if node.leads {
                cx.cancel_timer(ELECT);
                cx.set_timer(BEAT);
            }
        }
        Message::Lead(term, value) if term >= node.term => {
            follow(node, term);
            node.value = node.value.max(value);
            cx.set_timer(ELECT);
            if bug == "storm" {
                tell(cx, message);
                tell(cx, message);
            }
        }
        Message::Grant(_) | Message::Lead(..) => {}
    }
}

fn tell(cx: &mut Context<Message>, message: Message) {
    let me = cx.me();
    (0..cx.nodes()).filter(|to| *to != me).for_each(|to| cx.send(to, message));
}

fn handle(bug: &str, node: &mut View, input: Input<Message>, cx: &mut Context<Message>) {
    match input {
        _ if node.stopped => {}
        Input::Message { from, message } => receive(bug, node, from, message, cx),
        Input::Timer(ELECT) if bug == "gives-up" => node.stopped = true,
        Input::Timer(ELECT) => {
            follow(node, node.term + 1);
            node.votes = 1 << cx.me();
            tell(cx, Message::Ask(node.term));
            if bug != "no-retry" {
                cx.set_timer(ELECT);
            }
        }
        Input::Timer(_) if node.leads => {
            tell(cx, Message::Lead(node.term, node.value));
            cx.set_timer(BEAT);
            if bug == "grows" {
                let _ = cx.disk().append(&[0; 512]);
            }
        }
        Input::Request { argument, .. } if node.leads => node.value = argument,
        Input::Timer(_) | Input::Local(_) | Input::Request { .. } => {}
    }
}

fn kind(message: &Message) -> u8 {
    match message {
        Message::Ask(_) => 0,
        Message::Grant(_) => 1,
        Message::Refuse(_) => 2,
        Message::Lead(..) => 3,
    }
}

struct Promises;

impl Recovers<Elects> for Promises {
    fn policy(&self) -> Recovery {
        Recovery {
            may_stay_down: 1,
            operation: Some(0),
            timers: vec![10, 2],
            restarting: 1 << ELECT,
            waiting_max: 60,
            quiet_rounds: 40,
            disk_bytes_max: 4096,
            ..Recovery::default()
        }
    }

    fn progressed(&self, now: &Recovering<'_, Elects>) -> bool {
        now.core_views().all(|view| view.0.value >= now.fresh)
    }

    fn waits_for(&self, now: &Recovering<'_, Elects>, node: NodeId) -> String {
        let view = now.views[usize::from(node)].0;
        if view.leads { "clients".to_owned() } else { format!("a leader of term {}", view.term) }
    }

    fn stopped(&self, now: &Recovering<'_, Elects>, node: NodeId) -> bool {
        now.views[usize::from(node)].0.stopped
    }
}

/// Opens the target `elects`, which has a setting `bug`, and `promises=no` for one without a policy.
pub(crate) fn elects(settings: &[(&str, &str)]) -> Box<dyn Run> {
    let target = target("elects", |setup| {
        let bug = setup.settings.word("bug").to_owned();
        let names = names(3, &["Ask", "Grant", "Refuse", "Lead"], &["elect", "beat"], &["put"]);
        let names = Vocabulary { clients: setup.settings.integer("clients") as u8, ..names };
        let elects = Toy::new(names, move |node, input, cx| handle(&bug, node, input, cx)).ticking();
        Ok((Toy { kind, ..elects }, Liveness((setup.settings.word("promises") == "yes").then_some(Promises))))
    })
    .setting(Setting::integer("clients", 0, 8, 0, "clients that nobody ever answers"))
    .setting(Setting::words("promises", vec!["yes", "no"], "yes", "whether there is a policy"))
    .bugs(&BUGS);
    open(&target, settings, "fifo+loss")
}
