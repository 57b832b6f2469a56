//! Fingerprints: when two violations are the same failure.

use misrule_world::Violation;
use serde::{Deserialize, Serialize};
use std::fmt;
use xxhash_rust::xxh3::Xxh3;

/// Checker, property and normalized detail of a violation, hashed. Two violations with one fingerprint are
/// one failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Fingerprint(pub u64);

impl Fingerprint {
    /// The fingerprint of a violation.
    pub fn of(violation: &Violation) -> Self {
        let mut hash = Xxh3::new();
        for part in [violation.checker, &violation.property, &violation.detail] {
            hash.update(part.as_bytes());
            // The separator keeps ("ab", "c") apart from ("a", "bc").
            hash.update(b"\n");
        }
        Self(hash.digest())
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}
