//! Compares what a server tells its user with what it has stored. The checkers read only the storage.

use crate::compat;
use crate::image::Image;
use crate::store::Store;
use crate::value::Value;
use omnipaxos::OmniPaxos;
use omnipaxos::util::LogEntry;

/// Reading the whole log in each step would take quadratic time.
const READ_MAX: usize = 3;

/// # Panics
/// If they differ.
pub(crate) fn check(paxos: &OmniPaxos<Value, Store>, image: &Image) {
    assert_eq!(paxos.get_promise(), image.promise().unwrap_or_default(), "a server keeps its stored promise");
    let decided = image.decided();
    assert_eq!(compat::index(paxos.get_decided_idx()), decided, "a server knows what it has decided");
    assert_eq!(
        paxos.is_reconfigured().is_some(),
        decided > image.length(),
        "a server tells of a decided stop sign"
    );
    let from = decided.saturating_sub(READ_MAX).max(image.trimmed());
    let Some(stored) = image.values().get(from..decided) else { return };
    let read = paxos.read_decided_suffix(from as _).unwrap_or_default();
    let is_same =
        |(read, stored): (&LogEntry<Value>, &u32)| matches!(read, LogEntry::Decided(it) if it.0 == *stored);
    assert!(
        read.len() == stored.len() && read.iter().zip(stored).all(is_same),
        "a read returns the decided entries"
    );
    let next = paxos.read(decided as _);
    assert!(!matches!(next, Some(LogEntry::Decided(_))), "a read returns no entry as decided too early");
}
