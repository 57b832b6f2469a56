//! The memory that a read fills or a write takes.

use crate::call::{Address, Call, Result, fail};
use crate::layout::field;

/// Linux also transfers less than 2 GiB in one call.
const PART_MAX: usize = 1 << 30;

struct Part {
    address: Address,
    length: usize,
}

pub(crate) struct Buffer {
    /// The address that the call was given, by which its retry is recognized.
    pub(crate) origin: Address,
    parts: Vec<Part>,
}

impl Buffer {
    pub(crate) fn at(address: Address, length: usize) -> Self {
        Self { origin: address, parts: vec![Part { address, length: length.min(PART_MAX) }] }
    }

    /// Reads a list of `iovec`.
    pub(crate) fn of_vectors(call: &Call<'_>, list: Address, count: usize) -> Result<Self> {
        if count > libc::UIO_MAXIOV as usize {
            return fail(libc::EINVAL);
        }
        let vectors = call.bytes(list, count * size_of::<libc::iovec>())?;
        let is_negative = |vector: &[u8]| field!(vector, libc::iovec, iov_len).cast_signed() < 0;
        if vectors.chunks(size_of::<libc::iovec>()).any(is_negative) {
            return fail(libc::EINVAL);
        }
        let parts = vectors.chunks(size_of::<libc::iovec>()).map(|vector| Part {
            address: field!(vector, libc::iovec, iov_base),
            length: field!(vector, libc::iovec, iov_len).min(PART_MAX),
        });
        Ok(Self { origin: list, parts: parts.collect() })
    }

    pub(crate) fn len(&self) -> usize {
        self.parts.iter().map(|part| part.length).sum()
    }

    /// Whether the address and the length of each part are multiples of `unit`.
    pub(crate) fn is_aligned(&self, unit: u64) -> bool {
        self.parts
            .iter()
            .all(|part| part.length == 0 || (part.address | part.length as u64).is_multiple_of(unit))
    }

    pub(crate) fn skip(&mut self, mut count: usize) {
        for part in &mut self.parts {
            let skipped = count.min(part.length);
            part.address += skipped as u64;
            part.length -= skipped;
            count -= skipped;
        }
    }

    pub(crate) fn gather(&self, call: &Call<'_>) -> Result<Vec<u8>> {
        let parts = self.parts.iter().map(|part| call.bytes(part.address, part.length));
        Ok(parts.collect::<Result<Vec<_>>>()?.concat())
    }

    pub(crate) fn scatter(&self, call: &Call<'_>, mut bytes: &[u8]) -> Result<()> {
        for part in &self.parts {
            let (first, rest) = bytes.split_at(bytes.len().min(part.length));
            call.write(part.address, first)?;
            bytes = rest;
        }
        Ok(())
    }
}
