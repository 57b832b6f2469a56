//! The planted bugs: mistakes that a user of the crate can make in the code around it.
//!
//! The adapter calls a hook wherever a bug interferes. The hooks of the log and the state machine are here,
//! those of snapshots in `storage::bugs`, and those of client requests in `node::client::bugs`. No hook has
//! an effect with [`Bug::None`], so leave them all out if you copy this adapter.

use crate::image::{SharedImage, Waiter, lock};
use crate::types::{LogId, completed};

/// A bug that a user may write: in the storage, in the state machine, or in what answers clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Bug {
    #[default]
    None,
    EarlyFlush,
    VoteNotSynced,
    FlushForgotten,
    FlushDropped,
    LocalRead,
    MembershipForgotten,
    BuiltSnapshotReplacesNewer,
    SnapshotIdReused,
    SnapshotIndexBeforeData,
    TransferStopsElections,
    InstallKeepsOldMembers,
    SnapshotFailsWrites,
    SnapshotAcknowledgesWrites,
}

/// The bugs that can be planted: name, and what is wrong.
pub(crate) const BUGS: [(Bug, &str, &str); 13] = [
    (Bug::EarlyFlush, "early-flush", "entries are reported as durable before the disk is synced"),
    (Bug::VoteNotSynced, "vote-not-synced", "a vote is reported as saved before the disk is synced"),
    (Bug::FlushForgotten, "flush-forgotten", "nobody is told of a flush in which entries were cut off"),
    (Bug::FlushDropped, "flush-dropped", "who waits for a flush in which entries were cut off is dropped"),
    (
        Bug::MembershipForgotten,
        "membership-forgotten",
        "the state machine keeps the membership that the cluster started with, and snapshots say that one",
    ),
    (Bug::LocalRead, "local-read", "reads are answered without asking the library whether the node leads"),
    // https://github.com/prisma-risk/tsoracle/pull/426
    (
        Bug::BuiltSnapshotReplacesNewer,
        "built-snapshot-replaces-newer",
        "a snapshot that took long to build is stored over a leader's newer one",
    ),
    // https://github.com/camunda/camunda/issues/8381, adapted
    (
        Bug::SnapshotIdReused,
        "snapshot-id-reused",
        "all snapshots of a term have the same id, so a follower joins parts of two",
    ),
    // https://github.com/cubefs/cubefs/issues/3160
    (
        Bug::SnapshotIndexBeforeData,
        "snapshot-index-before-data",
        "the index of a leader's snapshot is stored before its data",
    ),
    // https://github.com/seaweedfs/seaweedfs/issues/6067, adapted
    (
        Bug::TransferStopsElections,
        "transfer-stops-elections",
        "a node does not campaign while it receives a snapshot, nor after a transfer that broke off",
    ),
    // https://github.com/apache/ratis/pull/253, adapted
    (
        Bug::InstallKeepsOldMembers,
        "install-keeps-old-members",
        "the state machine ignores the membership of a leader's snapshot, so its own next snapshot has an \
         older one",
    ),
    // https://github.com/databendlabs/openraft/pull/2100, adapted
    (
        Bug::SnapshotFailsWrites,
        "snapshot-fails-writes",
        "a former leader reports its waiting writes as failed once a leader's snapshot covers them",
    ),
    // https://github.com/scylladb/scylladb/issues/10695, adapted
    (
        Bug::SnapshotAcknowledgesWrites,
        "snapshot-acknowledges-writes",
        "a former leader acknowledges its waiting puts once a leader's snapshot covers their indexes",
    ),
];

impl Bug {
    pub(crate) fn named(name: &str) -> Self {
        BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
    }

    /// Returns the waiter to queue for the next sync.
    pub(crate) fn before_wait(self, waiter: Waiter) -> Waiter {
        match (self, waiter) {
            (Self::EarlyFlush, Waiter::Log(callback)) => completed(callback, Ok(())),
            (Self::VoteNotSynced, Waiter::Vote(sender)) => drop(sender.send(Ok(()))),
            (_, waiter) => return waiter,
        }
        Waiter::Nobody
    }

    /// Returns the waiters to notify of a sync. `has_truncated` says whether the sync covered a truncation.
    pub(crate) fn after_sync(
        self,
        image: &SharedImage,
        has_truncated: bool,
        mut waiters: Vec<Waiter>,
    ) -> Vec<Waiter> {
        match self {
            // Keep the waiters alive, because dropping one would wake its task.
            Self::FlushForgotten if has_truncated => lock(image).forgotten.append(&mut waiters),
            Self::FlushDropped if has_truncated => waiters.clear(),
            _ => {}
        }
        waiters
    }

    /// Whether the state machine ignores the membership in this entry.
    pub(crate) fn skips_membership(self, entry: LogId) -> bool {
        self == Self::MembershipForgotten && entry.index > 0
    }

    /// Whether a snapshot that the node has built overwrites a newer one.
    pub(crate) fn stores_stale_snapshot(self) -> bool {
        self == Self::BuiltSnapshotReplacesNewer
    }
}
