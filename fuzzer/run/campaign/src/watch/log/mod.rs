//! `MISRULE_LOG`: writes to standard error what a supervisor does.
//!
//! The code under test may run in the supervisor's process, and use `tracing` too. So the log's subscriber is
//! never the global one, and it is the thread's default only during one statement of the log. It therefore
//! sees no event of a node, and no other subscriber sees an event of the supervisor.

mod lines;

use lines::Lines;
use misrule_host::exit::Error;
use std::io::{self, Write};
use std::sync::LazyLock;
use tracing::{Dispatch, Level, Span, dispatcher};

const VARIABLE: &str = "MISRULE_LOG";

/// `None` without a log. Merely making a subscriber changes the levels and interests that `tracing` caches
/// for the whole process.
static SUBSCRIBER: LazyLock<Option<Dispatch>> = LazyLock::new(|| {
    // One write keeps the line whole. A closed standard error is no reason to stop.
    let print = |line: &str| _ = io::stderr().write_all(line.as_bytes());
    Some(Dispatch::new(Lines::new(wanted().ok()??, print)))
});

/// Refuses a value of `MISRULE_LOG` that is no level. Otherwise such a value only leaves the log off.
pub fn check() -> Result<(), Error> {
    wanted().map(drop)
}

fn wanted() -> Result<Option<Level>, Error> {
    let Ok(given) = std::env::var(VARIABLE) else { return Ok(None) };
    let wrong = || Error::Usage(format!("{VARIABLE}={given}: write error, warn, info, debug or trace"));
    level(&given).map(Some).ok_or_else(wrong)
}

/// A level by its name in any case, or by its number: 1 is `error`, and 5 is `trace`.
fn level(given: &str) -> Option<Level> {
    given.parse().ok()
}

/// Runs a macro of `tracing` that makes an event, if there is a log.
pub(crate) fn write(event: impl FnOnce()) {
    if let Some(subscriber) = &*SUBSCRIBER {
        dispatcher::with_default(subscriber, event);
    }
}

/// Runs a macro of `tracing` that makes a span, if there is a log.
///
/// Nobody enters a span, because the jobs of several workers overlap on the supervisor's thread. An event
/// names its span with `parent:`.
pub(crate) fn span(span: impl FnOnce() -> Span) -> Span {
    SUBSCRIBER.as_ref().map_or_else(Span::none, |subscriber| dispatcher::with_default(subscriber, span))
}

#[cfg(test)]
mod tests {
    use super::{Level, level};

    #[test]
    fn levels_have_names_and_numbers() {
        for (given, wanted) in
            [("info", Level::INFO), ("WARN", Level::WARN), ("1", Level::ERROR), ("5", Level::TRACE)]
        {
            assert_eq!(level(given), Some(wanted));
        }
        for wrong in ["", "off", "0", "6", "loud"] {
            assert_eq!(level(wrong), None, "{wrong}");
        }
    }
}
