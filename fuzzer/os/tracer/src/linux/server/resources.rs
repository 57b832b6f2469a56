//! Reads and sets a server's limits, and notices when the real machine does not honor them.

use crate::linux::layout::bytes_of;
use crate::linux::limits::{self, Limit};
use crate::linux::sys::{Registers, Tid, number};
use crate::linux::thread::Id;
use crate::linux::tracer::Tracer;
use libc::{EFAULT, c_int, rlimit};
use rustix::process::Resource;
use std::io;
use std::mem::offset_of;

impl Tracer {
    /// `prlimit`. `new` and `old` are addresses in the calling thread, or 0.
    pub(super) fn limit(
        &mut self,
        caller: Tid,
        process: Id,
        resource: u32,
        new: u64,
        old: u64,
    ) -> Result<i64, c_int> {
        let namespace = &self.server().namespace;
        let mut member = namespace.member(process).ok_or(libc::ESRCH)?;
        let resource = limits::resource(resource).ok_or(libc::EINVAL)?;
        let before = member.limits.get(resource);
        if new != 0 {
            let word =
                |offset: usize| caller.read(new + offset as u64).map(u64::from_le_bytes).or(Err(EFAULT));
            let soft = word(offset_of!(rlimit, rlim_cur))?;
            let hard = word(offset_of!(rlimit, rlim_max))?;
            member.limits.set(resource, Limit { soft, hard })?;
            member.limits.apply(member.memory.0);
            namespace.update(member.id, |kept| kept.limits = member.limits);
        }
        if old != 0 {
            let bytes = bytes_of!(rlimit { rlim_cur: before.soft, rlim_max: before.hard });
            caller.write(old, &bytes).or(Err(EFAULT))?;
        }
        Ok(0)
    }

    pub(super) fn is_short_of(&mut self, id: Id, resource: Resource) -> bool {
        let process = self.thread(id).process;
        self.server().namespace.member(process).is_some_and(|member| member.limits.is_short_of(resource))
    }

    /// Checks whether a real call has failed because of the machine.
    pub(in crate::linux) fn note_shortage(&mut self, id: Id, result: i64) {
        let what = match c_int::try_from(-result) {
            Ok(libc::ENFILE) => "open files",
            Ok(libc::EMFILE) if self.is_short_of(id, Resource::Nofile) => "open files (`ulimit -Hn`)",
            Ok(libc::ENOMEM) if self.server().watches_allocations => "memory (`ulimit -Hv` or `-Hd`)",
            _ => return,
        };
        self.server().incidents.shortage = Some(what);
    }

    /// Makes the call if it has stopped only because the machine limits memory, and returns whether it has.
    /// The scheduler must not count that stop, which other machines lack.
    pub(in crate::linux) fn watch_allocation(&mut self, id: Id, call: &Registers) -> io::Result<bool> {
        let flags = call.r10 as c_int & (libc::MAP_ANONYMOUS | libc::MAP_FIXED);
        let allocates = number(call) == libc::SYS_mmap && flags == libc::MAP_ANONYMOUS;
        if !allocates || !self.server.as_ref().is_some_and(|server| server.watches_allocations) {
            return Ok(false);
        }
        let result = self.make(id, call, false)?;
        self.note_shortage(id, result);
        Ok(true)
    }
}
