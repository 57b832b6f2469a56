//! The tracer's state for one program. Most of its methods are in the sibling modules.

use super::clock::Clock;
use super::handler::{Shared, SyscallHandler, lock};
use super::streams::{Stream, Streams};
use super::sys::{Stop, Tid, fix_addresses, next_stop, no_registers, withhold_descriptors};
use super::thread::{Awaited, Id, Next, State, Thread, Wait};
use super::timeouts::Timeout;
use super::watch::Watch;
use crate::step::{Identity, Inexact, POLL_INTERVAL};
use libc::c_int;
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::SeedableRng;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

/// Virtual IDs are above all real ones, so that an untranslated ID cannot reach another process.
const FIRST_ID: Id = 4_200_000;
/// The virtual IDs of the first process's parent, and of any group or session that the program has not
/// created.
pub(super) const CALLER: Id = FIRST_ID - 1;
pub(super) const OUTER_GROUP: Id = FIRST_ID - 2;
/// The distance between the first IDs of two starts. It is odd, so that their low digits differ too.
const IDS_APART: Id = 10_007;
/// How many starts get distinct IDs. The ID of a thread's CPU clock has only 28 bits for the thread's ID.
const NUMBERS: Id = 25_000;

/// A poller sleeps for the time since its program's last input or output divided by `BACKOFF.0`, and at most
/// for `BACKOFF.1`.
const BACKOFF: (u32, Duration) = (16, Duration::from_millis(50));

/// A timer of a process that runs while no thread waits for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TimerId {
    /// The timer of `alarm` and `setitimer`.
    Alarm,
    File(c_int),
    Posix(c_int),
}

/// The signal that a POSIX timer sends when it expires.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimerSignal {
    pub(super) signal: c_int,
    pub(super) value: u64,
    pub(super) thread: Option<Id>,
}

#[derive(Clone, Debug)]
pub(super) struct Process {
    pub(super) tid: Tid,
    pub(super) parent: Id,
    /// The timers that are set, each with its deadline and its period.
    pub(super) timers: BTreeMap<TimerId, (Duration, Duration)>,
    /// By the number of the timer.
    pub(super) timer_signals: Vec<Option<TimerSignal>>,
    /// The last argument of `rt_sigaction` for `SIGSEGV`, if that has a handler.
    pub(super) on_fault: Option<[u8; 32]>,
}

impl Process {
    pub(super) fn new(tid: Tid, parent: Id) -> Self {
        Self { tid, parent, timers: BTreeMap::new(), timer_signals: Vec::new(), on_fault: None }
    }
}

/// What a descriptor stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum File {
    Own(Stream),
    Random,
    /// It never waits: a file, a directory, a device, or a descriptor that is not open.
    Plain,
    /// A pipe, a socket, an eventfd or the like.
    Channel,
}

/// One end of a `socketpair`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Socket {
    /// The inode of the first end.
    pub(super) pair: u64,
    pub(super) kind: u64,
}

/// What is known of pending signals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signals {
    None,
    /// Signals are pending, but no waiting thread can take one. The next thread that waits may.
    Blocked,
    Unknown,
}

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
pub(super) struct Tracer {
    pub(super) root: Tid,
    pub(super) clock: Clock,
    pub(super) watch: Arc<Watch>,
    pub(super) streams: Streams,
    pub(super) handler: Option<Shared>,
    /// The number of changes in Linux's state, and the handler's count of changes when the tracer last
    /// checked it.
    pub(super) changes: u64,
    pub(super) handler_changes: u64,
    pub(super) threads: BTreeMap<Id, Thread>,
    /// The processes that have not ended.
    pub(super) processes: BTreeMap<Id, Process>,
    /// The virtual IDs of live threads, and of all processes, since a parent may wait for a child that has
    /// ended.
    pub(super) ids: BTreeMap<Tid, Id>,
    pub(super) next_id: Id,
    /// A cache of the kind of each descriptor, by thread. Any call that may close a descriptor clears it.
    pub(super) files: BTreeMap<(Id, u32), File>,
    /// By inode.
    pub(super) sockets: BTreeMap<u64, Socket>,
    pub(super) has_side_effects: bool,
    pub(super) has_stepped: bool,
    /// New threads whose first stop came before their parent's `clone` event.
    pub(super) early: BTreeSet<Tid>,
    pub(super) random: Xoshiro256PlusPlus,
    pub(super) signals: Signals,
    pub(super) has_filter: bool,
    /// The calls of this step, if they are wanted.
    pub(super) journal: Option<Vec<String>>,
    /// How the first process has ended.
    pub(super) status: Option<c_int>,
    pub(super) inexact: Option<Inexact>,
    /// Whether a thread was paused in this step, and how often one was paused for using up its CPU slice.
    pub(super) has_paused: bool,
    pub(super) spins: u32,
    /// When the program last had input or output.
    pub(super) active: Duration,
    may_back_off: bool,
    tickets: u64,
}

impl Tracer {
    /// Call it on the thread that is to trace.
    pub(super) fn start(
        mut command: Command,
        clock: Clock,
        identity: Identity,
        handler: Option<Shared>,
        watch: Arc<Watch>,
    ) -> io::Result<Self> {
        let inexact = fix_addresses().is_err().then_some(Inexact::Addresses);
        let streams = Streams::of(&mut command)?;
        // The handler would not see a write to a file that our own parent process has left open.
        if handler.is_some() {
            withhold_descriptors();
        }
        let mut child = command.spawn()?;
        drop(command);
        let root = Tid(child.id().cast_signed());
        root.seize().inspect_err(|_| drop((child.kill(), child.wait())))?;
        let id = FIRST_ID + identity.number % NUMBERS * IDS_APART;
        let mut tracer = Self {
            root,
            active: clock.now(),
            clock,
            watch,
            streams,
            threads: BTreeMap::from([(id, Thread::new(root, id, no_registers(), 0))]),
            processes: BTreeMap::from([(id, Process::new(root, CALLER))]),
            ids: BTreeMap::from([(root, id)]),
            next_id: id + 1,
            files: BTreeMap::new(),
            sockets: BTreeMap::new(),
            has_side_effects: handler.is_some(),
            handler,
            changes: 0,
            handler_changes: 0,
            has_stepped: false,
            early: BTreeSet::new(),
            random: Xoshiro256PlusPlus::seed_from_u64(identity.seed),
            signals: Signals::None,
            has_filter: false,
            journal: identity.lists_calls.then(Vec::new),
            status: None,
            inexact,
            has_paused: false,
            spins: 0,
            may_back_off: !identity.polls_steadily,
            tickets: 0,
        };
        tracer.release_shell(id).inspect_err(|_| tracer.kill())?;
        Ok(tracer)
    }

    /// Lets the shell of [`command`](crate::command) load the program.
    fn release_shell(&mut self, id: Id) -> io::Result<()> {
        // A child is seized while it runs, so it may not have loaded the shell yet. Once it has stopped, it
        // has.
        self.root.interrupt()?;
        while !matches!(next_stop()?.1, Stop::Other | Stop::Ended(_)) {
            self.root.interrupt()?;
            self.root.resume(0)?;
        }
        self.streams.give(b"\n")?;
        loop {
            self.root.resume(0)?;
            match next_stop()? {
                (_, Stop::Exec) => return self.loaded(id),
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
        self.threads.get_mut(&id).expect("the thread lives")
    }

    pub(super) fn process_of(&mut self, id: Id) -> &mut Process {
        let process = self.thread(id).process;
        self.processes.get_mut(&process).expect("a process outlives its threads")
    }

    pub(super) fn ticket(&mut self) -> u64 {
        self.tickets += 1;
        self.tickets
    }

    /// Queues the thread behind the threads that are ready now.
    pub(super) fn ready(&mut self, id: Id, next: Next) {
        let ticket = self.ticket();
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
        self.thread(id).state = State::Ready(Next::Go(0));
    }

    pub(super) fn block(&mut self, id: Id, awaited: Awaited, timeout: Option<Timeout>) -> &mut Wait {
        let begun = self.clock.now();
        let may_back_off = self.may_back_off;
        let silence = if may_back_off { begun.saturating_sub(self.active) } else { Duration::ZERO };
        let wait = Wait {
            awaited,
            begun,
            backoff: (silence / BACKOFF.0).clamp(POLL_INTERVAL, BACKOFF.1),
            timeout,
            poll: None,
            ticket: self.ticket(),
            is_new: true,
            is_in_handler: false,
        };
        if self.signals == Signals::Blocked {
            self.signals = Signals::Unknown;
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
        self.has_paused = true;
        let activity = &mut self.thread(id).activity;
        activity.calls = 0;
        let has_polled = activity.has_polled;
        let wait = self.block(id, Awaited::Paused { is_in_call }, None);
        wait.poll = Some(wait.begun + if has_polled { wait.backoff } else { POLL_INTERVAL });
    }

    /// Notes a change in Linux's state, so that the matching threads retry their blocked calls.
    pub(super) fn notify_change_if(&mut self, is_concerned: impl Fn(&Thread) -> bool) {
        self.changes += 1;
        self.mark_stale(is_concerned);
    }

    pub(super) fn mark_stale(&mut self, is_concerned: impl Fn(&Thread) -> bool) {
        for thread in self.threads.values_mut().filter(|thread| is_concerned(thread)) {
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
        if let Some(handler) = &self.handler {
            act(&mut *lock(handler));
        }
    }

    pub(super) fn note(&mut self, why: Inexact) {
        self.inexact = self.inexact.max(Some(why));
    }

    /// Kills all its processes, and waits until they are gone.
    pub(super) fn kill(&mut self) {
        self.threads.clear();
        for process in self.processes.values().filter(|process| process.tid != self.root) {
            crate::orphans::count(process.tid.0);
        }
        let mut left = std::mem::take(&mut self.early);
        left.extend(std::mem::take(&mut self.processes).values().map(|process| process.tid));
        for tid in &left {
            tid.kill(libc::SIGKILL);
        }
        // The process of an image stays alive, so this cannot wait for all children.
        while !left.is_empty()
            && let Ok((tid, stop)) = next_stop()
        {
            if let Stop::Ended(status) = stop {
                self.status = self.status.or((tid == self.root).then_some(status));
                left.remove(&tid);
            } else {
                tid.signal(libc::SIGKILL);
                left.insert(tid);
            }
        }
    }
}
