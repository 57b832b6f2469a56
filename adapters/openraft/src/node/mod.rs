//! A running node: the library's tasks on an executor of their own.

mod client;

use crate::image::lock;
use crate::message::{Body, Wire};
use crate::post::SharedPost;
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

/// Milliseconds between heartbeats. openraft looks at its clock every three halves of this.
pub(crate) const HEARTBEAT_MS: u64 = 50;

/// How much later than it should a timeout may be.
const LATEST: Duration = Duration::from_millis(2 * HEARTBEAT_MS);

/// A running node.
pub(crate) struct Node {
    /// Dropped first: with its tasks everything goes that the library has.
    pub(crate) executor: Executor,
    pub(crate) raft: Raft,
    pub(crate) store: Store,
    pub(crate) post: SharedPost,
    /// What clients are to be told.
    pub(crate) outcomes: Outcomes,
    /// Whether somebody waited for the answer that came in last.
    pub(crate) heard: bool,
    /// Its vote after the last step.
    pub(crate) vote: Option<Vote>,
}

/// The task whose timers are the ticks of openraft's clock.
const TICK_LOOP: &str = "::tick_loop";

/// The names of tasks that answer requests: what they wait for is the node itself.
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

    /// Fires one of the timers that are no tick.
    pub(crate) fn fire_timeout(&mut self, cx: &mut Context<Wire>) {
        let mut events = self.executor.events();
        events.retain(|event| matches!(event.kind, EventKind::Timer(_)) && !event.task.ends_with(TICK_LOOP));
        let position = match events.len() {
            0 => return,
            1 => 0,
            several => cx.draw(PICK) as usize % several,
        };
        self.executor.fire(events[position].id);
        // No clock lets a timeout wait for ever: those that are long over fire as well.
        let now = self.executor.now();
        let is_over = |kind| matches!(kind, EventKind::Timer(deadline) if deadline + LATEST < now);
        events.into_iter().filter(|event| is_over(event.kind)).for_each(|event| {
            self.executor.fire(event.id);
        });
    }

    /// A message has arrived.
    pub(crate) fn receive(&mut self, from: NodeId, wire: Wire) {
        if wire.body.is_answer() {
            let post = self.post.clone();
            self.heard = self.executor.enter(|| post.take_in(wire));
            return;
        }
        bugs::before_request(self.store.bug, &self.raft, &wire.body);
        let raft = self.raft.clone();
        let post = self.post.clone();
        self.call(ANSWERS, async move {
            let Wire { ticket, asked, body } = wire;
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
                post.answer(from, Wire { ticket, asked, body });
            }
        });
    }

    /// Whether requests wait for a node that waits for nothing: not for its disk, not for a timer of its own.
    /// Its tasks then, and what they wait for.
    pub(crate) fn deadlock(&self) -> Option<String> {
        if !lock(&self.store.image).waiters.is_empty() || self.find_timer(false).is_some() {
            return None;
        }
        self.executor.deadlock(|task| task != ANSWERS)?;
        let tasks: Vec<String> = self.executor.tasks().map(|task| task.to_string()).collect();
        Some(tasks.join("; "))
    }
}
