//! The caller's side. Only the thread that has seized a process may trace it, so each program has a thread of its own. The caller
//! meanwhile [watches](watch) for threads that never stop.

#![expect(clippy::cast_sign_loss, reason = "registers hold C's integers of either sign")]

mod alarms;
mod attempt;
mod calls;
mod chance;
mod clock;
mod family;
mod files;
mod filter;
mod futex;
mod ids;
mod install;
mod journal;
mod running;
mod signals;
mod streams;
mod sys;
mod thread;
mod timeouts;
mod tracer;
mod turns;
mod watch;

pub use clock::Clock;

use crate::step::{Identity, Step, Stepped};
use std::io;
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{Builder, JoinHandle};
use tracer::Tracer;
use watch::{Watch, Watcher};

/// A program on a simulated clock, with all processes that it starts. They run only in a step, and are killed when this is dropped.
#[derive(Debug)]
pub struct Traced {
    id: u32,
    watch: Arc<Watch>,
    results: Receiver<io::Result<Stepped>>,
    tracer: Option<(Sender<Step>, JoinHandle<()>)>,
}

impl Traced {
    /// Starts a [`command`](crate::command), with pipes as its three streams. Its program begins in the first step.
    ///
    /// # Errors
    /// It cannot be started or traced.
    pub fn start(command: Command, clock: &Clock, identity: Identity) -> io::Result<Self> {
        let watch = Arc::new(Watch::default());
        let (steps, asked) = channel();
        let (answer, results) = channel();
        let (tell, told) = channel();
        let shared = Arc::clone(&watch);
        let clock = clock.clone();
        let processor = sys::processor();
        let trace = move || match Tracer::start(command, clock, identity, shared, processor) {
            Ok(mut tracer) => {
                _ = tell.send(Ok(tracer.root.0.cast_unsigned()));
                while asked.recv().is_ok_and(|step| answer.send(tracer.step(step)).is_ok()) {}
            }
            Err(error) => _ = tell.send(Err(error)),
        };
        let tracer = Builder::new().name("tracer".to_owned()).spawn(trace)?;
        let id = told.recv().map_err(io::Error::other)??;
        Ok(Self { id, watch, results, tracer: Some((steps, tracer)) })
    }

    /// The real ID of its first process.
    pub fn id(&self) -> u32 {
        self.id
    }

    /// Runs it until none of its threads can. `is_called_off` is asked now and then while that takes long.
    ///
    /// # Errors
    /// The tracer has lost track of it, as when the machine is short of something. No step can follow.
    pub fn step(&mut self, step: Step, is_called_off: &dyn Fn() -> bool) -> io::Result<Stepped> {
        let mut watcher = Watcher::new(&self.watch, &step);
        let (steps, _) = self.tracer.as_ref().ok_or(io::ErrorKind::BrokenPipe)?;
        steps.send(step).map_err(io::Error::other)?;
        loop {
            match self.results.recv_timeout(watcher.interval()) {
                Err(RecvTimeoutError::Timeout) => watcher.look(is_called_off()),
                result => return result.map_err(io::Error::other)?,
            }
        }
    }
}

impl Drop for Traced {
    fn drop(&mut self) {
        if let Some((steps, tracer)) = self.tracer.take() {
            drop(steps);
            _ = tracer.join();
        }
    }
}
