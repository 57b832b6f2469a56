//! A node's kernel as its threads share it. They take turns: the main thread resumes one, and waits until it
//! stops.

#![cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "nodes have no threads there"))]

#[cfg(target_os = "linux")]
mod calls;
mod ending;
mod preemption;

use crate::state::files::CopyFile;
use crate::state::threads::{Until, Waiting};
use crate::state::{Setup, State};
use ending::{OUTLIVES, with_leaked};
use misrule_abi::{Call, Error, OnThread};
use misrule_interpose::kernel::points::{self, Unpreempted};
use misrule_interpose::kernel::{self, Kernel, Thread};
use misrule_world::{Locals, caught_panic};
use std::sync::{Arc, Mutex, MutexGuard, TryLockError};
use std::task::Waker;
use std::time::Duration;

/// The most turns that other threads get during one wait of the main thread.
const TURNS_MAX: u32 = 100_000;

/// The runtime on a node's main thread.
pub trait Hooks: Send + Sync {
    /// Called when the runtime polls its epoll. If there are no events, `idle` is how long it would wait.
    fn polls(&self, idle: Option<Duration>);

    /// Runs a new thread of the node, from its start to its end.
    fn on_thread(&self, run: &mut dyn FnMut());

    /// The kernels of the other running nodes that share this process.
    fn other_nodes(&self) -> Vec<Arc<Machine>> {
        Vec::new()
    }

    /// Called when the node starts a thread.
    fn spawns(&self) {}

    /// Runs a thread of the node in a step of another node.
    fn lends(&self, run: &mut dyn FnMut()) {
        run();
    }

    /// Called when the main thread waits, and nothing in this step ends the wait.
    fn is_stuck(&self, _: Stuck) {}
}

/// A wait of the main thread that nothing in its step ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stuck {
    /// A sleep, which then returns.
    Sleep,
    /// A wait for another thread, which then times out.
    Timeout,
    /// The same without a timeout.
    Forever,
}

/// The kernel of a running node.
pub struct Machine {
    state: Mutex<State>,
    locals: Mutex<Locals>,
    hooks: Box<dyn Hooks>,
}

/// How a wait has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Waited {
    Met,
    /// The time is up, or the process is gone.
    Expired,
    /// The main thread waits for an event that only a later step could bring.
    Stuck,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.try_lock() {
        Ok(guard) => guard,
        // A step that exceeds its budget unwinds from inside the disk, which poisons the lock.
        Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
        Err(TryLockError::WouldBlock) => panic!("the kernel of a node has called itself"),
    }
}

impl Machine {
    /// A node that has just started.
    pub fn new(setup: Setup, hooks: Box<dyn Hooks>) -> Arc<Self> {
        Arc::new(Self { state: Mutex::new(State::new(setup)), locals: Mutex::default(), hooks })
    }

    /// Copies the kernel of a node whose code runs in other processes.
    ///
    /// # Errors
    /// Those of `copy_file`.
    pub fn copy(&self, hooks: Box<dyn Hooks>, copy_file: CopyFile<'_>) -> std::io::Result<Arc<Self>> {
        let mut state = lock(&self.state).clone();
        debug_assert!(state.files.is_for_processes, "threads and tasks cannot be copied");
        state.files.unshare(copy_file)?;
        Ok(Arc::new(Self { state: Mutex::new(state), locals: Mutex::default(), hooks }))
    }

    /// Runs code of the node: its calls to libc come here.
    pub fn enter<R>(self: &Arc<Self>, run: impl FnOnce() -> R) -> R {
        kernel::with(&(Arc::clone(self) as Arc<dyn Kernel>), run)
    }

    /// Reads or changes the state. `act` must run no code of the node.
    pub fn with<R>(&self, act: impl FnOnce(&mut State) -> R) -> R {
        let _unpreempted = Unpreempted::begin();
        let mut state = lock(&self.state);
        let result = act(&mut state);
        let wakes = std::mem::take(&mut state.wakes);
        drop(state);
        // A waker may drop a task, and with it sockets.
        wakes.into_iter().for_each(Waker::wake);
        result
    }

    /// Notes that the node has made a call that is not simulated. [`State::refused`] returns the first text.
    pub fn refuse(&self, text: String) {
        self.with(|state| _ = state.refused.get_or_insert(text));
    }

    /// Moves the step's thread-locals between threads. At a thread switch, the thread that stops calls this
    /// first, and then the thread that continues.
    pub fn swap_locals(&self) {
        lock(&self.locals).swap();
    }

    /// Runs one of the other threads until it waits or ends. Returns whether any could run. On the main
    /// thread only.
    pub fn run_thread(&self) -> bool {
        let Some(thread) = self.with(State::pick_thread) else { return false };
        let passed = points::passed();
        thread.resume(self);
        self.with(|state| {
            if !state.threads.of_runtimes.contains(&thread.id()) {
                state.threads.has_own = true;
                state.threads.has_points |= points::passed() != passed;
            }
            state.threads.end_turn();
        });
        true
    }

    fn is_on_main_thread(&self) -> bool {
        self.with(|state| state.threads.running.is_none())
    }

    /// Whether this thread holds a mutex of C code. Another thread would block on it inside libc, and the
    /// holder would never run again. That thread may even belong to another node, since nodes share statics.
    fn must_keep_turn() -> bool {
        kernel::holds_c_mutex()
    }

    /// Blocks the current thread.
    fn wait(&self, until: Until, timeout: Option<Duration>) -> Waited {
        let (running, now) = self.with(|state| (state.threads.running.clone(), state.now));
        let deadline = timeout.map(|timeout| now.saturating_add(timeout));
        let Some(thread) = running else { return self.wait_in_step(&until, timeout) };
        self.with(|state| state.threads.waiting.push_back(Waiting { thread, until, deadline }));
        kernel::suspend(self);
        if self.with(|state| state.threads.is_met) { Waited::Met } else { Waited::Expired }
    }

    /// The step cannot end while the main thread waits. So threads run, syncs finish and time passes inside
    /// it.
    fn wait_in_step(&self, until: &Until, mut left: Option<Duration>) -> Waited {
        let word = if let Until::Futex(word) = until { Some(*word) } else { None };
        self.with(|state| {
            state.threads.main_futex = word;
            state.threads.main_waits += 1;
        });
        let is_over = |state: &mut State| state.threads.main_futex != word || state.has_happened(until);
        let mut turns = 0;
        while !self.with(is_over) {
            turns += 1;
            let goes_on = turns <= TURNS_MAX
                && (self.run_thread()
                    || self.with(|state| state.finish_pending() || state.skip_to_timeout(&mut left)));
            if !goes_on {
                self.with(|state| state.threads.main_futex = None);
                return Waited::Stuck;
            }
        }
        Waited::Met
    }

    /// Lets the schedule run something else before the current thread makes a file call.
    fn before_file_call(&self) {
        if Self::must_keep_turn() {
            return;
        }
        match self.with(|state| if state.threads.running.is_some() { state.disorder.below(4) } else { 0 }) {
            1 => self.wait(Until::Now, None),
            2 => self.wait(Until::Late, None),
            _ => Waited::Met,
        };
    }

    fn on_thread_call(&self, call: OnThread) -> Result<usize, Error> {
        if !matches!(call, OnThread::Wake { .. }) && self.with(State::has_waited_enough) {
            kernel::abandon();
        }
        let (until, timeout) = match call {
            OnThread::Wake { word, count } => {
                let woken = self.with(|state| state.threads.wake(word, count));
                let woken = if woken == 0 { self.wake_other_nodes(word, count) } else { woken };
                return if woken == 0 && with_leaked(|all| all.contains(&word)) {
                    Err(OUTLIVES)
                } else {
                    Ok(woken)
                };
            }
            OnThread::Yield if self.is_on_main_thread() => {
                if !self.run_thread() {
                    self.with(|state| state.finish_pending() || state.skip_to_timeout(&mut None));
                }
                return Ok(0);
            }
            OnThread::Yield => (Until::Now, None),
            OnThread::Sleep(time) => {
                let is_stuck = self.wait(Until::Deadline, Some(time)) == Waited::Stuck;
                if is_stuck {
                    self.hooks.is_stuck(Stuck::Sleep);
                }
                let counts = !is_stuck || self.with(|state| !state.hides_crashes);
                // The error ends a thread that sleeps in a loop: the standard library panics.
                let ends = counts && self.with(State::has_slept_enough) && !std::thread::panicking();
                return Err(Error::Code(if ends { libc::EINVAL } else { libc::ETIMEDOUT }));
            }
            OnThread::Join(id) => (Until::Ended(id), None),
            // `parking_lot` makes no system call for a zero timeout. Returning at once here too keeps traces
            // independent of tokio's features.
            OnThread::Wait { timeout: Some(Duration::ZERO), .. } => return Err(Error::Code(libc::ETIMEDOUT)),
            OnThread::Wait { word, timeout } => (Until::Futex(word), timeout),
        };
        match self.wait(until.clone(), timeout) {
            Waited::Met => Ok(0),
            Waited::Expired => Err(Error::Code(libc::ETIMEDOUT)),
            Waited::Stuck if timeout.is_some() => {
                self.hooks.is_stuck(Stuck::Timeout);
                Err(Error::Code(libc::ETIMEDOUT))
            }
            // A destructor waits for a thread that has given up, or that waits for a later destructor.
            Waited::Stuck if self.with(|state| state.is_dead) => {
                // Only a join can fail. The error makes it panic, which frees more than abandoning it would.
                let is_join = matches!(until, Until::Ended(_));
                if !is_join || std::thread::panicking() {
                    kernel::abandon();
                }
                Err(if is_join { Error::Code(libc::EDEADLK) } else { Error::Real(None) })
            }
            // The caller looks at its futex again.
            Waited::Stuck if matches!(until, Until::Futex(_)) && self.borrow_thread() => Ok(0),
            Waited::Stuck if self.with(State::give_up_for_network) => {
                self.wait(until, timeout);
                Err(Error::Unsupported(
                    "blocking the runtime's thread on another thread that waits for the network",
                ))
            }
            // Only a thread outside the node can end this wait.
            Waited::Stuck => {
                let is_shared = matches!(until, Until::Futex(word) if points::is_static(word));
                if !is_shared && !self.with(|state| state.can_run_thread()) {
                    self.hooks.is_stuck(Stuck::Forever);
                }
                Err(Error::Real(None))
            }
        }
    }
}

impl State {
    /// Releases delayed work, or else finishes one sync; either normally takes a step of its own. Returns
    /// whether there was anything to do.
    fn finish_pending(&mut self) -> bool {
        let has_late = self.has_late();
        self.catch_up();
        has_late || self.sync_next()
    }

    /// Lets time pass for the threads until the first of them stops waiting. Returns false if `left` is over
    /// first.
    fn skip_to_timeout(&mut self, left: &mut Option<Duration>) -> bool {
        let first = self.threads.deadline().map(|first| first.saturating_sub(self.now));
        let Some(time) = first.into_iter().chain(*left).min() else { return false };
        self.threads.pass(time);
        *left = left.map(|left| left.saturating_sub(time));
        first == Some(time)
    }

    /// Ends the process if one of its threads waits for a descriptor, so that the main thread gets free.
    fn give_up_for_network(&mut self) -> bool {
        let waits = self.threads.waiting.iter().any(|waiting| matches!(waiting.until, Until::Ready(_)));
        self.is_dead |= waits;
        waits
    }
}

impl Kernel for Machine {
    fn call(&self, call: Call<'_>) -> Result<usize, Error> {
        let _unpreempted = Unpreempted::begin();
        if !matches!(call, Call::Thread(_)) {
            self.wait_for_own_step();
        }
        #[cfg(target_os = "linux")]
        return self.answer(call);
        #[cfg(not(target_os = "linux"))]
        Err(Error::Real(None))
    }

    fn add_thread(&self, thread: Thread) {
        self.hooks.spawns();
        kernel::watch_for_spins();
        let waiting = Waiting { thread, until: Until::Now, deadline: None };
        self.with(|state| {
            // It may have the ID of one that has ended.
            state.threads.of_runtimes.remove(&waiting.thread.id());
            state.threads.waiting.push_back(waiting);
            state.threads.has_spawned = true;
        });
    }

    fn preempt(&self, may_switch: bool) {
        let _unpreempted = Unpreempted::begin();
        self.preempt_at_point(may_switch);
    }

    fn end_slice(&self) {
        let _unpreempted = Unpreempted::begin();
        self.end_slice_of_thread();
    }

    fn spins(&self) {
        let _unpreempted = Unpreempted::begin();
        self.end_spin();
    }

    fn refuse(&self, text: String) {
        Machine::refuse(self, text);
    }

    fn report_shortage(&self, what: String) {
        self.with(|state| _ = state.shortage.get_or_insert(what));
    }

    fn unwound(&self) {
        let panic = caught_panic();
        self.with(|state| {
            state.is_dead = true;
            state.panic = state.panic.take().or(panic);
        });
    }

    fn before_exit(&self, may_stay: bool) {
        self.stop_instead_of_exit(may_stay);
    }

    fn on_thread(self: Arc<Self>, run: &mut dyn FnMut()) {
        self.hooks.on_thread(run);
    }

    fn swap_locals(&self) {
        Machine::swap_locals(self);
    }
}
