//! Tells a parent that its child has stopped or continued. Linux knows of neither, because the tracer only
//! withholds the turns of a stopped process.

use crate::linux::namespace::Life;
use crate::linux::server_state::NOBODY;
use crate::linux::sys::{Registers, SignalInfo, number};
use crate::linux::tasks::Change;
use crate::linux::thread::{Id, Thread};
use crate::linux::tracer::Tracer;
use libc::{EFAULT, SIGSTOP, c_int};

/// The status of `wait` for a child that has continued.
const CONTINUED: c_int = 0xffff;

impl Tracer {
    /// Stops the threads of a process, or lets them run again. Returns whether that is a change.
    pub(super) fn set_life(&mut self, process: Id, life: Life) -> bool {
        for thread in self.tasks.threads.values_mut().filter(|thread| thread.process == process) {
            thread.is_stopped = life == Life::Stopped;
        }
        self.server().namespace.update(process, |member| std::mem::replace(&mut member.life, life))
            != Some(life)
    }

    /// Whether a child is among those that this first argument of `wait4` selects.
    fn is_selected(&self, child: Id, parent: Id, selector: c_int) -> bool {
        let group_of = |id| {
            let namespace = &self.server.as_ref()?.namespace;
            Some(namespace.group_of(&namespace.member(id)?))
        };
        match selector {
            -1 => true,
            0 => group_of(child) == group_of(parent),
            ..0 => group_of(child) == Some(selector.unsigned_abs()),
            _ => child == selector.cast_unsigned(),
        }
    }

    /// The result of `wait4` or `waitid`. `None` unless the call has such a change to report.
    pub(super) fn report_stop(&mut self, id: Id) -> Option<Result<i64, c_int>> {
        let Thread { tid, process, call: call @ Registers { rdi, rsi, rdx, r10, .. }, .. } = *self.thread(id);
        let is_wait4 = number(&call) == libc::SYS_wait4;
        let (selector, options) = match rdi as libc::idtype_t {
            _ if is_wait4 => (rdi as c_int, rdx as c_int & !libc::WNOWAIT),
            libc::P_ALL => (-1, r10 as c_int),
            libc::P_PID => (rsi as c_int, r10 as c_int),
            libc::P_PGID => ((rsi as c_int).wrapping_neg(), r10 as c_int),
            _ => return None,
        };
        let (child, change) = self.tasks.processes.iter().find_map(|(child, it)| {
            let change = it.unreported.filter(|_| it.parent == process)?;
            let is_wanted = match change {
                Change::Stopped => options & libc::WSTOPPED != 0,
                Change::Continued => options & libc::WCONTINUED != 0,
                Change::Trapped(_) => true,
            };
            (is_wanted && self.is_selected(*child, process, selector)).then_some((*child, change))
        })?;
        let (code, signal) = match change {
            Change::Stopped => (libc::CLD_STOPPED, SIGSTOP),
            Change::Continued => (libc::CLD_CONTINUED, libc::SIGCONT),
            Change::Trapped(signal) => (libc::CLD_TRAPPED, signal),
        };
        if options & libc::WNOWAIT == 0 {
            self.tasks.processes.get_mut(&child)?.unreported = None;
        }
        let put = |at: u64, bytes: &[u8]| if at == 0 { Ok(()) } else { tid.write(at, bytes).or(Err(EFAULT)) };
        if is_wait4 {
            let status = if change == Change::Continued { CONTINUED } else { libc::W_STOPCODE(signal) };
            return Some(put(rsi, &status.to_le_bytes()).map(|()| child.into()));
        }
        let mut info = SignalInfo::queued(libc::SIGCHLD, child.cast_signed(), NOBODY, signal as u64);
        info.code = code;
        Some(put(rdx, &info.into_bytes()).map(|()| 0))
    }
}
