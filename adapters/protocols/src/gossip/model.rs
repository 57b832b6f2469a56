//! Plumtree as each node sees it: whom it pushes to, and what it must ask for.
//! It follows the documentation of the crate's module `proto`.
//!
//! # What this model leaves out
//!
//! It takes membership as given, has no network, and does not say when a node should prune.

use super::{Node, Request, Wire};
use misrule::{Actors, Kinds, Model, NodeSet, Refusal, Step, Transition, fields};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone)]
pub struct Tree;

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct State {
    nodes: BTreeMap<u8, Member>,
}
fields!(State { nodes as nodes });

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Member {
    eager: NodeSet,
    has: BTreeSet<u64>,
    /// Missing broadcasts, each with a peer that offers it, and whether the offer has seen a `Second`.
    offers: BTreeMap<(u64, u8), bool>,
}

/// A `u8` is a peer, and a `u64` is the id of a broadcast. The `Push` of a new broadcast has no id yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    Restart,
    Eager(u8),
    Lazy(u8),
    Down(u8),
    Push { id: Option<u64>, from: u8, to: NodeSet },
    Offered(u64, u8),
    Ask(u64),
    Has(u64),
    Second,
}

impl Model for Tree {
    type State = State;
    type Action = (u8, Action);

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State::default());
    }

    fn step(&self, state: &mut State, &(node, action): &(u8, Action)) -> Step<State> {
        let Member { eager, has, offers } = state.nodes.entry(node).or_default();
        match action {
            Action::Restart => _ = state.nodes.remove(&node),
            Action::Eager(peer) => _ = eager.insert(peer),
            Action::Lazy(peer) => _ = eager.remove(peer),
            Action::Down(peer) => {
                eager.remove(peer);
                offers.retain(|offer, _| offer.1 != peer);
            }
            Action::Push { id: Some(id), to, .. } if has.contains(&id) && to.is_empty() => {}
            Action::Push { id, from, to } if to.iter().eq(eager.iter().filter(|&peer| peer != from)) => {
                has.extend(id)
            }
            Action::Push { .. } => return Step::Refused(Refusal("pushes off the tree")),
            Action::Offered(id, peer) => _ = offers.entry((id, peer)).or_default(),
            Action::Ask(id) => offers.retain(|offer, _| offer.0 != id),
            Action::Has(id) => _ = has.insert(id),
            // A node asks after 80 ms, and its timers fire in order, so no offer waits for a whole second.
            Action::Second if offers.iter().any(|((id, _), &is_old)| is_old && !has.contains(id)) => {
                return Step::Refused(Refusal("ignores an offer"));
            }
            Action::Second => offers.retain(|_, is_old| !std::mem::replace(is_old, true)),
        }
        Step::Taken
    }
}

/// What a step of a node means in the model.
pub fn actions(step: &Transition<Actors<Node>>, act: &mut dyn FnMut((u8, Action))) {
    let mut act = |action| act((step.node, action));
    if step.started || step.stopped {
        return act(Action::Restart);
    }
    let (before, neighbors) = (step.before.neighbors, step.after.neighbors);
    before.iter().filter(|&peer| !neighbors.contains(peer)).for_each(|peer| act(Action::Down(peer)));
    neighbors.iter().filter(|&peer| !before.contains(peer)).for_each(|peer| act(Action::Eager(peer)));
    let to = step.sent.iter().filter(|(_, wire)| kind(wire) == "Gossip").map(|sent| sent.0).collect();
    if let Some(Request::Broadcast) = step.request() {
        act(Action::Push { id: None, from: step.node, to });
    }
    // The crate evicts once a second, which gives the model a clock.
    if step.timer() == Some("EvictCache") {
        act(Action::Second);
    }
    if let Some((from, wire)) = step.received {
        match kind(wire) {
            "Gossip" => ids(wire, |id| act(Action::Push { id: Some(id), from, to })),
            // The crate's documentation promises that only neighbors are eager or lazy.
            _ if !neighbors.contains(from) => {}
            "IHave" => ids(wire, |id| act(Action::Offered(id, from))),
            "Graft" => act(Action::Eager(from)),
            "Prune" => act(Action::Lazy(from)),
            _ => {}
        }
    }
    for (peer, wire) in step.sent {
        match kind(wire) {
            "Gossip" | "IHave" => ids(wire, |id| act(Action::Has(id))),
            "Graft" => {
                if neighbors.contains(*peer) {
                    act(Action::Eager(*peer));
                }
                ids(wire, |id| act(Action::Ask(id)));
            }
            "Prune" => act(Action::Lazy(*peer)),
            _ => {}
        }
    }
}

fn kind(wire: &Wire) -> &'static str {
    Wire::NAMES[usize::from(wire.number())]
}

/// The fields of a message are private, so the ids of its broadcasts come from its `Debug` text.
fn ids(wire: &Wire, mut each: impl FnMut(u64)) {
    for rest in format!("{wire:?}").split("MessageId(").skip(1) {
        each(u64::from_str_radix(&rest[..16], 16).expect("an id prints in hex"));
    }
}
