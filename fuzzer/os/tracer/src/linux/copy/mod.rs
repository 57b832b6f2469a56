//! Copies a server between two steps, with all its processes. A snapshot is a copy that never runs.
//!
//! Each process forks, which copies its private memory. The fork then gets what `fork` leaves out or leaves
//! shared: threads, children, pending signals, real descriptors and shared memory. The original notices
//! nothing, even if the copy fails.

mod channel;
mod descriptors;
mod family;
mod memory;
mod node;
mod sockets;

pub use node::NodeCopy;

use super::clock::Clock;
use super::context::Context;
use super::injector::{Injector, copyable_if};
use super::server_state::Node;
use super::sys::{Queue, SignalInfo, Tid};
use super::tasks::Tracing;
use super::thread::{Awaited, Id, Next, State};
use super::tracer::Tracer;
use descriptors::{Epoll, OpenFiles};
use family::Forks;
use memory::Layout;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

/// Where a copy is to run.
pub(super) struct Destination {
    pub(super) clock: Clock,
    pub(super) node: Node,
    pub(super) shared: NodeCopy,
}

/// What is costly to find out about a program. It holds until the program's next step.
pub(super) struct Survey {
    contexts: BTreeMap<Id, Context>,
    layouts: BTreeMap<Id, Layout>,
}

impl Survey {
    pub(super) fn of(Tracer { tasks, .. }: &Tracer) -> io::Result<Self> {
        let mut survey = Self { contexts: BTreeMap::new(), layouts: BTreeMap::new() };
        for (id, thread) in &tasks.threads {
            let is_in_kernel = matches!(thread.state, State::Ready(Next::Cloned(_) | Next::Go(1..)))
                || matches!(thread.awaited(), Some(Awaited::Child(_)))
                || thread.fifo.is_some();
            copyable_if(!is_in_kernel, "a thread in the middle of `vfork`, a signal or opening a pipe")?;
            survey.contexts.insert(*id, Context::of(thread)?);
        }
        for (id, process) in &tasks.processes {
            copyable_if(tasks.threads.contains_key(id), "a process whose main thread has ended")?;
            copyable_if(process.tracing == Tracing::Off, "a process that its parent traces")?;
            survey.layouts.insert(*id, Layout::of(process.tid)?);
        }
        Ok(survey)
    }

    /// Makes calls in the main thread of one of the original's processes.
    fn borrow<R>(
        &self,
        original: &Tracer,
        process: Id,
        act: impl FnOnce(&Injector) -> io::Result<R>,
    ) -> io::Result<R> {
        self.contexts[&process].position.borrow(original.tasks.processes[&process].tid, act)
    }

    pub(super) fn copy(&self, original: &Tracer, to: Destination) -> io::Result<Tracer> {
        let Destination { clock, node, shared } = to;
        let shared = &mut *shared.lock();
        let streams = original.streams.copy()?;
        let mut copy = Tracer { clock, streams, watch: Arc::default(), ..original.clone() };
        copy.server().move_to(node);
        let mut forks = Forks::default();
        let mut files = OpenFiles::new(original, &copy.streams);
        for (id, layout) in &self.layouts {
            self.borrow(original, *id, |process| {
                let fork = layout.inherited_by(process, || forks.add(*id, process))?;
                files.replace(*id, process, &fork, shared)
            })?;
        }
        let epolls = files.finish();
        let mut memory_files = BTreeMap::new();
        for (id, layout) in &self.layouts {
            let fork = forks.of(*id);
            fork.replace_clock(&copy.clock)?;
            memory_files.append(&mut layout.unshare(&fork, &copy.server().memory_files, shared)?);
        }
        copy.server().memory_files = memory_files;
        forks.relate(&mut copy)?;
        let threads = start_threads(original, &forks)?;
        epolls.iter().try_for_each(Epoll::fill)?;
        for (id, thread) in threads {
            self.contexts[&id].restore_in(&thread)?;
            copy.thread(id).tid = thread.tid;
            copy.tasks.ids.insert(thread.tid, id);
        }
        self.layouts.keys().for_each(|id| copy.publish(*id));
        copy.tasks.assert_consistent();
        forks.keep();
        Ok(copy)
    }
}

/// Gives the forks their other threads, and their pending signals.
fn start_threads(original: &Tracer, forks: &Forks) -> io::Result<Vec<(Id, Injector)>> {
    let mut threads = Vec::new();
    for (id, thread) in &original.tasks.threads {
        let process = forks.of(thread.process);
        let new = process.thread_for(*id == thread.process)?;
        let ids = [process.tid.0 as u64, new.tid.0 as u64];
        // Only the receiver itself may queue a signal that claims to come from Linux.
        let queue = |call, ids: &[u64], info: SignalInfo| {
            let signal = info.signal as u64;
            new.call(call, &[ids, &[signal, new.put(&info.into_bytes())?]].concat())
        };
        for info in pending(thread.tid, Queue::OfThread)? {
            queue(libc::SYS_rt_tgsigqueueinfo, &ids, info)?;
        }
        if *id == thread.process {
            for info in pending(thread.tid, Queue::OfProcess)? {
                queue(libc::SYS_rt_sigqueueinfo, &ids[..1], info)?;
            }
        }
        threads.push((*id, new));
    }
    Ok(threads)
}

/// Their senders keep the original's real IDs, which the copy of the namespace still knows.
fn pending(tid: Tid, queue: Queue) -> io::Result<Vec<SignalInfo>> {
    let mut all = tid.pending(queue)?;
    all.retain(|info| info.signal != libc::SIGSTOP);
    Ok(all)
}
