//! The planted bugs: mistakes that a user of the crate can make in the code around it.
//!
//! The adapter calls a hook wherever a bug interferes. The hooks of the storage are here, and those of the
//! running node are in `node::bugs`. No hook has an effect with [`Bug::None`], so leave them all out if you
//! copy this adapter.

use raft::eraftpb::{Entry, HardState};
use std::borrow::Cow;

misrule_world::planted_bugs! {
    pub(crate) enum Bug {
        /// Term and vote are written before they are told, but synced only with the next entries.
        VoteNotSynced = "vote-not-synced",
        /// The vote is left out of the hard state on the disk.
        VoteForgotten = "vote-forgotten",
        /// The commit index is left out of the hard state on the disk, although it is applied.
        CommitForgotten = "commit-forgotten",
        /// Entries are acknowledged when they are written, and synced with the next tick.
        EntriesNotSynced = "entries-not-synced",
        /// A leader applies entries as soon as it has written them.
        ApplyBeforeCommit = "apply-before-commit",
        /// The sign that a vote is refused is lost on the way.
        RejectLost = "reject-lost",
        /// Entries that replace others leave in the storage what stands behind them.
        TailKept = "tail-kept",
        /// A node answers reads from what it has applied, without asking anybody.
        ReadUnconfirmed = "read-unconfirmed",
        // https://github.com/etcd-io/etcd/issues/20418
        /// A read that a client asks again looks as it did before, and a late answer to an older heartbeat
        /// confirms it.
        ReadAskedAgain = "read-asked-again",
        // https://github.com/tikv/tikv/pull/7995
        /// A leader answers all waiting reads with the index of the first one that is confirmed.
        ReadsShareAnIndex = "reads-share-an-index",
        /// A node matches confirmations to reads by a counter that starts again at a restart. A late one
        /// confirms a new read.
        ReadNumbersReused = "read-numbers-reused",
        /// A follower that installs a snapshot answers all confirmed reads, even those that wait for a later
        /// index.
        SnapshotReleasesReads = "snapshot-releases-reads",
        // https://github.com/tikv/tikv/issues/15035
        /// A leader reads under a lease, but a follower that restarts votes at once (check-quorum=on, with a
        /// clock).
        LeaseForgottenAtRestart = "lease-forgotten-at-restart",
        // https://github.com/databendlabs/openraft/pull/1749
        /// A leader reads under a lease even after it has told its successor to campaign (check-quorum=on,
        /// with a clock).
        LeaseOutlivesTransfer = "lease-outlives-transfer",
        // https://github.com/tikv/raft-rs/issues/234
        /// A leader that gives up a transfer renews its lease, although its successor may still campaign
        /// (check-quorum=on, with a clock).
        LeaseAfterAbortedTransfer = "lease-after-aborted-transfer",
        // https://github.com/ArcadeData/arcadedb/pull/6159, adapted
        /// A node that restarts from a snapshot answers reads before it has loaded the keys (apply=later).
        ReadBeforeReload = "read-before-reload",
        // https://github.com/nexi-lab/nexus/pull/4215
        /// A stored snapshot does not raise the commit index. After a crash before the next hard state, the
        /// node cannot start (an ordered disk).
        SnapshotLeavesCommitBehind = "snapshot-leaves-commit-behind",
        // https://github.com/etcd-io/etcd/pull/8455, adapted
        /// The hard state is written before the entries. After a crash in between, its commit index covers
        /// those that were to be replaced (an ordered disk).
        CommitWrittenBeforeEntries = "commit-written-before-entries",
        // https://github.com/eBay/NuRaft/pull/407, adapted
        /// A follower takes a snapshot of committed entries that it has yet to apply, and may load it after
        /// it has applied later ones (apply=later).
        ApplyOvertakesSnapshot = "apply-overtakes-snapshot",
    }
}

impl Bug {
    /// The entries to store when `new` should replace `log[from..]`.
    pub(crate) fn before_append<'a>(self, log: &[Entry], from: usize, new: &'a [Entry]) -> Cow<'a, [Entry]> {
        let end = from + new.len();
        if self == Self::TailKept && end < log.len() {
            Cow::Owned([new, &log[end..]].concat())
        } else {
            Cow::Borrowed(new)
        }
    }

    /// Whether storing a snapshot fails to raise the commit index.
    pub(crate) fn skips_snapshot_commit(self) -> bool {
        self == Self::SnapshotLeavesCommitBehind
    }

    /// Runs when a starting node has read a hard state from its disk.
    pub(crate) fn after_hard_state_read(self, snapshot_index: u64, hard: &mut HardState) {
        match self {
            Self::VoteForgotten => hard.vote = 0,
            Self::CommitForgotten => hard.commit = snapshot_index,
            _ => {}
        }
    }

    /// Runs when a starting node has read its whole disk.
    pub(crate) fn after_replay(self, last_index: u64, hard: &mut HardState) {
        if self == Self::CommitWrittenBeforeEntries {
            // The crate would refuse to start with a commit index beyond the log.
            hard.commit = hard.commit.min(last_index);
        }
    }
}
