//! Cuts executions short when their time is over or somebody wants them to end.
//!
//! The brake wraps a [`Run`], and reports such an execution as undecided. So the engine needs no clock, and a
//! task that is cut short keeps its counts.

use crate::clock::Stopwatch;
use crate::interrupt;
use crate::pulse::is_stopped;
use misrule_world::cancel::{self, Check};
use misrule_world::{Choice, Effect, Report, Run, Snapshot, Target, Watch, outside};
use std::ops::DerefMut;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How long a failure of processes is minimized, unless a campaign knows that it repeats itself.
pub const MINIMIZE_FOR: Duration = Duration::from_secs(5);
/// The same if it does and the search goes on, unless the campaign has a budget and must not depend on the clock.
pub const MINIMIZE_EXACT_FOR: Duration = Duration::from_mins(1);
/// How long such a failure is replayed to confirm and explain it.
pub const EXPLAIN_FOR: Duration = Duration::from_secs(3);

/// The clock is read once in this many steps of nodes inside this process.
const STEPS_BETWEEN: u32 = 32;

/// Ends the executions of the runs that it holds. A new one is released, and ends none.
#[derive(Clone, Default)]
pub struct Brake(Arc<State>);

#[derive(Default)]
struct State {
    /// When it was armed, and for how long.
    armed: Mutex<Option<(Stopwatch, Duration)>>,
    /// The same for its [deadline](Brake::set_deadline).
    deadline: Mutex<Option<(Stopwatch, Duration)>>,
    has_cut: AtomicBool,
}

impl Brake {
    /// A brake that is armed if the target's nodes are processes. Reports on other targets must not depend on the clock.
    pub fn for_processes(target: &Target, time: Duration) -> Self {
        let brake = Self::default();
        brake.arm(target.capabilities().is_slow.then_some(time));
        brake
    }

    /// From now on, cuts executions after `time`, after a signal, or when the supervisor says so. `None` releases it.
    pub fn arm(&self, time: Option<Duration>) {
        *self.armed() = time.map(|time| (Stopwatch::start(), time));
        *self.deadline() = None;
        self.0.has_cut.store(false, Ordering::Relaxed);
    }

    /// Cuts executions after `time` even if it is released, until the next [`arm`](Self::arm).
    pub fn set_deadline(&self, time: Duration) {
        *self.deadline() = Some((Stopwatch::start(), time));
    }

    /// Leaves an armed brake at most this much time.
    pub fn limit(&self, time: Duration) {
        if let Some((since, limit)) = &mut *self.armed() {
            *limit = time.saturating_add(since.elapsed()).min(*limit);
        }
    }

    /// Whether executions are to end.
    pub fn is_pulled(&self) -> bool {
        // Asking also shows the supervisor that this worker lives.
        let is_wanted = is_stopped() || interrupt::requested();
        self.armed().is_some_and(|(since, limit)| is_wanted || since.elapsed() >= limit)
            || self.deadline().is_some_and(|(since, limit)| since.elapsed() >= limit)
    }

    /// Whether it has cut an execution since it was armed. It then cuts all later ones at their start.
    pub fn has_cut(&self) -> bool {
        self.0.has_cut.load(Ordering::Relaxed)
    }

    /// The target, all of whose runs it holds.
    pub fn on(&self, target: &Target) -> Target {
        let brake = self.clone();
        let has_processes = target.capabilities().is_slow;
        target.supervised(move |run, _| Ok(Box::new(brake.hold(run, has_processes))))
    }

    /// Holds one run.
    pub fn hold<R>(&self, run: R, has_processes: bool) -> Held<R> {
        Held { run, brake: self.clone(), check: self.check(), has_processes, steps: 0 }
    }

    /// Calls off whatever waits, once the brake cuts.
    pub fn check(&self) -> Check {
        let brake = self.clone();
        Rc::new(move || brake.cuts())
    }

    fn cuts(&self) -> bool {
        if outside(|| self.is_pulled()) {
            self.0.has_cut.store(true, Ordering::Relaxed);
        }
        self.has_cut()
    }

    fn deadline(&self) -> MutexGuard<'_, Option<(Stopwatch, Duration)>> {
        self.0.deadline.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn armed(&self) -> MutexGuard<'_, Option<(Stopwatch, Duration)>> {
        self.0.armed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A run with a brake.
pub struct Held<R> {
    run: R,
    brake: Brake,
    /// Calls off a step that waits for a process, or whose checker searches.
    check: Check,
    has_processes: bool,
    steps: u32,
}

impl<R: DerefMut<Target = dyn Run>> Held<R> {
    /// Calls into the run, unless the brake has cut it. If `is_due`, it reads the clock first.
    fn call(&mut self, is_due: bool, report: &mut Report, call: impl FnOnce(&mut dyn Run, &mut Report)) {
        let is_cut = if is_due { self.brake.cuts() } else { self.brake.has_cut() };
        if !is_cut {
            cancel::during(&self.check, || call(&mut *self.run, report));
        }
        if self.brake.has_cut() {
            cut(report);
        }
    }
}

/// Ends the execution as undecided. What half a step has reported means nothing.
fn cut(report: &mut Report) {
    *report = Report { effect: Effect::DISK_FULL, ..Report::default() };
}

impl<R: DerefMut<Target = dyn Run>> Run for Held<R> {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        if self.has_processes {
            self.call(true, report, |run, report| run.reset(seed, watch, report));
        } else {
            self.run.reset(seed, watch, report);
        }
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.steps = self.steps.wrapping_add(1);
        let is_due = self.has_processes || self.steps.is_multiple_of(STEPS_BETWEEN);
        self.call(is_due, report, |run, report| run.step(choice, report));
    }

    fn save(&self) -> Option<Snapshot> {
        self.run.save().filter(|_| !self.brake.has_cut())
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.run.restore(snapshot, watch)
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
