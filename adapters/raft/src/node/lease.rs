//! Reads under a lease, which only the bugs `lease-*` use.
//!
//! A lease begins when the crate confirms a read that was asked since the leader's last tick, and ends with the next
//! tick. With `check-quorum`, the followers that confirmed it refuse votes for longer than that.

use super::Node;
use raft::StateRole;
use raft::eraftpb::HardState;

const LEASE_AT_RESTART: &str = "lease-forgotten-at-restart";
const LEASE_AT_TRANSFER: &str = "lease-outlives-transfer";
const LEASE_AT_ABORT: &str = "lease-after-aborted-transfer";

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
    fn leads(&self) -> bool {
        self.raft.raft.state == StateRole::Leader
    }

    /// The crate has confirmed a read with this context.
    pub(super) fn renew_lease(&mut self, context: &[u8]) {
        let raft = &self.raft.raft;
        let may_renew = match self.options.bug {
            Some(LEASE_AT_RESTART) => self.lease.handed_over != raft.term,
            Some(LEASE_AT_TRANSFER) => true,
            Some(LEASE_AT_ABORT) => raft.lead_transferee.is_none(),
            _ => return,
        };
        let asked = context.last_chunk().map_or(0, |asked| u32::from_le_bytes(*asked));
        if may_renew && self.leads() && asked > self.lease.asked_before {
            self.lease.term = raft.term;
        }
    }

    pub(super) fn has_lease(&self) -> bool {
        self.lease.term == self.raft.raft.term && self.leads()
    }

    /// A tick has passed.
    pub(super) fn end_lease(&mut self) {
        self.lease.ticks += 1;
        self.lease.asked_before = self.asked;
        self.lease.term = 0;
    }

    /// Followers vote for a successor at any time, so a transfer voids the lease.
    pub(super) fn suspend_lease(&mut self) {
        self.lease.handed_over = self.raft.raft.term;
        if self.options.bug != Some(LEASE_AT_TRANSFER) {
            self.lease.term = 0;
        }
    }

    /// Whether a lease that the node confirmed before its restart may still run.
    pub(super) fn may_owe_lease(&self) -> bool {
        let waits = matches!(self.options.bug, Some(LEASE_AT_TRANSFER | LEASE_AT_ABORT));
        waits && self.lease.has_restarted && self.lease.ticks < self.options.shortest
    }
}
