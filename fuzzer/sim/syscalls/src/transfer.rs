//! Reads and writes, of files and of sockets.

use crate::buffer::Buffer;
use crate::call::{Address, Call, Error, Result, count, fail};
use crate::file_state::{LENGTH_MAX, OpenFile, Partial};
use crate::state::{Kind, SimulatedSyscalls};
use crate::status::SECTOR;
use libc::{EAGAIN, EBADF, EINVAL, ESPIPE, RWF_APPEND, RWF_DSYNC, RWF_SYNC, c_int};
use misrule_abi::OnDescriptor;
use misrule_kernel::files::{FileType, Mode};
use misrule_tracer::{OnSignal, Outcome, POLL_INTERVAL};
use misrule_world::DiskHandle;
use syscalls::Sysno;

/// The position by which `preadv2` and `pwritev2` mean that of the descriptor.
const CURRENT: u64 = u64::MAX;
const OUTBOX_MAX: usize = 64 << 20;

impl SimulatedSyscalls {
    /// `preadv2` and `pwritev2`.
    pub(crate) fn transfer_with_flags(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
        position: u64,
        _high: u64,
        flags: c_int,
    ) -> Result {
        self.check_flags(call, number, position, flags)?;
        let buffer = Buffer::of_vectors(call, vectors, count)?;
        let at = (position != CURRENT).then_some(position);
        if call.name == Sysno::preadv2 {
            return self.read_into(call, number, buffer, at);
        }
        match self.usable_file(call, number)? {
            Some(file) => self.write_with(call, file, number, buffer, at, flags),
            None => self.write_from(call, number, buffer, at),
        }
    }

    /// The flags are those of `open`, for one call.
    pub(crate) fn write_with(
        &mut self,
        call: &mut Call<'_>,
        file: OpenFile,
        number: c_int,
        buffer: Buffer,
        at: Option<u64>,
        flags: c_int,
    ) -> Result {
        let appends = file.mode.appends || flags & RWF_APPEND != 0;
        let syncs = file.mode.syncs || flags & (RWF_DSYNC | RWF_SYNC) != 0;
        let syncs_metadata = file.mode.syncs_metadata || flags & RWF_SYNC != 0;
        let changed = Mode { appends, syncs, syncs_metadata, ..file.mode };
        self.on_files(|state| state.mode(file.id).map(|mode| *mode = changed))?;
        let result = self.write_from(call, number, buffer, at);
        self.on_files(|state| state.mode(file.id).map(|mode| *mode = file.mode)).and(result)
    }

    fn check_flags(&mut self, call: &Call<'_>, number: c_int, position: u64, flags: c_int) -> Result<()> {
        // It could block in Linux. The C library then uses `readv` or `writev`.
        if position == CURRENT && self.find(call, number).is_none() {
            return self.fail_as_unavailable(format!("{} on a pipe or a real file", call.name), libc::ENOSYS);
        }
        let never_waits =
            self.usable_file(call, number)?.is_some_and(|file| file.file_type == FileType::Regular);
        let known = libc::RWF_HIPRI
            | RWF_DSYNC
            | RWF_SYNC
            | RWF_APPEND
            | if never_waits { libc::RWF_NOWAIT } else { 0 };
        if flags & !known != 0 {
            return self
                .fail_as_unavailable(format!("{} with the flags {flags:#x}", call.name), libc::EOPNOTSUPP);
        }
        Ok(())
    }

    pub(crate) fn read_into(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        buffer: Buffer,
        at: Option<u64>,
    ) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return call.leave() };
        let file = match (kind, at) {
            (Kind::Socket | Kind::Netlink, None) => return self.read_socket(call, fd, buffer),
            (Kind::Terminal, None) => return self.read_terminal(call, fd, &buffer),
            (Kind::Watcher, None) => return self.read_events(call, fd, &buffer),
            _ => self.file_to_transfer(call, number, kind, at)?,
        };
        if !file.mode.reads {
            return fail(EBADF);
        }
        if file.file_type == FileType::Fifo {
            return self.read_fifo(call, file, &buffer);
        }
        if self.is_direct(file, &buffer) {
            let start = at.map_or_else(|| self.position(file), Ok)?;
            if !is_aligned(&buffer, start) && start < self.status_of(fd)?.len {
                return fail(EINVAL);
            }
        }
        let mut out = vec![0; buffer.len()];
        let read = self.on(fd, OnDescriptor::Read { out: &mut out, at })?;
        buffer.scatter(call, &out[..read]).map(|()| count(read))
    }

    pub(crate) fn write_from(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        buffer: Buffer,
        at: Option<u64>,
    ) -> Result {
        let Some((fd, kind)) = self.find(call, number) else { return call.leave() };
        let file = match (kind, at) {
            (Kind::Socket | Kind::Netlink, None) => return self.write_socket(call, fd, buffer),
            (Kind::Terminal, None) => return self.write_terminal(call, fd, &buffer),
            (Kind::Outbox, _) => return self.write_outbox(call, &buffer),
            _ => self.file_to_transfer(call, number, kind, at)?,
        };
        if !file.mode.writes {
            return fail(EBADF);
        }
        if file.file_type == FileType::Fifo {
            return self.write_fifo(call, file, &buffer);
        }
        let start = at.map_or_else(|| self.position(file), Ok)?;
        if start + buffer.len() as u64 > LENGTH_MAX {
            return fail(libc::EFBIG);
        }
        if self.is_direct(file, &buffer)
            && !is_aligned(&buffer, if file.mode.appends { self.status_of(fd)?.len } else { start })
        {
            return fail(EINVAL);
        }
        match self.wait_for_disk(call, file) {
            Some(wait) => Ok(wait),
            None => self.on(fd, OnDescriptor::Write { bytes: &buffer.gather(call)?, at }).map(count),
        }
    }

    fn write_outbox(&mut self, call: &Call<'_>, buffer: &Buffer) -> Result {
        if self.outbox.len() + buffer.len() > OUTBOX_MAX {
            return Err(Error::Unsupported("over 64 MiB of assertions without a pause"));
        }
        self.outbox.append(&mut buffer.gather(call)?);
        Ok(count(buffer.len()))
    }

    fn file_to_transfer(
        &self,
        call: &Call<'_>,
        number: c_int,
        kind: Kind,
        at: Option<u64>,
    ) -> Result<OpenFile> {
        if at.is_some_and(|at| i64::try_from(at).is_err()) {
            return fail(EINVAL);
        }
        match self.usable_file(call, number)? {
            Some(file) if at.is_none() || file.file_type != FileType::Fifo => Ok(file),
            None if kind == Kind::Synthetic => fail(libc::EISDIR),
            _ => fail(if at.is_some() { ESPIPE } else { EINVAL }),
        }
    }

    fn is_direct(&self, file: OpenFile, buffer: &Buffer) -> bool {
        file.flags & libc::O_DIRECT != 0 && buffer.len() > 0 && self.is_on_disk(file)
    }

    /// How a write to a regular file waits, if it must.
    pub(crate) fn wait_for_disk(&self, call: &Call<'_>, file: OpenFile) -> Option<Outcome> {
        // A full disk ends the execution after this step. Until then it must not take all real memory.
        if DiskHandle::default().is_full() {
            return Some(Outcome::Wait(Some(call.now + POLL_INTERVAL), OnSignal::Restarts));
        }
        self.stall_of(call, file).filter(|_| file.mode.syncs)
    }

    /// Repeats `part`, which gets the count of bytes that are done, until `length` are done or it returns 0.
    /// At `EAGAIN` the call blocks with `wait`, and continues later.
    pub(crate) fn in_parts(
        &mut self,
        call: &mut Call<'_>,
        length: usize,
        wait: Option<Outcome>,
        mut part: impl FnMut(&mut Self, &mut Call<'_>, usize) -> Result<usize>,
    ) -> Result {
        let is_retry = self.files.partial.get(&call.thread).is_some_and(|it| it.arguments == call.arguments);
        let earlier = if is_retry { self.files.partial.remove(&call.thread) } else { None };
        let mut done = earlier.map_or(0, |earlier| earlier.done);
        while done < length {
            match (part(self, call, done), wait) {
                (Ok(0), _) => break,
                (Ok(more), _) => done += more,
                (Err(Error::Code(EAGAIN)), Some(wait)) if done == 0 => return Ok(wait),
                (Err(Error::Code(EAGAIN)), Some(Outcome::Wait(until, _))) => {
                    self.files.partial.insert(call.thread, Partial { arguments: call.arguments, done });
                    // `EINTR` would tell the caller that nothing is done.
                    return Ok(Outcome::Wait(until, OnSignal::Restarts));
                }
                (Err(Error::Code(_)), _) if done > 0 => break,
                (Err(error), _) => return Err(error),
            }
        }
        Ok(count(done))
    }
}

/// Whether `O_DIRECT` allows a transfer at this position.
fn is_aligned(buffer: &Buffer, position: u64) -> bool {
    buffer.is_aligned(SECTOR) && position.is_multiple_of(SECTOR)
}
