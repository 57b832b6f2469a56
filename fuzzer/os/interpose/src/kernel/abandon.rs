//! Runs code that may never return, on a stack that can be left behind.
//!
//! A crashed node's destructors must run, or each crash would leak its memory and its threads. But one may
//! wait for a thread that has given up, and nothing can unwind through the call in which it waits.

use crate::outside;
use crate::thread::STACK;
use libc::ucontext_t;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;

/// The bytes at the bottom of the stack whose use ends the process.
const GUARD: usize = 64 << 10;

thread_local! {
    static RUN: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
    /// Where [`abandon`] continues; null outside of [`abandonable`].
    static EXIT: Cell<*mut ucontext_t> = const { Cell::new(null_mut()) };
}

extern "C" fn begin() {
    let _ = RUN.take().map(|run| catch_unwind(AssertUnwindSafe(run)));
}

/// Calls `run`, and ignores its panic. Returns whether it has called [`abandon`].
pub fn abandonable(run: Box<dyn FnOnce()>) -> bool {
    RUN.set(Some(run));
    let access = libc::PROT_READ | libc::PROT_WRITE;
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE | libc::MAP_STACK;
    // SAFETY: zeros are a valid context, and neither moves while it is in use. The stack is new, and is freed
    // only after `begin` has returned. Otherwise it stays, like that of a thread which waits forever, and
    // `run` borrows nothing.
    unsafe {
        let stack = outside(|| libc::mmap(null_mut(), STACK, access, flags, -1, 0));
        if stack == libc::MAP_FAILED {
            begin();
            return false;
        }
        libc::mprotect(stack, GUARD, libc::PROT_NONE);
        let mut own: ucontext_t = std::mem::zeroed();
        let mut exit: ucontext_t = std::mem::zeroed();
        libc::getcontext(&raw mut own);
        own.uc_stack = libc::stack_t { ss_sp: stack, ss_flags: 0, ss_size: STACK };
        own.uc_link = &raw mut exit;
        libc::makecontext(&raw mut own, begin, 0);
        let outer = EXIT.replace(&raw mut exit);
        libc::swapcontext(&raw mut exit, &raw const own);
        let is_abandoned = EXIT.replace(outer).is_null();
        if !is_abandoned {
            libc::munmap(stack, STACK);
        }
        is_abandoned
    }
}

/// Makes this thread's [`abandonable`] return, and leaks what its code holds. Outside of one it does nothing.
pub fn abandon() {
    let exit = EXIT.replace(null_mut());
    if !exit.is_null() {
        // SAFETY: `abandonable` has saved this context, and still waits in it.
        unsafe { libc::setcontext(exit) };
    }
}
