//! Calls that copy from one descriptor to another.

use crate::call::{Address, Call, Error, Result, WAIT, fail};
use crate::file_state::{LENGTH_MAX, OpenFile};
use crate::layout::record;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EBADF, EINVAL, POLLOUT, SEEK_SET, c_int};
use misrule_abi::{Fd, OnDescriptor, OnSocket};
use misrule_kernel::files::FileType;
use misrule_tracer::Outcome;
use std::fs::{self, File};
use std::os::unix::fs::{FileExt, FileTypeExt};
use syscalls::Sysno as S;

/// How much one write to the disk or to a socket takes.
const CHUNK: usize = 128 << 10;
/// The same for a real descriptor. It fits in the scratch memory, and in a pipe that is ready.
pub(crate) const REAL_CHUNK: usize = 2_048;
/// The most that one call copies, as on Linux.
const COUNT_MAX: usize = 0x7fff_f000;

enum Source {
    Own(OpenFile),
    Real { number: c_int, file: File },
}

#[derive(Clone, Copy)]
pub(crate) enum Sink {
    /// With the address of the position to write at, or 0 for that of the descriptor.
    File(OpenFile, Address),
    Fifo(OpenFile),
    Socket(Fd),
    Real(c_int),
    /// A Unix socket takes far more than `poll` promises.
    Unix(c_int),
}

/// The position at an address. `None` for the address 0.
fn position_at(call: &Call<'_>, address: Address) -> Result<Option<u64>> {
    if address == 0 {
        return Ok(None);
    }
    i64::from_le_bytes(call.array(address)?).try_into().map(Some).or(fail(EINVAL))
}

/// The tracer takes a program's output at `write`, and does not read the pipes.
pub(crate) fn is_output(call: &Call<'_>, number: c_int) -> bool {
    let name = |number| fs::read_link(call.real_path(number)).ok();
    [libc::STDOUT_FILENO, libc::STDERR_FILENO].map(name).contains(&name(number))
}

pub(crate) fn is_real_pipe(call: &Call<'_>, number: c_int) -> bool {
    fs::metadata(call.real_path(number)).is_ok_and(|file| file.file_type().is_fifo())
}

pub(crate) fn is_real_ready(call: &mut Call<'_>, number: c_int, events: i16) -> Result<bool> {
    let polled = call.put(&record!(libc::pollfd { fd: number, events: events }))?;
    // A pending signal makes it fail only if the descriptor is not ready.
    Ok(matches!(call.real(S::poll, &[polled, 1, 0]), Ok(1)))
}

/// How a call waits for a real descriptor. `None` if it must not.
pub(crate) fn wait_for_real(call: &mut Call<'_>, number: c_int) -> Result<Option<Outcome>> {
    Ok((call.status_flags(number)? & libc::O_NONBLOCK == 0).then_some(WAIT))
}

/// A copy to or from a pipe waits only if it has done nothing.
pub(crate) fn or_wait(result: Result, wait: Option<Outcome>) -> Result {
    if let (Err(Error::Code(EAGAIN)), Some(wait)) = (&result, wait) { Ok(wait) } else { result }
}

impl SimulatedSyscalls {
    pub(crate) fn sendfile(
        &mut self,
        call: &mut Call<'_>,
        to: c_int,
        from: c_int,
        position: Address,
        length: usize,
    ) -> Result {
        let source = self.source(call, from)?;
        let start = position_at(call, position)?;
        let (sink, wait) = match (self.usable_file(call, to)?, self.find(call, to)) {
            (Some(file), _) if !file.mode.writes => return fail(EBADF),
            (Some(file), _) if file.file_type == FileType::Fifo => {
                (Sink::Fifo(file), self.wait_for_fifo(file))
            }
            (Some(file), _) if !file.mode.appends => (Sink::File(file, 0), self.wait_for_disk(call, file)),
            (_, Some((fd, Kind::Socket))) => (Sink::Socket(fd), self.wait(call, fd, libc::SO_SNDTIMEO)),
            (_, Some((_, Kind::Terminal))) => {
                return self.fail_as_unavailable("sendfile to a terminal".to_owned(), EINVAL);
            }
            (_, Some(_)) => return fail(EINVAL),
            (_, None) => {
                let wait = wait_for_real(call, to)?;
                if is_output(call, to) {
                    return self.fail_as_unavailable("sendfile to standard output".to_owned(), EINVAL);
                }
                let is_socket = fs::metadata(call.real_path(to)).is_ok_and(|it| it.file_type().is_socket());
                (if is_socket { Sink::Unix(to) } else { Sink::Real(to) }, wait)
            }
        };
        let outcome = if matches!(sink, Sink::Fifo(_)) || is_real_pipe(call, to) {
            or_wait(self.copy_all(call, &source, position, sink, length, None), wait)
        } else {
            self.copy_all(call, &source, position, sink, length, wait)
        }?;
        // Linux writes the position back even if it has copied nothing.
        if let Some(start) = start.filter(|_| outcome == Outcome::Return(0)) {
            call.write(position, &start.to_le_bytes())?;
        }
        Ok(outcome)
    }

    fn source(&mut self, call: &Call<'_>, number: c_int) -> Result<Source> {
        match self.usable_file(call, number)? {
            Some(file) if !file.mode.reads => fail(EBADF),
            Some(file) if file.file_type == FileType::Regular => Ok(Source::Own(file)),
            _ if self.find(call, number).is_some() => fail(EINVAL),
            _ if fs::metadata(call.real_path(number)).or(fail(EBADF))?.is_file() => {
                Ok(Source::Real { number, file: File::open(call.real_path(number)).or(fail(EINVAL))? })
            }
            _ => self.fail_as_unavailable("sendfile from a device or a pipe".to_owned(), EINVAL),
        }
    }

    pub(crate) fn copy_file_range(
        &mut self,
        call: &mut Call<'_>,
        from: c_int,
        from_at: Address,
        to: c_int,
        to_at: Address,
        length: usize,
        flags: u32,
    ) -> Result {
        let (source, sink) = match (self.usable_file(call, from)?, self.usable_file(call, to)?) {
            (Some(source), Some(sink)) => (source, sink),
            (None, None) => return Ok(Outcome::Pass),
            (source, _) => {
                let other = if source.is_some() { to } else { from };
                let is_file = self.find(call, other).is_none()
                    && fs::metadata(call.real_path(other)).or(fail(EBADF))?.is_file();
                return fail(if is_file { libc::EXDEV } else { EINVAL });
            }
        };
        match [source.file_type, sink.file_type] {
            [FileType::Directory, _] | [_, FileType::Directory] => return fail(libc::EISDIR),
            types if types != [FileType::Regular; 2] || flags != 0 => return fail(EINVAL),
            _ if !source.mode.reads || !sink.mode.writes || sink.mode.appends => return fail(EBADF),
            _ if self.is_on_disk(source) != self.is_on_disk(sink) => return fail(libc::EXDEV),
            _ => {}
        }
        let start = position_at(call, from_at)?.map_or_else(|| self.position(source), Ok)?;
        let target = position_at(call, to_at)?.map_or_else(|| self.position(sink), Ok)?;
        let length = self.status_of(source.fd)?.len.saturating_sub(start).min(length as u64);
        if source.inode == sink.inode && start.abs_diff(target) < length {
            return fail(EINVAL);
        }
        let wait = self.wait_for_disk(call, sink);
        self.copy_all(call, &Source::Own(source), from_at, Sink::File(sink, to_at), length as usize, wait)
    }

    /// `position` is the address of the position to read at, or 0 for that of the descriptor.
    fn copy_all(
        &mut self,
        call: &mut Call<'_>,
        source: &Source,
        position: Address,
        sink: Sink,
        length: usize,
        wait: Option<Outcome>,
    ) -> Result {
        let length = length.min(COUNT_MAX);
        self.in_parts(call, length, wait, |program, call, done| {
            let start = position_at(call, position)?
                .map_or_else(|| program.seek_source(call, source, 0, libc::SEEK_CUR), Ok)?;
            let size = match source {
                Source::Own(file) => program.status_of(file.fd)?.len,
                Source::Real { file, .. } => file.metadata().map_err(Error::Lost)?.len(),
            };
            if start >= size {
                return Ok(0);
            }
            let mut bytes = vec![0; program.room_in(call, sink)?.min(length - done)];
            let read = match source {
                Source::Own(file) => {
                    program.on(file.fd, OnDescriptor::Read { out: &mut bytes, at: Some(start) })?
                }
                Source::Real { file, .. } => file.read_at(&mut bytes, start).map_err(Error::Lost)?,
            };
            let written = program.give_to_sink(call, sink, &bytes[..read])?;
            let end = start + written as u64;
            if position == 0 {
                program.seek_source(call, source, end, SEEK_SET)?;
            } else {
                call.write(position, &end.to_le_bytes())?;
            }
            Ok(written)
        })
    }

    fn seek_source(&self, call: &mut Call<'_>, source: &Source, by: u64, from: c_int) -> Result<u64> {
        let position = match source {
            Source::Own(file) => self.on(file.fd, OnDescriptor::Seek { by: by as i64, from })?,
            Source::Real { number, .. } => call.real(S::lseek, &[*number as u64, by, from as u64])?,
        };
        Ok(position as u64)
    }

    /// How much to offer the sink. Fails with `EAGAIN` if it takes nothing now.
    fn room_in(&self, call: &mut Call<'_>, sink: Sink) -> Result<usize> {
        let (is_ready, room) = match sink {
            Sink::File(file, _) => (self.wait_for_disk(call, file).is_none(), CHUNK),
            Sink::Fifo(OpenFile { fd, .. }) | Sink::Socket(fd) => (self.events_of(fd, POLLOUT)? != 0, CHUNK),
            Sink::Unix(_) => (true, REAL_CHUNK),
            Sink::Real(number) => (is_real_ready(call, number, POLLOUT)?, REAL_CHUNK),
        };
        if is_ready { Ok(room) } else { fail(EAGAIN) }
    }

    pub(crate) fn give_to_sink(&self, call: &mut Call<'_>, sink: Sink, bytes: &[u8]) -> Result<usize> {
        match sink {
            Sink::File(file, position) => {
                let at = position_at(call, position)?;
                if at.map_or_else(|| self.position(file), Ok)? + bytes.len() as u64 > LENGTH_MAX {
                    return fail(libc::EFBIG);
                }
                let written = self.on(file.fd, OnDescriptor::Write { bytes, at })?;
                if let Some(start) = at {
                    call.write(position, &(start + written as u64).to_le_bytes())?;
                }
                Ok(written)
            }
            Sink::Fifo(file) => self.give_to_fifo(call, file, bytes),
            Sink::Socket(fd) => self.on_socket(fd, OnSocket::Send { bytes, to: None, flags: 0 }),
            Sink::Unix(number) => {
                let arguments =
                    [number as u64, call.put(bytes)?, bytes.len() as u64, libc::MSG_DONTWAIT as u64, 0, 0];
                call.real(S::sendto, &arguments).inspect(|_| call.tracee.notify_change())
            }
            Sink::Real(number) => {
                call.tracee.notify_change();
                call.real(S::write, &[number as u64, call.put(bytes)?, bytes.len() as u64])
            }
        }
    }
}
