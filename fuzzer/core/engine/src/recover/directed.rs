//! A recovery that the target's checker directs step by step.
//!
//! A process target directs its own recovery, because rounds say nothing about nodes that keep time in
//! seconds.

use super::{Driver, Stop};
use crate::draw::clients::draw_argument;
use misrule_world::{Choice, Direction, EVENTUALLY, Rng, Violation};

impl Driver<'_> {
    /// Executes the checker's directions until one ends the recovery.
    pub(super) fn follow(&mut self, first: Direction) -> Stop {
        // The seed is fixed because the schedule records nothing of a recovery.
        let mut rng = Rng::new(0);
        let mut direction = first;
        loop {
            let choice = match direction {
                Direction::Step(choice) => choice,
                Direction::Request { node, operation, client } => {
                    let enabled = self.run.enabled();
                    let Some((_, kind)) = enabled.operations.get(usize::from(operation)) else {
                        return Stop::Inconclusive;
                    };
                    let argument = draw_argument(*kind, node, enabled, &mut rng);
                    Choice::Request { node, operation, argument, client }
                }
                Direction::Progressed => return Stop::Progressed,
                Direction::Stalled(time) => return self.stalled(self.stall_for(&time)),
                Direction::StalledBy { time, detail, remark } => {
                    let stall = self.stall_for(&time);
                    return self.stalled(Violation { detail, message: stall.message + &remark, ..stall });
                }
                Direction::Failed(stall) if stall.detail == EVENTUALLY => return self.stalled(stall),
                Direction::Failed(violation) => return Stop::Failed(violation),
                _ => return Stop::Inconclusive,
            };
            let before = self.steps;
            if let Err(stop) = self.step(choice) {
                return stop;
            }
            // After a choice without an effect the checker would ask for it again.
            let Some(next) = self.run.direct().filter(|_| self.steps > before) else {
                return Stop::Inconclusive;
            };
            direction = next;
        }
    }

    fn stalled(&self, stall: Violation) -> Stop {
        match self.standing() {
            // The simulator has lost messages that the core may have needed.
            Ok(standing) if standing.overflow > 0 => Stop::Inconclusive,
            Ok(_) => Stop::Stalled(stall),
            Err(stop) => stop,
        }
    }
}
