//! The tracer on Linux, and its public handles.

#![expect(clippy::cast_sign_loss, reason = "registers hold C's integers of either sign")]

mod addresses;
mod alarms;
mod attempt;
mod calls;
mod chance;
mod clock;
mod family;
mod fifos;
mod files;
mod filter;
mod futex;
mod host;
mod hosted;
mod ids;
mod image;
mod install;
mod journal;
mod running;
mod seat;
mod signals;
mod streams;
mod sys;
mod thread;
mod timeouts;
mod tracer;
mod turns;
mod watch;

pub use clock::Clock;
pub use host::{Asked, Host, Memory, OnSignal, Outcome, Stopped};
pub use seat::Series;

use crate::step::{Cause, Identity, Reading, Step, Stepped};
use seat::{Order, Seat};
use std::io;
use std::process::Command;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

/// The first step of a program.
#[derive(Debug)]
struct First {
    input: Vec<u8>,
    before: Reading,
    after: Reading,
    stepped: Stepped,
}

#[derive(Debug)]
enum Age {
    New,
    /// A copy. Its state is already past the first step, which the caller has yet to request.
    Ahead(Rc<First>),
    /// It has taken only this step.
    Young(Rc<First>),
    Old,
}

/// A program on a simulated clock, with all processes that it starts. They run only in a step, and are killed when this is dropped.
#[derive(Debug)]
pub struct Traced {
    id: u32,
    seat: Rc<Seat>,
    clock: Clock,
    identity: Identity,
    age: Age,
}

impl Traced {
    /// Starts a [`command`](crate::command), with pipes as its three streams. Its program begins in the first step.
    ///
    /// # Errors
    /// It cannot be started or traced.
    pub fn start(command: Command, clock: &Clock, identity: Identity) -> io::Result<Self> {
        Self::start_with(command, clock, identity, None)
    }

    /// Like [`start`](Self::start), with a handler that may answer system calls. Such a program may close its output, and has no image.
    ///
    /// # Errors
    /// As for [`start`](Self::start).
    pub fn start_with(
        command: Command,
        clock: &Clock,
        identity: Identity,
        host: Option<Arc<Mutex<dyn Host>>>,
    ) -> io::Result<Self> {
        let seat = Rc::new(Seat::new()?);
        let id = seat.order(Order::Start(command.into(), clock.clone(), identity, host))?.0.cast_unsigned();
        Ok(Self { id, seat, clock: clock.clone(), identity, age: Age::New })
    }

    /// The real ID of its first process.
    pub fn id(&self) -> u32 {
        self.id
    }

    /// Runs the program until all its threads are blocked. During a long step, this polls `is_called_off`.
    ///
    /// # Errors
    /// The tracer has lost track of the program, for example because the machine ran out of a resource. No step can follow.
    ///
    /// # Panics
    /// If this is the first step of a [copy](Image::start), and differs from the original's first step.
    pub fn step(&mut self, step: Step, is_called_off: &dyn Fn() -> bool) -> io::Result<Stepped> {
        let before = self.clock.reading();
        let input = match &step {
            Step { cause: Cause::Input(input), order: None, hold: None, .. } => Some(input),
            _ => None,
        };
        match (std::mem::replace(&mut self.age, Age::Old), input) {
            (Age::Ahead(first), _) => {
                assert_eq!(
                    (input, before),
                    (Some(&first.input), first.before),
                    "a copy begins like its original"
                );
                self.clock.set(first.after);
                Ok(first.stepped.clone())
            }
            (Age::New, Some(input)) => {
                let input = input.clone();
                let stepped = self.seat.step(step, is_called_off)?;
                let first = First { input, before, after: self.clock.reading(), stepped: stepped.clone() };
                self.age = Age::Young(first.into());
                Ok(stepped)
            }
            _ => self.seat.step(step, is_called_off),
        }
    }

    /// Keeps the program as it is after its first step, which must be an input without a race.
    ///
    /// `None` at any other time, for a copy, and if a copy might differ: the program has had [side effects](Stepped::is_entangled), or has a child process, shared memory, or an open file that cannot be recreated.
    pub fn image(&mut self) -> Option<Image> {
        let Age::Young(first) = &self.age else { return None };
        let is_frozen = first.stepped.end.is_none() && self.seat.order(Order::Freeze).is_ok();
        is_frozen.then(|| Image {
            seat: Rc::clone(&self.seat),
            identity: self.identity,
            first: Rc::clone(first),
        })
    }
}

impl Drop for Traced {
    fn drop(&mut self) {
        _ = self.seat.order(Order::Kill);
    }
}

/// A snapshot of a program after its first step. Copies start from it, and skip that step.
#[derive(Debug)]
pub struct Image {
    seat: Rc<Seat>,
    identity: Identity,
    first: Rc<First>,
}

impl Image {
    /// Does what [`Traced::start`] would, for a program whose first step will be this input.
    ///
    /// `None` if the original started differently, if it or another copy still runs, or if the machine is out of a resource.
    pub fn start(&self, clock: &Clock, identity: Identity, input: &[u8]) -> Option<Traced> {
        if identity != self.identity || clock.reading() != self.first.before || input != self.first.input {
            return None;
        }
        let id = self.seat.order(Order::Copy(clock.clone())).ok()?.0.cast_unsigned();
        let age = Age::Ahead(Rc::clone(&self.first));
        Some(Traced { id, seat: Rc::clone(&self.seat), clock: clock.clone(), identity, age })
    }
}
