//! A call that waits on a socket keeps that socket open, as on Linux. So closing its descriptor in another
//! thread neither ends the call nor the connection.

use crate::call::{Call, Result};
use crate::state::{Blocked, Kind, SimulatedSyscalls};
use libc::c_int;
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    /// Call it with the outcome of each call.
    pub(crate) fn hold_socket(&mut self, call: &Call<'_>, outcome: &Result) {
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
        );
        let waits = transfers && matches!(outcome, Ok(Outcome::Wait(..)));
        let number = call.arguments[0] as c_int;
        match self.find(call, number).filter(|_| waits) {
            Some(_) if self.blocked.contains_key(&call.thread) => {}
            Some((fd, Kind::Socket)) => {
                self.retain(fd);
                self.blocked.insert(call.thread, Blocked { process: call.process, number, fd });
            }
            _ => self.let_socket_go(call.thread),
        }
    }

    pub(crate) fn let_socket_go(&mut self, thread: u32) {
        if let Some(Blocked { process, fd, .. }) = self.blocked.remove(&thread) {
            self.release(process, fd);
        }
    }
}
