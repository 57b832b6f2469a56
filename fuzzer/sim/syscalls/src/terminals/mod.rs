//! Pseudoterminals, as in `pty(7)`. A real one hands its bytes on at times that differ between runs.

mod requests;
mod sessions;

use crate::buffer::Buffer;
use crate::call::{Call, DONE, Error, Result, WAIT, count, fail};
use crate::node::terminals::{DIRECTORY, End, MULTIPLEXER, Terminal};
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EBADF, EIO, c_int};
use misrule_abi::Fd;
use misrule_kernel::State;
use misrule_tracer::{OnSignal, Outcome};
use std::path::Path;
use std::time::Duration;

pub(crate) fn is_below_directory(path: &Path) -> bool {
    path.starts_with(DIRECTORY) && path != DIRECTORY
}

pub(crate) fn is_of_terminal(path: &Path) -> bool {
    path == MULTIPLEXER || path == "/dev/tty" || path.parent() == Some(DIRECTORY.as_ref())
}

impl SimulatedSyscalls {
    /// Tells the kernel what `poll` finds for the ends of the terminal with this number.
    fn publish_terminal(&self, number: u32) {
        let terminals = &self.node.shared().terminals;
        for (fd, end) in terminals.ends.iter().filter(|(_, end)| end.terminal == number) {
            self.machine.with(|state| state.set_device_events(*fd, terminals.events_of(*end)));
        }
    }

    pub(crate) fn open_terminal(&mut self, call: &mut Call<'_>, path: &Path, flags: c_int) -> Result {
        let (session, _) = self.place_of(call);
        let has_left = self.process(call.process).inherited.left_terminal_of == Some(session);
        let mut shared = self.node.shared();
        let all = &mut shared.terminals;
        let terminal = if path == MULTIPLEXER {
            let free = (0..u32::MAX).find(|it| !all.by_number.contains_key(it)).expect("few are in use");
            all.by_number.insert(free, Terminal::default());
            free
        } else if path.starts_with(DIRECTORY) {
            all.at(path)?
        } else {
            *all.by_number
                .iter()
                .find(|(_, it)| it.session == Some(session) && !has_left)
                .ok_or(Error::Code(libc::ENXIO))?
                .0
        };
        drop(shared);
        self.open_end(call, terminal, path == MULTIPLEXER, flags)
    }

    fn open_end(&mut self, call: &mut Call<'_>, terminal: u32, is_master: bool, flags: c_int) -> Result {
        let end = End { terminal, is_master, access: flags & libc::O_ACCMODE };
        if !end.is_master && !self.node.shared().terminals.by_number[&end.terminal].is_unlocked {
            return fail(EIO);
        }
        let fd = self.machine.with(State::new_device) as Fd;
        self.node.shared().terminals.ends.insert(fd, end);
        let number =
            self.add(call, fd as usize, Kind::Terminal, flags).inspect_err(|_| self.close_terminal(fd))?;
        if !end.is_master {
            self.node.shared().terminals.of(fd).has_had_slave = true;
            if flags & libc::O_NOCTTY == 0 {
                // It fails unless the caller leads a session without a terminal.
                _ = self.take_control(call, fd);
            }
        }
        self.publish_terminal(end.terminal);
        Ok(count(number))
    }

    pub(crate) fn close_terminal(&self, fd: Fd) {
        let mut shared = self.node.shared();
        let all = &mut shared.terminals;
        let is_master = all.ends[&fd].is_master;
        let leader = all.of(fd).session.take_if(|_| is_master);
        let foreground = all.of(fd).foreground;
        if is_master {
            all.of(fd).line.discard_input();
        }
        let End { terminal, .. } = all.ends.remove(&fd).expect("it was open");
        if !all.has_end(terminal, true) && !all.has_end(terminal, false) {
            all.by_number.remove(&terminal);
        }
        drop(shared);
        if let Some(leader) = leader {
            self.hang_up(leader, foreground);
        }
        self.publish_terminal(terminal);
    }

    pub(crate) fn read_terminal(&self, call: &Call<'_>, fd: Fd, buffer: &Buffer) -> Result {
        let mut shared = self.node.shared();
        let end = shared.terminals.ends[&fd];
        if end.access == libc::O_WRONLY {
            return fail(EBADF);
        }
        if buffer.len() == 0 {
            return DONE;
        }
        let has_hung_up = shared.terminals.has_hung_up(end);
        let line = &mut shared.terminals.of(fd).line;
        let until = line.deadline(call.since.unwrap_or(call.now)).filter(|_| !end.is_master);
        let may_wait = self.open[&fd].blocks && !has_hung_up && until.is_none_or(|until| call.now < until);
        let read = match end.is_master {
            true => line.read_output(buffer.len()),
            false if may_wait && line.lacks_minimum(buffer.len()) => fail(EAGAIN),
            false => line.read_input(buffer.len()),
        };
        drop(shared);
        match read {
            Ok(bytes) => {
                self.publish_terminal(end.terminal);
                buffer.scatter(call, &bytes).map(|()| count(bytes.len()))
            }
            Err(_) if has_hung_up && end.is_master => fail(EIO),
            Err(_) if has_hung_up || until.is_some_and(|until| until <= call.now) => DONE,
            Err(_) if self.open[&fd].blocks => Ok(Outcome::Wait(until, OnSignal::MayRestart)),
            Err(_) => fail(EAGAIN),
        }
    }

    pub(crate) fn write_terminal(&mut self, call: &mut Call<'_>, fd: Fd, buffer: &Buffer) -> Result {
        if self.node.shared().terminals.ends[&fd].access == libc::O_RDONLY {
            return fail(EBADF);
        }
        let bytes = buffer.gather(call)?;
        let wait = self.open[&fd].blocks.then_some(WAIT);
        self.in_parts(call, bytes.len(), wait, |program, call, done| {
            program.give_to_terminal(fd, &bytes[done..], call.now)
        })
    }

    fn give_to_terminal(&self, fd: Fd, bytes: &[u8], now: Duration) -> Result<usize> {
        let mut signals = Vec::new();
        let mut shared = self.node.shared();
        let end = shared.terminals.ends[&fd];
        if !end.is_master && shared.terminals.has_hung_up(end) {
            return fail(EIO);
        }
        let Terminal { line, foreground, .. } = shared.terminals.of(fd);
        let taken = if end.is_master { line.type_in(bytes, now, &mut signals) } else { line.print(bytes) }?;
        let foreground = *foreground;
        drop(shared);
        for signal in signals {
            self.signal_group(foreground, signal);
        }
        self.publish_terminal(end.terminal);
        Ok(taken)
    }
}
