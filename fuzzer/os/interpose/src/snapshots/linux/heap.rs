//! The child's `malloc`. It has two heaps, at fixed addresses: the handler's, which images hold, and one for
//! the images themselves.
//!
//! A heap is a list of free blocks for each size. Its state lies at its start, so a copy of its bytes is a
//! copy of the heap. It needs no lock, since the child has one thread.

use super::pages::{PAGE, map, protect};
use super::wire::ExitReason;
use libc::{c_int, c_void};
use std::ops::Range;
use std::ptr;

/// The distance between the child's regions, and so the most that a heap can hold.
pub(super) const REGION: usize = 1 << 32;
/// Where the first region begins. Linux puts nothing here unless it is asked to.
pub(super) const START: usize = 1 << 37;
/// The first address that this module leaves to others.
pub(super) const END: usize = START + 3 * REGION;
/// A heap is mapped in pieces of this size, so that it counts little against a limit on memory.
const PIECE: usize = 1 << 20;

const ALIGNMENT: usize = 16;
/// Up to this size, each multiple of [`ALIGNMENT`] has a list. Above it, each doubling has eight.
const SMALL: usize = 256;
const LISTS: usize = SMALL / ALIGNMENT + 1 + 8 * (REGION / SMALL).ilog2() as usize;

/// The header before each block that the program sees.
#[derive(Clone, Copy)]
struct Header {
    /// The size of the whole block, including this header and its padding.
    size: u32,
    /// The distance from the start of the whole block to the part that the program sees.
    offset: u32,
}

/// The start of a heap.
struct State {
    /// The lowest address that has never been allocated.
    top: usize,
    /// The first block of each list, or 0. A free block begins with the address of the next.
    free: [usize; LISTS],
}

/// The allocator's state that images must not restore. It lies at [`START`].
struct Control {
    /// Where new blocks come from.
    current: Heap,
    /// For each heap, how many bytes are mapped.
    mapped: [usize; 2],
    /// libc's own `malloc_usable_size`.
    libc_usable_size: unsafe extern "C" fn(*mut c_void) -> usize,
}

const CONTROL: *mut Control = ptr::with_exposed_provenance_mut(START);

/// Proof that [`install`] has mapped [`CONTROL`] and the state of both heaps in this process, which is
/// therefore the child and has one thread. Every safe function that reads those addresses takes one.
#[derive(Clone, Copy)]
pub(super) struct Installed(());

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Heap {
    Handler,
    Images,
}

/// The list for blocks of at least this size, and their size.
fn list_of(size: usize) -> (usize, usize) {
    if size <= SMALL {
        return (size.div_ceil(ALIGNMENT), size.next_multiple_of(ALIGNMENT));
    }
    let doubling = (size - 1).ilog2();
    let step = 1 << (doubling - 3);
    let steps = size.div_ceil(step);
    (SMALL / ALIGNMENT + 8 * (doubling - SMALL.ilog2()) as usize + steps - 8, steps * step)
}

impl Heap {
    /// The heap that a block is from. `None` if it is older than the child.
    pub(super) fn of(block: usize) -> Option<Self> {
        [Self::Handler, Self::Images].into_iter().find(|heap| block.wrapping_sub(heap.start()) < REGION)
    }

    fn start(self) -> usize {
        START + (1 + self as usize) * REGION
    }

    fn state(self) -> *mut State {
        ptr::with_exposed_provenance_mut(self.start())
    }

    /// The addresses of its state and of all its blocks.
    pub(super) fn used(self, _: Installed) -> Range<usize> {
        // SAFETY: `install` has mapped the state.
        self.start()..unsafe { (*self.state()).top }
    }

    /// Runs code whose new blocks come from this heap.
    #[inline(never)]
    pub(super) fn serve<R>(self, _: Installed, run: impl FnOnce() -> R) -> R {
        // The compiler assumes that `malloc` reads none of our memory, so the writes are volatile.
        // SAFETY: `install` has mapped it.
        let before = unsafe { (*CONTROL).current };
        // SAFETY: the same.
        unsafe { (&raw mut (*CONTROL).current).write_volatile(self) };
        let result = std::hint::black_box(std::hint::black_box(run)());
        // SAFETY: the same.
        unsafe { (&raw mut (*CONTROL).current).write_volatile(before) };
        result
    }

    /// Maps the heap up to an address. It stays mapped when an image lowers the top.
    fn map_up_to(self, _: Installed, end: usize) -> Option<()> {
        // SAFETY: `install` has mapped it, and nothing here allocates.
        let mapped = unsafe { &mut (*CONTROL).mapped[self as usize] };
        let wanted = end - self.start();
        if wanted > *mapped {
            let size = Some(wanted.next_multiple_of(PIECE)).filter(|size| *size < REGION)?;
            map(&(self.start() + *mapped..self.start() + size))?;
            *mapped = size;
        }
        Some(())
    }

    /// A block with an alignment that is a power of two. Without room, the child ends: the handler must not
    /// see a failure that only the images have caused.
    fn allocate(self, installed: Installed, size: usize, alignment: usize) -> *mut c_void {
        if size.max(alignment) >= REGION / 4 {
            ExitReason::Memory.exit();
        }
        let (list, size) = list_of(size_of::<Header>() + alignment.saturating_sub(ALIGNMENT) + size.max(1));
        // SAFETY: `install` has mapped the state, and nothing here allocates. A free block is mapped, and so
        // is a new one after `map_up_to`. It has room for the head, since its start is a head short of
        // `ALIGNMENT`.
        unsafe {
            let state = &mut *self.state();
            let mut start = state.free[list];
            if start != 0 {
                state.free[list] = ptr::with_exposed_provenance::<usize>(start).read();
            } else if self.map_up_to(installed, state.top + size).is_some() {
                start = state.top;
                state.top += size;
            } else {
                ExitReason::Memory.exit();
            }
            let address = (start + size_of::<Header>() + alignment - 1) & !(alignment - 1);
            let block = ptr::with_exposed_provenance_mut::<Header>(address);
            block.sub(1).write(Header { size: size as u32, offset: (address - start) as u32 });
            block.cast()
        }
    }
}

/// Maps the heaps, and puts the functions below in place of libc's, wherever `tables` point to those.
///
/// # Safety
/// This must be the child. `tables` must be the initialized data of the loaded objects.
pub(super) unsafe fn install(tables: &[Range<usize>]) -> Option<Installed> {
    unsafe extern "C" {
        #[link_name = "memalign"]
        fn former_memalign(alignment: usize, size: usize) -> *mut c_void;
    }
    map(&(START..START + PAGE))?;
    let pairs: [(*const (), *const ()); 8] = std::hint::black_box([
        (libc::malloc as _, malloc as _),
        (libc::calloc as _, calloc as _),
        (libc::realloc as _, realloc as _),
        (libc::free as _, free as _),
        (libc::posix_memalign as _, posix_memalign as _),
        (libc::aligned_alloc as _, memalign as _),
        (former_memalign as _, memalign as _),
        (libc::malloc_usable_size as _, usable_size as _),
    ]);
    // SAFETY: each address is mapped or made writable before it is written. The functions of a pair have the
    // same type, and ours take the blocks of libc's too.
    unsafe {
        CONTROL.write(Control {
            current: Heap::Images,
            mapped: [0; 2],
            libc_usable_size: libc::malloc_usable_size,
        });
        for heap in [Heap::Handler, Heap::Images] {
            let top = (heap.start() + size_of::<State>()).next_multiple_of(ALIGNMENT) + size_of::<Header>();
            heap.map_up_to(Installed(()), top)?;
            (*heap.state()).top = top;
        }
        for table in tables {
            for address in (table.start.next_multiple_of(8)..table.end - 7).step_by(8) {
                let word = ptr::with_exposed_provenance_mut::<*const ()>(address);
                let found = word.read();
                if let Some((_, ours)) = pairs.iter().find(|(former, _)| *former == found) {
                    // The loader has made most of these read-only.
                    protect(&(address..address + 8), libc::PROT_READ | libc::PROT_WRITE)?;
                    word.write_volatile(*ours);
                }
            }
        }
    }
    Some(Installed(()))
}

// The functions below replace libc's. Besides what libc requires, each needs the heaps to be installed. That
// holds because only `install` hands out their addresses.

unsafe extern "C" fn malloc(size: usize) -> *mut c_void {
    // SAFETY: the heaps are installed.
    unsafe { (*CONTROL).current }.allocate(Installed(()), size, ALIGNMENT)
}

unsafe extern "C" fn memalign(alignment: usize, size: usize) -> *mut c_void {
    // SAFETY: the heaps are installed.
    unsafe { (*CONTROL).current }.allocate(Installed(()), size, alignment.max(ALIGNMENT))
}

unsafe extern "C" fn calloc(count: usize, each: usize) -> *mut c_void {
    let size = count.saturating_mul(each);
    // SAFETY: the heaps are installed.
    let block = unsafe { malloc(size) };
    // SAFETY: the block has this size.
    unsafe { block.write_bytes(0, size) };
    block
}

unsafe extern "C" fn posix_memalign(out: *mut *mut c_void, alignment: usize, size: usize) -> c_int {
    // SAFETY: the caller passes room for a pointer.
    unsafe { out.write(memalign(alignment, size)) };
    0
}

/// A block from before the fork is never freed: an image may still own it.
unsafe extern "C" fn free(block: *mut c_void) {
    let Some(heap) = Heap::of(block.addr()) else { return };
    // SAFETY: the caller passes a block of ours, and gives it up.
    unsafe {
        let Header { size, offset } = block.cast::<Header>().sub(1).read();
        let start = block.addr() - offset as usize;
        let first = &mut (*heap.state()).free[list_of(size as usize).0];
        ptr::with_exposed_provenance_mut::<usize>(start).write(std::mem::replace(first, start));
    }
}

unsafe extern "C" fn usable_size(block: *mut c_void) -> usize {
    // SAFETY: the caller passes a block of ours or of libc's, or null.
    unsafe {
        if Heap::of(block.addr()).is_none() {
            return ((*CONTROL).libc_usable_size)(block);
        }
        let head = block.cast::<Header>().sub(1).read();
        (head.size - head.offset) as usize
    }
}

unsafe extern "C" fn realloc(block: *mut c_void, size: usize) -> *mut c_void {
    if block.is_null() {
        // SAFETY: the heaps are installed.
        return unsafe { malloc(size) };
    }
    // SAFETY: the caller passes a block, and gives it up for the result.
    unsafe {
        let room = usable_size(block);
        if size <= room {
            return block;
        }
        let larger = match Heap::of(block.addr()) {
            Some(heap) => heap.allocate(Installed(()), size, ALIGNMENT),
            None => malloc(size),
        };
        larger.copy_from_nonoverlapping(block, room);
        free(block);
        larger
    }
}

#[cfg(test)]
mod tests {
    use super::{ALIGNMENT, LISTS, REGION, list_of};

    #[test]
    fn each_list_has_one_size_that_is_large_enough_and_wastes_little() {
        let mut sizes = [0; LISTS];
        let around = |bit: u32| (0..=16).flat_map(move |part| [0, 1].map(|more| ((16 + part) << bit) + more));
        for wanted in (1..5_000).chain((0..27).flat_map(around)).filter(|size| *size < REGION) {
            let (list, size) = list_of(wanted);
            assert!(size >= wanted && size <= wanted + wanted / 8 + ALIGNMENT, "{wanted}: {size}");
            assert_eq!((size % ALIGNMENT, list_of(size)), (0, (list, size)), "{wanted}");
            assert!([0, size].contains(&std::mem::replace(&mut sizes[list], size)), "{wanted}");
        }
    }
}
