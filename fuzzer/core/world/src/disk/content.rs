//! The bytes of a file. Zeros at its end need no memory: servers set their logs to tens of megabytes before they write there.

/// `bytes`, and then zeros up to `len`.
#[derive(Debug, Default)]
pub(super) struct Content {
    pub(super) bytes: Vec<u8>,
    len: usize,
}

crate::clone_in_place!(Content { bytes, len });

impl Content {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Unless it `is_sparse`, the zeros take memory, and so count against the disk's limits.
    pub(super) fn set_len(&mut self, len: usize, is_sparse: bool) {
        self.len = len;
        if is_sparse { self.bytes.truncate(len) } else { self.bytes.resize(len, 0) }
    }

    /// The bytes up to `end`, which it has from now on.
    pub(super) fn up_to(&mut self, end: usize) -> &mut [u8] {
        if self.bytes.len() < end {
            self.bytes.resize(end, 0);
        }
        self.len = self.len.max(end);
        &mut self.bytes[..end]
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8]) {
        self.up_to(offset + bytes.len())[offset..].copy_from_slice(bytes);
    }

    /// Returns how many bytes it has filled in.
    pub(super) fn read(&self, offset: usize, out: &mut [u8]) -> usize {
        let count = self.len.saturating_sub(offset).min(out.len());
        let stored = self.bytes.get(offset..).unwrap_or_default();
        let (front, zeros) = out[..count].split_at_mut(stored.len().min(count));
        front.copy_from_slice(&stored[..front.len()]);
        zeros.fill(0);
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
            let [at, from] = [0; 2].map(|_| rng.below(40) as usize);
            if rng.chance(1, 2) {
                sparse.set_len(at, true);
                plain.resize(at, 0);
            } else {
                sparse.write(at, &[byte; 3]);
                plain.resize(plain.len().max(at + 3), 0);
                plain[at..at + 3].fill(byte);
            }
            let mut out = [9; 64];
            let count = sparse.read(from, &mut out);
            assert_eq!(&out[..count], plain.get(from..).unwrap_or_default());
        }
    }
}
