//! The three pipes of a program.

use super::sys::own_path;
use crate::step::{BYTES_MAX, Switch};
use libc::c_long;
use rustix::fs::{OFlags, Stat, fcntl_getfl, fcntl_setfl, fstat};
use rustix::io::ioctl_fionread;
use rustix::pipe::{SpliceFlags, tee};
use std::cell::Cell;
use std::io::{self, ErrorKind, PipeReader, PipeWriter, Read, Write, pipe};
use std::os::fd::{AsFd, OwnedFd};
use std::process::Command;
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stream {
    Input,
    Output,
    Log,
}

/// Clones share the pipes.
#[derive(Clone, Debug)]
pub(super) struct Streams {
    input: Rc<PipeWriter>,
    /// The program's end of the input pipe. It shows whether the program has made its input nonblocking.
    its_input: Rc<PipeReader>,
    /// Input that the pipe has had no room for.
    unsent: Vec<u8>,
    /// Whether the input pipe was seen empty since the last write to it.
    is_read: Cell<bool>,
    /// The tracer intercepts writes to these two pipes, so they never fill up.
    output: Rc<PipeReader>,
    log: Rc<PipeReader>,
    /// Whether Linux has made a call for the program since they were last read.
    has_made_call: bool,
    /// Whether it may have passed one of them to another program, which can then write at any time.
    is_shared: bool,
    /// The device and the inode of each.
    names: [((u64, u64), Stream); 3],
    pub(super) written: Vec<u8>,
    pub(super) logged: Vec<u8>,
    pub(super) switches: Vec<Switch>,
    /// Whether the input was ever added to an epoll instance.
    pub(super) is_input_polled: bool,
}

/// Reads what a pipe has. Returns whether it is closed.
fn drain(mut pipe: &PipeReader, into: &mut Vec<u8>) -> bool {
    let mut buffer = [0; 1 << 12];
    loop {
        match pipe.read(&mut buffer) {
            Ok(0) => return true,
            Ok(length) => into.extend_from_slice(&buffer[..length]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // The only other error of a pipe is that it is empty.
            Err(_) => return false,
        }
    }
}

/// Gives an empty pipe the unread bytes of another, which keeps them.
pub(super) fn copy_content(from: impl AsFd, to: &PipeWriter) -> io::Result<()> {
    let unread = ioctl_fionread(&from)? as usize;
    if unread > 0 && tee(from, to, unread, SpliceFlags::NONBLOCK)? < unread {
        return Err(ErrorKind::WriteZero.into());
    }
    Ok(())
}

impl Streams {
    /// The command holds the other ends until it is dropped.
    pub(super) fn of(command: &mut Command) -> io::Result<Self> {
        let (output, its_output) = pipe()?;
        let (log, its_log) = pipe()?;
        let streams = Self::reading(output, log)?;
        command.stdin(streams.input_end()?).stdout(its_output).stderr(its_log);
        Ok(streams)
    }

    /// New pipes with the same unread input. Call it between steps, when all output is taken.
    pub(super) fn copy(&self) -> io::Result<Self> {
        let mut copy = Self::reading(pipe()?.0, pipe()?.0)?;
        copy_content(&self.its_input, &copy.input)?;
        copy.unsent.clone_from(&self.unsent);
        copy.is_read.set(self.is_read.get());
        copy.is_input_polled = self.is_input_polled;
        copy.is_shared = self.is_shared;
        Ok(copy)
    }

    /// The open file that the program reads.
    pub(super) fn input_end(&self) -> io::Result<OwnedFd> {
        self.its_input.try_clone().map(OwnedFd::from)
    }

    fn reading(output: PipeReader, log: PipeReader) -> io::Result<Self> {
        let (its_input, input) = pipe()?;
        fcntl_setfl(&input, OFlags::NONBLOCK)?;
        fcntl_setfl(&output, OFlags::NONBLOCK)?;
        fcntl_setfl(&log, OFlags::NONBLOCK)?;
        let name = |pipe: &PipeReader| fstat(pipe).map(|file| (file.st_dev, file.st_ino));
        Ok(Self {
            names: [
                (name(&its_input)?, Stream::Input),
                (name(&output)?, Stream::Output),
                (name(&log)?, Stream::Log),
            ],
            input: input.into(),
            its_input: its_input.into(),
            unsent: Vec::new(),
            is_read: Cell::new(true),
            output: output.into(),
            log: log.into(),
            has_made_call: true,
            is_shared: false,
            written: Vec::new(),
            logged: Vec::new(),
            switches: Vec::new(),
            is_input_polled: false,
        })
    }

    pub(super) fn which(&self, file: &Stat) -> Option<Stream> {
        self.names.iter().find(|(name, _)| *name == (file.st_dev, file.st_ino)).map(|(_, stream)| *stream)
    }

    /// Where another process can open the pipe.
    pub(super) fn path(&self, stream: Stream) -> String {
        own_path(match stream {
            Stream::Input => &self.its_input,
            Stream::Output => &self.output,
            Stream::Log => &self.log,
        })
    }

    /// Discards the bytes that a program has left in the pipes. The next copy must set the flags of its input
    /// again.
    pub(super) fn empty(&self) -> io::Result<()> {
        fcntl_setfl(&self.its_input, OFlags::NONBLOCK)?;
        for pipe in [&self.its_input, &self.output, &self.log] {
            drain(pipe, &mut Vec::new());
        }
        Ok(())
    }

    /// Queues input, and writes as much as fits. Returns whether the pipe has accepted any bytes.
    pub(super) fn give(&mut self, bytes: &[u8]) -> io::Result<bool> {
        self.unsent.extend_from_slice(bytes);
        if self.unsent.is_empty() {
            return Ok(false);
        }
        self.is_read.set(false);
        match (&*self.input).write(&self.unsent) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(false),
            length => Ok(self.unsent.drain(..length?).len() > 0),
        }
    }

    pub(super) fn has_input(&self) -> bool {
        let has_input = !self.is_read.get() && ioctl_fionread(&self.its_input).is_ok_and(|unread| unread > 0);
        self.is_read.set(!has_input);
        has_input
    }

    pub(super) fn does_input_block(&self) -> bool {
        fcntl_getfl(&self.its_input).is_ok_and(|flags| !flags.contains(OFlags::NONBLOCK))
    }

    /// Where the next bytes of a stream go, and how many of them are kept.
    pub(super) fn room(&mut self, stream: Stream) -> (&mut Vec<u8>, usize) {
        let noted = self.switches.last().map_or(0, |switch| switch.log);
        if stream == Stream::Output && self.logged.len() > noted {
            self.switches.push(Switch { output: self.written.len(), log: self.logged.len() });
        }
        let buffer = if stream == Stream::Log { &mut self.logged } else { &mut self.written };
        let room = (BYTES_MAX + 1).saturating_sub(buffer.len());
        (buffer, room)
    }

    /// Linux is about to run the program's call, or one in its place.
    pub(super) fn note_real_call(&mut self, number: c_long) {
        self.has_made_call = true;
        self.is_shared |= matches!(number, libc::SYS_sendmsg | libc::SYS_sendmmsg);
    }

    pub(super) fn may_have_output(&self) -> bool {
        self.has_made_call || self.is_shared
    }

    /// Reads output that the tracer has not intercepted. Returns whether the output is closed.
    pub(super) fn drain(&mut self) -> bool {
        self.has_made_call = false;
        drain(&self.log, &mut self.logged);
        drain(&self.output, &mut self.written)
    }
}
