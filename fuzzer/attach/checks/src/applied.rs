//! A state machine after some entries, reduced to hashes.

use misrule_models::presets::Members;
use std::hash::{Hash, Hasher};
use std::num::NonZeroU64;

/// The parts of an [`Applied`], as failures name them.
pub(crate) const PARTS: [&str; 3] = ["data", "client sessions", "members"];

/// The state that results from applying the log up to an index, in a state machine or in a snapshot.
///
/// Include only what the entries determine: no caches, clocks or node IDs. For a large state, pass a running
/// checksum.
///
/// ```
/// # use misrule_checks::Applied;
/// let values = [7, 0, 3];
/// let last_calls = [12, 9];
/// let applied = Applied::new(21, &values).sessions(&last_calls);
/// assert_ne!(applied, Applied::new(21, &values).sessions(&[0, 0]));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Applied {
    pub(crate) index: u64,
    /// The hash of each of [`PARTS`]. A missing part is not compared.
    pub(crate) parts: [Option<NonZeroU64>; PARTS.len()],
}

impl Applied {
    /// The state in which `data` results from applying the first `index` entries.
    pub fn new(index: u64, data: &(impl Hash + ?Sized)) -> Self {
        Self { index, parts: [hash(data), None, None] }
    }

    /// Adds the table by which the state machine recognizes a retried call.
    #[must_use]
    pub fn sessions(mut self, sessions: &(impl Hash + ?Sized)) -> Self {
        self.parts[1] = hash(sessions);
        self
    }

    /// Adds the members as of this index. Later entries of the log must not count.
    #[must_use]
    pub fn members(mut self, members: Members) -> Self {
        self.parts[2] = hash(&(members.voters, members.outgoing, members.learners));
        self
    }
}

/// These hashes are never stored, and a collision only hides a failure. So speed matters most.
fn hash(value: &(impl Hash + ?Sized)) -> Option<NonZeroU64> {
    let mut hasher = rustc_hash::FxHasher::with_seed(1);
    value.hash(&mut hasher);
    NonZeroU64::new(hasher.finish().max(1))
}
