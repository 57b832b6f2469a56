//! What a client can ask of the database.

use crate::contents::{PLACES, SAVED, TABLES};
use misrule_world::Argument;

pub(crate) const INSERT: u8 = 0;
pub(crate) const REMOVE: u8 = 1;
pub(crate) const DELETE_TABLE: u8 = 2;
pub(crate) const COMMIT: u8 = 3;
pub(crate) const COMMIT_NONE: u8 = 4;
pub(crate) const COMMIT_TWO_PHASE: u8 = 5;
pub(crate) const COMMIT_QUICK_REPAIR: u8 = 6;
pub(crate) const ABORT: u8 = 7;
pub(crate) const BEGIN_READ: u8 = 8;
pub(crate) const END_READ: u8 = 9;
pub(crate) const REOPEN: u8 = 10;
pub(crate) const COMPACT: u8 = 11;
pub(crate) const CHECK: u8 = 12;
pub(crate) const SAVE: u8 = 13;
pub(crate) const RESTORE: u8 = 14;
pub(crate) const RELEASE: u8 = 15;
pub(crate) const PERSIST: u8 = 16;
pub(crate) const RESTORE_PERSISTENT: u8 = 17;
pub(crate) const DELETE_PERSISTENT: u8 = 18;
pub(crate) const RENAME: u8 = 19;
pub(crate) const PEER: u8 = 20;
pub(crate) const KILL: u8 = 21;
pub(crate) const PANIC: u8 = 22;
pub(crate) const BALLAST: u8 = 23;
pub(crate) const FAIL_LEN: u8 = 24;
pub(crate) const FAIL_LOCK: u8 = 25;
pub(crate) const UNDO_BALLAST: u8 = 26;

/// Savepoints and read transactions that a client keeps at once.
pub(crate) const KEPT: usize = SAVED;

/// The operations by number. The setting that switches one off sets its weight to 0.
pub(crate) const OPERATIONS: [(&str, Argument, u16); 27] = [
    ("insert", Argument::Fresh, 20),
    ("remove", Argument::Below(PLACES as u32), 8),
    ("delete-table", Argument::Below(TABLES as u32), 1),
    ("commit", Argument::None, 16),
    ("commit-none", Argument::None, 6),
    ("commit-two-phase", Argument::None, 2),
    ("commit-quick-repair", Argument::None, 2),
    ("abort", Argument::None, 3),
    ("begin-read", Argument::None, 2),
    ("end-read", Argument::Below(KEPT as u32), 2),
    ("reopen", Argument::None, 3),
    ("compact", Argument::None, 2),
    ("check", Argument::None, 2),
    ("save", Argument::None, 3),
    ("restore", Argument::Below(KEPT as u32), 2),
    ("release", Argument::Below(KEPT as u32), 1),
    ("persist", Argument::None, 2),
    ("restore-persistent", Argument::Below(SAVED as u32), 1),
    ("delete-persistent", Argument::Below(SAVED as u32), 1),
    ("rename", Argument::Below(TABLES as u32), 2),
    ("peer", Argument::None, 10),
    // The argument is the number of calls before the kill. A commit makes five that count, a close eight, and
    // a repairing open twelve.
    ("kill", Argument::Below(20), 5),
    ("panic", Argument::None, 3),
    ("ballast", Argument::None, 1),
    ("fail-len", Argument::None, 1),
    ("fail-lock", Argument::Below(20), 5),
    ("undo-ballast", Argument::None, 1),
];

/// Whether the operation commits.
pub(crate) fn commits(operation: u8) -> bool {
    (COMMIT..=COMMIT_QUICK_REPAIR).contains(&operation)
}
