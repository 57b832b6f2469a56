//! The planted bugs: mistakes that a user of the crate can make in the storage.
//!
//! Their only hook is [`Bug::split_atomic_write`]. Leave it out if you copy this adapter.

use crate::value::Value;
use omnipaxos::storage::StorageOp;

/// Operations that reach the disk together.
type AtomicWrite = Vec<StorageOp<Value>>;

misrule_world::planted_bugs! {
    pub(crate) enum Bug {
        // https://github.com/zk1931/jzab/issues/156
        /// A server that takes over a leader's log syncs the truncation before it writes the entries that
        /// follow.
        TruncationSyncedFirst = "truncation-synced-first",
        // https://github.com/apache/zookeeper/pull/2028
        /// A server that takes over a leader's log syncs the accepted round before it writes that log.
        RoundSyncedBeforeLog = "round-synced-before-log",
    }
}

impl Bug {
    /// Breaks up an atomic write. Returns the writes to sync first, and leaves the rest in `operations`.
    pub(crate) fn split_atomic_write(self, operations: &mut AtomicWrite) -> Vec<AtomicWrite> {
        let mut early = Vec::new();
        match self {
            Self::None => {}
            Self::TruncationSyncedFirst => {
                let truncations = operations.iter().filter_map(|operation| match operation {
                    StorageOp::AppendOnPrefix(from, _) => Some(StorageOp::AppendOnPrefix(*from, Vec::new())),
                    _ => None,
                });
                early.push(truncations.collect());
            }
            Self::RoundSyncedBeforeLog => {
                let sets_round = |operation: &_| matches!(operation, StorageOp::SetAcceptedRound(_));
                while let Some(at) = operations.iter().position(sets_round) {
                    early.push(operations.drain(..=at).collect());
                }
            }
        }
        early
    }
}
