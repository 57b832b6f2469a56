//! Elsewhere than on x86-64 Linux with glibc, a thread that spins without instrumentation hangs.

/// Does nothing.
pub fn watch() {}

pub(super) fn begin_turn() {}
