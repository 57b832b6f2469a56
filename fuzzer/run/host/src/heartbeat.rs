//! The heartbeat of a worker process. It shows the supervisor that the worker still takes steps, and polls
//! for a request to stop.
//!
//! Jobs report progress only between executions. Without a heartbeat, one long execution would look like a
//! hang of the target.

use crate::clock::Stopwatch;
use misrule_world::{Choice, Report, Run, Snapshot, Target, Watch, cancel, outside};
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

/// Steps between two checks of whether a heartbeat is due.
const STEPS_BETWEEN: u32 = 16;

/// Set only in a worker process.
static HEARTBEAT: OnceLock<Mutex<Heartbeat>> = OnceLock::new();

struct Heartbeat {
    beat: fn() -> bool,
    every: Duration,
    /// When the last heartbeat was sent.
    last_sent: Stopwatch,
    is_stopped: bool,
}

/// Starts the heartbeat. `beat` sends one, and returns whether the supervisor has asked the worker to stop.
pub fn connect(beat: fn() -> bool, every: Duration) {
    let _ = HEARTBEAT.set(Mutex::new(Heartbeat {
        beat,
        every,
        last_sent: Stopwatch::start(),
        is_stopped: false,
    }));
    cancel::pulse_with(|| {
        crate::startup::poll();
        outside(is_stopped);
    });
}

/// Clears the request to stop, which applies to one order only.
pub fn begin_order() {
    if let Some(Ok(mut state)) = HEARTBEAT.get().map(Mutex::lock) {
        state.is_stopped = false;
    }
}

/// Whether this is a worker whose order was stopped. Sends a heartbeat if one is due.
pub fn is_stopped() -> bool {
    let Some(Ok(mut state)) = HEARTBEAT.get().map(Mutex::lock) else { return false };
    if state.last_sent.elapsed() >= state.every {
        state.last_sent = Stopwatch::start();
        state.is_stopped |= (state.beat)();
    }
    state.is_stopped
}

/// Wraps the target so that its steps send heartbeats. Outside a worker, returns it unchanged.
pub fn with_heartbeat(target: Target) -> Target {
    if HEARTBEAT.get().is_none() {
        return target;
    }
    target.supervised(|run, _| Ok(Box::new(HeartbeatRun { run, steps: 0 })))
}

struct HeartbeatRun {
    run: Box<dyn Run>,
    steps: u32,
}

impl Run for HeartbeatRun {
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
