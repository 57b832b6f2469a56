// undone.py appends this to the `lib.rs` of each copied crate, and defines `BUGS`.

static UNDONE: std::sync::atomic::AtomicUsize = std::sync::atomic::AtomicUsize::new(0);

/// Switches on the bug at this position of `BUGS` for the whole process, and no other.
pub fn undo(position: usize) {
    UNDONE.store(position, std::sync::atomic::Ordering::Relaxed);
}

/// Whether the bug at this position of `BUGS` is on.
#[inline]
fn undone(position: usize) -> bool {
    UNDONE.load(std::sync::atomic::Ordering::Relaxed) == position
}
