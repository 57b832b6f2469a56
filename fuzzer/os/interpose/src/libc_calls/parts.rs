//! Vectored buffers: arrays of `iovec`.

use super::{bytes, room};
use libc::iovec;
use misrule_abi::Error;

/// The bytes of all parts.
///
/// # Safety
/// There must be this many parts, each readable.
pub(super) unsafe fn gather(parts: *const iovec, count: u64) -> Vec<u8> {
    // SAFETY: as the caller says.
    let part = |at| unsafe { bytes((*parts.add(at)).iov_base, (*parts.add(at)).iov_len) };
    (0..count as usize).map(part).collect::<Vec<_>>().concat()
}

/// Reads into one buffer, and spreads that over the parts.
///
/// # Safety
/// There must be this many parts, each writable.
pub(super) unsafe fn scatter(
    parts: *const iovec,
    count: u64,
    read: impl FnOnce(&mut [u8]) -> Result<usize, Error>,
) -> Result<usize, Error> {
    // SAFETY: as the caller says.
    let part = |at| unsafe { room::<u8>((*parts.add(at)).iov_base, (*parts.add(at)).iov_len) };
    let mut all = vec![0; (0..count as usize).map(|at| part(at).len()).sum()];
    let read = read(&mut all)?;
    let mut rest = &all[..read.min(all.len())];
    for part in (0..count as usize).map(part) {
        let (first, others) = rest.split_at(part.len().min(rest.len()));
        part[..first.len()].copy_from_slice(first);
        rest = others;
    }
    Ok(read)
}
