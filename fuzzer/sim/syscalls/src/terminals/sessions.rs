//! The session that a terminal controls, and the signals that its processes get from it.

use crate::call::{Call, Result, fail};
use crate::state::SimulatedSyscalls;
use libc::{SIGCONT, SIGHUP, c_int};
use misrule_abi::Fd;
use misrule_tracer::{Life, Member};

impl SimulatedSyscalls {
    /// The session and the group of the caller.
    pub(super) fn place_of(&self, call: &Call<'_>) -> (u32, u32) {
        let namespace = self.namespace();
        let caller = namespace.member(call.process).expect("the caller lives");
        (namespace.session_of(&caller), namespace.group_of(&caller))
    }

    pub(super) fn signal_group(&self, group: u32, signal: c_int) {
        let namespace = self.namespace();
        let is_in_group = |it: &&Member| it.life != Life::Zombie && namespace.group_of(it) == group;
        for member in namespace.members().iter().filter(is_in_group) {
            namespace.signal_for(self.program(), member, signal);
        }
    }

    /// Makes a terminal the controlling one of the caller's session.
    pub(super) fn take_control(&self, call: &Call<'_>, fd: Fd) -> Result<()> {
        let (session, group) = self.place_of(call);
        let all = &mut self.node.shared().terminals;
        let has_one = all.by_number.values().any(|it| it.session == Some(session));
        let terminal = all.of(fd);
        match terminal.session {
            _ if session != call.process => return fail(libc::EPERM),
            Some(own) if own == session => {}
            None if !has_one => (terminal.session, terminal.foreground) = (Some(session), group),
            _ => return fail(libc::EPERM),
        }
        Ok(())
    }

    /// The master of a session's terminal is closed. The foreground hears of it only when the leader ends.
    pub(super) fn hang_up(&self, leader: u32, foreground: u32) {
        self.node.shared().terminals.last_foregrounds.insert(leader, foreground);
        let namespace = self.namespace();
        let Some(leader) = namespace.member(leader) else { return };
        for signal in [SIGHUP, SIGCONT] {
            namespace.signal_for(self.program(), &leader, signal);
        }
    }

    /// Takes its terminal from the session that this process leads. Returns the group in the foreground.
    fn release_terminal(&self, leader: u32) -> Option<u32> {
        let all = &mut self.node.shared().terminals.by_number;
        let terminal = all.values_mut().find(|it| it.session == Some(leader))?;
        terminal.session = None;
        Some(std::mem::take(&mut terminal.foreground))
    }

    /// `TIOCNOTTY`.
    pub(super) fn give_up_terminal(&mut self, call: &Call<'_>, fd: Fd) -> Result<()> {
        let (session, _) = self.place_of(call);
        if self.node.shared().terminals.of(fd).session != Some(session) {
            return fail(libc::ENOTTY);
        }
        if session != call.process {
            self.process(call.process).inherited.left_terminal_of = Some(session);
        } else if let Some(group) = self.release_terminal(session) {
            self.signal_group(group, SIGHUP);
            self.signal_group(group, SIGCONT);
        }
        Ok(())
    }

    /// A process has ended. The signals are those of Linux's `disassociate_ctty`.
    pub(crate) fn leave_terminal(&self, process: u32) {
        let last = self.node.shared().terminals.last_foregrounds.remove(&process);
        if let Some(group) = self.release_terminal(process) {
            self.signal_group(group, SIGHUP);
        } else if let Some(group) = last {
            self.signal_group(group, SIGHUP);
            self.signal_group(group, SIGCONT);
        }
    }
}
