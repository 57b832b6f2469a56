//! An executor's clock, and the events that have not fired yet.

use crate::instant::Instant;
use crate::lock::lock;
use crate::task::TaskId;
use std::sync::{Mutex, MutexGuard};
use std::task::Waker;

/// Names an event; never used twice by one executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventId(u64);

/// What kind of event it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A timer fires, now or later than its deadline.
    Timer(Instant),
    /// An operation of this name completes.
    Completion(&'static str),
}

/// An event, and the task that waits for it.
#[derive(Debug)]
pub(crate) struct Pending {
    pub(crate) id: EventId,
    pub(crate) kind: EventKind,
    pub(crate) task: Option<TaskId>,
    pub(crate) waker: Waker,
}

/// The time, and the events that have not fired.
#[derive(Debug, Default)]
pub(crate) struct Events {
    pub(crate) now: Instant,
    /// The number of the newest event.
    last: u64,
    /// In the order in which tasks began to wait for them.
    pub(crate) pending: Vec<Pending>,
}

impl Events {
    /// Adds an event that `task` waits for.
    pub(crate) fn add(&mut self, kind: EventKind, task: Option<TaskId>, waker: Waker) -> EventId {
        self.last += 1;
        let id = EventId(self.last);
        debug_assert!(self.pending.last().is_none_or(|newest| newest.id < id), "events stay in order");
        self.pending.push(Pending { id, kind, task, waker });
        id
    }

    /// Removes an event, and returns the waker of its task. A timer moves the clock to its deadline.
    pub(crate) fn fire(&mut self, id: EventId) -> Option<Waker> {
        let at = self.pending.iter().position(|pending| pending.id == id)?;
        let fired = self.pending.remove(at);
        if let EventKind::Timer(deadline) = fired.kind {
            // A timer may fire late, but time never runs backward.
            self.now = self.now.max(deadline);
        }
        Some(fired.waker)
    }
}

/// What an executor shares with the timers and completions of its tasks.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    events: Mutex<Events>,
}

impl Shared {
    pub(crate) fn events(&self) -> MutexGuard<'_, Events> {
        lock(&self.events)
    }

    pub(crate) fn now(&self) -> Instant {
        self.events().now
    }
}
