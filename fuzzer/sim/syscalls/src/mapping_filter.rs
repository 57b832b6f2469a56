//! Makes a process stop at the calls that change its mappings. The tracer lets those through, because they
//! are frequent, and matter only in a process that has a shared mapping of one of the node's files.

use crate::call::{Call, Error, Result};
use misrule_tracer::mapping_filter;
use syscalls::Sysno as S;

/// For which of these calls a process stops. Its children do too, whatever program they load.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stops {
    Never,
    /// For those that can make a mapping writable.
    ForProtection,
    /// Also for those that take pages out of its page table.
    ForUnmapping,
}

/// Adds a seccomp filter to all threads of the caller.
pub(crate) fn install(call: &mut Call<'_>, stops: Stops) -> Result<()> {
    let address = call.put(&[])?;
    call.put(&mapping_filter(address, stops == Stops::ForUnmapping))?;
    // Only a filter of the program's own could keep a thread from taking this one, and then Linux names it.
    match call
        .real(S::seccomp, &[libc::SECCOMP_SET_MODE_FILTER.into(), libc::SECCOMP_FILTER_FLAG_TSYNC, address])
    {
        Ok(0) => Ok(()),
        Err(lost @ Error::Lost(_)) => Err(lost),
        _ => Err(Error::Unsupported("shared mappings in a program with a seccomp filter of its own")),
    }
}
