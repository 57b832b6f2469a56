//! A node under the tracer.

use super::error::{NodeError, busy_max};
use super::step::{Race, TimeSlice, Written};
use misrule_launch::{ALL_NODES, report_sources};
use misrule_tracer::{Cause, End, Inexact, POLL_INTERVAL, Step, Stepped};
use misrule_world::{cancel, machine, outside};
use std::time::Duration;

/// The longest time slice. It is long because pausing a thread makes the replay inexact.
const SLICE: Duration = Duration::from_secs(1);

pub(super) struct Traced {
    /// `None` once it is killed.
    pub(super) program: Option<misrule_tracer::Traced>,
    /// The result of the last step, without its output.
    pub(super) last: Stepped,
    slice: TimeSlice,
    pub(super) is_urgent: bool,
    /// Whether it has never read its input.
    is_starting: bool,
}

impl Traced {
    pub(super) fn new(program: misrule_tracer::Traced, slice: &TimeSlice) -> Self {
        Self {
            program: Some(program),
            last: Stepped::default(),
            slice: slice.clone(),
            is_urgent: false,
            is_starting: true,
        }
    }

    /// Runs the node until all its threads are blocked.
    pub(super) fn step(&mut self, cause: Cause, race: Race, written: &mut Written) -> Result<(), NodeError> {
        // A long computation must not be slower on the simulated clock than on a real one.
        let least = if matches!(cause, Cause::Time) { POLL_INTERVAL } else { Duration::ZERO };
        let busy_max = busy_max(self.is_starting);
        let order = race.order.map(u64::from);
        let step = Step {
            probes: Vec::new(),
            cause,
            order,
            hold: race.hold,
            is_urgent: self.is_urgent,
            slice: self.slice.get(SLICE).max(least),
            busy_max,
        };
        let program = self.program.as_mut().ok_or(NodeError::Unwatched)?;
        let stepped = machine::own_code(|| program.step(step, &cancel::requested));
        self.last = stepped.map_err(|error| NodeError::unwatched(&error))?;
        report_sources(Some(ALL_NODES), &self.last.sources);
        written.output.append(&mut self.last.output);
        written.log.append(&mut self.last.log);
        written.calls.append(&mut self.last.calls);
        self.slice.adapt(self.last.has_spun);
        self.is_starting &= self.last.has_input;
        let is_unresponsive =
            self.last.has_input && self.last.due.is_none() && !self.last.is_held && !self.is_connected();
        match self.last.end {
            Some(End::Closed(status)) => Err(NodeError::ended(status)),
            Some(End::Busy) => Err(NodeError::busy(busy_max)),
            Some(End::Flood) => Err(NodeError::flood()),
            Some(End::Canceled) => Err(NodeError::Unwatched),
            None if is_unresponsive => Err(NodeError::new(
                "node-settles",
                "does not read its input: all its threads sleep without a timer",
            )),
            None => Ok(()),
        }
    }

    /// Whether the node has connected a real socket, through which something outside may wake it.
    pub(super) fn is_connected(&self) -> bool {
        self.last.inexact == Some(Inexact::Connect)
    }

    /// Why the node may be nondeterministic.
    pub(super) fn inexact(&self) -> Option<Inexact> {
        self.last.inexact
    }
}

impl Drop for Traced {
    /// The world drops nodes while the clock is simulated, but waiting for the tracer needs the real one.
    fn drop(&mut self) {
        machine::own_code(|| outside(|| self.program = None));
    }
}
