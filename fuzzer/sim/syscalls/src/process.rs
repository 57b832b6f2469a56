//! Calls by which a process changes its own user, memory or view of the machine.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::locked_memory::Locked;
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, EPERM, c_int};
use misrule_tracer::Outcome;
use misrule_world::PAGE;
use std::ops::Range;
use syscalls::Sysno as S;

/// The default of `RLIMIT_MEMLOCK`. A longer range counts as locked, but takes no real memory.
const POPULATED_MAX: u64 = 8 << 20;
/// The argument by which `personality` only asks.
const QUERY: u32 = u32::MAX;

fn pages_at(address: Address, length: u64) -> Result<Range<u64>> {
    let page = u64::from(PAGE);
    let end = address.checked_add(length).and_then(|end| end.checked_next_multiple_of(page));
    Ok(address - address % page..end.ok_or(Error::Code(EINVAL))?)
}

impl SimulatedSyscalls {
    /// A node has one user. The calls that change it succeed, so that a server starts although its
    /// configuration names another. But servers check that they cannot become root again.
    pub(crate) fn change_user(&mut self, call: &mut Call<'_>) -> Result {
        let ids = match call.name {
            S::setuid | S::setgid => 1,
            S::setreuid | S::setregid => 2,
            _ => 3,
        };
        let wants_root = call.arguments[..ids].iter().any(|id| *id as u32 == 0);
        if wants_root { fail(EPERM) } else { DONE }
    }

    /// `mlock`, `mlock2` and `munlock`. Real locks would count against the real machine's limit.
    pub(crate) fn lock_memory(&mut self, call: &mut Call<'_>, address: Address, length: u64) -> Result {
        if length == 0 {
            return DONE;
        }
        let pages = pages_at(address, length)?;
        let size = pages.end - pages.start;
        // It has no effect, but fails with `ENOMEM` if a page is not mapped.
        call.real(S::msync, &[pages.start, size, libc::MS_ASYNC as u64])?;
        let locks = call.name != S::munlock;
        let is_lazy = call.name == S::mlock2 && call.arguments[2] as u32 & libc::MLOCK_ONFAULT != 0;
        if locks && !is_lazy && size <= POPULATED_MAX {
            call.try_real(S::madvise, &[pages.start, size, libc::MADV_POPULATE_READ as u64])?;
        }
        let locked = &mut self.process(call.process).locked;
        locked.unlock(&pages);
        locked.ranges.extend(locks.then_some(pages));
        DONE
    }

    pub(crate) fn mlockall(&mut self, call: &mut Call<'_>, flags: c_int) -> Result {
        self.process(call.process).locked.is_all |= flags & libc::MCL_CURRENT != 0;
        DONE
    }

    pub(crate) fn munlockall(&mut self, call: &mut Call<'_>) -> Result {
        self.process(call.process).locked = Locked::default();
        DONE
    }

    /// It is only stored. Addresses follow from the seed whatever the flags say.
    pub(crate) fn personality(&mut self, call: &mut Call<'_>, persona: u32) -> Result {
        let stored = &mut self.process(call.process).inherited.persona;
        let old = if persona == QUERY { *stored } else { std::mem::replace(stored, persona) };
        Ok(count(old as usize))
    }

    /// Namespaces are refused, as in a container. A process with one thread has nothing else to unshare.
    pub(crate) fn unshare(&mut self, call: &mut Call<'_>, flags: c_int) -> Result {
        let is_alone = self.namespace().member(call.process).is_some_and(|it| it.threads.len() == 1);
        if flags == 0 || is_alone && flags & !(libc::CLONE_FILES | libc::CLONE_FS | libc::CLONE_SYSVSEM) == 0
        {
            return Ok(Outcome::Pass);
        }
        self.fail_as_unavailable(call.name.to_string(), EPERM)
    }
}
