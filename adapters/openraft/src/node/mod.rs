//! A running node: the library's tasks on an executor of their own.

mod client;

use crate::image::lock;
use crate::message::{Body, Wire};
use crate::rpc::SharedEndpoint;
use crate::storage::bugs;
use crate::store::Store;
use crate::types::{Raft, Vote};
use crate::workload::PICK;
pub(crate) use client::Outcomes;
use misrule_executor::{EventId, EventKind, Executor, spawn_named};
use misrule_models::NodeId;
use misrule_world::Context;
use openraft::LogIdOptionExt;
use openraft::error::RaftError;
use std::time::Duration;

/// Milliseconds between heartbeats. openraft's tick is 1.5 times as long.
pub(crate) const HEARTBEAT_MS: u64 = 50;

/// The longest that a timeout may be overdue.
const OVERDUE_MAX: Duration = Duration::from_millis(2 * HEARTBEAT_MS);

/// A running node.
pub(crate) struct Node {
    /// Dropped first, because its tasks own all state of the library.
    pub(crate) executor: Executor,
    pub(crate) raft: Raft,
    pub(crate) store: Store,
    pub(crate) rpc: SharedEndpoint,
    /// The results that clients have yet to receive.
    pub(crate) outcomes: Outcomes,
    /// Whether a task was waiting for the last response that arrived.
    pub(crate) was_awaited: bool,
    /// Its vote after the last step.
    pub(crate) vote: Option<Vote>,
}

/// The task whose timers are the ticks of openraft's clock.
const TICK_LOOP: &str = "::tick_loop";

/// The name of the tasks that answer requests. They wait only for their own node.
const ANSWERS: &str = "answer";

async fn elect(raft: Raft) {
    drop(raft.trigger().elect().await);
}

/// How many entries a read must see, if the node confirms that it leads.
async fn read_floor(raft: Raft) -> Option<u64> {
    raft.get_read_log_id().await.ok().map(|(upto, _)| upto.next_index())
}

impl Node {
    /// Runs a call of the library as a task.
    pub(crate) fn call(&mut self, name: &str, call: impl Future<Output = ()> + 'static) {
        self.executor.enter(|| drop(spawn_named(name, call)));
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.raft.metrics().borrow().state.is_leader()
    }

    /// The earliest tick, or the earliest of the other timers.
    pub(crate) fn find_timer(&self, is_tick: bool) -> Option<EventId> {
        self.executor.find_event(|kind, task| {
            matches!(kind, EventKind::Timer(_)) && task.ends_with(TICK_LOOP) == is_tick
        })
    }

    /// Fires one of the timers other than the tick.
    pub(crate) fn fire_timeout(&mut self, cx: &mut Context<Wire>) {
        let mut events = self.executor.events();
        events.retain(|event| matches!(event.kind, EventKind::Timer(_)) && !event.task.ends_with(TICK_LOOP));
        let position = match events.len() {
            0 => return,
            1 => 0,
            several => cx.draw(PICK) as usize % several,
        };
        self.executor.fire(events[position].id);
        // A real clock would not delay a timeout forever, so long overdue timeouts fire as well.
        let now = self.executor.now();
        let is_over = |kind| matches!(kind, EventKind::Timer(deadline) if deadline + OVERDUE_MAX < now);
        events.into_iter().filter(|event| is_over(event.kind)).for_each(|event| {
            self.executor.fire(event.id);
        });
    }

    /// A message has arrived.
    pub(crate) fn receive(&mut self, from: NodeId, wire: Wire) {
        if wire.body.is_answer() {
            let rpc = self.rpc.clone();
            self.was_awaited = self.executor.enter(|| rpc.deliver_response(wire));
            return;
        }
        bugs::before_request(self.store.bug, &self.raft, &wire.body);
        let raft = self.raft.clone();
        let rpc = self.rpc.clone();
        self.call(ANSWERS, async move {
            let Wire { request_id, asked, body } = wire;
            // A node that has stopped does not answer.
            let answer = match body {
                Body::Append(append) => {
                    raft.append_entries(append).await.ok().map(|answer| Body::Appended(answer.into()))
                }
                Body::Vote(vote) => raft.vote(vote).await.ok().map(Body::Voted),
                Body::Install(install) => match raft.install_snapshot(install).await {
                    Ok(response) => Some(Body::Installed(Ok(response.vote))),
                    Err(RaftError::APIError(refusal)) => Some(Body::Installed(Err(refusal))),
                    Err(RaftError::Fatal(_)) => None,
                },
                Body::Appended(_) | Body::Voted(_) | Body::Installed(_) => None,
            };
            if let Some(body) = answer {
                rpc.answer(from, Wire { request_id, asked, body });
            }
        });
    }

    /// Detects a deadlock: requests wait, but the node waits for neither its disk nor a timeout. Returns a
    /// description of its tasks.
    pub(crate) fn deadlock(&self) -> Option<String> {
        if !lock(&self.store.image).waiters.is_empty() || self.find_timer(false).is_some() {
            return None;
        }
        self.executor.deadlock(|task| task != ANSWERS)?;
        let tasks: Vec<String> = self.executor.tasks().map(|task| task.to_string()).collect();
        Some(tasks.join("; "))
    }
}
