//! Shows the progress and the log of a cluster that is slow to start.
//!
//! Only the first startup of a process is shown. After that the user knows how long one takes.

use crate::clock::Stopwatch;
use misrule_report::terminal::clean;
use misrule_world::outside;
use misrule_world::programs::{STARTUP_LISTENER, Startup};
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::io::Write as _;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// The time before the first note, and between two notes.
const NOTE_EVERY: Duration = Duration::from_secs(5);
/// A note has at most this many lines of the log.
const LINES_MAX: usize = 20;

/// `None` if nobody listens, or once the first startup is over.
static FIRST: Mutex<Option<FirstStartup>> = Mutex::new(None);

struct FirstStartup {
    show: fn(&str),
    /// `None` until it begins.
    since: Option<Stopwatch>,
    next_note: Duration,
    simulated: Duration,
    awaited: &'static str,
    log: VecDeque<String>,
    /// How many lines were logged since the last note.
    unshown: usize,
}

impl FirstStartup {
    /// Shows the state, and the last `lines` of the log.
    fn note(&mut self, state: &str, lines: usize) {
        let elapsed = self.since.map_or_default(Stopwatch::elapsed);
        let mut text = format!(
            "the cluster {state} after {} s ({:.3} simulated seconds), waiting for {}",
            elapsed.as_secs(),
            self.simulated.as_secs_f64(),
            self.awaited
        );
        if self.log.is_empty() {
            text.push_str("; its log is empty so far");
        }
        for line in self.log.iter().skip(self.log.len().saturating_sub(lines)) {
            let _ = write!(text, "\n  {}", clean(line));
        }
        self.unshown = 0;
        self.next_note = elapsed + NOTE_EVERY;
        (self.show)(&text);
    }
}

/// Passes the notes on this process's first startup to `show`.
pub fn watch(show: fn(&str)) {
    *FIRST.lock().unwrap_or_else(PoisonError::into_inner) = Some(FirstStartup {
        show,
        since: None,
        next_note: NOTE_EVERY,
        simulated: Duration::ZERO,
        awaited: "its programs",
        log: VecDeque::new(),
        unshown: 0,
    });
    let _ = STARTUP_LISTENER.set(|event| outside(|| listen(event)));
}

/// Writes a note to standard error. A step is running, so the session's stream is out of reach.
pub fn print(note: &str) {
    let _ = writeln!(std::io::stderr(), "{note}");
}

/// Shows a note if one is due. Call it while a step waits, since a busy program causes no events.
pub fn poll() {
    let mut first = FIRST.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(first) = first.as_mut() else { return };
    let Some(since) = first.since else { return };
    outside(|| {
        if since.elapsed() >= first.next_note {
            first.note("is still starting", first.unshown);
        }
    });
}

fn listen(event: Startup<'_>) {
    let mut slot = FIRST.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(first) = slot.as_mut() else { return };
    first.since.get_or_insert_with(Stopwatch::start);
    match event {
        Startup::Waits { now, awaited } => {
            first.simulated = now;
            first.awaited = awaited;
        }
        Startup::Logged(line) => {
            if first.log.len() == LINES_MAX {
                first.log.pop_front();
            }
            first.log.push_back(line.to_string().chars().take(400).collect());
            first.unshown += 1;
        }
        Startup::Stopped => {
            first.note("was stopped", LINES_MAX);
            *slot = None;
        }
        Startup::Ended => *slot = None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, FIRST, LINES_MAX, Mutex, Startup, listen, poll, watch};

    static NOTES: Mutex<Vec<String>> = Mutex::new(Vec::new());

    fn poll_when_due() {
        FIRST.lock().unwrap().as_mut().unwrap().next_note = Duration::ZERO;
        poll();
    }

    #[test]
    fn a_note_has_the_new_lines_of_the_first_startup() {
        watch(|note| NOTES.lock().unwrap().push(note.to_owned()));
        listen(Startup::Waits { now: Duration::from_millis(1_500), awaited: "a reply" });
        poll_when_due();
        (0..30).for_each(|number| listen(Startup::Logged(format_args!("line {number}"))));
        poll_when_due();
        listen(Startup::Logged(format_args!("\u{1b}last")));
        poll_when_due();
        listen(Startup::Stopped);
        // This is a later startup.
        listen(Startup::Stopped);

        let notes = NOTES.lock().unwrap();
        let lines: Vec<_> = notes.iter().map(|note| note.lines().count() - 1).collect();
        assert_eq!(lines, [0, LINES_MAX, 1, LINES_MAX]);
        assert!(notes[0].contains("(1.500 simulated seconds), waiting for a reply; its log is empty"));
        assert!(notes[1].ends_with("line 29"));
        assert!(notes[2].ends_with(r"\u{1b}last"));
        assert!(notes[3].starts_with("the cluster was stopped"));
    }
}
