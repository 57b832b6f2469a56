//! The bytes of a file. The files of servers are sparse, because servers preallocate tens of megabytes for
//! their logs.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, LazyLock};

const PAGE: usize = 4_096;

/// Copies of a file share a page until one of them writes to it.
type Page = Arc<[u8; PAGE]>;

/// Servers fill their logs with zeros in advance, and all those pages are this one.
static ZEROS: LazyLock<Page> = LazyLock::new(|| Arc::new([0; PAGE]));

/// A file's bytes: in `plain`, or in `pages` if the file is sparse. All files of a disk use the same form.
#[derive(Debug, Default)]
pub struct Content {
    plain: Vec<u8>,
    /// The written pages, by offset. Their bytes beyond the end of the file are zero.
    pages: BTreeMap<usize, Page>,
    len: usize,
}

crate::clone_in_place!(Content { plain, pages, len });

/// Splits `count` bytes at `offset` by page. Yields each page's offset, the range within that page, and the
/// matching range within the `count` bytes.
fn pieces(offset: usize, count: usize) -> impl Iterator<Item = (usize, Range<usize>, Range<usize>)> {
    (offset / PAGE * PAGE..offset + count).step_by(PAGE).map(move |page| {
        let start = page.max(offset);
        let end = (page + PAGE).min(offset + count);
        (page, start - page..end - page, start - offset..end - offset)
    })
}

impl Content {
    /// Whether the file has no bytes.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The file's length.
    pub fn len(&self) -> usize {
        self.len
    }

    /// The bytes outside holes, which count against the disk's limits.
    pub fn size(&self) -> usize {
        self.plain.len() + self.pages.len() * PAGE
    }

    /// The file's length, not counting a hole at its end.
    pub(super) fn stored_len(&self) -> usize {
        self.pages.last_key_value().map_or(self.plain.len(), |(last, _)| self.len.min(last + PAGE))
    }

    pub(super) fn hash(&self, mut update: impl FnMut(&[u8])) {
        update(&(self.len as u64).to_le_bytes());
        update(&self.plain);
        for (offset, page) in &self.pages {
            update(&(*offset as u64).to_le_bytes());
            update(&page[..]);
        }
    }

    pub(super) fn set_len(&mut self, len: usize, is_sparse: bool) {
        self.len = len;
        if !is_sparse {
            return self.plain.resize(len, 0);
        }
        self.pages.split_off(&len);
        if let Some(last) = self.pages.get_mut(&(len / PAGE * PAGE)) {
            Arc::make_mut(last)[len % PAGE..].fill(0);
        }
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8], is_sparse: bool) {
        self.len = self.len.max(offset + bytes.len());
        if !is_sparse {
            self.plain.resize(self.len, 0);
            return self.plain[offset..][..bytes.len()].copy_from_slice(bytes);
        }
        for (page, place, part) in pieces(offset, bytes.len()) {
            let page = self.pages.entry(page).or_insert_with(|| Arc::clone(&ZEROS));
            if page[place.clone()] != bytes[part.clone()] {
                Arc::make_mut(page)[place].copy_from_slice(&bytes[part]);
            }
        }
    }

    /// Shares the pages that end in the range with `other`, where they are equal. So a synced file takes its
    /// memory only once.
    pub(super) fn share(&mut self, other: &Self, range: Range<usize>) {
        for (offset, page) in self.pages.range_mut(range.start / PAGE * PAGE..range.end / PAGE * PAGE) {
            if let Some(equal) = other.pages.get(offset).filter(|other| *other == page) {
                *page = Arc::clone(equal);
            }
        }
    }

    /// Zeroes the range, and frees the pages that lie wholly in it.
    pub(super) fn punch(&mut self, Range { start, end }: Range<usize>) {
        debug_assert!(self.plain.is_empty(), "only a sparse file has holes");
        let freed = self.pages.extract_if(start / PAGE * PAGE..end, |offset, page| {
            let part = start.saturating_sub(*offset)..PAGE.min(end - offset);
            let is_whole = part.len() == PAGE;
            if !is_whole {
                Arc::make_mut(page)[part].fill(0);
            }
            is_whole
        });
        freed.for_each(drop);
    }

    /// The bytes outside holes with their offsets, in order, starting with the page of `from`.
    pub fn data(&self, from: usize) -> impl Iterator<Item = (usize, &[u8])> {
        let pages = self.pages.range(from / PAGE * PAGE..);
        let pages = pages.map(|(offset, page)| (*offset, &page[..PAGE.min(self.len - offset)]));
        (!self.plain.is_empty()).then_some((0, &self.plain[..])).into_iter().chain(pages)
    }

    /// Returns how many bytes it has filled in.
    pub fn read(&self, offset: usize, out: &mut [u8]) -> usize {
        let offset = offset.min(self.len);
        let count = (self.len - offset).min(out.len());
        if let Some(plain) = self.plain.get(offset..offset + count) {
            out[..count].copy_from_slice(plain);
            return count;
        }
        for (page, place, part) in pieces(offset, count) {
            out[part].copy_from_slice(&self.pages.get(&page).map_or(&[0; PAGE], Arc::as_ref)[place]);
        }
        count
    }
}

#[cfg(test)]
mod tests {
    use super::Content;
    use crate::support::rng::Rng;

    #[test]
    fn a_sparse_file_reads_like_a_plain_one() {
        let mut rng = Rng::new(1);
        let mut sparse = Content::default();
        let mut plain = Vec::new();
        for byte in (1..=255).cycle().take(2_000) {
            let [at, from] = [0; 2].map(|_| (rng.below(4) * 4_095 + rng.below(4)) as usize);
            if rng.chance(1, 2) {
                sparse.set_len(at, true);
                plain.resize(at, 0);
            } else {
                sparse.write(at, &[byte; 3], true);
                plain.resize(plain.len().max(at + 3), 0);
                plain[at..at + 3].fill(byte);
            }
            let mut out = [9; 13_000];
            let count = sparse.read(from, &mut out);
            assert_eq!(&out[..count], plain.get(from..).unwrap_or_default());
        }
    }
}
