//! Calls that take a path, which leads to the node's disk or to the real machine.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::layout;
use crate::state::{DATA, Kind, SimulatedSyscalls};
use libc::{ENOENT, EROFS, O_ACCMODE, O_CREAT, O_TRUNC, O_WRONLY, c_int};
use misrule_abi::{self as abi, Fd, OnDescriptor, OnPath, Place, Status};
use misrule_kernel::files::is_directory;
use misrule_tracer::Outcome;
use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Component, Path, PathBuf};
use syscalls::Sysno as S;

/// All of these are the node's `/tmp`.
const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];
/// Writing there changes nothing on the machine.
const SINKS: [&str; 4] = ["/dev/null", "/dev/zero", "/dev/urandom", "/proc/self/coredump_filter"];

/// Where a path leads.
enum Found {
    Own(PathBuf),
    /// The path is empty, and means this descriptor.
    Open(Fd),
    /// With `is_rewritten`, Linux would not find it by the path as given.
    Real {
        path: PathBuf,
        is_rewritten: bool,
    },
}

/// Without `.` and `..`. A node's disk has no links that could make this wrong.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir { _ = plain.pop() } else { plain.push(part) }
    }
    plain
}

fn place(path: &Path) -> Place<'_> {
    Place { at: None, path: path.as_os_str().as_bytes() }
}

/// The flags of a call that opens a file, whose path is at this position.
fn open_flags(call: &Call<'_>, at: usize) -> c_int {
    if call.name == S::creat { O_CREAT | O_WRONLY | O_TRUNC } else { call.int(at + 1) }
}

/// The descriptor that a path such as `/dev/stdout` names.
fn descriptor_at(path: &Path) -> Option<c_int> {
    let path = path.to_str()?;
    let standard = (0..).zip(["/dev/stdin", "/dev/stdout", "/dev/stderr"]).find(|(_, known)| *known == path);
    standard
        .map(|(number, _)| number)
        .or_else(|| path.strip_prefix("/dev/fd/").or(path.strip_prefix("/proc/self/fd/"))?.parse().ok())
}

fn only_reads(call: &Call<'_>, at: usize) -> bool {
    match call.name {
        S::open | S::openat => open_flags(call, at) & (O_ACCMODE | O_CREAT | O_TRUNC) == 0,
        S::access | S::faccessat | S::faccessat2 => call.int(at + 1) & libc::W_OK == 0,
        S::stat | S::lstat | S::newfstatat | S::statx | S::statfs | S::readlink | S::readlinkat => true,
        other => matches!(other, S::chdir | S::fchdir | S::execve | S::execveat),
    }
}

impl SimulatedSyscalls {
    pub(crate) fn at(&self, path: &Path, call: OnPath<'_>) -> Result<usize> {
        self.kernel(abi::Call::Path(place(path), call))
    }

    pub(crate) fn status_at(&self, path: &Path) -> Result<Status> {
        let mut status = Status::default();
        self.at(path, OnPath::Status(&mut status)).map(|_| status)
    }

    /// The path on the node's disk, or `None` for a real path. A project may lie in the real `/tmp`, so files
    /// that exist only there can be read.
    pub(crate) fn own(&self, path: &Path, only_reads: bool) -> Option<PathBuf> {
        if path.starts_with(DATA) {
            return Some(path.to_owned());
        }
        let rest = TEMPORARY.iter().find_map(|start| path.strip_prefix(start).ok())?;
        let own = Path::new(TEMPORARY[0]).join(rest);
        (!only_reads || self.status_at(&own).is_ok() || !path.exists()).then_some(own)
    }

    /// Follows the path at this position. With `has_start`, the argument before it is a directory.
    fn follow(&mut self, call: &Call<'_>, at: usize, has_start: bool) -> Result<Found> {
        let is_empty = call.name == S::fchdir || has_start && call.arguments[at] == 0;
        let text = if is_empty { Some(Vec::new()) } else { call.memory.text(call.arguments[at]) };
        let given = PathBuf::from(OsString::from_vec(text.ok_or(Error::Code(libc::EFAULT))?));
        let number = if has_start { call.int(at - 1) } else { libc::AT_FDCWD };
        let is_empty = given.as_os_str().is_empty();
        let start = match self.find(call, number) {
            _ if given.is_absolute() => PathBuf::new(),
            _ if is_empty && number == libc::AT_FDCWD => return fail(ENOENT),
            _ if number == libc::AT_FDCWD => self.process(call.process).directory.clone(),
            Some((fd, _)) if is_empty && call.name != S::fchdir => return Ok(Found::Open(fd)),
            Some((fd, _)) => {
                let mut path = Vec::new();
                self.kernel(abi::Call::Path(
                    Place { at: Some(fd), path: b"." },
                    OnPath::Absolute(&mut path),
                ))?;
                OsString::from_vec(path).into()
            }
            None if is_empty && call.name != S::fchdir => {
                return Ok(Found::Real { path: given, is_rewritten: false });
            }
            None => fs::read_link(call.memory.entry(format_args!("fd/{number}"))).or(fail(libc::EBADF))?,
        };
        let path = plain(&start.join(&given));
        Ok(match self.own(&path, only_reads(call, at)) {
            Some(own) if given.as_os_str().as_bytes().ends_with(b"/") => Found::Own(own.join("")),
            Some(own) => Found::Own(own),
            None => Found::Real {
                path,
                is_rewritten: self.own(&start, true).is_some() || given.starts_with(DATA),
            },
        })
    }

    /// The path is the argument at this position.
    pub(crate) fn on_path(&mut self, call: &mut Call<'_>, at: usize) -> Result {
        let next = call.arguments[at + 1];
        let path = match self.follow(call, at, at == 1)? {
            Found::Own(path) => path,
            Found::Open(fd) => return Self::describe(call, at, self.status_of(fd)?),
            Found::Real { path, is_rewritten } => return self.on_real_path(call, at, path, is_rewritten),
        };
        match call.name {
            S::open | S::openat | S::creat => {
                let flags = open_flags(call, at);
                let fd = self.at(&path, OnPath::Open(flags))?;
                self.add(call, fd, Kind::File, flags)
            }
            S::mkdir | S::mkdirat => self.at(&path, OnPath::MakeDirectory),
            S::unlink | S::rmdir => self.at(&path, OnPath::Remove { is_directory: call.name == S::rmdir }),
            S::unlinkat => {
                self.at(&path, OnPath::Remove { is_directory: call.int(2) & libc::AT_REMOVEDIR != 0 })
            }
            S::rename | S::renameat | S::renameat2 => {
                let flags = if call.name == S::renameat2 { call.int(4) as u32 } else { 0 };
                match self.follow(call, 2 * at + 1, at == 1)? {
                    _ if flags & !libc::RENAME_NOREPLACE != 0 => fail(libc::EINVAL),
                    Found::Own(to) => self.at(&path, OnPath::Rename { to: place(&to), replaces: flags == 0 }),
                    _ => fail(libc::EXDEV),
                }
            }
            S::truncate => {
                let fd = self.at(&path, OnPath::Open(O_WRONLY))? as Fd;
                self.on(fd, OnDescriptor::SetLen(next)).and(self.on(fd, OnDescriptor::Close))
            }
            S::chdir | S::fchdir if !is_directory(self.status_at(&path)?) => fail(libc::ENOTDIR),
            S::chdir | S::fchdir => {
                self.process(call.process).directory = plain(&path);
                Ok(0)
            }
            _ => return Self::describe(call, at, self.status_at(&path)?),
        }
        .map(count)
    }

    /// A call that needs only the status of a file.
    fn describe(call: &Call<'_>, at: usize, status: Status) -> Result {
        match call.name {
            S::stat | S::lstat | S::newfstatat => {
                call.write(call.arguments[at + 1], &layout::stat(status))?;
            }
            S::statx => call.write(call.arguments[4], &layout::statx(status))?,
            S::statfs => call.write(call.arguments[1], &layout::statfs())?,
            S::readlink | S::readlinkat => return fail(libc::EINVAL),
            S::execve | S::execveat => {
                return Err(Error::Unsupported("programs on a node's own disk; start a script with `sh`"));
            }
            S::openat | S::mkdirat | S::unlinkat | S::renameat | S::renameat2 => return fail(ENOENT),
            _ => {}
        }
        DONE
    }

    fn on_real_path(&mut self, call: &mut Call<'_>, at: usize, path: PathBuf, is_rewritten: bool) -> Result {
        if let (S::open | S::openat | S::creat, Some(number)) = (call.name, descriptor_at(&path)) {
            return self.reopen(call, number, open_flags(call, at));
        }
        let is_sink =
            matches!(call.name, S::open | S::openat | S::creat) && SINKS.iter().any(|sink| path == **sink);
        if !only_reads(call, at) && !is_sink {
            return match (call.name, path.exists()) {
                (S::mkdir | S::mkdirat, true) => fail(libc::EEXIST),
                (S::unlink | S::unlinkat, false) => fail(ENOENT),
                _ => fail(EROFS),
            };
        }
        if matches!(call.name, S::open | S::openat)
            && let Some(opened) = self.open_synthetic(call, &path, open_flags(call, at))
        {
            return opened;
        }
        let changes =
            if is_rewritten { vec![(at, call.put(path.as_os_str().as_bytes())?)] } else { Vec::new() };
        match call.name {
            S::statfs if !path.starts_with("/proc") && !path.starts_with("/sys") && path.exists() => {
                Self::describe(call, at, Status::default())
            }
            S::chdir | S::fchdir => {
                call.real_with(&changes)?;
                self.process(call.process).directory =
                    fs::read_link(call.memory.entry("cwd")).unwrap_or(path);
                DONE
            }
            // A directory on the node's disk is `/` to Linux, so `..` mostly leads to the same file.
            S::execve | S::execveat => Ok(Outcome::Pass),
            _ if is_rewritten => call.real_with(&changes).map(count),
            _ if call.tracee.is_known() => Ok(Outcome::Unhandled),
            _ => Ok(Outcome::Pass),
        }
    }

    /// Opens a path such as `/dev/stdout` by duplicating its descriptor. Linux would reopen the file, which
    /// could give write access to a real one.
    fn reopen(&mut self, call: &mut Call<'_>, number: c_int, flags: c_int) -> Result {
        let command = if flags & libc::O_CLOEXEC == 0 { libc::F_DUPFD } else { libc::F_DUPFD_CLOEXEC };
        let copy = call.real(S::fcntl, &[number as u64, command as u64, 0])?;
        if let Some((fd, _)) = self.find(call, number) {
            self.copy(call.process, copy as c_int, fd);
        }
        Ok(count(copy))
    }

    pub(crate) fn getcwd(&mut self, call: &Call<'_>) -> Result {
        let path = [self.process(call.process).directory.as_os_str().as_bytes(), &[0]].concat();
        if path.len() as u64 > call.arguments[1] {
            return fail(libc::ERANGE);
        }
        call.write(call.arguments[0], &path).map(|()| count(path.len()))
    }
}
