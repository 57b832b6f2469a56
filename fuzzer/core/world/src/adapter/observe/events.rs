//! Events: a node tells the specification which actions it has taken.

use super::Datum;
use crate::report::step_goals::is_listening;
use crate::support::budget::{Budget, SENDS_MAX};
use crate::support::panics;
use std::cell::{Cell, RefCell};

/// An action of the specification that a node says it has taken.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event {
    /// The action's name.
    pub name: String,
    /// Its arguments.
    pub args: Vec<Datum>,
}

thread_local! {
    static IS_FOLLOWED: Cell<bool> = const { Cell::new(false) };
    static EVENTS: RefCell<Vec<Event>> = const { RefCell::new(Vec::new()) };
    static MALFORMED: RefCell<Option<String>> = const { RefCell::new(None) };
    static LOST: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// This module's part of [`crate::Locals`].
#[derive(Default)]
pub(crate) struct Locals {
    is_followed: bool,
    events: Vec<Event>,
    malformed: Option<String>,
    lost: Option<&'static str>,
}

impl Locals {
    pub(crate) fn swap(&mut self) {
        self.is_followed = IS_FOLLOWED.replace(self.is_followed);
        self.events = EVENTS.replace(std::mem::take(&mut self.events));
        self.malformed = MALFORMED.replace(self.malformed.take());
        self.lost = LOST.replace(self.lost);
    }
}

/// Whether a specification follows the call that runs on this thread.
#[inline]
pub fn is_followed() -> bool {
    IS_FOLLOWED.get()
}

/// Adds an event to the running step. `args` is called only if a specification follows, so it must have no
/// effect on the node. Events beyond a crash point, and those of a node that is being dropped after a crash,
/// are left out. More than [`SENDS_MAX`] in one step exceed the step budget.
#[inline]
pub fn event(name: &str, args: impl FnOnce() -> Vec<Datum>) {
    if is_followed() && is_listening() {
        push(name, args());
    }
}

fn push(name: &str, args: Vec<Datum>) {
    if EVENTS.with_borrow(Vec::len) >= SENDS_MAX {
        panics::exceed(Budget::Sends);
    }
    EVENTS.with_borrow_mut(|events| events.push(Event { name: name.to_owned(), args }));
}

/// Reports an event that cannot be read, such as a line that is not JSON. If a specification follows,
/// the step ends in an [error](super::ERROR) with this text, which is no failure of the target.
pub fn malformed(text: impl FnOnce() -> String) {
    if is_followed() && is_listening() && MALFORMED.with_borrow(Option::is_none) {
        MALFORMED.set(Some(text()));
    }
}

/// Reports that the node has done something that no step shows. The specification then stops following, and
/// counts the execution as out of bounds with this reason. The call also works while a crashed node is
/// dropped, and does nothing between executions.
pub fn lose_track(reason: &'static str) {
    if is_followed() {
        LOST.set(Some(reason));
    }
}

/// Takes the reason last given to [`lose_track`], if any.
pub(crate) fn take_lost() -> Option<&'static str> {
    LOST.take()
}

/// Takes the text of the first [`malformed`] event, if any.
pub(crate) fn take_malformed() -> Option<String> {
    MALFORMED.take()
}

/// Collects events until [`take`].
pub(crate) fn listen() {
    IS_FOLLOWED.set(true);
}

/// Appends the events since [`listen`], and stops collecting.
pub(crate) fn take(out: &mut Vec<Event>) {
    if IS_FOLLOWED.replace(false) {
        EVENTS.with_borrow_mut(|events| out.append(events));
    }
}
