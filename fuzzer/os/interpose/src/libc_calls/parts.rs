//! Copies bytes from and to a caller's buffers, such as an array of `iovec`.

use super::{bytes, room};
use libc::{c_void, iovec};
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
        part[..first.len()].write_copy_of_slice(first);
        rest = others;
    }
    Ok(read)
}

/// Like [`scatter`], for one part. The kernel cannot borrow it, since it may be uninitialized. Zeroing it
/// would not do either: the bytes after a short read must keep their values.
///
/// # Safety
/// This many bytes must be writable.
pub(super) unsafe fn read_into(
    out: *mut c_void,
    count: usize,
    read: impl FnOnce(&mut [u8]) -> Result<usize, Error>,
) -> Result<usize, Error> {
    let part = iovec { iov_base: out, iov_len: count };
    // SAFETY: as the caller says.
    unsafe { scatter(&raw const part, 1, read) }
}

#[cfg(test)]
mod tests {
    use super::read_into;

    #[test]
    fn a_short_read_leaves_the_rest_of_the_buffer() {
        let mut buffer = [7_u8; 3];
        let read = |out: &mut [u8]| {
            assert_eq!(out, [0; 3], "the kernel never sees the caller's bytes");
            out[0] = 1;
            Ok(1)
        };
        // SAFETY: the buffer has three bytes.
        let count = unsafe { read_into(buffer.as_mut_ptr().cast(), 3, read) };
        assert_eq!((count.ok(), buffer), (Some(1), [1, 7, 7]));
    }
}
