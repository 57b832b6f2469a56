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

/// A planted bug.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bug {
    /// None.
    #[default]
    None,
    /// `ack-before-sync`
    AckBeforeSync,
    /// `no-dir-sync`
    NoDirSync,
    /// `rename-before-data`
    RenameBeforeData,
    /// `vote-not-durable`
    VoteNotDurable,
    /// `torn-tail`
    TornTail,
    /// `prefix-order`
    PrefixOrder,
    /// `atomic-multi-block`
    AtomicMultiBlock,
    /// `sync-error-ignored`
    SyncErrorIgnored,
    /// `no-reelection`
    NoReelection,
    /// `stale-read`
    StaleRead,
    /// `validated-before-commit`
    ValidatedBeforeCommit,
    /// `snapshot-without-calls`
    SnapshotWithoutCalls,
    /// `cut-entries-come-back`
    CutEntriesComeBack,
    /// `snapshot-cuts-newer`
    SnapshotCutsNewer,
    /// `snapshot-ahead`
    SnapshotAhead,
    /// `calls-forgotten-at-restart`
    CallsForgottenAtRestart,
    /// `torn-older-segment-refused`
    TornOlderSegmentRefused,
    /// `replay-skips-truncation`
    ReplaySkipsTruncation,
    /// `recovery-goes-by-last-index`
    RecoveryGoesByLastIndex,
    /// `acknowledgement-to-next-leader`
    AcknowledgementToNextLeader,
    /// `commit-past-match`
    CommitPastMatch,
    /// `received-snapshot-unsynced`
    ReceivedSnapshotUnsynced,
    /// `recovery-without-dir-sync`
    RecoveryWithoutDirSync,
    /// `cut-not-synced`
    CutNotSynced,
    /// `promoted-snapshot-unsynced`
    PromotedSnapshotUnsynced,
    /// `match-survives-snapshot`
    MatchSurvivesSnapshot,
    /// `candidate-keeps-acknowledgement`
    CandidateKeepsAcknowledgement,
    /// `calls-lost-in-interrupted-install`
    CallsLostInInterruptedInstall,
    /// `parked-reads-unconfirmed`
    ParkedReadsUnconfirmed,
    /// `adjacent-reads-coalesced`
    AdjacentReadsCoalesced,
    /// `compacted-prefix-rejected`
    CompactedPrefixRejected,
    /// `late-snapshot-resets-calls`
    LateSnapshotResetsCalls,
}

/// Every bug with its name and one sentence.
pub const BUGS: [(Bug, &str, &str); 32] = [
    (
        Bug::AckBeforeSync,
        "ack-before-sync",
        "Entries count as stored as soon as they are written, before they are synced.",
    ),
    (Bug::NoDirSync, "no-dir-sync", "The directory is never synced: new files may lose their names."),
    // https://github.com/apache/kafka/pull/14162
    (
        Bug::RenameBeforeData,
        "rename-before-data",
        "The snapshot is renamed into place before its content is synced.",
    ),
    (
        Bug::VoteNotDurable,
        "vote-not-durable",
        "Term and vote are written before they are told, but synced only with the next entries.",
    ),
    (Bug::TornTail, "torn-tail", "A last record of the log whose checksum is wrong is taken for a good one."),
    (
        Bug::PrefixOrder,
        "prefix-order",
        "One sync of the directory covers the new log file and the removal of the old one, as if names \
         became durable in order.",
    ),
    (
        Bug::AtomicMultiBlock,
        "atomic-multi-block",
        "A record whose head is whole is taken for whole: the checksum of its body is not compared.",
    ),
    (Bug::SyncErrorIgnored, "sync-error-ignored", "A sync that fails counts as one that succeeded."),
    (Bug::NoReelection, "no-reelection", "A candidate that was not elected never tries again."),
    (Bug::StaleRead, "stale-read", "A leader answers reads from memory, without the log."),
    (
        Bug::ValidatedBeforeCommit,
        "validated-before-commit",
        "What a transaction has read is taken for current when it is proposed, and not compared when it is \
         applied (workload=cycle).",
    ),
    // https://github.com/RedisLabs/redisraft/pull/568
    (
        Bug::SnapshotWithoutCalls,
        "snapshot-without-calls",
        "A follower that takes over a leader's snapshot does not learn which calls took effect, and lets \
         one that comes again do so twice.",
    ),
    // https://github.com/etcd-io/etcd/pull/22443, its second case
    (
        Bug::CutEntriesComeBack,
        "cut-entries-come-back",
        "After a crash between a leader's snapshot and the new log file, entries that the snapshot had \
         replaced stand behind it again.",
    ),
    // https://github.com/camunda/camunda/issues/6092
    (
        Bug::SnapshotCutsNewer,
        "snapshot-cuts-newer",
        "A follower that takes over a leader's snapshot drops the entries behind it, although they are the \
         leader's.",
    ),
    // https://github.com/etcd-io/etcd/issues/13766
    (
        Bug::SnapshotAhead,
        "snapshot-ahead",
        "A snapshot that falls due among entries that are applied at once counts the last of them, and \
         lacks what it does.",
    ),
    // https://github.com/apache/iggy/pull/3736 and https://github.com/apache/iggy/pull/3753
    (
        Bug::CallsForgottenAtRestart,
        "calls-forgotten-at-restart",
        "A node that starts from its snapshot does not know which calls took effect, and lets one that \
         comes again do so twice.",
    ),
    // https://github.com/cockroachdb/pebble/pull/1212
    (
        Bug::TornOlderSegmentRefused,
        "torn-older-segment-refused",
        "A recovery begins a new log file without cutting the torn end of the old one. After a second crash \
         that end counts as corruption.",
    ),
    // https://github.com/etcd-io/etcd/issues/22442
    (
        Bug::ReplaySkipsTruncation,
        "replay-skips-truncation",
        "If the snapshot covers the log's last write, replay skips it, and the entries that it had \
         truncated come back.",
    ),
    // https://github.com/tikv/tikv/issues/12618
    (
        Bug::RecoveryGoesByLastIndex,
        "recovery-goes-by-last-index",
        "A recovery finishes the installation of a snapshot only if the old log is shorter. A deposed \
         leader's longer log stays on the disk.",
    ),
    // https://github.com/canonical/raft/pull/367
    (
        Bug::AcknowledgementToNextLeader,
        "acknowledgement-to-next-leader",
        "An acknowledgement that waits for a sync goes to the leader of a later term.",
    ),
    // https://github.com/scylladb/scylladb/issues/9965
    (
        Bug::CommitPastMatch,
        "commit-past-match",
        "A follower commits up to its last entry, not up to the last one that it has compared with the \
         leader's.",
    ),
    // https://github.com/etcd-io/etcd/issues/22340
    (
        Bug::ReceivedSnapshotUnsynced,
        "received-snapshot-unsynced",
        "A follower renames a leader's snapshot into place and begins a log file behind it without syncing \
         the directory.",
    ),
    // https://github.com/facebook/rocksdb/pull/14780
    (
        Bug::RecoveryWithoutDirSync,
        "recovery-without-dir-sync",
        "A recovery that begins a new log file removes the old one before it syncs the directory.",
    ),
    // https://github.com/prisma-risk/tsoracle/issues/260, adapted
    (
        Bug::CutNotSynced,
        "cut-not-synced",
        "A recovery syncs the log file before it cuts the torn end, not after. A second crash brings stale \
         records back.",
    ),
    (
        Bug::PromotedSnapshotUnsynced,
        "promoted-snapshot-unsynced",
        "A recovery renames a whole temporary snapshot into place and begins a log file behind it without \
         syncing the directory.",
    ),
    // https://github.com/atomix/copycat/issues/29, adapted
    (
        Bug::MatchSurvivesSnapshot,
        "match-survives-snapshot",
        "A node resets its followers' match indexes when entries truncate its log, but not when a snapshot \
         replaces it.",
    ),
    // https://github.com/canonical/raft/pull/367, adapted
    (
        Bug::CandidateKeepsAcknowledgement,
        "candidate-keeps-acknowledgement",
        "A follower that becomes a candidate keeps the acknowledgement that waited for a sync, and sends it \
         to the winner.",
    ),
    (
        Bug::CallsLostInInterruptedInstall,
        "calls-lost-in-interrupted-install",
        "A recovery that finishes the installation of a leader's snapshot restores the keys but not the \
         client sessions.",
    ),
    (
        Bug::ParkedReadsUnconfirmed,
        "parked-reads-unconfirmed",
        "A new leader answers the reads that waited for its first commit without confirming that it still \
         leads.",
    ),
    // https://github.com/tikv/tikv/pull/7995, adapted
    (
        Bug::AdjacentReadsCoalesced,
        "adjacent-reads-coalesced",
        "A leader that applies a read also answers the reads directly behind it, which are not committed \
         yet.",
    ),
    // https://github.com/scylladb/scylladb/issues/9552, adapted
    (
        Bug::CompactedPrefixRejected,
        "compacted-prefix-rejected",
        "A follower rejects a batch that begins inside its snapshot, and a leader that missed the \
         acknowledgement sends no other.",
    ),
    // https://github.com/eBay/NuRaft/pull/407, adapted
    (
        Bug::LateSnapshotResetsCalls,
        "late-snapshot-resets-calls",
        "A follower loads the client sessions of a snapshot before it sees that it has applied more, and \
         lets a later call take effect twice.",
    ),
];

impl Bug {
    /// The bug with this name, or [`Bug::None`].
    pub fn named(name: &str) -> Self {
        BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
    }
}
