//! `futex_waitv`, which waits for several futexes at once.

use super::futex::is_alike;
use super::sys::Registers;
use super::thread::{Awaited, Id, Next, Thread};
use super::timeouts::Timeout;
use super::tracer::Tracer;
use libc::{EAGAIN, EFAULT, EINVAL, c_int};

/// `FUTEX_WAITV_MAX`
const COUNT_MAX: u64 = 128;
/// The size of a `struct futex_waitv`: a value, an address, and flags with a reserved half.
const ENTRY: u64 = 24;
/// `FUTEX2_SIZE_U32`, the only size that Linux has.
const WORD: u64 = 2;

impl Tracer {
    pub(super) fn wait_for_futexes(&mut self, id: Id) {
        let Thread { tid, call, .. } = *self.thread(id);
        let timeout = Timeout::of(tid, &call, &self.clock);
        match self.awaited_futexes(id, timeout) {
            Ok(addresses) => {
                self.server().has_futex_vectors = true;
                self.thread(id).futexes = addresses;
                self.block(id, Awaited::Futexes, timeout);
            }
            Err(error) => self.answer(id, (-error).into()),
        }
    }

    fn awaited_futexes(&mut self, id: Id, timeout: Option<Timeout>) -> Result<Vec<u64>, c_int> {
        let Thread { tid, call: Registers { rdi: list, rsi, rdx, r10, r8, .. }, .. } = *self.thread(id);
        let count = u64::from(rsi as u32);
        let has_clock = matches!(r8 as c_int, libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC);
        if rdx as u32 != 0 || list == 0 || !(1..=COUNT_MAX).contains(&count) || r10 != 0 && !has_clock {
            return Err(EINVAL);
        }
        if r10 != 0 && timeout.is_none() {
            return Err(if tid.read::<16>(r10).is_ok() { EINVAL } else { EFAULT });
        }
        let check = |index: u64| {
            let word = |at| tid.read(list.wrapping_add(index * ENTRY + at)).map(u64::from_le_bytes);
            let (Ok(value), Ok(address), Ok(flags)) = (word(0), word(8), word(16)) else {
                return Err(EFAULT);
            };
            if flags & !(libc::FUTEX_PRIVATE_FLAG as u64) != WORD || !address.is_multiple_of(4) {
                return Err(EINVAL);
            }
            let found = u32::from_le_bytes(tid.read(address).or(Err(EFAULT))?);
            if u64::from(found) == value { Ok(address) } else { Err(EAGAIN) }
        };
        (0..count).map(check).collect()
    }

    /// Wakes up to `most` of these waiters in the waker's process, and returns their number. If the futex is
    /// shared, those of other processes wake too, since they may map its page at any address.
    pub(super) fn wake_vectors(&mut self, waker: Option<Id>, at: u64, is_shared: bool, most: u32) -> c_int {
        if !self.server.as_ref().is_some_and(|server| server.has_futex_vectors) {
            return 0;
        }
        let waiters = self.tasks.threads.iter().filter(|(_, it)| it.awaited() == Some(Awaited::Futexes));
        let found = waiters.filter_map(|(id, thread)| {
            let is_own = Some(thread.process) == waker;
            let fits =
                |address: &u64| if is_own { *address == at } else { is_shared && is_alike(*address, at) };
            Some((*id, thread.futexes.iter().position(fits)?, is_own))
        });
        let mut woken: c_int = 0;
        for (id, index, is_own) in found.collect::<Vec<_>>() {
            if !is_own || woken.cast_unsigned() < most {
                woken += c_int::from(is_own);
                self.ready(id, Next::Return((index as u64).cast_signed()));
            }
        }
        woken
    }
}
