//! Calls on open files and directories, other than reads and writes.

use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::file_state::{LENGTH_MAX, OpenFile};
use crate::notices::{F_GETSIG, F_SETSIG};
use crate::state::{Kind, Listing, SimulatedSyscalls};
use crate::status;
use libc::{
    EBADF, EFBIG, EINVAL, ENXIO, EOPNOTSUPP, ESPIPE, FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE, O_NONBLOCK,
    SEEK_CUR, SEEK_SET, c_int,
};
use misrule_abi::{Fd, OnDescriptor};
use misrule_kernel::files::{Device, FileType};
use misrule_kernel::{Errno, State};
use misrule_tracer::{OnSignal, Outcome};
use syscalls::Sysno;

/// The flags that `F_SETFL` changes, besides `O_NONBLOCK`.
const SETTABLE: c_int = libc::O_APPEND | libc::O_DIRECT | libc::O_NOATIME;
const F_GET_RW_HINT: c_int = 1_035;
const F_SET_RW_HINT: c_int = 1_036;

impl SimulatedSyscalls {
    pub(crate) fn on_files<R>(
        &self,
        act: impl FnOnce(&mut State) -> std::result::Result<R, Errno>,
    ) -> Result<R> {
        self.machine.with(act).map_err(|error| Error::Code(error.0))
    }

    /// `None` unless the descriptor is a file of the node.
    pub(crate) fn open_file(&self, fd: Fd) -> Option<OpenFile> {
        self.machine.with(|state| {
            let id = state.file_of(fd)?;
            let inode = state.inode_of(id).ok()?;
            Some(OpenFile {
                fd,
                id,
                inode,
                file_type: state.file_type(inode).ok()?,
                mode: *state.mode(id).ok()?,
                flags: *state.flags(id).ok()?,
            })
        })
    }

    /// The node's file behind a descriptor of the caller, for a call that refuses `O_PATH`.
    pub(crate) fn usable_file(&self, call: &Call<'_>, number: c_int) -> Result<Option<OpenFile>> {
        let file = self.find(call, number).and_then(|(fd, _)| self.open_file(fd));
        if file.is_some_and(|file| file.flags & libc::O_PATH != 0) { fail(EBADF) } else { Ok(file) }
    }

    /// Answers for a descriptor that is no file of the node: Linux does for a real one, and any other fails.
    pub(crate) fn not_a_file(&self, call: &Call<'_>, number: c_int, code: c_int) -> Result {
        match self.find(call, number) {
            None => Ok(Outcome::Pass),
            // Some SDKs give up on their file if they cannot truncate it.
            Some((_, Kind::Outbox)) => DONE,
            Some(_) => fail(code),
        }
    }

    /// Gives up what a thread has held in a blocked call, after a signal or its death has ended that call.
    pub(crate) fn abandon_wait(&mut self, thread: u32) {
        let Some(waiting) = self.files.waiting.remove(&thread) else { return };
        match waiting.fifo {
            Some(id) => self.machine.with(|state| state.close_file(id)),
            None => _ = self.node.shared().locks.waiting.remove(&thread),
        }
    }

    /// Ends the waits and the mappings of a process that has ended.
    pub(crate) fn leave_files(&mut self, process: u32) {
        while let Some((thread, _)) = self.files.waiting.iter().find(|(_, it)| it.process == process) {
            self.abandon_wait(*thread);
        }
        self.files.unwatched.remove(&process);
        // The kernel has noted the shortage, if there is one.
        _ = self.on_files(|state| state.remove_mapper(process));
    }

    /// `fcntl`.
    pub(crate) fn control_file(
        &mut self,
        call: &mut Call<'_>,
        file: OpenFile,
        command: c_int,
        argument: u64,
    ) -> Result {
        let value = argument as c_int;
        let (_, capacity) = self.machine.with(|state| state.fifo_size(file.inode));
        let is_fifo = file.file_type == FileType::Fifo;
        match command {
            libc::F_GETFL => {
                Ok(count((file.flags | if self.open[&file.fd].blocks { 0 } else { O_NONBLOCK }) as usize))
            }
            _ if file.flags & libc::O_PATH != 0 => fail(EBADF),
            libc::F_SETFL if is_fifo && value & (libc::O_ASYNC | libc::O_DIRECT) != 0 => {
                Err(Error::Unsupported("`O_ASYNC` and `O_DIRECT` on a named pipe"))
            }
            libc::F_SETFL => {
                self.opened(file.fd).blocks = value & O_NONBLOCK == 0;
                self.on_files(|state| {
                    state.mode(file.id)?.appends = value & libc::O_APPEND != 0;
                    *state.flags(file.id)? = file.flags & !SETTABLE | value & SETTABLE;
                    Ok(count(0))
                })
            }
            libc::F_GETLK..=libc::F_SETLKW | libc::F_OFD_GETLK..=libc::F_OFD_SETLKW => {
                self.lock_range(call, file, command, argument)
            }
            libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ if !is_fifo => fail(EBADF),
            libc::F_GETPIPE_SZ => Ok(count(capacity)),
            libc::F_SETPIPE_SZ if value as usize <= capacity => Ok(count(capacity)),
            libc::F_GETLEASE | libc::F_SETLEASE | libc::F_NOTIFY | F_GETSIG | F_SETSIG => {
                self.control_notice(call, file, command, value)
            }
            libc::F_GET_SEALS | libc::F_ADD_SEALS => fail(EINVAL),
            // The disk ignores hints about the lifetime of data.
            F_GET_RW_HINT => call.write(argument, &0u64.to_le_bytes()).and(DONE),
            F_SET_RW_HINT => DONE,
            _ => self.fail_as_unavailable(format!("fcntl(_, {command})"), EINVAL),
        }
    }

    /// `ioctl`.
    pub(crate) fn control_file_system(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        request: u32,
        out: Address,
    ) -> Result {
        let file = self.usable_file(call, number)?.ok_or(Error::Code(libc::ENOTTY))?;
        let [_, family, ..] = request.to_le_bytes();
        let unread = match (request.into(), file.file_type) {
            (libc::FIONREAD, FileType::Fifo) => {
                self.machine.with(|state| state.fifo_size(file.inode)).0 as u64
            }
            (libc::FIONREAD, FileType::Regular) => {
                self.status_of(file.fd)?.len.wrapping_sub(self.position(file)?)
            }
            // ext4 shares no blocks between files.
            (libc::FICLONE | libc::FICLONERANGE, _) => return fail(EOPNOTSUPP),
            // The families of requests that ext4 answers.
            _ if b"\0fvX".contains(&family) => {
                return self.fail_as_unavailable(format!("ioctl(_, {request:#x})"), libc::ENOTTY);
            }
            _ => return fail(libc::ENOTTY),
        };
        call.write(out, &(unread as u32).to_le_bytes()).and(DONE)
    }

    pub(crate) fn position(&self, file: OpenFile) -> Result<u64> {
        self.on(file.fd, OnDescriptor::Seek { by: 0, from: SEEK_CUR }).map(|position| position as u64)
    }

    pub(crate) fn lseek(&mut self, call: &mut Call<'_>, number: c_int, by: i64, from: c_int) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        match self.usable_file(call, number)? {
            Some(file @ OpenFile { file_type: FileType::Regular, .. }) => self.seek_in_file(file, by, from),
            Some(OpenFile { file_type: FileType::Directory, .. }) => self.seek_in_listing(fd, by, from),
            None if kind == Kind::Outbox => DONE,
            None if kind == Kind::Synthetic => self.seek_in_listing(fd, by, from),
            _ => fail(ESPIPE),
        }
    }

    fn seek_in_file(&self, file: OpenFile, by: i64, from: c_int) -> Result {
        if !matches!(from, libc::SEEK_DATA | libc::SEEK_HOLE) {
            return self.on(file.fd, OnDescriptor::Seek { by, from }).map(count);
        }
        let start = by as u64;
        if start >= self.status_of(file.fd)?.len {
            return fail(ENXIO);
        }
        let data = self.on_files(|state| state.next_data(file.inode, start))?;
        let found = if from == libc::SEEK_DATA {
            data.ok_or(Error::Code(ENXIO))?.start
        } else {
            data.filter(|data| data.start == start).map_or(start, |data| data.end)
        };
        self.seek_in_file(file, found as i64, SEEK_SET)
    }

    fn seek_in_listing(&mut self, fd: Fd, by: i64, from: c_int) -> Result {
        let position = &mut self.opened(fd).listing.position;
        let start = match from {
            SEEK_SET => 0,
            SEEK_CUR => *position as i64,
            libc::SEEK_END => i64::MAX,
            _ => return fail(EINVAL),
        };
        *position = start.wrapping_add(by).try_into().or(fail(EINVAL))?;
        Ok(count(*position))
    }

    pub(crate) fn sync_file(&self, call: &Call<'_>, number: c_int, with_metadata: bool) -> Result {
        let Some(file) = self.usable_file(call, number)?.filter(|file| file.file_type != FileType::Fifo)
        else {
            let directory = match self.find(call, number) {
                Some((fd, Kind::Synthetic)) => Some(self.open[&fd].listing.path.clone()),
                Some(_) => None,
                None => std::fs::read_link(call.real_path(number)).ok(),
            };
            let synced = directory.and_then(|directory| self.sync_overlaid(&directory));
            return synced.map_or_else(|| self.not_a_file(call, number, EINVAL), |synced| synced.and(DONE));
        };
        self.stall_of(call, file)
            .map_or_else(|| self.on(file.fd, OnDescriptor::Sync { with_metadata }).and(DONE), Ok)
    }

    /// Blocks a sync while the disk is stalled. `None` if it is not stalled.
    pub(crate) fn stall(&self, call: &Call<'_>) -> Option<Outcome> {
        (call.now < self.stalled_until).then_some(Outcome::Wait(Some(self.stalled_until), OnSignal::Restarts))
    }

    /// Like `stall`, for the sync of one file.
    pub(crate) fn stall_of(&self, call: &Call<'_>, file: OpenFile) -> Option<Outcome> {
        self.stall(call).filter(|_| self.is_on_disk(file))
    }

    pub(crate) fn is_on_disk(&self, file: OpenFile) -> bool {
        self.machine.with(|state| state.device(file.inode)) == Ok(Device::Disk)
    }

    pub(crate) fn sync(&mut self, call: &mut Call<'_>) -> Result {
        self.stall(call).map_or_else(|| self.on_files(State::sync_all).and(DONE), Ok)
    }

    pub(crate) fn syncfs(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        match self.usable_file(call, number)? {
            Some(file) if !self.is_on_disk(file) => DONE,
            _ => self.sync(call),
        }
    }

    pub(crate) fn ftruncate(&mut self, call: &mut Call<'_>, number: c_int, length: i64) -> Result {
        let length = u64::try_from(length).or(fail(EINVAL))?;
        let Some(file) = self.usable_file(call, number)?.filter(|file| file.file_type == FileType::Regular)
        else {
            return self.not_a_file(call, number, EINVAL);
        };
        if length > LENGTH_MAX {
            fail(EFBIG)
        } else {
            self.on(file.fd, OnDescriptor::SetLen(length)).and(DONE)
        }
    }

    pub(crate) fn fallocate(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        mode: c_int,
        start: i64,
        length: i64,
    ) -> Result {
        let Some(file) = self.usable_file(call, number)? else {
            return self.not_a_file(call, number, libc::ENODEV);
        };
        if start < 0 || length <= 0 {
            return fail(EINVAL);
        }
        let range = start as u64..start as u64 + length as u64;
        let operation = mode & !FALLOC_FL_KEEP_SIZE;
        match operation {
            _ if mode == FALLOC_FL_PUNCH_HOLE => return fail(EOPNOTSUPP),
            _ if !file.mode.writes => return fail(EBADF),
            _ if file.file_type == FileType::Fifo => return fail(ESPIPE),
            _ if range.end > LENGTH_MAX => return fail(EFBIG),
            0 => {}
            FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE => {
                self.on_files(|state| state.punch(file.inode, &range))?;
            }
            _ => return self.fail_as_unavailable(format!("fallocate(_, {mode:#x})"), EOPNOTSUPP),
        }
        if mode & FALLOC_FL_KEEP_SIZE == 0 {
            self.on(file.fd, OnDescriptor::Extend(range.end))?;
        }
        self.machine.with(|state| state.report(file.id, libc::IN_MODIFY));
        if operation != FALLOC_FL_PUNCH_HOLE {
            self.on_files(|state| state.reserve(file.inode, range))?;
        }
        DONE
    }

    /// A hint has no effect. `sync_file_range` makes nothing durable either.
    pub(crate) fn advise(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        let reads_ahead = call.name == Sysno::readahead;
        match self.usable_file(call, number)? {
            Some(file) if reads_ahead && !file.mode.reads => fail(EBADF),
            Some(file) if reads_ahead && file.file_type != FileType::Regular => fail(EINVAL),
            None if reads_ahead => self.not_a_file(call, number, EINVAL),
            Some(file) if file.file_type != FileType::Fifo => DONE,
            _ => self.not_a_file(call, number, ESPIPE),
        }
    }

    pub(crate) fn getdents64(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        out: Address,
        room: u32,
    ) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        let listing = &self.open[&fd].listing;
        if (listing.position == 0 || listing.entries.is_empty()) && kind != Kind::Synthetic {
            let file = self.usable_file(call, number)?.ok_or(Error::Code(libc::ENOTDIR))?;
            self.opened(fd).listing.entries = self.on_files(|state| state.list_for_program(file.id))?;
            self.machine.with(|state| state.report(file.id, libc::IN_ACCESS));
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
}
