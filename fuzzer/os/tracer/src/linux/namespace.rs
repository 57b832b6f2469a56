//! The processes of all programs on one node. Each program has its own tracer, and only one runs at a time.
//! So a program never acts on another directly: it leaves a message, which the other's next step takes.
//!
//! Sent directly, a `SIGKILL` would close the receiver's sockets while the sender still runs, and the outcome
//! would depend on real time. The tracer thus knows each signal from inside the node, and any other comes
//! from the real machine.

use super::handler::Memory;
use super::limits::Limits;
use super::sys::Tid;
use super::tasks::{CALLER, INIT, OUTER_GROUP};
use super::thread::Id;
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Life {
    /// It runs or sleeps.
    Alive,
    /// It has got `SIGSTOP`.
    Stopped,
    /// It has ended, and its parent has yet to wait for it.
    Zombie,
}

/// A process of a node. All IDs are virtual.
#[derive(Clone, Debug)]
pub struct Member {
    /// Its own ID.
    pub id: u32,
    /// The ID of the first process of its program.
    pub program: u32,
    /// The ID of its parent.
    pub parent: u32,
    /// The node's uptime at its start.
    pub started: Duration,
    /// Its state.
    pub life: Life,
    /// The real process.
    pub memory: Memory,
    /// Its threads.
    pub threads: BTreeMap<u32, Memory>,
    /// Its resource limits.
    pub limits: Limits,
}

/// A signal on its way to a process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sent {
    pub(super) from: Id,
    pub(super) to: Id,
    pub(super) signal: c_int,
    /// The argument of `sigqueue`.
    pub(super) value: Option<u64>,
}

/// What other programs have done to a program since its last step.
#[derive(Clone, Debug, Default)]
pub(super) struct Inbox {
    pub(super) signals: Vec<Sent>,
    /// The numbers of those that the program has not caused itself. Only they can excuse its exit.
    pub(super) foreign_signals: BTreeSet<c_int>,
    /// The addresses of the shared futexes that they have woken.
    pub(super) futexes: BTreeSet<u64>,
    /// Whether one of its real descriptors may have become ready.
    pub(super) has_change: bool,
}

#[derive(Clone, Debug, Default)]
struct Table {
    /// A zombie stays here until a look at it shows that it is gone.
    members: BTreeMap<Id, Member>,
    /// Of all processes so far, since a group or a session outlives its leader.
    ids: BTreeMap<Tid, Id>,
    inboxes: BTreeMap<Id, Inbox>,
    /// The programs that share a real object with another.
    linked: BTreeSet<Id>,
}

impl Table {
    fn member(&mut self, id: Id) -> Option<Member> {
        let member = self.members.get(&id)?;
        let parent = self.members.get(&member.parent).filter(|parent| parent.life != Life::Zombie);
        let awaits = |parent: &Member| {
            member.memory.0.status().is_some_and(|real| real.state == b'Z' && real.parent == parent.memory.0)
        };
        // An orphan is gone at once, whenever the real machine gets to reap it.
        if member.life == Life::Zombie && !parent.is_some_and(awaits) {
            self.members.remove(&id);
            return None;
        }
        let parent = if parent.is_some() || member.parent == CALLER { member.parent } else { INIT };
        Some(Member { parent, ..member.clone() })
    }
}

/// The processes of one node. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Namespace(Arc<Mutex<Table>>);

impl Namespace {
    /// The ID of the made-up process that adopts orphans.
    pub const INIT: u32 = INIT;
    /// The ID of the made-up process that starts programs.
    pub const MANAGER: u32 = CALLER;

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The namespace for a copy of the node. It shows the original's processes until they are copied too.
    #[must_use]
    pub fn copy(&self) -> Self {
        Self(Arc::new(Mutex::new(self.lock().clone())))
    }

    /// Another real process stands for this one from now on.
    pub(super) fn move_process(&self, id: Id, real: Tid) {
        self.lock().ids.insert(real, id);
        self.update(id, |member| member.memory = Memory(real));
    }

    /// The process with this ID, or with a thread that has it.
    pub fn member(&self, id: u32) -> Option<Member> {
        let mut table = self.lock();
        table.member(id).or_else(|| {
            let process = table.members.values().find(|member| member.threads.contains_key(&id))?.id;
            table.member(process)
        })
    }

    /// All processes, in the order of their IDs.
    pub fn members(&self) -> Vec<Member> {
        let mut table = self.lock();
        let ids: Vec<Id> = table.members.keys().copied().collect();
        ids.into_iter().filter_map(|id| table.member(id)).collect()
    }

    /// The virtual ID of a real process, unless that is outside the node.
    pub fn virtual_id(&self, real: i32) -> Option<u32> {
        self.id_of(Tid(real))
    }

    /// The real ID of a process or a thread of the node.
    pub fn real_id(&self, id: u32) -> Option<i32> {
        self.tid_of(id).map(|real| real.0)
    }

    /// The ID of a process's group.
    pub fn group_of(&self, member: &Member) -> u32 {
        member.memory.0.status().and_then(|status| self.id_of(status.group)).unwrap_or(OUTER_GROUP)
    }

    /// The ID of a process's session.
    pub fn session_of(&self, member: &Member) -> u32 {
        member.memory.0.status().and_then(|status| self.id_of(status.session)).unwrap_or(OUTER_GROUP)
    }

    /// Sends a process a signal from the [manager](Self::MANAGER), at the next step of its program.
    pub fn signal(&self, member: &Member, signal: c_int) {
        self.signal_for(CALLER, member, signal);
    }

    /// Like [`signal`](Self::signal), for one that this program has caused, as by closing a terminal. Its
    /// own processes get it at once.
    pub fn signal_for(&self, program: u32, member: &Member, signal: c_int) {
        self.post(program, member.program, Sent { from: CALLER, to: member.id, signal, value: None });
    }

    /// Declares that two programs share a real object, such as a Unix socket. From then on, a change in one
    /// makes the other retry its blocked calls.
    pub fn link(&self, one: u32, other: u32) {
        if one != other {
            self.lock().linked.extend([one, other]);
        }
    }

    /// Whether a program needs a step because of what another has done.
    pub fn has_mail_for(&self, program: u32) -> bool {
        let has_mail = |it: &Inbox| it.has_change || !it.signals.is_empty() || !it.futexes.is_empty();
        self.lock().inboxes.get(&program).is_some_and(has_mail)
    }

    /// Removes a program whose processes were killed.
    pub fn remove(&self, program: u32) {
        self.announce_change(program);
        let mut table = self.lock();
        table.members.retain(|_, member| member.program != program);
        table.inboxes.remove(&program);
        table.linked.remove(&program);
    }

    pub(super) fn id_of(&self, real: Tid) -> Option<Id> {
        self.lock().ids.get(&real).copied()
    }

    pub(super) fn tid_of(&self, id: Id) -> Option<Tid> {
        self.member(id).map(|member| member.threads.get(&id).unwrap_or(&member.memory).0)
    }

    pub(super) fn insert(&self, member: Member) {
        let mut table = self.lock();
        table.inboxes.entry(member.program).or_default();
        table.ids.insert(member.memory.0, member.id);
        table.members.insert(member.id, member);
    }

    /// `None` if there is no such process.
    pub(super) fn update<R>(&self, id: Id, change: impl FnOnce(&mut Member) -> R) -> Option<R> {
        self.lock().members.get_mut(&id).map(change)
    }

    pub(super) fn post(&self, from_program: Id, to_program: Id, sent: Sent) {
        if let Some(inbox) = self.lock().inboxes.get_mut(&to_program) {
            inbox.foreign_signals.extend((from_program != to_program).then_some(sent.signal));
            inbox.signals.push(sent);
        }
    }

    pub(super) fn announce_change(&self, program: Id) {
        let Table { inboxes, linked, .. } = &mut *self.lock();
        if linked.contains(&program) {
            for (other, inbox) in inboxes {
                inbox.has_change |= *other != program && linked.contains(other);
            }
        }
    }

    pub(super) fn announce_wake(&self, program: Id, futex: u64) {
        for (_, inbox) in self.lock().inboxes.iter_mut().filter(|(other, _)| **other != program) {
            inbox.futexes.insert(futex);
        }
    }

    /// Takes the signals that wait for a program, except for `SIGKILL`.
    pub(super) fn take_signals(&self, program: Id) -> Vec<Sent> {
        let take = |it: &mut Inbox| it.signals.extract_if(.., |sent| sent.signal != libc::SIGKILL).collect();
        self.lock().inboxes.get_mut(&program).map_or_default(take)
    }

    pub(super) fn take_inbox(&self, program: Id) -> Inbox {
        self.lock().inboxes.get_mut(&program).map_or_default(std::mem::take)
    }
}
