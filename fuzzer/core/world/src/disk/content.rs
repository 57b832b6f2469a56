//! The bytes of a file. The files of servers are sparse, because servers preallocate tens of megabytes for
//! their logs.

use std::collections::BTreeMap;
use std::ops::Range;

const PAGE: usize = 4_096;

/// A file's bytes: in `plain`, or in `pages` if the file is sparse. All files of a disk use the same form.
#[derive(Debug, Default)]
pub(super) struct Content {
    plain: Vec<u8>,
    /// The written pages, by offset. Their bytes beyond the end of the file are zero.
    pages: BTreeMap<usize, Vec<u8>>,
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
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// The bytes that take memory, and so count against the disk's limits.
    pub(super) fn size(&self) -> usize {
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
            update(page);
        }
    }

    pub(super) fn set_len(&mut self, len: usize, is_sparse: bool) {
        self.len = len;
        if !is_sparse {
            return self.plain.resize(len, 0);
        }
        self.pages.split_off(&len);
        if let Some(last) = self.pages.get_mut(&(len / PAGE * PAGE)) {
            last[len % PAGE..].fill(0);
        }
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8], is_sparse: bool) {
        self.len = self.len.max(offset + bytes.len());
        if !is_sparse {
            self.plain.resize(self.len, 0);
            return self.plain[offset..][..bytes.len()].copy_from_slice(bytes);
        }
        for (page, place, part) in pieces(offset, bytes.len()) {
            self.pages.entry(page).or_insert_with(|| vec![0; PAGE])[place].copy_from_slice(&bytes[part]);
        }
    }

    /// Returns how many bytes it has filled in.
    pub(super) fn read(&self, offset: usize, out: &mut [u8]) -> usize {
        let offset = offset.min(self.len);
        let count = (self.len - offset).min(out.len());
        if let Some(plain) = self.plain.get(offset..offset + count) {
            out[..count].copy_from_slice(plain);
            return count;
        }
        for (page, place, part) in pieces(offset, count) {
            out[part].copy_from_slice(&self.pages.get(&page).map_or(&[0; PAGE][..], Vec::as_slice)[place]);
        }
        count
    }
}

#[cfg(test)]
mod tests {
    use super::Content;
    use crate::rng::Rng;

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
