//! The counts that only servers have.

use super::sums;
use crate::schedule::choice::server_fault::ServerFault;
use crate::state::servers::roles::NodeFault;
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the executions of servers have exercised.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerCounts {
    /// How often each fault was injected.
    pub faults: BTreeMap<ServerFault, u64>,
    /// For each kind of fault, the executions in which the roles allowed it.
    pub allowed: BTreeMap<NodeFault, u64>,
    /// Packets that a node has sent to another one.
    pub packets: u64,
    /// Requests that were open at the same time as another one.
    pub overlapping: u64,
    /// For each pattern, such as `view.role`, the executions that had it.
    pub patterns: BTreeMap<String, u64>,
    /// For each pattern, the executions in which it had a line to work on.
    pub matched: BTreeMap<String, u64>,
    /// For each node, the liveness phases in which others served and it did not, without a known reason.
    pub stayed_out: BTreeMap<NodeId, u64>,
    /// For each reason, the liveness phases that it left without a verdict.
    pub doubts: BTreeMap<String, u64>,
    /// The executions that rely on the user's own checker, assertions or commands.
    pub to_check: u64,
    /// Those of them in which these have checked something.
    pub checked: u64,
    /// What has gone wrong before any fault, and how often.
    pub errors_without_fault: BTreeMap<String, u64>,
    /// The liveness phases whose verdict has had to wait for an overtime.
    pub overtimes_begun: u64,
    /// Those of them that the end of the campaign has not cut short.
    pub overtimes_ended: u64,
    /// The liveness phases that passed only after the clocks had skipped ahead.
    pub passed_after_skips: u64,
    /// How often a server has opened the file for assertions.
    pub outboxes: u64,
    /// How often one has written to that file.
    pub outbox_writes: u64,
}

impl ServerCounts {
    pub(super) fn add(&mut self, other: &Self) {
        sums::add(&mut self.faults, &other.faults);
        sums::add(&mut self.allowed, &other.allowed);
        sums::add(&mut self.patterns, &other.patterns);
        sums::add(&mut self.matched, &other.matched);
        sums::add(&mut self.stayed_out, &other.stayed_out);
        sums::add(&mut self.doubts, &other.doubts);
        sums::add(&mut self.errors_without_fault, &other.errors_without_fault);
        self.overtimes_begun += other.overtimes_begun;
        self.overtimes_ended += other.overtimes_ended;
        self.passed_after_skips += other.passed_after_skips;
        self.outboxes += other.outboxes;
        self.outbox_writes += other.outbox_writes;
        self.packets += other.packets;
        self.overlapping += other.overlapping;
        self.to_check += other.to_check;
        self.checked += other.checked;
    }

    pub(super) fn since(self, earlier: &Self) -> Self {
        Self {
            faults: sums::since(self.faults, &earlier.faults),
            allowed: sums::since(self.allowed, &earlier.allowed),
            patterns: sums::since(self.patterns, &earlier.patterns),
            matched: sums::since(self.matched, &earlier.matched),
            stayed_out: sums::since(self.stayed_out, &earlier.stayed_out),
            doubts: sums::since(self.doubts, &earlier.doubts),
            errors_without_fault: sums::since(self.errors_without_fault, &earlier.errors_without_fault),
            overtimes_begun: self.overtimes_begun.saturating_sub(earlier.overtimes_begun),
            overtimes_ended: self.overtimes_ended.saturating_sub(earlier.overtimes_ended),
            passed_after_skips: self.passed_after_skips.saturating_sub(earlier.passed_after_skips),
            outboxes: self.outboxes.saturating_sub(earlier.outboxes),
            outbox_writes: self.outbox_writes.saturating_sub(earlier.outbox_writes),
            packets: self.packets.saturating_sub(earlier.packets),
            overlapping: self.overlapping.saturating_sub(earlier.overlapping),
            to_check: self.to_check.saturating_sub(earlier.to_check),
            checked: self.checked.saturating_sub(earlier.checked),
        }
    }

    /// Whether the roles allowed the fault in some execution.
    pub fn roles_allow(&self, kind: NodeFault) -> bool {
        self.allowed.contains_key(&kind)
    }

    /// How often the fault was injected.
    pub fn of(&self, kind: ServerFault) -> u64 {
        self.faults.get(&kind).copied().unwrap_or(0)
    }
}
