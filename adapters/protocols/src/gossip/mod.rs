//! One topic of iroh-gossip: `HyParView` picks each node's neighbors, and Plumtree broadcasts along them.

mod model;

use iroh_gossip::proto::Scope;
use iroh_gossip::proto::topic::{self, Command, Config, Event, InEvent, OutEvent, State};
use misrule::{Actor, Context, Hidden, NodeSet, Peer, Target, always, cluster, names};
use rand::{SeedableRng, rngs::StdRng};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

// Reports name a value by the first listed word in its `Debug` text, or else by the name after `_`.
names! {
    pub struct Wire(topic::Message<u8>) {
        Join, ForwardJoin, Neighbor, Disconnect, Shuffle, ShuffleReply, IHave, Graft, Prune, _ => Gossip
    }
    struct Timer(topic::Timer<u8>) { DoShuffle, SendGraft, DispatchLazyPush, EvictCache, _ => NoReply }
}

#[derive(serde::Deserialize)]
pub enum Request {
    Broadcast,
    Contact(Peer),
}

#[derive(Clone, Debug)]
pub struct Node {
    me: u8,
    state: Hidden<State<u8, StdRng>>,
    delivered: Hidden<BTreeSet<Vec<u8>>>,
    pub neighbors: NodeSet,
    hops: u16,
}

impl Actor for Node {
    type Message = Wire;
    type Timer = ();

    fn start(cx: &mut Context<Wire>) -> Self {
        let me = cx.me();
        let mut config = Config::default();
        // A message can be late by any time, and a node that has forgotten it delivers it again.
        config.broadcast.message_id_retention = Duration::from_hours(24);
        let state = Hidden::new(State::with_rng(me, None, config, StdRng::seed_from_u64(cx.random_seed())));
        let mut node =
            Self { me, state, delivered: Hidden::default(), neighbors: NodeSet::default(), hops: 0 };
        node.feed(InEvent::Command(Command::Join(vec![me / 2])), cx);
        node
    }

    fn receive(&mut self, from: u8, Wire(message): Wire, cx: &mut Context<Wire>) {
        self.feed(InEvent::RecvMessage(from, message), cx);
    }
}

impl Node {
    /// Gives an event to the crate, and hands each output to misrule. `Instant::now` is the simulated time.
    fn feed(&mut self, event: InEvent<u8>, cx: &mut Context<Wire>) {
        for output in self.state.handle(event, Instant::now().into()) {
            match output {
                OutEvent::SendMessage(to, message) if to != self.me => cx.send(to, Wire(message)),
                OutEvent::ScheduleTimer(delay, timer) => cx.after(delay, Timer(timer)),
                OutEvent::DisconnectPeer(peer) => cx.disconnect(peer),
                OutEvent::EmitEvent(Event::NeighborUp(peer)) => _ = self.neighbors.insert(peer),
                OutEvent::EmitEvent(Event::NeighborDown(peer)) => _ = self.neighbors.remove(peer),
                OutEvent::EmitEvent(Event::Received(got)) => {
                    let is_new = self.delivered.insert(got.content.to_vec());
                    always!("delivered-once", is_new);
                }
                OutEvent::SendMessage(..) | OutEvent::PeerData(..) => {}
            }
        }
        self.hops = self.state.gossip_stats().max_last_delivery_hop;
    }

    fn link(&self, peer: &Self) -> (bool, usize) {
        (self.neighbors.contains(peer.me), self.neighbors.len())
    }
}

pub fn target() -> Target {
    cluster::<Node>("iroh-gossip", 4)
        .sizes(2..=64)
        .on_request(|node, request, cx| {
            let command = match request {
                Request::Broadcast => Command::Broadcast(cx.unique().to_string().into(), Scope::Swarm),
                Request::Contact(Peer(peer)) => Command::Join(vec![peer]),
            };
            node.feed(InEvent::Command(command), cx);
        })
        // Each node's clock runs at its own speed, so a timeout can expire while the reply is on its way.
        .on_timer(|node, Timer(timer), cx| node.feed(InEvent::TimerExpired(timer), cx))
        // This makes links behave as connections. Over UDP, use the contract `reorder+loss+dup` instead.
        .on_disconnect(|node, peer, cx| node.feed(InEvent::PeerDisconnected(peer), cx))
        // iroh's transport replaces a peer's connection without telling the protocol.
        .on_reconnect(|_, _, _| {})
        // A link is one-sided while it is being set up, and nodes shuffle their neighbors forever. So an
        // invariant would fail, and the cluster never comes to rest for a final check.
        .eventually("neighbors-mutual", |nodes| nodes.all_pairs(|a, b| a.link(b).0 == b.link(a).0))
        .within(Duration::from_secs(10))
        // The search returns to rare values of these lenses, and to the broadcasts with the most hops.
        .cover_pairs("links", |a, b| (a.link(b), b.link(a)))
        .cover_cluster("graph", |nodes| nodes.iter().map(|node| node.neighbors).collect::<Vec<_>>())
        .maximize("hops", |node, _| node.hops)
        .model(model::Tree, model::actions)
        .target()
        .version("0.101.0")
}
