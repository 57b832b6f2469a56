//! The exceptions that a server has logged, and has not exited of.

use crate::output::Line;
use misrule_launch::{Cause, without_secrets};
use std::collections::BTreeSet;
use std::time::Duration;

/// How Python, Java, Ruby and Rust say that an exception has ended a thread.
const THREAD_DIES: [&str; 4] =
    ["Exception in thread", "Exception ignored in thread", "terminated with exception", " panicked at "];

/// How much of a dead thread's stack a report quotes. The log has all.
const QUOTED_LINES: usize = 12;

/// What one server has logged.
#[derive(Clone, Default)]
pub(crate) struct Exceptions {
    /// The signatures of those in step 0. The cluster has served after them.
    survived: BTreeSet<String>,
    pub(crate) first: Option<(Duration, Cause)>,
    /// The first that has ended a thread of the process that runs now.
    pub(crate) of_thread: Option<DeadThread>,
}

#[derive(Clone)]
pub(crate) struct DeadThread {
    pub(crate) time: Duration,
    pub(crate) cause: Cause,
    /// The lines with its exception and its stack, each after a line break.
    pub(crate) quote: String,
}

impl DeadThread {
    /// `lines` begin with its death.
    fn new(time: Duration, cause: Cause, lines: &[Line]) -> Self {
        let stack = lines[cause.at + 1..].iter().take_while(|line| line.text.starts_with([' ', '\t']));
        let own = &lines[..cause.at + 1 + stack.count()];
        let quoted = own.iter().skip((cause.at + 1).saturating_sub(QUOTED_LINES)).take(QUOTED_LINES);
        let quote =
            quoted.flat_map(|line| ["\n".to_owned(), format!("{:.200}", without_secrets(&line.text))]);
        Self { time, cause, quote: quote.collect() }
    }
}

impl Exceptions {
    /// Takes the lines of one step of a server. `is_ready` is false in step 0.
    pub(crate) fn note(&mut self, lines: &[Line], now: Duration, is_ready: bool) {
        let exception = |lines: &[Line]| {
            let lines: Vec<_> = lines.iter().map(|line| without_secrets(&line.text)).collect();
            Cause::exception(&lines.iter().map(|line| &**line).collect::<Vec<_>>(), false)
        };
        if !is_ready {
            return self.survived.extend(exception(lines).map(|cause| cause.signature));
        }
        let new = |lines| exception(lines).filter(|it| !self.survived.contains(&it.signature));
        if self.first.is_none() {
            self.first = new(lines).map(|cause| (now, cause));
        }
        let dies = |line: &Line| THREAD_DIES.iter().any(|words| line.text.contains(words));
        if self.of_thread.is_none()
            && let Some(at) = lines.iter().position(dies)
        {
            self.of_thread = new(&lines[at..]).map(|cause| DeadThread::new(now, cause, &lines[at..]));
        }
    }
}
