//! `splice`, `tee` and `vmsplice`.

use crate::buffer::Buffer;
use crate::call::{Address, Call, DONE, Error, Result, WAIT, count, fail};
use crate::copies::{REAL_CHUNK, Sink, is_output, is_real_ready, or_wait, wait_for_real};
use crate::file_state::OpenFile;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EAGAIN, EBADF, EINVAL, O_NONBLOCK, SPLICE_F_NONBLOCK, c_int};
use misrule_abi::{Fd, OnSocket};
use misrule_kernel::State;
use misrule_kernel::files::FileType;
use misrule_tracer::Outcome;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};
use syscalls::Sysno as S;

/// `SPLICE_F_MOVE`, `SPLICE_F_NONBLOCK`, `SPLICE_F_MORE` and `SPLICE_F_GIFT`.
const KNOWN_FLAGS: u32 = 0xf;
/// One call moves at most this much. It is the default size of a pipe.
const MOVED_MAX: usize = 64 << 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Object {
    /// One without a name, which is real.
    Pipe,
    UnixSocket,
    /// Any other real descriptor.
    Real,
    /// A regular file of the node.
    File(OpenFile),
    Stream(Fd),
    /// Linux could splice it, but misrule cannot.
    Lacking,
    Unfit,
}

/// A descriptor of the call.
#[derive(Clone, Copy)]
struct End {
    number: c_int,
    object: Object,
    reads: bool,
    writes: bool,
    blocks: bool,
    /// The status flags of a real descriptor.
    flags: c_int,
}

fn real_end(call: &mut Call<'_>, number: c_int) -> Result<End> {
    let flags = call.status_flags(number)?;
    let file = fs::metadata(call.real_path(number)).or(fail(EBADF))?;
    let is_random = [8, 9].map(|minor| libc::makedev(1, minor)).contains(&file.rdev());
    let object = match file.file_type() {
        _ if flags & libc::O_PATH != 0 => return fail(EBADF),
        // The tracer makes up random bytes at `read`.
        _ if is_random => Object::Lacking,
        kind if kind.is_fifo() => Object::Pipe,
        kind if kind.is_socket() => Object::UnixSocket,
        _ => Object::Real,
    };
    let access = flags & libc::O_ACCMODE;
    let blocks = flags & O_NONBLOCK == 0;
    Ok(End {
        number,
        object,
        reads: access != libc::O_WRONLY,
        writes: access != libc::O_RDONLY,
        blocks,
        flags,
    })
}

/// Reads or writes the caller's pipe directly, since the scratch memory holds less than a page.
fn on_pipe(call: &mut Call<'_>, end: End, act: impl FnOnce(File) -> io::Result<usize>) -> Result<usize> {
    let mut options = File::options();
    options.read(!end.writes).write(end.writes).custom_flags(O_NONBLOCK);
    let pipe = options.open(call.real_path(end.number)).map_err(Error::Lost)?;
    let moved = act(pipe).or_else(|error| fail(error.raw_os_error().unwrap_or(libc::EIO)))?;
    call.tracee.notify_change();
    Ok(moved)
}

fn read_pipe(call: &mut Call<'_>, end: End, room: usize) -> Result<Vec<u8>> {
    let mut bytes = vec![0; room.min(MOVED_MAX)];
    let read = on_pipe(call, End { writes: false, ..end }, |mut pipe| pipe.read(&mut bytes))?;
    bytes.truncate(read);
    Ok(bytes)
}

fn is_empty(call: &mut Call<'_>, pipe: End) -> Result<bool> {
    let size = call.put(&[])?;
    call.real(S::ioctl, &[pipe.number as u64, libc::FIONREAD, size])?;
    Ok(call.array(size)? == [0; 4])
}

fn write_pipe(call: &mut Call<'_>, end: End, bytes: &[u8]) -> Result<usize> {
    // Without a reader, the write would send misrule itself a `SIGPIPE`.
    if is_real_ready(call, end.number, 0)? {
        call.tracee.raise(libc::SIGPIPE);
        return fail(libc::EPIPE);
    }
    on_pipe(call, end, |mut pipe| pipe.write(bytes))
}

/// Lets Linux make the call, whose flags are the argument at this position, in a way that cannot block.
fn move_really(call: &mut Call<'_>, to: End, flags_at: usize) -> Result<usize> {
    let flags = call.arguments[flags_at] | u64::from(SPLICE_F_NONBLOCK);
    // The flag does not concern a socket that is written to. No other thread runs while this one is changed.
    let blocking = (to.object == Object::UnixSocket && to.blocks).then_some(to.flags);
    blocking.map(|status| call.set_status_flags(to.number, status | O_NONBLOCK)).transpose()?;
    let moved = call.real_with(&[(flags_at, flags)]);
    blocking.map(|status| call.set_status_flags(to.number, status)).transpose()?;
    moved.inspect(|_| call.tracee.notify_change())
}

fn outcome(moved: Result<usize>, may_wait: bool) -> Result {
    match moved {
        Err(Error::Code(EAGAIN)) if may_wait => Ok(WAIT),
        moved => moved.map(count),
    }
}

impl SimulatedSyscalls {
    fn end_at(&self, call: &mut Call<'_>, number: c_int) -> Result<End> {
        let Some((fd, kind)) = self.find(call, number) else { return real_end(call, number) };
        let file = self.usable_file(call, number)?;
        let object = match (kind, file) {
            (_, Some(file)) if file.file_type == FileType::Regular => Object::File(file),
            (_, Some(file)) if file.file_type == FileType::Fifo => Object::Lacking,
            (Kind::Socket, _) if self.is_stream(fd) => Object::Stream(fd),
            (Kind::Socket | Kind::Outbox | Kind::Terminal, _) => Object::Lacking,
            _ => Object::Unfit,
        };
        let (reads, writes) = file.map_or((true, true), |file| (file.mode.reads, file.mode.writes));
        Ok(End { number, object, reads, writes, blocks: self.open[&fd].blocks, flags: 0 })
    }

    /// The source and the sink of a call. `None` if misrule cannot serve them.
    fn ends(&self, call: &mut Call<'_>, from: c_int, to: c_int, flags: u32) -> Result<Option<[End; 2]>> {
        if flags & !KNOWN_FLAGS != 0 {
            return fail(EINVAL);
        }
        let ends @ [source, sink] = [self.end_at(call, from)?, self.end_at(call, to)?];
        if !source.reads || !sink.writes {
            return fail(EBADF);
        }
        let is_lacking = ends.iter().any(|end| end.object == Object::Lacking)
            || sink.object == Object::Pipe && is_output(call, to);
        Ok((!is_lacking).then_some(ends))
    }

    pub(crate) fn splice(
        &mut self,
        call: &mut Call<'_>,
        from: c_int,
        from_at: Address,
        to: c_int,
        to_at: Address,
        length: usize,
        flags: u32,
    ) -> Result {
        if length == 0 {
            return DONE;
        }
        let Some([source, sink]) = self.ends(call, from, to, flags)? else { return self.lack_splice(call) };
        let is_real = |end: End| matches!(end.object, Object::Pipe | Object::UnixSocket | Object::Real);
        let unless_nonblocking = |outcome| match outcome {
            Outcome::Wait(None, _) if flags & SPLICE_F_NONBLOCK != 0 => fail(EAGAIN),
            outcome => Ok(outcome),
        };
        let moved = match (source.object, sink.object) {
            (Object::Pipe, _) if from_at != 0 => fail(libc::ESPIPE),
            (_, Object::Pipe) if to_at != 0 => fail(libc::ESPIPE),
            (Object::File(_), Object::Pipe) => {
                return unless_nonblocking(self.sendfile(call, to, from, from_at, length)?);
            }
            (Object::Pipe, Object::File(file)) => {
                return unless_nonblocking(self.drain_pipe(call, from, file, to_at, length)?);
            }
            (Object::Pipe, Object::Stream(fd)) if to_at == 0 => self.pipe_to_stream(call, source, fd, length),
            (Object::Stream(fd), Object::Pipe) if from_at == 0 => self.stream_to_pipe(call, fd, sink, length),
            (Object::Pipe, _) | (_, Object::Pipe) if is_real(source) && is_real(sink) => {
                move_really(call, sink, 5)
            }
            _ => fail(EINVAL),
        };
        match moved {
            Err(Error::Code(EAGAIN)) => {
                self.wait_to_splice(call, source, sink, flags)?.map_or(fail(EAGAIN), Ok)
            }
            moved => moved.map(count),
        }
    }

    fn drain_pipe(
        &mut self,
        call: &mut Call<'_>,
        pipe: c_int,
        file: OpenFile,
        position: Address,
        length: usize,
    ) -> Result {
        if file.mode.appends {
            return fail(EINVAL);
        }
        if let Some(wait) = self.wait_for_disk(call, file) {
            return Ok(wait);
        }
        let mut bytes = Vec::new();
        let wait = wait_for_real(call, pipe)?;
        let taken = self.in_parts(call, length, None, |_, call, done| {
            if !is_real_ready(call, pipe, libc::POLLIN)? {
                return fail(EAGAIN);
            }
            let scratch = call.put(&[])?;
            let read = call.real(S::read, &[pipe as u64, scratch, REAL_CHUNK.min(length - done) as u64])?;
            call.tracee.notify_change();
            bytes.extend(call.bytes(scratch, read)?);
            Ok(read)
        });
        // The bytes cannot go back into the pipe, so a short write is continued.
        while !bytes.is_empty() {
            let written = self.give_to_sink(call, Sink::File(file, position), &bytes)?;
            bytes.drain(..written);
        }
        or_wait(taken, wait)
    }

    /// Go and Rust copy through a buffer after `EINVAL`.
    fn lack_splice(&mut self, call: &mut Call<'_>) -> Result {
        self.fail_as_unavailable(call.name.to_string(), EINVAL)
    }

    /// How a `splice` waits that can move nothing. The stuck end decides, and Linux asks the pipe first.
    fn wait_to_splice(
        &self,
        call: &mut Call<'_>,
        source: End,
        sink: End,
        flags: u32,
    ) -> Result<Option<Outcome>> {
        let (pipe, events, other, timeout) = if source.object == Object::Pipe {
            (source, libc::POLLIN, sink, libc::SO_SNDTIMEO)
        } else {
            (sink, libc::POLLOUT, source, libc::SO_RCVTIMEO)
        };
        let pipe_blocks = pipe.blocks && flags & SPLICE_F_NONBLOCK == 0;
        let blocks = match other.object {
            Object::Pipe => pipe_blocks && other.blocks,
            _ if !is_real_ready(call, pipe.number, events)? => pipe_blocks,
            Object::Stream(fd) => return Ok(self.wait(call, fd, timeout)),
            Object::UnixSocket if source.object == Object::Pipe => other.blocks,
            // A Unix socket that is read takes on the pipe's mode too.
            _ => pipe_blocks && other.blocks,
        };
        Ok(blocks.then_some(WAIT))
    }

    fn pipe_to_stream(&self, call: &mut Call<'_>, pipe: End, fd: Fd, length: usize) -> Result<usize> {
        let room = self.with_socket(fd, State::room_to_send);
        if matches!(room, Err(Error::Code(libc::EPIPE))) {
            call.tracee.raise(libc::SIGPIPE);
        }
        // The bytes cannot go back into the pipe, so it gives no more than the socket takes.
        let room @ 1.. = room? else {
            // Linux asks the pipe first. A poll for no events reports only that no writer is left.
            let is_at_end = is_real_ready(call, pipe.number, 0)? && is_empty(call, pipe)?;
            return if is_at_end { Ok(0) } else { fail(EAGAIN) };
        };
        let bytes = &read_pipe(call, pipe, room.min(length))?;
        self.on_socket(fd, OnSocket::Send { bytes, to: None, flags: 0 })
    }

    fn stream_to_pipe(&self, call: &mut Call<'_>, fd: Fd, pipe: End, length: usize) -> Result<usize> {
        let receive =
            |out: &mut [u8], flags| self.on_socket(fd, OnSocket::Receive { out, from: &mut None, flags });
        let mut bytes = vec![0; length.min(MOVED_MAX)];
        let seen @ 1.. = receive(&mut bytes, libc::MSG_PEEK)? else { return Ok(0) };
        let written = write_pipe(call, pipe, &bytes[..seen])?;
        receive(&mut bytes[..written], 0)
    }

    pub(crate) fn tee(
        &mut self,
        call: &mut Call<'_>,
        from: c_int,
        to: c_int,
        _length: usize,
        flags: u32,
    ) -> Result {
        let Some([source, sink]) = self.ends(call, from, to, flags)? else { return self.lack_splice(call) };
        outcome(move_really(call, sink, 3), flags & SPLICE_F_NONBLOCK == 0 && source.blocks && sink.blocks)
    }

    /// It copies the bytes. A pipe that referred to the caller's pages would share them with a snapshot.
    pub(crate) fn vmsplice(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        vectors: Address,
        count: usize,
        flags: u32,
    ) -> Result {
        let end = self.end_at(call, number)?;
        let buffer = Buffer::of_vectors(call, vectors, count)?;
        let moved = match end.object {
            _ if flags & !KNOWN_FLAGS != 0 => fail(EINVAL),
            _ if buffer.len() == 0 => Ok(0),
            Object::Lacking => return self.lack_splice(call),
            Object::Pipe if end.writes && is_output(call, number) => return self.lack_splice(call),
            Object::Pipe if end.writes => buffer.gather(call).and_then(|bytes| write_pipe(call, end, &bytes)),
            Object::Pipe => read_pipe(call, end, buffer.len())
                .and_then(|bytes| buffer.scatter(call, &bytes).map(|()| bytes.len())),
            _ => fail(EBADF),
        };
        outcome(moved, flags & SPLICE_F_NONBLOCK == 0)
    }
}
