//! Calls that lock files. The locks of `flock` and those of `fcntl` do not see each other.

use crate::call::{Address, Call, DONE, Error, Result, WAIT, fail};
use crate::file_state::{OpenFile, Waiting};
use crate::layout::{address_of, field, record};
use crate::locks::{ENDLESS, Lock, Owner};
use crate::state::SimulatedSyscalls;
use libc::{EAGAIN, EBADF, EINVAL, F_RDLCK, F_UNLCK, F_WRLCK, LOCK_NB, c_int};
use misrule_abi::OnDescriptor;
use std::ops::Range;

/// Answers `F_GETLK`.
fn report(call: &Call<'_>, out: Address, conflict: Option<Lock>) -> Result {
    let Some(held) = conflict else {
        return call.write(address_of!(out, libc::flock, l_type), &(F_UNLCK as i16).to_le_bytes()).and(DONE);
    };
    let held = record!(libc::flock {
        l_type: if held.is_exclusive { F_WRLCK } else { F_RDLCK },
        l_whence: libc::SEEK_SET,
        l_start: held.start,
        l_len: if held.end == ENDLESS { 0 } else { held.end - held.start },
        l_pid: if let Owner::Process(id) = held.owner { id as i32 } else { -1 },
    });
    call.write(out, &held).and(DONE)
}

impl SimulatedSyscalls {
    pub(crate) fn flock(&mut self, call: &mut Call<'_>, number: c_int, operation: c_int) -> Result {
        self.abandon_wait(call.thread);
        // All nodes of all workers read the same real file, so they must not lock it.
        let Some(file) = self.usable_file(call, number)? else {
            return call.check_open(number).and(DONE);
        };
        let result = self.on(file.fd, OnDescriptor::Lock(operation | LOCK_NB));
        // Even a call that is refused gives up the old lock.
        if call.since.is_none() {
            self.wake_lockers(file);
        }
        match result {
            Err(Error::Code(EAGAIN)) if operation & LOCK_NB == 0 => self.wait_for_lock(call, None),
            result => result.and(DONE),
        }
    }

    /// The commands of `fcntl` that take a `flock`.
    pub(crate) fn lock_range(
        &mut self,
        call: &mut Call<'_>,
        file: OpenFile,
        command: c_int,
        address: Address,
    ) -> Result {
        self.abandon_wait(call.thread);
        let given = call.record::<libc::flock>(address)?;
        let kind = c_int::from(field!(given, libc::flock, l_type));
        let Range { start, end } = self.range_of(file, &given)?;
        let owner = match command {
            libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => Owner::Process(call.process),
            _ if field!(given, libc::flock, l_pid) != 0 => return fail(EINVAL),
            _ => Owner::Description(file.id),
        };
        let wanted = Lock { inode: file.inode, owner, start, end, is_exclusive: kind == F_WRLCK };
        let conflict = self.node.shared().locks.conflict(&wanted);
        let only_asks = matches!(command, libc::F_GETLK | libc::F_OFD_GETLK);
        let may_wait = matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW);
        match kind {
            F_UNLCK if !only_asks => self.node.shared().locks.unlock(&wanted),
            F_RDLCK | F_WRLCK if only_asks => return report(call, address, conflict),
            F_RDLCK if !file.mode.reads => return fail(EBADF),
            F_WRLCK if !file.mode.writes => return fail(EBADF),
            F_RDLCK | F_WRLCK if conflict.is_none() => self.node.shared().locks.lock(wanted),
            F_RDLCK | F_WRLCK if may_wait => return self.wait_for_lock(call, Some(wanted)),
            F_RDLCK | F_WRLCK => return fail(EAGAIN),
            _ => return fail(EINVAL),
        }
        self.wake_lockers(file);
        DONE
    }

    fn range_of(&self, file: OpenFile, lock: &[u8]) -> Result<Range<u64>> {
        let origin = match field!(lock, libc::flock, l_whence).into() {
            libc::SEEK_SET => 0,
            libc::SEEK_CUR => self.position(file)?,
            libc::SEEK_END => self.status_of(file.fd)?.len,
            _ => return fail(EINVAL),
        };
        let start =
            origin.checked_add_signed(field!(lock, libc::flock, l_start)).ok_or(Error::Code(EINVAL))?;
        // A negative length counts back from the start.
        let other = match field!(lock, libc::flock, l_len) {
            0 => ENDLESS,
            length => start.checked_add_signed(length).ok_or(Error::Code(EINVAL))?,
        };
        if start >= ENDLESS || other > ENDLESS {
            fail(libc::EOVERFLOW)
        } else {
            Ok(start.min(other)..start.max(other))
        }
    }

    fn wait_for_lock(&mut self, call: &Call<'_>, wanted: Option<Lock>) -> Result {
        let locks = &mut self.node.shared().locks;
        if wanted.is_some_and(|wanted| locks.is_deadlock(&wanted)) {
            return fail(libc::EDEADLK);
        }
        locks.waiting.insert(call.thread, wanted);
        self.files.waiting.insert(call.thread, Waiting { process: call.process, fifo: None });
        Ok(WAIT)
    }

    fn wake_lockers(&self, file: OpenFile) {
        if !self.node.shared().locks.waiting.is_empty() {
            self.machine.with(|state| state.notify_file(file.id));
        }
    }

    /// Closing any descriptor of a file gives up the locks of the process, and closing the last one of a
    /// description gives up those of the description.
    pub(crate) fn release_locks(&self, process: u32, file: OpenFile) {
        if file.flags & libc::O_PATH != 0 {
            return;
        }
        self.node.shared().locks.release(file.inode, Owner::Process(process));
        if self.on_files(|state| state.inode_of(file.id)).is_err() {
            self.node.shared().locks.release(file.inode, Owner::Description(file.id));
        }
        self.wake_lockers(file);
    }
}
