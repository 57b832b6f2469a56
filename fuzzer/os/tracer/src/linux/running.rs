//! Lets one thread run to its next stop.

use super::clock::SYSCALL;
use super::sys::{NO_CALL, Registers, Stop, Tid, is_interruption, next_stop, number, with_arguments};
use super::thread::{Id, Next, State};
use super::tracer::Tracer;
use crate::step::{End, Inexact};
use libc::{c_int, c_long};
use std::io;

/// The length of the instruction `syscall`.
const SYSCALL_LENGTH: u64 = 2;
/// A step lists at most about this many calls.
const LINES_MAX: usize = 100_000;

/// Registers with which a thread makes its call once more.
pub(super) fn again(call: &Registers) -> Registers {
    Registers { rip: call.rip - SYSCALL_LENGTH, rax: call.orig_rax, orig_rax: NO_CALL, ..*call }
}

pub(super) fn gone() -> io::Error {
    io::Error::from_raw_os_error(libc::ESRCH)
}

impl Tracer {
    pub(super) fn resume(&mut self, id: Id, next: Next) -> io::Result<()> {
        let thread = self.thread(id);
        let tid = thread.tid;
        let call = thread.call;
        // Only a call that the tracer has answered by itself surely leaves the mask and the pipes alone.
        let is_simulated = thread.is_at_call && matches!(next, Next::Return(_));
        thread.known_mask = thread.known_mask.filter(|_| is_simulated);
        if !is_simulated {
            self.streams.note_real_call(number(&call));
        }
        let returning = |result: i64| Registers { rax: result as u64, orig_rax: NO_CALL, ..call };
        match next {
            Next::Go(_) => {}
            Next::Call => tid.set_registers(&again(&call))?,
            Next::Return(result) => tid.set_registers(&returning(result))?,
            Next::Cloned(child) => {
                self.finish_call(id)?;
                tid.set_registers(&returning(child.into()))?;
            }
            Next::Interrupt(error) => {
                self.leave_call(id)?;
                tid.set_registers(&Registers { rax: error as u64, ..call })?;
                // If another thread has taken the signal, the kernel must still see this error, and restart
                // the call.
                tid.interrupt()?;
            }
        }
        self.thread(id).is_at_call = false;
        self.run_turn(id, if let Next::Go(signal) = next { signal } else { 0 })
    }

    fn run_turn(&mut self, id: Id, mut signal: c_int) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let mut is_in_signal_call = false;
        let expects_spins = !self.breakpoints.holds.is_empty();
        let mut watched = self.watch.lock();
        watched.turns += 1;
        watched.expects_spins = expects_spins;
        drop(watched);
        if std::mem::take(&mut self.thread(id).activity.is_spinning) && self.pause_if_spinning(id)? {
            return Ok(());
        }
        loop {
            let given = std::mem::take(&mut signal);
            let is_listed = self.findings.journal.as_ref().is_some_and(|lines| lines.len() < LINES_MAX);
            let needs_mask = std::mem::take(&mut is_in_signal_call) && self.has_breakpoints(id);
            let Some(stop) = self.run_through_breakpoints(id, given, is_listed || needs_mask)? else {
                return Ok(());
            };
            match stop {
                Stop::Call if is_listed => {
                    self.watch.lock().turns += 1;
                    // A call that is skipped has no number, and one that starts has no result yet.
                    let registers = tid.registers()?;
                    let result = registers.rax.cast_signed();
                    if registers.orig_rax != NO_CALL && result != -i64::from(libc::ENOSYS) {
                        self.record(id, &registers, result);
                    }
                }
                Stop::Filtered => {
                    let call = tid.registers()?;
                    is_in_signal_call = self.watch_signal_call(id, &call);
                    if is_in_signal_call || self.watch_allocation(id, &call)? {
                        continue;
                    }
                    let thread = self.thread(id);
                    thread.call = call;
                    thread.is_at_call = true;
                    thread.state = State::Ready(Next::Call);
                    return Ok(());
                }
                Stop::Cloned => return self.cloned(id),
                Stop::Exec => {
                    self.descriptors.forget_kinds();
                    return self.loaded(id);
                }
                Stop::Ended(_) => return Ok(()),
                Stop::Signal(libc::SIGSTOP) if expects_spins && self.pause_if_spinning(id)? => return Ok(()),
                Stop::Signal(libc::SIGSTOP) if self.is_overlong() => return self.interrupt_turn(id),
                // `SIGSTOP` is never delivered to the program.
                Stop::Signal(libc::SIGSTOP) | Stop::Other | Stop::Call => {}
                Stop::Signal(number) => return self.signalled(id, number),
            }
        }
    }

    fn is_overlong(&self) -> bool {
        let watched = self.watch.lock();
        watched.overlong == Some(watched.turns)
    }

    /// The thread has computed for its whole slice, or waits in a call that the filter does not stop.
    fn interrupt_turn(&mut self, id: Id) -> io::Result<()> {
        let tid = self.thread(id).tid;
        let registers = tid.registers()?;
        if registers.orig_rax.cast_signed() >= 0 && is_interruption(registers.rax.cast_signed()) {
            tid.set_registers(&again(&registers))?;
            self.wait_for_fifo(id, &registers)?;
        } else if self.watch.lock().end != Some(End::Canceled) {
            self.pacing.spins += 1;
            self.findings.note(Inexact::Spin);
        }
        self.pause(id, false);
        Ok(())
    }

    /// Waits for the running thread to stop. If its whole process exits, this waits until the process is
    /// gone.
    pub(super) fn stop_of(&mut self, id: Id) -> io::Result<Stop> {
        self.watch.lock().turns += 1;
        self.stop_in_turn(id)
    }

    /// Like [`stop_of`](Self::stop_of), but the watchdog keeps counting the thread's CPU time.
    pub(super) fn stop_in_turn(&mut self, id: Id) -> io::Result<Stop> {
        let thread = self.thread(id);
        let tid = thread.tid;
        let process = thread.process;
        let ends_alone = thread.call.orig_rax == libc::SYS_exit as u64;
        let mut watched = self.watch.lock();
        debug_assert_eq!(watched.running, None, "one thread runs at a time");
        watched.running = Some(tid);
        drop(watched);
        // A thread that loads a program takes the ID of its process.
        let stop = self.take_stops(|_, other, stop| other == tid || stop == Stop::Exec);
        self.watch.lock().running = None;
        if matches!(stop, Ok(Stop::Ended(_)))
            && !(ends_alone && self.tasks.threads.values().any(|it| it.process == process))
        {
            self.await_end(process)?;
        }
        stop
    }

    pub(super) fn await_end(&mut self, process: Id) -> io::Result<()> {
        if self.tasks.processes.contains_key(&process) {
            self.take_stops(|tracer, _, _| !tracer.tasks.processes.contains_key(&process))?;
        }
        Ok(())
    }

    /// Handles stops until `is_last` accepts one. Only one thread runs, so any other thread that stops is new
    /// or has exited.
    pub(super) fn take_stops(&mut self, is_last: impl Fn(&Self, Tid, Stop) -> bool) -> io::Result<Stop> {
        loop {
            let (tid, stop) = next_stop()?;
            match stop {
                Stop::Ended(status) => self.ended(tid, status),
                Stop::Other if !self.tasks.threads.values().any(|thread| thread.tid == tid) => {
                    self.tasks.early.insert(tid);
                }
                _ => {}
            }
            if is_last(self, tid, stop) {
                return Ok(stop);
            }
        }
    }

    /// Runs the thread to the next start or end of a call.
    pub(super) fn finish_call(&mut self, id: Id) -> io::Result<()> {
        let thread = self.thread(id);
        thread.is_at_call = false;
        let tid = thread.tid;
        let call = number(&thread.call);
        self.streams.note_real_call(call);
        loop {
            tid.resume_to_call(0)?;
            match self.stop_of(id)? {
                Stop::Call => return Ok(()),
                Stop::Ended(_) => return Err(gone()),
                _ => {}
            }
        }
    }

    /// After the first step, takes all waiting threads out of their calls. The threads of a copy start in
    /// that state, and the original must be scheduled in the same way.
    pub(super) fn leave_first_calls(&mut self) -> io::Result<()> {
        if std::mem::replace(&mut self.pacing.has_stepped, true) {
            return Ok(());
        }
        let waiting = self.tasks.threads.iter().filter(|(_, thread)| thread.wait().is_some());
        let ids: Vec<Id> = waiting.map(|(id, _)| *id).collect();
        ids.into_iter().try_for_each(|id| self.leave_call(id))
    }

    /// Skips the call that the thread is stopped at.
    fn leave_call(&mut self, id: Id) -> io::Result<()> {
        let thread = self.thread(id);
        if !thread.is_at_call {
            return Ok(());
        }
        thread.tid.set_registers(&Registers { orig_rax: NO_CALL, ..thread.call })?;
        self.finish_call(id)
    }

    /// Makes a call in a thread that is stopped, which notices nothing.
    pub(super) fn inject(&mut self, id: Id, call: c_long, arguments: &[u64]) -> io::Result<i64> {
        self.inject_at(id, SYSCALL, call, arguments)
    }

    /// There must be a `syscall` instruction at the address.
    pub(super) fn inject_at(
        &mut self,
        id: Id,
        address: u64,
        call: c_long,
        arguments: &[u64],
    ) -> io::Result<i64> {
        self.leave_call(id)?;
        let tid = self.thread(id).tid;
        let saved = tid.registers()?;
        let mask = tid.mask()?;
        tid.set_mask(u64::MAX)?;
        let registers = Registers { rip: address, rax: call as u64, orig_rax: NO_CALL, ..saved };
        tid.set_registers(&with_arguments(registers, arguments))?;
        self.finish_call(id)?;
        self.finish_call(id)?;
        let result = tid.registers()?.rax.cast_signed();
        tid.set_registers(&saved)?;
        tid.set_mask(mask)?;
        Ok(result)
    }

    /// The thread is about to get a signal.
    fn signalled(&mut self, id: Id, signal: c_int) -> io::Result<()> {
        let is_answered = signal == libc::SIGSEGV && self.answer_instruction(id)?;
        if !is_answered && self.server.is_some() {
            self.signal_to_server(id)?;
            if self.stop_for_parent(id, signal, true) {
                self.thread(id).state = State::Ready(Next::Go(0));
                return Ok(());
            }
        } else if !is_answered {
            self.translate_sender(id)?;
        }
        self.thread(id).state = State::Ready(Next::Go(if is_answered { 0 } else { signal }));
        // A thread that is paused here loses the signal, and its instruction raises it again.
        if matches!(signal, libc::SIGSEGV | libc::SIGBUS | libc::SIGILL | libc::SIGFPE) {
            self.count_stop(id, false);
        }
        Ok(())
    }
}
