//! Calls on open files and directories, other than reads and writes.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::layout;
use crate::locks::Owner;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EINVAL, c_int};
use misrule_abi::{Fd, OnDescriptor};
use misrule_kernel::State;
use misrule_kernel::files::{is_directory, memory_files_at};
use misrule_tracer::{OnSignal, Outcome, POLL_INTERVAL};
use misrule_world::DISK_BYTES_MAX;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    pub(crate) fn on_file(&mut self, call: &mut Call<'_>) -> Result {
        let [_, second, third, fourth, ..] = call.arguments;
        let Some((fd, _)) = self.find(call, call.int(0)) else {
            return match call.name {
                S::fchmod | S::fchown => fail(libc::EROFS),
                // All nodes of all workers read the same real file.
                S::flock => DONE,
                _ => Ok(Outcome::Pass),
            };
        };
        let plain = match call.name {
            S::lseek => {
                if call.int(2) == libc::SEEK_SET {
                    self.opened(fd).listing.1 = second as usize;
                }
                OnDescriptor::Seek { by: second as i64, from: call.int(2) }
            }
            S::fsync | S::fdatasync => match self.stall(call) {
                Some(wait) => return Ok(wait),
                None => OnDescriptor::Sync { with_metadata: call.name == S::fsync },
            },
            S::ftruncate if (second as i64) < 0 => return fail(EINVAL),
            S::ftruncate => OnDescriptor::SetLen(second),
            S::fallocate if call.int(1) == 0 => OnDescriptor::Extend(third.saturating_add(fourth)),
            S::fallocate if call.int(1) != libc::FALLOC_FL_KEEP_SIZE => return fail(libc::EOPNOTSUPP),
            S::flock => return self.lock(call, fd, call.int(1)),
            S::fstat => return call.write(second, &layout::stat(self.status_of(fd)?)).and(DONE),
            S::fstatfs => return call.write(second, &layout::statfs()).and(DONE),
            S::getdents64 => return self.list(call, fd),
            // Hints and permissions. `sync_file_range` makes nothing durable either.
            _ => return DONE,
        };
        self.on(fd, plain).map(count)
    }

    /// Blocks a sync while the disk is stalled. `None` if it is not stalled.
    pub(crate) fn stall(&self, call: &Call<'_>) -> Option<Outcome> {
        (call.now < self.stalled_until).then_some(Outcome::Wait(Some(self.stalled_until), OnSignal::Restarts))
    }

    pub(crate) fn sync_all(&self, call: &Call<'_>) -> Result {
        self.stall(call).map_or_else(
            || self.machine.with(State::sync_all).map_or_else(|error| fail(error.0), |()| DONE),
            Ok,
        )
    }

    fn list(&mut self, call: &Call<'_>, fd: Fd) -> Result {
        if self.opened(fd).listing.1 == 0 {
            let mut entries = Vec::new();
            self.on(fd, OnDescriptor::List(&mut entries))?;
            let own = self.status_of(fd)?;
            debug_assert!(is_directory(own));
            entries.splice(..0, [(b".".to_vec(), own), (b"..".to_vec(), own)]);
            self.opened(fd).listing.0 = entries;
        }
        let (entries, position) = &mut self.opened(fd).listing;
        let mut bytes = Vec::new();
        while let Some((name, status)) = entries.get(*position) {
            let entry = layout::entry(name, *status, *position + 1);
            match (bytes.len() + entry.len() > call.int(2) as usize, bytes.is_empty()) {
                (true, true) => return fail(EINVAL),
                (true, false) => break,
                _ => bytes.extend(entry),
            }
            *position += 1;
        }
        call.write(call.arguments[1], &bytes).map(|()| count(bytes.len()))
    }

    fn lock(&self, call: &Call<'_>, fd: Fd, operation: c_int) -> Result {
        match self.on(fd, OnDescriptor::Lock(operation | libc::LOCK_NB)) {
            Err(Error::Code(EAGAIN)) if operation & libc::LOCK_NB == 0 => {
                Ok(Outcome::Wait(Some(call.now + POLL_INTERVAL), OnSignal::MayRestart))
            }
            result => result.map(count),
        }
    }

    /// The locks of `fcntl`. Locks of one process never conflict, and an open file description lock on a
    /// whole file acts like `flock`.
    pub(crate) fn lock_range(&mut self, call: &Call<'_>, fd: Fd) -> Result {
        let lock = call.words(call.arguments[2], 3)?;
        let operation = match c_int::from(lock[0] as u16) {
            libc::F_RDLCK => libc::LOCK_SH,
            libc::F_WRLCK => libc::LOCK_EX,
            _ => libc::LOCK_UN,
        };
        let inode = self.status_of(fd)?.inode;
        let mut owners = self.locks.owners();
        let other_owner = owners.get(&inode).copied().filter(|owner| owner.process != call.process);
        let is_alone = other_owner.is_none();
        let conflicts = other_owner.is_some_and(|owner| owner.has_all);
        match (call.int(1), &lock[1..]) {
            (libc::F_OFD_SETLK, [0, 0]) => self.lock(call, fd, operation | libc::LOCK_NB),
            (libc::F_OFD_SETLKW, [0, 0]) => self.lock(call, fd, operation),
            (libc::F_GETLK, _) if is_alone => {
                call.write(call.arguments[2], &[libc::F_UNLCK as u8, 0]).and(DONE)
            }
            (libc::F_SETLK | libc::F_SETLKW, [0, 0]) if is_alone && operation == libc::LOCK_UN => {
                owners.remove(&inode);
                DONE
            }
            (libc::F_SETLK | libc::F_SETLKW, range) if is_alone => {
                owners.insert(
                    inode,
                    Owner { process: call.process, has_all: range == [0, 0] && operation == libc::LOCK_EX },
                );
                DONE
            }
            (libc::F_SETLK | libc::F_SETLKW, _) if operation == libc::LOCK_UN => DONE,
            (libc::F_SETLK, _) if conflicts => fail(EAGAIN),
            (libc::F_SETLKW, _) if conflicts => {
                Ok(Outcome::Wait(Some(call.now + POLL_INTERVAL), OnSignal::MayRestart))
            }
            _ => Err(Error::Unsupported("locks on a range with several owners")),
        }
    }

    /// The program maps the kernel's copy of the file.
    pub(crate) fn map(&mut self, call: &mut Call<'_>) -> Result {
        let Some((fd, Kind::File)) = self.find(call, call.int(4)) else { return Ok(Outcome::Pass) };
        let is_writable = call.int(2) & libc::PROT_WRITE != 0 && call.int(3) & libc::MAP_SHARED != 0;
        if is_writable && self.status_of(fd)?.len > DISK_BYTES_MAX as u64 {
            return Err(Error::Unsupported("a writable mapping of a file of over 64 MiB"));
        }
        let copy = self.on(fd, OnDescriptor::Map { is_writable })?;
        let number =
            call.open_ours(copy as c_int, if is_writable { libc::O_RDWR } else { libc::O_RDONLY })? as u64;
        let mapped = call.real_with(&[(4, number)]);
        call.real(S::close, &[number]).and(mapped).map(count)
    }

    pub(crate) fn sync_mapping(&self, call: &Call<'_>) -> Result {
        if call.int(2) & libc::MS_SYNC == 0 {
            return DONE;
        }
        if let Some(wait) = self.stall(call) {
            return Ok(wait);
        }
        let [start, length, ..] = call.arguments.map(|argument| argument as usize);
        let copies = memory_files_at(&call.memory.entry("maps"), &(start..start.saturating_add(length)));
        self.machine.with(|state| state.sync_mappings(copies)).map_or_else(|error| fail(error.0), |()| DONE)
    }
}
