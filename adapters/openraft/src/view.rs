//! The state of a node that checkers, lenses and reports see.

use crate::image::{Image, NO_VOTE, SharedImage, lock};
use crate::members::Members;
use crate::node::Node;
use crate::types::{Entry, LogId, Vote, node as node_of};
use misrule_models::{Fields, NodeId};
use openraft::{EntryPayload, LogIdOptionExt, ServerState};
use std::fmt::{self, Display};
use std::sync::{Arc, MutexGuard};

/// A node's view. It shares the node's image, to avoid a copy.
#[derive(Clone)]
pub(crate) struct View {
    image: SharedImage,
    pub(crate) me: NodeId,
    /// Role and vote from the node's metrics. While it waits for its disk or has runnable tasks, the metrics
    /// lag, and both come from the vote that it has written.
    pub(crate) role: ServerState,
    pub(crate) vote: Vote,
    /// The membership from the node's metrics.
    pub(crate) members: Members,
    /// Why it has stopped.
    pub(crate) stopped: Option<String>,
    /// Tasks that wait for each other.
    pub(crate) deadlock: Option<String>,
    /// Whether a task was waiting for the last response that arrived.
    pub(crate) was_awaited: bool,
}

impl Default for View {
    fn default() -> Self {
        Self {
            image: SharedImage::default(),
            me: 0,
            role: ServerState::default(),
            vote: NO_VOTE,
            members: Members::default(),
            stopped: None,
            deadlock: None,
            was_awaited: false,
        }
    }
}

impl View {
    pub(crate) fn show(&mut self, node: &Node) {
        if !Arc::ptr_eq(&self.image, &node.store.image) {
            self.image = Arc::clone(&node.store.image);
        }
        let metrics = node.raft.metrics();
        let metrics = metrics.borrow();
        self.me = node_of(metrics.id).unwrap_or_default();
        if self.members.id != *metrics.membership_config.log_id() {
            self.members = Members::of(&metrics.membership_config);
        }
        self.stopped = metrics.running_state.as_ref().err().map(ToString::to_string);
        let image = lock(&self.image);
        let is_behind = image.is_waited_for() || !node.executor.is_idle();
        (self.role, self.vote) = match image.vote.filter(|_| is_behind) {
            None => (metrics.state, metrics.vote),
            Some(vote) if vote.leader_id.node_id != metrics.id => (ServerState::Follower, vote),
            Some(vote) if vote.committed => (ServerState::Leader, vote),
            Some(vote) => (ServerState::Candidate, vote),
        };
    }

    /// Whether it has given up, or will: its disk refused an operation.
    pub(crate) fn is_halted(&self) -> bool {
        self.stopped.is_some() || self.image().disk_failed
    }

    /// The node's persistent state.
    pub(crate) fn image(&self) -> MutexGuard<'_, Image> {
        lock(&self.image)
    }
}

/// How many of a log's last entries a report shows.
const SHOWN: usize = 8;

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let image = self.image();
        let vote = self.vote;
        visit("role", &format_args!("{:?}", self.role));
        let granted = if vote.committed { "" } else { "?" };
        visit("vote", &format_args!("{}.{}{granted}", vote.leader_id.term, vote.leader_id.node_id));
        visit("length", &image.length());
        visit("log", &Ids(image.entries(0, u64::MAX)));
        visit("durable", &image.durable.2);
        visit("committed", &image.committed.next_index());
        visit("applied", &image.applied.next_index());
        visit("purged", &image.purged.next_index());
        visit("stopped", &self.stopped.as_deref().unwrap_or("no"));
    }
}

/// Shows the last entries of a log, each with its term, leader and payload.
struct Ids<'a>(&'a [Entry]);

impl Display for Ids<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hidden = self.0.len().saturating_sub(SHOWN);
        f.write_str(if hidden > 0 { "..." } else { "" })?;
        for (at, entry) in self.0[hidden..].iter().enumerate() {
            let LogId { leader_id, .. } = entry.log_id;
            f.write_str(if at > 0 || hidden > 0 { " " } else { "" })?;
            write!(f, "{}.{}:", leader_id.term, leader_id.node_id)?;
            match &entry.payload {
                EntryPayload::Blank => f.write_str("blank")?,
                EntryPayload::Normal(value) => write!(f, "{value:?}")?,
                EntryPayload::Membership(_) => f.write_str("members")?,
            }
        }
        Ok(())
    }
}
