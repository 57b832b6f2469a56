//! The settings, as the node reads them.

/// What a second process may do with the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Peer {
    None,
    Refused,
    Reader,
    Writer,
}

impl Peer {
    /// Whether two processes have the file open at once.
    pub(crate) fn shares(self) -> bool {
        matches!(self, Self::Reader | Self::Writer)
    }
}

/// The setting `rare-calls`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rare {
    Off,
    On,
    /// Also the calls that hit two known bugs: an integrity check between a panic and the next durable
    /// commit, and a kill between growing the file and syncing it, beside another writer.
    All,
}

/// The settings of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Options {
    /// Bytes that redb may cache.
    pub(crate) cache: usize,
    /// Whether the file is created by the first request instead of the first start.
    pub(crate) creates_late: bool,
    /// Whether a file without [`MAGIC`] is emptied.
    pub(crate) recreates: bool,
    /// Whether a multimap table repeats the others.
    pub(crate) has_index: bool,
    pub(crate) rare: Rare,
    pub(crate) peer: Peer,
}
