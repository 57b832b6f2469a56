//! A read or write that waits on a socket, a terminal or an instance of inotify keeps that open, as on
//! Linux. So closing its descriptor in another thread ends neither the call nor a connection.

use crate::call::{Call, Result};
use crate::state::{Blocked, Kind, SimulatedSyscalls};
use libc::c_int;
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    /// Call it with the outcome of each call.
    pub(crate) fn hold_descriptor(&mut self, call: &Call<'_>, outcome: &Result) {
        let transfers = matches!(
            call.name,
            S::read
                | S::readv
                | S::recvfrom
                | S::recvmsg
                | S::recvmmsg
                | S::accept
                | S::accept4
                | S::write
                | S::writev
                | S::sendto
                | S::sendmsg
                | S::sendmmsg
                | S::splice
        );
        let waits = transfers && matches!(outcome, Ok(Outcome::Wait(..)));
        let [first, _, third, ..] = call.arguments.map(|it| it as c_int);
        // The other end of a `splice` is a pipe.
        let number = if call.name == S::splice && self.find(call, first).is_none() { third } else { first };
        match self.find(call, number).filter(|_| waits) {
            Some(_) if self.blocked.contains_key(&call.thread) => {}
            Some((fd, Kind::Socket | Kind::Terminal | Kind::Watcher)) => {
                self.retain(fd);
                self.blocked.insert(call.thread, Blocked { process: call.process, number, fd });
            }
            _ => self.let_descriptor_go(call.thread),
        }
    }

    pub(crate) fn let_descriptor_go(&mut self, thread: u32) {
        if let Some(Blocked { process, fd, .. }) = self.blocked.remove(&thread) {
            self.release(process, fd);
        }
    }
}
