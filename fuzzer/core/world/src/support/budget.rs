//! The limits of one step.
//!
//! A target that sends messages or uses its disk in an endless loop is unwound, and that is a failure. A loop
//! that calls nothing of ours cannot be stopped from inside the process.

/// The most messages that a node may send in one call. More is a failure.
pub const SENDS_MAX: usize = 10_000;

/// Which budget a step exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Budget {
    Sends,
    DiskOperations,
    DiskBytes,
}

impl Budget {
    pub(crate) fn property(self) -> &'static str {
        match self {
            Self::Sends => "sends-per-step",
            Self::DiskOperations => "disk-operations-per-step",
            Self::DiskBytes => "disk-bytes-per-node",
        }
    }
}
