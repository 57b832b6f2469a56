//! What a request and its answer have in common.

use crate::types::{LogId, Vote};
use std::sync::Arc;

/// A request, by its number: requests are the same only where they are of the same start of a node. A node that has started
/// again does not know the requests that it had made before, as if their connections were closed.
#[derive(Clone, Debug)]
pub(crate) struct Ticket(pub(crate) Arc<u64>);

impl PartialEq for Ticket {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// What a request is about; of an answer, what the request was about, which no answer says itself.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Asked {
    pub(crate) vote: Option<Vote>,
    /// The last entry that it brings or speaks of.
    pub(crate) upto: Option<LogId>,
    /// Whether it is the last part of a snapshot.
    pub(crate) done: bool,
    /// The entry with the membership for which the leader sends it.
    pub(crate) members: Option<LogId>,
}
