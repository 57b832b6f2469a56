//! The planted bugs: each off unless the setting `bug` names it. `benches/ladder.toml` says how long random
//! schedules take to show each, and which settings the last two need.

/// A planted bug.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bug {
    /// None.
    #[default]
    None,
    /// `commit-on-first-yes`
    CommitOnFirstYes,
    /// `ignore-no-vote`
    IgnoreNoVote,
    /// `vote-before-sync`
    VoteBeforeSync,
    /// `decision-before-sync`
    DecisionBeforeSync,
    /// `forget-vote-on-restart`
    ForgetVoteOnRestart,
    /// `duplicate-vote-counts-twice`
    DuplicateVoteCountsTwice,
    /// `group-commit-mixes-outcomes`
    GroupCommitMixesOutcomes,
    /// `presume-commit-in-doubt`
    PresumeCommitInDoubt,
    /// `timeout-after-commit`
    TimeoutAfterCommit,
    /// `stale-vote-counted`
    StaleVoteCounted,
    /// `stale-ack-counted`
    StaleAckCounted,
    /// `heuristic-abort-in-doubt`
    HeuristicAbortInDoubt,
    /// `reordered-abort-after-restart`
    ReorderedAbortAfterRestart,
    /// `given-up-committed-with-group`
    GivenUpCommittedWithGroup,
    /// `late-votes-undo-recovery`
    LateVotesUndoRecovery,
}

/// Every bug with its name and one sentence, from the shallowest to the deepest.
pub const BUGS: [(Bug, &str, &str); 15] = [
    (
        Bug::CommitOnFirstYes,
        "commit-on-first-yes",
        "The coordinator commits as soon as one manager has voted yes.",
    ),
    (Bug::IgnoreNoVote, "ignore-no-vote", "The coordinator takes a vote against for a vote in favor."),
    (
        Bug::VoteBeforeSync,
        "vote-before-sync",
        "A manager votes before its record of being prepared is synced, and a crash forgets the vote.",
    ),
    (
        Bug::DecisionBeforeSync,
        "decision-before-sync",
        "The coordinator announces a commit before its record is synced, crashes, and recovers to abort.",
    ),
    (
        Bug::ForgetVoteOnRestart,
        "forget-vote-on-restart",
        "A manager that restarts overlooks its record of being prepared.",
    ),
    (
        Bug::DuplicateVoteCountsTwice,
        "duplicate-vote-counts-twice",
        "The coordinator counts votes and not voters, so that a vote that arrives twice stands for two \
         managers.",
    ),
    (
        Bug::GroupCommitMixesOutcomes,
        "group-commit-mixes-outcomes",
        "One flush that covers the decisions of two transactions announces the first outcome for both.",
    ),
    (
        Bug::PresumeCommitInDoubt,
        "presume-commit-in-doubt",
        "A manager that restarted prepared commits when its timer fires before it has learnt the outcome.",
    ),
    (
        Bug::TimeoutAfterCommit,
        "timeout-after-commit",
        "A coordinator that restarted after its decision to commit, with acknowledgements missing, times \
         out and aborts.",
    ),
    (
        Bug::StaleVoteCounted,
        "stale-vote-counted",
        "A vote for an older transaction counts for the one that took its place.",
    ),
    (
        Bug::StaleAckCounted,
        "stale-ack-counted",
        "An acknowledgement of an older transaction counts for the one that took its place, which ends too \
         early.",
    ),
    (
        Bug::HeuristicAbortInDoubt,
        "heuristic-abort-in-doubt",
        "A manager that restarted prepared and has asked in vain five times aborts on its own.",
    ),
    (
        Bug::ReorderedAbortAfterRestart,
        "reordered-abort-after-restart",
        "A coordinator that restarted committed and has sent the commit again obeys a late vote against, of \
         a transaction that was aborted before.",
    ),
    // https://github.com/scalar-labs/scalardb/pull/2135
    (
        Bug::GivenUpCommittedWithGroup,
        "given-up-committed-with-group",
        "A transaction that was given up, and whose last votes came before the flush, is announced as \
         committed if the flush commits two others (transactions=3).",
    ),
    // https://github.com/cockroachdb/cockroach/issues/110185
    (
        Bug::LateVotesUndoRecovery,
        "late-votes-undo-recovery",
        "A coordinator that restarts again and finds a transaction aborted by its first restart commits it \
         after all once all votes come late.",
    ),
];

impl Bug {
    /// The bug with this name, or [`Bug::None`].
    pub fn named(name: &str) -> Self {
        BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
    }
}
