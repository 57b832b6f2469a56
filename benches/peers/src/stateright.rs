//! small-raft under Stateright: each server is an actor, and its simulation checker walks through the model
//! at random.

use crate::host::{Disk, Input, NodeId};
use crate::keys::Said;
use crate::message::Message;
use crate::node::{Committed, NODES, Node, check};
use crate::server::Role;
use crate::{Bug, meter};
use rand::rngs::SmallRng;
use rand::{Rng, SeedableRng};
use stateright::actor::{Actor, ActorModel, ActorModelAction, Id, Network, Out, model_timeout};
use stateright::{Checker, Chooser, Model};
use std::borrow::Cow;

/// Steps of a walk at most.
const DEPTH: usize = 400;

struct Raft(Bug);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Timer {
    Election,
    Heartbeat,
    Sync,
    Write,
}

impl Raft {
    /// Hands on what a server did.
    fn act(node: &Node, sent: Vec<(NodeId, Message)>, out: &mut Out<Self>) {
        for (to, message) in sent {
            out.send(Id::from(usize::from(to)), Said(message));
        }
        let set = |timer: u8| node.cx.timers >> timer & 1 == 1;
        let leads = node.server.role == Role::Leader;
        for (timer, set) in [
            (Timer::Election, set(0)),
            (Timer::Heartbeat, set(1)),
            (Timer::Sync, node.must_sync()),
            (Timer::Write, leads),
        ] {
            if set { out.set_timer(timer, model_timeout()) } else { out.cancel_timer(timer) }
        }
        out.save((node.cx.disk.clone(), node.committed.clone(), node.asked));
    }
}

impl Actor for Raft {
    type Msg = Said;
    type Timer = Timer;
    type State = Node;
    type Storage = (Disk, Vec<Committed>, u32);
    type Random = ();

    fn on_start(&self, id: Id, storage: &Option<Self::Storage>, out: &mut Out<Self>) -> Node {
        let (mut disk, committed, asked) = storage.clone().unwrap_or_default();
        disk.crash();
        let node = Node { committed, asked, ..Node::boot(usize::from(id) as NodeId, self.0, disk) };
        Self::act(&node, Vec::new(), out);
        node
    }

    fn on_msg(&self, _: Id, node: &mut Cow<Node>, from: Id, Said(message): Said, out: &mut Out<Self>) {
        let sent = node.to_mut().handle(Input::Message { from: usize::from(from) as NodeId, message });
        Self::act(node, sent, out);
    }

    fn on_timeout(&self, _: Id, node: &mut Cow<Node>, timer: &Timer, out: &mut Out<Self>) {
        let node = node.to_mut();
        let sent = match timer {
            Timer::Election => node.handle(Input::Timer(0)),
            Timer::Heartbeat => node.handle(Input::Timer(1)),
            Timer::Sync => node.handle(Input::Local(0)),
            Timer::Write => node.write(),
        };
        Self::act(node, sent, out);
    }
}

/// Chooses any action, but seldom a crash: a walk of `UniformChooser` crashes in every fourth step.
#[derive(Clone)]
struct SeldomCrashes;

impl Chooser<ActorModel<Raft>> for SeldomCrashes {
    type State = SmallRng;

    fn new_state(&self, seed: u64) -> SmallRng {
        SmallRng::seed_from_u64(seed)
    }

    fn choose_initial_state(&self, _: &mut SmallRng, _: &[<ActorModel<Raft> as Model>::State]) -> usize {
        0
    }

    fn choose_action(
        &self,
        rng: &mut SmallRng,
        state: &<ActorModel<Raft> as Model>::State,
        actions: &[<ActorModel<Raft> as Model>::Action],
    ) -> usize {
        loop {
            let at = rng.random_range(0..actions.len());
            let good = match &actions[at] {
                ActorModelAction::Crash(_) => rng.random_ratio(1, 20),
                // Stateright 0.31 ignores these, and then cannot print the path.
                ActorModelAction::Deliver { dst, .. } => !state.crashed[usize::from(*dst)],
                _ => true,
            };
            if good {
                return at;
            }
        }
    }
}

pub fn run(bug: Bug, seed: u64) {
    let checker = ActorModel::new((), ())
        .actors((0..NODES).map(|_| Raft(bug)))
        .init_network(Network::new_unordered_nonduplicating([]))
        .max_crashes(1)
        .property(stateright::Expectation::Always, "committed writes survive", |_, state| {
            check(state.actor_states.iter().map(|node| &**node)).is_ok()
        })
        .checker()
        .target_max_depth(DEPTH)
        .spawn_simulation(seed, SeldomCrashes)
        .join();
    meter::found();
    checker.assert_properties();
}
