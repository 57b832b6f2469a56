//! Threads and processes, and the calls with which a thread waits.
//!
//! A node without a kernel gets no thread. `pthread_create` refuses it, because it knows whose code runs. A
//! limit set in Linux would also refuse the threads that executions need themselves.

use super::{answer, ask, note, refuse, set_error};
use crate::context::{ThreadContext, outside};
use crate::kernel::threads::{Switches, Thread, Turn};
use crate::kernel::{self, Kernel};
use crate::record::{Kind, caller};
use crate::snapshots::fibers::{self, Start};
use libc::{c_char, c_int, c_long, c_uint, c_void, clockid_t, pid_t, pthread_attr_t, pthread_t, timespec};
use misrule_abi::{Call, OnThread};
use std::cell::Cell;
use std::io::Write;
use std::ptr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

thread_local! {
    /// The start routine of the last thread that this thread has created outside of any node.
    static LAST_START: Cell<usize> = const { Cell::new(0) };
}

replace! {
    fn pthread_create(
        id: *mut pthread_t, attributes: *const pthread_attr_t, start: Start, argument: *mut c_void
    ) -> c_int,
    |here, next| {
        if !here.is_inside() {
            crate::snapshots::refuse_thread();
            LAST_START.set(start as usize);
            // SAFETY: this is the caller's argument.
            unsafe { kernel::ids::observe(argument) };
            return next();
        }
        match kernel::current(Arc::clone) {
            Some(kernel) if is_rust_thread(start) => {
                // SAFETY: the standard library is about to start this thread.
                unsafe { kernel::ids::assign(argument, here.entropy()) };
                // SAFETY: these are the caller's arguments.
                unsafe { spawn(&kernel, id, attributes, start, argument) }
            }
            _ => refused("pthread_create", "thread::spawn", "threads of C code"),
        }
    };
    fn pthread_join(id: pthread_t, result: *mut *mut c_void) -> c_int, |_here, next| {
        let join = || answer::<c_int>("pthread_join", || ask(Call::Thread(OnThread::Join(id as usize))));
        if kernel::is_present() && join() == Ok(-1) && super::error() == libc::EDEADLK {
            return libc::EDEADLK;
        }
        fibers::number(id as usize).map(|fiber| fibers::release(fiber, true)).map_or_else(next, |()| 0)
    };
    fn pthread_detach(id: pthread_t) -> c_int, |_here, next| {
        fibers::number(id as usize).map(|fiber| fibers::release(fiber, false)).map_or_else(next, |()| 0)
    };
    fn pthread_mutex_lock(mutex: *mut c_void) -> c_int, |_here, next| counted(next(), 1);
    fn pthread_mutex_trylock(mutex: *mut c_void) -> c_int, |_here, next| counted(next(), 1);
    fn pthread_mutex_unlock(mutex: *mut c_void) -> c_int, |_here, next| counted(next(), -1);
    fn sched_yield() -> c_int, |_here, next| {
        if !kernel::is_present() {
            return next();
        }
        answer("sched_yield", || ask(Call::Thread(OnThread::Yield))).unwrap_or(0)
    };
    fn posix_spawn(
        process: *mut pid_t, path: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *mut c_char, environment: *const *mut c_char
    ) -> c_int, |here, next| {
        if here.is_inside() { refused("posix_spawn", "Command::spawn", "processes") } else { next() }
    };
    fn posix_spawnp(
        process: *mut pid_t, path: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *mut c_char, environment: *const *mut c_char
    ) -> c_int, |here, next| {
        if here.is_inside() { refused("posix_spawnp", "Command::spawn", "processes") } else { next() }
    };
    fn abort() -> c_int, |_here, next| {
        kernel::current(|kernel| kernel.before_exit(true));
        next()
    };
    fn exit(code: c_int) -> !, |_here, next| {
        // Rust lets only one thread exit, and would block the process's own exit behind this one.
        kernel::current(|kernel| kernel.before_exit(false));
        if kernel::is_present() {
            let place = caller("exit");
            let text = format!("misrule: a node calls `exit({code})` in {place}, which ends all nodes");
            let _ = outside(|| writeln!(std::io::stderr(), "{text}"));
        }
        outside(next)
    };
    fn fork() -> pid_t, |here, next| {
        if !here.is_inside() {
            return next();
        }
        set_error(refused("fork", "fork", "processes"));
        -1
    };
    fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Sleep, "nanosleep", "thread::sleep");
        // SAFETY: the caller passes a time.
        pause(here, duration(unsafe { time.read() }))
    };
    fn usleep(microseconds: c_uint) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Sleep, "usleep", "usleep");
        pause(here, Duration::from_micros(microseconds.into()))
    };
    fn sleep(seconds: c_uint) -> c_uint, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Sleep, "sleep", "sleep");
        pause(here, Duration::from_secs(seconds.into()));
        0
    };
    fn clock_nanosleep(
        clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec
    ) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        let is_length = flags & libc::TIMER_ABSTIME == 0;
        note(Kind::Sleep, "clock_nanosleep", if is_length { "thread::sleep" } else { "thread::sleep_until" });
        let now = if is_length { Duration::ZERO } else { here.clock(clock == libc::CLOCK_REALTIME) };
        // SAFETY: the caller passes a time.
        if pause(here, duration(unsafe { time.read() }).saturating_sub(now)) == 0 { 0 } else { libc::EINVAL }
    };
}

/// Counts a mutex as taken or released, if the call with this result succeeded.
fn counted(result: c_int, change: i32) -> c_int {
    if result == 0 {
        kernel::C_MUTEXES.set(kernel::C_MUTEXES.get().saturating_add_signed(change));
    }
    result
}

fn refused(function: &'static str, call: &'static str, what: &str) -> c_int {
    note(Kind::Thread, function, call);
    refuse(function, what);
    libc::EPERM
}

/// Whether Rust's standard library starts this thread. Threads of C code block inside libc, where we could
/// not switch to another thread.
fn is_rust_thread(start: Start) -> bool {
    static RUST: OnceLock<usize> = OnceLock::new();
    let find = || {
        crate::on_scratch_thread(|| ());
        LAST_START.get()
    };
    outside(|| *RUST.get_or_init(find)) == start as usize
}

/// Starts a thread that runs when the kernel resumes it.
///
/// # Safety
/// As for `pthread_create`.
unsafe fn spawn(
    kernel: &Arc<dyn Kernel>,
    id: *mut pthread_t,
    attributes: *const pthread_attr_t,
    start: Start,
    argument: *mut c_void,
) -> c_int {
    type Held = (Arc<Turn>, Arc<dyn Kernel>, Start, *mut c_void);
    extern "C" fn begin(held: *mut c_void) -> *mut c_void {
        // SAFETY: `spawn` has given this box away.
        let (turn, kernel, start, argument) = *unsafe { Box::from_raw(held.cast::<Held>()) };
        let mut result = ptr::null_mut();
        turn.thread_main(kernel, &mut || result = start(argument));
        result
    }
    let is_fiber = crate::snapshots::is_inside();
    let turn = Arc::new(Turn::new(is_fiber.then_some(Switches { run: fibers::run, pause: fibers::pause })));
    let held: *mut Held = Box::into_raw(Box::new((Arc::clone(&turn), Arc::clone(kernel), start, argument)));
    // SAFETY: the new thread owns the box. If there is none, it is still ours; otherwise libc has written the
    // id.
    unsafe {
        let error = outside(|| {
            if !is_fiber {
                return pthread_create(id, attributes, begin, held.cast());
            }
            id.write(fibers::spawn(attributes, begin, held.cast()) as pthread_t);
            0
        });
        if error != 0 {
            drop(Box::from_raw(held));
            let cause = std::io::Error::from_raw_os_error(error);
            kernel::current(|kernel| {
                kernel.report_shortage(format!("cannot start a thread for a node: {cause}"));
            });
            return error;
        }
        let thread = Thread { id: id.read() as usize, turn };
        kernel.add_thread(thread);
    }
    0
}

/// Lets the kernel block this thread for at most `timeout`. Returns `None` if no kernel handles the call; the
/// timeout then elapses at once.
pub(super) fn wait(
    here: &ThreadContext,
    function: &str,
    timeout: Option<Duration>,
    call: Call<'_>,
) -> Option<c_int> {
    let before = here.elapsed();
    let result = kernel::is_present().then(|| answer::<c_int>(function, || ask(call)).ok()).flatten();
    let has_timed_out = result.is_none() || result == Some(-1) && super::error() == libc::ETIMEDOUT;
    if let Some(timeout) = timeout.filter(|_| has_timed_out) {
        here.wait(before.saturating_add(timeout).saturating_sub(here.elapsed()));
    }
    result
}

fn pause(here: &ThreadContext, time: Duration) -> c_int {
    match wait(here, "nanosleep", Some(time), Call::Thread(OnThread::Sleep(time))) {
        Some(-1) if super::error() != libc::ETIMEDOUT => -1,
        _ => 0,
    }
}

/// Answers a futex call of a node; `None` leaves it to Linux. A wait with a timeout never gets there: Linux
/// knows only the real time, and would wait for hours or not at all.
///
/// # Safety
/// These must be arguments of a futex call.
pub(super) unsafe fn futex(
    here: &ThreadContext,
    word: *mut u32,
    operation: c_int,
    value: u32,
    time: *const timespec,
) -> Option<c_long> {
    let command = operation & libc::FUTEX_CMD_MASK;
    if matches!(command, libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET) && kernel::is_present() {
        let wake = OnThread::Wake { word: word.addr(), count: value as usize };
        let woken = answer::<c_long>("futex", || ask(Call::Thread(wake))).ok()?;
        // A thread outside the node may wait for the same word.
        let wake = libc::FUTEX_WAKE | operation & libc::FUTEX_PRIVATE_FLAG;
        // SAFETY: a wake reads nothing but its arguments.
        return Some(woken + outside(|| unsafe { libc::syscall(libc::SYS_futex, word, wake, value) }).max(0));
    }
    if !matches!(command, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) {
        return None;
    }
    // SAFETY: a call that waits has a time here, or null.
    let timeout = unsafe { time.as_ref() }.map(|time| {
        note(Kind::Sleep, "syscall", "a wait with a timeout");
        let is_length = command == libc::FUTEX_WAIT;
        let now =
            if is_length { Duration::ZERO } else { here.clock(operation & libc::FUTEX_CLOCK_REALTIME != 0) };
        duration(*time).saturating_sub(now)
    });
    // SAFETY: the caller waits for this word.
    if kernel::is_present() && unsafe { has_changed(word, value, timeout.is_none()) } {
        set_error(libc::EAGAIN);
        return Some(-1);
    }
    let call = Call::Thread(OnThread::Wait { word: word.addr(), timeout });
    wait(here, "futex", timeout, call).map(c_long::from).or_else(|| {
        timeout?;
        set_error(libc::ETIMEDOUT);
        Some(-1)
    })
}

/// Whether a futex word no longer has its value. A lock in a `static`, such as that of standard output, may
/// be held by a thread outside the node, whose wake the simulated kernel would not see. So with `may_wait`,
/// this waits briefly in real time for such a word.
///
/// # Safety
/// The word must be valid.
unsafe fn has_changed(word: *mut u32, value: u32, may_wait: bool) -> bool {
    const MOMENT: timespec = timespec { tv_sec: 0, tv_nsec: 100_000_000 };
    let mut found = std::mem::MaybeUninit::uninit();
    // SAFETY: `dladdr` only compares the address, and the futex call only reads the word and the time.
    unsafe {
        if may_wait && libc::dladdr(word.cast(), found.as_mut_ptr()) != 0 {
            let wait = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
            let waited =
                outside(|| libc::syscall(libc::SYS_futex, word, wait, value, ptr::from_ref(&MOMENT)));
            if waited == 0 {
                return true;
            }
        }
        AtomicU32::from_ptr(word).load(Ordering::Relaxed) != value
    }
}

fn duration(time: timespec) -> Duration {
    Duration::new(time.tv_sec.try_into().unwrap_or(0), time.tv_nsec.try_into().unwrap_or(0))
}
