//! Entropy, clocks, and other information about the machine.

use super::{answer, ask, note, room};
use crate::context::ThreadContext;
use crate::kernel;
use crate::record::Kind;
use libc::{c_char, c_int, c_uint, c_void, clockid_t, pid_t, size_t, ssize_t, time_t, timespec, timeval};
use misrule_abi::{Call, Error};
use std::mem::MaybeUninit;
use std::ptr;

/// The process ID that nodes see.
const PROCESS: pid_t = 1_000;

/// The processors that a node with a kernel sees, as a mask.
const PROCESSORS: u8 = 0b11;

/// The release of Linux that a node with a kernel sees. Libraries choose their system calls by it.
const RELEASE: &str = "6.1.0";

/// C's name for the wall clock.
const TIME_UTC: c_int = 1;

replace! {
    fn getrandom(buffer: *mut c_void, length: size_t, flags: c_uint) -> ssize_t, |here, next| {
        // SAFETY: the caller says that this many bytes are there.
        if unsafe { fill(here, "getrandom", buffer, length) } { length.cast_signed() } else { next() }
    };
    fn getentropy(buffer: *mut c_void, length: size_t) -> c_int, |here, next| {
        // SAFETY: the caller says that this many bytes are there.
        if unsafe { fill(here, "getentropy", buffer, length) } { 0 } else { next() }
    };
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int, |here, next| {
        if !here.is_inside() {
            return next();
        }
        let on_wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI);
        note(Kind::Clock, "clock_gettime", if on_wall { "SystemTime::now" } else { "Instant::now" });
        let now = here.clock(on_wall);
        let value = timespec { tv_sec: now.as_secs().cast_signed(), tv_nsec: now.subsec_nanos().into() };
        // SAFETY: the caller says that there is room for it.
        unsafe { time.write(value) };
        0
    };
    fn gettimeofday(time: *mut timeval, zone: *mut c_void) -> c_int, |here, next| {
        if !here.is_inside() || time.is_null() {
            return next();
        }
        note(Kind::Clock, "gettimeofday", "gettimeofday");
        let now = here.clock(true);
        let value = timeval { tv_sec: now.as_secs().cast_signed(), tv_usec: now.subsec_micros().into() };
        // SAFETY: the caller says that there is room for it.
        unsafe { time.write(value) };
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
    fn timespec_get(time: *mut timespec, base: c_int) -> c_int, |here, next| {
        if !here.is_inside() || base != TIME_UTC {
            return next();
        }
        // SAFETY: the caller says that there is room for it.
        unsafe { clock_gettime(libc::CLOCK_REALTIME, time) };
        base
    };
    // As `CLOCK_PROCESS_CPUTIME_ID`, it shows the node's clock. POSIX counts it in microseconds.
    fn clock() -> libc::clock_t, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Clock, "clock", "clock");
        here.clock(false).as_micros() as _
    };
    fn getrusage(who: c_int, usage: *mut libc::rusage) -> c_int, |_here, next| {
        if !kernel::is_present() {
            return next();
        }
        // SAFETY: the caller says that there is room for it, and zeros are valid in every field.
        unsafe { usage.write_bytes(0, 1) };
        0
    };
    // A node sees the limits of misrule's process, and cannot change them.
    fn prlimit(process: pid_t, kind: c_int, new: *const c_void, old: *mut c_void) -> c_int, |_here, next| {
        if !kernel::is_present() || new.is_null() {
            return next();
        }
        // SAFETY: these are the caller's arguments, or null.
        unsafe { prlimit(process, kind, ptr::null(), old) }
    };
    fn prlimit64(process: pid_t, kind: c_int, new: *const c_void, old: *mut c_void) -> c_int, |_here, next| {
        if !kernel::is_present() || new.is_null() {
            return next();
        }
        // SAFETY: these are the caller's arguments, or null.
        unsafe { prlimit64(process, kind, ptr::null(), old) }
    };
    fn uname(names: *mut libc::utsname) -> c_int, |here, next| {
        if !kernel::is_present() {
            watch(here, Kind::Machine, "uname", "uname");
            return next();
        }
        // SAFETY: the caller says that there is room for it, and zeros are valid in every field.
        let names = unsafe {
            names.write_bytes(0, 1);
            &mut *names
        };
        answer("uname", || system_names(names)).unwrap_or(-1)
    };
    fn getpid() -> pid_t, |here, next| {
        if !here.is_inside() {
            return next();
        }
        note(Kind::Process, "getpid", "process::id");
        PROCESS
    };
    fn getenv(name: *const c_char) -> *mut c_char, |here, next| {
        // SAFETY: the caller passes a string.
        if kernel::is_present() && is_unset(unsafe { std::ffi::CStr::from_ptr(name) }.to_bytes()) {
            return ptr::null_mut();
        }
        watch(here, Kind::Environment, "getenv", "env::var");
        next()
    };
    fn gethostname(name: *mut c_char, length: size_t) -> c_int, |here, next| {
        if !kernel::is_present() {
            watch(here, Kind::Machine, "gethostname", "gethostname");
            return next();
        }
        // SAFETY: the caller says that this many bytes are there.
        answer("gethostname", || host_name(unsafe { room(name.cast(), length) })).unwrap_or(-1)
    };
    fn sched_getaffinity(process: pid_t, size: size_t, set: *mut c_void) -> c_int, |here, next| {
        if !kernel::is_present() {
            watch(here, Kind::Machine, "sched_getaffinity", "thread::available_parallelism");
            return next();
        }
        // SAFETY: the caller says that this many bytes are there.
        let mask = unsafe { room(set, size) };
        mask.fill(MaybeUninit::new(0));
        if let Some(first) = mask.first_mut() {
            first.write(PROCESSORS);
        }
        0
    };
    // A node receives no signals, and its handlers must not replace misrule's.
    fn sigaction(signal: c_int, new: *const c_void, old: *mut libc::sigaction) -> c_int, |_here, next| {
        if !kernel::is_present() {
            return next();
        }
        if !old.is_null() {
            // SAFETY: the caller says that there is room for it. Zeros mean the default action.
            unsafe { old.write_bytes(0, 1) };
        }
        0
    };
}

/// Records a call that a node makes to the real system.
fn watch(here: &ThreadContext, kind: Kind, function: &'static str, call: &'static str) {
    if here.is_inside() {
        note(kind, function, call);
    }
}

/// The variables that a node with a kernel does not see. It has no other `/tmp` and no proxy, and misrule
/// sets up its runtime.
fn is_unset(name: &[u8]) -> bool {
    let is_proxy = name.last_chunk::<6>().is_some_and(|end| end.eq_ignore_ascii_case(b"_proxy"));
    matches!(name, b"TMPDIR" | b"RUST_MIN_STACK") || name.starts_with(b"TOKIO_") || is_proxy
}

fn host_name(out: &mut [MaybeUninit<u8>]) -> Result<usize, Error> {
    let mut name = String::new();
    ask(Call::HostName(&mut name))?;
    name.push('\0');
    out.get_mut(..name.len()).ok_or(Error::Code(libc::ENAMETOOLONG))?.write_copy_of_slice(name.as_bytes());
    Ok(0)
}

fn system_names(names: &mut libc::utsname) -> Result<usize, Error> {
    let mut host = String::new();
    ask(Call::HostName(&mut host))?;
    let fields = [
        (&mut names.sysname, "Linux"),
        (&mut names.nodename, &host),
        (&mut names.release, RELEASE),
        (&mut names.version, "#1"),
        (&mut names.machine, std::env::consts::ARCH),
        (&mut names.domainname, "(none)"),
    ];
    for (field, text) in fields {
        field.iter_mut().zip(text.bytes()).for_each(|(out, byte)| *out = c_char::from_ne_bytes([byte]));
    }
    Ok(0)
}

/// Fills a buffer with fixed entropy and returns true, or leaves it alone where real entropy is wanted.
///
/// # Safety
/// There must be room for this many bytes.
pub(super) unsafe fn fill(
    here: &ThreadContext,
    function: &'static str,
    buffer: *mut c_void,
    length: usize,
) -> bool {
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
