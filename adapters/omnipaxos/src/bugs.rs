//! The planted bugs: mistakes that a user of the crate can make in the storage.

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    None,
    TruncationSyncedFirst,
    RoundSyncedBeforeLog,
}

/// Every bug with its name and one sentence.
pub(crate) const BUGS: [(Bug, &str, &str); 2] = [
    // https://github.com/zk1931/jzab/issues/156
    (
        Bug::TruncationSyncedFirst,
        "truncation-synced-first",
        "A server that takes over a leader's log syncs the truncation before it writes the entries that follow.",
    ),
    // https://github.com/apache/zookeeper/pull/2028
    (
        Bug::RoundSyncedBeforeLog,
        "round-synced-before-log",
        "A server that takes over a leader's log syncs the accepted round before it writes that log.",
    ),
];

impl Bug {
    /// The bug of that name; none for every other word.
    pub(crate) fn named(name: &str) -> Self {
        BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
    }
}
