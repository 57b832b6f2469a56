//! The functions that take the place of libc's in every program that links this crate.
//!
//! Each asks first whether code of a node runs. If not, it does what libc does. C functions with `...` are
//! defined with the arguments that they may have: on the processors that Linux and Rust share, the caller
//! passes those in the same way.
//!
//! The `unsafe` here rests on one promise: callers pass what libc's function of the same name requires.

use crate::kernel;
use crate::record::{self, Kind, caller};
use libc::{c_int, c_void};
use misrule_abi::{Call, Error, FIRST_FD};
use std::ffi::{CStr, CString};
use std::mem::MaybeUninit;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;
use std::sync::atomic::{AtomicPtr, Ordering};

/// Runs before `main`. For `ahash`, later is too late if another test in the process has made a map.
#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = {
    extern "C" fn install() {
        crate::generators::install();
        #[cfg(target_arch = "x86_64")]
        diverted::install();
        // A signal handler may be the first to call these, and `dlsym` is not safe there.
        // SAFETY: no descriptor has this number, so nothing is read.
        unsafe { (libc::write(-1, ptr::null(), 0), libc::send(-1, ptr::null(), 0, 0)) };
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

/// Calls libc's own function.
macro_rules! next {
    ($name:ident($($argument:ident: $type:ty),*) -> $result:ty) => {{
        const NAME: &str = concat!(stringify!($name), "\0");
        static NEXT: super::Next = match std::ffi::CStr::from_bytes_with_nul(NAME.as_bytes()) {
            Ok(name) => super::Next::new(name),
            Err(_) => panic!("a name has no null byte"),
        };
        // SAFETY: libc's function of this name has this type, and gets what the caller has passed.
        unsafe {
            let next: unsafe extern "C" fn($($type),*) -> $result = std::mem::transmute(NEXT.get());
            next($($argument),*)
        }
    }};
}

/// Defines functions in place of libc's: the body gets the function that it replaces as `next`, and the state
/// of the thread.
macro_rules! replace {
    ($(
        fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, |$here:ident, $next:ident| $body:expr;
    )*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            let $next = || next!($name($($argument: $type),*) -> $result);
            crate::context::CONTEXT.with(|$here| $body)
        }
    )*};
}

/// Defines functions that a node's kernel answers: `names: (arguments) -> type, { if condition => body }`.
///
/// The body gives a `Result<usize, Error>`. Libc answers if the condition is false or the error is
/// [`Error::Real`]. In front of the condition, `reads path as "name",` is for a path that may be a real one,
/// and `else expression,` replaces libc's answer. An argument after `;` is variadic, with the condition
/// under which it is passed.
macro_rules! simulate {
    ($($($name:ident)|+: $arguments:tt -> $result:ty, $rule:tt)*) => {
        $($(simulate!(@ $name $arguments $result, $rule);)+)*
    };
    (@ $name:ident (
        $($argument:ident: $type:ty),* $(; $last:ident: $last_type:ty, if $is_passed:expr)?
    ) $result:ty, {
        $(reads $path:ident as $call:literal,)? $(else $real:expr,)? if $is_ours:expr => $body:expr
    }) => {
        #[unsafe(no_mangle)]
        #[allow(unused_unsafe, unused_variables, reason = "it depends on the body")]
        #[allow(clippy::unnecessary_wraps, reason = "it depends on the body")]
        unsafe extern "C" fn $name($($argument: $type),* $(, mut $last: ...)?) -> $result {
            // SAFETY: the caller passes this argument where libc would read it.
            $(let $last: $last_type = if $is_passed { unsafe { $last.next_arg() } } else { 0 };)?
            // SAFETY: the caller passes what libc requires, and the bodies rely on nothing else.
            let elsewhere = match unsafe { $is_ours.then(|| super::answer(stringify!($name), || $body)) } {
                Some(Ok(result)) => return result,
                Some(Err(elsewhere)) => elsewhere,
                None => None,
            };
            $(
                let $path = elsewhere.as_ref().map_or($path, |path| path.as_ptr());
                if crate::context::CONTEXT.with(crate::context::ThreadContext::is_inside) {
                    super::note(crate::Kind::File, stringify!($name), $call);
                }
            )?
            simulate!(@real $name ($($argument: $type),* $(, $last: $last_type)?) $result $(, $real)?)
        }
    };
    (@real $name:ident $arguments:tt $result:ty) => { next!($name $arguments -> $result) };
    (@real $name:ident $arguments:tt $result:ty, $real:expr) => {
        // SAFETY: the same call as libc makes.
        crate::outside(|| unsafe { $real })
    };
}

mod descriptors;
#[cfg(target_arch = "x86_64")]
mod diverted;
mod machine;
mod parts;
mod paths;
mod raw;
mod refused;
mod sockets;
mod threads;
mod times;

pub(crate) const ARE_REPLACED: bool = true;

/// The return type of a libc function.
trait Returned {
    const FAILED: Self;

    fn of(value: usize) -> Self;
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Returned for $number {
            const FAILED: Self = -1;

            #[allow(clippy::cast_possible_wrap, reason = "the kernel returns what fits")]
            fn of(value: usize) -> Self {
                value as Self
            }
        }
    )*};
}
numbers!(i32, i64, isize);

impl<T> Returned for *mut T {
    const FAILED: Self = ptr::null_mut();

    fn of(value: usize) -> Self {
        ptr::with_exposed_provenance_mut(value)
    }
}

/// Converts the result of `body` to C's convention. `Err` means that the real system must handle the call.
fn answer<R: Returned>(
    function: &str,
    body: impl FnOnce() -> Result<usize, Error>,
) -> Result<R, Option<CString>> {
    let code = match catch_unwind(AssertUnwindSafe(body)) {
        Ok(Ok(value)) => return Ok(R::of(value)),
        Ok(Err(Error::Real(path))) => return Err(path),
        Ok(Err(Error::Code(code))) => code,
        Ok(Err(Error::Unsupported(what))) => {
            refuse(function, what);
            libc::EPERM
        }
        Err(_) => {
            kernel::current(|kernel| kernel.unwound());
            libc::EIO
        }
    };
    set_error(code);
    Ok(R::FAILED)
}

/// Records that a node calls the libc function `function`. `call` is the name that Rust programmers know it
/// by.
#[inline]
fn note(kind: Kind, function: &'static str, call: &'static str) {
    // With a kernel, clocks follow the schedule and real files are those that the adapter has named.
    let is_expected = || matches!(kind, Kind::Clock | Kind::Sleep | Kind::File) && kernel::is_present();
    if record::is_on() && !is_expected() {
        record::add(kind, function, call);
    }
}

fn refuse(function: &str, what: &str) {
    kernel::current(|kernel| {
        kernel.refuse(format!("`{function}` in {}: misrule does not simulate {what}", caller(function)));
    });
}

/// Asks the kernel. Without one, only a simulated descriptor that has outlived its node gets here.
fn ask(call: Call<'_>) -> Result<usize, Error> {
    kernel::current(|kernel| kernel.call(call)).unwrap_or(Err(Error::Code(libc::EBADF)))
}

fn is_simulated(fd: c_int) -> bool {
    fd >= FIRST_FD
}

/// # Safety
/// This many bytes must be readable while the slice lives.
unsafe fn bytes<'a>(start: *const c_void, count: usize) -> &'a [u8] {
    // SAFETY: as the caller says; only an empty buffer may be null.
    if count == 0 { &[] } else { unsafe { std::slice::from_raw_parts(start.cast(), count) } }
}

/// # Safety
/// This many values must be writable while the slice lives.
unsafe fn room<'a, T>(start: *mut c_void, count: usize) -> &'a mut [MaybeUninit<T>] {
    // SAFETY: as the caller says; only an empty buffer may be null.
    if count == 0 { &mut [] } else { unsafe { std::slice::from_raw_parts_mut(start.cast(), count) } }
}

fn set_error(number: c_int) {
    // SAFETY: it is the error number of this thread.
    unsafe { libc::__errno_location().write(number) };
}

fn error() -> c_int {
    std::io::Error::last_os_error().raw_os_error().unwrap_or(0)
}
