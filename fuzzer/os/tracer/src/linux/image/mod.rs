//! Copies a program at a stop, which is far quicker than starting an interpreter.
//!
//! An image is a fork of the program that never runs. A copy is a fork of the image, with new threads and new
//! open files. The program knows only virtual IDs, and none of its threads sleeps in the kernel, so it sees
//! no difference.
//!
//! The module [`copy`](super::copy) could do this too, but it examines the open files for each copy, and
//! passes them through a socket. That costs a small program a quarter more time for each copy, and twice the
//! time for its image. It also needs Linux's module `unix_diag` for a pair of sockets.
//!
//! An image serves only executions with the same seed. Language runtimes draw their random seeds at startup,
//! and a replay, which has no image, must reach the same state from a fresh start.

mod descriptors;

use super::clock::{self, Clock};
use super::context::Context;
use super::injector::{Injector, SIBLING};
use super::maps::Mapping;
use super::signals::Masks;
use super::sys::{Tid, succeeded};
use super::thread::Id;
use super::tracer::Tracer;
use crate::step::Inexact;
use descriptors::{Descriptors, require};
use libc::c_int;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct Frozen {
    process: Injector,
    /// Its real IDs are those of the original.
    tracer: Tracer,
    /// In the order of the tracer's threads.
    contexts: Vec<Context>,
    descriptors: Descriptors,
    directory: PathBuf,
}

/// Whether copies would write to this memory together.
fn is_shared(mapping: &Mapping) -> bool {
    let may_change = mapping.has('w') || mapping.name.ends_with("(deleted)");
    mapping.range.start != clock::START && mapping.has('s') && may_change
}

/// The ID of the program's only process, if that can be copied.
fn copyable_process(tracer: &mut Tracer) -> io::Result<Id> {
    let id = tracer.tasks.ids[&tracer.tasks.root];
    require(
        !tracer.findings.has_side_effects
            && tracer.findings.journal.is_none()
            && tracer.findings.inexact <= Some(Inexact::Addresses),
    )?;
    require(
        tracer.tasks.processes.len() == 1
            && tracer.tasks.threads.contains_key(&id)
            && !tracer.streams.has_input(),
    )?;
    for thread in tracer.tasks.threads.values() {
        require(thread.wait().is_some() && !Masks::of(thread.tid)?.has_any)?;
    }
    require(!Mapping::all_of(tracer.tasks.root)?.iter().any(is_shared))?;
    // The program must have no zombie child, which it might still wait for.
    let options = (libc::WEXITED | libc::WNOHANG | libc::WNOWAIT | libc::__WALL) as u64;
    let result = tracer.inject(id, libc::SYS_waitid, &[libc::P_ALL.into(), 0, 0, options])?;
    require(result == -i64::from(libc::ECHILD)).map(|()| id)
}

impl Frozen {
    /// Takes an image. The program notices nothing, even if this fails.
    pub(super) fn of(tracer: &mut Tracer) -> io::Result<Self> {
        let first = copyable_process(tracer)?;
        let directory = fs::read_link(format!("/proc/{}/cwd", tracer.tasks.root.0))?;
        let contexts = tracer.tasks.threads.values().map(Context::of).collect::<io::Result<_>>()?;
        let tid = Tid(succeeded(tracer.inject(first, libc::SYS_clone, &[SIBLING as u64])?)? as c_int);
        if !tracer.tasks.early.remove(&tid) {
            tid.next_stop()?;
        }
        let process = Injector::new(tid)?;
        let descriptors = Descriptors::take(&process, tracer).inspect_err(|_| process.kill())?;
        Ok(Self { process, tracer: tracer.clone(), contexts, descriptors, directory })
    }

    /// The original and earlier copies must have ended, since all have the same three pipes.
    pub(super) fn copy(&self, clock: Clock, processor: Option<usize>) -> io::Result<Tracer> {
        self.process.tid.pin_to(processor);
        let process = self.process.spawn(SIBLING)?;
        self.restore(&process, clock).inspect_err(|_| process.kill())
    }

    fn restore(&self, process: &Injector, clock: Clock) -> io::Result<Tracer> {
        let mut tracer = self.tracer.clone();
        tracer.tasks.root = process.tid;
        tracer.clock = clock;
        tracer.watch = Arc::default();
        tracer.streams.empty()?;
        process.replace_clock(&tracer.clock)?;
        // The caller may have removed and recreated the working directory.
        process.call(libc::SYS_chdir, &[process.put(self.directory.as_os_str().as_bytes())?])?;
        self.descriptors.restore_in(process)?;
        // The first thread starts the others, so it comes last.
        for ((id, thread), context) in tracer.tasks.threads.iter_mut().zip(&self.contexts).rev() {
            let injector = process.thread_for(*id == thread.process)?;
            context.restore_in(&injector)?;
            thread.tid = injector.tid;
        }
        tracer.tasks.ids = tracer.tasks.threads.iter().map(|(id, thread)| (thread.tid, *id)).collect();
        tracer.tasks.processes.values_mut().for_each(|own| own.tid = process.tid);
        Ok(tracer)
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        self.process.kill();
    }
}
