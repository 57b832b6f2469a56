//! Replaces the real open files that a fork shares with its original. The stand-ins of a handler have no
//! state, so they stay shared.

use super::channel::{BATCH, Channel};
use super::node::Shared;
use crate::linux::fdinfo::{self, CLOSES_ON_EXEC, Interest, drain_events, field};
use crate::linux::injector::{Injector, copyable_if};
use crate::linux::streams::{Stream, Streams, copy_content};
use crate::linux::sys::{own_path, signal_file};
use crate::linux::thread::Id;
use crate::linux::tracer::Tracer;
use rustix::event::{EventfdFlags, epoll, eventfd};
use rustix::fs::{FileType, Mode, OFlags, SeekFrom, Stat, fcntl_getfl, fcntl_setfl, fstat, open, seek};
use rustix::pipe::{fcntl_getpipe_size, fcntl_setpipe_size};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::{self, File};
use std::io::{self, PipeReader, PipeWriter, pipe};
use std::os::fd::{AsFd, OwnedFd};

/// An open file of the original.
struct Original {
    file: File,
    /// Its link and its `fdinfo` in `/proc`.
    name: String,
    info: String,
    status: Stat,
    flags: OFlags,
}

/// A new epoll instance that has yet to get its interests.
pub(super) struct Epoll {
    fork: Injector,
    number: u64,
    interests: Vec<Interest>,
    has_seen_edges: bool,
}

struct Pipe {
    reader: PipeReader,
    writer: PipeWriter,
    has_content: bool,
}

/// The open files of one program, and their copies.
pub(super) struct OpenFiles<'a> {
    tracer: &'a Tracer,
    /// Those of the copy.
    streams: &'a Streams,
    copies: Vec<(Original, OwnedFd)>,
    /// By the inode numbers of their originals.
    pipes: BTreeMap<u64, Pipe>,
    epolls: Vec<Epoll>,
}

impl Original {
    fn of(file: File, process: &Injector, number: u64) -> io::Result<Self> {
        let info = fdinfo::text_of(process.tid, number)?;
        let name = fs::read_link(process.tid.path_of(number))?.to_string_lossy().into_owned();
        Ok(Self { status: fstat(&file)?, flags: fcntl_getfl(&file)?, file, name, info })
    }

    /// Docker refuses `kcmp`, so this changes a flag of one and looks at the other.
    fn is_same_as(&self, other: &Self) -> io::Result<bool> {
        if self.name != other.name || self.flags != other.flags || self.flags.contains(OFlags::PATH) {
            return Ok(false);
        }
        fcntl_setfl(&self.file, self.flags ^ OFlags::NONBLOCK)?;
        let seen = fcntl_getfl(&other.file);
        fcntl_setfl(&self.file, self.flags)?;
        Ok(seen? != other.flags)
    }

    /// Opens a file with the same access and at the same position.
    fn open_alike(&self, path: &str) -> io::Result<OwnedFd> {
        let flags = self.flags & OFlags::ACCMODE | OFlags::CLOEXEC | OFlags::NONBLOCK | OFlags::NOCTTY;
        let file = open(path, flags, Mode::empty())?;
        if let position @ 1.. = field(&self.info, "pos:", 10)? {
            seek(&file, SeekFrom::Start(position))?;
        }
        Ok(file)
    }

    fn copy_counter(&self) -> io::Result<OwnedFd> {
        let mut flags = EventfdFlags::CLOEXEC;
        let is_semaphore = field(&self.info, "eventfd-semaphore:", 10).is_ok_and(|it| it != 0);
        flags.set(EventfdFlags::SEMAPHORE, is_semaphore);
        let counter = eventfd(0, flags)?;
        rustix::io::write(&counter, &field(&self.info, "eventfd-count:", 16)?.to_le_bytes())?;
        Ok(counter)
    }

    /// Whether opening it again gives an equal file. A file of a process in `/proc` would show the original.
    fn is_of_machine(&self) -> bool {
        let in_proc = self.name.strip_prefix("/proc/");
        self.name.starts_with('/') && !in_proc.is_some_and(|rest| rest.starts_with(char::is_numeric))
    }
}

impl<'a> OpenFiles<'a> {
    pub(super) fn new(tracer: &'a Tracer, streams: &'a Streams) -> Self {
        Self { tracer, streams, copies: Vec::new(), pipes: BTreeMap::new(), epolls: Vec::new() }
    }

    pub(super) fn replace(
        &mut self,
        id: Id,
        process: &Injector,
        fork: &Injector,
        shared: &mut Shared,
    ) -> io::Result<()> {
        let mut numbers = fdinfo::numbers(process.tid)?;
        self.tracer.with_handler(|handler| numbers.retain(|number| !handler.is_stand_in(id, *number as i32)));
        let channel = Channel::to(fork)?;
        for numbers in numbers.chunks(BATCH) {
            let mut places = Vec::new();
            let mut flags = Vec::new();
            let mut owned = Vec::new();
            for (file, number) in channel.fetch(numbers)?.into_iter().zip(numbers) {
                let original = Original::of(file, process, *number)?;
                flags.push(field(&original.info, "flags:", 8)? & CLOSES_ON_EXEC);
                // Linux sends `SIGIO` to the owner, whose own copy makes it that again.
                if original.flags.contains(OFlags::ASYNC)
                    && process.call(libc::SYS_fcntl, &[*number, libc::F_GETOWN as u64])?
                        == process.tid.0 as u64
                {
                    owned.push(*number);
                }
                let known = self.place_of(&original)?;
                places.push(known.unwrap_or(self.copies.len()));
                if known.is_none() {
                    self.epolls.extend(Epoll::of(&original, *number, process, fork)?);
                    let copy = self.copy(&original, shared)?;
                    self.copies.push((original, copy));
                }
            }
            let copies: Vec<_> = places.into_iter().map(|at| self.copies[at].1.as_fd()).collect();
            for ((given, number), flags) in channel.give(&copies)?.into_iter().zip(numbers).zip(flags) {
                fork.call(libc::SYS_dup3, &[given, *number, flags])?;
                fork.call(libc::SYS_close, &[given])?;
            }
            for number in owned {
                fork.call(libc::SYS_fcntl, &[number, libc::F_SETOWN as u64, fork.tid.0 as u64])?;
            }
        }
        channel.close()
    }

    fn place_of(&self, original: &Original) -> io::Result<Option<usize>> {
        for (at, (known, _)) in self.copies.iter().enumerate() {
            if known.is_same_as(original)? {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }

    fn copy(&mut self, original: &Original, shared: &mut Shared) -> io::Result<OwnedFd> {
        let Original { file, name, info, status, flags } = original;
        if flags.contains(OFlags::PATH) {
            return Ok(file.try_clone()?.into());
        }
        let is_socket = FileType::from_raw_mode(status.st_mode) == FileType::Socket;
        let is_plain = (is_socket || !flags.contains(OFlags::ASYNC)) && !info.contains("\nlock:");
        copyable_if(is_plain, format_args!("a lock or `O_ASYNC` on {name}"))?;
        let copy =
            match (self.tracer.streams.which(status), &name[..], FileType::from_raw_mode(status.st_mode)) {
                (Some(Stream::Input), ..) => self.streams.input_end()?,
                (Some(stream), ..) => original.open_alike(&self.streams.path(stream))?,
                (_, "anon_inode:[eventfd]", _) => original.copy_counter()?,
                (_, "anon_inode:[eventpoll]", _) => epoll::create(epoll::CreateFlags::CLOEXEC)?,
                (_, "anon_inode:[signalfd]", _) => signal_file(field(info, "sigmask:", 16)?)?,
                (_, _, FileType::Fifo) => self.copy_pipe(original)?,
                (_, _, FileType::Socket) => shared.sockets.copy(file, info)?,
                _ if name.starts_with("/memfd:") => original.open_alike(&own_path(&shared.file(file)?))?,
                _ => {
                    copyable_if(original.is_of_machine(), format_args!("a descriptor of {name}"))?;
                    original.open_alike(&own_path(file))?
                }
            };
        fcntl_setfl(&copy, *flags)?;
        Ok(copy)
    }

    fn copy_pipe(&mut self, original: &Original) -> io::Result<OwnedFd> {
        let Original { file, name, status, flags, .. } = original;
        copyable_if(name.starts_with("pipe:"), format_args!("the real machine's pipe {name}"))?;
        let copy = match self.pipes.entry(status.st_ino) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let (reader, writer) = pipe()?;
                let is_sized = fcntl_setpipe_size(&writer, fcntl_getpipe_size(file)?).is_ok();
                copyable_if(is_sized, "a pipe, and its user has used up /proc/sys/fs/pipe-user-pages-soft")?;
                place.insert(Pipe { reader, writer, has_content: false })
            }
        };
        if !flags.contains(OFlags::WRONLY) && !std::mem::replace(&mut copy.has_content, true) {
            copy_content(file, &copy.writer)?;
        }
        original.open_alike(&own_path(&copy.reader))
    }

    /// Closes the ends of pipes that no process has.
    pub(super) fn finish(self) -> Vec<Epoll> {
        self.epolls
    }
}

impl Epoll {
    fn of(original: &Original, number: u64, process: &Injector, fork: &Injector) -> io::Result<Option<Self>> {
        let mut interests = Interest::all_in(&original.info, process.tid)?;
        if interests.len() > 1 && interests.iter().all(Interest::is_level_triggered) {
            Interest::sort_by_readiness(&mut interests, number, process)?;
        }
        let has_edges = interests.iter().any(Interest::is_edge_triggered);
        let has_seen_edges = has_edges && process.readiness(number)? == 0;
        // Linux shows that an event waits, but not which.
        let is_clear = !has_edges || has_seen_edges || interests.len() == 1;
        copyable_if(is_clear, "an epoll instance with an unread edge-triggered event")?;
        Ok((!interests.is_empty()).then_some(Self { fork: *fork, number, interests, has_seen_edges }))
    }

    /// Call it once the watched files are in their final state.
    pub(super) fn fill(&self) -> io::Result<()> {
        self.interests.iter().try_for_each(|interest| interest.add_to(self.number, &self.fork))?;
        if self.has_seen_edges {
            drain_events(self.number, &self.fork)?;
        }
        Ok(())
    }
}
