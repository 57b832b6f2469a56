//! The IDs of threads and processes. The program sees virtual IDs, which needs no namespace and no privilege.

use super::clock::SCRATCH;
use super::sys::{Registers, Tid, argument, number};
use super::thread::Id;
use super::tracer::{CALLER, OUTER_GROUP, Signals, Tracer};
use libc::{c_int, c_long};
use rustix::process::{Pid, getpgid};
use std::io;

/// The calls that send a signal.
const SENDS: [c_long; 6] = [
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
    pub(super) fn id_of(&self, real: c_int) -> Option<c_int> {
        self.ids.get(&Tid(real)).map(|id| id.cast_signed())
    }

    fn real(&self, id: Id) -> Option<Tid> {
        match id {
            CALLER if self.handler.is_some() => None,
            CALLER => Some(Tid(std::process::id().cast_signed())),
            OUTER_GROUP => getpgid(Pid::from_raw(self.root.0)).ok().map(|group| Tid(group.as_raw_pid())),
            _ => self.ids.iter().find(|(_, known)| **known == id).map(|(tid, _)| *tid),
        }
    }

    /// Returns false if the call has nothing to do with IDs.
    pub(super) fn call_with_ids(&mut self, id: Id) -> io::Result<bool> {
        let thread = self.thread(id);
        let call = thread.call;
        let process = thread.process;
        let result = match number(&call) {
            libc::SYS_gettid => id,
            libc::SYS_getpid => process,
            libc::SYS_getppid => {
                let parent = self.process_of(id).parent;
                if parent == CALLER || self.processes.contains_key(&parent) { parent } else { 1 }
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
        self.has_side_effects |=
            matches!(number(&call), libc::SYS_setsid | libc::SYS_setpgid | libc::SYS_fcntl);
        for place in places {
            // A negative ID names a process group.
            let given = *argument(&mut call, *place) as c_int;
            if let Some(real) = self.real(given.unsigned_abs()) {
                *argument(&mut call, *place) = i64::from(real.0 * given.signum()) as u64;
            } else if self.handler.is_some() && given != 0 && SENDS.contains(&number(&call)) {
                // A server knows no other process.
                self.answer(id, -i64::from(libc::ESRCH));
                return Ok(());
            }
        }
        if SENDS.contains(&number(&call)) {
            return self.send(id, &call);
        }
        let Some(result) = self.attempt(id, &call)? else { return Ok(()) };
        if returns_id && result > 0 {
            self.answer(id, self.id_of(result as c_int).map_or(OUTER_GROUP.into(), i64::from));
        }
        // The child's ID is the fifth `int` of a `siginfo_t`.
        if number(&call) == libc::SYS_waitid
            && let Some(child) =
                tid.read(call.rdx + 16).ok().and_then(|real| self.id_of(c_int::from_le_bytes(real)))
        {
            _ = tid.write(call.rdx + 16, &child.to_le_bytes());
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
            Err(_) if kills && !self.threads.contains_key(&id) => {}
            Err(error) => return Err(error),
        }
        let threads = self.threads.values().filter(|thread| kills && thread.tid.is_killed());
        let victims: Vec<Id> = threads.map(|thread| thread.process).collect();
        victims.into_iter().try_for_each(|process| self.await_end(process))?;
        self.signals = Signals::Unknown;
        self.notify_change_if(|thread| number(&thread.call) != libc::SYS_wait4);
        Ok(())
    }

    /// Handles a call whose argument at `place` is a path. Virtual IDs in a path below `/proc` are
    /// translated.
    fn open(&mut self, id: Id, place: usize) -> io::Result<()> {
        let thread = self.thread(id);
        let tid = thread.tid;
        let mut call = thread.call;
        let path = tid.read_text(*argument(&mut call, place));
        let flags = *argument(&mut call, place + 1) as c_int;
        if number(&call) != libc::SYS_readlink
            && flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0
        {
            self.has_side_effects |= !path.as_deref().is_some_and(is_harmless);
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
