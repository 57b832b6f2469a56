//! In a worker process: shows the supervisor that steps are being taken, and hears whether it wants them to
//! stop.
//!
//! Jobs report between executions, and one execution may last longer than a worker may be silent. That is no
//! hang of the target.

use misrule_world::{Choice, Report, Run, Snapshot, Target, Watch, outside};
use std::sync::OnceLock;

/// The supervisor is asked once in so many steps.
const STEPS_BETWEEN: u32 = 16;

/// Talks to the supervisor. Only a worker has it.
static BEAT: OnceLock<fn() -> bool> = OnceLock::new();

/// Makes this process a worker. `beat` sends a pulse if one is due, and says whether the order was stopped.
pub fn connect(beat: fn() -> bool) {
    let _ = BEAT.set(beat);
}

/// Whether this is a worker whose order was stopped. Sends a pulse if one is due.
pub fn is_stopped() -> bool {
    BEAT.get().is_some_and(|beat| beat())
}

/// The target, whose steps show that its worker lives. Outside a worker it is unchanged.
pub fn with_pulse(target: Target) -> Target {
    if BEAT.get().is_none() {
        return target;
    }
    target.wrapped(|run| Ok(Box::new(Pulse { run, steps: 0 })))
}

struct Pulse {
    run: Box<dyn Run>,
    steps: u32,
}

impl Run for Pulse {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.steps = (self.steps + 1) % STEPS_BETWEEN;
        if self.steps == 0 {
            outside(is_stopped);
        }
        self.run.step(choice, report);
    }

    fn save(&self) -> Option<Snapshot> {
        self.run.save()
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.run.restore(snapshot, watch)
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
