//! The part of a node that misrule neither copies nor shows.

use std::cell::Cell;
use std::fmt;
use std::ops::{Deref, DerefMut};

/// The `Debug` text of a [`Hidden`]. Reports leave out fields with this value.
pub(crate) const HIDDEN: &str = "_hidden_";

const IN_COPY: &str = "a copy of a node lacks its `Hidden` fields; in `Actor::after_step`, put what \
                       properties need into other fields";

thread_local!(static WAS_CLONED: Cell<bool> = const { Cell::new(false) });

/// A field of an [`Actor`](crate::Actor) that need not be `Clone` or `Debug`, such as the state machine of
/// the crate under test. It dereferences to the value.
///
/// misrule clones a node after each step, for its properties and reports. The clone of a `Hidden` is empty
/// and costs nothing, so only the node's own methods can use the value.
///
/// Also hide a handle whose clones share state, or properties would see it change.
pub struct Hidden<T>(Option<Box<T>>);

impl<T> Hidden<T> {
    /// Hides a value.
    pub fn new(value: T) -> Self {
        Self(Some(Box::new(value)))
    }
}

/// A clone that lacks nothing, for a snapshot. `None` if the value has a [`Hidden`] part.
pub(crate) fn whole_clone<T: Clone>(value: &T) -> Option<T> {
    WAS_CLONED.set(false);
    let copy = value.clone();
    (!WAS_CLONED.get()).then_some(copy)
}

impl<T> Clone for Hidden<T> {
    #[inline]
    fn clone(&self) -> Self {
        WAS_CLONED.set(true);
        Self(None)
    }
}

impl<T: Default> Default for Hidden<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T> fmt::Debug for Hidden<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(HIDDEN)
    }
}

impl<T> Deref for Hidden<T> {
    type Target = T;

    #[track_caller]
    fn deref(&self) -> &T {
        self.0.as_deref().expect(IN_COPY)
    }
}

impl<T> DerefMut for Hidden<T> {
    #[track_caller]
    fn deref_mut(&mut self) -> &mut T {
        self.0.as_deref_mut().expect(IN_COPY)
    }
}
