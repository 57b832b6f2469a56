//! Takes images of the child's memory, and restores them.

use super::heap::Heap;
use super::pages::PAGE;
use super::{fibers, written};
use crate::snapshots::{Call, Image};
use std::collections::BTreeMap;
use std::ops::Range;
use std::ptr;
use std::rc::Rc;

type Page = [u8; PAGE];

/// An image shares each page that has not changed with the image that it came from.
#[derive(Default)]
struct Memory {
    heap: Vec<Rc<Page>>,
    /// Copies of a prefix of [`written::pages`]. The later pages had not been written when the image was taken.
    older: Vec<Rc<Page>>,
    locals: Vec<Vec<u8>>,
    /// The address and the bytes of the used part of each fiber's stack.
    stacks: Vec<(usize, Vec<u8>)>,
}

impl Memory {
    fn pages_of_stacks(&self) -> usize {
        self.stacks.iter().map(|(_, bytes)| bytes.len().div_ceil(PAGE)).sum()
    }
}

/// All images. They live in [`Heap::Images`], and this value on the stack.
pub(super) struct Images {
    held: BTreeMap<Image, Memory>,
    /// The blocks of this thread's thread-locals.
    locals: Vec<Range<usize>>,
    /// The image that memory equals, if the server has not run since.
    current: Option<Image>,
    /// The number of distinct pages in all images.
    pages: usize,
}

/// # Safety
/// The bytes must be mapped, and must not change while the result lives. They may be padding or free, so the
/// result is only for copying and comparing.
unsafe fn bytes<'a>(range: &Range<usize>) -> &'a [u8] {
    // SAFETY: as the caller says.
    unsafe { std::slice::from_raw_parts(ptr::with_exposed_provenance(range.start), range.len()) }
}

/// # Safety
/// The bytes at `address` must be writable, and no reference to them may be in use.
unsafe fn put(address: usize, bytes: &[u8]) {
    // SAFETY: as the caller says.
    unsafe {
        ptr::with_exposed_provenance_mut::<u8>(address).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
    }
}

impl Images {
    /// Takes the first image.
    pub(super) fn new(locals: Vec<Range<usize>>) -> Self {
        let mut images = Self { held: BTreeMap::new(), locals, current: None, pages: 0 };
        images.take(Image::FIRST, Image::FIRST);
        images
    }

    pub(super) fn bytes(&self) -> usize {
        self.pages * PAGE
    }

    /// Takes an image. Memory was like `base` before the server ran.
    pub(super) fn take(&mut self, name: Image, base: Image) {
        let none = Memory::default();
        let base = self.held.get(&base).unwrap_or(&none);
        let mut copy = |(at, address): (usize, usize), known: &[Rc<Page>]| {
            // SAFETY: it is a page of the server, which does not run.
            let page = unsafe { bytes(&(address..address + PAGE)) };
            known.get(at).filter(|known| known[..] == *page).cloned().unwrap_or_else(|| {
                self.pages += 1;
                Rc::<[u8]>::from(page).try_into().expect("a page has this size")
            })
        };
        let heap = Heap::Server.used().step_by(PAGE).enumerate().map(|page| copy(page, &base.heap)).collect();
        let older =
            written::pages().map(|(page, _)| page).enumerate().map(|page| copy(page, &base.older)).collect();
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
    /// The server must have returned, and no reference to a static or a thread-local may be in use.
    pub(super) unsafe fn put_back(&mut self, call: Call) -> Option<()> {
        let memory = self.held.get(&call.from)?;
        let locals = if call.is_new_thread { &self.held.get(&Image::FIRST)?.locals } else { &memory.locals };
        // SAFETY: each page was writable when it was copied, and none is ever unmapped. The caller vouches that
        // nobody uses them.
        unsafe {
            if self.current.take() != Some(call.from) {
                for (address, page) in (Heap::Server.used().start..).step_by(PAGE).zip(&memory.heap) {
                    put(address, &page[..]);
                }
                memory.stacks.iter().for_each(|(address, copy)| put(*address, copy));
                for (at, (address, original)) in written::pages().enumerate() {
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
