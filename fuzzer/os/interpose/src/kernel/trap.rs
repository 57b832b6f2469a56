//! Catches system calls that bypass libc, such as those of `rustix`, and makes them through libc's `syscall`.
//!
//! With syscall user dispatch (Linux 5.11), such a call raises `SIGSYS` while the thread's selector byte is
//! set. Without that feature of Linux, nothing is caught.

use crate::context::outside;
use libc::{c_int, c_void};
use std::cell::Cell;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

const SET_SYSCALL_USER_DISPATCH: c_int = 59;
const DISPATCH_ON: usize = 1;

thread_local! {
    /// Linux reads it at each system call outside libc: 1 raises the signal.
    static SELECTOR: Cell<u8> = const { Cell::new(0) };
    static IS_PREPARED: Cell<bool> = const { Cell::new(false) };
}

/// Replaces `SELECTOR` in the snapshot process, whose fibers are a single thread to Linux.
static SHARED: AtomicU8 = AtomicU8::new(0);

pub(crate) fn set(are_trapped: bool) {
    static LIBC: OnceLock<Option<Range<usize>>> = OnceLock::new();
    let is_shared = crate::snapshots::is_inside();
    if !IS_PREPARED.replace(true)
        && let Some(code) = outside(|| LIBC.get_or_init(install))
    {
        let selector = if is_shared { SHARED.as_ptr() } else { SELECTOR.with(Cell::as_ptr) };
        // SAFETY: the selector is a static or has no destructor, so it lives as long as the thread.
        unsafe { libc::prctl(SET_SYSCALL_USER_DISPATCH, DISPATCH_ON, code.start, code.len(), selector) };
    }
    if is_shared {
        SHARED.store(are_trapped.into(), Relaxed);
    }
    SELECTOR.set(are_trapped.into());
}

/// Installs the handler, and returns the addresses of libc's code.
fn install() -> Option<Range<usize>> {
    let inside = (libc::gnu_get_libc_version as *const ()).addr();
    let maps = std::fs::read_to_string("/proc/self/maps").ok()?;
    let code = maps.lines().filter(|line| line.contains("libc")).find_map(|line| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        let range = usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?;
        range.contains(&inside).then_some(range)
    })?;
    // SAFETY: zeros are a valid action, and the handler has the type that `SA_SIGINFO` asks for.
    let installed = unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = (on_call as *const ()).addr();
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        libc::sigaction(libc::SIGSYS, &raw const action, std::ptr::null_mut())
    };
    (installed == 0).then_some(code)
}

/// The signal arrives only at a system call of this thread, so the handler need not be async-signal-safe.
extern "C" fn on_call(_: c_int, _: *mut libc::siginfo_t, context: *mut c_void) {
    use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RSI};
    // SAFETY: Linux passes the registers of the call, which are its number and its arguments.
    unsafe {
        let registers = &mut (*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs;
        let all = [REG_RAX, REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9];
        let all = all.map(|register| registers[register.unsigned_abs() as usize]);
        let errno = libc::__errno_location();
        let before = errno.read();
        let result = libc::syscall(all[0], all[1], all[2], all[3], all[4], all[5], all[6]);
        registers[REG_RAX as usize] = if result == -1 { (-errno.read()).into() } else { result };
        errno.write(before);
    }
}
