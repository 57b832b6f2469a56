//! Tells the supervisor that steps are being taken. Jobs report between executions, and a specification can make one execution
//! last longer than a worker may be silent. That is no hang of the target.

use super::frame::{Kind, write_frame};
use super::protocol::Progress;
use super::worker::REPORT_EVERY;
use crate::codec::encode;
use misrule_host::clock::Stopwatch;
use misrule_world::{Choice, Report, Run, Snapshot, Target, Watch, outside};
use std::fs::File;
use std::sync::{Mutex, OnceLock};

/// The clock is read once in so many steps.
const STEPS_BETWEEN: u32 = 16;

/// In a worker: the pipe to the supervisor, and when it last got a pulse.
static PIPE: OnceLock<Mutex<(File, Stopwatch)>> = OnceLock::new();

/// Makes this process a worker.
pub(super) fn send_to(pipe: File) {
    let _ = PIPE.set(Mutex::new((pipe, Stopwatch::start())));
}

/// The target, whose steps show that its worker lives. Outside a worker it is unchanged.
pub(crate) fn with_pulse(target: Target) -> Target {
    if PIPE.get().is_some() { target.wrapped(|run| Ok(Box::new(Pulse { run, steps: 0 }))) } else { target }
}

/// The worker's own thread waits for the execution, so no other frame is being written.
fn beat() {
    let Some(Ok(mut pipe)) = PIPE.get().map(Mutex::lock) else { return };
    if pipe.1.elapsed() >= REPORT_EVERY {
        pipe.1 = Stopwatch::start();
        // The next report notices a supervisor that is gone.
        let _ = write_frame(&mut pipe.0, Kind::Progress, &encode(&Progress::Alive));
    }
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
            outside(beat);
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
