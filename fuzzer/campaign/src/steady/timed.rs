//! Ends an execution after some wall time, or at a signal.

use misrule_host::clock::Stopwatch;
use misrule_host::interrupt;
use misrule_world::{Choice, Report, Run, Snapshot, Violation, Watch, forward_run};
use std::time::Duration;

/// A run whose first step after the time is up reports a violation, since nothing else ends an execution.
pub(super) struct Timed {
    run: Box<dyn Run>,
    watch: Stopwatch,
    patience: Duration,
    is_stopped: bool,
}

impl Timed {
    pub(super) fn new(run: Box<dyn Run>, patience: Duration) -> Self {
        Self { run, watch: Stopwatch::start(), patience, is_stopped: false }
    }

    /// Whether the violation of the execution is this run's, and none of the target.
    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped
    }
}

impl Run for Timed {
    forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.run.step(choice, report);
        // Ctrl-C may have reached the nodes too, so what they did last is no failure.
        if interrupt::requested() || report.violation.is_none() && self.watch.elapsed() >= self.patience {
            self.is_stopped = true;
            report.violation = Some(Violation::new("time", "ends-in-time", "the execution was stopped"));
        }
    }

    fn save(&self) -> Option<Snapshot> {
        None
    }

    fn restore(&mut self, _: &Snapshot, _: Watch) -> bool {
        false
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
