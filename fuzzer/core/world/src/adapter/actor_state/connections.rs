//! Which connection each node believes that it has to each peer.
//!
//! Two nodes share at most one open connection. Either opens it by sending. Each connection has a number,
//! and so has each message on it. A node that holds another number than the open one has yet to notice that
//! its connection has ended.

use crate::state::links::Links;
use misrule_models::NodeId;
use std::num::NonZeroU32;

type Connection = NonZeroU32;

#[derive(Clone, Debug)]
pub(crate) struct Connections {
    nodes: usize,
    last: Connection,
    /// By the pair of nodes, the lower one first.
    open: Vec<Option<Connection>>,
    /// By node and peer.
    held: Vec<Option<Connection>>,
    /// By the number of a message's content.
    carriers: Vec<Option<Connection>>,
    /// For each node, bit set of the peers whose connection has ended and has no message left to read.
    pub(crate) ended: Vec<u64>,
}

impl Connections {
    pub(super) fn new(nodes: NodeId) -> Self {
        let nodes = usize::from(nodes);
        let none = vec![None; nodes * nodes];
        let ended = vec![0; nodes];
        Self { nodes, last: Connection::MIN, open: none.clone(), held: none, carriers: Vec::new(), ended }
    }

    fn end(&self, node: NodeId, peer: NodeId) -> usize {
        usize::from(node) * self.nodes + usize::from(peer)
    }

    fn pair(&self, a: NodeId, b: NodeId) -> usize {
        self.end(a.min(b), a.max(b))
    }

    /// The connection of the next message from `peer`.
    fn incoming(&self, node: NodeId, peer: NodeId, links: &Links) -> Option<Connection> {
        self.carriers[links.first_content(peer, node)? as usize]
    }

    /// Whether a message waits on the connection that the node holds.
    pub(crate) fn has_unread(&self, node: NodeId, peer: NodeId, links: &Links) -> bool {
        self.incoming(node, peer, links).is_some_and(|it| Some(it) == self.held[self.end(node, peer)])
    }

    /// Gives the node a connection unless it holds one. It accepts those that the peer has opened, oldest
    /// first, so both ends see the same sequence. A connection to an unreachable peer ends at once.
    pub(crate) fn connect(&mut self, node: NodeId, peer: NodeId, is_reachable: bool, links: &Links) {
        let end = self.end(node, peer);
        let pair = self.pair(node, peer);
        self.held[end] = self.held[end].or_else(|| self.incoming(node, peer, links)).or(self.open[pair]);
        if self.held[end].is_none() {
            self.last = self.last.saturating_add(1);
            self.held[end] = Some(self.last);
            self.open[pair] = is_reachable.then_some(self.last);
        }
    }

    /// Puts a message on the sender's connection. Returns false if that has ended.
    pub(crate) fn carry(&mut self, from: NodeId, to: NodeId, content: u32) -> bool {
        let held = self.held[self.end(from, to)];
        debug_assert!(held.is_some(), "the sender connects first");
        self.carriers.resize(self.carriers.len().max(content as usize + 1), None);
        self.carriers[content as usize] = held;
        held == self.open[self.pair(from, to)]
    }

    /// A message arrives. Returns whether its connection replaces one that the node still holds.
    pub(crate) fn accept(&mut self, node: NodeId, peer: NodeId, content: u32) -> bool {
        let end = self.end(node, peer);
        let carrier = self.carriers[content as usize];
        let before = std::mem::replace(&mut self.held[end], carrier);
        debug_assert!(before <= carrier, "messages arrive in the order of their connections");
        before.is_some() && before != carrier
    }

    /// The node lets go of its connection, which ends if it was still open.
    pub(crate) fn release(&mut self, node: NodeId, peer: NodeId) {
        let end = self.end(node, peer);
        if self.held[end].take() == self.open[self.pair(node, peer)] {
            self.sever(node, peer);
        }
    }

    /// Ends the open connection. Neither node knows yet.
    pub(crate) fn sever(&mut self, a: NodeId, b: NodeId) {
        let pair = self.pair(a, b);
        self.open[pair] = None;
    }

    /// Updates [`ended`](Self::ended) after the node's connection or its messages have changed.
    pub(crate) fn refresh(&mut self, node: NodeId, peer: NodeId, links: &Links) {
        let held = self.held[self.end(node, peer)];
        let is_over = held.is_some() && held != self.open[self.pair(node, peer)];
        let has_ended = is_over && !self.has_unread(node, peer, links);
        let ended = &mut self.ended[usize::from(node)];
        *ended = *ended & !(1 << peer) | u64::from(has_ended) << peer;
    }
}
