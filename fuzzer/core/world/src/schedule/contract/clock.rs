//! The part of a contract that is about time.

use std::fmt;

/// The guarantees of the contract about time. Text form: `clock=within-10%,delay=5,jumps=50`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockContract {
    /// By how many percent a node's clock may run too fast or too slow, 0 to 90. With `None`, timers are
    /// free: they fire at any time and in any order.
    pub within: Option<u8>,
    /// The longest delay of a deliverable message in ticks, 1 to 1,000,000. `None` for no limit.
    pub delay: Option<u32>,
    /// By how many ticks a node's clock may jump at once, forward or back, 0 to 1,000,000.
    pub jumps: u32,
}

/// The contract words about time, each with its help text.
pub(crate) const WORDS: [(&str, &str); 4] = [
    ("clock=free", "timers fire at any time and in any order (the default)"),
    ("clock=within-0..90%", "timers fire in the order of time; clocks run at most N % too fast or too slow"),
    ("delay=1..1000000", "with such a clock: messages arrive within N ticks"),
    ("jumps=0..1000000", "with such a clock: it may jump by at most N ticks at once, forward or back"),
];

impl ClockContract {
    /// Applies one word. `None` if it is not about time. Naming the clock also resets delay and jumps.
    pub(crate) fn put(&mut self, word: &str) -> Option<()> {
        if word == "clock=free" {
            *self = Self::default();
        } else if let Some(percent) = word.strip_prefix("clock=within-") {
            let within = Some(number(percent.strip_suffix('%')?, 0, 90)? as u8);
            *self = Self { within, ..Self::default() };
        } else if let Some(ticks) = word.strip_prefix("jumps=") {
            self.jumps = number(ticks, 0, 1_000_000)?;
        } else {
            self.delay = Some(number(word.strip_prefix("delay=")?, 1, 1_000_000)?);
        }
        Some(())
    }

    /// Why the fields contradict each other, if they do.
    pub(crate) fn contradiction(&self) -> Option<&'static str> {
        let lacks = (self.delay.is_some() || self.jumps > 0) && self.within.is_none();
        lacks.then_some("`delay` and `jumps` count ticks, and with `clock=free` there are none")
    }
}

impl fmt::Display for ClockContract {
    /// Writes a comma before each word, and nothing if timers are free.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(percent) = self.within {
            write!(f, ",clock=within-{percent}%")?;
        }
        if let Some(delay) = self.delay {
            write!(f, ",delay={delay}")?;
        }
        if self.jumps > 0 { write!(f, ",jumps={}", self.jumps) } else { Ok(()) }
    }
}

fn number(text: &str, min: u32, max: u32) -> Option<u32> {
    text.parse().ok().filter(|number| (min..=max).contains(number))
}
