//! Tells when a step of a node is over. Every limit counts the node's CPU time or its sleep, never the time that a busy machine
//! makes it wait.

use super::{Fault, Process};
use misrule_warp::{Traced, is_shortage};
use misrule_world::observe::is_followed;
use misrule_world::{cancel, machine};
use rustix::io::ioctl_fionread;
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

/// A node that computes or sleeps this long without reading its input hangs.
const DEAF_MAX: Duration = Duration::from_secs(10);
/// Before its first input it may compute this long: the command may compile the program.
const START_MAX: Duration = Duration::from_mins(2);
/// After this long without sleep or enough CPU time for a verdict, the execution is inconclusive.
const WATCH_MAX: Duration = Duration::from_mins(10);
/// How long to wait at first before looking again, and at most.
pub(super) const PAUSE: (Duration, Duration) = (Duration::from_micros(10), Duration::from_millis(1));
/// A node is blamed for sleeping only after this long. On a busy machine, all its processes may seem asleep for a moment.
const DOUBT: Duration = Duration::from_millis(50);
/// The bounds of a [`Slice`].
const SLICE: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(200));

/// The CPU time after which a node that does not sleep is taken to poll, and its step is over. If it was at work after all, it
/// goes on in a later step. The nodes of a run share this: it shrinks for programs that always use it up.
#[derive(Clone, Debug)]
pub(crate) struct Slice(Rc<Cell<Duration>>);

impl Default for Slice {
    fn default() -> Self {
        Self(Rc::new(Cell::new(SLICE.1)))
    }
}

impl Slice {
    fn scale(&self, sixteenths: u32) {
        self.0.set((self.0.get() * sixteenths / 16).clamp(SLICE.0, SLICE.1));
    }
}

/// What a node has used in one step.
#[derive(Default)]
struct Used {
    /// Its CPU time when the step turned out to be long, and when its slice began.
    step: Option<Duration>,
    slice: Option<Duration>,
    /// The length of its slice.
    allowed: Duration,
    /// Real time in which it did not sleep, and in which it slept with input to read.
    awake: Duration,
    asleep: Duration,
    has_spun: bool,
}

impl Process {
    /// Waits until all threads of the node sleep, and it has read its input or will not do so before a timer fires.
    ///
    /// In real time, a timer may wake the node right afterward. A specification must not see half of what it does then, so its
    /// output and its log are both read up to the same moment at which it slept.
    ///
    /// Returns whether the node was paused, after its [`Slice`] or the `least` CPU time if that is more.
    pub(super) fn settle(&mut self, least: Duration) -> Result<bool, Fault> {
        let mut used = Used { allowed: self.slice.0.get().max(least), ..Used::default() };
        let mut pause = PAUSE.0;
        loop {
            if cancel::requested() || used.awake > WATCH_MAX {
                return Err(Fault::Unwatched);
            }
            let had_input = self.has_input();
            let asleep = self.asleep()?;
            self.is_starting &= had_input;
            if let Some(runs) = asleep {
                // It may have slept because its output was full.
                let has_logged = is_followed() && self.read_log();
                if self.read()? | self.write()? || has_logged || had_input != self.has_input() {
                    continue;
                }
                if self.traced.as_ref().is_some_and(|traced| traced.end_naps(had_input)) {
                    pause = PAUSE.0;
                } else if !had_input || self.reads_later(&mut used)? {
                    self.slice.scale(if used.has_spun { 4 } else { 20 });
                    self.runs = runs;
                    return Ok(used.has_spun);
                }
            } else if pause == PAUSE.1 && self.spins(&mut used, had_input)? {
                self.slice.scale(4);
                return self.read().map(|_| true);
            } else {
                self.pause(pause);
                used.awake += pause;
                self.read()?;
                self.write()?;
                pause = (pause * 2).min(PAUSE.1);
            }
        }
    }

    /// As [`Threads::asleep`](super::Threads::asleep). A parent hears of a child's end only after the tracer, and sleeps until then.
    fn asleep(&mut self) -> Result<Option<u64>, Fault> {
        let ends = self.traced.as_ref().map(Traced::ends);
        let asleep = self.threads.asleep().map_err(|error| unwatched(&error))?;
        let Some(traced) = &self.traced else { return Ok(asleep) };
        if let Some(error) = traced.shortage() {
            return Err(unwatched(&error));
        }
        // A shell may wait for the output of a process whose parent has ended. Only the tracer knows that one.
        if asleep.is_some() && traced.threads().into_iter().any(|thread| self.threads.adopt(thread)) {
            return Ok(None);
        }
        Ok(asleep.filter(|_| {
            !self.threads.ended().any(|process| traced.has(process)) && ends == Some(traced.ends())
        }))
    }

    /// Whether the node has not read all that it was given.
    fn has_input(&self) -> bool {
        !self.unsent.is_empty() || ioctl_fionread(&self.stdin).is_ok_and(|unread| unread > 0)
    }

    /// The node sleeps with input to read. Returns whether its step is over all the same.
    fn reads_later(&mut self, used: &mut Used) -> Result<bool, Fault> {
        match self.traced.as_ref().map(|traced| (traced, traced.due())) {
            // The thread that reads may need a timer to get its turn, or the node hangs.
            Some((traced, Some(due))) if used.has_spun => {
                self.clock.advance_to(due);
                traced.wake();
            }
            Some((_, Some(_))) => return Ok(true),
            Some((traced, None)) if !traced.needs_real_time() && used.asleep > DOUBT => {
                return Err(self.fault(
                    "node-settles",
                    "does not read its input: all its threads sleep without a timer",
                ));
            }
            _ if used.asleep > DEAF_MAX => {
                return Err(self
                    .fault("node-settles", &format!("has not read its input for {} s", DEAF_MAX.as_secs())));
            }
            _ => {
                self.pause(PAUSE.1);
                used.asleep += PAUSE.1;
            }
        }
        Ok(false)
    }

    /// Some thread of the node runs. Once it has used up its slice, it is parked; in real time the step is over instead.
    fn spins(&mut self, used: &mut Used, has_input: bool) -> Result<bool, Fault> {
        let computed = self.threads.computed();
        let longest = if self.is_starting { START_MAX } else { DEAF_MAX };
        if computed.saturating_sub(*used.step.get_or_insert(computed)) > longest {
            let text = format!("is still busy {} s after its last input", longest.as_secs());
            return Err(self.fault("node-settles", &text));
        }
        if self.is_starting || computed.saturating_sub(*used.slice.get_or_insert(computed)) < used.allowed {
            return Ok(false);
        }
        used.slice = Some(computed);
        used.has_spun = true;
        let Some(traced) = &self.traced else { return Ok(!has_input) };
        self.threads.awake().for_each(|thread| traced.park(thread));
        Ok(false)
    }
}

/// Gives up watching a node. If the machine has run short of something, the next execution would too, so the command ends.
fn unwatched(error: &io::Error) -> Fault {
    if is_shortage(error) {
        machine::fails(format_args!(
            "a node cannot be watched: {error}; each of its threads takes three descriptors"
        ));
    }
    Fault::Unwatched
}
