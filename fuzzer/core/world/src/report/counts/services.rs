//! What the executions of a service have exercised.

use super::sums::Combine;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The counts of a tokio service or a storage engine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceCounts {
    /// Whether a node has written to a file.
    pub has_file_write: bool,
    /// Whether a node has started a thread.
    pub has_threads: bool,
    /// Whether such a thread could be preempted.
    pub has_preemption: bool,
    /// The faults of its datagrams.
    pub datagrams: DatagramFaults,
    /// How often each own fault of a host has struck.
    pub host_faults: BTreeMap<String, u64>,
}

impl ServiceCounts {
    /// Adds the counts from other executions of the same target.
    pub fn add(&mut self, other: &Self) {
        self.has_file_write |= other.has_file_write;
        self.has_threads |= other.has_threads;
        self.has_preemption |= other.has_preemption;
        self.combine(other, Combine::Sum);
    }

    /// Leaves the flags as they are.
    pub(super) fn combine(&mut self, other: &Self, how: Combine) {
        how.number(&mut self.datagrams.lost, other.datagrams.lost);
        how.number(&mut self.datagrams.delayed, other.datagrams.delayed);
        how.number(&mut self.datagrams.duplicated, other.datagrams.duplicated);
        how.map(&mut self.host_faults, &other.host_faults);
    }
}

/// How many datagrams had each fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatagramFaults {
    /// They never arrived.
    pub lost: u64,
    /// They arrived in a later step.
    pub delayed: u64,
    /// They arrived twice.
    pub duplicated: u64,
}
