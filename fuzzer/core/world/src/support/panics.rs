//! Catches panics of a target, keeps them off the terminal, and records where they happened.

use crate::support::budget::Budget;
use misrule_interpose::{inside, normalized, outside};
use misrule_models::NodeId;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

thread_local! {
    static INSIDE: Cell<bool> = const { Cell::new(false) };
    static LAST: RefCell<Option<CaughtPanic>> = const { RefCell::new(None) };
}

/// This module's part of [`crate::Locals`].
#[derive(Default)]
pub(crate) struct Locals {
    inside: bool,
    last: Option<CaughtPanic>,
}

impl Locals {
    pub(crate) fn swap(&mut self) {
        self.inside = INSIDE.replace(self.inside);
        self.last = LAST.replace(self.last.take());
    }
}

/// Whether our panic hook exists. Another test in the process may replace it at any time.
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);

/// Owned by our hook, and dropped when somebody replaces it.
struct Installed;

impl Drop for Installed {
    fn drop(&mut self) {
        IS_INSTALLED.store(false, Ordering::Release);
    }
}

/// Where and why a target panicked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CaughtPanic {
    /// `crate/src/file.rs:line`, without machine, registry or version.
    pub(crate) place: String,
    /// The panic's message.
    pub(crate) message: String,
    /// The places and messages of the panics since the last one that was taken: the first, and the last two.
    earlier: Vec<(String, String)>,
}

/// Rust's message for a panic in a destructor that another panic runs. The process then aborts.
const IN_CLEANUP: &str = "panic in a destructor during cleanup";

/// How a line on standard error begins that names the panic behind an abort.
pub const ABORTS_AFTER: &str = "a destructor has panicked after the panic at ";

/// Why a guarded call did not return.
#[derive(Debug)]
pub(crate) enum Unwound {
    Panicked(CaughtPanic),
    /// Unwound without the panic hook, with a value of its own.
    Thrown(Box<dyn Any + Send>),
}

impl Unwound {
    #[expect(clippy::unnecessary_box_returns, reason = "keeps the result of every step small")]
    #[cold]
    pub(crate) fn thrown(payload: impl Any + Send) -> Box<Self> {
        Box::new(Self::Thrown(Box::new(payload)))
    }
}

/// Runs code of a node or of a [checker](misrule_interpose::CHECKER), with fixed entropy and time. A panic in
/// it prints nothing and comes back as an error.
#[inline]
pub(crate) fn guard<R>(node: NodeId, call: impl FnOnce() -> R) -> Result<R, Box<Unwound>> {
    enter();
    let result = inside(node, || catch_unwind(AssertUnwindSafe(call)));
    leave();
    result.map_err(unwound)
}

#[inline]
fn enter() {
    if !IS_INSTALLED.load(Ordering::Acquire) {
        install();
    }
    INSIDE.set(true);
}

#[inline]
fn leave() {
    INSIDE.set(false);
}

#[expect(clippy::unnecessary_box_returns, reason = "keeps the result of every step small")]
#[cold]
fn unwound(payload: Box<dyn Any + Send>) -> Box<Unwound> {
    // `exceed` records a place too, but only for targets that catch the unwinding.
    let last = LAST.take().filter(|_| !payload.is::<Budget>());
    if let Some(OwnPanic(cause)) = payload.downcast_ref() {
        panic!("{cause}");
    }
    Box::new(last.map_or(Unwound::Thrown(payload), Unwound::Panicked))
}

/// The payload that takes a panic of [misrule's own code](own_code) past [`guard`].
struct OwnPanic(String);

/// Runs a part of a call that has none of the target's code, as when the nodes are other processes. A panic
/// in it is no failure of the target: it leaves the world, and ends the command as an internal error.
#[doc(hidden)]
pub fn own_code<R>(run: impl FnOnce() -> R) -> R {
    if !is_inside() {
        return run();
    }
    catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|payload| {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        // Errors of the host, budgets and crash points unwind with other payloads.
        let Some(text) = text.or(payload.downcast_ref().copied()) else { resume_unwind(payload) };
        // The hook has not seen a panic that another thread has passed on.
        let cause = match LAST.take().filter(|last| text.contains(&last.message)) {
            Some(last) => format!("{text} (at {})", last.place),
            None => text.to_owned(),
        };
        resume_unwind(Box::new(OwnPanic(cause)))
    })
}

/// Whether this thread runs code of a node or a checker.
pub(crate) fn is_inside() -> bool {
    INSIDE.get()
}

/// Unwinds out of the target without running the panic hook. The world turns that into a violation. If the
/// target catches it, as tokio does, [`caught_panic`] still reports it.
#[cold]
pub(crate) fn exceed(budget: Budget) -> ! {
    record("misrule's limit per step", budget.property());
    resume_unwind(Box::new(budget))
}

fn record(place: &str, message: &str) {
    let mut earlier = LAST.take().map_or_else(Vec::new, |mut last| {
        last.earlier.push((last.place, last.message));
        last.earlier
    });
    if earlier.len() > 3 {
        earlier.remove(1);
    }
    if let (IN_CLEANUP, [.., (place, cause), _]) = (message, &earlier[..]) {
        let cause = cause.lines().next().unwrap_or_default();
        let _ = outside(|| writeln!(std::io::stderr(), "{ABORTS_AFTER}{place}: {cause}"));
    }
    LAST.set(Some(CaughtPanic { place: place.to_owned(), message: message.to_owned(), earlier }));
}

/// The place and message of a panic that the target has caught itself in this step, as tokio does for its
/// tasks. Each panic is returned once.
pub fn caught_panic() -> Option<(String, String)> {
    LAST.take().map(|CaughtPanic { place, message, .. }| (place, message))
}

/// Like [`caught_panic`], but of several panics it returns the first, which has mostly caused the others.
pub fn first_caught_panic() -> Option<(String, String)> {
    LAST.take().map(|last| last.earlier.into_iter().next().unwrap_or((last.place, last.message)))
}

/// Whether [`caught_panic`] would return one.
pub fn has_caught_panic() -> bool {
    LAST.with_borrow(Option::is_some)
}

/// Forgets a panic that an earlier execution on this thread has caught.
pub(crate) fn begin_execution() {
    LAST.take();
}

/// Installs the hook that records panics of targets, unless it exists. Other panics go to the previous hook.
#[cold]
pub(crate) fn install() {
    static INSTALLING: Mutex<()> = Mutex::new(());
    // A thread that unwinds may not change the hook.
    if IS_INSTALLED.load(Ordering::Acquire) || std::thread::panicking() {
        return;
    }
    let _one_thread = INSTALLING.lock().unwrap_or_else(PoisonError::into_inner);
    if IS_INSTALLED.load(Ordering::Acquire) {
        return;
    }
    let previous = std::panic::take_hook();
    let installed = Installed;
    std::panic::set_hook(Box::new(move |info| {
        // Makes the closure own the marker, so that replacing the hook drops it.
        let _owned = &installed;
        if !INSIDE.get() {
            return previous(info);
        }
        let place = info
            .location()
            .map_or_else(|| "unknown".to_owned(), |at| format!("{}:{}", normalized(at.file()), at.line()));
        record(&place, info.payload_as_str().unwrap_or("no message"));
    }));
    IS_INSTALLED.store(true, Ordering::Release);
}

#[cfg(test)]
mod tests {
    use super::{Unwound, begin_execution, caught_panic, guard, install, own_code};
    use std::panic::{catch_unwind, set_hook, take_hook};
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicU32, Ordering};

    /// Held by tests that need the hook, since one of them replaces it.
    static HOOK: Mutex<()> = Mutex::new(());

    #[test]
    fn a_hook_of_another_test_gets_its_own_panics_and_none_of_a_target() {
        static SEEN: AtomicU32 = AtomicU32::new(0);
        let _hook = HOOK.lock();
        install();
        let thread = std::thread::current().id();
        drop(take_hook());
        let standard = take_hook();
        set_hook(Box::new(move |info| {
            if std::thread::current().id() == thread {
                SEEN.fetch_add(1, Ordering::Relaxed);
            }
            standard(info);
        }));
        let unwound = *guard(0, || panic!("of the target")).unwrap_err();
        assert!(matches!(unwound, Unwound::Panicked(place) if place.message == "of the target"));
        assert_eq!(SEEN.load(Ordering::Relaxed), 0);
        assert!(catch_unwind(|| panic!("of the test")).is_err());
        assert_eq!(SEEN.load(Ordering::Relaxed), 1);
    }

    #[test]
    fn a_caught_panic_does_not_reach_the_next_execution() {
        assert!(matches!(guard(0, || catch_unwind(|| panic!("old")).is_err()), Ok(true)));
        begin_execution();
        assert_eq!(caught_panic(), None);
    }

    #[test]
    fn a_panic_is_caught_with_its_place() {
        let _hook = HOOK.lock();
        install();
        let Unwound::Panicked(place) = *guard(0, || panic!("value {}", 7)).unwrap_err() else {
            panic!("no place")
        };
        assert!(place.place.starts_with("world/src/support/panics.rs:"), "{}", place.place);
        assert_eq!(place.message, "value 7");
        assert!(matches!(guard(0, || 3), Ok(3)));
    }

    #[test]
    fn a_panic_of_misrules_own_code_is_not_caught_but_an_error_of_the_host_is() {
        let _hook = HOOK.lock();
        let payload = catch_unwind(|| guard(0, || own_code(|| panic!("value {}", 9))).is_ok()).unwrap_err();
        let cause = payload.downcast_ref::<String>().expect("it has a message");
        assert!(cause.starts_with("value 9 (at world/src/support/panics.rs:"), "{cause}");
        let unwound = *guard(0, || own_code(|| crate::machine::fails("no memory"))).unwrap_err();
        assert!(matches!(unwound, Unwound::Thrown(payload) if payload.is::<crate::machine::HostError>()));
    }

    #[test]
    fn a_panic_that_the_target_catches_is_told_once() {
        let _hook = HOOK.lock();
        install();
        assert!(matches!(guard(0, || catch_unwind(|| panic!("value 8")).is_err()), Ok(true)));
        assert_eq!(caught_panic().expect("a panic").1, "value 8");
        assert_eq!(caught_panic(), None);
    }
}
