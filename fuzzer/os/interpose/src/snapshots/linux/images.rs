//! Takes images of the child's memory, and restores them.

use super::fibers;
use super::heap::{Heap, Installed};
use super::pages::PAGE;
use super::written::Written;
use crate::snapshots::{Call, Image};
use libc::{c_int, c_void};
use std::collections::BTreeMap;
use std::mem::MaybeUninit;
use std::ops::Range;
use std::ptr;
use std::rc::Rc;

/// A byte of the handler's memory. It may be padding, free, or a part of a pointer, so it is no valid `u8`.
type Byte = MaybeUninit<u8>;
type Page = [Byte; PAGE];

/// An image shares each page that has not changed with the image that it came from.
#[derive(Default)]
struct Memory {
    heap: Vec<Rc<Page>>,
    /// Copies of a prefix of [`Written::pages`]. The later pages had not been written when the image was
    /// taken.
    older: Vec<Rc<Page>>,
    locals: Vec<Vec<Byte>>,
    /// The address and the bytes of the used part of each fiber's stack.
    stacks: Vec<(usize, Vec<Byte>)>,
}

impl Memory {
    fn pages_of_stacks(&self) -> usize {
        self.stacks.iter().map(|(_, bytes)| bytes.len().div_ceil(PAGE)).sum()
    }
}

/// All images. They live in [`Heap::Images`], and this value on the stack.
pub(super) struct Images {
    heaps: Installed,
    written: &'static Written,
    held: BTreeMap<Image, Memory>,
    /// The blocks of this thread's thread-locals.
    locals: Vec<Range<usize>>,
    /// The image that memory equals, if the handler has not run since.
    current: Option<Image>,
    /// The number of distinct pages in all images.
    pages: usize,
}

/// # Safety
/// The bytes must be mapped, and must not change while the result lives.
unsafe fn bytes<'a>(range: &Range<usize>) -> &'a [Byte] {
    // SAFETY: as the caller says.
    unsafe { std::slice::from_raw_parts(ptr::with_exposed_provenance(range.start), range.len()) }
}

/// # Safety
/// The bytes at `address` must be writable, and no reference to them may be in use.
unsafe fn put(address: usize, bytes: &[Byte]) {
    // SAFETY: as the caller says.
    unsafe {
        ptr::with_exposed_provenance_mut::<Byte>(address)
            .copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
    }
}

/// Whether the machine holds the same bits in both slices.
///
/// Rust code may copy uninitialized bytes but not compare them, and the compiler may expand a direct call to
/// `memcmp` into such a comparison. A volatile read hides which function is called, so only libc's machine
/// code reads the bytes.
fn are_identical(one: &[Byte], other: &[Byte]) -> bool {
    static MEMCMP: unsafe extern "C" fn(*const c_void, *const c_void, usize) -> c_int = libc::memcmp;
    // SAFETY: the static is initialized, and never changes.
    let memcmp = unsafe { (&raw const MEMCMP).read_volatile() };
    // SAFETY: both slices have this many readable bytes.
    one.len() == other.len() && unsafe { memcmp(one.as_ptr().cast(), other.as_ptr().cast(), one.len()) } == 0
}

impl Images {
    /// Takes the first image.
    pub(super) fn new(heaps: Installed, written: &'static Written, locals: Vec<Range<usize>>) -> Self {
        let mut images = Self { heaps, written, held: BTreeMap::new(), locals, current: None, pages: 0 };
        images.take(Image::FIRST, Image::FIRST);
        images
    }

    pub(super) fn bytes(&self) -> usize {
        self.pages * PAGE
    }

    /// Takes an image. Memory was like `base` before the handler ran.
    pub(super) fn take(&mut self, name: Image, base: Image) {
        let none = Memory::default();
        let base = self.held.get(&base).unwrap_or(&none);
        let mut copy = |(at, address): (usize, usize), known: &[Rc<Page>]| {
            // SAFETY: it is a page of the handler, which does not run.
            let page = unsafe { bytes(&(address..address + PAGE)) };
            known.get(at).filter(|known| are_identical(&known[..], page)).cloned().unwrap_or_else(|| {
                self.pages += 1;
                Rc::<[Byte]>::from(page).try_into().expect("a page has this size")
            })
        };
        let heap = Heap::Handler
            .used(self.heaps)
            .step_by(PAGE)
            .enumerate()
            .map(|page| copy(page, &base.heap))
            .collect();
        let older = self
            .written
            .pages()
            .map(|(page, _)| page)
            .enumerate()
            .map(|page| copy(page, &base.older))
            .collect();
        // SAFETY: they are this thread's, and nothing here uses one.
        let locals = self.locals.iter().map(|block| unsafe { bytes(block) }.to_vec()).collect();
        // SAFETY: no fiber runs.
        let stacks = fibers::in_use().map(|stack| (stack.start, unsafe { bytes(&stack) }.to_vec())).collect();
        let memory = Memory { heap, older, locals, stacks };
        self.pages += memory.pages_of_stacks();
        let known = self.held.insert(name, memory);
        assert!(known.is_none(), "each image has a name of its own");
        self.current = Some(name);
    }

    pub(super) fn forget(&mut self, name: Image) {
        let Some(memory) = self.held.remove(&name) else { return };
        self.pages -= memory.pages_of_stacks();
        self.pages -=
            memory.heap.iter().chain(&memory.older).filter(|page| Rc::strong_count(page) == 1).count();
    }

    /// Prepares memory for a call. `None` if there is no such image.
    ///
    /// # Safety
    /// The handler must have returned, and no reference to a static or a thread-local may be in use.
    pub(super) unsafe fn restore(&mut self, call: Call) -> Option<()> {
        let memory = self.held.get(&call.from)?;
        let locals = if call.is_new_thread { &self.held.get(&Image::FIRST)?.locals } else { &memory.locals };
        // SAFETY: each page was writable when it was copied, and none is ever unmapped. The caller vouches
        // that nobody uses them.
        unsafe {
            if self.current.take() != Some(call.from) {
                for (address, page) in
                    (Heap::Handler.used(self.heaps).start..).step_by(PAGE).zip(&memory.heap)
                {
                    put(address, &page[..]);
                }
                memory.stacks.iter().for_each(|(address, copy)| put(*address, copy));
                for (at, (address, original)) in self.written.pages().enumerate() {
                    put(
                        address,
                        memory.older.get(at).map_or(bytes(&(original..original + PAGE)), |page| &page[..]),
                    );
                }
            }
            self.locals.iter().zip(locals).for_each(|(block, copy)| put(block.start, copy));
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Byte, PAGE, are_identical};

    #[test]
    fn pages_are_compared_up_to_their_last_byte_despite_padding() {
        let mut page = [Byte::new(7); PAGE];
        let mut other = page;
        assert!(are_identical(&page, &other));
        assert!(!are_identical(&page[1..], &other));
        other[PAGE - 1] = Byte::new(8);
        assert!(!are_identical(&page, &other));
        page[1] = Byte::uninit();
        assert!(are_identical(&page, &page));
    }
}
