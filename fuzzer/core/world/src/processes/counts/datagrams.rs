//! The faults of a service's datagrams.

use serde::{Deserialize, Serialize};

/// How many datagrams had each fault. For misrule's other crates; it may change in any release.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatagramFaults {
    /// They never arrived.
    pub lost: u64,
    /// They arrived in a later step.
    pub delayed: u64,
    /// They arrived twice.
    pub duplicated: u64,
}

impl DatagramFaults {
    pub(super) fn combined(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            lost: combine(self.lost, other.lost),
            delayed: combine(self.delayed, other.delayed),
            duplicated: combine(self.duplicated, other.duplicated),
        }
    }
}
