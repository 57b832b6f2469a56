//! The counts that only servers have.

use super::sums::Combine;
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
    /// For each role of an application without a client of its own, the executions that had it.
    pub apps: BTreeMap<String, u64>,
    /// For each such role, how often one of its nodes has begun to send data or to accept connections.
    pub active_apps: BTreeMap<String, u64>,
    /// For each role of an application, how often it listened at a port when the user's tests passed.
    pub listening_apps: BTreeMap<String, u64>,
    /// The connections that applications have accepted.
    pub accepted_by_apps: u64,
    /// How often applications have exited by themselves, by their role, their status and their log's reason.
    pub app_exits: BTreeMap<String, u64>,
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
    pub(super) fn combine(&mut self, other: &Self, how: Combine) {
        how.map(&mut self.faults, &other.faults);
        how.map(&mut self.allowed, &other.allowed);
        how.map(&mut self.patterns, &other.patterns);
        how.map(&mut self.matched, &other.matched);
        how.map(&mut self.stayed_out, &other.stayed_out);
        how.map(&mut self.doubts, &other.doubts);
        how.map(&mut self.errors_without_fault, &other.errors_without_fault);
        how.map(&mut self.apps, &other.apps);
        how.map(&mut self.active_apps, &other.active_apps);
        how.map(&mut self.listening_apps, &other.listening_apps);
        how.map(&mut self.app_exits, &other.app_exits);
        how.number(&mut self.accepted_by_apps, other.accepted_by_apps);
        how.number(&mut self.overtimes_begun, other.overtimes_begun);
        how.number(&mut self.overtimes_ended, other.overtimes_ended);
        how.number(&mut self.passed_after_skips, other.passed_after_skips);
        how.number(&mut self.outboxes, other.outboxes);
        how.number(&mut self.outbox_writes, other.outbox_writes);
        how.number(&mut self.packets, other.packets);
        how.number(&mut self.overlapping, other.overlapping);
        how.number(&mut self.to_check, other.to_check);
        how.number(&mut self.checked, other.checked);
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
