//! Futexes, which the tracer answers without the kernel.

use super::robust;
use super::sys::Registers;
use super::thread::{Awaited, Id};
use super::timeouts::Timeout;
use super::tracer::Tracer;
use libc::{EAGAIN, EFAULT, EINVAL, ENOSYS, c_int};

impl Tracer {
    pub(super) fn futex(&mut self, id: Id) {
        let thread = self.thread(id);
        let call @ Registers { rdi: address, rsi, rdx, r10, r9, .. } = thread.call;
        let tid = thread.tid;
        let process = thread.process;
        let operation = rsi as c_int & 0x7f;
        let has_bits = matches!(operation, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET);
        let bits = if has_bits { r9 as u32 } else { u32::MAX };
        let result = match operation {
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
                match (tid.read(address).map(u32::from_le_bytes), Timeout::of(tid, &call, &self.clock)) {
                    (Err(_), _) => -EFAULT,
                    (_, None) if r10 != 0 => -EINVAL,
                    (Ok(value), _) if value != rdx as u32 => -EAGAIN,
                    (Ok(value), timeout) => {
                        let owner = self.server.as_ref().and_then(|_| robust::owner(tid, address, value));
                        if owner.is_some_and(|owner| self.release_if_abandoned(tid, address, owner)) {
                            return self.answer(id, (-EAGAIN).into());
                        }
                        self.block(id, Awaited::Futex { address, bits }, timeout);
                        if owner.is_some() && timeout.is_none_or(|it| it.deadline > self.clock.now()) {
                            self.retry_later(id);
                        }
                        return;
                    }
                }
            }
            // Waiters must tolerate spurious wakeups, so a requeue can wake them instead of moving them.
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET | libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let is_requeue = matches!(operation, libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE);
                let most = if is_requeue { u32::MAX } else { (rdx as u32).max(1) };
                if rsi as c_int & libc::FUTEX_PRIVATE_FLAG == 0 {
                    self.wake_in_others(Some(process), address);
                    self.wake_in_other_programs(address);
                }
                self.wake_futex(process, address, bits, most)
            }
            _ => {
                if let Some(server) = &mut self.server {
                    server.incidents.unavailable.insert(format!("futex(_, {operation})"));
                }
                -ENOSYS
            }
        };
        self.answer(id, result.into());
    }

    /// Wakes up to `most` waiters, oldest first, and returns their number.
    pub(super) fn wake_futex(&mut self, process: Id, at: u64, wanted: u32, most: u32) -> c_int {
        let own = self.tasks.threads.iter().filter(|(_, thread)| thread.process == process);
        let waits = own.filter_map(|(id, thread)| Some((thread.wait()?, *id))).filter(|(wait, _)| {
            matches!(wait.awaited, Awaited::Futex { address, bits } if address == at && bits & wanted != 0)
        });
        let mut woken: Vec<_> = waits.map(|(wait, id)| (wait.ticket, id)).collect();
        woken.sort_unstable();
        woken.truncate(most as usize);
        for (_, id) in &woken {
            self.wake(*id);
        }
        c_int::try_from(woken.len()).unwrap_or(c_int::MAX)
    }

    /// Wakes the waiters of other processes at the same offset in a page, since those may map the page at any
    /// address.
    pub(super) fn wake_in_others(&mut self, waker: Option<Id>, at: u64) {
        self.wake_where(|thread| {
            Some(thread.process) != waker
                && matches!(thread.awaited(), Some(Awaited::Futex { address, .. })
                    if address % 4_096 == at % 4_096)
        });
    }
}
