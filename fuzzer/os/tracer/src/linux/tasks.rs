//! The threads and processes of one program, and their virtual IDs.

use super::breakpoints::Code;
use super::proxy::Proxy;
use super::sys::{Stop, Tid, next_stop, no_registers};
use super::thread::{Id, Thread};
use super::timers::Timers;
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};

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

/// The process that adopts orphans.
pub(super) const INIT: Id = 1;

/// `PID_MAX_LIMIT`, which no real ID reaches.
const REAL_IDS: Id = 1 << 22;
const _: () = assert!(OUTER_GROUP >= REAL_IDS && FIRST_ID + NUMBERS * IDS_APART < 1 << 28);

/// The kernel's `struct sigaction`, whose first two words are the handler and the flags.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SignalAction(pub(super) [u8; 32]);

impl SignalAction {
    pub(super) fn handler(self) -> libc::sighandler_t {
        usize::from_le_bytes(self.0.as_chunks().0[0])
    }

    pub(super) fn note_delivery(&mut self) {
        let flags = u64::from_le_bytes(self.0.as_chunks().0[1]) as c_int;
        if flags & libc::SA_RESETHAND != 0 {
            *self = self.without_handler();
        }
    }

    /// What `execve` leaves of it: an ignored signal stays ignored.
    pub(super) fn without_handler(self) -> Self {
        let mut action = Self::default();
        action.0[0] = u8::from(self.handler() == libc::SIG_IGN);
        action
    }
}

/// What `wait` can report of a process that lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Stopped,
    Continued,
    /// It has stopped at this signal, because its parent traces it.
    Trapped(c_int),
}

/// Whether the parent of a process traces it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tracing {
    Off,
    On,
    /// It waits for its parent. With `is_at_signal`, Linux is about to deliver a signal.
    Stopped {
        is_at_signal: bool,
    },
}

#[derive(Clone, Debug)]
pub(super) struct Process {
    pub(super) tid: Tid,
    pub(super) parent: Id,
    /// Set for the copy of a child.
    pub(super) proxy: Option<Proxy>,
    pub(super) timers: Timers,
    /// The last argument of `rt_sigaction` for `SIGSEGV`, if that has a handler.
    pub(super) on_fault: Option<[u8; 32]>,
    /// Its auxiliary vector. Linux's own copy does not know that the tracer has moved the program.
    pub(super) vector: Vec<[u64; 2]>,
    /// A server's action for `SIGTRAP`.
    pub(super) on_trap: SignalAction,
    /// Set if it can have breakpoints.
    pub(super) code: Option<Code>,
    /// Its last change, until its parent has waited for that.
    pub(super) unreported: Option<Change>,
    pub(super) tracing: Tracing,
}

impl Process {
    pub(super) fn new(tid: Tid, parent: Id) -> Self {
        Self {
            tid,
            parent,
            proxy: None,
            timers: Timers::default(),
            on_fault: None,
            vector: Vec::new(),
            on_trap: SignalAction::default(),
            code: None,
            unreported: None,
            tracing: Tracing::Off,
        }
    }

    /// What `fork` makes of this process, whose ID is `parent`.
    pub(super) fn child(&self, tid: Tid, parent: Id) -> Self {
        Self {
            timers: self.timers.for_child(),
            on_fault: self.on_fault,
            vector: self.vector.clone(),
            on_trap: self.on_trap,
            code: self.code.clone(),
            ..Self::new(tid, parent)
        }
    }
}

/// The virtual ID of the first process of the start with this number.
pub(super) fn first_id(number: u32) -> Id {
    FIRST_ID + number % NUMBERS * IDS_APART
}

#[derive(Clone, Debug)]
pub(super) struct Tasks {
    /// The first process, and how it has ended.
    pub(super) root: Tid,
    pub(super) status: Option<c_int>,
    pub(super) threads: BTreeMap<Id, Thread>,
    /// The processes that have not ended.
    pub(super) processes: BTreeMap<Id, Process>,
    /// The virtual IDs of live threads, and of all processes, since a parent may wait for a child that has
    /// ended.
    pub(super) ids: BTreeMap<Tid, Id>,
    /// New threads whose first stop came before their parent's `clone` event.
    pub(super) early: BTreeSet<Tid>,
    next_id: Id,
}

impl Tasks {
    pub(super) fn new(root: Tid, id: Id) -> Self {
        Self {
            root,
            status: None,
            threads: BTreeMap::from([(id, Thread::new(root, id, no_registers(), 0))]),
            processes: BTreeMap::from([(id, Process::new(root, CALLER))]),
            ids: BTreeMap::from([(root, id)]),
            early: BTreeSet::new(),
            next_id: id + 1,
        }
    }

    /// Gives a new thread its virtual ID.
    pub(super) fn register(&mut self, tid: Tid) -> Id {
        let id = self.next_id;
        self.next_id += 1;
        self.early.remove(&tid);
        self.ids.insert(tid, id);
        id
    }

    pub(super) fn id_of(&self, real: c_int) -> Option<c_int> {
        self.ids.get(&Tid(real)).map(|id| id.cast_signed())
    }

    pub(super) fn tid_of(&self, id: Id) -> Option<Tid> {
        self.ids.iter().find(|(_, known)| **known == id).map(|(tid, _)| *tid)
    }

    pub(super) fn threads_of(&self, process: Id) -> impl Iterator<Item = (Id, &Thread)> {
        let own = self.threads.iter().filter(move |(_, thread)| thread.process == process);
        own.map(|(id, thread)| (*id, thread))
    }

    /// The invariants that hold between steps.
    pub(super) fn assert_consistent(&self) {
        for (id, thread) in &self.threads {
            debug_assert!(self.processes.contains_key(&thread.process), "a process outlives its threads");
            debug_assert_eq!(self.ids.get(&thread.tid), Some(id), "a thread has one virtual ID");
        }
    }

    /// Kills all its processes, and waits until they are gone.
    pub(super) fn kill(&mut self) {
        self.threads.clear();
        for process in self.processes.values().filter(|process| !process.tid.is_own_child()) {
            crate::orphans::count(process.tid.0);
        }
        let mut left = std::mem::take(&mut self.early);
        left.extend(self.processes.values().filter_map(|process| Some(process.proxy?.tid)));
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
