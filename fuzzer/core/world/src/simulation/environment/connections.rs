//! Joins the [`Connections`] of a cluster to its links. A cut or a crash ends a connection, and each end
//! notices that in a local step of its own.

use super::messages::Outgoing;
use super::{Contents, Environment};
use crate::adapter::actor_state::{ActorState, Connections, Notice};
use crate::adapter::system::Input;
use crate::schedule::choice::ChoiceKind;
use crate::support::bit_set::bits;
use misrule_models::NodeId;

impl Environment {
    /// What the node must be told about its connections before this input.
    pub(super) fn notice(
        &mut self,
        node: NodeId,
        input: &Input<u32>,
        all: &mut Connections,
    ) -> Option<Notice> {
        let (peer, notice) = match *input {
            Input::Message { from, message } if from != node => {
                (from, all.accept(node, from, message).then_some(Notice::Replaced(from)))
            }
            Input::Local(_) => {
                let peer = bits(all.ended[usize::from(node)]).next().expect("the local step is enabled");
                all.release(node, peer);
                (peer, Some(Notice::Ended(peer)))
            }
            _ => return None,
        };
        all.refresh(node, peer, &self.enabled.links);
        if self.watch.trace && notice.is_some() {
            self.trace_effect(format!("disconnected from n{}", peer + 1));
        }
        notice
    }

    /// Puts the call's message at position `at` on a connection. Returns false if it is lost instead.
    pub(crate) fn connect(
        &mut self,
        at: usize,
        message: Outgoing,
        state: &mut ActorState,
        contents: &mut dyn Contents,
    ) -> bool {
        let Outgoing { from, to, number, .. } = message;
        self.close_connections(from, at, state, contents);
        let Some(all) = state.connections.as_mut().filter(|_| to != from && to < self.nodes()) else {
            return true;
        };
        // In step 0 the nodes start one by one, but count as starting together.
        let runs = self.enabled.is_up(to) || self.enabled.links.step() == 0;
        let is_reachable = runs && state.absent >> to & 1 == 0 && !self.meets_cut(from, to);
        all.connect(from, to, is_reachable, &self.enabled.links);
        if all.carry(from, to, number) {
            return true;
        }
        self.enabled.totals.outputs += 1;
        if self.watch.trace {
            let link = self.vocabulary.numbering.link(from, to);
            self.trace_effect(format!("sent {link} {:?} (lost: link is closed)", contents.show(number)));
        }
        contents.discard(number);
        self.refresh_ends(from, to, all);
        false
    }

    /// Whether either direction between two nodes is cut. Such a cut then counts as applied.
    fn meets_cut(&mut self, a: NodeId, b: NodeId) -> bool {
        let cut = [(a, b), (b, a)].into_iter().find(|(from, to)| self.enabled.links.get(*from, *to).cut.on);
        cut.inspect(|(from, to)| self.count_blocked(ChoiceKind::Cut, *from, *to)).is_some()
    }

    /// Closes the connections that the node had closed when it had sent `sent` messages in this call.
    pub(super) fn close_connections(
        &mut self,
        node: NodeId,
        sent: usize,
        state: &mut ActorState,
        contents: &mut dyn Contents,
    ) {
        let Some(all) = &mut state.connections else { return };
        for (_, peer) in state.closed.extract_if(.., |(before, _)| *before <= sent) {
            while all.has_unread(node, peer, &self.enabled.links) {
                self.lose_first(peer, node, contents);
            }
            all.release(node, peer);
            self.refresh_ends(node, peer, all);
        }
    }

    /// Ends all connections of a node that has crashed or left. Messages that it sent stay on their links.
    pub(super) fn end_connections(
        &mut self,
        node: NodeId,
        all: &mut Connections,
        contents: &mut dyn Contents,
    ) {
        for peer in (0..self.nodes()).filter(|peer| *peer != node) {
            self.reset_link(peer, node, contents);
            all.release(node, peer);
            all.sever(node, peer);
            self.refresh_ends(node, peer, all);
        }
    }

    /// Breaks the connection across a link that is cut, and loses the messages in both directions.
    pub(super) fn cut_connection(
        &mut self,
        (from, to): (NodeId, NodeId),
        all: &mut Connections,
        contents: &mut dyn Contents,
    ) {
        if from == to {
            return;
        }
        self.reset_link(from, to, contents);
        self.reset_link(to, from, contents);
        all.sever(from, to);
        self.refresh_ends(from, to, all);
        if (all.ended[usize::from(from)] >> to | all.ended[usize::from(to)] >> from) & 1 == 1 {
            self.count_blocked(ChoiceKind::Cut, from, to);
        }
    }

    fn refresh_ends(&mut self, a: NodeId, b: NodeId, all: &mut Connections) {
        for (node, peer) in [(a, b), (b, a)] {
            all.refresh(node, peer, &self.enabled.links);
            self.enable_notice(node, all);
        }
    }

    /// A cluster has no other local step than this one.
    pub(super) fn enable_notice(&mut self, node: NodeId, all: &Connections) {
        let at = usize::from(node);
        self.enabled.set_timers(node, self.enabled.timers[at], u32::from(all.ended[at] != 0));
    }
}
