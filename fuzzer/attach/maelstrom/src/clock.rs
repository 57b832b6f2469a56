//! The time of one execution.

use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

/// The time since an execution began. Copies share it.
#[derive(Clone, Debug)]
pub(crate) enum Clock {
    /// Nodes read this clock, and their sleeps end when misrule says so.
    Simulated(misrule_tracer::Clock),
    /// Nodes run in real time. This counts only the time that misrule has waited on purpose, so a busy
    /// machine does not use up a node's time.
    Real(Rc<Cell<Duration>>),
}

impl Clock {
    pub(crate) fn new(is_simulated: bool, seed: u64) -> io::Result<Self> {
        if is_simulated { misrule_tracer::Clock::new(seed).map(Self::Simulated) } else { Ok(Self::default()) }
    }

    pub(crate) fn is_simulated(&self) -> bool {
        matches!(self, Self::Simulated(_))
    }

    pub(crate) fn now(&self) -> Duration {
        match self {
            Self::Simulated(clock) => clock.now(),
            Self::Real(waited) => waited.get(),
        }
    }

    /// The state that determines a node's next clock reading; `None` in real time.
    pub(crate) fn state(&self) -> Option<misrule_tracer::Reading> {
        let Self::Simulated(clock) = self else { return None };
        Some(clock.reading())
    }

    /// Sets the time, unless it is later already.
    pub(crate) fn advance_to(&self, time: Duration) {
        match self {
            Self::Simulated(clock) => clock.advance_to(time),
            Self::Real(waited) => waited.set(waited.get().max(time)),
        }
    }
}

impl Default for Clock {
    fn default() -> Self {
        Self::Real(Rc::default())
    }
}
