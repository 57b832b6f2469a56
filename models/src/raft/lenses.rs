//! The lens presets over the model's state.

use super::state::{Role, State};
use crate::presets::{Delivered, Durable, Inbox, LastDelivery, WaitingMessage};
use crate::{LogRelation, NodeId, Replica, Replicas, relation};

impl Replicas for State {
    fn count(&self) -> NodeId {
        State::count(self)
    }

    fn replica(&self, node: NodeId) -> Replica {
        let me = node;
        let node = self.node(node);
        // Non-voters and nodes in a joint configuration get separate role codes.
        let votes = node.configuration.has_voter(me) && !node.configuration.is_joint();
        Replica {
            up: node.up,
            role: node.role as u8 | if votes { 0 } else { 4 },
            term: u64::from(node.term),
            log_term: u64::from(node.last().1),
            length: u64::from(node.length()),
            commit: u64::from(node.commit),
            leads: node.role == Role::Leader,
            vote: node.vote,
            members: node.configuration.members(),
            durable: Durable {
                term: u64::from(node.disk.term),
                vote: node.disk.vote,
                length: u64::from(node.log.common(&node.disk.log)),
                commit: u64::from(node.disk.commit),
            },
            ..Replica::default()
        }
    }

    fn logs(&self, a: NodeId, b: NodeId) -> LogRelation {
        let a = self.node(a);
        let b = self.node(b);
        a.log.relation(&b.log, a.commit.max(b.commit))
    }
}

impl LastDelivery for State {
    fn delivered(&self) -> Option<Delivered> {
        self.delivered
    }
}

/// Empty in an open network, where only the world knows the messages in flight.
impl Inbox for State {
    fn waiting(&self, to: NodeId, each: &mut dyn FnMut(WaitingMessage)) {
        let node = self.node(to);
        for envelope in &self.messages {
            let message = &envelope.message;
            if envelope.to == to && message.term() >= node.term && !message.is_heartbeat() {
                let index = message.index().map_or(1, |index| relation(&index, &node.length()));
                each(WaitingMessage {
                    kind: message.kind(),
                    newer: message.term() > node.term,
                    index: index as u8,
                });
            }
        }
    }
}
