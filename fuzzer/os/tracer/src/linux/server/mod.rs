//! What the tracer does only for servers. The methods that other modules call do nothing for other programs.

mod calls;
mod checks;
mod job_control;
mod privileges;
mod processors;
mod resources;
mod signals;
mod tracing;

use super::clock::SCRATCH;
use super::effort::Effort;
use super::handler::Memory;
use super::limits::Limits;
use super::namespace::{Life, Member};
use super::server_state::Server;
use super::signals::{Masks, bit};
use super::tasks::{Process, Tracing};
use super::thread::Id;
use super::tracer::Tracer;
use crate::step::Incidents;
use std::io;

const SIGNAL_MAX: libc::c_int = 64;
/// The kernel's `struct sigaction` for `SIG_DFL`.
const DEFAULT_ACTION: [u8; 32] = [0; 32];

impl Tracer {
    pub(super) fn server(&mut self) -> &mut Server {
        self.server.as_mut().expect("the program is a server")
    }

    /// Gives the children of a process that has ended to the subreaper that Linux has picked, if any. It
    /// traces them no longer.
    pub(super) fn pass_on_children(&mut self, ended: Id) {
        let is_tracee = |it: &Process| it.parent == ended && it.tracing != Tracing::Off;
        while let Some((id, _)) = self.tasks.processes.iter().find(|(_, it)| is_tracee(it)) {
            self.release_tracee(*id, Tracing::Off);
        }
        let Some(server) = &self.server else { return };
        for (id, child) in self.tasks.processes.iter_mut().filter(|(_, child)| child.parent == ended) {
            if let Some(reaper) = child.tid.status().and_then(|status| self.tasks.ids.get(&status.parent)) {
                child.parent = *reaper;
                server.namespace.update(*id, |member| member.parent = *reaper);
            }
        }
    }

    /// Call it before the first process loads its program, which Linux places by the limits.
    pub(super) fn join_node(&self) {
        if let Some(server) = &self.server {
            Limits::default().apply(self.tasks.root);
            self.publish(server.program);
        }
    }

    /// Undoes what the first process has inherited from misrule's caller. `nohup`, for one, ignores `SIGHUP`.
    pub(super) fn reset_inherited(&mut self, id: Id) -> io::Result<()> {
        if self.server.is_none() {
            return Ok(());
        }
        let tid = self.thread(id).tid;
        let ignored = Masks::of(tid)?.ignored;
        tid.write(SCRATCH, &DEFAULT_ACTION)?;
        for signal in (1..=SIGNAL_MAX).filter(|signal| ignored & bit(*signal) != 0) {
            self.inject(
                id,
                libc::SYS_rt_sigaction,
                &[signal as u64, SCRATCH, 0, size_of_val(&ignored) as u64],
            )?;
        }
        tid.set_mask(0)
    }

    /// Tells the node that a process is new, or that its threads have changed.
    pub(super) fn publish(&self, id: Id) {
        let (Some(server), Some(process)) = (&self.server, self.tasks.processes.get(&id)) else { return };
        let namespace = &server.namespace;
        let threads = || self.tasks.threads_of(id).map(|(id, thread)| (id, Memory(thread.tid))).collect();
        if namespace.update(id, |member| member.threads = threads()).is_none() {
            namespace.insert(Member {
                id,
                program: server.program,
                parent: process.parent,
                started: self.clock.uptime(),
                life: Life::Alive,
                memory: Memory(process.tid),
                threads: threads(),
                limits: namespace.member(process.parent).map_or_default(|parent| parent.limits),
            });
        }
    }

    /// Takes in what the node's other programs have done.
    pub(super) fn begin_server_step(&mut self) -> io::Result<()> {
        let Some(server) = &self.server else { return Ok(()) };
        let inbox = server.namespace.take_inbox(server.program);
        if inbox.has_change {
            self.notify_change();
        }
        // Announcing that change in turn would make two programs wake each other forever.
        self.server().announced_changes = self.wakeups.changes;
        for address in inbox.futexes {
            self.wake_in_others(None, address);
            self.wake_vectors(None, address, true, 0);
        }
        self.server().incidents.signals.extend(inbox.foreign_signals);
        inbox.signals.into_iter().try_for_each(|sent| self.deliver(sent))
    }

    /// Delivers the signals that the program has just caused for its own processes. Those of others were
    /// taken when the step began. A `SIGKILL` waits for the next step, when no call is under way.
    pub(super) fn deliver_own_signals(&mut self) -> io::Result<()> {
        let Some(server) = &self.server else { return Ok(()) };
        server.namespace.take_signals(server.program).into_iter().try_for_each(|sent| self.deliver(sent))
    }

    pub(super) fn end_server_step(&mut self) -> Incidents {
        let Some(server) = &mut self.server else { return Incidents::default() };
        if server.announced_changes != self.wakeups.changes {
            server.namespace.announce_change(server.program);
        }
        if !self.tasks.threads.values().any(|thread| thread.activity.is_exhausted && !thread.is_stopped) {
            server.effort = Effort::default();
        }
        std::mem::take(&mut server.incidents)
    }

    /// Programs that map the same file may share a futex in it.
    pub(super) fn wake_in_other_programs(&self, futex: u64) {
        if let Some(server) = &self.server {
            server.namespace.announce_wake(server.program, futex);
        }
    }
}
