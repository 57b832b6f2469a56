//! Locking. No lock of this crate is ever contended: they exist because libraries want futures that are
//! `Send` and `Sync`.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Ignores poisoning. No code of a target runs under these locks, so its panics leave the data intact.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
