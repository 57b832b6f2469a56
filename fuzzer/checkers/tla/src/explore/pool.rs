//! Threads that each have a copy of the specification, since values are not shared between threads.

use crate::error::{ErrorKind, Fallible};
use crate::spec::Spec;
use std::sync::mpsc::{Receiver, Sender, channel};

/// How many jobs may wait for each worker.
const AHEAD: usize = 4;
/// A worker's stack size. It is large because comparing and dropping values is recursive.
const STACK: usize = 8 << 20;

/// Jobs go to the workers in turn, so their results come back in order.
pub(super) struct Pool<J, R> {
    workers: Vec<(Sender<J>, Receiver<R>)>,
    sent: usize,
    received: usize,
}

/// A worker's ends of the job and result channels.
pub(super) struct WorkerChannels<J, R>(Receiver<J>, Sender<R>);

impl<J, R> WorkerChannels<J, R> {
    /// Processes jobs until the pool is dropped.
    pub(super) fn serve(self, mut work: impl FnMut(J) -> R) {
        while self.0.recv().is_ok_and(|job| self.1.send(work(job)).is_ok()) {}
    }
}

impl<J, R> Pool<J, R> {
    pub(super) fn has_room(&self) -> bool {
        self.sent - self.received < AHEAD * self.workers.len()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.sent == self.received
    }

    pub(super) fn send(&mut self, job: J) {
        // `receive` detects a dead worker.
        _ = self.workers[self.sent % self.workers.len()].0.send(job);
        self.sent += 1;
    }

    /// The result of the oldest job. None if its worker has failed, which [`with_pool`] then reports.
    pub(super) fn receive(&mut self) -> Option<R> {
        assert!(!self.is_idle(), "a job was sent");
        self.received += 1;
        self.workers[(self.received - 1) % self.workers.len()].1.recv().ok()
    }
}

pub(super) fn with_pool<J: Send, R: Send>(
    spec: &Spec,
    count: usize,
    worker: impl Fn(&Spec, WorkerChannels<J, R>) -> Fallible<()> + Sync,
    work: impl FnOnce(&mut Pool<J, R>),
) -> Fallible<()> {
    let sources = spec.sources();
    let setup = spec.program.runtime.as_ref().map(|runtime| &runtime.setup);
    std::thread::scope(|scope| {
        let mut pool = Pool { workers: Vec::new(), sent: 0, received: 0 };
        let mut threads = Vec::new();
        for _ in 0..count {
            let (jobs, inbox) = channel();
            let (outbox, results) = channel();
            let start =
                || worker(&Spec::resolved(sources, setup.cloned(), false)?, WorkerChannels(inbox, outbox));
            let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, start);
            threads.push(thread.map_err(|error| {
                ErrorKind::Limit.at(spec.title, format!("cannot start a worker: {error}"))
            })?);
            pool.workers.push((jobs, results));
        }
        work(&mut pool);
        drop(pool);
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}
