//! Threads that each have a copy of the specification, since values are not shared between threads.

use crate::error::{ErrorKind, Fallible};
use crate::spec::Spec;
use crossbeam_channel::{Receiver, Sender, bounded, unbounded};
use std::collections::VecDeque;

/// How many jobs may wait for each worker.
const AHEAD: usize = 4;
/// A worker's stack size. It is large because comparing and dropping values is recursive.
const STACK: usize = 8 << 20;

/// The workers share one queue, so a long job holds up no other. Each job has a channel for its result, which
/// keeps the results in the order of the jobs.
pub(super) struct Pool<J, R> {
    jobs: Sender<(J, Sender<R>)>,
    results: VecDeque<Receiver<R>>,
    workers: usize,
}

/// A worker's end of the queue.
pub(super) struct Jobs<J, R>(Receiver<(J, Sender<R>)>);

impl<J, R> Jobs<J, R> {
    /// Processes jobs until the pool is dropped.
    pub(super) fn serve(self, mut work: impl FnMut(J) -> R) {
        while self.0.recv().is_ok_and(|(job, result)| result.send(work(job)).is_ok()) {}
    }
}

impl<J, R> Pool<J, R> {
    pub(super) fn has_room(&self) -> bool {
        self.results.len() < AHEAD * self.workers
    }

    pub(super) fn is_idle(&self) -> bool {
        self.results.is_empty()
    }

    pub(super) fn send(&mut self, job: J) {
        let (sender, result) = bounded(1);
        // Without a worker the queue drops its jobs, and `receive` finds their channels closed.
        _ = self.jobs.send((job, sender));
        self.results.push_back(result);
    }

    /// The result of the oldest job. None if its worker has failed, which [`with_pool`] then reports.
    pub(super) fn receive(&mut self) -> Option<R> {
        self.results.pop_front().expect("a job was sent").recv().ok()
    }
}

pub(super) fn with_pool<J: Send, R: Send>(
    spec: &Spec,
    count: usize,
    worker: impl Fn(&Spec, Jobs<J, R>) -> Fallible<()> + Sync,
    work: impl FnOnce(&mut Pool<J, R>),
) -> Fallible<()> {
    let sources = spec.sources();
    let setup = spec.program.runtime.as_ref().map(|runtime| &runtime.setup);
    std::thread::scope(|scope| {
        let (jobs, queue) = unbounded();
        let mut pool = Pool { jobs, results: VecDeque::new(), workers: count };
        let mut threads = Vec::new();
        for _ in 0..count {
            let jobs = Jobs(queue.clone());
            let start = || worker(&Spec::resolved(sources, setup.cloned(), false)?, jobs);
            let thread = std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, start);
            threads.push(thread.map_err(|error| {
                ErrorKind::Limit.at(spec.title, format!("cannot start a worker: {error}"))
            })?);
        }
        // The queue closes with its last reader, so only workers may hold it.
        drop(queue);
        work(&mut pool);
        drop(pool);
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}
