//! The exceptions that a server has logged, and has not exited of.

use crate::output::Line;
use misrule_launch::{Cause, DeadThread, without_secrets};
use std::collections::BTreeSet;
use std::time::Duration;

/// What one server has logged, and when.
#[derive(Clone, Default)]
pub(crate) struct Exceptions {
    /// The signatures of those in step 0. The cluster has served after them.
    survived: BTreeSet<String>,
    pub(crate) first: Option<(Duration, Cause)>,
    /// The first that has ended a thread of the process that runs now.
    pub(crate) of_thread: Option<(Duration, DeadThread)>,
}

impl Exceptions {
    /// Takes the lines of one step of a server. `is_ready` is false in step 0.
    pub(crate) fn note(&mut self, lines: &[Line], now: Duration, is_ready: bool) {
        let lines: Vec<_> = lines.iter().map(|line| without_secrets(&line.text)).collect();
        let lines: Vec<&str> = lines.iter().map(|line| &**line).collect();
        if !is_ready {
            return self.survived.extend(Cause::exception(&lines, false).map(|cause| cause.signature));
        }
        let is_new = |cause: &Cause| !self.survived.contains(&cause.signature);
        if self.first.is_none() {
            self.first = Cause::exception(&lines, false).filter(is_new).map(|cause| (now, cause));
        }
        if self.of_thread.is_none() {
            self.of_thread = DeadThread::of(&lines).filter(|it| is_new(&it.cause)).map(|it| (now, it));
        }
    }
}
