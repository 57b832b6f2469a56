//! Runs a node's tasks and threads until all are blocked, and advances its clock.
//!
//! Tokio's clock is paused, so tokio would advance it to the next timer whenever all tasks are blocked. A
//! hook that tokio calls just before that ends the step instead, unless the step is meant to advance time.

use crate::park::{BUSY_POLLS, Run};
use crate::running::{self, Running};
use misrule_interpose::runtime::{self, Runtime};
use misrule_interpose::{IS_ACTIVE, kernel, on_scratch_thread};
use misrule_kernel::State;
use misrule_world::{mix, outside};
use std::future::poll_fn;
use std::io::Write;
use std::pin::pin;
use std::sync::Once;
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use tokio::runtime::Builder;
use tokio::time::{Instant, sleep, sleep_until};

/// What misrule cannot control in this program, as warnings.
fn uncontrolled() -> Vec<String> {
    let tasks = "it does not vary the order of tasks, `block_in_place` is refused, and tokio's `select!` and \
        `watch` may replay differently unless you build with `--cfg tokio_unstable`";
    let tokio = match runtime::untested_tokio() {
        Some(release) => Some(format!("misrule has not been tested with {release}, so {tasks}")),
        None if runtime::is_controlled() => None,
        None => Some(format!("misrule cannot find the queues of this tokio in /proc/self/mem, so {tasks}")),
    };
    let futures = runtime::untested_futures().map(|release| {
        format!(
            "misrule has not been tested with {release}, so that crate's `select!` may replay differently"
        )
    });
    let ids = "misrule cannot set the IDs of threads, so `fastrand` and `tempfile` may replay differently";
    [tokio, futures, (!kernel::can_repeat_thread_ids()).then(|| ids.to_owned())]
        .into_iter()
        .flatten()
        .collect()
}

/// Initializes tokio's global state once per process, outside of nodes.
pub(crate) fn prepare() {
    static ONCE: Once = Once::new();
    // With its feature `signal`, tokio keeps a pair of sockets in a `static`. They must be real ones.
    let first_runtime = || drop(Builder::new_current_thread().enable_all().build());
    outside(|| {
        ONCE.call_once(|| {
            on_scratch_thread(first_runtime);
            runtime::prepare();
            if IS_ACTIVE {
                kernel::prepare_forgetting_panics();
            }
            for warning in if IS_ACTIVE { uncontrolled() } else { Vec::new() } {
                let _ = writeln!(std::io::stderr(), "warning: {warning}");
            }
        });
    });
}

/// A runtime for one node. Inside [`Running::enter`] only.
#[expect(unexpected_cfgs, reason = "users pass `tokio_unstable` to the compiler, not to Cargo")]
pub(crate) fn runtime(running: &Running, seed: u32) -> std::io::Result<Runtime> {
    let mut builder = Builder::new_current_thread();
    builder.enable_time().start_paused(true);
    builder.on_thread_park(|| _ = running::current().inspect(|running| on_park(running)));
    builder.on_thread_unpark(|| _ = running::current().inspect(|running| sync_clocks(running)));
    if IS_ACTIVE {
        configure_threads(builder.enable_io());
    }
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(b"misrule"));
    if runtime::is_controlled() {
        // This makes tokio call `on_poll` between any two tasks.
        builder.event_interval(1);
        running.process().turns.are_skipped = true;
    }
    Runtime::new(builder, mix(seed.into()))
}

/// Makes the threads of a runtime repeat with the schedule.
pub(crate) fn configure_threads(builder: &mut Builder) {
    // Each blocking closure gets a new thread, so none is ever idle. With `parking_lot`, how an idle thread
    // is woken depends on a `static`.
    builder.thread_keep_alive(Duration::ZERO).on_thread_start(begin_thread);
}

/// Call it first on each thread of a runtime.
pub(crate) fn begin_thread() {
    runtime::seed_thread();
    running::kernel(State::mark_thread_of_runtime);
}

/// Sets the kernel's and the standard library's clocks to the node's time.
fn sync_clocks(running: &Running) {
    let now = {
        let park = &running.process().park;
        park.started + park.origin.map_or(Duration::ZERO, |origin| origin.elapsed())
    };
    running.machine.with(|state| state.set_now(now));
    misrule_world::set_time(now);
}

/// Advances tokio's clock, for the cases in which tokio does not.
fn advance(running: &Running, time: Duration) {
    let _ = pin!(tokio::time::advance(time)).poll(&mut Context::from_waker(Waker::noop()));
    sync_clocks(running);
}

/// Wakes the step's future, so that tokio polls again before it advances its clock. If `ends` is true, the
/// step is over.
fn interrupt(running: &Running, ends: bool) {
    let waker = {
        let park = &mut running.process().park;
        park.is_over |= ends;
        park.waker.clone()
    };
    waker.into_iter().for_each(Waker::wake);
}

/// Gives a task its turn, or runs a thread. Returns whether there was one.
fn run_next(running: &Running) -> bool {
    let position = |count| running.machine.with(|state| state.disorder.position(count));
    let task = running.process().turns.pick(position);
    let has_run = task.map(Waker::wake).is_some() || {
        runtime::shuffle_closures(position);
        running.machine.run_thread()
    };
    running.process().park.has_run |= has_run;
    has_run
}

/// The hook that tokio calls when it has no task to run.
fn on_park(running: &Running) {
    running.process().park.is_idle = true;
    if !IS_ACTIVE {
        count_poll(running);
    }
    if running.machine.with(State::has_events) || run_next(running) {
        return interrupt(running, false);
    }
    let deadline = running.machine.with(|state| state.deadline());
    let should_end = {
        let park = &mut running.process().park;
        let at = deadline
            .zip(park.origin)
            .and_then(|(deadline, origin)| origin.checked_add(deadline.saturating_sub(park.started)));
        if let Some(at) = at.filter(|at| park.run.is_some_and(|(_, until)| *at < until)) {
            let _ = park
                .alarm
                .insert(Box::pin(sleep_until(at)))
                .as_mut()
                .poll(&mut Context::from_waker(Waker::noop()));
        }
        park.should_end()
    };
    if should_end {
        interrupt(running, true);
    }
}

/// The hook for tokio's calls to epoll. `idle` is how long tokio would wait for events.
pub(crate) fn on_poll(running: &Running, idle: Option<Duration>) {
    // Tokio does not move its clock while a blocking closure runs, but that closure may be asleep.
    if let Some(time) = idle.filter(|time| !time.is_zero()) {
        advance(running, time);
    }
    let is_reordered = {
        let process = &mut *running.process();
        process.park.has_run |= !std::mem::take(&mut process.park.is_idle) && process.turns.are_skipped;
        process.turns.are_skipped
    };
    count_poll(running);
    if is_reordered && !running.machine.with(|state| state.disorder.is_calm()) {
        // Threads interleave with the tasks, and do not only run when all tasks are blocked.
        if running.machine.with(|state| state.disorder.below(4)) == 1 && run_next(running) {
            interrupt(running, false);
        }
        runtime::pick_task(|count| running.machine.with(|state| state.disorder.position(count)));
    }
}

/// Counts a poll, and ends a step whose tasks never block. Such a node is not stuck: time passes, and
/// messages reach it.
fn count_poll(running: &Running) {
    if running.machine.with(|state| state.is_dead()) {
        return interrupt(running, true);
    }
    let (beyond, run, stops_at_timer) = {
        let park = &mut running.process().park;
        park.polls += 1;
        (park.polls.saturating_sub(park.poll_limit), park.run, park.stops_at_timer)
    };
    if beyond == 0 {
        // Forget earlier I/O: only I/O near the end of the step shows that work remains.
        running.machine.with(State::take_work);
        return;
    }
    let has_worked = running.machine.with(State::take_work);
    running.process().park.is_unfinished |= has_worked;
    // Without libc interposition, the caller is `on_park`, which gives a task its turn itself. A second turn
    // would replace the first.
    if IS_ACTIVE {
        run_next(running);
    }
    let mut ends = beyond >= BUSY_POLLS;
    if let Some((from, until)) = run {
        let slice =
            if stops_at_timer { 1 } else { (until - from).as_millis().div_ceil(BUSY_POLLS.into()) as u64 };
        advance(running, Duration::from_millis(slice).min(until - Instant::now()));
        ends |= Instant::now() >= until;
    }
    interrupt(running, ends);
}

/// Calls `act`, then runs tasks until all are blocked, while the clock advances as `run` says. Inside
/// [`Running::enter`] only.
pub(crate) fn run(running: &Running, runtime: &Runtime, run: Run, act: impl FnOnce()) {
    // Tokio measures how long tasks run, and reads the clock before the block below sets it. It must not see
    // another node's time.
    misrule_world::set_time(running.machine.with(|state| state.now()));
    runtime.block_on(async {
        runtime::allow_block_in_place();
        let now = Instant::now();
        running.process().park.begin(now, run);
        sync_clocks(running);
        act();
        // Without any timer the thread would wait forever.
        let mut limit = pin!(run.length().map(sleep));
        poll_fn(|cx| {
            if let Some(limit) = limit.as_mut().as_pin_mut()
                && !limit.is_elapsed()
            {
                let _ = limit.poll(cx);
            }
            let park = &mut running.process().park;
            if park.is_over {
                // The waker and the alarm would keep the runtime alive.
                park.waker = None;
                park.alarm = None;
                return Poll::Ready(());
            }
            park.waker = Some(cx.waker().clone());
            Poll::Pending
        })
        .await;
    });
}
