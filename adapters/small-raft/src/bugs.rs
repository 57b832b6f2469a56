//! The planted bugs: each off unless the setting `bug` names it, each one condition at the place where an
//! implementer would err.

/// The log length from which `vote-lost-in-long-log` loses votes.
pub(crate) const LONG_LOG: u32 = 6;

misrule_world::planted_bugs! {
    pub enum Bug {
        /// Votes leave before term and vote are synced.
        VoteBeforeSync = "vote-before-sync",
        /// A new term is synced at once, the vote is only written: it leaves before the next sync, and a
        /// crash loses it.
        VoteNotDurable = "vote-not-durable",
        /// The same, once the log has grown beyond its first block: six entries.
        VoteLostInLongLog = "vote-lost-in-long-log",
        /// To become a follower forgets the vote also where the term stays the same.
        VoteTwiceAfterTermBump = "vote-twice-after-term-bump",
        /// A voter does not look at the candidate's log.
        VoteIgnoresLog = "vote-ignores-log",
        /// A voter compares the lengths of logs, and not their last terms.
        VoteByLength = "vote-by-length",
        /// A candidate counts votes of an older term.
        StaleVoteCounted = "stale-vote-counted",
        /// Half of an even number of servers is taken for a majority (nodes=4).
        QuorumOffByOne = "quorum-off-by-one",
        /// An entry that replaces another leaves what stands behind it.
        NoTruncation = "no-truncation",
        /// A follower cuts its log behind the entries of a message, although nothing conflicts.
        TruncateOnOldAppend = "truncate-on-old-append",
        /// Entries of a message that begins below the commit index are taken for those that the follower has.
        ConflictUncheckedAcrossCommit = "conflict-unchecked-across-commit",
        /// A follower acknowledges entries before they are synced.
        AppendAfterCrashUnsynced = "append-after-crash-unsynced",
        /// A leader counts itself for entries that its disk has not synced.
        LeaderCountsUnsynced = "leader-counts-unsynced",
        /// A follower acknowledges its whole log, and not up to the last entry that it has compared.
        AcknowledgesOwnLength = "acknowledges-own-length",
        /// A leader counts acknowledgements of an older term.
        StaleAcknowledgement = "stale-acknowledgement",
        /// A leader commits an entry of an older term by counting (figure 8 of the paper).
        CommitOldTerm = "commit-old-term",
        /// A leader looks at the term of the entry that was acknowledged last, and not at that of the entry
        /// that it commits.
        CommitTermOfAcknowledged = "commit-term-of-acknowledged",
        /// A follower commits up to its last entry, and not up to the last one that it has compared.
        CommitBeyondMatch = "commit-beyond-match",
        /// A leader answers reads without a round of heartbeats.
        StaleRead = "stale-read",
        /// A leader takes a read before it has committed an entry of its own term.
        ReadBeforeOwnEntry = "read-before-own-entry",
        /// An answer to a heartbeat confirms reads that came after that heartbeat.
        ReadConfirmedByOlderRound = "read-confirmed-by-older-round",
        /// A leader changes the members before it has committed an entry of its own term (the bug of 2015;
        /// membership=on).
        MembershipBeforeOwnEntry = "membership-before-own-entry",
        /// A leader changes the members while the change before is not committed (membership=on).
        TwoChangesAtOnce = "two-changes-at-once",
        /// A follower that cuts a change of members from its log still goes by it (membership=on).
        MembersKeptAfterTruncation = "members-kept-after-truncation",
        /// A leader that removes itself still counts itself for entries (membership=on).
        RemovedLeaderCountsItself = "removed-leader-counts-itself",
        // https://github.com/etcd-io/etcd/issues/12133 and https://github.com/etcd-io/raft/pull/469
        /// A candidate counts votes by the last change of members that it knows to be committed, and may be
        /// two behind (membership=on).
        ElectedByCommittedMembers = "elected-by-committed-members",
        // https://github.com/canonical/raft/issues/250
        /// A follower that cuts a change of members goes back to the last one that it knows to be committed,
        /// not to the one before (membership=on).
        MembersBackToCommitted = "members-back-to-committed",
        // https://github.com/etcd-io/etcd/issues/20418 and https://github.com/antflydb/antfly/pull/599
        /// Rounds of heartbeats are counted from 1 in each term, and a late answer of an older term confirms
        /// a read.
        ReadConfirmedInOlderTerm = "read-confirmed-in-older-term",
        // https://jira.mongodb.org/browse/SERVER-16570
        /// A server that leads again still goes by what followers had stored when it led before.
        ProgressKeptFromOlderTerm = "progress-kept-from-older-term",
        // https://github.com/camunda/camunda/issues/57389
        /// A server that restarts overlooks a change of members that is the last entry of its log
        /// (membership=on).
        MembersForgottenAtRestart = "members-forgotten-at-restart",
        // https://github.com/eBay/NuRaft/pull/67
        /// A new leader makes its first change from the last members that it knew to be committed when it was
        /// elected (membership=on).
        NewLeaderIgnoresMembers = "new-leader-ignores-members",
        // https://github.com/atomix/copycat/pull/155
        /// A leader that removes itself still counts itself among those who confirm a read (membership=on).
        RemovedLeaderConfirmsReads = "removed-leader-confirms-reads",
        // https://github.com/hashicorp/raft/issues/661
        /// A vote takes two writes, so a crash can pair the new term with the old candidate; a repeated vote
        /// skips the log check.
        VoteTorn = "vote-torn",
        // https://github.com/RedisLabs/raft/pull/13
        /// A leader skips the heartbeats for a read if one voter is left, even if that is another server
        /// (membership=on).
        RemovedLeaderReadsAlone = "removed-leader-reads-alone",
        // https://github.com/canonical/raft/pull/354
        /// A restarted server takes the last change of members in its log for committed, and cannot roll it
        /// back (membership=on).
        MembersAtStartAreFinal = "members-at-start-are-final",
        // https://github.com/tikv/tikv/pull/7101, adapted
        /// A deposed leader keeps its waiting reads and their round, and answers them in a later term before
        /// it knows what is committed.
        ReadsOutliveLeadership = "reads-outlive-leadership",
        // https://github.com/andrewjstone/rafter/pull/34, its second case, adapted
        /// Replay updates the members at each entry but not at a truncation, so a crash right after one
        /// revives the change that it cut (membership=on).
        ReplayRevivesMembers = "replay-revives-members",
        // https://github.com/etcd-io/etcd/pull/10864, a comment, adapted
        /// A leader counts the answer of a follower that it has removed among those that confirm a read
        /// (membership=on).
        RemovedFollowerConfirmsReads = "removed-follower-confirms-reads",
    }
}

impl Bug {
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
