//! The functions that take the place of libc's in every program that links this crate.
//!
//! Each asks first whether code of a node runs. If not, it does what libc does. C functions with `...` are defined with
//! the arguments that they may have: on the processors that Linux and Rust share, the caller passes those in the same way.

use crate::here::{HERE, Here};
use crate::record::{Kind, note};
use libc::{
    c_char, c_int, c_long, c_uint, c_ulong, c_void, clockid_t, mode_t, pid_t, pthread_attr_t, pthread_t,
    size_t, ssize_t, time_t, timespec, timeval,
};
use std::ffi::CStr;
use std::ptr;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::time::Duration;

/// What nodes see as the number of their process.
const PROCESS: pid_t = 1_000;

/// Takes `ahash` over before `main`. Later is too late if another test in the process has made a map.
#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = {
    extern "C" fn install() {
        crate::generators::install();
    }
    install
};

/// Libc's own function, found at the first call.
struct Next {
    name: &'static CStr,
    found: AtomicPtr<c_void>,
}

impl Next {
    const fn new(name: &'static CStr) -> Self {
        Self { name, found: AtomicPtr::new(ptr::null_mut()) }
    }

    fn get(&self) -> *mut c_void {
        let known = self.found.load(Ordering::Relaxed);
        if !known.is_null() {
            return known;
        }
        // SAFETY: the name ends with a null byte.
        let found = unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr()) };
        if found.is_null() {
            // Nothing that was linked against libc calls a function that it does not have.
            std::process::abort();
        }
        self.found.store(found, Ordering::Relaxed);
        found
    }
}

/// Defines functions in place of libc's: the body gets the function that it replaces as `next`, and the state of the thread.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, |$here:ident, $next:ident| $body:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            static NEXT: Next = {
                const NAME: &[u8] = concat!(stringify!($name), "\0").as_bytes();
                match CStr::from_bytes_with_nul(NAME) {
                    Ok(name) => Next::new(name),
                    Err(_) => panic!("a name has no null byte"),
                }
            };
            let $next = || {
                // SAFETY: libc's function of this name has this type, and gets what the caller has passed.
                unsafe {
                    let next: unsafe extern "C" fn($($type),*) -> $result = std::mem::transmute(NEXT.get());
                    next($($argument),*)
                }
            };
            HERE.with(|$here| $body)
        }
    )*};
}

/// Defines functions that do what libc does, and write down that a node has called them.
macro_rules! watch {
    ($($kind:ident $call:literal: fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        replace! {$(
            fn $name($($argument: $type),*) -> $result, |here, next| {
                if here.is_inside() {
                    note(Kind::$kind, stringify!($name), $call);
                }
                next()
            };
        )*}
    };
}

/// Defines functions that nodes cannot call: they fail with "operation not permitted".
macro_rules! refuse {
    ($($call:literal: fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, $refused:expr;)*) => {
        replace! {$(
            fn $name($($argument: $type),*) -> $result, |here, next| {
                if !here.is_inside() {
                    return next();
                }
                note(Kind::Thread, stringify!($name), $call);
                $refused
            };
        )*}
    };
}

replace! {
    fn getrandom(buffer: *mut c_void, length: size_t, flags: c_uint) -> ssize_t, |here, next| {
        // SAFETY: the caller says that so many bytes are there.
        if unsafe { fill(here, "getrandom", buffer, length) } { length.cast_signed() } else { next() }
    };
    fn getentropy(buffer: *mut c_void, length: size_t) -> c_int, |here, next| {
        // SAFETY: the caller says that so many bytes are there.
        if unsafe { fill(here, "getentropy", buffer, length) } { 0 } else { next() }
    };
    fn syscall(
        number: c_long, first: c_long, second: c_long, third: c_long, fourth: c_long, fifth: c_long, sixth: c_long
    ) -> c_long, |here, next| {
        if number == libc::SYS_futex {
            let time = ptr::with_exposed_provenance(fourth.cast_unsigned() as usize);
            // SAFETY: this system call has these arguments.
            return if unsafe { times_out(here, second as c_int, time) } { -1 } else { next() };
        }
        let buffer = ptr::with_exposed_provenance_mut(first.cast_unsigned() as usize);
        // SAFETY: the caller of this system call says that so many bytes are there.
        let is_answered = number == libc::SYS_getrandom
            && unsafe { fill(here, "getrandom", buffer, second.cast_unsigned() as usize) };
        if is_answered { second } else { next() }
    };
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        let on_wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI);
        note(Kind::Clock, "clock_gettime", if on_wall { "SystemTime::now" } else { "Instant::now" });
        let now = here.clock(on_wall);
        // SAFETY: the caller says that there is room for it.
        unsafe { time.write(timespec { tv_sec: now.as_secs().cast_signed(), tv_nsec: now.subsec_nanos().into() }) };
        0
    };
    fn gettimeofday(time: *mut timeval, zone: *mut c_void) -> c_int, |here, next| {
        if !here.is_inside() || time.is_null() {
            return next();
        }
        note(Kind::Clock, "gettimeofday", "gettimeofday");
        let now = here.clock(true);
        // SAFETY: the caller says that there is room for it.
        unsafe { time.write(timeval { tv_sec: now.as_secs().cast_signed(), tv_usec: now.subsec_micros().into() }) };
        0
    };
    fn time(time: *mut time_t) -> time_t, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Clock, "time", "time");
        let now = here.clock(true).as_secs().cast_signed();
        if !time.is_null() {
            // SAFETY: the caller says that there is room for it.
            unsafe { time.write(now) };
        }
        now
    };
    fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int, |here, next| {
        // SAFETY: the caller passes a time.
        if here.is_inside() { unsafe { sleep(here, "nanosleep", time) } } else { next() }
    };
    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        if flags & libc::TIMER_ABSTIME == 0 {
            // SAFETY: the caller passes a time.
            return unsafe { sleep(here, "clock_nanosleep", time) };
        }
        note(Kind::Sleep, "clock_nanosleep", "thread::sleep_until");
        // SAFETY: the caller passes a time.
        let until = duration(unsafe { time.read() });
        let now = here.clock(clock == libc::CLOCK_REALTIME);
        here.wait(until.saturating_sub(now));
        0
    };
    fn poll(files: *mut c_void, count: c_ulong, timeout: c_int) -> c_int, |here, next| polled(here, next(), timeout);
    fn epoll_wait(epoll: c_int, events: *mut c_void, room: c_int, timeout: c_int) -> c_int, |here, next| {
        polled(here, next(), timeout)
    };
    fn getpid() -> pid_t, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Process, "getpid", "process::id");
        PROCESS
    };
}

refuse! {
    "thread::spawn": fn pthread_create(
        thread: *mut pthread_t,
        attributes: *const pthread_attr_t,
        start: extern "C" fn(*mut c_void) -> *mut c_void,
        argument: *mut c_void
    ) -> c_int, libc::EPERM;
    "Command::spawn": fn posix_spawn(
        process: *mut pid_t, path: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *mut c_char, environment: *const *mut c_char
    ) -> c_int, libc::EPERM;
    "Command::spawn": fn posix_spawnp(
        process: *mut pid_t, path: *const c_char, actions: *const c_void, attributes: *const c_void,
        arguments: *const *mut c_char, environment: *const *mut c_char
    ) -> c_int, libc::EPERM;
    "fork": fn fork() -> pid_t, {
        set_error(libc::EPERM);
        -1
    };
}

watch! {
    File "File::open": fn open(path: *const c_char, flags: c_int, mode: mode_t) -> c_int;
    File "File::open": fn open64(path: *const c_char, flags: c_int, mode: mode_t) -> c_int;
    File "File::open": fn openat(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> c_int;
    File "File::open": fn openat64(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> c_int;
    File "fs::read_dir": fn opendir(path: *const c_char) -> *mut c_void;
    File "fs::metadata": fn statx(folder: c_int, path: *const c_char, flags: c_int, mask: c_uint, result: *mut c_void) -> c_int;
    Network "a socket": fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int;
    Environment "env::var": fn getenv(name: *const c_char) -> *mut c_char;
    Machine "gethostname": fn gethostname(name: *mut c_char, length: size_t) -> c_int;
    Machine "thread::available_parallelism": fn sched_getaffinity(process: pid_t, size: size_t, set: *mut c_void) -> c_int;
}

/// Fills a buffer with fixed entropy and returns true, or leaves it alone where real entropy is wanted.
///
/// # Safety
/// There must be room for so many bytes.
unsafe fn fill(here: &Here, function: &'static str, buffer: *mut c_void, length: usize) -> bool {
    if !here.fixes_entropy() {
        return false;
    }
    // The crate `getrandom` asks for no bytes once in a process, to see whether there is such a call.
    if here.is_inside() && length > 0 {
        note(Kind::Entropy, function, function);
    }
    for at in (0..length).step_by(size_of::<u64>()) {
        let bytes = here.entropy().to_le_bytes();
        let count = bytes.len().min(length - at);
        // SAFETY: `at` and `count` bytes behind it are below the length.
        unsafe { ptr::copy_nonoverlapping(bytes.as_ptr(), buffer.cast::<u8>().add(at), count) };
    }
    true
}

/// Lets time pass for a node instead of waiting.
///
/// # Safety
/// There must be a time.
unsafe fn sleep(here: &Here, function: &'static str, time: *const timespec) -> c_int {
    note(Kind::Sleep, function, "thread::sleep");
    // SAFETY: as the caller says.
    here.wait(duration(unsafe { time.read() }));
    0
}

/// Lets time pass instead of waiting for another thread, if the wait has a timeout. Libc and the kernel know the real time only,
/// and would wait for hours or not at all.
///
/// # Safety
/// These must be arguments of a futex call.
unsafe fn times_out(here: &Here, operation: c_int, time: *const timespec) -> bool {
    let command = operation & libc::FUTEX_CMD_MASK;
    let waits = matches!(command, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET);
    if !here.is_inside() || !waits || time.is_null() {
        return false;
    }
    note(Kind::Sleep, "syscall", "a wait with a timeout");
    // SAFETY: a call that waits has a time here, or null.
    let time = duration(unsafe { time.read() });
    let is_length = command == libc::FUTEX_WAIT;
    let now =
        if is_length { Duration::ZERO } else { here.clock(operation & libc::FUTEX_CLOCK_REALTIME != 0) };
    here.wait(time.saturating_sub(now));
    set_error(libc::ETIMEDOUT);
    true
}

/// Lets a node's clocks show that it has waited for files until the timeout.
fn polled(here: &Here, ready: c_int, timeout: c_int) -> c_int {
    if ready == 0 && here.is_inside() {
        here.wait(Duration::from_millis(timeout.try_into().unwrap_or(0)));
    }
    ready
}

fn set_error(number: c_int) {
    // SAFETY: it is the error number of this thread.
    unsafe { libc::__errno_location().write(number) };
}

fn duration(time: timespec) -> Duration {
    Duration::new(time.tv_sec.try_into().unwrap_or(0), time.tv_nsec.try_into().unwrap_or(0))
}
