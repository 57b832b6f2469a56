//! Runs a thread through breakpoints, so that neither the program nor the scheduler notices them.
//!
//! If a thread traps while it blocks or ignores `SIGTRAP`, Linux unblocks the signal and resets its action
//! before the tracer can look. To undo that, the tracer must know both beforehand. So a thread also stops
//! wherever they change: at three system calls, and at the start of a signal handler.

use super::planting::write_byte;
use crate::linux::breakpoints::{BREAKPOINT, Code};
use crate::linux::clock::SCRATCH;
use crate::linux::signals::{Masks, bit};
use crate::linux::sys::{Registers, Stop, number};
use crate::linux::tasks::SignalAction;
use crate::linux::thread::Id;
use crate::linux::tracer::Tracer;
use libc::{SIGTRAP, c_int};
use std::io;
use std::mem::take;
use std::time::Duration;

/// The signals that an instruction raises. Blocking one would reset its action too.
const FAULTS: u64 = bit(libc::SIGSEGV) | bit(libc::SIGBUS) | bit(libc::SIGILL) | bit(libc::SIGFPE);
/// More than the CPU time that a breakpoint costs its thread.
const TRAP_COST: Duration = Duration::from_micros(200);

impl Tracer {
    /// The code of the thread's process, if that has a breakpoint.
    fn planted_code(&mut self, id: Id) -> Option<Code> {
        self.process_of(id).code.clone().filter(|code| self.breakpoints.tables[code.table].planted > 0)
    }

    pub(in crate::linux) fn has_breakpoints(&mut self, id: Id) -> bool {
        self.planted_code(id).is_some()
    }

    /// Returns whether the call has stopped only for the sake of breakpoints. The scheduler must not see it.
    pub(in crate::linux) fn watch_signal_call(&mut self, id: Id, call: &Registers) -> bool {
        let is_action = number(call) == libc::SYS_rt_sigaction && call.rdi as c_int == SIGTRAP;
        if is_action && let Ok(action) = self.thread(id).tid.read(call.rsi) {
            self.process_of(id).on_trap = SignalAction(action);
        }
        is_action || matches!(number(call), libc::SYS_rt_sigprocmask | libc::SYS_rt_sigreturn)
    }

    /// Resumes the thread with `signal`, until a stop that is not a breakpoint. `None` if its turn ends at a
    /// breakpoint.
    pub(in crate::linux) fn run_through_breakpoints(
        &mut self,
        id: Id,
        mut signal: c_int,
        stops_at_calls: bool,
    ) -> io::Result<Option<Stop>> {
        let tid = self.thread(id).tid;
        if signal == SIGTRAP {
            self.process_of(id).on_trap.note_delivery();
        }
        if signal != 0 && self.has_breakpoints(id) && Masks::of(tid)?.caught & bit(signal) != 0 {
            // This stops before the handler's first instruction, and raises no real signal.
            tid.step(take(&mut signal))?;
            match self.stop_in_turn(id)? {
                Stop::Signal(SIGTRAP) => {}
                other => return Ok(Some(other)),
            }
        }
        loop {
            let code = self.planted_code(id);
            if take(&mut self.thread(id).is_at_breakpoint)
                && let Some(code) = &code
                && let Some(stop) = self.step_over(id, code)?
            {
                return Ok(Some(stop));
            }
            let known = self.thread(id).known_mask.take();
            debug_assert!(known.is_none() || tid.mask().ok().is_none_or(|mask| known == Some(mask)));
            let mask = code.as_ref().map(|_| known.map_or_else(|| tid.mask(), Ok)).transpose()?;
            let given = take(&mut signal);
            if stops_at_calls { tid.resume_to_call(given) } else { tid.resume(given) }?;
            let stop = self.stop_in_turn(id)?;
            if stop == Stop::Filtered {
                self.thread(id).known_mask = mask;
            }
            let trap = code.zip(mask).filter(|_| stop == Stop::Signal(SIGTRAP));
            let Some((code, mask)) = trap else { return Ok(Some(stop)) };
            let Some(address) = self.undo_trap(id, &code, mask)? else { return Ok(Some(stop)) };
            if !self.count_call(id, &code, address)? {
                return Ok(None);
            }
        }
    }

    /// Puts the thread back before its breakpoint, and returns the address. `None` if the signal is the
    /// program's own. `mask` is from before the trap.
    fn undo_trap(&mut self, id: Id, code: &Code, mask: u64) -> io::Result<Option<u64>> {
        let tid = self.thread(id).tid;
        let registers = tid.registers()?;
        let rip = registers.rip.wrapping_sub(1);
        let was_blocked = mask & bit(SIGTRAP) != 0;
        let was_sent = tid.signal_info()?.code != libc::SI_KERNEL;
        if code.sites(rip, 1).is_empty() || was_sent && !was_blocked {
            return Ok(None);
        }
        tid.set_registers(&Registers { rip, ..registers })?;
        if was_blocked {
            tid.set_mask(mask)?;
        }
        self.restore_action(id, was_blocked)?;
        // The trap has merged with a signal that was pending.
        if was_sent {
            tid.signal(SIGTRAP);
        }
        self.thread(id).is_at_breakpoint = true;
        self.watch.lock().excused += TRAP_COST;
        Ok(Some(rip))
    }

    fn restore_action(&mut self, id: Id, was_blocked: bool) -> io::Result<()> {
        let action = self.process_of(id).on_trap;
        if action.handler() == libc::SIG_IGN || was_blocked && action.handler() != libc::SIG_DFL {
            self.thread(id).tid.write(SCRATCH, &action.0)?;
            self.inject(id, libc::SYS_rt_sigaction, &[SIGTRAP as u64, SCRATCH, 0, 8])?;
        }
        Ok(())
    }

    /// Runs the instruction under the thread's breakpoint, if that is still planted.
    fn step_over(&mut self, id: Id, code: &Code) -> io::Result<Option<Stop>> {
        let tid = self.thread(id).tid;
        let address = tid.registers()?.rip;
        let table = &self.breakpoints.tables[code.table];
        let planted = code.sites(address, 1).iter().find(|site| table.is_planted[site.function]);
        let Some(site) = planted else { return Ok(None) };
        write_byte(tid, address, site.byte)?;
        let stop = self.step_instruction(id)?;
        if !matches!(stop, Some(Stop::Ended(_))) {
            write_byte(tid, address, BREAKPOINT)?;
        }
        Ok(stop)
    }

    /// Runs one instruction. Returns the stop if it does not complete.
    pub(super) fn step_instruction(&mut self, id: Id) -> io::Result<Option<Stop>> {
        let tid = self.thread(id).tid;
        // A signal handler would return to the same instruction, and a call would count twice.
        let mask = tid.mask()?;
        tid.set_mask(mask | !(FAULTS | bit(SIGTRAP)))?;
        let stop = loop {
            tid.step(0)?;
            match self.stop_in_turn(id)? {
                // The watchdog repeats its signal.
                Stop::Signal(libc::SIGSTOP) | Stop::Other => {}
                stop @ Stop::Ended(_) => return Ok(Some(stop)),
                stop => break stop,
            }
        };
        tid.set_mask(mask)?;
        if stop != Stop::Signal(SIGTRAP) {
            return Ok(Some(stop));
        }
        let was_sent = tid.signal_info()?.code <= 0;
        self.restore_action(id, mask & bit(SIGTRAP) != 0)?;
        if was_sent {
            tid.signal(SIGTRAP);
        }
        Ok(None)
    }
}
