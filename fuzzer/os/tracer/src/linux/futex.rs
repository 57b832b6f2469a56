//! Futexes, which the tracer answers without the kernel.

use super::maps::Mapping;
use super::robust;
use super::sys::{Registers, Tid};
use super::thread::{Awaited, Id, Thread};
use super::timeouts::Timeout;
use super::tracer::Tracer;
use libc::{EAGAIN, EFAULT, EINVAL, ENOSYS, c_int};

/// Whether two addresses can be the same place of a page that processes share.
pub(super) fn is_alike(one: u64, other: u64) -> bool {
    one % 4_096 == other % 4_096
}

impl Tracer {
    pub(super) fn futex(&mut self, id: Id) {
        let Thread {
            call: call @ Registers { rdi: address, rsi, rdx, r10, r8, r9, .. }, tid, process, ..
        } = *self.thread(id);
        let operation = rsi as c_int & 0x7f;
        let is_shared = rsi as c_int & libc::FUTEX_PRIVATE_FLAG == 0;
        let has_bits = matches!(operation, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET);
        let bits = if has_bits { r9 as u32 } else { u32::MAX };
        let result = match operation {
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
                match (tid.read(address).map(u32::from_le_bytes), Timeout::of(tid, &call, &self.clock)) {
                    (Err(_), _) => -EFAULT,
                    (_, None) if r10 != 0 && tid.read::<16>(r10).is_err() => -EFAULT,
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
            libc::FUTEX_CMP_REQUEUE if tid.read::<4>(address).is_err() => -EFAULT,
            libc::FUTEX_CMP_REQUEUE if is_shared && tid.read::<4>(r8).is_err() => -EFAULT,
            libc::FUTEX_CMP_REQUEUE if tid.read(address).ok() != Some((r9 as u32).to_le_bytes()) => -EAGAIN,
            // Waiters must tolerate spurious wakeups, so a requeue can wake them instead of moving them.
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET | libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let is_requeue = matches!(operation, libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE);
                let most = if is_requeue { u32::MAX } else { (rdx as u32).max(1) };
                let woken = if !is_shared {
                    self.wake_futex(process, address, bits, most)
                } else if let Some(waiters) = self.waiters_of_shared(tid, process, address, bits) {
                    self.wake_in_other_programs(address);
                    // Linux takes a stopped thread off the queue, and it waits anew when it continues.
                    let is_stopped = |(_, id): &(u64, Id)| self.tasks.threads[id].is_stopped;
                    let (stopped, others) = waiters.into_iter().partition(is_stopped);
                    self.wake_oldest(stopped, u32::MAX);
                    self.wake_oldest(others, most)
                } else {
                    self.wake_in_others(Some(process), address);
                    self.wake_in_other_programs(address);
                    self.wake_futex(process, address, bits, most)
                };
                let left = most.saturating_sub(woken.cast_unsigned());
                match woken + self.wake_vectors(Some(process), address, is_shared, left) {
                    // Linux looks up the page only for a shared futex.
                    0 if is_shared && tid.read::<4>(address).is_err() => -EFAULT,
                    woken => woken,
                }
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

    /// The waiters at this place of shared memory in all processes, each after its ticket. `None` if no other
    /// process can have one, or if the memory is private.
    fn waiters_of_shared(&self, tid: Tid, process: Id, at: u64, wanted: u32) -> Option<Vec<(u64, Id)>> {
        let alike = self.tasks.threads.iter().filter_map(|(id, thread)| {
            let wait = thread.wait()?;
            let Awaited::Futex { address, bits } = wait.awaited else { return None };
            (is_alike(address, at) && bits & wanted != 0).then_some((thread, address, (wait.ticket, *id)))
        });
        // Reading the mappings is slow.
        if alike.clone().all(|(it, ..)| it.process == process) {
            return None;
        }
        let place = Mapping::shared_place(tid, at)?;
        let same = alike.filter(|(it, address, _)| Mapping::shared_place(it.tid, *address) == Some(place));
        Some(same.map(|(.., waiter)| waiter).collect())
    }

    /// Wakes up to `most` waiters of one process, and returns their number.
    pub(super) fn wake_futex(&mut self, process: Id, at: u64, wanted: u32, most: u32) -> c_int {
        let own = self.tasks.threads.iter().filter(|(_, thread)| thread.process == process);
        let waits = own.filter_map(|(id, thread)| Some((thread.wait()?, *id))).filter(|(wait, _)| {
            matches!(wait.awaited, Awaited::Futex { address, bits } if address == at && bits & wanted != 0)
        });
        self.wake_oldest(waits.map(|(wait, id)| (wait.ticket, id)).collect(), most)
    }

    fn wake_oldest(&mut self, mut woken: Vec<(u64, Id)>, most: u32) -> c_int {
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
                && matches!(thread.awaited(), Some(Awaited::Futex { address, .. }) if is_alike(address, at))
        });
    }
}
