//! In a worker process: shows the supervisor that steps are being taken, and hears whether it wants them to
//! stop.
//!
//! Jobs report between executions, and one execution may last longer than a worker may be silent. That is no
//! hang of the target.

use crate::clock::Stopwatch;
use misrule_world::{Choice, Report, Run, Snapshot, Target, Watch, cancel, outside};
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

/// The supervisor is asked once in so many steps.
const STEPS_BETWEEN: u32 = 16;

/// Only a worker has it.
static HEART: OnceLock<Mutex<Heart>> = OnceLock::new();

struct Heart {
    beat: fn() -> bool,
    every: Duration,
    /// The last pulse.
    beaten: Stopwatch,
    is_stopped: bool,
}

/// Makes this process a worker. `beat` sends a pulse, and says whether the supervisor has sent a stop.
pub fn connect(beat: fn() -> bool, every: Duration) {
    let _ = HEART.set(Mutex::new(Heart { beat, every, beaten: Stopwatch::start(), is_stopped: false }));
    cancel::pulse_with(|| _ = outside(is_stopped));
}

/// A stop holds for one order only.
pub fn begin_order() {
    if let Some(Ok(mut heart)) = HEART.get().map(Mutex::lock) {
        heart.is_stopped = false;
    }
}

/// Whether this is a worker whose order was stopped. Sends a pulse if one is due.
pub fn is_stopped() -> bool {
    let Some(Ok(mut heart)) = HEART.get().map(Mutex::lock) else { return false };
    if heart.beaten.elapsed() >= heart.every {
        heart.beaten = Stopwatch::start();
        heart.is_stopped |= (heart.beat)();
    }
    heart.is_stopped
}

/// The target, whose steps show that its worker lives. Outside a worker it is unchanged.
pub fn with_pulse(target: Target) -> Target {
    if HEART.get().is_none() {
        return target;
    }
    target.supervised(|run, _| Ok(Box::new(Pulse { run, steps: 0 })))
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
