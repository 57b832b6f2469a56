//! Cancels executions when their time is up, after a signal, or when the supervisor asks.
//!
//! A [`Deadline`] wraps a [`Run`], and reports a canceled execution as undecided. So the engine needs no
//! clock, and a canceled task keeps its counts. Each look at the clock also sends a worker's heartbeat.

use crate::clock::Stopwatch;
use crate::heartbeat::{is_connected, is_stopped};
use crate::interrupt;
use misrule_world::cancel::{self, Check};
use misrule_world::{Choice, Effect, Report, Run, Snapshot, Target, Watch, outside};
use std::ops::DerefMut;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The time limit for minimizing a failure of a slow target, unless its execution is known to replay exactly.
pub const MINIMIZE_FOR: Duration = Duration::from_secs(5);
/// The time limit if the execution replays exactly and the search continues afterward. It does not apply to a
/// campaign with a budget, whose result must not depend on the clock.
pub const MINIMIZE_EXACT_FOR: Duration = Duration::from_mins(1);
/// The time limit for the replays that confirm and explain a failure of a slow target.
pub const EXPLAIN_FOR: Duration = Duration::from_secs(3);

/// Steps between two readings of the clock. For a slow target, the clock is read at every step.
const STEPS_BETWEEN: u32 = 32;
/// The same for the heartbeat of a run that follows a specification, whose steps cost far more.
const STEPS_BETWEEN_BEATS: u32 = 16;

/// Cancels the executions of the runs that it wraps. A new deadline is unset, and cancels nothing.
#[derive(Clone, Default)]
pub struct Deadline(Arc<State>);

#[derive(Default)]
struct State {
    /// The start and length of the timeout from [`Deadline::set`].
    timeout: Mutex<Option<(Stopwatch, Duration)>>,
    /// The start and length of the timeout from [`Deadline::set_hard_limit`].
    hard_limit: Mutex<Option<(Stopwatch, Duration)>>,
    has_canceled: AtomicBool,
}

impl Deadline {
    /// A deadline that is set only if the target is slow. Reports on other targets must not depend on the
    /// clock.
    pub fn if_slow(target: &Target, time: Duration) -> Self {
        let deadline = Self::default();
        deadline.set(target.capabilities().is_slow.then_some(time));
        deadline
    }

    /// From now on, cancels executions after `time`, after a signal, or when the supervisor asks. `None`
    /// unsets the deadline.
    pub fn set(&self, time: Option<Duration>) {
        *self.timeout() = time.map(|time| (Stopwatch::start(), time));
        *self.hard_limit() = None;
        self.0.has_canceled.store(false, Ordering::Relaxed);
    }

    /// Cancels executions after `time` even if the deadline is unset, until the next [`set`](Self::set).
    /// Signals and the supervisor do not shorten this limit.
    pub fn set_hard_limit(&self, time: Duration) {
        *self.hard_limit() = Some((Stopwatch::start(), time));
    }

    /// If the deadline is set, moves it to at most `time` from now.
    pub fn shorten_to(&self, time: Duration) {
        if let Some((since, limit)) = &mut *self.timeout() {
            *limit = time.saturating_add(since.elapsed()).min(*limit);
        }
    }

    /// Whether executions must end now.
    pub fn is_expired(&self) -> bool {
        // `is_stopped` also sends the heartbeat, so it is called even if the deadline is unset.
        let is_stop_requested = is_stopped() || interrupt::requested();
        self.timeout().is_some_and(|(since, limit)| is_stop_requested || since.elapsed() >= limit)
            || self.hard_limit().is_some_and(|(since, limit)| since.elapsed() >= limit)
    }

    /// Whether an execution was canceled since the last [`set`](Self::set). If so, all later ones are
    /// canceled at their start.
    pub fn has_canceled(&self) -> bool {
        self.0.has_canceled.load(Ordering::Relaxed)
    }

    /// A copy of the target whose runs all observe this deadline.
    pub fn wrap_target(&self, target: &Target) -> Target {
        let deadline = self.clone();
        let is_slow = target.capabilities().is_slow;
        target.supervised(move |run, _| Ok(Box::new(deadline.wrap_run(run, is_slow))))
    }

    /// Makes one run observe this deadline.
    pub fn wrap_run<R>(&self, run: R, is_slow: bool) -> DeadlineRun<R> {
        let period = if is_slow { 1 } else { STEPS_BETWEEN };
        DeadlineRun { run, deadline: self.clone(), check: Some(self.check()), period, steps: 0 }
    }

    /// A check that cancels a waiting step once the deadline has expired.
    pub fn check(&self) -> Check {
        let deadline = self.clone();
        Rc::new(move || deadline.cancel_if_expired())
    }

    fn cancel_if_expired(&self) -> bool {
        if outside(|| self.is_expired()) {
            self.0.has_canceled.store(true, Ordering::Relaxed);
        }
        self.has_canceled()
    }

    fn hard_limit(&self) -> MutexGuard<'_, Option<(Stopwatch, Duration)>> {
        self.0.hard_limit.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn timeout(&self) -> MutexGuard<'_, Option<(Stopwatch, Duration)>> {
        self.0.timeout.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Wraps the target so that its steps send heartbeats. Outside a worker, returns it unchanged.
pub fn with_heartbeat(target: Target) -> Target {
    if !is_connected() {
        return target;
    }
    target.supervised(|run, _| {
        let deadline = Deadline::default();
        Ok(Box::new(DeadlineRun { run, deadline, check: None, period: STEPS_BETWEEN_BEATS, steps: 0 }))
    })
}

/// A run that observes a [`Deadline`].
pub struct DeadlineRun<R> {
    run: R,
    deadline: Deadline,
    /// Cancels a step that waits for a process, or whose checker is in a long search. `None` leaves that
    /// to a deadline around this one.
    check: Option<Check>,
    /// Steps between two readings of the clock, and the steps since the last one.
    period: u32,
    steps: u32,
}

impl<R: DerefMut<Target = dyn Run>> DeadlineRun<R> {
    /// Calls into the run, unless the execution is canceled. Reads the clock first if `is_due`.
    fn call(&mut self, is_due: bool, report: &mut Report, call: impl FnOnce(&mut dyn Run, &mut Report)) {
        let is_canceled =
            if is_due { self.deadline.cancel_if_expired() } else { self.deadline.has_canceled() };
        match &self.check {
            _ if is_canceled => {}
            Some(check) => cancel::during(check, || call(&mut *self.run, report)),
            None => call(&mut *self.run, report),
        }
        if self.deadline.has_canceled() {
            // The execution ends as undecided, without the report of its unfinished step.
            *report = Report { effect: Effect::CANCELED, ..Report::default() };
        }
    }
}

impl<R: DerefMut<Target = dyn Run>> Run for DeadlineRun<R> {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        // A target whose every step is watched is slow, and its start can take long too.
        if self.period == 1 {
            self.call(true, report, |run, report| run.reset(seed, watch, report));
        } else {
            self.run.reset(seed, watch, report);
        }
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.steps = if self.steps + 1 == self.period { 0 } else { self.steps + 1 };
        self.call(self.steps == 0, report, |run, report| run.step(choice, report));
    }

    fn save(&self) -> Option<Snapshot> {
        self.run.save().filter(|_| !self.deadline.has_canceled())
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.run.restore(snapshot, watch)
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
