//! Cancels a step that waits for the real world, or in which a checker runs a long search.

use misrule_interpose::snapshots;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::OnceLock;

/// Returns whether the running step should be canceled.
pub type Check = Rc<dyn Fn() -> bool>;

thread_local! {
    static CHECK: RefCell<Option<Check>> = const { RefCell::new(None) };
}

static HEARTBEAT: OnceLock<fn()> = OnceLock::new();

/// Makes each call of [`requested`] in this process call `pulse`, as a heartbeat. A step that polls for
/// cancellation may be slow, but it does not hang.
pub fn pulse_with(pulse: fn()) {
    let _ = HEARTBEAT.set(pulse);
}

/// Whether the step is canceled and should return at once. Its result is then ignored. Call this in every
/// loop that waits, and now and then in a long search.
pub fn requested() -> bool {
    if snapshots::is_inside() {
        // This is the snapshot process. Its parent sends the heartbeat, and ends it on cancellation.
        snapshots::heartbeat();
        return false;
    }
    HEARTBEAT.get().inspect(|pulse| pulse());
    CHECK.with_borrow(Clone::clone).is_some_and(|check| check())
}

/// Runs a step during which `check` answers [`requested`].
pub fn during<R>(check: &Check, step: impl FnOnce() -> R) -> R {
    struct Restore(Option<Check>);
    impl Drop for Restore {
        fn drop(&mut self) {
            CHECK.set(self.0.take());
        }
    }
    let _restore = Restore(CHECK.replace(Some(Rc::clone(check))));
    step()
}
