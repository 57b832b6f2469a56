//! Prints the progress of a slow check at intervals.

use crate::clock::Stopwatch;
use crate::session::Session;
use std::time::Duration;

/// A pass over all schedules.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Twice,
    Fresh,
    Compared,
}

pub(super) struct Progress {
    stopwatch: Stopwatch,
    next: Duration,
    phase: Phase,
    done: u64,
    executions: u64,
}

impl Progress {
    const EVERY: Duration = Duration::from_secs(5);

    pub(super) fn start(executions: u64) -> Self {
        Self { stopwatch: Stopwatch::start(), next: Self::EVERY, phase: Phase::Twice, done: 0, executions }
    }

    /// Counts a finished schedule, and prints a progress line if one is due.
    pub(super) fn advance(&mut self, phase: Phase, session: &mut Session<'_>) {
        let line = self.count(phase);
        if self.stopwatch.elapsed() >= self.next {
            self.next = self.stopwatch.elapsed() + Self::EVERY;
            session.show_progress(&line);
        }
    }

    fn count(&mut self, phase: Phase) -> String {
        // A new process that ends early prints a report, whose lines are not schedules.
        self.done = if phase == self.phase { self.executions.min(self.done + 1) } else { 1 };
        self.phase = phase;
        let what = match phase {
            Phase::Twice => "run twice; a new process runs them next",
            Phase::Fresh => "run in the new process; they are compared next",
            Phase::Compared => "compared with the new process",
        };
        format!("{} of {} schedules {what}", self.done, self.executions)
    }
}

#[cfg(test)]
mod tests {
    use super::{Phase, Progress};

    #[test]
    fn each_phase_counts_its_own_schedules() {
        let mut progress = Progress::start(2);
        let phases = [Phase::Twice, Phase::Twice, Phase::Fresh, Phase::Fresh, Phase::Fresh, Phase::Compared];
        let lines = phases.map(|phase| progress.count(phase));
        assert_eq!(lines.each_ref().map(|line| &line[..1]), ["1", "2", "1", "2", "2", "1"]);
        assert_eq!(lines[5], "1 of 2 schedules compared with the new process");
    }
}
