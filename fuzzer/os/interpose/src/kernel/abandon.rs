//! Runs code that may never return, on a stack that can be left behind.
//!
//! A crashed node's destructors must run, or each crash would leak its memory and its threads. But one may
//! wait for a thread that has given up, and nothing can unwind through the call in which it waits.

use crate::outside;
use crate::thread::STACK;
use libc::{c_void, ucontext_t};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering::AcqRel};

/// The bytes at the bottom of the stack whose use ends the process.
const GUARD: usize = 64 << 10;
/// The bytes below its last frame that a stack keeps when it is left behind.
const MARGIN: usize = 16 << 10;

thread_local! {
    static RUN: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
    /// Where [`abandon`] continues; null outside of [`abandonable`].
    static EXIT: Cell<*mut ucontext_t> = const { Cell::new(null_mut()) };
    /// An address in the frame of the last [`abandon`].
    static LAST_FRAME: Cell<usize> = const { Cell::new(0) };
}

extern "C" fn begin() {
    let _ = RUN.take().map(|run| catch_unwind(AssertUnwindSafe(run)));
}

/// A stack that is not in use, or null. Mapping one for each operation of an engine took a fifth of the time.
fn spare() -> &'static AtomicPtr<c_void> {
    static SPARE: AtomicPtr<c_void> = AtomicPtr::new(null_mut());
    crate::snapshots::spare_stack().unwrap_or(&SPARE)
}

fn take_stack() -> Option<*mut c_void> {
    let known = spare().swap(null_mut(), AcqRel);
    if !known.is_null() {
        return Some(known);
    }
    let access = libc::PROT_READ | libc::PROT_WRITE;
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE | libc::MAP_STACK;
    // SAFETY: a new mapping replaces nothing, and nothing uses its bottom.
    unsafe {
        let stack = outside(|| libc::mmap(null_mut(), STACK, access, flags, -1, 0));
        (stack != libc::MAP_FAILED).then(|| libc::mprotect(stack, GUARD, libc::PROT_NONE))?;
        Some(stack)
    }
}

/// Calls `run`, and ignores its panic. Returns whether it has called [`abandon`].
pub fn abandonable(run: Box<dyn FnOnce()>) -> bool {
    let was_unwinding = std::thread::panicking();
    RUN.set(Some(run));
    let Some(stack) = take_stack() else {
        begin();
        return false;
    };
    // SAFETY: zeros are a valid context, and neither moves while it is in use. The stack is ours, and is
    // given away only after `begin` has returned. Otherwise its frames stay, like those of a thread which
    // waits forever, and `run` borrows nothing.
    unsafe {
        let mut own: ucontext_t = std::mem::zeroed();
        let mut exit: ucontext_t = std::mem::zeroed();
        libc::getcontext(&raw mut own);
        own.uc_stack = libc::stack_t { ss_sp: stack, ss_flags: 0, ss_size: STACK };
        own.uc_link = &raw mut exit;
        libc::makecontext(&raw mut own, begin, 0);
        let outer = EXIT.replace(&raw mut exit);
        libc::swapcontext(&raw mut exit, &raw const own);
        let is_abandoned = EXIT.replace(outer).is_null();
        if is_abandoned {
            trim(stack, LAST_FRAME.get());
            if std::thread::panicking() && !was_unwinding {
                super::unwinding::forget_panics();
            }
        } else {
            let unused = spare().swap(stack, AcqRel);
            if !unused.is_null() {
                libc::munmap(unused, STACK);
            }
        }
        is_abandoned
    }
}

/// Makes this thread's [`abandonable`] return, and leaks what its code holds. Outside of one it does nothing.
pub fn abandon() {
    let exit = EXIT.replace(null_mut());
    if !exit.is_null() {
        LAST_FRAME.set((&raw const exit).addr());
        // SAFETY: `abandonable` has saved this context, and still waits in it.
        unsafe { libc::setcontext(exit) };
    }
}

/// Unmaps a stack from its bottom to a little below a frame. A worker's limit on memory counts addresses.
///
/// # Safety
/// The stack must never grow by more than [`MARGIN`] below that frame again.
unsafe fn trim(bottom: *mut c_void, frame: usize) {
    // SAFETY: it only reads a constant of the system.
    let page = unsafe { libc::sysconf(libc::_SC_PAGESIZE) }.unsigned_abs() as usize;
    let unused = frame.saturating_sub(bottom.addr() + MARGIN) / page * page;
    // SAFETY: as the caller says.
    unsafe { libc::munmap(bottom, unused) };
}

/// Calls `last`, and ends this real thread without unwinding it. Its frames and thread-locals stay mapped,
/// since other code may point into them.
pub(super) fn leave_thread(last: impl FnOnce()) -> ! {
    let mut bottom = null_mut();
    let mut size = 0;
    // SAFETY: the attributes are initialized before they are read. Libc never frees or reuses the stack of a
    // thread that ends without it. The rest of this function needs less stack than the margin.
    unsafe {
        let mut attributes = std::mem::zeroed();
        if libc::pthread_getattr_np(libc::pthread_self(), &raw mut attributes) == 0 {
            libc::pthread_attr_getstack(&raw const attributes, &raw mut bottom, &raw mut size);
            libc::pthread_attr_destroy(&raw mut attributes);
            let mut signals = std::mem::zeroed();
            libc::sigfillset(&raw mut signals);
            libc::pthread_sigmask(libc::SIG_BLOCK, &raw const signals, null_mut());
            trim(bottom, (&raw const size).addr());
        }
        // Without this, a join would return, and libc would take the stack back.
        outside(|| libc::syscall(libc::SYS_set_tid_address, null_mut::<c_void>()));
        last();
        loop {
            outside(|| libc::syscall(libc::SYS_exit, 0));
        }
    }
}
