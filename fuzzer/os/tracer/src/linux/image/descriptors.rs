//! The open files of an image. A fork shares them with its parent, so each copy makes its own.

use crate::linux::clock::SCRATCH;
use crate::linux::fdinfo::{self, CLOSES_ON_EXEC, Interest, drain_events, field};
use crate::linux::injector::Injector;
use crate::linux::streams::Stream;
use crate::linux::tracer::Tracer;
use libc::{F_DUPFD, F_GETFL, F_SETFL};
use rustix::fs::{FileType, Mode, OFlags, open, stat};
use rustix::pipe::{SpliceFlags, fcntl_getpipe_size, tee};
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read, pipe};

/// A program with a higher descriptor is not copied. A copy makes its files above this, and then moves them.
const NUMBER_MAX: u64 = 63;
/// The most bytes in a pipe.
const CONTENT_MAX: usize = 1_024;

#[derive(Debug, PartialEq, Eq)]
enum Kind {
    /// Standard input. The tracer shares it with the image and all copies.
    Input,
    Path {
        path: String,
        position: u64,
    },
    Event {
        count: u64,
    },
    Poll(Vec<Interest>),
    /// One end of the [`Pair`] with this inode.
    End {
        pair: u64,
        side: usize,
    },
}

#[derive(Debug)]
enum Pair {
    Pipe { content: Vec<u8> },
    Sockets { kind: u64 },
}

/// An open file.
#[derive(Debug)]
struct Open {
    kind: Kind,
    flags: u64,
    /// Its descriptors, each with its flags for `dup3`.
    numbers: Vec<(u64, u64)>,
}

#[derive(Debug, Default)]
pub(super) struct Descriptors {
    files: Vec<Open>,
    pairs: BTreeMap<u64, Pair>,
}

/// Fails unless the process is in a state that a copy can have too.
pub(super) fn require(is_copyable: bool) -> io::Result<()> {
    if is_copyable { Ok(()) } else { Err(io::ErrorKind::Unsupported.into()) }
}

/// Whether the caller's own parent has left the descriptor open. Every start shares it then, and so do
/// copies.
fn is_inherited(process: &Injector, number: u64) -> bool {
    let flags =
        fs::read_to_string(format!("/proc/self/fdinfo/{number}")).and_then(|text| field(&text, "flags:", 8));
    let name = |path: String| fs::read_link(path).ok();
    number > 2
        && flags.is_ok_and(|flags| flags & CLOSES_ON_EXEC == 0)
        && name(process.tid.path_of(number)) == name(format!("/proc/self/fd/{number}"))
}

/// Whether two descriptors with these flags share one open file. Docker refuses `kcmp`, so this changes a
/// flag of one and looks at the other.
fn share_open_file(process: &Injector, [one, other]: [u64; 2], flags: u64) -> io::Result<bool> {
    process.control(one, F_SETFL, flags ^ libc::O_NONBLOCK as u64)?;
    let seen = process.control(other, F_GETFL, 0);
    process.control(one, F_SETFL, flags)?;
    Ok(seen? != flags)
}

/// The bytes in a pipe, read without consuming them.
fn content(path: &str) -> io::Result<Vec<u8>> {
    let theirs = open(path, OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty())?;
    let (mut reader, writer) = pipe()?;
    let length = match tee(&theirs, &writer, CONTENT_MAX + 1, SpliceFlags::NONBLOCK) {
        Err(rustix::io::Errno::AGAIN) => 0,
        length => length?,
    };
    require(length <= CONTENT_MAX && fcntl_getpipe_size(&theirs)? == fcntl_getpipe_size(&writer)?)?;
    let mut bytes = vec![0; length];
    reader.read_exact(&mut bytes).map(|()| bytes)
}

impl Descriptors {
    /// Records the descriptors of `process`, a fork of the traced program, and closes the ones that each copy
    /// recreates.
    pub(super) fn take(process: &Injector, tracer: &Tracer) -> io::Result<Self> {
        let mut all = Self::default();
        let mut numbers = fdinfo::numbers(process.tid)?;
        numbers.retain(|number| !is_inherited(process, *number));
        numbers.iter().try_for_each(|number| all.add(process, *number, tracer))?;
        require(all.files.first().is_some_and(|first| first.kind == Kind::Input && first.numbers[0].0 == 0))?;
        for number in &numbers[1..] {
            process.call(libc::SYS_close, &[*number])?;
        }
        let ends = all.pairs.keys().flat_map(|&pair| [0, 1].map(|side| Kind::End { pair, side }));
        for kind in ends.chain([Kind::Input]) {
            require(all.files.iter().filter(|file| file.kind == kind).count() == 1)?;
        }
        Ok(all)
    }

    fn add(&mut self, process: &Injector, number: u64, tracer: &Tracer) -> io::Result<()> {
        // Read the original's `fdinfo`, since a fork loses locks.
        let text = fdinfo::text_of(tracer.tasks.root, number)?;
        let flags = field(&text, "flags:", 8)?;
        require(number <= NUMBER_MAX && flags & libc::O_ASYNC as u64 == 0 && !text.contains("lock:"))?;
        let kind = self.kind(process, number, &text, tracer)?;
        let own = (number, flags & CLOSES_ON_EXEC);
        let flags = flags & !CLOSES_ON_EXEC;
        for file in &mut self.files {
            if file.kind == kind
                && file.flags == flags
                && share_open_file(process, [file.numbers[0].0, number], flags)?
            {
                file.numbers.push(own);
                return Ok(());
            }
        }
        self.files.push(Open { kind, flags, numbers: vec![own] });
        Ok(())
    }

    /// `text` is the descriptor's `fdinfo`.
    fn kind(&mut self, process: &Injector, number: u64, text: &str, tracer: &Tracer) -> io::Result<Kind> {
        let link = process.tid.path_of(number);
        let file = stat(&link)?;
        let name = fs::read_link(&link)?.to_string_lossy().into_owned();
        Ok(match (tracer.streams.which(&file), name.as_str(), FileType::from_raw_mode(file.st_mode)) {
            (Some(Stream::Input), ..) => Kind::Input,
            (Some(stream), ..) => Kind::Path { path: tracer.streams.path(stream), position: 0 },
            (_, "anon_inode:[eventfd]", _) => Kind::Event { count: field(text, "eventfd-count:", 16)? },
            (_, "anon_inode:[eventpoll]", _) => {
                require(process.readiness(number)? == 0)?;
                Kind::Poll(Interest::all_in(text, process.tid)?)
            }
            (_, _, FileType::Fifo) => {
                require(name.starts_with("pipe:"))?;
                self.pairs.insert(file.st_ino, Pair::Pipe { content: content(&link)? });
                Kind::End {
                    pair: file.st_ino,
                    side: (field(text, "flags:", 8)? & libc::O_WRONLY as u64) as usize,
                }
            }
            (_, _, FileType::Socket) => {
                let socket =
                    tracer.descriptors.sockets.get(&file.st_ino).ok_or(io::ErrorKind::Unsupported)?;
                require(process.readiness(number)? == libc::POLLOUT)?;
                self.pairs.insert(socket.pair, Pair::Sockets { kind: socket.kind });
                Kind::End { pair: socket.pair, side: usize::from(socket.pair != file.st_ino) }
            }
            _ => {
                require(
                    name.starts_with('/')
                        && !name.starts_with("/proc/")
                        && stat(&name)?.st_ino == file.st_ino,
                )?;
                Kind::Path { path: name, position: field(text, "pos:", 10)? }
            }
        })
    }

    /// Recreates the descriptors in `process`, a fork of the process that they were taken from.
    pub(super) fn restore_in(&self, process: &Injector) -> io::Result<()> {
        let aside = |number: u64| {
            let high = process.control(number, F_DUPFD, NUMBER_MAX + 1)?;
            process.call(libc::SYS_close, &[number]).map(|_| high)
        };
        let mut ends = BTreeMap::new();
        for (inode, pair) in &self.pairs {
            let [one, other] = pair.make(process)?;
            ends.insert(*inode, [aside(one)?, aside(other)?]);
        }
        for file in &self.files {
            let made = match &file.kind {
                Kind::Input => aside(0)?,
                Kind::Path { path, .. } => {
                    aside(process.call(libc::SYS_open, &[process.put(path.as_bytes())?, file.flags])?)?
                }
                Kind::Event { .. } => aside(process.call(libc::SYS_eventfd2, &[])?)?,
                Kind::Poll(_) => aside(process.call(libc::SYS_epoll_create1, &[])?)?,
                Kind::End { pair, side } => ends[pair][*side],
            };
            process.control(made, F_SETFL, file.flags)?;
            for (number, flags) in &file.numbers {
                process.call(libc::SYS_dup3, &[made, *number, *flags])?;
            }
            process.call(libc::SYS_close, &[made])?;
        }
        self.files.iter().try_for_each(|file| file.fill(process))?;
        for file in self.files.iter().filter(|file| matches!(file.kind, Kind::Poll(_))) {
            drain_events(file.numbers[0].0, process)?;
        }
        Ok(())
    }
}

impl Pair {
    fn make(&self, process: &Injector) -> io::Result<[u64; 2]> {
        match self {
            Self::Pipe { .. } => process.call(libc::SYS_pipe2, &[SCRATCH]),
            Self::Sockets { kind } => {
                process.call(libc::SYS_socketpair, &[libc::AF_UNIX as u64, *kind, 0, SCRATCH])
            }
        }?;
        let ends = process.tid.read_pair(SCRATCH)?;
        if let Self::Pipe { content } = self {
            process.call(libc::SYS_write, &[ends[1], process.put(content)?, content.len() as u64])?;
        }
        Ok(ends)
    }
}

impl Open {
    /// Restores the state of a recreated file. All descriptors must already have their final numbers.
    fn fill(&self, process: &Injector) -> io::Result<()> {
        let own = self.numbers[0].0;
        match &self.kind {
            Kind::Path { position: position @ 1.., .. } => {
                process.call(libc::SYS_lseek, &[own, *position]).map(drop)
            }
            Kind::Event { count: count @ 1.. } => {
                process.call(libc::SYS_write, &[own, process.put(&count.to_le_bytes())?, 8]).map(drop)
            }
            Kind::Poll(interests) => interests.iter().try_for_each(|interest| interest.add_to(own, process)),
            _ => Ok(()),
        }
    }
}
