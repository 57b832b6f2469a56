//! Notices a thread that spins in code without instrumentation, as on a lock that a preempted thread holds.
//!
//! A timer of CPU time samples the running thread. It spins if it is at a `pause`, the instruction of
//! `spin_loop`, again and again with the same registers. Each round of such a loop is like the last, so the
//! execution does not depend on the round in which the switch comes.

use crate::context::outside;
use crate::kernel::{self, points};
use libc::{c_int, c_void};
use std::cell::Cell;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ptr::{null_mut, with_exposed_provenance};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

const PERIOD: libc::timeval = libc::timeval { tv_sec: 0, tv_usec: 10_000 };

/// A thread spins if this many of its last samples equal the next one.
const REPEATS: usize = 2;

thread_local! {
    /// Hashes of the thread's last samples in this turn, or zeros.
    static SAMPLES: Cell<[u64; 8]> = const { Cell::new([0; 8]) };
}

/// Starts the timer, unless this process has it. A child of `fork` does not inherit it.
pub fn watch() {
    static WATCHED: AtomicU32 = AtomicU32::new(0);
    // SAFETY: zeros are a valid action, and the handler has the type that `SA_SIGINFO` asks for.
    outside(|| unsafe {
        let process = std::process::id();
        if crate::IS_ACTIVE && WATCHED.swap(process, Relaxed) != process {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = (on_tick as *const ()).addr();
            // Other threads run inside the handler, and may be fibers of the same real thread.
            action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER | libc::SA_RESTART;
            libc::sigaction(libc::SIGVTALRM, &raw const action, null_mut());
            let timer = libc::itimerval { it_interval: PERIOD, it_value: PERIOD };
            libc::syscall(libc::SYS_setitimer, libc::ITIMER_VIRTUAL, &raw const timer, null_mut::<c_void>());
        }
    });
}

/// Forgets the samples, since another execution has the same registers at the same place.
pub(super) fn begin_turn() {
    SAMPLES.take();
}

/// Whether the program's instruction at this address, or the one before, is a `pause`.
fn is_at_pause(address: usize) -> bool {
    const PAUSE: [u8; 2] = [0xF3, 0x90];
    // SAFETY: the thread runs this code, so it can be read. Other sections lie before and after it.
    points::is_static(address)
        && unsafe { with_exposed_provenance::<[[u8; 2]; 2]>(address - 2).read() }.contains(&PAUSE)
}

/// At a `pause` the thread is in no function of libc, so the kernel may be called as from ordinary code.
extern "C" fn on_tick(_: c_int, _: *mut libc::siginfo_t, context: *mut c_void) {
    if !kernel::is_present() || points::is_unpreempted() {
        return;
    }
    // SAFETY: Linux passes the registers of the interrupted code.
    let registers = unsafe { &(*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs };
    if !is_at_pause(registers[libc::REG_RIP as usize].cast_unsigned() as usize) {
        return;
    }
    let mut hasher = DefaultHasher::new();
    (&registers[..=libc::REG_RIP as usize], points::passed()).hash(&mut hasher);
    let sample = hasher.finish();
    let mut samples = SAMPLES.get();
    let spins = samples.iter().filter(|earlier| **earlier == sample).count() >= REPEATS;
    samples.rotate_left(1);
    samples[0] = sample;
    SAMPLES.set(samples);
    if spins {
        begin_turn();
        // SAFETY: the variable belongs to this thread.
        let errno = unsafe { libc::__errno_location().read() };
        kernel::current(|kernel| kernel.spins());
        // SAFETY: as above.
        unsafe { libc::__errno_location().write(errno) };
    }
}
