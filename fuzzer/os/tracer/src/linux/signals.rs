//! Signals. Linux keeps them pending for a thread that is stopped, so the tracer must end its wait.

use super::clock::SCRATCH;
use super::handler::Memory;
use super::sys::{Registers, Tid, number};
use super::thread::{Awaited, Id, Next, Thread, Wait};
use super::tracer::{Signals, Tracer};
use std::fs;
use std::io;

/// The kernel's own errors for a call that it may restart. The first leaves that to `SA_RESTART`.
pub(super) const RESTART: i64 = -512;
pub(super) const RESTART_ALWAYS: i64 = -513;
pub(super) const RESTART_UNLESS_HANDLED: i64 = -514;
/// `ERESTART_RESTARTBLOCK`. With it, Linux would continue the call without passing the filter.
const CONTINUE: i64 = -516;

pub(super) const fn bit(signal: libc::c_int) -> u64 {
    1 << (signal - 1)
}

/// Without a handler, these do nothing. The tracer swallows `SIGSTOP`.
pub(super) const HARMLESS: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGURG) | bit(libc::SIGWINCH) | bit(libc::SIGCONT) | bit(libc::SIGSTOP);

/// The signal masks of a thread.
pub(super) struct Masks {
    /// The pending signals that will have an effect.
    pending: u64,
    /// Whether any is pending.
    pub(super) has_any: bool,
    pub(super) blocked: u64,
    pub(super) caught: u64,
    pub(super) ignored: u64,
}

impl Masks {
    pub(super) fn of(tid: Tid) -> io::Result<Self> {
        let status = fs::read(format!("/proc/{}/status", tid.0))?;
        let status = String::from_utf8_lossy(&status);
        let mask = |name: &str| {
            let digits = status.lines().find_map(|line| line.strip_prefix(name));
            digits.and_then(|digits| u64::from_str_radix(digits.trim(), 16).ok()).unwrap_or(0)
        };
        let caught = mask("SigCgt:");
        let all = mask("SigPnd:") | mask("ShdPnd:");
        let ignored = mask("SigIgn:");
        let pending = all & !ignored & (caught | !HARMLESS);
        Ok(Self { pending, has_any: all != 0, blocked: mask("SigBlk:"), caught, ignored })
    }
}

fn word_at(tid: Tid, address: u64) -> Option<u64> {
    tid.read(address).ok().map(u64::from_le_bytes)
}

/// The signals that only the thread's call blocks. Linux does not know them if the handler has blocked it.
fn mask_of_call(Thread { tid, call, .. }: &Thread) -> Option<u64> {
    let address = match number(call) {
        libc::SYS_ppoll => call.r10,
        libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2 => call.r8,
        libc::SYS_pselect6 => word_at(*tid, call.r9)?,
        _ => return None,
    };
    Some(word_at(*tid, address)? & !bit(libc::SIGKILL))
}

/// The wait that a signal would end. A thread that is about to retry its call still counts as waiting,
/// even if it is paused there.
fn wait_of(thread: &Thread) -> Option<&Wait> {
    let is_paused = thread.awaited() == Some(Awaited::Paused { is_in_call: true });
    match &thread.earlier {
        Some((earlier, place)) if is_paused && *place == thread.call.rsp => Some(earlier),
        Some((earlier, _)) if !thread.is_at_call => thread.wait().or(Some(earlier)),
        _ => thread.wait(),
    }
}

impl Tracer {
    /// Finds and wakes a thread whose wait a signal interrupts. It must run next, before another thread takes
    /// the signal.
    pub(super) fn interrupted(&mut self) -> io::Result<Option<Id>> {
        if self.wakeups.signals != Signals::Unknown {
            return Ok(None);
        }
        let mut pending = 0;
        let mut found = None;
        for (id, thread) in self.tasks.threads.iter().filter(|(_, thread)| !thread.is_stopped) {
            let masks = Masks::of(thread.tid)?;
            pending |= masks.pending;
            let wait = wait_of(thread)
                .filter(|wait| !matches!(wait.awaited, Awaited::Child(_) | Awaited::Failpoint));
            let mut unblocked = masks.pending & !masks.blocked;
            if unblocked != 0 && wait.is_some_and(|wait| wait.is_in_handler) {
                unblocked &= !mask_of_call(thread).unwrap_or(0);
            }
            if let Some(wait) = wait.filter(|_| unblocked != 0) {
                found = Some((*id, *wait, unblocked));
                break;
            }
        }
        let Some((id, wait, unblocked)) = found else {
            self.wakeups.signals = if pending == 0 { Signals::None } else { Signals::Blocked };
            return Ok(None);
        };
        let now = self.clock.now();
        let result = match wait.awaited {
            Awaited::Kernel { .. } if wait.is_in_handler => {
                let memory = Memory(self.thread(id).tid);
                let mut result = None;
                self.with_handler(|handler| result = handler.interrupted(id, memory));
                result
            }
            Awaited::Kernel { .. } => self.take_awaited_signal(id, unblocked)?,
            Awaited::Nothing => {
                let tid = self.thread(id).tid;
                wait.timeout.filter(|timeout| timeout.cannot_report(tid)).map(|_| -i64::from(libc::EFAULT))
            }
            _ => None,
        };
        let thread = self.thread(id);
        if let Some(timeout) = wait.timeout {
            timeout.write_remaining(thread.tid, now);
        }
        thread.earlier = None;
        thread.activity.is_spinning = false;
        let written = thread.take_written();
        let next = match wait.awaited {
            _ if let Some(result) = result => Next::Return(result),
            _ if written > 0 => Next::Return(written.cast_signed()),
            Awaited::Paused { is_in_call: true } => Next::Interrupt(RESTART_ALWAYS),
            Awaited::Paused { .. } => Next::Go(0),
            Awaited::Kernel { error, .. } if error != CONTINUE => Next::Interrupt(error),
            _ if wait.timeout.is_some() || matches!(wait.awaited, Awaited::Kernel { .. }) => {
                Next::Interrupt(RESTART_UNLESS_HANDLED)
            }
            _ => Next::Interrupt(RESTART),
        };
        self.ready(id, next);
        Ok(Some(id))
    }

    /// `sigwait` also takes a signal that is not blocked, which a retry of the call would deliver first.
    /// Returns the result of the thread's call, if it is that one and one of these signals is in its set.
    fn take_awaited_signal(&mut self, id: Id, pending: u64) -> io::Result<Option<i64>> {
        let Thread { tid, call: call @ Registers { rdi: set, rsi: info, .. }, .. } = *self.thread(id);
        if number(&call) != libc::SYS_rt_sigtimedwait || word_at(tid, set).unwrap_or(0) & pending == 0 {
            return Ok(None);
        }
        tid.write(SCRATCH, &[0; size_of::<libc::timespec>()])?;
        let result = self.inject(id, libc::SYS_rt_sigtimedwait, &[set, info, SCRATCH, 8])?;
        if result > 0 && info != 0 {
            self.translate_info_at(tid, info)?;
        }
        Ok(Some(result))
    }

    /// Gives a signal's sender its virtual ID. Some signal handlers check it, such as that of
    /// `pthread_cancel`.
    pub(super) fn translate_sender(&mut self, id: Id) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let mut info = tid.signal_info()?;
        let has_sender = info.code <= 0 && info.code != libc::SI_TIMER || info.signal == libc::SIGCHLD;
        if has_sender {
            info.sender = self.tasks.id_of(info.sender).unwrap_or(1);
            tid.set_signal_info(&info)?;
        }
        Ok(())
    }

    /// Remembers the handler of `SIGSEGV`, which Linux drops if an instruction traps while the signal is
    /// blocked.
    pub(super) fn note_fault_handler(&mut self, id: Id) {
        let thread = self.thread(id);
        if let Ok(action) = thread.tid.read::<32>(thread.call.rsi) {
            let is_handler = action[1..8] != [0; 7];
            self.process_of(id).on_fault = is_handler.then_some(action);
        }
        self.pass(id);
    }
}
