//! Calls that open a file.

use crate::arguments::PathArgument;
use crate::call::{Call, Error, Result, count, fail};
use crate::entry::Entry;
use crate::lookup::{Found, Intent, RealPath, descriptor_at, plain};
use crate::site::OUTBOX;
use crate::state::{Kind, Listing, SimulatedSyscalls};
use crate::status;
use crate::terminals::is_of_terminal;
use libc::{
    EINVAL, O_ACCMODE, O_CLOEXEC, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_PATH, O_TMPFILE, O_TRUNC, c_int,
};
use misrule_abi::{self as abi, Fd};
use misrule_kernel::Errno;
use misrule_kernel::files::{FileId, FileType, Follow, Location, Mode, memory_file};
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use syscalls::Sysno as S;

/// Linux sets this flag on each file of a 64-bit program, whose C library defines it as 0.
const O_LARGEFILE: c_int = 0o100_000;

/// Whether this is the file with the name of a thread. Other paths below `/proc` can lead to any real file.
fn is_name_of_thread(path: &Path) -> bool {
    let is_id = |id: &str| matches!(id, "self" | "thread-self") || id.parse::<u32>().is_ok();
    match path.to_string_lossy().split('/').collect::<Vec<_>>()[..] {
        ["", "proc", process, "comm"] => is_id(process),
        ["", "proc", process, "task", thread, "comm"] => is_id(process) && is_id(thread),
        _ => false,
    }
}

/// Whether writing to this real file changes nothing on the machine.
pub(crate) fn is_sink(path: &Path) -> bool {
    let sinks = ["/dev/null", "/dev/zero", "/dev/full", "/dev/urandom", "/proc/self/coredump_filter"];
    // Linux lets a process name only its own threads.
    sinks.iter().any(|sink| path == *sink) || is_name_of_thread(path)
}

impl SimulatedSyscalls {
    pub(crate) fn openat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        flags: c_int,
        mode: u32,
    ) -> Result {
        let flags = if flags & O_PATH == 0 {
            flags | O_LARGEFILE
        } else {
            flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        };
        let has = |wanted| flags & wanted == wanted;
        if has(O_CREAT | O_DIRECTORY) || has(O_TMPFILE) && flags & O_ACCMODE == libc::O_RDONLY {
            return fail(EINVAL);
        }
        let follow = match (has(O_CREAT), has(O_NOFOLLOW) || has(O_CREAT | O_EXCL)) {
            (false, false) => Follow::Always,
            (false, true) => Follow::BeforeSlash,
            (true, false) => Follow::WithoutSlash,
            (true, true) => Follow::Never,
        };
        // The path may be gone by now, but the caller has found its pipe already.
        if let Some(id) = self.files.waiting.remove(&call.thread).and_then(|waiting| waiting.fifo) {
            return self.open_fifo(call, id, flags);
        }
        // `flock(1)` opens its file with `O_CREAT`, which does nothing to a file that exists.
        let may_only_read = flags & (O_ACCMODE | O_CREAT | O_EXCL | O_TRUNC) == O_CREAT;
        let only_reads = flags & (O_ACCMODE | O_CREAT | O_TRUNC) == 0
            || may_only_read && self.is_fixed_file(call, path, follow);
        match self.follow(call, path, if only_reads { Intent::Read } else { Intent::Change }, follow)? {
            Found::Own(location) => self.open_own(call, &location, flags, mode),
            Found::Synthetic(path, _) | Found::Real(RealPath { path, .. }) if is_of_terminal(&path) => {
                self.open_terminal(call, &path, flags)
            }
            Found::Open(_) => fail(libc::ENOENT),
            Found::Synthetic(path, entry) => self.open_synthetic(call, path, entry, flags).map(count),
            Found::Real(real) => match descriptor_at(call, &real.path) {
                Some((number, rest)) if rest.as_os_str().is_empty() => self.reopen(call, number, flags),
                _ if only_reads && has(O_CREAT) => self.open_existing(call, path, &real, flags),
                _ if only_reads || is_sink(&real.path) => real.leave(call),
                _ if self.site.has_outbox && real.path == *OUTBOX => {
                    self.has_opened_outbox = true;
                    self.node.shared().boot.has_outbox = true;
                    let fd = self.kernel(abi::Call::NewCounter { count: 0, flags: libc::EFD_NONBLOCK })?;
                    self.add(call, fd, Kind::Outbox, flags).map(count)
                }
                _ if has(O_CREAT | O_EXCL) && !real.is_missing() => fail(libc::EEXIST),
                _ => fail(self.refuse(&real)),
            },
        }
    }

    /// Opens a real file without `O_CREAT`. With `..` after a symbolic link, Linux may look elsewhere than
    /// misrule has, and must not make a file there.
    fn open_existing(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        real: &RealPath,
        flags: c_int,
    ) -> Result {
        let address =
            if real.rewritten.is_some() { call.put(real.path.as_os_str().as_bytes())? } else { path.address };
        match call.real(S::openat, &[path.at as u64, address, (flags & !O_CREAT) as u64, 0]) {
            Err(Error::Code(libc::ENOENT)) => fail(self.refuse(real)),
            opened => opened.map(count),
        }
    }

    /// Whether the path leads to a file that exists outside the node's own, and is no directory.
    fn is_fixed_file(&mut self, call: &Call<'_>, path: PathArgument, follow: Follow) -> bool {
        match self.follow(call, path, Intent::Inspect, follow) {
            Ok(Found::Real(real)) => real.path.is_file(),
            found => matches!(found, Ok(Found::Synthetic(_, Entry::File(_)))),
        }
    }

    fn open_own(&mut self, call: &mut Call<'_>, location: &Location, flags: c_int, mode: u32) -> Result {
        let writes = flags & (O_ACCMODE | O_TRUNC) != 0;
        if flags & O_PATH == 0
            && let Some(wait) = self.break_leases(call, location, writes)?
        {
            return if flags & libc::O_NONBLOCK == 0 { Ok(wait) } else { fail(libc::EAGAIN) };
        }
        let permissions = self.masked(call, mode);
        let (id, is_fifo) = self.on_files(|state| {
            if flags & O_PATH != 0 {
                let inode = state.existing(location)?;
                if flags & O_DIRECTORY != 0 && state.file_type(inode)? != FileType::Directory {
                    return Err(Errno(libc::ENOTDIR));
                }
                return Ok((state.open_inode(inode, location, Mode::default())?, false));
            }
            let id = if flags & O_TMPFILE == O_TMPFILE {
                let inode = state.make_unnamed(location, permissions, flags & O_EXCL == 0)?;
                state.open_inode(inode, location, Mode::of(flags))?
            } else {
                state.open_at(location, Mode::of(flags), permissions)?
            };
            let inode = state.inode_of(id)?;
            Ok((id, state.file_type(inode)? == FileType::Fifo))
        })?;
        if is_fifo { self.open_fifo(call, id, flags) } else { self.add_file(call, id, flags) }
    }

    /// Gives the caller a descriptor for a file that was opened with these flags.
    pub(crate) fn add_file(&mut self, call: &mut Call<'_>, id: FileId, flags: c_int) -> Result {
        let fd = self.on_files(|state| {
            *state.flags(id)? =
                flags & !(O_CREAT | O_EXCL | libc::O_NOCTTY | O_TRUNC | O_CLOEXEC | libc::O_NONBLOCK);
            if flags & O_PATH == 0 {
                state.report(id, libc::IN_OPEN);
            }
            if flags & O_TRUNC != 0
                && !state.has_created(id)?
                && state.inode_of(id).and_then(|inode| state.file_type(inode))? == FileType::Regular
            {
                state.report(id, libc::IN_MODIFY);
            }
            Ok(state.describe_file(id))
        })?;
        self.add(call, fd, Kind::File, flags).map(count)
    }

    fn open_synthetic(
        &mut self,
        call: &mut Call<'_>,
        path: PathBuf,
        entry: Entry,
        flags: c_int,
    ) -> Result<usize> {
        match entry {
            Entry::File(_) if flags & O_DIRECTORY != 0 => fail(libc::ENOTDIR),
            Entry::File(content) => {
                let mut file = memory_file().map_err(Error::Lost)?;
                file.write_all(&content).map_err(Error::Lost)?;
                call.open_ours(file.as_raw_fd(), flags & O_CLOEXEC)
            }
            Entry::Directory(children) => {
                let dots = [".", ".."].map(|name| (name, libc::S_IFDIR));
                let children = children.iter().map(|child| (child.name.as_str(), child.file_type));
                let entries = dots
                    .into_iter()
                    .chain(children)
                    .map(|(name, file_type)| {
                        (name.into(), status::synthetic(&plain(&path.join(name)), file_type))
                    })
                    .collect();
                let fd = self.kernel(abi::Call::NewCounter { count: 0, flags: libc::EFD_NONBLOCK })?;
                let number = self.add(call, fd, Kind::Synthetic, flags)?;
                self.opened(fd as Fd).listing = Listing { entries, position: 0, path };
                Ok(number)
            }
            Entry::Link(_) | Entry::Terminal | Entry::Real | Entry::RealAt(_) => fail(libc::ELOOP),
        }
    }

    /// Opens a path such as `/dev/stdout` by duplicating its descriptor. Linux would reopen the file, which
    /// could give write access to a real one. A file in memory is safe to reopen.
    fn reopen(&mut self, call: &mut Call<'_>, number: c_int, flags: c_int) -> Result {
        let link = std::fs::read_link(call.real_path(number)).unwrap_or_default();
        if link.to_string_lossy().starts_with("/memfd:") {
            let path = call.put(format!("/proc/thread-self/fd/{number}").as_bytes())?;
            return call.real(S::open, &[path, flags as u64, 0]).map(count);
        }
        let command = if flags & O_CLOEXEC == 0 { libc::F_DUPFD } else { libc::F_DUPFD_CLOEXEC };
        let copy = call.real(S::fcntl, &[number as u64, command as u64, 0])?;
        if let Some((fd, _)) = self.find(call, number) {
            self.copy(call.process, copy as c_int, fd);
        }
        Ok(count(copy))
    }
}
