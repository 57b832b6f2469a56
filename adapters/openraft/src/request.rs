//! The data that a request and its response share.

use crate::types::{LogId, Vote};
use std::sync::Arc;

/// Identifies a request. IDs are compared by address, so they differ across restarts even if their numbers
/// are equal. A restarted node thus ignores responses to its earlier requests, as if their connections had
/// closed.
#[derive(Clone, Debug)]
pub(crate) struct RequestId(pub(crate) Arc<u64>);

impl PartialEq for RequestId {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// Facts about a request. Its response carries a copy, because openraft's responses do not repeat them.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RequestInfo {
    pub(crate) vote: Option<Vote>,
    /// The last entry that the request carries or refers to.
    pub(crate) upto: Option<LogId>,
    /// Whether it is the last part of a snapshot.
    pub(crate) done: bool,
    /// The entry with the membership for which the leader sends it.
    pub(crate) members: Option<LogId>,
}
