//! Other systems have no tracer: no value of these types exists there.

use crate::step::{Identity, Reading, Step, Stepped};
use std::io;
use std::process::Command;
use std::time::Duration;

/// Cannot be made on this system.
#[derive(Clone, Debug)]
pub enum Clock {}

/// Cannot be made on this system.
#[derive(Debug)]
pub enum Traced {}

/// Cannot be made on this system.
#[derive(Debug)]
pub enum Image {}

#[expect(missing_docs, clippy::missing_errors_doc, reason = "documented on Linux")]
impl Clock {
    pub fn new(_seed: u64) -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn now(&self) -> Duration {
        match *self {}
    }

    pub fn reading(&self) -> Reading {
        match *self {}
    }

    pub fn advance_to(&self, _time: Duration) {}
}

#[expect(missing_docs, clippy::missing_errors_doc, reason = "documented on Linux")]
impl Traced {
    pub fn start(_command: Command, clock: &Clock, _identity: Identity) -> io::Result<Self> {
        match *clock {}
    }

    pub fn image(&mut self) -> Option<Image> {
        match *self {}
    }

    pub fn id(&self) -> u32 {
        match *self {}
    }

    pub fn step(&mut self, _step: Step, _is_called_off: &dyn Fn() -> bool) -> io::Result<Stepped> {
        match *self {}
    }
}

#[expect(missing_docs, reason = "documented on Linux")]
impl Image {
    pub fn start(&self, _clock: &Clock, _identity: Identity, _input: &[u8]) -> Option<Traced> {
        match *self {}
    }
}
