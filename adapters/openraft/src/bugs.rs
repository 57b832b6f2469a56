//! The planted bugs: mistakes that a user of the crate can make in the code around it.
//!
//! The adapter calls a hook wherever a bug interferes. The hooks of the log and the state machine are here,
//! those of snapshots in `storage::bugs`, and those of client requests in `node::client::bugs`. No hook has
//! an effect with [`Bug::None`], so leave them all out if you copy this adapter.

use crate::image::{SharedImage, Waiter, lock};
use crate::types::{LogId, completed};

misrule_world::planted_bugs! {
    pub(crate) enum Bug {
        /// entries are reported as durable before the disk is synced
        EarlyFlush = "early-flush",
        /// a vote is reported as saved before the disk is synced
        VoteNotSynced = "vote-not-synced",
        /// nobody is told of a flush in which entries were cut off
        FlushForgotten = "flush-forgotten",
        /// who waits for a flush in which entries were cut off is dropped
        FlushDropped = "flush-dropped",
        /// the state machine keeps the membership that the cluster started with, and snapshots say that one
        MembershipForgotten = "membership-forgotten",
        /// reads are answered without asking the library whether the node leads
        LocalRead = "local-read",
        // https://github.com/prisma-risk/tsoracle/pull/426
        /// a snapshot that took long to build is stored over a leader's newer one
        BuiltSnapshotReplacesNewer = "built-snapshot-replaces-newer",
        // https://github.com/camunda/camunda/issues/8381, adapted
        /// all snapshots of a term have the same id, so a follower joins parts of two
        SnapshotIdReused = "snapshot-id-reused",
        // https://github.com/cubefs/cubefs/issues/3160
        /// the index of a leader's snapshot is stored before its data
        SnapshotIndexBeforeData = "snapshot-index-before-data",
        // https://github.com/seaweedfs/seaweedfs/issues/6067, adapted
        /// a node does not campaign while it receives a snapshot, nor after a transfer that broke off
        TransferStopsElections = "transfer-stops-elections",
        // https://github.com/apache/ratis/pull/253, adapted
        /// the state machine ignores the membership of a leader's snapshot, so its own next snapshot has an
        /// older one
        InstallKeepsOldMembers = "install-keeps-old-members",
        // https://github.com/databendlabs/openraft/pull/2100, adapted
        /// a former leader reports its waiting writes as failed once a leader's snapshot covers them
        SnapshotFailsWrites = "snapshot-fails-writes",
        // https://github.com/scylladb/scylladb/issues/10695, adapted
        /// a former leader acknowledges its waiting puts once a leader's snapshot covers their indexes
        SnapshotAcknowledgesWrites = "snapshot-acknowledges-writes",
    }
}

impl Bug {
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
