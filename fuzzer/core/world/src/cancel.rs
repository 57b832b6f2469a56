//! Lets the caller of a step call it off while it waits for the real world, or while a checker searches. For
//! misrule's other crates; it may change in any release.

use misrule_interpose::snapshots;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::OnceLock;

/// Tells whether to give up.
pub type Check = Rc<dyn Fn() -> bool>;

thread_local! {
    static CHECK: RefCell<Option<Check>> = const { RefCell::new(None) };
}

static PULSE: OnceLock<fn()> = OnceLock::new();

/// Makes each call of [`requested`] in this process call `pulse`. A step that asks is slow, but does not hang.
pub fn pulse_with(pulse: fn()) {
    let _ = PULSE.set(pulse);
}

/// Whether the step should return at once. Nobody looks at its result then. Call it in every loop that waits,
/// and now and then in a long search.
pub fn requested() -> bool {
    if snapshots::is_inside() {
        // Its parent gives the pulse, and ends it if the step is called off.
        snapshots::beat();
        return false;
    }
    PULSE.get().inspect(|pulse| pulse());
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
