//! The faults that a choice can inject into a disk operation.

use serde::{Deserialize, Serialize};

/// How a disk operation ends when a choice decides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[repr(u8)]
pub enum DiskOutcome {
    /// A sync reports an error. What it was to make durable is not; the contract says whether a retry can.
    SyncFails,
    /// A sync reports success and does nothing.
    SyncLies,
    /// A write, change of length or change of names reports an error and does nothing.
    WriteError,
    /// A write, change of length or creation finds no space and does nothing.
    NoSpace,
    /// A write to a file stores the first half and reports how much.
    ShortWrite,
    /// A write to a file reports success and never reaches the disk, whatever is synced; until the next start
    /// the cache shows it.
    PhantomWrite,
    /// A write to a file reaches the disk a block off; until the next start the cache shows it in its place.
    MisdirectedWrite,
    /// A read reports an error.
    ReadError,
    /// A read of a file returns a wrong byte.
    ReadCorrupt,
    /// A read of a file returns what stands a block off.
    MisdirectedRead,
    /// A read of a file returns what is durable instead of what was written last.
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

    /// Whether a contract names it among its media faults; what syncs do is a field of its own.
    pub fn is_media(self) -> bool {
        !matches!(self, Self::SyncFails | Self::SyncLies)
    }
}
