//! Tells the supervisor that steps are being taken, and hears whether it wants them to stop. Jobs report between executions, and
//! one execution may last longer than a worker may be silent. That is no hang of the target.

use super::frame::{Kind, read_frame, write_frame};
use super::protocol::Progress;
use super::worker::REPORT_EVERY;
use crate::codec::encode;
use misrule_host::clock::Stopwatch;
use misrule_world::{Choice, Report, Run, Snapshot, Target, Watch, outside};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::fs::File;
use std::sync::{Mutex, OnceLock};

/// The clock is read once in so many steps.
const STEPS_BETWEEN: u32 = 16;

/// The pipes to the supervisor, in a worker.
static LINE: OnceLock<Mutex<Line>> = OnceLock::new();

struct Line {
    input: File,
    output: File,
    /// The last pulse.
    beaten: Stopwatch,
    is_stopped: bool,
}

/// Makes this process a worker.
pub(super) fn connect(input: File, output: File) {
    let _ = LINE.set(Mutex::new(Line { input, output, beaten: Stopwatch::start(), is_stopped: false }));
}

/// A new order has come.
pub(super) fn begin_order() {
    if let Some(Ok(mut line)) = LINE.get().map(Mutex::lock) {
        line.is_stopped = false;
    }
}

/// The target, whose steps show that its worker lives. Outside a worker it is unchanged.
pub(crate) fn with_pulse(target: Target) -> Target {
    if LINE.get().is_some() { target.wrapped(|run| Ok(Box::new(Pulse { run, steps: 0 }))) } else { target }
}

/// Whether this is a worker whose order was stopped. Sends a pulse if one is due.
///
/// The worker's own thread waits for the execution, so no other frame is being written or read.
pub(crate) fn is_stopped() -> bool {
    let Some(Ok(mut line)) = LINE.get().map(Mutex::lock) else { return false };
    if line.beaten.elapsed() >= REPORT_EVERY {
        line.beaten = Stopwatch::start();
        // The next report notices a supervisor that is gone.
        let _ = write_frame(&mut line.output, Kind::Progress, &encode(&Progress::Alive));
        // Nothing but a stop arrives while an order runs.
        let now = Timespec { tv_sec: 0, tv_nsec: 0 };
        let has_frame = poll(&mut [PollFd::new(&line.input, PollFlags::IN)], Some(&now)) == Ok(1);
        line.is_stopped |=
            has_frame && read_frame(&mut line.input).map_or(true, |(kind, _)| kind == Kind::Stop);
    }
    line.is_stopped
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
