//! Compares what a server tells its user with what it has stored. The checkers read only the storage.

use crate::image::Image;
use crate::store::Store;
use crate::value::Value;
use misrule_goals::always;
use omnipaxos::OmniPaxos;
use omnipaxos::util::LogEntry;

/// Reading the whole log in each step would take quadratic time.
const READ_MAX: usize = 3;

pub(crate) fn check(paxos: &OmniPaxos<Value, Store>, image: &Image) {
    always!("reads-match-storage", paxos.get_promise() == image.promise().unwrap_or_default());
    let decided = image.decided();
    always!("reads-match-storage", paxos.get_decided_idx() == decided);
    always!("reads-match-storage", paxos.is_reconfigured().is_some() == (decided > image.length()));
    if decided > image.length() {
        let last = paxos.read(decided - 1);
        always!(
            "reads-match-storage",
            matches!(
                last,
                Some(LogEntry::StopSign(_, true) | LogEntry::Trimmed(_) | LogEntry::Snapshotted(_))
            )
        );
    }
    let from = decided.saturating_sub(READ_MAX).max(image.trimmed());
    let Some(stored) = image.values().get(from..decided) else { return };
    let read = paxos.read_decided_suffix(from).unwrap_or_default();
    let is_same =
        |(read, stored): (&LogEntry<Value>, &u32)| matches!(read, LogEntry::Decided(it) if it.0 == *stored);
    always!("reads-match-storage", read.len() == stored.len() && read.iter().zip(stored).all(is_same));
    // A stop sign may follow the last entry.
    always!("reads-match-storage", paxos.read(image.length() + 1).is_none());
    let next = paxos.read(decided);
    always!("reads-match-storage", !matches!(next, Some(LogEntry::Decided(_))));
}
