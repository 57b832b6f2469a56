//! The tracer on Linux, and its public handles.
//!
//! To audit a call, start at `filter`, which says whether it stops. A server's call goes first to the handler
//! in `offer`, then to `server::calls`, and last to `calls`, which handles the calls of any program.

#![expect(clippy::cast_sign_loss, reason = "registers hold C's integers of either sign")]

mod addresses;
mod alarms;
mod attempt;
mod bpf;
mod breakpoints;
mod calls;
mod clock;
mod context;
mod copy;
mod debug;
mod descriptors;
mod effort;
mod failpoints;
mod fdinfo;
mod fifos;
mod files;
mod filter;
mod futex;
mod futex_vector;
mod handler;
mod ids;
mod image;
mod injector;
mod install;
mod journal;
mod layout;
mod lifecycle;
mod limits;
mod maps;
mod namespace;
mod network;
mod nondeterminism;
mod offer;
mod pacing;
mod processor;
mod proxy;
mod robust;
mod running;
mod scheduler;
mod server;
mod server_state;
mod signals;
mod sources;
mod streams;
mod sys;
mod tasks;
mod thread;
mod timeouts;
mod timers;
mod tracer;
mod tracer_thread;
mod watch;

pub use clock::Clock;
pub use copy::NodeCopy;
pub use debug::Core;
pub use filter::mapping_filter;
pub use handler::{Memory, OnSignal, Outcome, Reason, StoppedThread, Syscall, SyscallHandler};
pub use limits::Limits;
pub use maps::Mapping;
pub use namespace::{Life, Member, Namespace};
pub use processor::processor_features;
pub use server_state::Node;
pub use tracer_thread::Series;

use crate::step::{Cause, Identity, Reading, Step, Stepped};
use copy::Destination;
use std::io;
use std::process::Command;
use std::rc::Rc;
use tracer_thread::{Handle, TracerThread};

/// The first step of a program.
#[derive(Debug)]
struct FirstStep {
    input: Vec<u8>,
    before: Reading,
    after: Reading,
    stepped: Stepped,
}

#[derive(Debug)]
enum Progress {
    New,
    /// A copy. Its state is already past the first step, which the caller has yet to request.
    Restored(Rc<FirstStep>),
    /// It has taken only this step.
    AfterFirstStep(Rc<FirstStep>),
    Later,
}

/// A program on a simulated clock, with all processes that it starts. They run only in a step, and are killed
/// when this is dropped.
#[derive(Debug)]
pub struct Traced {
    handle: Handle,
    tracer_thread: Rc<TracerThread>,
    clock: Clock,
    identity: Identity,
    progress: Progress,
}

impl Traced {
    /// Starts a [`command`](crate::command), with pipes as its three streams. Its program begins in the first
    /// step.
    ///
    /// # Errors
    /// It cannot be started or traced.
    pub fn start(command: Command, clock: &Clock, identity: Identity) -> io::Result<Self> {
        Self::start_with(command, clock, identity, None)
    }

    /// Like [`start`](Self::start), for a program on a simulated node. It may close its output, and has no
    /// image.
    ///
    /// # Errors
    /// As for [`start`](Self::start).
    pub fn start_with(
        command: Command,
        clock: &Clock,
        identity: Identity,
        node: Option<Node>,
    ) -> io::Result<Self> {
        let tracer_thread = Rc::new(TracerThread::new()?);
        let own_clock = clock.clone();
        let handle = tracer_thread.run(move |programs| programs.start(command, own_clock, identity, node))?;
        Ok(Self { handle, tracer_thread, clock: clock.clone(), identity, progress: Progress::New })
    }

    /// Copies a program on a simulated node. Given the same steps, both behave the same from now on. `clock`
    /// and `node` must be copies of its own.
    ///
    /// # Errors
    /// The machine is out of a resource, or the program has something that cannot be copied, which the error
    /// names.
    pub fn copy(&self, clock: &Clock, node: Node, shared: &NodeCopy) -> io::Result<Self> {
        let destination = Destination { clock: clock.clone(), node, shared: shared.clone() };
        let key = self.handle.key;
        Ok(Self {
            handle: self.tracer_thread.run(move |programs| programs.copy(key, destination))?,
            tracer_thread: Rc::clone(&self.tracer_thread),
            clock: clock.clone(),
            identity: self.identity,
            progress: Progress::Later,
        })
    }

    /// The real ID of its first process.
    pub fn id(&self) -> u32 {
        self.handle.root.0.cast_unsigned()
    }

    /// The ID of its first process, as programs see it.
    pub fn virtual_id(&self) -> u32 {
        tasks::first_id(self.identity.number)
    }

    /// A core file of each process. The program notices nothing.
    ///
    /// # Errors
    /// A process was killed, or is too large.
    pub fn cores(&self) -> io::Result<Vec<Core>> {
        let key = self.handle.key;
        self.tracer_thread.run(move |programs| programs.cores(key))
    }

    /// Runs the program until all its threads are blocked. During a long step, this polls `is_canceled`.
    ///
    /// # Errors
    /// The tracer has lost track of the program, for example because the machine ran out of a resource. No
    /// step can follow.
    ///
    /// # Panics
    /// If this is the first step of a [copy](Image::start), and differs from the original's first step. Like
    /// all methods, it also passes on a panic of the tracer or of its handler.
    pub fn step(&mut self, step: Step, is_canceled: &dyn Fn() -> bool) -> io::Result<Stepped> {
        let before = self.clock.reading();
        let input = match &step {
            Step { cause: Cause::Input(input), order: None, hold: None, .. } => Some(input),
            _ => None,
        };
        match (std::mem::replace(&mut self.progress, Progress::Later), input) {
            (Progress::Restored(first), _) => {
                assert_eq!(
                    (input, before),
                    (Some(&first.input), first.before),
                    "a copy begins like its original"
                );
                self.clock.set(first.after);
                Ok(first.stepped.clone())
            }
            (Progress::New, Some(input)) => {
                let input = input.clone();
                let stepped = self.tracer_thread.step(&self.handle, step, is_canceled)?;
                let first =
                    FirstStep { input, before, after: self.clock.reading(), stepped: stepped.clone() };
                self.progress = Progress::AfterFirstStep(first.into());
                Ok(stepped)
            }
            _ => self.tracer_thread.step(&self.handle, step, is_canceled),
        }
    }

    /// Keeps the program as it is after its first step, which must be an input without a race.
    ///
    /// `None` at any other time, for a copy, and if a copy might differ: the program has had [side
    /// effects](Stepped::has_side_effects), or has a child process, shared memory, or an open file that
    /// cannot be recreated.
    pub fn image(&mut self) -> Option<Image> {
        let Progress::AfterFirstStep(first) = &self.progress else { return None };
        let key = self.handle.key;
        // Without an image, the caller only starts the program anew.
        let is_frozen = first.stepped.end.is_none()
            && self.tracer_thread.run(move |programs| programs.take_image(key)).is_ok();
        is_frozen.then(|| Image {
            tracer_thread: Rc::clone(&self.tracer_thread),
            identity: self.identity,
            first: Rc::clone(first),
        })
    }
}

impl Drop for Traced {
    fn drop(&mut self) {
        let key = self.handle.key;
        // This fails only if the tracer panics while the caller already unwinds.
        _ = self.tracer_thread.run(move |programs| {
            programs.kill(key);
            Ok(())
        });
    }
}

/// A snapshot of a program after its first step. Copies start from it, and skip that step.
#[derive(Debug)]
pub struct Image {
    tracer_thread: Rc<TracerThread>,
    identity: Identity,
    first: Rc<FirstStep>,
}

impl Image {
    /// Does what [`Traced::start`] would, for a program whose first step will be this input.
    ///
    /// `None` if the original started differently, if it or another copy still runs, or if the machine is out
    /// of a resource.
    pub fn start(&self, clock: &Clock, identity: Identity, input: &[u8]) -> Option<Traced> {
        if identity != self.identity || clock.reading() != self.first.before || input != self.first.input {
            return None;
        }
        let own_clock = clock.clone();
        let handle = self.tracer_thread.run(|programs| programs.copy_image(own_clock)).ok()?;
        let progress = Progress::Restored(Rc::clone(&self.first));
        Some(Traced {
            handle,
            tracer_thread: Rc::clone(&self.tracer_thread),
            clock: clock.clone(),
            identity,
            progress,
        })
    }
}
