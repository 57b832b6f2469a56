//! The lens presets over the model's state.

use super::message::Ballot;
use super::state::{Phase, Role, State, role_code};
use crate::presets::{Delivered, Inbox, LastDelivery, WaitingMessage};
use crate::{LogRelation, NodeId, Replica, Replicas, relation};

impl Replicas for State {
    fn count(&self) -> NodeId {
        State::count(self)
    }

    fn replica(&self, node: NodeId) -> Replica {
        let node = self.node(node);
        Replica {
            up: node.up,
            role: role_code(node.role, node.phase),
            term: node.promise.rank(),
            log_term: node.accepted_round.rank(),
            length: u64::from(node.log.len()),
            commit: u64::from(node.decided),
            leads: node.is(Role::Leader, Phase::Accept),
            vote: node.promise.owner(),
            ..Replica::default()
        }
        .synced()
    }

    fn logs(&self, a: NodeId, b: NodeId) -> LogRelation {
        let a = self.node(a);
        let b = self.node(b);
        a.log.relation(&b.log, a.decided.max(b.decided))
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
        self.traffic.each(&mut |envelope| {
            let ballot = envelope.message.ballot();
            if envelope.to != to || (ballot < node.promise && ballot != Ballot::ZERO) {
                return;
            }
            each(WaitingMessage {
                kind: envelope.message.kind(),
                newer: ballot > node.promise,
                index: envelope.message.index().map_or(1, |index| relation(&index, &node.log.len()) as u8),
            });
        });
    }
}
