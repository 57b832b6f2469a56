//! The faults that a choice can inject into a disk operation.

use serde::{Deserialize, Serialize};

/// A fault of one disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[repr(u8)]
pub enum DiskOutcome {
    /// A sync reports an error. Nothing becomes durable. The contract says whether a retry can succeed.
    SyncFails,
    /// A sync reports success and does nothing.
    SyncLies,
    /// A write, change of length or change of names reports an error and does nothing.
    WriteError,
    /// A write, change of length or creation finds no space and does nothing.
    NoSpace,
    /// A write to a file stores the first half and reports how much.
    ShortWrite,
    /// A write to a file reports success but never reaches the disk, even after a sync. Reads see it until
    /// the node restarts.
    PhantomWrite,
    /// A write to a file lands one block away on the disk. Reads see it in the right place until the node
    /// restarts.
    MisdirectedWrite,
    /// A read reports an error.
    ReadError,
    /// A read of a file returns a wrong byte.
    ReadCorrupt,
    /// A read of a file returns the bytes one block away.
    MisdirectedRead,
    /// A read of a file returns the durable bytes instead of the last ones written.
    StaleRead,
    /// A read of a file returns the first half.
    ShortRead,
}

impl DiskOutcome {
    /// All outcomes with the words of the schedule text.
    pub const ALL: [(Self, &'static str); 12] = [
        (Self::SyncFails, "sync-fails"),
        (Self::SyncLies, "sync-lies"),
        (Self::WriteError, "write-error"),
        (Self::NoSpace, "no-space"),
        (Self::ShortWrite, "short-write"),
        (Self::PhantomWrite, "phantom-write"),
        (Self::MisdirectedWrite, "misdirected-write"),
        (Self::ReadError, "read-error"),
        (Self::ReadCorrupt, "read-corrupt"),
        (Self::MisdirectedRead, "misdirected-read"),
        (Self::StaleRead, "stale-read"),
        (Self::ShortRead, "short-read"),
    ];

    /// The outcome of that word.
    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.iter().find(|(_, known)| *known == word).map(|(outcome, _)| *outcome)
    }

    /// The word of the schedule text.
    pub fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    /// Whether it is a media fault. The faults of syncs are not: a contract has separate fields for them.
    pub fn is_media(self) -> bool {
        !matches!(self, Self::SyncFails | Self::SyncLies)
    }
}

/// A set of things that happened to disks inside calls.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskEvents(u16);

impl DiskEvents {
    /// A node wrote to its disk.
    pub const WRITE: Self = Self(1 << DiskOutcome::ALL.len());
    /// A node passed a crash point.
    pub const CRASH_POINT: Self = Self(2 << DiskOutcome::ALL.len());
    /// A node that has files used its disk.
    pub(crate) const FILES: Self = Self(4 << DiskOutcome::ALL.len());
    /// A node sent a message or an answer, and its next disk operation in that call made something durable.
    /// Only a crash point with [`Keep::SENT`](crate::Keep::SENT) falls between the two.
    pub const EARLY_SEND: Self = Self(8 << DiskOutcome::ALL.len());

    /// Whether all of these happened.
    pub fn contains(self, events: Self) -> bool {
        self.0 & events.0 == events.0
    }

    /// Adds events to the set.
    #[inline]
    pub fn insert(&mut self, events: Self) {
        self.0 |= events.0;
    }
}

impl From<DiskOutcome> for DiskEvents {
    /// The event that this fault was injected into an operation.
    fn from(outcome: DiskOutcome) -> Self {
        Self(1 << outcome as u8)
    }
}
