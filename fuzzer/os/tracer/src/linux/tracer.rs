//! The tracer's state for one program. Each part keeps its own invariants. The sibling modules that handle
//! calls combine several parts, so they are methods of [`Tracer`].

use super::breakpoints::Breakpoints;
use super::clock::Clock;
use super::descriptors::Descriptors;
use super::handler::{SyscallHandler, lock};
use super::pacing::Pacing;
use super::server_state::{Node, Server};
use super::sources::Sources;
use super::streams::Streams;
use super::sys::{Stop, Tid, fix_addresses, next_stop, withhold_descriptors};
use super::tasks::{Process, Tasks, first_id};
use super::thread::{Awaited, Id, Next, State, Thread, Wait};
use super::timeouts::Timeout;
use super::watch::Watch;
use crate::step::{Identity, Inexact, POLL_INTERVAL};
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::SeedableRng;
use std::io;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

/// What is known of pending signals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signals {
    None,
    /// Signals are pending, but no waiting thread can take one. The next thread that waits may.
    Blocked,
    Unknown,
}

/// The events that may end a wait.
#[derive(Clone, Debug)]
pub(super) struct Wakeups {
    /// The number of changes in Linux's state.
    pub(super) changes: u64,
    pub(super) signals: Signals,
    /// The clock's date when the deadlines were computed.
    pub(super) date: Duration,
}

/// What a step reports besides the program's output.
#[derive(Clone, Debug)]
pub(super) struct Findings {
    pub(super) has_side_effects: bool,
    pub(super) inexact: Option<Inexact>,
    /// The calls of this step, if they are wanted.
    pub(super) journal: Option<Vec<String>>,
    pub(super) sources: Option<Sources>,
}

impl Findings {
    pub(super) fn note(&mut self, why: Inexact) {
        self.inexact = self.inexact.max(Some(why));
    }
}

#[derive(Clone, Debug)]
pub(super) struct Tracer {
    pub(super) tasks: Tasks,
    pub(super) pacing: Pacing,
    pub(super) wakeups: Wakeups,
    pub(super) descriptors: Descriptors,
    pub(super) streams: Streams,
    pub(super) clock: Clock,
    pub(super) random: Xoshiro256PlusPlus,
    pub(super) watch: Arc<Watch>,
    pub(super) findings: Findings,
    pub(super) breakpoints: Breakpoints,
    /// Set for a program on a simulated node.
    pub(super) server: Option<Server>,
}

impl Tracer {
    /// Call it on the thread that is to trace.
    pub(super) fn start(
        mut command: Command,
        clock: Clock,
        identity: Identity,
        node: Option<Node>,
    ) -> io::Result<Self> {
        let inexact = fix_addresses().is_err().then_some(Inexact::Addresses);
        let streams = Streams::of(&mut command)?;
        // The handler would not see a write to a file that our own parent process has left open.
        if node.is_some() {
            withhold_descriptors();
        }
        let mut child = command.spawn()?;
        drop(command);
        let root = Tid(child.id().cast_signed());
        root.seize().inspect_err(|_| drop((child.kill(), child.wait())))?;
        let id = first_id(identity.number);
        let mut tracer = Self {
            tasks: Tasks::new(root, id),
            pacing: Pacing::new(clock.now(), !identity.polls_steadily),
            wakeups: Wakeups { changes: 0, signals: Signals::None, date: clock.date() },
            descriptors: Descriptors::default(),
            streams,
            random: Xoshiro256PlusPlus::seed_from_u64(identity.seed),
            watch: Arc::default(),
            findings: Findings {
                has_side_effects: node.is_some(),
                inexact,
                journal: identity.lists_calls.then(Vec::new),
                sources: identity.lists_sources.then(Sources::default),
            },
            breakpoints: Breakpoints { yields_in_spins: identity.yields_in_spins, ..Breakpoints::default() },
            server: node.map(|node| Server::new(node, id)),
            clock,
        };
        tracer.release_shell(id).inspect_err(|_| tracer.tasks.kill())?;
        Ok(tracer)
    }

    /// Lets the shell of [`command`](crate::command) load the program.
    fn release_shell(&mut self, id: Id) -> io::Result<()> {
        // A child is seized while it runs, so it may not have loaded the shell yet. Once it has stopped, it
        // has.
        self.tasks.root.interrupt()?;
        while !matches!(next_stop()?.1, Stop::Other | Stop::Ended(_)) {
            self.tasks.root.interrupt()?;
            self.tasks.root.resume(0)?;
        }
        self.join_node();
        self.streams.give(b"\n")?;
        loop {
            self.tasks.root.resume(0)?;
            match next_stop()? {
                (_, Stop::Exec) => {
                    self.loaded(id)?;
                    return self.confine(id);
                }
                // The shell has not found the program, and has printed an error.
                (tid, Stop::Ended(status)) => {
                    self.ended(tid, status);
                    return Ok(());
                }
                _ => {}
            }
        }
    }

    pub(super) fn thread(&mut self, id: Id) -> &mut Thread {
        self.tasks.threads.get_mut(&id).expect("the thread lives")
    }

    pub(super) fn process_of(&mut self, id: Id) -> &mut Process {
        let process = self.thread(id).process;
        self.tasks.processes.get_mut(&process).expect("a process outlives its threads")
    }

    /// Queues the thread behind the threads that are ready now.
    pub(super) fn ready(&mut self, id: Id, next: Next) {
        let ticket = self.pacing.ticket();
        let thread = self.thread(id);
        thread.ticket = ticket;
        thread.state = State::Ready(next);
    }

    /// Makes the running thread's call return `result`.
    pub(super) fn answer(&mut self, id: Id, result: i64) {
        self.thread(id).state = State::Ready(Next::Return(result));
    }

    /// Lets Linux execute the running thread's call, which must not block.
    pub(super) fn pass(&mut self, id: Id) {
        let thread = self.thread(id);
        debug_assert!(thread.is_at_call, "no other call has taken the place of the thread's own");
        thread.state = State::Ready(Next::Go(0));
    }

    pub(super) fn block(&mut self, id: Id, awaited: Awaited, timeout: Option<Timeout>) -> &mut Wait {
        let begun = self.clock.now();
        let may_back_off = self.pacing.may_back_off;
        let wait = Wait {
            awaited,
            begun,
            backoff: self.pacing.backoff(begun),
            timeout,
            poll: None,
            ticket: self.pacing.ticket(),
            is_new: true,
            is_in_handler: false,
        };
        if self.wakeups.signals == Signals::Blocked {
            self.wakeups.signals = Signals::Unknown;
        }
        let thread = self.thread(id);
        thread.activity.idleness = 0;
        let has_polled = std::mem::take(&mut thread.activity.has_polled);
        let is_idle = has_polled && may_back_off && matches!(awaited, Awaited::Paused { .. });
        thread.activity.pauses = if is_idle { thread.activity.pauses.saturating_add(1) } else { 0 };
        thread.state = State::Waiting(wait);
        let State::Waiting(wait) = &mut thread.state else { unreachable!("it was just set") };
        wait
    }

    /// Pauses a thread that would otherwise run forever.
    pub(super) fn pause(&mut self, id: Id, is_in_call: bool) {
        self.pacing.has_paused = true;
        let activity = &mut self.thread(id).activity;
        activity.calls = 0;
        let has_polled = activity.has_polled;
        let wait = self.block(id, Awaited::Paused { is_in_call }, None);
        let length = if has_polled { wait.backoff } else { POLL_INTERVAL };
        wait.poll = Some(wait.begun + length);
        self.process_of(id).timers.computed += length;
    }

    /// Notes a change in Linux's state, so that the matching threads retry their blocked calls.
    pub(super) fn notify_change_if(&mut self, is_concerned: impl Fn(&Thread) -> bool) {
        self.wakeups.changes += 1;
        self.mark_stale(is_concerned);
    }

    pub(super) fn mark_stale(&mut self, is_concerned: impl Fn(&Thread) -> bool) {
        for thread in self.tasks.threads.values_mut().filter(|thread| is_concerned(thread)) {
            if let State::Waiting(Wait { awaited: Awaited::Kernel { is_stale, .. }, .. }) = &mut thread.state
            {
                *is_stale = true;
            }
        }
    }

    pub(super) fn notify_change(&mut self) {
        self.notify_change_if(|_| true);
    }

    pub(super) fn with_handler(&self, act: impl FnOnce(&mut (dyn SyscallHandler + 'static))) {
        if let Some(handler) = self.server.as_ref().and_then(|server| server.handler.as_ref()) {
            act(&mut *lock(handler));
        }
    }
}
