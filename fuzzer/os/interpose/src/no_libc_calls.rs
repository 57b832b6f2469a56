//! Takes the place of `libc_calls` on platforms where libc's functions cannot be replaced.

pub(crate) const ARE_REPLACED: bool = false;
