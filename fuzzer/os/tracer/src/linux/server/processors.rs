//! What a thread sets about its processor: the cores on which it may run, and whether it may read the
//! counter. The order of threads depends on neither.

use crate::linux::sys::{Registers, number};
use crate::linux::thread::{CORES, Id, Thread};
use crate::linux::tracer::Tracer;
use libc::{EFAULT, EINVAL, c_int};

impl Tracer {
    /// The result of the thread's call. `None` if it is about something else.
    pub(super) fn use_processor(&mut self, id: Id) -> Option<Result<i64, c_int>> {
        let Thread { tid, call: call @ Registers { rdi, rsi, rdx, .. }, inherited, .. } = *self.thread(id);
        let put = |at: u64, bytes: &[u8]| tid.write(at, bytes).or(Err(EFAULT));
        // A thread of another program keeps all cores.
        let named = self.tasks.threads.get_mut(&if rdi as Id == 0 { id } else { rdi as Id });
        Some(match (number(&call), rdi as c_int) {
            (libc::SYS_sched_getaffinity, _) => {
                put(rdx, &u64::from(named.map_or(CORES, |it| it.inherited.cores)).to_le_bytes()).and(Ok(8))
            }
            (libc::SYS_sched_setaffinity, _) => match tid.read(rdx).map(|[mask]| mask & CORES) {
                Err(_) => Err(EFAULT),
                Ok(cores) if cores == 0 || rsi as u32 == 0 => Err(EINVAL),
                Ok(cores) => {
                    if let Some(thread) = named {
                        thread.inherited.cores = cores;
                    }
                    Ok(0)
                }
            },
            (libc::SYS_getcpu, _) => [(rdi, inherited.cores.trailing_zeros()), (rsi, 0)]
                .into_iter()
                .filter(|(at, _)| *at != 0)
                .try_for_each(|(at, value)| put(at, &value.to_le_bytes()))
                .and(Ok(0)),
            (libc::SYS_prctl, libc::PR_GET_TSC) => {
                let mode = if inherited.forbids_counter { libc::PR_TSC_SIGSEGV } else { libc::PR_TSC_ENABLE };
                put(rsi, &mode.to_le_bytes()).and(Ok(0))
            }
            (libc::SYS_prctl, libc::PR_SET_TSC) => match rsi as c_int {
                mode @ (libc::PR_TSC_ENABLE | libc::PR_TSC_SIGSEGV) => {
                    self.thread(id).inherited.forbids_counter = mode == libc::PR_TSC_SIGSEGV;
                    Ok(0)
                }
                _ => Err(EINVAL),
            },
            _ => return None,
        })
    }
}
