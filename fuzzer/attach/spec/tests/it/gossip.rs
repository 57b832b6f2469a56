//! A toy with its specification: three nodes count, and tell the next one their number.

use misrule_engine::{Replay, SPEC, replay};
use misrule_search::{Campaign, CampaignError, Options, Outcome, Snapshots, Tasks};
use misrule_spec::attach;
use misrule_tla::Sources;
use misrule_world::observe::{SpecCounts, event, lose_track, malformed};
use misrule_world::{
    Answer, Argument, BootError, Checker, Context, Fields, Input, Operation, Report, Schedule, Seen, Setup,
    System, Target, Violation, Vocabulary, target, text,
};
use std::any::Any;
use std::fmt::Display;
use std::time::Duration;

const GOSSIP: &str = r"---- MODULE Gossip ----
EXTENDS Naturals
VARIABLE value
Node == 1..3
Init == value = [n \in Node |-> 0]
Bump(n) == value' = [value EXCEPT ![n] = @ + 1]
Learn(n, v) == /\ v > value[n]
               /\ value' = [value EXCEPT ![n] = v]
Forget(n) == value' = [value EXCEPT ![n] = 0]
Next == \E n \in Node : Bump(n) \/ Forget(n) \/ \E m \in Node : Learn(n, value[m])
Small == \A n \in Node : value[n] < 3
Order == [n \in Node |-> {m \in Node : value[m] < value[n]}]
Parity == [n \in Node |-> value[n] % 2]
====";

/// Reads the events, and compares the view.
pub(crate) const BY_EVENTS: &str = "Agrees(s) == value[s.node] = s.now.value";

/// `Gossip` with the definitions of a mapping, and more lines of configuration.
pub(crate) fn sources(mapping: &str, config: &str) -> Sources {
    let root = format!("---- MODULE Map ----\nEXTENDS Gossip, Misrule\n{mapping}\n====");
    let config = format!("INIT Init NEXT Next {config}");
    let read = |name: &str| Ok((name == "Gossip.tla").then(|| GOSSIP.into()));
    Sources::gather(("Map.tla", root.as_bytes()), ("Map.cfg", config.as_bytes()), read).unwrap()
}

struct Gossip {
    vocabulary: Vocabulary,
    bug: String,
}

#[derive(Clone, Debug)]
enum Message {
    Hello,
    Told { value: u32 },
}

#[derive(Clone, Default)]
struct Node {
    value: u32,
    heard: Option<u8>,
}

impl Fields for Node {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("value", &self.value);
        visit("heard", &format_args!("{:?}", self.heard));
    }
}

impl System for Gossip {
    type Node = Node;
    type Message = Message;
    type View = Node;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let mut node = Node::default();
        cx.disk().read(|record| node.value = u32::from_le_bytes(record.try_into().unwrap()))?;
        if cx.me() == 1 {
            cx.send(0, Message::Hello);
        }
        cx.set_timer(0);
        Ok(node)
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        let (me, before) = (cx.me() + 1, node.value);
        match input {
            Input::Timer(_) => {
                cx.send(me % 3, Message::Told { value: node.value });
                cx.set_timer(0);
            }
            Input::Request { call, .. } => {
                node.value += 1;
                event("Bump", || vec![me.into()]);
                if let Some(call) = call {
                    cx.answer(call, Answer::Number(node.value));
                }
            }
            Input::Message { from, message: Message::Told { value } } => {
                node.heard = Some(from + 1);
                if value > node.value || self.bug == "overwrites" && value > 0 && value < node.value {
                    node.value = value;
                    event("Learn", || vec![me.into(), value.into()]);
                }
            }
            Input::Message { .. } if self.bug == "mumbles" => malformed(|| "n1 mumbles".to_owned()),
            Input::Message { .. } if self.bug == "hides" => lose_track("a hidden step"),
            _ => {}
        }
        if node.value != before {
            cx.disk().append(&node.value.to_le_bytes()).and_then(|()| cx.disk().sync()).unwrap_or_default();
        }
    }

    fn view(&self, node: &Node, out: &mut Node) {
        out.clone_from(node);
    }

    fn fork(&self, node: &Node) -> Option<Node> {
        Some(node.clone())
    }

    fn kind(&self, message: &Message) -> u8 {
        u8::from(matches!(message, Message::Told { .. }))
    }
}

/// The target's own checker: no node's number falls.
#[derive(Clone, Default)]
struct Grows([u32; 3]);

impl Checker<Gossip> for Grows {
    fn reset(&mut self, _: &Seen<'_, Gossip>, _: &mut Report) {
        *self = Self::default();
    }

    fn after(&mut self, seen: &Seen<'_, Gossip>, report: &mut Report) {
        for (known, view) in self.0.iter_mut().zip(seen.views) {
            if std::mem::replace(known, view.value) > view.value {
                report.violation = Some(Violation::new("gossip", "grows", "a number fell"));
            }
        }
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        Some(Box::new(self.clone()))
    }

    fn load(&mut self, saved: &dyn Any) {
        self.clone_from(saved.downcast_ref().unwrap());
    }
}

fn vocabulary() -> Vocabulary {
    Vocabulary {
        nodes: 3,
        kinds: vec!["Hello", "Told"],
        timers: vec!["tell"],
        operations: vec![Operation::new("bump", Argument::Below(9))],
        clients: 2,
        ..Vocabulary::default()
    }
}

pub(crate) fn gossip() -> Target {
    let make = |setup: &Setup| {
        Ok((
            Gossip { vocabulary: vocabulary(), bug: setup.settings.word("bug").to_owned() },
            Grows::default(),
        ))
    };
    target("gossip", make).bugs(&[("overwrites", "takes a smaller number"), ("mumbles", ""), ("hides", "")])
}

/// The toy with a mapping, and without its own checker if `alone`.
pub(crate) fn followed(mapping: &str, config: &str, alone: bool) -> Target {
    let options = misrule_spec::Options { alone, ..Default::default() };
    attach(&gossip(), misrule_tla::Spec::load(&sources(mapping, config)).unwrap(), &options).unwrap()
}

pub(crate) fn setup(target: &Target, bug: &str, lenses: &[&str]) -> Setup {
    target.setup(&[("bug", bug)], "", lenses).unwrap()
}

/// Choices, with `;` between them.
pub(crate) fn schedule(choices: &str) -> Schedule {
    let text = format!(
        "misrule schedule 2\ntarget gossip 0\ncontract fifo\nseed 0\n{}\n",
        choices.replace(';', "\n")
    );
    text::parse(&text, &vocabulary()).unwrap().schedule
}

pub(crate) fn replayed(target: &Target, bug: &str, choices: &str) -> (Replay, SpecCounts) {
    let mut run = target.open(&setup(target, bug, &[])).unwrap();
    let replay = replay(&mut *run, 0, &schedule(choices), SPEC, false, &mut |_, _| {});
    assert_eq!(replay.drift, []);
    (replay, run.about().tally.spec.unwrap())
}

/// A campaign whose jobs go to `workers` in turn, the last one given out first. With no worker, each job
/// starts without a snapshot or a loaded specification.
pub(crate) fn campaign(
    target: &Target,
    setup: &Setup,
    options: &Options,
    workers: usize,
) -> Result<Outcome, CampaignError> {
    let campaign = Campaign { target, setup, options, corpus: &[] };
    let mut tasks = Tasks::new(campaign);
    let mut caches: Vec<_> = (0..workers.max(1)).map(|_| Snapshots::default()).collect();
    loop {
        let given: Vec<_> = std::iter::from_fn(|| tasks.next_work()).take(caches.len()).collect();
        if given.is_empty() {
            return Ok(tasks.outcome(false));
        }
        for (work, cache) in given.into_iter().zip(&mut caches).rev() {
            if workers == 0 {
                *cache = Snapshots::default();
            }
            let Some(job) = tasks.job(work) else { continue };
            tasks.put(work, job.run(&campaign, cache, &mut ())?, Duration::ZERO);
        }
    }
}
