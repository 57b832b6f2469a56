//! The planted bugs: each off unless the setting `bug` names it, each one condition at the place where an
//! implementer would err.

/// The log length from which `vote-lost-in-long-log` loses votes.
pub(crate) const LONG_LOG: u32 = 6;

/// A planted bug.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bug {
    /// None.
    #[default]
    None,
    /// `vote-before-sync`
    VoteBeforeSync,
    /// `vote-not-durable`
    VoteNotDurable,
    /// `vote-lost-in-long-log`
    VoteLostInLongLog,
    /// `vote-twice-after-term-bump`
    VoteTwiceAfterTermBump,
    /// `vote-ignores-log`
    VoteIgnoresLog,
    /// `vote-by-length`
    VoteByLength,
    /// `stale-vote-counted`
    StaleVoteCounted,
    /// `quorum-off-by-one`
    QuorumOffByOne,
    /// `no-truncation`
    NoTruncation,
    /// `truncate-on-old-append`
    TruncateOnOldAppend,
    /// `conflict-unchecked-across-commit`
    ConflictUncheckedAcrossCommit,
    /// `append-after-crash-unsynced`
    AppendAfterCrashUnsynced,
    /// `leader-counts-unsynced`
    LeaderCountsUnsynced,
    /// `acknowledges-own-length`
    AcknowledgesOwnLength,
    /// `stale-acknowledgement`
    StaleAcknowledgement,
    /// `commit-old-term`
    CommitOldTerm,
    /// `commit-term-of-acknowledged`
    CommitTermOfAcknowledged,
    /// `commit-beyond-match`
    CommitBeyondMatch,
    /// `stale-read`
    StaleRead,
    /// `read-before-own-entry`
    ReadBeforeOwnEntry,
    /// `read-confirmed-by-older-round`
    ReadConfirmedByOlderRound,
    /// `membership-before-own-entry`
    MembershipBeforeOwnEntry,
    /// `two-changes-at-once`
    TwoChangesAtOnce,
    /// `members-kept-after-truncation`
    MembersKeptAfterTruncation,
    /// `removed-leader-counts-itself`
    RemovedLeaderCountsItself,
    /// `elected-by-committed-members`
    ElectedByCommittedMembers,
    /// `members-back-to-committed`
    MembersBackToCommitted,
    /// `read-confirmed-in-older-term`
    ReadConfirmedInOlderTerm,
    /// `progress-kept-from-older-term`
    ProgressKeptFromOlderTerm,
    /// `members-forgotten-at-restart`
    MembersForgottenAtRestart,
    /// `new-leader-ignores-members`
    NewLeaderIgnoresMembers,
    /// `removed-leader-confirms-reads`
    RemovedLeaderConfirmsReads,
    /// `vote-torn`
    VoteTorn,
    /// `removed-leader-reads-alone`
    RemovedLeaderReadsAlone,
    /// `members-at-start-are-final`
    MembersAtStartAreFinal,
    /// `reads-outlive-leadership`
    ReadsOutliveLeadership,
    /// `replay-revives-members`
    ReplayRevivesMembers,
    /// `removed-follower-confirms-reads`
    RemovedFollowerConfirmsReads,
}

/// Every bug with its name and one sentence.
pub const BUGS: [(Bug, &str, &str); 38] = [
    (Bug::VoteBeforeSync, "vote-before-sync", "Votes leave before term and vote are synced."),
    (
        Bug::VoteNotDurable,
        "vote-not-durable",
        "A new term is synced at once, the vote is only written: it leaves before the next sync, and a \
         crash loses it.",
    ),
    (
        Bug::VoteLostInLongLog,
        "vote-lost-in-long-log",
        "The same, once the log has grown beyond its first block: six entries.",
    ),
    (
        Bug::VoteTwiceAfterTermBump,
        "vote-twice-after-term-bump",
        "To become a follower forgets the vote also where the term stays the same.",
    ),
    (Bug::VoteIgnoresLog, "vote-ignores-log", "A voter does not look at the candidate's log."),
    (Bug::VoteByLength, "vote-by-length", "A voter compares the lengths of logs, and not their last terms."),
    (Bug::StaleVoteCounted, "stale-vote-counted", "A candidate counts votes of an older term."),
    (
        Bug::QuorumOffByOne,
        "quorum-off-by-one",
        "Half of an even number of servers is taken for a majority (nodes=4).",
    ),
    (Bug::NoTruncation, "no-truncation", "An entry that replaces another leaves what stands behind it."),
    (
        Bug::TruncateOnOldAppend,
        "truncate-on-old-append",
        "A follower cuts its log behind the entries of a message, although nothing conflicts.",
    ),
    (
        Bug::ConflictUncheckedAcrossCommit,
        "conflict-unchecked-across-commit",
        "Entries of a message that begins below the commit index are taken for those that the follower has.",
    ),
    (
        Bug::AppendAfterCrashUnsynced,
        "append-after-crash-unsynced",
        "A follower acknowledges entries before they are synced.",
    ),
    (
        Bug::LeaderCountsUnsynced,
        "leader-counts-unsynced",
        "A leader counts itself for entries that its disk has not synced.",
    ),
    (
        Bug::AcknowledgesOwnLength,
        "acknowledges-own-length",
        "A follower acknowledges its whole log, and not up to the last entry that it has compared.",
    ),
    (
        Bug::StaleAcknowledgement,
        "stale-acknowledgement",
        "A leader counts acknowledgements of an older term.",
    ),
    (
        Bug::CommitOldTerm,
        "commit-old-term",
        "A leader commits an entry of an older term by counting (figure 8 of the paper).",
    ),
    (
        Bug::CommitTermOfAcknowledged,
        "commit-term-of-acknowledged",
        "A leader looks at the term of the entry that was acknowledged last, and not at that of the entry \
         that it commits.",
    ),
    (
        Bug::CommitBeyondMatch,
        "commit-beyond-match",
        "A follower commits up to its last entry, and not up to the last one that it has compared.",
    ),
    (Bug::StaleRead, "stale-read", "A leader answers reads without a round of heartbeats."),
    (
        Bug::ReadBeforeOwnEntry,
        "read-before-own-entry",
        "A leader takes a read before it has committed an entry of its own term.",
    ),
    (
        Bug::ReadConfirmedByOlderRound,
        "read-confirmed-by-older-round",
        "An answer to a heartbeat confirms reads that came after that heartbeat.",
    ),
    (
        Bug::MembershipBeforeOwnEntry,
        "membership-before-own-entry",
        "A leader changes the members before it has committed an entry of its own term (the bug of 2015; \
         membership=on).",
    ),
    (
        Bug::TwoChangesAtOnce,
        "two-changes-at-once",
        "A leader changes the members while the change before is not committed (membership=on).",
    ),
    (
        Bug::MembersKeptAfterTruncation,
        "members-kept-after-truncation",
        "A follower that cuts a change of members from its log still goes by it (membership=on).",
    ),
    (
        Bug::RemovedLeaderCountsItself,
        "removed-leader-counts-itself",
        "A leader that removes itself still counts itself for entries (membership=on).",
    ),
    // https://github.com/etcd-io/etcd/issues/12133 and https://github.com/etcd-io/raft/pull/469
    (
        Bug::ElectedByCommittedMembers,
        "elected-by-committed-members",
        "A candidate counts votes by the last change of members that it knows to be committed, and may be \
         two behind (membership=on).",
    ),
    // https://github.com/canonical/raft/issues/250
    (
        Bug::MembersBackToCommitted,
        "members-back-to-committed",
        "A follower that cuts a change of members goes back to the last one that it knows to be committed, \
         not to the one before (membership=on).",
    ),
    // https://github.com/etcd-io/etcd/issues/20418 and https://github.com/antflydb/antfly/pull/599
    (
        Bug::ReadConfirmedInOlderTerm,
        "read-confirmed-in-older-term",
        "Rounds of heartbeats are counted from 1 in each term, and a late answer of an older term confirms \
         a read.",
    ),
    // https://jira.mongodb.org/browse/SERVER-16570
    (
        Bug::ProgressKeptFromOlderTerm,
        "progress-kept-from-older-term",
        "A server that leads again still goes by what followers had stored when it led before.",
    ),
    // https://github.com/camunda/camunda/issues/57389
    (
        Bug::MembersForgottenAtRestart,
        "members-forgotten-at-restart",
        "A server that restarts overlooks a change of members that is the last entry of its log \
         (membership=on).",
    ),
    // https://github.com/eBay/NuRaft/pull/67
    (
        Bug::NewLeaderIgnoresMembers,
        "new-leader-ignores-members",
        "A new leader makes its first change from the last members that it knew to be committed when it was \
         elected (membership=on).",
    ),
    // https://github.com/atomix/copycat/pull/155
    (
        Bug::RemovedLeaderConfirmsReads,
        "removed-leader-confirms-reads",
        "A leader that removes itself still counts itself among those who confirm a read (membership=on).",
    ),
    // https://github.com/hashicorp/raft/issues/661
    (
        Bug::VoteTorn,
        "vote-torn",
        "A vote takes two writes, so a crash can pair the new term with the old candidate; a repeated vote \
         skips the log check.",
    ),
    // https://github.com/RedisLabs/raft/pull/13
    (
        Bug::RemovedLeaderReadsAlone,
        "removed-leader-reads-alone",
        "A leader skips the heartbeats for a read if one voter is left, even if that is another server \
         (membership=on).",
    ),
    // https://github.com/canonical/raft/pull/354
    (
        Bug::MembersAtStartAreFinal,
        "members-at-start-are-final",
        "A restarted server takes the last change of members in its log for committed, and cannot roll it \
         back (membership=on).",
    ),
    // https://github.com/tikv/tikv/pull/7101, adapted
    (
        Bug::ReadsOutliveLeadership,
        "reads-outlive-leadership",
        "A deposed leader keeps its waiting reads and their round, and answers them in a later term before \
         it knows what is committed.",
    ),
    // https://github.com/andrewjstone/rafter/pull/34, its second case, adapted
    (
        Bug::ReplayRevivesMembers,
        "replay-revives-members",
        "Replay updates the members at each entry but not at a truncation, so a crash right after one \
         revives the change that it cut (membership=on).",
    ),
    // https://github.com/etcd-io/etcd/pull/10864, a comment, adapted
    (
        Bug::RemovedFollowerConfirmsReads,
        "removed-follower-confirms-reads",
        "A leader counts the answer of a follower that it has removed among those that confirm a read \
         (membership=on).",
    ),
];

impl Bug {
    /// The bug with this name, or [`Bug::None`].
    pub fn named(name: &str) -> Self {
        BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
    }

    /// The other settings that the bug needs in order to show, as names and values.
    pub fn settings(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::QuorumOffByOne | Self::ProgressKeptFromOlderTerm => &[("nodes", "4")],
            Self::VoteLostInLongLog | Self::StaleAcknowledgement => &[("nodes", "5")],
            Self::MembershipBeforeOwnEntry | Self::TwoChangesAtOnce | Self::RemovedLeaderCountsItself => {
                &[("nodes", "4"), ("membership", "on")]
            }
            Self::MembersKeptAfterTruncation => &[("nodes", "5"), ("membership", "on")],
            Self::ElectedByCommittedMembers
            | Self::MembersBackToCommitted
            | Self::MembersForgottenAtRestart
            | Self::NewLeaderIgnoresMembers => &[("nodes", "7"), ("membership", "on")],
            Self::RemovedLeaderConfirmsReads => &[("nodes", "6"), ("membership", "on")],
            Self::MembersAtStartAreFinal
            | Self::ReplayRevivesMembers
            | Self::RemovedFollowerConfirmsReads => &[("membership", "on")],
            _ => &[],
        }
    }
}
