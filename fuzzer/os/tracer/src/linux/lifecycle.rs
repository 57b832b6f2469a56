//! Tracks threads and processes through `clone`, `execve` and exit.

use super::handler::Memory;
use super::proxy::{self, Proxy};
use super::sys::{Tid, number};
use super::tasks::Process;
use super::thread::{Awaited, Id, Next, State, Thread};
use super::tracer::{Signals, Tracer};
use libc::c_int;
use std::io;

impl Tracer {
    /// Registers the thread or process that this thread has started, and replaces the real IDs that Linux has
    /// written.
    pub(super) fn cloned(&mut self, id: Id) -> io::Result<()> {
        let parent = self.thread(id);
        let call = parent.tid.registers()?;
        parent.call = call;
        let tid = parent.tid.cloned()?;
        let flags = match number(&call) {
            libc::SYS_clone => call.rdi as c_int,
            libc::SYS_vfork => libc::CLONE_VFORK,
            _ => 0,
        };
        if !self.tasks.early.contains(&tid) {
            self.take_stops(|_, other, _| other == tid)?;
        }
        let child = self.tasks.register(tid);
        // Linux too ignores a bad address for either ID.
        if flags & libc::CLONE_PARENT_SETTID != 0 && flags & libc::CLONE_PIDFD == 0 {
            _ = self.thread(id).tid.write(call.rdx, &child.to_le_bytes());
        }
        if flags & libc::CLONE_CHILD_SETTID != 0 {
            _ = tid.write(call.r10, &child.to_le_bytes());
        }
        let mut process = self.thread(id).process;
        if flags & libc::CLONE_THREAD == 0 {
            let is_sibling = flags & libc::CLONE_PARENT != 0;
            let own = self.process_of(id);
            let forked = own.child(tid, if is_sibling { own.parent } else { process });
            self.tasks.processes.insert(child, forked);
            self.with_handler(|handler| handler.forked(process, child));
            if let Some(sources) = &mut self.findings.sources {
                sources.forked(process, child);
            }
            process = child;
        }
        let clear_child_tid = if flags & libc::CLONE_CHILD_CLEARTID == 0 { 0 } else { call.r10 };
        let inherited = self.thread(id).inherited;
        let thread =
            Thread { inherited, clear_child_tid, ..Thread::new(tid, process, call, self.pacing.ticket()) };
        let replaced = self.tasks.threads.insert(child, thread);
        assert!(replaced.is_none(), "no virtual ID is used twice");
        self.publish(process);
        if flags & libc::CLONE_VFORK == 0 {
            self.thread(id).state = State::Ready(Next::Cloned(child));
        } else {
            self.block(id, Awaited::Child(child), None);
        }
        Ok(())
    }

    /// The thread has loaded a program. It is the only one of its process now.
    pub(super) fn loaded(&mut self, id: Id) -> io::Result<()> {
        let Thread { process, call, ticket, inherited, .. } = *self.thread(id);
        let own = self.process_of(id);
        *own = Process {
            proxy: own.proxy,
            tracing: own.tracing,
            timers: own.timers.for_new_program(),
            on_trap: own.on_trap.without_handler(),
            ..Process::new(own.tid, own.parent)
        };
        let tid = own.tid;
        self.tasks.threads.retain(|_, thread| thread.process != process);
        self.tasks.threads.insert(process, Thread { inherited, ..Thread::new(tid, process, call, ticket) });
        self.wake_where(|thread| thread.awaited() == Some(Awaited::Child(process)));
        self.publish(process);
        // `execve` has closed the descriptors with `O_CLOEXEC`.
        self.close_timer_files(process, |file| std::fs::read_link(tid.path_of(file as u64)).is_err());
        self.with_handler(|handler| handler.loaded(process, Memory(tid)));
        if let Some(sources) = &mut self.findings.sources {
            sources.loaded(process, tid);
        }
        self.notify_change();
        self.install(process)?;
        self.read_executable(process)?;
        self.stop_for_parent(process, libc::SIGTRAP, false);
        Ok(())
    }

    /// The thread is about to end by itself.
    pub(super) fn exit(&mut self, id: Id) -> io::Result<()> {
        let Thread { tid, process, .. } = *self.thread(id);
        if id != process || self.tasks.threads_of(process).count() == 1 {
            self.pass(id);
            return Ok(());
        }
        // Linux reports the exit of the main thread only once all other threads have exited.
        tid.resume(0)?;
        while tid.state().is_some_and(|state| state != b'Z') {
            std::thread::yield_now();
        }
        self.forget(id);
        Ok(())
    }

    fn forget(&mut self, id: Id) {
        let Some(Thread { process, clear_child_tid, .. }) = self.tasks.threads.remove(&id) else { return };
        if clear_child_tid != 0 {
            self.wake_futex(process, clear_child_tid, u32::MAX, 1);
        }
        self.publish(process);
    }

    /// Does for the copy of a process what Linux does at the end of a real parent or child.
    fn tell_copied_relatives(&mut self, id: Id, process: &Process, status: c_int) {
        for child in self.tasks.processes.values().filter(|child| child.parent == id) {
            if let Some(Proxy { death_signal: signal @ 1.., .. }) = child.proxy {
                child.tid.kill(signal);
            }
        }
        let Some(Proxy { tid, .. }) = process.proxy else { return };
        if proxy::end(tid, status).is_err() {
            self.server().incidents.outside_signal = Some(libc::SIGKILL);
        }
        self.tasks.ids.remove(&process.tid);
        self.tasks.ids.insert(tid, id);
        self.server().namespace.move_process(id, tid);
    }

    pub(super) fn ended(&mut self, tid: Tid, status: c_int) {
        self.tasks.status = self.tasks.status.or((tid == self.tasks.root).then_some(status));
        self.tasks.early.remove(&tid);
        let Some(id) = self.tasks.ids.get(&tid).copied() else { return };
        self.forget(id);
        self.close_timer_files(id, |_| true);
        let Some(process) = self.tasks.processes.remove(&id) else {
            self.tasks.ids.remove(&tid);
            return;
        };
        self.tell_copied_relatives(id, &process, status);
        self.pass_on_children(id);
        self.tasks.threads.retain(|_, thread| thread.process != id);
        self.wake_where(|thread| thread.awaited() == Some(Awaited::Child(id)));
        if let Some(server) = &mut self.server {
            server.ended(id, status);
        }
        self.with_handler(|handler| handler.ended(id, status));
        if let Some(sources) = &mut self.findings.sources {
            sources.ended(id, status);
        }
        self.wakeups.signals = Signals::Unknown;
        self.notify_change();
    }
}
