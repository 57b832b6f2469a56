//! small-raft under Shuttle: each message on its way is a task, so the scheduler decides what arrives next. A
//! task a server fires timers, syncs its disk, lets clients write and restarts it.

use crate::host::{Disk, Input, NodeId};
use crate::message::Message;
use crate::node::{NODES, Node, check};
use crate::{Bug, meter};
use shuttle::rand::{Rng, thread_rng};
use shuttle::scheduler::{PctScheduler, RandomScheduler, Scheduler};
use shuttle::sync::Mutex;
use shuttle::{Config, Runner, future, thread};
use std::sync::Arc;

/// What happens to each server by itself in an execution.
const EVENTS: usize = 100;
/// How many of the messages are lost.
const LOSS: f64 = 0.2;
/// Bug depth that PCT looks for.
const DEPTH: usize = 5;

type Cluster = Arc<Mutex<Vec<Node>>>;

/// Lets a server do something, and sends what it says.
fn act(cluster: &Cluster, me: NodeId, action: impl FnOnce(&mut Node) -> Vec<(NodeId, Message)>) {
    let mut nodes = cluster.lock().unwrap();
    let sent = action(&mut nodes[usize::from(me)]);
    if let Err(error) = check(nodes.iter()) {
        meter::found();
        panic!("{error}");
    }
    drop(nodes);
    for (to, message) in sent {
        send(cluster.clone(), me, to, message);
    }
}

fn send(cluster: Cluster, from: NodeId, to: NodeId, message: Message) {
    if thread_rng().gen_bool(LOSS) {
        return;
    }
    future::spawn(async move {
        act(&cluster, to, |node| node.handle(Input::Message { from, message }));
    });
}

fn event(node: &mut Node) -> Vec<(NodeId, Message)> {
    match thread_rng().gen_range(0..100) {
        0..2 => {
            node.restart();
            Vec::new()
        }
        2..15 => node.write(),
        15..50 if node.must_sync() => node.handle(Input::Local(0)),
        _ => node.handle(Input::Timer(node.cx.timers.trailing_zeros() as u8)),
    }
}

fn execution(bug: Bug) {
    let nodes = (0..NODES).map(|me| Node::boot(me, bug, Disk::default())).collect();
    let cluster: Cluster = Arc::new(Mutex::new(nodes));
    for me in 0..NODES {
        let cluster = cluster.clone();
        thread::spawn(move || {
            for _ in 0..EVENTS {
                act(&cluster, me, event);
                // PCT lets the others run then.
                if thread_rng().gen_bool(0.2) {
                    thread::yield_now();
                }
            }
        });
    }
}

fn explore(scheduler: impl Scheduler + 'static, bug: Bug) {
    Runner::new(scheduler, Config::default()).run(move || execution(bug));
}

pub fn random(bug: Bug, seed: u64) {
    explore(RandomScheduler::new_from_seed(seed, usize::MAX), bug);
}

pub fn pct(bug: Bug, seed: u64) {
    explore(PctScheduler::new_from_seed(seed, DEPTH, usize::MAX), bug);
}
