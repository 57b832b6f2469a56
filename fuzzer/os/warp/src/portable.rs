//! Other systems have no simulated clock: no value of these types exists there.

use std::io;
use std::process::{Child, ExitStatus};
use std::time::Duration;

/// Cannot be made on this system.
#[derive(Clone, Debug)]
pub enum Clock {}

/// Cannot be made on this system.
#[derive(Debug)]
pub enum Traced {}

#[expect(missing_docs, clippy::missing_errors_doc, reason = "documented on Linux")]
impl Clock {
    pub fn new() -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn now(&self) -> Duration {
        match *self {}
    }

    pub fn advance_to(&self, _time: Duration) {}
}

#[expect(missing_docs, clippy::missing_errors_doc, reason = "documented on Linux")]
impl Traced {
    pub fn attach(_child: &mut Child, clock: &Clock) -> io::Result<Self> {
        match *clock {}
    }

    pub fn due(&self) -> Option<Duration> {
        match *self {}
    }

    pub fn wake(&self) -> bool {
        match *self {}
    }

    pub fn end_naps(&self, _has_input: bool) -> bool {
        match *self {}
    }

    pub fn park(&self, _thread: u32) {}

    pub fn unpark(&self) {}

    pub fn needs_real_time(&self) -> bool {
        match *self {}
    }

    pub fn shortage(&self) -> Option<io::Error> {
        match *self {}
    }

    pub fn has(&self, _thread: u32) -> bool {
        match *self {}
    }

    pub fn threads(&self) -> Vec<u32> {
        match *self {}
    }

    pub fn ends(&self) -> u64 {
        match *self {}
    }

    pub fn status(&self) -> Option<ExitStatus> {
        match *self {}
    }

    pub fn kill(&mut self) {}

    pub(crate) fn join(&mut self) {
        match *self {}
    }
}
