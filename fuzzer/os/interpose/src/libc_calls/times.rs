//! The times of files, as libc passes them.

use libc::timespec;
use misrule_abi::{Error, NewTime};

const SECOND: i64 = 1_000_000_000;

/// Splits a time of a [`Status`](misrule_abi::Status).
pub(super) fn seconds_and_rest(time: i64) -> (i64, i64) {
    (time.div_euclid(SECOND), time.rem_euclid(SECOND))
}

/// Reads the argument of `utimensat`.
///
/// # Safety
/// It must be null, or point to two times.
pub(super) unsafe fn new_times(given: *const timespec) -> Result<[NewTime; 2], Error> {
    let read = |time: timespec| match time.tv_nsec {
        libc::UTIME_OMIT => Ok(NewTime::Same),
        libc::UTIME_NOW => Ok(NewTime::Now),
        rest @ 0..SECOND => Ok(NewTime::At(time.tv_sec.saturating_mul(SECOND).saturating_add(rest))),
        _ => Err(Error::Code(libc::EINVAL)),
    };
    // SAFETY: as the caller says.
    match unsafe { given.cast::<[timespec; 2]>().as_ref() } {
        Some([accessed, modified]) => Ok([read(*accessed)?, read(*modified)?]),
        None => Ok([NewTime::Now; 2]),
    }
}
