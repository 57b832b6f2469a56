//! Calls that any descriptor takes.

use super::Answer;
use crate::machine::Machine;
use crate::state::descriptors::Object;
use crate::state::files::{FileId, Lock, START_NANOS};
use crate::state::threads::Until;
use crate::state::{Errno, State};
use libc::{EINVAL, ENOTDIR, ESPIPE};
use misrule_abi::{Error, Fd, OnDescriptor, OnSocket, Status};
use misrule_interpose::kernel;
use std::io::SeekFrom;
use std::task::{Poll, Waker};
use std::time::Duration;

/// How often a thread that waits for a file's lock tries again.
const LOCK_TRIES_EVERY: Duration = Duration::from_millis(10);

impl Machine {
    pub(super) fn on_descriptor(&self, fd: Fd, call: OnDescriptor<'_>) -> Answer {
        match (self.with(|state| state.descriptors.object(fd))?, call) {
            (_, OnDescriptor::Close) => Ok(self.with(|state| state.close(fd)).map(|()| 0)?),
            (object, OnDescriptor::Control { command, value }) => {
                self.with(|state| control(state, fd, object, command, value))
            }
            (_, OnDescriptor::SetNonblocking(is_nonblocking)) => self.with(|state| {
                state.descriptors.description(fd)?.is_nonblocking = is_nonblocking;
                Ok(0)
            }),
            (Object::File(id), call) => self.on_file(id, call),
            (object, OnDescriptor::Status(out)) => {
                let kind = if let Object::Socket(_) = object { libc::S_IFSOCK } else { libc::S_IFCHR };
                *out = Status { mode: kind | 0o666, links: 1, ..Status::default() };
                if !self.with(|state| state.files.is_for_processes) {
                    [out.created, out.accessed, out.modified, out.changed] = [START_NANOS; 4];
                }
                Ok(0)
            }
            (Object::Socket(_), OnDescriptor::Read { out: [], .. }) | (_, OnDescriptor::SetTimes(_)) => Ok(0),
            (Object::Socket(_), OnDescriptor::Read { out, at: None }) => {
                self.on_socket(fd, OnSocket::Receive { out, from: &mut None, flags: 0 })
            }
            (Object::Socket(_), OnDescriptor::Write { bytes, at: None }) => {
                self.on_socket(fd, OnSocket::Send { bytes, to: None, flags: 0 })
            }
            (Object::Counter(first), OnDescriptor::Read { out, at: None }) => {
                let out = out.first_chunk_mut().ok_or(Errno(EINVAL))?;
                let take = |state: &mut State| {
                    state.descriptors.counters.insert(first, 0).filter(|count| *count > 0)
                };
                *out = self
                    .retry((fd, libc::POLLIN), None, |state| take(state).ok_or(Errno::WOULD_BLOCK))?
                    .to_ne_bytes();
                Ok(out.len())
            }
            (Object::Counter(first), OnDescriptor::Write { bytes, at: None }) => self.with(|state| {
                let more = u64::from_ne_bytes(*bytes.first_chunk().ok_or(Errno(EINVAL))?);
                state
                    .descriptors
                    .counters
                    .entry(first)
                    .and_modify(|count| *count = count.saturating_add(more));
                state.descriptors.changed(Object::Counter(first));
                Ok(size_of::<u64>())
            }),
            (Object::Random, OnDescriptor::Read { out, .. }) => self.with(|state| {
                out.fill_with(|| state.descriptors.random.next() as u8);
                Ok(out.len())
            }),
            (_, OnDescriptor::Seek { .. } | OnDescriptor::Read { .. } | OnDescriptor::Write { .. }) => {
                Err(Error::Code(ESPIPE))
            }
            (_, OnDescriptor::Map { .. }) => Err(Error::Code(libc::ENODEV)),
            (_, OnDescriptor::List(_)) => Err(Error::Code(ENOTDIR)),
            _ => Err(Error::Code(EINVAL)),
        }
    }

    fn on_file(&self, id: FileId, call: OnDescriptor<'_>) -> Answer {
        match call {
            OnDescriptor::Read { out, at } => {
                self.before_file_call();
                return Ok(self.with(|state| state.read(id, out, at))?);
            }
            OnDescriptor::Write { bytes, at } => {
                self.before_file_call();
                let count = self.with(|state| state.write(id, bytes, at))?;
                self.sync_after_write(id, at, count)?;
                return Ok(count);
            }
            OnDescriptor::Seek { by, from } => {
                let to = match from {
                    libc::SEEK_SET => SeekFrom::Start(by.cast_unsigned()),
                    libc::SEEK_CUR => SeekFrom::Current(by),
                    libc::SEEK_END => SeekFrom::End(by),
                    _ => return Err(Error::Code(EINVAL)),
                };
                return Ok(self.with(|state| state.seek(id, to))? as usize);
            }
            OnDescriptor::Sync { with_metadata } => self.sync(id, with_metadata)?,
            OnDescriptor::SetLen(len) => self.with(|state| state.set_len(id, len))?,
            OnDescriptor::Extend(len) => {
                self.with(
                    |state| if state.file_status(id)?.len < len { state.set_len(id, len) } else { Ok(()) },
                )?;
            }
            OnDescriptor::SetTimes([accessed, modified]) => {
                self.with(|state| {
                    state.inode_of(id).and_then(|inode| state.set_times(inode, accessed, modified))
                })?;
            }
            OnDescriptor::Map { is_writable } => {
                let memory = self.with(|state| state.map(id, is_writable, kernel::memory_file))?;
                return Ok(memory.unsigned_abs() as usize);
            }
            OnDescriptor::Lock(operation) => self.lock(id, operation)?,
            OnDescriptor::Status(out) => *out = self.with(|state| state.file_status(id))?,
            OnDescriptor::List(out) => *out = self.with(|state| state.list(id))?,
            OnDescriptor::Close | OnDescriptor::Control { .. } | OnDescriptor::SetNonblocking(_) => {}
        }
        Ok(0)
    }

    /// `O_SYNC` includes an `fsync`, but `O_DSYNC` covers only the written range. A service's sync is a step
    /// of its own, which takes the whole file.
    fn sync_after_write(&self, id: FileId, at: Option<u64>, count: usize) -> Result<(), Errno> {
        let Some(mode) = self.with(|state| state.mode(id).ok().copied()).filter(|mode| mode.syncs) else {
            return Ok(());
        };
        if !mode.syncs_metadata && self.with(|state| state.files.is_for_processes) {
            return self.with(|state| state.sync_written(id, at, count as u64));
        }
        self.sync(id, mode.syncs_metadata)
    }

    /// The main thread cannot wait for a later step, so its syncs are done at once.
    fn sync(&self, id: FileId, with_metadata: bool) -> Result<(), Errno> {
        if self.is_on_main_thread() || Self::must_keep_turn() {
            return self.with(|state| state.sync(id, with_metadata));
        }
        let ticket = self.with(|state| state.ask_for_sync(id, with_metadata))?;
        self.wait(Until::Synced(ticket), None);
        self.with(|state| match state.poll_sync(ticket, Waker::noop()) {
            Poll::Ready(result) => result,
            // The process is gone.
            Poll::Pending if state.pretends() => Ok(()),
            Poll::Pending => Err(Errno(libc::EIO)),
        })
    }

    fn lock(&self, id: FileId, operation: i32) -> Result<(), Error> {
        let lock = match operation & !libc::LOCK_NB {
            libc::LOCK_SH => Some(Lock::Shared),
            libc::LOCK_EX => Some(Lock::Exclusive),
            libc::LOCK_UN => None,
            _ => return Err(Error::Code(EINVAL)),
        };
        loop {
            match self.with(|state| state.lock(id, lock)) {
                Err(Errno::WOULD_BLOCK) if operation & libc::LOCK_NB == 0 && self.is_on_main_thread() => {
                    return Err(Error::Unsupported("waiting for a file's lock on the runtime's thread"));
                }
                Err(Errno::WOULD_BLOCK)
                    if operation & libc::LOCK_NB == 0 && !self.with(|state| state.is_dead) =>
                {
                    self.wait(Until::Deadline, Some(LOCK_TRIES_EVERY));
                }
                result => return Ok(result?),
            }
        }
    }
}

impl State {
    /// A new descriptor for an open file.
    pub fn describe_file(&mut self, id: FileId) -> usize {
        self.descriptors.add(Object::File(id), false)
    }

    /// Makes the calls that wait for something about this file try again.
    pub fn notify_file(&mut self, id: FileId) {
        self.descriptors.changed(Object::File(id));
    }

    /// The open file behind a descriptor.
    pub fn file_of(&self, fd: Fd) -> Option<FileId> {
        if let Ok(Object::File(id)) = self.descriptors.object(fd) { Some(id) } else { None }
    }
}

/// `fcntl`.
fn control(state: &mut State, fd: Fd, object: Object, command: i32, value: i32) -> Answer {
    let mode = if let Object::File(id) = object { Some(*state.mode(id)?) } else { None };
    let when = |holds: bool, flag: i32| if holds { flag.unsigned_abs() as usize } else { 0 };
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => Ok(state.descriptors.add(object, false)),
        libc::F_GETFL => {
            let (reads, writes, appends) =
                mode.map_or((true, true, false), |it| (it.reads, it.writes, it.appends));
            let access = when(writes, if reads { libc::O_RDWR } else { libc::O_WRONLY });
            Ok(access
                | when(appends, libc::O_APPEND)
                | when(state.descriptors.description(fd)?.is_nonblocking, libc::O_NONBLOCK))
        }
        libc::F_SETFL => {
            state.descriptors.description(fd)?.is_nonblocking = value & libc::O_NONBLOCK != 0;
            if let Object::File(id) = object {
                state.mode(id)?.appends = value & libc::O_APPEND != 0;
            }
            Ok(0)
        }
        // These locks only keep other processes out, and a node is a single process.
        libc::F_SETFD | libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => Ok(0),
        _ => Err(Error::Unsupported("this command of `fcntl`")),
    }
}
