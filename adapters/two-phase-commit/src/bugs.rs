//! The planted bugs: each off unless the setting `bug` names it. `benches/ladder.toml` says how long random
//! schedules take to show each, and which settings the last two need.

// The bugs are ordered from the shallowest to the deepest.
misrule_world::planted_bugs! {
    pub enum Bug {
        /// The coordinator commits as soon as one manager has voted yes.
        CommitOnFirstYes = "commit-on-first-yes",
        /// The coordinator takes a vote against for a vote in favor.
        IgnoreNoVote = "ignore-no-vote",
        /// A manager votes before its record of being prepared is synced, and a crash forgets the vote.
        VoteBeforeSync = "vote-before-sync",
        /// The coordinator announces a commit before its record is synced, crashes, and recovers to abort.
        DecisionBeforeSync = "decision-before-sync",
        /// A manager that restarts overlooks its record of being prepared.
        ForgetVoteOnRestart = "forget-vote-on-restart",
        /// The coordinator counts votes and not voters, so that a vote that arrives twice stands for two
        /// managers.
        DuplicateVoteCountsTwice = "duplicate-vote-counts-twice",
        /// One flush that covers the decisions of two transactions announces the first outcome for both.
        GroupCommitMixesOutcomes = "group-commit-mixes-outcomes",
        /// A manager that restarted prepared commits when its timer fires before it has learnt the outcome.
        PresumeCommitInDoubt = "presume-commit-in-doubt",
        /// A coordinator that restarted after its decision to commit, with acknowledgements missing, times
        /// out and aborts.
        TimeoutAfterCommit = "timeout-after-commit",
        /// A vote for an older transaction counts for the one that took its place.
        StaleVoteCounted = "stale-vote-counted",
        /// An acknowledgement of an older transaction counts for the one that took its place, which ends too
        /// early.
        StaleAckCounted = "stale-ack-counted",
        /// A manager that restarted prepared and has asked in vain five times aborts on its own.
        HeuristicAbortInDoubt = "heuristic-abort-in-doubt",
        /// A coordinator that restarted committed and has sent the commit again obeys a late vote against, of
        /// a transaction that was aborted before.
        ReorderedAbortAfterRestart = "reordered-abort-after-restart",
        // https://github.com/scalar-labs/scalardb/pull/2135
        /// A transaction that was given up, and whose last votes came before the flush, is announced as
        /// committed if the flush commits two others (transactions=3).
        GivenUpCommittedWithGroup = "given-up-committed-with-group",
        // https://github.com/cockroachdb/cockroach/issues/110185
        /// A coordinator that restarts again and finds a transaction aborted by its first restart commits it
        /// after all once all votes come late.
        LateVotesUndoRecovery = "late-votes-undo-recovery",
    }
}
