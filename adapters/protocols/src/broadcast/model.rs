//! When a node may graft: for a message that it lacks, at a peer that announced it, after `ihave_timeout`.
//! It follows the documentation of the crate's `NodeOptions`.
//!
//! # What this model leaves out
//!
//! It has no network and no tree, so it does not check whom a node pushes to or prunes.

use super::{Node, Wire};
use misrule::{Actors, Model, Refusal, Step, Transition, fields};
use plumtree::NodeOptions;
use plumtree::message::{GraftMessage, ProtocolMessage};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone)]
pub struct Grafts;

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// For a node and a message that it lacks: when it first heard of it, and who has announced it.
    missing: BTreeMap<(u8, u32), (Duration, BTreeSet<u8>)>,
}
fields!(State { missing });

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    Restart { node: u8 },
    Hear { node: u8, id: u32, peer: u8, at: Duration },
    Deliver { node: u8, id: u32 },
    Graft { node: u8, id: u32, peer: u8, at: Duration, in_tree: bool },
}

impl Model for Grafts {
    type State = State;
    type Action = Action;

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State::default());
    }

    fn step(&self, State { missing }: &mut State, action: &Action) -> Step<State> {
        match *action {
            Action::Restart { node } => missing.retain(|key, _| key.0 != node),
            Action::Hear { node, id, peer, at } => {
                let (_, owners) = missing.entry((node, id)).or_insert((at, BTreeSet::new()));
                owners.insert(peer);
            }
            Action::Deliver { node, id } => _ = missing.remove(&(node, id)),
            Action::Graft { node, id, peer, at, in_tree } => {
                let Some((since, owners)) = missing.get(&(node, id)) else {
                    return Step::Refused(Refusal("graft without need"));
                };
                if !owners.contains(&peer) {
                    return Step::Refused(Refusal("graft without announcement"));
                }
                // A node without an eager peer expects no gossip, and skips the wait on purpose.
                if in_tree && at < *since + NodeOptions::default().ihave_timeout {
                    return Step::Refused(Refusal("graft before timeout"));
                }
            }
        }
        Step::Taken
    }
}

pub fn mapping(step: &Transition<Actors<Node>>, act: &mut dyn FnMut(Action)) {
    let (node, at) = (step.node, step.now());
    if step.started {
        return act(Action::Restart { node });
    }
    let mut kept = step.after.neighbors;
    match step.received {
        Some((peer, Wire(Some(ProtocolMessage::Ihave(ihave)))))
            if !step.before.delivered.contains(&ihave.message_id) =>
        {
            act(Action::Hear { node, id: ihave.message_id, peer, at });
        }
        // A new connection may have ended the old one in this same step.
        Some((peer, Wire(None))) => _ = kept.remove(peer),
        _ => {}
    }
    for &id in step.after.delivered.difference(&step.before.delivered) {
        act(Action::Deliver { node, id });
    }
    let in_tree = step.before.eager.iter().any(|peer| kept.contains(peer));
    for &(peer, Wire(ref message)) in step.sent {
        if let Some(ProtocolMessage::Graft(GraftMessage { message_id: Some(id), .. })) = *message {
            act(Action::Graft { node, id, peer, at, in_tree });
        }
    }
}
