//! Which rules a model has, and how far its exploration goes.

/// Switches for the protocol's rules. Tests turn off the paper's safety rules to see what breaks. The [module
/// documentation](super) explains the extensions.
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// The disk lags behind memory until [`Action::Persist`](super::Action::Persist); otherwise each action
    /// persists at its end.
    pub disk_lags: bool,
    /// Votes and answers wait for the disk.
    pub persist_before_reply: bool,
    /// A vote needs a log that is at least as up to date (section 5.4.1).
    pub votes_compare_logs: bool,
    /// A leader counts copies for entries of its own term only (section 5.4.2).
    pub commits_own_term_only: bool,
    /// A node votes once a term.
    pub votes_once: bool,
    /// A new leader appends an empty entry.
    pub empty_entry: bool,
    /// The maximum number of entries per `Append` in a bounded network.
    pub batch: u32,
    /// Heartbeats are separate messages, rather than empty `Append`s.
    pub heartbeats: bool,
    /// The rejection of an `Append` says where to retry.
    pub hints: bool,
    /// A node asks whether it would win before it starts a term.
    pub pre_vote: bool,
    /// A pre-vote for a term that has since begun counts for the next term.
    pub late_pre_votes: bool,
    /// A leader may step down.
    pub check_quorum: bool,
    /// A leader may ask a node to take over.
    pub transfer: bool,
    /// A leader may send snapshots.
    pub snapshots: bool,
    /// A node may learn from any message that its entries are committed.
    pub learns_commit: bool,
    /// The commit index is on the disk.
    pub commit_kept: bool,
    /// With `commit_kept`, a sync does not make the commit index durable, so a node may restart with any
    /// earlier one.
    pub commit_unsynced: bool,
    /// A term belongs to one node.
    pub owned_terms: bool,
    /// A node that rejects an `Append` truncates its log at the conflict.
    pub cuts_refused: bool,
    /// A leader resumes its term after a restart.
    pub leads_again: bool,
    /// In an open network, messages may wait for the disk while the node goes on. In a bounded one they do so
    /// with [`disk_lags`](Self::disk_lags).
    pub late_flush: bool,
    /// How the configuration changes.
    pub membership: Membership,
    /// A change takes effect when it is applied, rather than when it is in the log.
    pub applied_configuration: bool,
    /// A leader proposes a change only after the previous one is committed, or applied under
    /// `applied_configuration`.
    pub one_change: bool,
    /// A leader changes the configuration once it has committed an entry of its term.
    pub change_in_own_term: bool,
    /// A configuration entry holds the whole configuration, which must share a voter set with the previous
    /// one.
    pub whole_configurations: bool,
    /// A joint configuration needs majorities of both the old and the new voters.
    pub both_majorities: bool,
    /// How a leader confirms reads that bypass the log.
    pub reads: Reads,
    /// A leader takes reads once it has committed an entry of its term.
    pub read_in_own_term: bool,
}

/// How the configuration of the cluster changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Membership {
    /// All nodes vote, forever.
    #[default]
    Off,
    /// By one voter at a time (thesis, section 4.1).
    Single,
    /// By one voter at a time, or through joint configurations (paper, section 6).
    Joint,
}

/// How a leader confirms reads that bypass the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reads {
    /// No read bypasses the log.
    #[default]
    Off,
    /// A quorum confirms that it still follows the leader (thesis, section 6.4).
    Index,
    /// The leader relies on its lease (thesis, section 6.4.1): it may confirm a read at any time.
    Lease,
}

impl Rules {
    /// The paper's rules over a disk that keeps up with memory.
    pub const fn paper() -> Self {
        Self {
            disk_lags: false,
            persist_before_reply: true,
            votes_compare_logs: true,
            commits_own_term_only: true,
            votes_once: true,
            empty_entry: false,
            batch: 1,
            heartbeats: false,
            hints: false,
            pre_vote: false,
            late_pre_votes: false,
            check_quorum: false,
            transfer: false,
            snapshots: false,
            learns_commit: false,
            commit_kept: false,
            commit_unsynced: false,
            owned_terms: false,
            cuts_refused: false,
            leads_again: false,
            late_flush: false,
            membership: Membership::Off,
            applied_configuration: false,
            one_change: true,
            change_in_own_term: true,
            whole_configurations: false,
            both_majorities: true,
            reads: Reads::Off,
            read_in_own_term: true,
        }
    }

    /// The paper's rules over a disk that lags behind memory.
    pub const fn lagging() -> Self {
        Self { disk_lags: true, ..Self::paper() }
    }

    /// The rules of tikv's crate `raft` 0.7. Pre-vote, check-quorum, membership changes and reads are off,
    /// because they are optional there.
    pub const fn crate_0_7() -> Self {
        Self {
            empty_entry: true,
            batch: u32::MAX,
            heartbeats: true,
            late_pre_votes: true,
            hints: true,
            transfer: true,
            snapshots: true,
            learns_commit: true,
            commit_kept: true,
            applied_configuration: true,
            change_in_own_term: false,
            ..Self::lagging()
        }
    }
}

/// How far exploration goes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bounds {
    /// The highest term.
    pub term_max: u32,
    /// The maximum number of proposals.
    pub entries_max: u32,
    /// The maximum number of crashes.
    pub faults_max: u8,
    /// The maximum number of reads, with [`Rules::reads`].
    pub reads_max: u32,
}
