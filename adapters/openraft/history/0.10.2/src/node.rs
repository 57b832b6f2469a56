//! A running node: the library's tasks on an executor of their own.

#[path = "../../../src/node/client/mod.rs"]
mod client;

use crate::machine::Machine;
use crate::message::{Body, Wire};
use crate::rpc::SharedEndpoint;
use crate::storage::Paced;
use crate::store::Store;
use crate::types::Types;
pub(crate) use client::Outcomes;
use misrule_executor::{Executor, spawn_named};
use misrule_models::NodeId;
use openraft::LinearizerOption;
use std::time::Duration;

/// How far a tick moves the node's clock, and the time between heartbeats.
pub(crate) const TICK: Duration = Duration::from_millis(50);

pub(crate) type Raft = openraft::Raft<Types, Paced<Machine>>;

/// A running node.
pub(crate) struct Node {
    /// Dropped first, because its tasks own all state of the library.
    pub(crate) executor: Executor,
    pub(crate) raft: Raft,
    pub(crate) store: Store,
    pub(crate) rpc: SharedEndpoint,
    /// The results that clients have yet to receive.
    pub(crate) outcomes: Outcomes,
    /// Its [`READINGS`](crate::runtime::READINGS) between steps.
    pub(crate) readings: u64,
}

async fn elect(raft: Raft) {
    drop(raft.trigger().elect(raft.config().enable_pre_vote == Some(true)).await);
}

/// How many entries a read must see, if the node confirms that it leads.
async fn read_floor(raft: Raft) -> Option<u64> {
    // The library ignores `with_relaxed` unless its configuration allows it.
    let option = LinearizerOption::new(Some(Duration::ZERO), true).with_relaxed(true);
    raft.get_read_log_id(option).await.ok().map(|(upto, _)| upto.index() + 1)
}

impl Node {
    /// Runs a call of the library as a task.
    pub(crate) fn call(&mut self, name: &str, call: impl Future<Output = ()> + 'static) {
        self.executor.enter(|| drop(spawn_named(name, call)));
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.raft.is_leader()
    }

    pub(crate) fn transfer(&mut self, to: u64) {
        let raft = self.raft.clone();
        self.call("transfer", async move { drop(raft.trigger().transfer_leader(to).await) });
    }

    /// A message has arrived.
    pub(crate) fn receive(&mut self, from: NodeId, wire: Wire) {
        let rpc = self.rpc.clone();
        if wire.body.is_answer() {
            self.executor.enter(|| rpc.deliver_response(wire));
            return;
        }
        let raft = self.raft.clone();
        self.call("answer", async move {
            // A node that has stopped does not answer.
            let answer = match wire.body {
                Body::Append(_, Some(place)) if !place.arrives() => None,
                Body::Append(request, _) => raft.append_entries(request).await.ok().map(Body::Appended),
                Body::Vote(request) => raft.vote(request).await.ok().map(Body::Voted),
                Body::PreVote(request) => raft.pre_vote(request).await.ok().map(Body::PreVoted),
                Body::Install(vote, snapshot) => {
                    raft.install_full_snapshot(vote, snapshot).await.ok().map(|it| Body::Installed(it.vote))
                }
                Body::Transfer(request) => {
                    raft.handle_transfer_leader(request).await.ok().map(Body::Transferred)
                }
                _ => unreachable!("an answer"),
            };
            if let Some(body) = answer {
                rpc.answer(from, Wire { body, ..wire });
            }
        });
    }
}
