//! Signals between the programs of a node, and from the real machine.

use super::SIGNAL_MAX;
use crate::linux::debug::{Core, stack_of};
use crate::linux::handler::Reason;
use crate::linux::limits::Limits;
use crate::linux::namespace::{Life, Member, Sent};
use crate::linux::server_state::NOBODY;
use crate::linux::signals::{HARMLESS, Masks, bit};
use crate::linux::sys::{Queue, Registers, SignalInfo, Tid, number};
use crate::linux::tasks::{CALLER, Change, INIT, Tracing};
use crate::linux::thread::{Id, Thread};
use crate::linux::tracer::Tracer;
use libc::{EINVAL, ESRCH, SI_QUEUE, SI_TKILL, SI_USER, SIGCONT, SIGKILL, SIGSTOP, c_int};
use rustix::process::Resource;
use std::mem::offset_of;
use std::{fs, io};

/// Only `sigqueue` lets the tracer name another sender. This value marks a signal that stands for a `kill`.
const FROM_KILL: u64 = u64::from_le_bytes(*b"misrule!");
/// Likewise, this upper half of a value marks a signal about the descriptor in the lower half.
const FROM_DESCRIPTOR: u64 = FROM_KILL << 32;
/// The code of such a signal, `POLL_MSG`, and its events: `POLLIN`, `POLLRDNORM` and `POLLMSG`.
const NOTICE: (c_int, c_int) = (3, 0x441);
/// The first real-time signal. The C library keeps some for itself, so its `SIGRTMIN` is higher.
const REAL_TIME: c_int = 32;
/// The signals of a program's own faults.
const FAULTS: [c_int; 5] = [libc::SIGSEGV, libc::SIGBUS, libc::SIGABRT, libc::SIGILL, libc::SIGFPE];

/// The real process behind a pidfd. Its ID is negative if it is gone.
fn process_behind(tid: Tid, descriptor: c_int) -> Option<Tid> {
    let text = fs::read_to_string(format!("/proc/{}/fdinfo/{descriptor}", tid.0)).ok()?;
    text.lines().find_map(|line| line.strip_prefix("Pid:"))?.trim().parse().ok().map(Tid)
}

impl Tracer {
    /// The processes to which the thread's call sends a signal. There is at least one.
    fn receivers(&mut self, id: Id) -> Result<Vec<Member>, c_int> {
        let Thread { call, tid, process, .. } = *self.thread(id);
        let namespace = &self.server().namespace;
        let all_with =
            |fits: &dyn Fn(&Member) -> bool| namespace.members().into_iter().filter(fits).collect();
        let found: Vec<Member> = match (number(&call), call.rdi as c_int) {
            (libc::SYS_pidfd_send_signal, descriptor) => {
                let real = process_behind(tid, descriptor).ok_or(libc::EBADF)?;
                namespace.id_of(real).and_then(|id| namespace.member(id)).into_iter().collect()
            }
            (libc::SYS_kill, -1) => all_with(&|member| member.id != process),
            (libc::SYS_kill, 0) => {
                let group = namespace.group_of(&namespace.member(process).ok_or(ESRCH)?);
                all_with(&|member| namespace.group_of(member) == group)
            }
            (libc::SYS_kill, group @ ..0) => {
                all_with(&|member| namespace.group_of(member) == group.unsigned_abs())
            }
            (_, ..=0) => return Err(EINVAL),
            (_, one) if matches!(one as Id, INIT | CALLER) => return Err(libc::EPERM),
            (_, one) => namespace.member(one as Id).into_iter().collect(),
        };
        if found.is_empty() { Err(ESRCH) } else { Ok(found) }
    }

    /// `kill` and its relatives.
    pub(super) fn send_in_node(&mut self, id: Id) -> io::Result<()> {
        let Thread { call: call @ Registers { rdi, rsi, rdx, r10, .. }, tid, process: from, .. } =
            *self.thread(id);
        let (signal, info) = match number(&call) {
            libc::SYS_tgkill => (rdx as c_int, 0),
            libc::SYS_rt_tgsigqueueinfo => (rdx as c_int, r10),
            libc::SYS_rt_sigqueueinfo | libc::SYS_pidfd_send_signal => (rsi as c_int, rdx),
            _ => (rsi as c_int, 0),
        };
        let receivers = if (0..=SIGNAL_MAX).contains(&signal) { self.receivers(id) } else { Err(EINVAL) };
        let is_limited = signal >= REAL_TIME && number(&call) != libc::SYS_kill;
        let receivers = receivers.and_then(|all| {
            if is_limited && all.iter().any(|it| self.has_full_queue(it)) {
                Err(libc::EAGAIN)
            } else {
                Ok(all)
            }
        });
        self.answer(id, receivers.as_ref().map_or_else(|error| (-error).into(), |_| 0));
        let Ok(receivers) = receivers else { return Ok(()) };
        let program = self.server().program;
        // A real group may have copies of the program in it.
        let is_to_group = number(&call) == libc::SYS_kill && rdi as c_int <= 0;
        // Inside one program, Linux can deliver the signal, even to a single thread.
        if !is_to_group
            && !matches!(signal, SIGSTOP | SIGCONT)
            && receivers.iter().all(|it| it.program == program)
        {
            if info != 0
                && let Ok(given) = tid.read(info).map(SignalInfo::from_bytes)
            {
                self.server().queued.insert((signal, given.sender));
            }
            self.server().kills.is_under_way = signal == SIGKILL;
            let result = self.call_with_ids(id);
            self.server().kills.is_under_way = false;
            return result.map(drop);
        }
        let value =
            tid.read(info.wrapping_add(offset_of!(SignalInfo, value) as u64)).ok().map(u64::from_le_bytes);
        for receiver in receivers.into_iter().filter(|_| signal != 0) {
            let sent = Sent { from, to: receiver.id, signal, value };
            if receiver.program == program {
                self.deliver(sent)?;
            } else {
                self.server().namespace.post(program, receiver.program, sent);
            }
        }
        Ok(())
    }

    /// `RLIMIT_SIGPENDING`, for a process of this program that has lowered it. Linux would count the signals
    /// of all processes.
    fn has_full_queue(&self, member: &Member) -> bool {
        let limit = member.limits.get(Resource::Sigpending).soft;
        let count = |tid: Tid, queue| tid.pending(queue).map_or(0, |all| all.len() as u64);
        let of_threads = self.tasks.threads_of(member.id).map(|(_, it)| count(it.tid, Queue::OfThread));
        limit < Limits::default().get(Resource::Sigpending).soft
            && self.tasks.processes.contains_key(&member.id)
            && of_threads.sum::<u64>() + count(member.memory.0, Queue::OfProcess) >= limit
    }

    pub(in crate::linux) fn send_for_handler(
        &mut self,
        from: Id,
        to: Id,
        signal: c_int,
        reason: Reason,
    ) -> io::Result<()> {
        let value = match reason {
            Reason::Kill => None,
            Reason::Queue(value) => Some(value),
            Reason::Descriptor(number) => Some(FROM_DESCRIPTOR | u64::from(number.cast_unsigned())),
        };
        let sent = Sent { from, to, signal, value };
        let server = self.server();
        match server.namespace.member(to).map(|member| member.program) {
            // During its call, the handler could not be told of a process's end.
            Some(program) if program == server.program && signal != SIGKILL => return self.deliver(sent),
            Some(program) => server.namespace.post(server.program, program, sent),
            None => {}
        }
        Ok(())
    }

    /// Gives a signal to a process of this program, unless that has ended.
    pub(super) fn deliver(&mut self, Sent { from, to, signal, value }: Sent) -> io::Result<()> {
        let Some(tid) = self.tasks.processes.get(&to).map(|process| process.tid) else { return Ok(()) };
        if self.tasks.processes[&to].tracing != Tracing::Off {
            if signal == SIGSTOP && self.tasks.threads.contains_key(&to) {
                self.stop_for_parent(to, signal, false);
            }
        } else if matches!(signal, SIGSTOP | SIGCONT) {
            let (life, change) = if signal == SIGSTOP {
                (Life::Stopped, Change::Stopped)
            } else {
                (Life::Alive, Change::Continued)
            };
            if self.set_life(to, life) {
                self.tasks.processes.entry(to).and_modify(|process| process.unreported = Some(change));
                self.notify_change();
            }
        }
        match signal {
            SIGSTOP => {}
            SIGKILL => {
                self.server().kills.arranged.insert(to);
                tid.kill(SIGKILL);
                self.await_end(to)?;
            }
            _ => tid.queue(
                None,
                &SignalInfo::queued(signal, from.cast_signed(), NOBODY, value.unwrap_or(FROM_KILL)),
            ),
        }
        self.notify_signal();
        Ok(())
    }

    /// Waits for the end of the processes that Linux has killed at their own request.
    pub(in crate::linux) fn await_arranged_kills(&mut self) -> io::Result<()> {
        while let Some(server) = &self.server {
            let is_killed = |process: &Id| {
                self.tasks.threads_of(*process).next().is_some_and(|(_, first)| first.tid.is_killed())
            };
            let Some(process) = server.kills.arranged.iter().copied().find(is_killed) else { break };
            self.await_end(process)?;
        }
        Ok(())
    }

    /// The thread is about to get a signal.
    pub(in crate::linux) fn signal_to_server(&mut self, id: Id) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let mut info = tid.signal_info()?;
        self.translate_info(&mut info);
        if FAULTS.contains(&info.signal) && self.server().incidents.stack.is_empty() {
            let masks = Masks::of(tid)?;
            if (masks.caught | masks.ignored) & bit(info.signal) == 0 {
                self.server().incidents.stack = stack_of(tid)?;
                if let Some(crashes) = self.server().crashes.clone() {
                    let process = self.thread(id).process;
                    // An error goes to the receiver too, since it must not change the execution.
                    _ = crashes.send(Core::of(&self.tasks, process, Some((id, info.signal))));
                }
                if info.signal == libc::SIGSEGV && self.is_short_of(id, Resource::Stack) {
                    self.server().incidents.shortage = Some("stack (`ulimit -Hs`)");
                }
            }
        }
        tid.set_signal_info(&info)
    }

    /// Translates a `siginfo_t` that a call has written.
    pub(in crate::linux) fn translate_info_at(&mut self, tid: Tid, address: u64) -> io::Result<()> {
        let mut info = SignalInfo::from_bytes(tid.read(address)?);
        // `waitid` writes zeros if no child has ended.
        if info.signal != 0 {
            self.translate_info(&mut info);
        }
        tid.write(address, &info.into_bytes())
    }

    /// Replaces the real sender by the one in the node, or notes that there is none.
    fn translate_info(&mut self, info: &mut SignalInfo) {
        let server = self.server();
        if (info.signal, info.code) == (libc::SIGXCPU, libc::SI_KERNEL) {
            server.incidents.outside_signal = Some(info.signal);
        }
        let is_of_child = info.signal == libc::SIGCHLD && info.code > 0;
        if !matches!(info.code, SI_USER | SI_TKILL | SI_QUEUE) && !is_of_child {
            return;
        }
        if info.code == SI_QUEUE && info.value >> 32 == FROM_DESCRIPTOR >> 32 {
            (info.code, info.sender) = NOTICE;
            info.user = 0;
            info.value ^= FROM_DESCRIPTOR;
            return;
        }
        if (info.code, info.value) == (SI_QUEUE, FROM_KILL) {
            info.code = SI_USER;
            info.value = 0;
        }
        if info.code == SI_QUEUE && server.queued.contains(&(info.signal, info.sender)) {
            return;
        }
        let sender = info.sender.cast_unsigned();
        let known = if sender >= CALLER { Some(sender) } else { server.namespace.id_of(Tid(info.sender)) };
        // The tracer itself sends the signals of timers.
        if known.is_none() && sender != std::process::id() && bit(info.signal) & HARMLESS == 0 {
            server.incidents.outside_signal = Some(info.signal);
        }
        info.sender = known.unwrap_or(0).cast_signed();
        info.user = NOBODY;
        info.times = [0; 2];
    }
}
