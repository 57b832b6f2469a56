//! Runs a node's tasks and threads until all are blocked, and advances its clock.
//!
//! Tokio's clock is paused, so tokio would advance it to the next timer whenever all tasks are blocked. A
//! hook that tokio calls just before that ends the step instead, unless the step is meant to advance time.

use crate::host::{self, Host};
use crate::park::{BUSY_POLLS, Run};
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
            runtime::prepare_block_in_place();
            for warning in if IS_ACTIVE { uncontrolled() } else { Vec::new() } {
                let _ = writeln!(std::io::stderr(), "warning: {warning}");
            }
        });
    });
}

/// A runtime for one node. Inside [`Host::enter`] only.
#[expect(unexpected_cfgs, reason = "users pass `tokio_unstable` to the compiler, not to Cargo")]
pub(crate) fn runtime(host: &Host, seed: u32) -> std::io::Result<Runtime> {
    let mut builder = Builder::new_current_thread();
    builder.enable_time().start_paused(true);
    builder.on_thread_park(|| _ = host::current().inspect(|host| on_park(host)));
    builder.on_thread_unpark(|| _ = host::current().inspect(|host| sync_clocks(host)));
    if IS_ACTIVE {
        // Each blocking closure gets a new thread, so none is ever idle. With `parking_lot`, how an idle
        // thread is woken depends on a `static`.
        builder.enable_io().thread_keep_alive(Duration::ZERO).on_thread_start(runtime::seed_thread);
    }
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(b"misrule"));
    let shuffles_tasks = host.machine.with(|state| state.rules().shuffles_tasks);
    if shuffles_tasks && runtime::is_controlled() {
        // This makes tokio call `on_poll` between any two tasks.
        builder.event_interval(1);
        host.process().turns.are_skipped = true;
    }
    Runtime::new(builder, (shuffles_tasks || cfg!(not(tokio_unstable))).then(|| mix(seed.into())))
}

/// Sets the kernel's and the standard library's clocks to the node's time.
fn sync_clocks(host: &Host) {
    let now = {
        let park = &host.process().park;
        park.started + park.origin.map_or(Duration::ZERO, |origin| origin.elapsed())
    };
    host.machine.with(|state| state.set_now(now));
    misrule_world::set_time(now);
}

/// Advances tokio's clock, for the cases in which tokio does not.
fn advance(host: &Host, time: Duration) {
    let _ = pin!(tokio::time::advance(time)).poll(&mut Context::from_waker(Waker::noop()));
    sync_clocks(host);
}

/// Wakes the step's future, so that tokio polls again before it advances its clock. If `ends` is true, the
/// step is over.
fn interrupt(host: &Host, ends: bool) {
    let waker = {
        let park = &mut host.process().park;
        park.is_over |= ends;
        park.waker.clone()
    };
    waker.into_iter().for_each(Waker::wake);
}

/// Gives a task its turn, or runs a thread. Returns whether there was one.
fn run_next(host: &Host) -> bool {
    let position = |count| host.machine.with(|state| state.disorder.position(count));
    let task = host.process().turns.pick(position);
    let has_run = task.map(Waker::wake).is_some() || {
        runtime::shuffle_closures(position);
        host.machine.run_thread()
    };
    host.process().park.has_run |= has_run;
    has_run
}

/// The hook that tokio calls when it has no task to run.
fn on_park(host: &Host) {
    host.process().park.is_idle = true;
    if !IS_ACTIVE {
        count_poll(host);
    }
    if host.machine.with(State::has_events) || run_next(host) {
        return interrupt(host, false);
    }
    let deadline = host.machine.with(|state| state.deadline());
    let should_end = {
        let park = &mut host.process().park;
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
        interrupt(host, true);
    }
}

/// The hook for tokio's calls to epoll. `idle` is how long tokio would wait for events.
pub(crate) fn on_poll(host: &Host, idle: Option<Duration>) {
    // Tokio does not move its clock while a blocking closure runs, but that closure may be asleep.
    if let Some(time) = idle.filter(|time| !time.is_zero()) {
        advance(host, time);
    }
    let is_reordered = {
        let process = &mut *host.process();
        process.park.has_run |= !std::mem::take(&mut process.park.is_idle) && process.turns.are_skipped;
        process.turns.are_skipped
    };
    count_poll(host);
    if is_reordered && !host.machine.with(|state| state.disorder.is_calm()) {
        // Threads interleave with the tasks, and do not only run when all tasks are blocked.
        if host.machine.with(|state| state.disorder.below(4)) == 1 && run_next(host) {
            interrupt(host, false);
        }
        runtime::pick_task(|count| host.machine.with(|state| state.disorder.position(count)));
    }
}

/// Counts a poll, and ends a step whose tasks never block. Such a node is not stuck: time passes, and
/// messages reach it.
fn count_poll(host: &Host) {
    if host.machine.with(|state| state.is_dead()) {
        return interrupt(host, true);
    }
    let (beyond, run, stops_at_timer) = {
        let park = &mut host.process().park;
        park.polls += 1;
        (park.polls.saturating_sub(park.poll_limit), park.run, park.stops_at_timer)
    };
    if beyond == 0 {
        // Forget earlier I/O: only I/O near the end of the step shows that work remains.
        host.machine.with(State::take_work);
        return;
    }
    let has_worked = host.machine.with(State::take_work);
    host.process().park.is_unfinished |= has_worked;
    // Without libc interposition, the caller is `on_park`, which gives a task its turn itself. A second turn
    // would replace the first.
    if IS_ACTIVE {
        run_next(host);
    }
    let mut ends = beyond >= BUSY_POLLS;
    if let Some((from, until)) = run {
        let slice =
            if stops_at_timer { 1 } else { (until - from).as_millis().div_ceil(BUSY_POLLS.into()) as u64 };
        advance(host, Duration::from_millis(slice).min(until - Instant::now()));
        ends |= Instant::now() >= until;
    }
    interrupt(host, ends);
}

/// Calls `act`, then runs tasks until all are blocked, while the clock advances as `run` says. Inside
/// [`Host::enter`] only.
pub(crate) fn run(host: &Host, runtime: &Runtime, run: Run, act: impl FnOnce()) {
    // Tokio measures how long tasks run, and reads the clock before the block below sets it. It must not see
    // another node's time.
    misrule_world::set_time(host.machine.with(|state| state.now()));
    runtime.block_on(async {
        runtime::allow_block_in_place();
        let now = Instant::now();
        host.process().park.begin(now, run);
        sync_clocks(host);
        act();
        // Without any timer the thread would wait forever.
        let mut limit = pin!(run.length().map(sleep));
        poll_fn(|cx| {
            if let Some(limit) = limit.as_mut().as_pin_mut()
                && !limit.is_elapsed()
            {
                let _ = limit.poll(cx);
            }
            let park = &mut host.process().park;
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
