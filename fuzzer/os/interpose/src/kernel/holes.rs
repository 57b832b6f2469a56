//! The holes of a real file, for which the standard library has no calls.

#![cfg_attr(
    not(all(target_os = "linux", target_env = "gnu")),
    allow(unused, reason = "no file is in memory")
)]

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::AsRawFd;

/// The first range without a hole at `from` or later.
///
/// # Errors
/// The system cannot tell.
pub fn next_data(file: &File, from: u64) -> io::Result<Option<Range<u64>>> {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        let seek = |from: u64, wanted| {
            // SAFETY: the call takes no pointer.
            let found = unsafe { libc::lseek(file.as_raw_fd(), from.cast_signed(), wanted) };
            u64::try_from(found).map_err(|_| io::Error::last_os_error())
        };
        match seek(from, libc::SEEK_DATA) {
            Ok(start) => Ok(Some(start..seek(start, libc::SEEK_HOLE)?)),
            Err(error) if error.raw_os_error() == Some(libc::ENXIO) => Ok(None),
            Err(error) => Err(error),
        }
    }
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    Err(io::ErrorKind::Unsupported.into())
}

/// Makes the range a hole, and keeps the file's length.
///
/// # Errors
/// The range is empty, or this is not Linux.
pub fn punch_hole(file: &File, range: &Range<u64>) -> io::Result<()> {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        let mode = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
        let length = (range.end - range.start).cast_signed();
        // SAFETY: the call takes no pointer.
        let result = unsafe { libc::fallocate(file.as_raw_fd(), mode, range.start.cast_signed(), length) };
        if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
    }
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    Err(io::ErrorKind::Unsupported.into())
}
