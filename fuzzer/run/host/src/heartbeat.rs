//! The heartbeat of a worker process. It shows the supervisor that the worker still takes steps, and polls
//! for a request to stop.
//!
//! Jobs report progress only between executions. Without a heartbeat, one long execution would look like a
//! hang of the target.

use crate::clock::Stopwatch;
use misrule_world::{cancel, outside};
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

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

/// Whether this process is a worker.
pub(crate) fn is_connected() -> bool {
    HEARTBEAT.get().is_some()
}
