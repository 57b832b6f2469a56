//! Starts tasks on the running executor.

use crate::current::{self, Spawned};
use crate::join::{self, JoinHandle};
use crate::name::short_name;

/// Spawns a task on the running executor, and names it after the future's type. The task does not run until
/// the caller picks it. If the executor is being dropped, the task never runs, and its handle gives
/// [`JoinError`](crate::JoinError).
///
/// # Panics
/// Outside an executor.
pub fn spawn<F>(future: F) -> JoinHandle<F::Output>
where
    F: Future + 'static,
    F::Output: 'static,
{
    spawn_named(short_name(std::any::type_name::<F>()), future)
}

/// [`spawn`] with an explicit name.
///
/// # Panics
/// Outside an executor.
pub fn spawn_named<F>(name: impl Into<String>, future: F) -> JoinHandle<F::Output>
where
    F: Future + 'static,
    F::Output: 'static,
{
    let name = name.into();
    let (body, handle) = join::task(name.clone(), future);
    // Dropping a body may run code of the target, so a refused one must outlive the borrow of the executor.
    let refused = current::with("spawn", |current| {
        if current.closing {
            return Some(body);
        }
        current.spawned.push(Spawned { name, body });
        None
    });
    drop(refused);
    handle
}
