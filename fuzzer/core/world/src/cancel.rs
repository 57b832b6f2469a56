//! Lets the caller of a step call it off while it waits for the real world. For misrule's other crates; it
//! may change in any release.

use std::cell::RefCell;
use std::rc::Rc;

/// Tells whether to give up.
pub type Check = Rc<dyn Fn() -> bool>;

thread_local! {
    static CHECK: RefCell<Option<Check>> = const { RefCell::new(None) };
}

/// Whether the step should return at once. Nobody looks at its result then. Call it in every loop that waits.
pub fn requested() -> bool {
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
