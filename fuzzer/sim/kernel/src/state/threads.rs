//! The threads that a node has besides its main one, and what each waits for.

#![cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "nodes have no threads there"))]

use crate::preemptions::Planned;
use crate::state::State;
use crate::state::files::SyncId;
use misrule_abi::Polled;
use misrule_interpose::kernel::Thread;
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// A thread that is preempted or between two slices goes on after the others have had this many turns. They
/// may be yielding in a loop until it does.
const TURNS_WHILE_HELD: u32 = 256;

/// What a thread waits for.
#[derive(Clone, Debug)]
pub(crate) enum Until {
    /// Nothing: it can run.
    Now,
    /// The next [`State::catch_up`].
    Late,
    /// The same, for a thread that may be inside a critical section.
    Preempted,
    /// A wake of the futex at this address.
    Futex(usize),
    /// The end of the thread with this id.
    Ended(usize),
    /// A sync.
    Synced(SyncId),
    /// One of these descriptors.
    Ready(Vec<Polled>),
    /// Only its deadline.
    Deadline,
    /// The same, even in a dead process. A thread that spins would otherwise get every turn.
    NextSlice,
}

#[derive(Clone)]
pub(crate) struct Waiting {
    pub(crate) thread: Thread,
    pub(crate) until: Until,
    pub(crate) deadline: Option<Duration>,
}

impl Waiting {
    /// Whether it has stopped without a call, and so may be anywhere in its code.
    fn is_held(&self) -> bool {
        matches!(self.until, Until::Preempted | Until::NextSlice)
    }

    fn is_late(&self) -> bool {
        matches!(self.until, Until::Late | Until::Preempted)
    }
}

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each may hold with any other")]
pub(crate) struct Threads {
    /// In the order in which they stopped.
    pub(crate) waiting: VecDeque<Waiting>,
    /// The running thread, unless that is the main thread.
    pub(crate) running: Option<Thread>,
    /// Whether the running thread was resumed because its condition was met.
    pub(crate) is_met: bool,
    /// Whether the running thread runs in a step of another node.
    pub(crate) is_lent: bool,
    pub(crate) planned: Planned,
    /// The turns of other threads in this step while one is held.
    pub(crate) turns_while_held: u32,
    /// The slices of the main thread in this step.
    pub(crate) main_slices: u32,
    /// Whether the node has started a thread.
    pub(crate) has_spawned: bool,
    /// The IDs of the threads that a runtime has started. They may run no code of the user.
    pub(crate) of_runtimes: BTreeSet<usize>,
    /// Whether another thread has run, and whether such a one has passed a point of preemption.
    pub(crate) has_own: bool,
    pub(crate) has_points: bool,
    /// The futex that the main thread waits for.
    pub(crate) main_futex: Option<usize>,
    /// How often the main thread has waited.
    pub(crate) main_waits: u64,
    /// Whether the step in which the process has died is over.
    pub(crate) are_ending: bool,
    /// Sleeps since the process has gone.
    pub(crate) last_sleeps: u32,
    /// Waits of the main thread since then.
    pub(crate) last_waits: u32,
    /// Whether the main thread was unwinding at its last wait since then.
    pub(crate) main_unwinds: bool,
}

impl Threads {
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.waiting.iter().filter_map(|waiting| waiting.deadline).min()
    }

    pub(crate) fn has_late(&self) -> bool {
        self.waiting.iter().any(Waiting::is_late)
    }

    pub(crate) fn release_late(&mut self) {
        let late = self.waiting.iter_mut().filter(|waiting| waiting.is_late());
        late.for_each(|waiting| waiting.until = Until::Now);
    }

    pub(crate) fn release_held(&mut self) {
        self.waiting.iter_mut().filter(|it| it.is_held()).for_each(|held| held.until = Until::Now);
    }

    /// Changes which thread runs next.
    pub(crate) fn rotate(&mut self, by: usize) {
        self.waiting.rotate_left(by % self.waiting.len().max(1));
    }

    /// Makes a preempted thread the running one, although this node does no step.
    pub(crate) fn lend(&mut self) -> Option<Thread> {
        let at = self.waiting.iter().position(Waiting::is_held)?;
        self.running = Some(self.waiting.remove(at)?.thread);
        self.is_lent = true;
        self.running.clone()
    }

    pub(crate) fn end_turn(&mut self) {
        let holds_any = self.waiting.iter().any(Waiting::is_held);
        self.turns_while_held = if holds_any { self.turns_while_held + 1 } else { 0 };
        if self.turns_while_held > TURNS_WHILE_HELD {
            self.release_held();
        }
        self.running = None;
        self.is_lent = false;
    }

    /// Wakes at most `count` waiters of a futex, and returns how many.
    pub(crate) fn wake(&mut self, word: usize, count: usize) -> usize {
        let mut woken = usize::from(self.main_futex.take_if(|known| *known == word && count > 0).is_some());
        for waiting in &mut self.waiting {
            if woken < count && matches!(waiting.until, Until::Futex(known) if known == word) {
                waiting.until = Until::Now;
                woken += 1;
            }
        }
        woken
    }

    /// Lets time pass for the threads alone.
    pub(crate) fn pass(&mut self, time: Duration) {
        for deadline in self.waiting.iter_mut().filter_map(|waiting| waiting.deadline.as_mut()) {
            *deadline = deadline.saturating_sub(time);
        }
    }
}

impl State {
    /// How often the main thread has waited.
    pub fn main_waits(&self) -> u64 {
        self.threads.main_waits
    }

    /// Whether the node has started a thread.
    pub fn has_spawned(&self) -> bool {
        self.threads.has_spawned
    }

    /// Whether a thread has run that belongs to no runtime.
    pub fn has_own_threads(&self) -> bool {
        self.threads.has_own
    }

    /// Whether such a thread has run instrumented code.
    pub fn has_points_on_threads(&self) -> bool {
        self.threads.has_points
    }

    /// Notes that the running thread belongs to a runtime.
    pub fn mark_thread_of_runtime(&mut self) {
        self.threads.of_runtimes.extend(self.threads.running.as_ref().map(Thread::id));
    }

    /// Whether a thread's condition is met. It is false for a futex, whose waiters are woken explicitly.
    pub(crate) fn has_happened(&self, until: &Until) -> bool {
        match until {
            Until::Now => true,
            Until::Late | Until::Preempted | Until::Futex(_) | Until::Deadline | Until::NextSlice => false,
            Until::Ended(id) => self.threads.waiting.iter().all(|waiting| waiting.thread.id() != *id),
            Until::Synced(ticket) => self.files.is_synced(*ticket),
            #[cfg(target_os = "linux")]
            Until::Ready(files) => files.iter().any(|file| self.polled(*file) != 0),
            #[cfg(not(target_os = "linux"))]
            Until::Ready(_) => false,
        }
    }

    fn can_run(&self, Waiting { until, deadline, .. }: &Waiting) -> bool {
        // In a process that is gone, only other threads are still worth waiting for.
        let gives_up =
            self.is_dead && (deadline.is_some() || !matches!(until, Until::Futex(_) | Until::Ended(_)));
        let gives_up = gives_up && !matches!(until, Until::NextSlice);
        gives_up || deadline.is_some_and(|deadline| deadline <= self.now) || self.has_happened(until)
    }

    pub(crate) fn can_run_thread(&self) -> bool {
        self.threads.waiting.iter().any(|waiting| self.can_run(waiting))
    }

    /// Makes one of the threads that can run the running one, and returns it.
    pub(crate) fn pick_thread(&mut self) -> Option<Thread> {
        let waiting = self.threads.waiting.iter().enumerate();
        let able: Vec<usize> = waiting.filter(|(_, it)| self.can_run(it)).map(|(at, _)| at).collect();
        let at = *able.get(self.disorder.position(able.len()))?;
        self.threads.is_met = self.has_happened(&self.threads.waiting[at].until);
        self.threads.running = Some(self.threads.waiting.remove(at)?.thread);
        self.threads.running.clone()
    }
}
