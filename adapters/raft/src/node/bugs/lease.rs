//! Reads under a lease, which only the bugs `lease-*` use.
//!
//! A lease begins when the crate confirms a read that was asked since the leader's last tick, and ends with
//! the next tick. With `check-quorum`, the followers that confirmed it refuse votes for longer than that.

use crate::bugs::Bug;
use crate::node::Node;
use raft::StateRole;
use raft::eraftpb::HardState;

/// What a node knows of leases.
#[derive(Default)]
pub(super) struct Lease {
    /// Whether the node may have confirmed a lease before it started.
    has_restarted: bool,
    /// Ticks since the node started.
    ticks: usize,
    /// How many reads were asked before the last tick.
    asked_before: u32,
    /// The term of the node's own lease; 0 for none.
    term: u64,
    /// The last term in which a successor was told to campaign.
    handed_over: u64,
}

impl Lease {
    pub(super) fn new(hard: &HardState) -> Self {
        Self { has_restarted: hard.term > 0, ..Self::default() }
    }
}

impl Node {
    pub(super) fn leads(&self) -> bool {
        self.raft.raft.state == StateRole::Leader
    }

    /// The crate has confirmed a read with this context.
    pub(super) fn renew_lease(&mut self, context: &[u8]) {
        let raft = &self.raft.raft;
        let may_renew = match self.options.bug {
            Bug::LeaseForgottenAtRestart => self.bugs.lease.handed_over != raft.term,
            Bug::LeaseOutlivesTransfer => true,
            Bug::LeaseAfterAbortedTransfer => raft.lead_transferee.is_none(),
            _ => return,
        };
        let asked = context.last_chunk().map_or(0, |asked| u32::from_le_bytes(*asked));
        if may_renew && self.leads() && asked > self.bugs.lease.asked_before {
            self.bugs.lease.term = raft.term;
        }
    }

    pub(super) fn has_lease(&self) -> bool {
        self.bugs.lease.term == self.raft.raft.term && self.leads()
    }

    /// A tick has passed.
    pub(super) fn end_lease(&mut self) {
        self.bugs.lease.ticks += 1;
        self.bugs.lease.asked_before = self.read_count;
        self.bugs.lease.term = 0;
    }

    /// Followers vote for a successor at any time, so a transfer voids the lease.
    pub(super) fn suspend_lease(&mut self) {
        self.bugs.lease.handed_over = self.raft.raft.term;
        if self.options.bug != Bug::LeaseOutlivesTransfer {
            self.bugs.lease.term = 0;
        }
    }

    /// Whether a lease that the node confirmed before its restart may still run.
    pub(super) fn may_owe_lease(&self) -> bool {
        let waits = matches!(self.options.bug, Bug::LeaseOutlivesTransfer | Bug::LeaseAfterAbortedTransfer);
        waits && self.bugs.lease.has_restarted && self.bugs.lease.ticks < self.options.election_ticks
    }
}
