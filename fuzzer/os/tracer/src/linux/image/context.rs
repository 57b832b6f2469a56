//! The state that Linux keeps for each thread. `fork` copies only a part of it, and only for the calling
//! thread.

use super::injector::Injector;
use crate::linux::clock::SCRATCH;
use crate::linux::sys::{Registers, succeeded};
use crate::linux::thread::Id;
use crate::linux::tracer::Tracer;
use std::io;

/// Where the parts of [`Context::settings`] lie for the calls that read and set them.
const SIGNAL_STACK: u64 = SCRATCH;
const NAME: u64 = SIGNAL_STACK + 24;
const ROBUST_LIST: u64 = NAME + 16;

#[derive(Debug)]
pub(super) struct Context {
    registers: Registers,
    vectors: Vec<u8>,
    mask: u64,
    /// Its stack for signals, and its name.
    settings: [u8; 40],
    /// The address and the size of its list of robust mutexes.
    robust_list: [u64; 2],
    clear_child_tid: u64,
}

impl Context {
    pub(super) fn of(tracer: &mut Tracer, id: Id) -> io::Result<Self> {
        succeeded(tracer.inject(id, libc::SYS_sigaltstack, &[0, SIGNAL_STACK])?)?;
        succeeded(tracer.inject(id, libc::SYS_prctl, &[libc::PR_GET_NAME as u64, NAME])?)?;
        succeeded(tracer.inject(id, libc::SYS_get_robust_list, &[0, ROBUST_LIST, ROBUST_LIST + 8])?)?;
        let thread = tracer.thread(id);
        let tid = thread.tid;
        Ok(Self {
            registers: tid.registers()?,
            vectors: tid.vectors()?,
            mask: tid.mask()?,
            settings: tid.read(SCRATCH)?,
            robust_list: [tid.read(ROBUST_LIST)?, tid.read(ROBUST_LIST + 8)?].map(u64::from_le_bytes),
            clear_child_tid: thread.clear_child_tid,
        })
    }

    /// Restores this state in a thread. No call may be injected into the thread afterward.
    pub(super) fn restore_in(&self, thread: &Injector) -> io::Result<()> {
        thread.put(&self.settings)?;
        thread.call(libc::SYS_sigaltstack, &[SIGNAL_STACK])?;
        thread.call(libc::SYS_prctl, &[libc::PR_SET_NAME as u64, NAME])?;
        thread.call(libc::SYS_set_robust_list, &self.robust_list)?;
        thread.call(libc::SYS_set_tid_address, &[self.clear_child_tid])?;
        thread.tid.set_registers(&self.registers)?;
        thread.tid.set_vectors(&self.vectors)?;
        thread.tid.set_mask(self.mask)
    }
}
