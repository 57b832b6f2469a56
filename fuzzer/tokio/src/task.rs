//! tokio's `task`, whose tasks run in an order that schedules choose.

use crate::running;
use std::future::poll_fn;
use std::ops::{Deref, DerefMut};
use std::pin::pin;
use std::task::Poll;
use tokio::runtime::{Handle, RuntimeFlavor};

pub use tokio::task::*;

/// Spawns a task, as in tokio.
///
/// # Panics
/// Outside of a runtime.
#[track_caller]
pub fn spawn<F>(task: F) -> JoinHandle<F::Output>
where
    F: Future<Output: Send> + Send + 'static,
{
    tokio::spawn(in_turn(task))
}

/// Runs the closure as a task, so it must not wait for other tasks. Tokio's own gives it a thread.
///
/// # Panics
/// Outside of a runtime.
#[track_caller]
pub fn spawn_blocking<F, R>(blocking: F) -> JoinHandle<R>
where
    F: FnOnce() -> R + Send + 'static,
    R: Send + 'static,
{
    spawn(async { blocking() })
}

/// Runs the closure, which may wait for tasks only on [worker threads](crate::Service::worker_threads).
pub fn block_in_place<F, R>(blocking: F) -> R
where
    F: FnOnce() -> R,
{
    let has_workers = Handle::try_current().is_ok_and(|it| it.runtime_flavor() == RuntimeFlavor::MultiThread);
    if has_workers { tokio::task::block_in_place(blocking) } else { blocking() }
}

/// Spawns a task that stays on its thread, as in tokio.
///
/// # Panics
/// Outside of a runtime that allows it, as a node's does.
#[track_caller]
pub fn spawn_local<F>(task: F) -> JoinHandle<F::Output>
where
    F: Future<Output: 'static> + 'static,
{
    tokio::task::spawn_local(in_turn(task))
}

/// Tasks that belong together, as in tokio.
#[derive(Debug)]
pub struct JoinSet<T>(tokio::task::JoinSet<T>);

impl<T> Default for JoinSet<T> {
    fn default() -> Self {
        Self(tokio::task::JoinSet::default())
    }
}

impl<T: 'static> JoinSet<T> {
    /// No tasks.
    pub fn new() -> Self {
        Self::default()
    }

    /// Spawns a task.
    ///
    /// # Panics
    /// Outside of a runtime.
    #[track_caller]
    pub fn spawn<F>(&mut self, task: F) -> AbortHandle
    where
        F: Future<Output = T> + Send + 'static,
        T: Send,
    {
        self.0.spawn(in_turn(task))
    }
}

impl<T> Deref for JoinSet<T> {
    type Target = tokio::task::JoinSet<T>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<T> DerefMut for JoinSet<T> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

/// A task's ID in [`Turns`](crate::turns::Turns).
struct TurnId(u32);

impl Drop for TurnId {
    /// An aborted task must not be picked: waking it would wake nobody.
    fn drop(&mut self) {
        drop(running::with(|process| process.turns.remove(self.0)));
    }
}

/// Lets a task run only when it is its turn.
fn in_turn<F: Future>(task: F) -> impl Future<Output = F::Output> {
    let number = running::with(|process| process.turns.add().map(TurnId));
    async move {
        let number = number.flatten();
        let mut task = pin!(task);
        poll_fn(|cx| {
            let may_run =
                |number: &TurnId| running::with(|process| process.turns.may_run(number.0, cx.waker()));
            if number.as_ref().and_then(may_run) == Some(false) {
                Poll::Pending
            } else {
                task.as_mut().poll(cx)
            }
        })
        .await
    }
}
