//! The planted bugs: each off unless the setting `bug` names it, each one switch at one place.
//!
//! | bug | weakest disk that shows it | what a client loses |
//! | --- | --- | --- |
//! | `ack-before-sync` | `explicit-sync` | a write that was acknowledged, once two nodes lose power |
//! | `no-dir-sync` | `explicit-sync` | every write since the last log file was begun, at the node that loses power |
//! | `rename-before-data` | `explicit-sync` | the node: its snapshot is empty, and what was before it is gone |
//! | `vote-not-durable` | `explicit-sync` | agreement: a node votes twice in a term, two leaders acknowledge |
//! | `torn-tail` | `torn-prefix` | agreement: a node applies a value that nobody wrote |
//! | `prefix-order` | `reorder-writes` | the node: both log files are gone |
//! | `atomic-multi-block` | `posix-min` | agreement: a node applies a value that nobody wrote |
//! | `sync-error-ignored` | `fsync-keeps` | a write that was acknowledged, once two nodes lose power |
//! | `no-reelection` | any | service: nobody leads, and nobody tries to |
//! | `stale-read` | any | the order of reads and writes: a leader that was deposed answers from the past |
//! | `validated-before-commit` | any, with `workload=cycle` | isolation: of two transactions the second writes over what the first wrote |
//! | `snapshot-without-calls` | any | a write that another one, made twice, has replaced |
//! | `cut-entries-come-back` | any | agreement: a node has entries that were replaced |
//! | `snapshot-cuts-newer` | any | a write that was acknowledged, once its leader is gone |
//! | `snapshot-ahead` | any | a write that was acknowledged, at the node that starts from the snapshot |
//! | `calls-forgotten-at-restart` | any | a write that another one, made twice, has replaced |
//!
//! The weakest disk is the first preset, in the order of `misrule list`, that permits the loss. All later
//! presets permit it too, except that `torn-prefix` and `reorder-writes` are incomparable: one tears writes
//! and keeps their order, and the other does the reverse. `sync-error-ignored` needs syncs that fail, which
//! only `fsync-keeps` and `fsyncgate` have. `tests/it/matrix.rs` tests every combination. `BUGS` below
//! describes the bugs that this table lacks.

misrule_world::planted_bugs! {
    pub enum Bug {
        /// Entries count as stored as soon as they are written, before they are synced.
        AckBeforeSync = "ack-before-sync",
        /// The directory is never synced: new files may lose their names.
        NoDirSync = "no-dir-sync",
        // https://github.com/apache/kafka/pull/14162
        /// The snapshot is renamed into place before its content is synced.
        RenameBeforeData = "rename-before-data",
        /// Term and vote are written before they are told, but synced only with the next entries.
        VoteNotDurable = "vote-not-durable",
        /// A last record of the log whose checksum is wrong is taken for a good one.
        TornTail = "torn-tail",
        /// One sync of the directory covers the new log file and the removal of the old one, as if names
        /// became durable in order.
        PrefixOrder = "prefix-order",
        /// A record whose head is whole is taken for whole: the checksum of its body is not compared.
        AtomicMultiBlock = "atomic-multi-block",
        /// A sync that fails counts as one that succeeded.
        SyncErrorIgnored = "sync-error-ignored",
        /// A candidate that was not elected never tries again.
        NoReelection = "no-reelection",
        /// A leader answers reads from memory, without the log.
        StaleRead = "stale-read",
        /// What a transaction has read is taken for current when it is proposed, and not compared when it is
        /// applied (workload=cycle).
        ValidatedBeforeCommit = "validated-before-commit",
        // https://github.com/RedisLabs/redisraft/pull/568
        /// A follower that takes over a leader's snapshot does not learn which calls took effect, and lets
        /// one that comes again do so twice.
        SnapshotWithoutCalls = "snapshot-without-calls",
        // https://github.com/etcd-io/etcd/pull/22443, its second case
        /// After a crash between a leader's snapshot and the new log file, entries that the snapshot had
        /// replaced stand behind it again.
        CutEntriesComeBack = "cut-entries-come-back",
        // https://github.com/camunda/camunda/issues/6092
        /// A follower that takes over a leader's snapshot drops the entries behind it, although they are the
        /// leader's.
        SnapshotCutsNewer = "snapshot-cuts-newer",
        // https://github.com/etcd-io/etcd/issues/13766
        /// A snapshot that falls due among entries that are applied at once counts the last of them, and
        /// lacks what it does.
        SnapshotAhead = "snapshot-ahead",
        // https://github.com/apache/iggy/pull/3736 and https://github.com/apache/iggy/pull/3753
        /// A node that starts from its snapshot does not know which calls took effect, and lets one that
        /// comes again do so twice.
        CallsForgottenAtRestart = "calls-forgotten-at-restart",
        // https://github.com/cockroachdb/pebble/pull/1212
        /// A recovery begins a new log file without cutting the torn end of the old one. After a second crash
        /// that end counts as corruption.
        TornOlderSegmentRefused = "torn-older-segment-refused",
        // https://github.com/etcd-io/etcd/issues/22442
        /// If the snapshot covers the log's last write, replay skips it, and the entries that it had
        /// truncated come back.
        ReplaySkipsTruncation = "replay-skips-truncation",
        // https://github.com/tikv/tikv/issues/12618
        /// A recovery finishes the installation of a snapshot only if the old log is shorter. A deposed
        /// leader's longer log stays on the disk.
        RecoveryGoesByLastIndex = "recovery-goes-by-last-index",
        // https://github.com/canonical/raft/pull/367
        /// An acknowledgement that waits for a sync goes to the leader of a later term.
        AcknowledgementToNextLeader = "acknowledgement-to-next-leader",
        // https://github.com/scylladb/scylladb/issues/9965
        /// A follower commits up to its last entry, not up to the last one that it has compared with the
        /// leader's.
        CommitPastMatch = "commit-past-match",
        // https://github.com/etcd-io/etcd/issues/22340
        /// A follower renames a leader's snapshot into place and begins a log file behind it without syncing
        /// the directory.
        ReceivedSnapshotUnsynced = "received-snapshot-unsynced",
        // https://github.com/facebook/rocksdb/pull/14780
        /// A recovery that begins a new log file removes the old one before it syncs the directory.
        RecoveryWithoutDirSync = "recovery-without-dir-sync",
        // https://github.com/prisma-risk/tsoracle/issues/260, adapted
        /// A recovery syncs the log file before it cuts the torn end, not after. A second crash brings stale
        /// records back.
        CutNotSynced = "cut-not-synced",
        /// A recovery renames a whole temporary snapshot into place and begins a log file behind it without
        /// syncing the directory.
        PromotedSnapshotUnsynced = "promoted-snapshot-unsynced",
        // https://github.com/atomix/copycat/issues/29, adapted
        /// A node resets its followers' match indexes when entries truncate its log, but not when a snapshot
        /// replaces it.
        MatchSurvivesSnapshot = "match-survives-snapshot",
        // https://github.com/canonical/raft/pull/367, adapted
        /// A follower that becomes a candidate keeps the acknowledgement that waited for a sync, and sends it
        /// to the winner.
        CandidateKeepsAcknowledgement = "candidate-keeps-acknowledgement",
        /// A recovery that finishes the installation of a leader's snapshot restores the keys but not the
        /// client sessions.
        CallsLostInInterruptedInstall = "calls-lost-in-interrupted-install",
        /// A new leader answers the reads that waited for its first commit without confirming that it still
        /// leads.
        ParkedReadsUnconfirmed = "parked-reads-unconfirmed",
        // https://github.com/tikv/tikv/pull/7995, adapted
        /// A leader that applies a read also answers the reads directly behind it, which are not committed
        /// yet.
        AdjacentReadsCoalesced = "adjacent-reads-coalesced",
        // https://github.com/scylladb/scylladb/issues/9552, adapted
        /// A follower rejects a batch that begins inside its snapshot, and a leader that missed the
        /// acknowledgement sends no other.
        CompactedPrefixRejected = "compacted-prefix-rejected",
        // https://github.com/eBay/NuRaft/pull/407, adapted
        /// A follower loads the client sessions of a snapshot before it sees that it has applied more, and
        /// lets a later call take effect twice.
        LateSnapshotResetsCalls = "late-snapshot-resets-calls",
    }
}
