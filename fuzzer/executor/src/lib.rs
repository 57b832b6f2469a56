//! A deterministic executor in which nothing happens by itself. One thread polls the tasks of one node. The
//! caller decides which ready task runs next, which timer fires and which storage operation completes, so an
//! adapter can leave these decisions to the schedule.
//!
//! Code under test calls [`spawn`], [`sleep`], [`timeout`], [`Instant::now`], [`completion`] and [`random`].
//! They find the executor through a thread-local, because the runtime traits of libraries have functions
//! without a receiver. The caller owns one [`Executor`] for each node, and drops it with all its tasks when
//! the node crashes.
//!
//! ```
//! use misrule_executor::{Executor, completion, spawn};
//! use std::sync::{Arc, Mutex};
//!
//! // A counter whose increment is torn by a write that takes time.
//! async fn increment(counter: Arc<Mutex<u32>>) {
//!     let seen = *counter.lock().unwrap();
//!     completion("write").await;
//!     *counter.lock().unwrap() = seen + 1;
//! }
//!
//! let counter = Arc::new(Mutex::new(0));
//! let mut executor = Executor::default();
//! for _ in 0..2 {
//!     let counter = counter.clone();
//!     executor.enter(|| spawn(increment(counter)));
//! }
//! executor.settle(|_ready| 0).unwrap();
//! assert_eq!(executor.events().len(), 2);
//! while let Some(write) = executor.events().first().map(|event| event.id) {
//!     executor.fire(write);
//!     executor.settle(|_ready| 0).unwrap();
//! }
//! // One increment is lost, in each run.
//! assert_eq!(*counter.lock().unwrap(), 1);
//! ```
//!
//! # Time
//!
//! An [`Instant`] counts from the start of its executor. Time stands still until [`Executor::fire`] fires a
//! timer, which advances the clock to the timer's deadline unless that has passed. So, like a real timer, it
//! is never early and may be late. A [`Sleep`] is never ready before it is fired, even if its deadline has
//! passed.
//!
//! # `tokio::select!`
//!
//! You can use the channels and locks of `tokio::sync`, which need no runtime. `select!` without `biased`
//! starts at a random branch, and tokio's generator can be seeded only with `--cfg tokio_unstable`. This
//! matters only if two branches are ready in the same poll.
//!
//! A `select!` between a channel and a timer or completion is deterministic: an event fires only while its
//! task is blocked, and the task then runs at once. For a `select!` between two channels, write `biased;`, or
//! call [`Executor::settle`] inside a seeded tokio runtime (`Builder::rng_seed`).
//!
//! # Limits
//!
//! The executor has no I/O, threads or tokio timers. Code that calls `tokio::spawn` or `tokio::time::sleep`
//! directly must be changed, for example to go through a runtime trait. A panic in a task is not caught: it
//! unwinds out of the call that polled the task, and the world reports it.

mod blocked;
mod current;
mod event;
mod executor;
mod instant;
mod join;
mod lock;
mod name;
mod oneshot;
mod pending;
mod spawn;
mod task;

pub use blocked::{Deadlock, TaskInfo, Wait};
pub use current::random;
pub use event::{
    Completion, Elapsed, Event, Sleep, Timeout, completion, sleep, sleep_until, timeout, timeout_at,
};
pub use executor::{Endless, Executor, POLLS_MAX};
pub use instant::Instant;
pub use join::{JoinError, JoinHandle};
pub use oneshot::{OneshotReceiver, OneshotSender, RecvError, oneshot};
pub use pending::{EventId, EventKind};
pub use spawn::{spawn, spawn_named};
