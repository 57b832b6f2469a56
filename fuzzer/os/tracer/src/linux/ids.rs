//! The IDs of threads and processes. The program sees virtual IDs, which needs no namespace and no privilege.

use super::clock::SCRATCH;
use super::sys::{Registers, SignalInfo, Tid, argument, number};
use super::tasks::{CALLER, INIT, OUTER_GROUP};
use super::thread::{Id, Thread};
use super::tracer::{Signals, Tracer};
use libc::{c_int, c_long};
use std::io;
use std::mem::offset_of;

/// The calls that send a signal.
pub(super) const SENDS: [c_long; 6] = [
    libc::SYS_kill,
    libc::SYS_tkill,
    libc::SYS_tgkill,
    libc::SYS_rt_sigqueueinfo,
    libc::SYS_rt_tgsigqueueinfo,
    libc::SYS_pidfd_send_signal,
];

/// Whether writing there changes no file, and nothing that a copy would lack.
fn is_harmless(path: &str) -> bool {
    ["/dev/null", "/dev/stdout", "/dev/stderr", "/dev/tty", "/proc/self/coredump_filter"].contains(&path)
        || path.starts_with("/proc/self/task/") && path.ends_with("/comm")
}

/// The positions of a call's arguments that are IDs, and whether its result is one.
fn ids_of(call: c_long) -> Option<(&'static [usize], bool)> {
    Some(match call {
        libc::SYS_kill
        | libc::SYS_tkill
        | libc::SYS_rt_sigqueueinfo
        | libc::SYS_pidfd_open
        | libc::SYS_prlimit64
        | libc::SYS_sched_getparam
        | libc::SYS_sched_setparam
        | libc::SYS_sched_getscheduler
        | libc::SYS_sched_setscheduler => (&[0], false),
        libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo | libc::SYS_setpgid => (&[0, 1], false),
        libc::SYS_waitid | libc::SYS_getpriority | libc::SYS_setpriority => (&[1], false),
        libc::SYS_wait4 | libc::SYS_getpgid | libc::SYS_getsid => (&[0], true),
        libc::SYS_set_tid_address | libc::SYS_setsid | libc::SYS_getpgrp => (&[], true),
        libc::SYS_pidfd_send_signal => (&[], false),
        _ => return None,
    })
}

impl Tracer {
    fn real(&self, id: Id) -> Option<Tid> {
        match id {
            CALLER if self.server.is_some() => None,
            CALLER => Some(Tid(std::process::id().cast_signed())),
            OUTER_GROUP => self.tasks.root.status().map(|status| status.group),
            _ => self.tasks.tid_of(id).or_else(|| self.server.as_ref()?.namespace.tid_of(id)),
        }
    }

    /// Returns false if the call has nothing to do with IDs.
    pub(super) fn call_with_ids(&mut self, id: Id) -> io::Result<bool> {
        let Thread { call, process, .. } = *self.thread(id);
        let result = match number(&call) {
            libc::SYS_gettid => id,
            libc::SYS_getpid => process,
            libc::SYS_getppid => {
                let parent = self.process_of(id).parent;
                if parent == CALLER || self.tasks.processes.contains_key(&parent) { parent } else { INIT }
            }
            // As in their `/proc`, the two made-up ancestors of a server lead their own sessions.
            libc::SYS_getpgid | libc::SYS_getsid
                if self.server.is_some() && matches!(call.rdi as Id, INIT | CALLER) =>
            {
                call.rdi as Id
            }
            libc::SYS_fcntl if call.rsi as c_int == libc::F_SETOWN => {
                return self.translated(id, &[2], false).map(|()| true);
            }
            libc::SYS_open | libc::SYS_openat if self.open_fifo(id)? => return Ok(true),
            libc::SYS_open | libc::SYS_readlink => return self.open(id, 0).map(|()| true),
            libc::SYS_openat => return self.open(id, 1).map(|()| true),
            other => {
                let Some((places, returns_id)) = ids_of(other) else { return Ok(false) };
                return self.translated(id, places, returns_id).map(|()| true);
            }
        };
        self.answer(id, result.into());
        Ok(true)
    }

    fn translated(&mut self, id: Id, places: &[usize], returns_id: bool) -> io::Result<()> {
        let thread = self.thread(id);
        let tid = thread.tid;
        let mut call = thread.call;
        if number(&call) == libc::SYS_set_tid_address {
            thread.clear_child_tid = call.rdi;
        }
        self.findings.has_side_effects |=
            matches!(number(&call), libc::SYS_setsid | libc::SYS_setpgid | libc::SYS_fcntl);
        let waits = matches!(number(&call), libc::SYS_wait4 | libc::SYS_waitid);
        for place in places {
            // A negative ID names a process group.
            let given = *argument(&mut call, *place) as c_int;
            let proxy = self.tasks.processes.get(&given.unsigned_abs()).and_then(|process| process.proxy);
            let proxy = proxy.filter(|_| waits).map(|proxy| proxy.tid);
            if let Some(real) = proxy.or_else(|| self.real(given.unsigned_abs())) {
                *argument(&mut call, *place) = i64::from(real.0 * given.signum()) as u64;
            } else if self.server.is_some() && given != 0 && !waits {
                // A server knows no process outside its node.
                self.answer(id, -i64::from(libc::ESRCH));
                return Ok(());
            }
        }
        if SENDS.contains(&number(&call)) {
            return self.send(id, &call);
        }
        let Some(result) = self.attempt(id, &call)? else { return Ok(()) };
        // In a container, a group or session that began outside has the ID 0. Only `wait4` means none by it.
        if returns_id && (result > 0 || result == 0 && number(&call) != libc::SYS_wait4) {
            let of_node = || self.server.as_ref()?.namespace.id_of(Tid(result as c_int));
            let known = self.tasks.ids.get(&Tid(result as c_int)).copied().or_else(of_node);
            self.answer(id, known.unwrap_or(OUTER_GROUP).into());
        }
        let place = call.rdx.wrapping_add(offset_of!(SignalInfo, sender) as u64);
        if number(&call) == libc::SYS_waitid
            && let Some(child) =
                tid.read(place).ok().and_then(|real| self.tasks.id_of(c_int::from_le_bytes(real)))
        {
            // It fails only if Linux could not write there either.
            _ = tid.write(place, &child.to_le_bytes());
        }
        Ok(())
    }

    /// Sends a signal. `SIGKILL` ends even a stopped thread, so this then waits until the killed processes
    /// are gone.
    fn send(&mut self, id: Id, call: &Registers) -> io::Result<()> {
        let has_two_ids = matches!(number(call), libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo);
        let kills = if has_two_ids { call.rdx } else { call.rsi } as c_int == libc::SIGKILL;
        match self.make(id, call, false) {
            Ok(result) => self.answer(id, result),
            Err(_) if kills && !self.tasks.threads.contains_key(&id) => {}
            Err(error) => return Err(error),
        }
        let threads = self.tasks.threads.values().filter(|thread| kills && thread.tid.is_killed());
        let victims: Vec<Id> = threads.map(|thread| thread.process).collect();
        victims.into_iter().try_for_each(|process| self.await_end(process))?;
        self.notify_signal();
        Ok(())
    }

    /// Notes that a signal may be pending.
    pub(super) fn notify_signal(&mut self) {
        self.wakeups.signals = Signals::Unknown;
        self.notify_change_if(|thread| number(&thread.call) != libc::SYS_wait4);
    }

    /// Handles a call whose argument at `place` is a path. Virtual IDs in a path below `/proc` are
    /// translated.
    fn open(&mut self, id: Id, place: usize) -> io::Result<()> {
        let Thread { tid, mut call, .. } = *self.thread(id);
        let path = tid.read_text(*argument(&mut call, place));
        let flags = *argument(&mut call, place + 1) as c_int;
        if number(&call) != libc::SYS_readlink
            && flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0
        {
            self.findings.has_side_effects |= !path.as_deref().is_some_and(is_harmless);
        }
        let Some(path) = path.filter(|path| path.starts_with("/proc/") && path.len() < 256) else {
            self.pass(id);
            return Ok(());
        };
        let real = |part: &str| Some(self.real(part.parse().ok()?)?.0.to_string());
        let parts: Vec<String> =
            path.split('/').map(|part| real(part).unwrap_or_else(|| part.to_owned())).collect();
        tid.write(SCRATCH, (parts.join("/") + "\0").as_bytes())?;
        *argument(&mut call, place) = SCRATCH;
        let result = self.make(id, &call, false)?;
        self.answer(id, result);
        Ok(())
    }
}
