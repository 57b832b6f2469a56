//! The types that openraft is generic in.

use crate::command::Command;
use crate::runtime::Runtime;
use openraft::EmptyNode;
use openraft::type_config::alias;
use std::fmt;

pub(crate) use crate::numbers::{node, number};

openraft::declare_raft_types!(
    pub(crate) Types: D = Command, R = (), Node = EmptyNode, AsyncRuntime = Runtime,
);

pub(crate) type LeaderId = alias::LeaderIdOf<Types>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type Membership = alias::MembershipOf<Types>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(crate) type Snapshot = alias::SnapshotOf<Types, Vec<u8>>;
pub(crate) type LogFlushed = openraft::storage::IOFlushed<Types>;

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// Tells the library how a flush went.
pub(crate) fn completed(callback: LogFlushed, result: std::io::Result<()>) {
    callback.io_completed(result);
}
