//! Finds the pages from before the fork that the child writes to.
//!
//! All of them are made read-only. The first write to one raises a signal, whose handler notes the page,
//! copies it, and makes it writable for good. They are a few dozen, so every image holds them all.

use super::heap::{self, REGION};
use super::pages::{PAGE, map, protect};
use super::wire::ExitReason;
use libc::{c_int, c_void};
use std::ops::Range;
use std::ptr;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

/// The child ends if it writes to more pages than this.
const PAGES_MAX: usize = 1 << 14;
/// Where the copies are, in the order of [`Written::pages`].
const ORIGINALS: usize = heap::END + REGION;

/// The list of written pages. It lies at [`heap::END`], where no image holds it.
pub(super) struct Written {
    /// The addresses that were made read-only.
    protected: &'static [Range<usize>],
    count: AtomicUsize,
    pages: [AtomicUsize; PAGES_MAX],
}

/// # Safety
/// [`watch`] must have mapped and filled it.
unsafe fn written() -> &'static Written {
    // SAFETY: as the caller says.
    unsafe { &*ptr::with_exposed_provenance(heap::END) }
}

impl Written {
    /// Each page that was written to, with the address of a copy from before that. New ones come last.
    pub(super) fn pages(&self) -> impl Iterator<Item = (usize, usize)> {
        (0..self.count.load(SeqCst)).map(|at| (self.pages[at].load(SeqCst), ORIGINALS + at * PAGE))
    }
}

/// The private, writable mappings in a text of `/proc/self/maps`, without the `holes`.
fn writable(maps: &str, holes: &[Range<usize>]) -> Vec<Range<usize>> {
    let parse = |line: &str| {
        let (range, access) = line.split_once(' ')?;
        let (start, end) = range.split_once('-').filter(|_| access.starts_with("rw-p"))?;
        Some(usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?)
    };
    let mut ranges: Vec<_> = maps.lines().filter_map(parse).collect();
    for hole in holes {
        let around = |range: Range<usize>| {
            [range.start..range.end.min(hole.start), range.start.max(hole.end)..range.end]
        };
        ranges = ranges.into_iter().flat_map(around).filter(|range| !range.is_empty()).collect();
    }
    ranges
}

/// Begins to watch all older memory but this thread's stack.
///
/// # Safety
/// This must be the child, with its heaps installed.
pub(super) unsafe fn watch(stack: Range<usize>) -> Option<&'static Written> {
    // The name of a mapped file may be any bytes.
    let maps = std::fs::read("/proc/self/maps").ok()?;
    let protected = &*writable(&String::from_utf8_lossy(&maps), &[stack, heap::START..heap::END]).leak();
    map(&(heap::END..heap::END + size_of::<Written>().next_multiple_of(PAGE)))?;
    // SAFETY: the memory was just mapped, and zeros are valid for the other fields and for an action. The
    // handler has the type that `SA_SIGINFO` asks for, and lets every write to the protected pages go on.
    unsafe {
        (&raw mut (*ptr::with_exposed_provenance_mut::<Written>(heap::END)).protected).write(protected);
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = (on_fault as *const ()).addr();
        action.sa_flags = libc::SA_SIGINFO;
        // Its handler might write to another protected page.
        libc::sigaddset(&raw mut action.sa_mask, libc::SIGVTALRM);
        (libc::sigaction(libc::SIGSEGV, &raw const action, ptr::null_mut()) == 0).then_some(())?;
        protected.iter().try_for_each(|range| protect(range, libc::PROT_READ))?;
        Some(written())
    }
}

unsafe extern "C" fn on_fault(_: c_int, info: *mut libc::siginfo_t, _: *mut c_void) {
    // SAFETY: Linux passes the address of the fault.
    let address = unsafe { (*info).si_addr().addr() };
    // SAFETY: `watch` fills the list before it installs this handler.
    let written = unsafe { written() };
    if unprotect(written, address / PAGE * PAGE).is_none() {
        ExitReason::Crashed.exit();
    }
}

/// Lets the child write to a page, if we have protected it. Any other fault is the handler's own.
fn unprotect(written: &Written, page: usize) -> Option<()> {
    let is_ours = written.protected.iter().any(|range| range.contains(&page));
    let at = written.count.load(SeqCst);
    if !is_ours || at == PAGES_MAX || written.pages().any(|(known, _)| known == page) {
        return None;
    }
    let copy = ORIGINALS + at * PAGE;
    map(&(copy..copy + PAGE))?;
    // SAFETY: both pages are mapped, and the older one was writable before.
    unsafe {
        ptr::with_exposed_provenance_mut::<u8>(copy).copy_from(ptr::with_exposed_provenance(page), PAGE);
        protect(&(page..page + PAGE), libc::PROT_READ | libc::PROT_WRITE)?;
    }
    written.pages[at].store(page, SeqCst);
    written.count.store(at + 1, SeqCst);
    Some(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_private_writable_memory_outside_the_holes_is_watched() {
        let maps = "1000-2000 r--p 0 0:0 1 /a b\n2000-9000 rw-p 0 0:0 0\n\
            9000-a000 rw-s 0 0:0 0\na000-b000 rw-p 0 0:0 0\n";
        assert_eq!(
            super::writable(maps, &[0x3000..0x5000, 0x8000..0xb000]),
            [0x2000..0x3000, 0x5000..0x8000]
        );
    }
}
