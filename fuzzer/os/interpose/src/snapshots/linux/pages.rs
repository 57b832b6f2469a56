//! Maps and protects the child's pages.

use libc::c_int;
use std::ops::Range;
use std::ptr;

pub(super) const PAGE: usize = 4096;

/// Maps zeroed memory at an address where there is none.
pub(super) fn map(range: &Range<usize>) -> Option<()> {
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE;
    let access = libc::PROT_READ | libc::PROT_WRITE;
    // SAFETY: with these flags, nothing is replaced.
    let start =
        unsafe { libc::mmap(ptr::without_provenance_mut(range.start), range.len(), access, flags, -1, 0) };
    (start.expose_provenance() == range.start).then_some(())
}

/// Changes the access to the pages of a range.
///
/// # Safety
/// Whoever uses them must be ready for that.
pub(super) unsafe fn protect(range: &Range<usize>, access: c_int) -> Option<()> {
    let start = range.start / PAGE * PAGE;
    // SAFETY: as the caller says.
    (unsafe { libc::mprotect(ptr::without_provenance_mut(start), range.end - start, access) } == 0)
        .then_some(())
}
