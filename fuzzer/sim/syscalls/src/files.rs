//! Calls on open files and directories, other than reads and writes.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::layout::field;
use crate::locks::Owner;
use crate::state::{Kind, Listing, SimulatedSyscalls};
use crate::status;
use libc::{EAGAIN, EINVAL, c_int};
use misrule_abi::{Fd, OnDescriptor};
use misrule_kernel::State;
use misrule_kernel::files::{is_directory, memory_files_at};
use misrule_tracer::{OnSignal, Outcome, POLL_INTERVAL};
use misrule_world::DISK_BYTES_MAX;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    pub(crate) fn lseek(&mut self, call: &mut Call<'_>, number: c_int, by: i64, from: c_int) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        if from == libc::SEEK_SET {
            self.opened(fd).listing.position = by as usize;
        }
        if kind == Kind::Synthetic {
            return Ok(count(self.opened(fd).listing.position));
        }
        self.on(fd, OnDescriptor::Seek { by, from }).map(count)
    }

    pub(crate) fn fsync(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        let Some((fd, _)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        self.stall(call).map_or_else(|| self.on(fd, OnDescriptor::Sync { with_metadata: true }).and(DONE), Ok)
    }

    pub(crate) fn fdatasync(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        let Some((fd, _)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        self.stall(call)
            .map_or_else(|| self.on(fd, OnDescriptor::Sync { with_metadata: false }).and(DONE), Ok)
    }

    pub(crate) fn ftruncate(&mut self, call: &mut Call<'_>, number: c_int, length: i64) -> Result {
        let Some((fd, _)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        self.on(fd, OnDescriptor::SetLen(length.try_into().or(fail(EINVAL))?)).and(DONE)
    }

    pub(crate) fn fallocate(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        mode: c_int,
        start: u64,
        length: u64,
    ) -> Result {
        let Some((fd, _)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        match mode {
            0 => self.on(fd, OnDescriptor::Extend(start.saturating_add(length))).and(DONE),
            libc::FALLOC_FL_KEEP_SIZE => DONE,
            _ => fail(libc::EOPNOTSUPP),
        }
    }

    pub(crate) fn flock(&mut self, call: &mut Call<'_>, number: c_int, operation: c_int) -> Result {
        // All nodes of all workers read the same real file.
        self.find(call, number).map_or(DONE, |(fd, _)| self.lock(call, fd, operation))
    }

    /// A hint has no effect. `sync_file_range` makes nothing durable either.
    pub(crate) fn advise(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        self.find(call, number).map_or(Ok(Outcome::Pass), |_| DONE)
    }

    /// Blocks a sync while the disk is stalled. `None` if it is not stalled.
    pub(crate) fn stall(&self, call: &Call<'_>) -> Option<Outcome> {
        (call.now < self.stalled_until).then_some(Outcome::Wait(Some(self.stalled_until), OnSignal::Restarts))
    }

    pub(crate) fn sync(&mut self, call: &mut Call<'_>) -> Result {
        self.stall(call).map_or_else(
            || self.machine.with(State::sync_all).map_or_else(|error| fail(error.0), |()| DONE),
            Ok,
        )
    }

    pub(crate) fn getdents64(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        out: Address,
        room: u32,
    ) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        if self.opened(fd).listing.position == 0 && kind != Kind::Synthetic {
            let mut entries = Vec::new();
            self.on(fd, OnDescriptor::List(&mut entries))?;
            let own = self.status_of(fd)?;
            debug_assert!(is_directory(own));
            entries.splice(..0, [(b".".to_vec(), own), (b"..".to_vec(), own)]);
            self.opened(fd).listing.entries = entries;
        }
        let Listing { entries, position, .. } = &mut self.opened(fd).listing;
        let mut bytes = Vec::new();
        while let Some((name, status)) = entries.get(*position) {
            let entry = status::entry(name, *status, *position + 1);
            match (bytes.len() + entry.len() > room as usize, bytes.is_empty()) {
                (true, true) => return fail(EINVAL),
                (true, false) => break,
                _ => bytes.extend(entry),
            }
            *position += 1;
        }
        call.write(out, &bytes).map(|()| count(bytes.len()))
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
    pub(crate) fn lock_range(&mut self, call: &Call<'_>, fd: Fd, command: c_int, address: Address) -> Result {
        let lock = call.record::<libc::flock>(address)?;
        let operation = match c_int::from(field!(lock, libc::flock, l_type)) {
            libc::F_RDLCK => libc::LOCK_SH,
            libc::F_WRLCK => libc::LOCK_EX,
            _ => libc::LOCK_UN,
        };
        let inode = self.status_of(fd)?.inode;
        let owners = &mut self.node.shared().locks;
        let other_owner = owners.get(&inode).copied().filter(|owner| owner.process != call.process);
        let is_alone = other_owner.is_none();
        let conflicts = other_owner.is_some_and(|owner| owner.has_all);
        match (command, [field!(lock, libc::flock, l_start), field!(lock, libc::flock, l_len)]) {
            (libc::F_OFD_SETLK, [0, 0]) => self.lock(call, fd, operation | libc::LOCK_NB),
            (libc::F_OFD_SETLKW, [0, 0]) => self.lock(call, fd, operation),
            (libc::F_GETLK, _) if is_alone => call.write(address, &[libc::F_UNLCK as u8, 0]).and(DONE),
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
    pub(crate) fn mmap(
        &mut self,
        call: &mut Call<'_>,
        address: Address,
        length: u64,
        access: c_int,
        flags: c_int,
        number: c_int,
        offset: u64,
    ) -> Result {
        let Some((fd, Kind::File)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        let is_writable = access & libc::PROT_WRITE != 0 && flags & libc::MAP_SHARED != 0;
        if is_writable && self.status_of(fd)?.len > DISK_BYTES_MAX as u64 {
            return Err(Error::Unsupported("a writable mapping of a file of over 64 MiB"));
        }
        let copy = self.on(fd, OnDescriptor::Map { is_writable })?;
        let number =
            call.open_ours(copy as c_int, if is_writable { libc::O_RDWR } else { libc::O_RDONLY })? as u64;
        let mapped = call.real(S::mmap, &[address, length, access as u64, flags as u64, number, offset]);
        call.real(S::close, &[number]).and(mapped).map(count)
    }

    pub(crate) fn msync(&mut self, call: &mut Call<'_>, start: usize, length: usize, flags: c_int) -> Result {
        if flags & libc::MS_SYNC == 0 {
            return DONE;
        }
        if let Some(wait) = self.stall(call) {
            return Ok(wait);
        }
        let copies = memory_files_at(&call.memory.entry("maps"), &(start..start.saturating_add(length)));
        self.machine.with(|state| state.sync_mappings(copies)).map_or_else(|error| fail(error.0), |()| DONE)
    }
}
