//! The futures that end only when the caller fires their event: timers, timeouts and completions.

use crate::blocked::Wait;
use crate::current::{self, Noted, forget, note};
use crate::instant::Instant;
use crate::pending::{EventId, EventKind, Shared};
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

/// An event that some task waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The ID to pass to [`Executor::fire`](crate::Executor::fire).
    pub id: EventId,
    /// Whether it is a timer or a completion.
    pub kind: EventKind,
    /// The name of the task that waits for it; empty if it is awaited outside a task.
    pub task: String,
}

/// One event as a future. It is pending from its first poll until it fires.
#[derive(Debug)]
struct Awaited {
    kind: EventKind,
    /// The executor that holds the event, and the event's ID. The first poll sets them.
    registered: Option<(Arc<Shared>, EventId)>,
    noted: Noted,
}

impl Awaited {
    fn new(kind: EventKind) -> Self {
        Self { kind, registered: None, noted: Noted::default() }
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Some((shared, id)) = &self.registered {
            let mut events = shared.events();
            let Some(pending) = events.pending.iter_mut().find(|pending| pending.id == *id) else {
                // Only firing removes the event of a future that is still alive.
                drop(events);
                self.registered = None;
                return Poll::Ready(());
            };
            pending.waker.clone_from(cx.waker());
            drop(events);
        } else {
            let waker = cx.waker().clone();
            let kind = self.kind;
            self.registered = Some(current::with("an event's poll", |current| {
                let id = current.shared.events().add(kind, current.task, waker);
                (current.shared.clone(), id)
            }));
        }
        self.noted = note(self.wait());
        Poll::Pending
    }

    fn wait(&self) -> Wait {
        match self.kind {
            EventKind::Timer(deadline) => Wait::Timer(deadline),
            EventKind::Completion(name) => Wait::Completion(name),
        }
    }
}

impl Drop for Awaited {
    fn drop(&mut self) {
        let wait = self.wait();
        forget(self.noted, |noted| *noted == wait);
        if let Some((shared, id)) = self.registered.take() {
            let mut events = shared.events();
            let at = events.pending.iter().position(|pending| pending.id == id);
            let gone = at.map(|at| events.pending.remove(at));
            // Dropping the waker may run code of the target, so release the lock first.
            drop(events);
            drop(gone);
        }
    }
}

/// Waits until its timer is fired; see [`sleep`].
#[derive(Debug)]
pub struct Sleep(Awaited);

/// The moment `duration` from now.
fn after(duration: Duration) -> Instant {
    current::with("now", |current| current.shared.now()) + duration
}

/// Waits for `duration`. The timer can fire once the future has been polled.
///
/// # Panics
/// Outside an executor.
pub fn sleep(duration: Duration) -> Sleep {
    sleep_until(after(duration))
}

/// Waits until `deadline`. Even a deadline in the past waits until its timer is fired.
pub fn sleep_until(deadline: Instant) -> Sleep {
    Sleep(Awaited::new(EventKind::Timer(deadline)))
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.0.poll(cx)
    }
}

/// Waits until the caller of the executor completes the operation; see [`completion`].
#[derive(Debug)]
pub struct Completion(Awaited);

/// An operation outside the executor, such as a write: complete when the caller fires the event.
pub fn completion(name: &'static str) -> Completion {
    Completion(Awaited::new(EventKind::Completion(name)))
}

impl Future for Completion {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.0.poll(cx)
    }
}

/// A timeout has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Elapsed;

impl fmt::Display for Elapsed {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("the timeout has passed")
    }
}

impl std::error::Error for Elapsed {}

/// A future with a deadline; see [`timeout`].
#[derive(Debug)]
pub struct Timeout<F> {
    future: Pin<Box<F>>,
    sleep: Sleep,
}

/// Waits for a future, or until its timer is fired. If both are ready, the future wins.
///
/// # Panics
/// Outside an executor.
pub fn timeout<F: Future>(duration: Duration, future: F) -> Timeout<F> {
    timeout_at(after(duration), future)
}

/// [`timeout`] with a deadline instead of a duration.
pub fn timeout_at<F: Future>(deadline: Instant, future: F) -> Timeout<F> {
    Timeout { future: Box::pin(future), sleep: sleep_until(deadline) }
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, Elapsed>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        if let Poll::Ready(output) = self.future.as_mut().poll(cx) {
            return Poll::Ready(Ok(output));
        }
        self.sleep.0.poll(cx).map(|()| Err(Elapsed))
    }
}
