//! plumtree on an overlay that begins as a ring. Two nodes are neighbors while they share a connection.

mod model;

use misrule::{Actor, Context, Hidden, NodeSet, Peer, Target, always, cluster, names};
use plumtree::Action;
use plumtree::message::{Message, ProtocolMessage};
use std::{collections::BTreeSet, time::Duration};

names! {
    pub struct Wire(Option<ProtocolMessage<Node>>) { Gossip, Ihave, Graft, Prune, _ => Hello }
    enum Timer { Expiry }
}

#[derive(serde::Deserialize)]
enum Request {
    Broadcast,
    Connect(Peer),
}

#[derive(Clone, Debug)]
pub struct Node {
    me: u8,
    tree: Hidden<plumtree::Node<Self>>,
    waiting: usize,
    pub neighbors: NodeSet,
    pub eager: NodeSet,
    pub delivered: BTreeSet<u32>,
}

impl plumtree::System for Node {
    type NodeId = u8;
    type MessageId = u32;
    type MessagePayload = ();
}

impl Actor for Node {
    type Message = Wire;
    type Timer = ();

    fn start(cx: &mut Context<Wire>) -> Self {
        let me = cx.me();
        let tree = Hidden::new(plumtree::Node::new(me));
        let (waiting, neighbors, eager, delivered) = Default::default();
        let mut node = Self { me, tree, waiting, neighbors, eager, delivered };
        node.connect((me + 1) % cx.nodes(), cx);
        node
    }

    fn before_step(&mut self, cx: &mut Context<Wire>) {
        let passed = cx.now() - self.tree.clock().now().as_duration();
        self.tree.clock_mut().tick(passed);
    }

    fn receive(&mut self, from: u8, Wire(message): Wire, cx: &mut Context<Wire>) {
        match message {
            Some(message) => _ = self.tree.handle_protocol_message(message),
            None => self.connect(from, cx),
        }
    }

    fn after_step(&mut self, cx: &mut Context<Wire>) {
        while let Some(action) = self.tree.poll_action() {
            match action {
                Action::Send { destination, message } => {
                    always!("sends-to-neighbors", self.neighbors.contains(destination));
                    cx.send(destination, Wire(Some(message)));
                }
                Action::Deliver { message } => {
                    let is_new = self.delivered.insert(message.id);
                    always!("delivered-once", is_new);
                }
            }
        }
        cx.cancel_if(|_: &Timer| true);
        if let Some(expiry) = self.tree.next_expiry_time() {
            cx.after(expiry.as_duration().saturating_sub(cx.now()), Timer::Expiry);
        }
        self.waiting = self.tree.waiting_messages();
        self.eager = self.tree.eager_push_peers().iter().copied().collect();
        let lazy = self.neighbors.iter().filter(|&peer| !self.eager.contains(peer));
        always!("eager-or-lazy", *self.tree.lazy_push_peers() == lazy.collect());
    }
}

impl Node {
    /// The crate ignores strangers, so each end of a connection says hello first.
    fn connect(&mut self, peer: u8, cx: &mut Context<Wire>) {
        if self.neighbors.insert(peer) {
            cx.send(peer, Wire(None));
            self.tree.handle_neighbor_up(&peer);
        }
    }

    fn link(&self, peer: &Self) -> (bool, bool, bool) {
        let is_behind = !peer.delivered.is_subset(&self.delivered);
        (self.neighbors.contains(peer.me), self.eager.contains(peer.me), is_behind)
    }
}

pub fn target() -> Target {
    cluster::<Node>("plumtree", 4)
        .sizes(2..=64)
        .on_request(|node, request, cx| match request {
            // Each step copies `delivered`, so keep it small.
            Request::Broadcast if node.delivered.len() >= 64 => {}
            Request::Broadcast => node.tree.broadcast_message(Message::new(cx.unique(), ())),
            Request::Connect(Peer(peer)) => node.connect(peer, cx),
        })
        // `after_step` handles what has expired.
        .on_timer(|_, _: Timer, _| {})
        // Nobody dials again unasked, since a new link would mend what the tree fails to.
        .on_disconnect(|node, peer, _| {
            node.neighbors.remove(peer);
            node.tree.handle_neighbor_down(&peer);
        })
        .eventually("neighbors-deliver-the-same", |nodes| {
            nodes.all_pairs(|a, b| !a.neighbors.contains(b.me) || a.delivered == b.delivered)
        })
        // Each outdated announcement costs a timeout. No timer repeats, so a stall ends the phase sooner.
        .within(Duration::from_hours(1))
        .cover("degrees", |node| (node.neighbors.len(), node.eager.len(), node.waiting.min(3)))
        .cover_pairs("links", |a, b| (a.link(b), b.link(a), a.waiting.min(2)))
        .cover_cluster("tree", |nodes| nodes.iter().map(|node| node.eager).collect::<Vec<_>>())
        .model(model::Grafts, model::mapping)
        .target()
        .version("0.1.1")
}
