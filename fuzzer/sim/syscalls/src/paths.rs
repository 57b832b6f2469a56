//! Calls that open, make, remove and rename files.

use crate::arguments::PathArgument;
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::entry::Entry;
use crate::lookup::{Found, Intent, descriptor_at, place, plain};
use crate::state::{Kind, Listing, SimulatedSyscalls};
use crate::status;
use libc::{AT_FDCWD, ENOENT, EROFS, O_ACCMODE, O_CREAT, O_TRUNC, O_WRONLY, c_int};
use misrule_abi::{self as abi, Fd, OnDescriptor, OnPath, Status};
use misrule_kernel::files::{is_directory, memory_file};
use misrule_tracer::Outcome;
use std::fs;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use syscalls::Sysno as S;

/// Writing there changes nothing on the machine.
const SINKS: [&str; 4] = ["/dev/null", "/dev/zero", "/dev/urandom", "/proc/self/coredump_filter"];

impl SimulatedSyscalls {
    pub(crate) fn open(&mut self, call: &mut Call<'_>, path: PathArgument, flags: c_int) -> Result {
        self.openat(call, AT_FDCWD, path, flags)
    }

    pub(crate) fn creat(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.openat(call, AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC)
    }

    pub(crate) fn openat(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        flags: c_int,
    ) -> Result {
        let only_reads = flags & (O_ACCMODE | O_CREAT | O_TRUNC) == 0;
        match self.follow(call, at, path, if only_reads { Intent::Read } else { Intent::Change })? {
            Found::Own(path) => {
                self.add(call, self.at(&path, OnPath::Open(flags))?, Kind::File, flags).map(count)
            }
            Found::Open(_) => fail(ENOENT),
            Found::Synthetic(path, entry) => self.open_synthetic(call, path, entry, flags).map(count),
            Found::Real(real) => match descriptor_at(&real.path) {
                Some(number) => self.reopen(call, number, flags),
                None if only_reads || SINKS.iter().any(|sink| real.path == **sink) => real.leave(call),
                None => fail(EROFS),
            },
        }
    }

    fn open_synthetic(
        &mut self,
        call: &mut Call<'_>,
        path: PathBuf,
        entry: Entry,
        flags: c_int,
    ) -> Result<usize> {
        match entry {
            Entry::File(content) => {
                let mut file = memory_file().map_err(Error::Lost)?;
                file.write_all(&content).map_err(Error::Lost)?;
                call.open_ours(file.as_raw_fd(), flags & libc::O_CLOEXEC)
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
            Entry::Link(_) | Entry::Real | Entry::RealAt(_) => fail(libc::ELOOP),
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

    /// Makes the file of a Unix socket for `bind`, whose errors it returns. The path is as the caller gave it.
    /// The device and the inode of the result identify the socket on its node.
    pub(crate) fn make_socket_file(&mut self, call: &Call<'_>, path: &Path) -> Result<Status> {
        let path = plain(&self.working_directory(call.process).join(path));
        let own = self.own(&path, false).ok_or(Error::Code(EROFS))?;
        let fd = self.at(&own, OnPath::Open(O_CREAT))?;
        self.on(fd as Fd, OnDescriptor::Close)?;
        self.status_at(&own)
    }

    /// Finds the file of a Unix socket for `connect` or `sendto`, whose errors it returns.
    pub(crate) fn find_socket_file(&mut self, call: &Call<'_>, path: &Path) -> Result<Status> {
        let path = plain(&self.working_directory(call.process).join(path));
        self.status_at(&self.own(&path, false).ok_or(Error::Code(ENOENT))?)
    }

    pub(crate) fn mkdir(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.mkdirat(call, AT_FDCWD, path)
    }

    pub(crate) fn mkdirat(&mut self, call: &mut Call<'_>, at: c_int, path: PathArgument) -> Result {
        match self.follow(call, at, path, Intent::Change)? {
            Found::Own(path) => self.at(&path, OnPath::MakeDirectory).and(DONE),
            Found::Open(_) => fail(ENOENT),
            Found::Real(real) if real.path.exists() => fail(libc::EEXIST),
            _ => fail(EROFS),
        }
    }

    pub(crate) fn rmdir(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.unlinkat(call, AT_FDCWD, path, libc::AT_REMOVEDIR)
    }

    pub(crate) fn unlink(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.unlinkat(call, AT_FDCWD, path, 0)
    }

    pub(crate) fn unlinkat(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        flags: c_int,
    ) -> Result {
        let is_directory = flags & libc::AT_REMOVEDIR != 0;
        match self.follow(call, at, path, Intent::Change)? {
            Found::Own(path) => self.at(&path, OnPath::Remove { is_directory }).and(DONE),
            Found::Real(real) if real.path.exists() => fail(EROFS),
            _ => fail(ENOENT),
        }
    }

    pub(crate) fn rename(&mut self, call: &mut Call<'_>, from: PathArgument, to: PathArgument) -> Result {
        self.renameat2(call, AT_FDCWD, from, AT_FDCWD, to, 0)
    }

    pub(crate) fn renameat(
        &mut self,
        call: &mut Call<'_>,
        from_at: c_int,
        from: PathArgument,
        to_at: c_int,
        to: PathArgument,
    ) -> Result {
        self.renameat2(call, from_at, from, to_at, to, 0)
    }

    pub(crate) fn renameat2(
        &mut self,
        call: &mut Call<'_>,
        from_at: c_int,
        from: PathArgument,
        to_at: c_int,
        to: PathArgument,
        flags: u32,
    ) -> Result {
        let Found::Own(from) = self.follow(call, from_at, from, Intent::Change)? else { return fail(EROFS) };
        match self.follow(call, to_at, to, Intent::Change)? {
            _ if flags & !libc::RENAME_NOREPLACE != 0 => fail(libc::EINVAL),
            Found::Own(to) => {
                self.at(&from, OnPath::Rename { to: place(&to), replaces: flags == 0 }).and(DONE)
            }
            _ => fail(libc::EXDEV),
        }
    }

    pub(crate) fn link(&mut self, _: &mut Call<'_>) -> Result {
        Err(Error::Unsupported("links"))
    }

    pub(crate) fn truncate(&mut self, call: &mut Call<'_>, path: PathArgument, length: u64) -> Result {
        let Found::Own(path) = self.follow(call, AT_FDCWD, path, Intent::Change)? else { return fail(EROFS) };
        let fd = self.at(&path, OnPath::Open(O_WRONLY))? as Fd;
        self.on(fd, OnDescriptor::SetLen(length)).and(self.on(fd, OnDescriptor::Close)).and(DONE)
    }

    pub(crate) fn chdir(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.process(call.process).directory = match self.follow(call, AT_FDCWD, path, Intent::Inspect)? {
            Found::Own(path) if is_directory(self.status_at(&path)?) => plain(&path),
            Found::Synthetic(path, Entry::Directory(_)) => path,
            Found::Real(real) => {
                real.call(call)?;
                fs::read_link(call.memory.entry("cwd")).unwrap_or(real.path)
            }
            _ => return fail(libc::ENOTDIR),
        };
        DONE
    }

    pub(crate) fn fchdir(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        if self.find(call, number).is_none() {
            call.real_with(&[])?;
        }
        self.process(call.process).directory = self.directory_of(call, number)?;
        DONE
    }

    pub(crate) fn getcwd(&mut self, call: &mut Call<'_>, out: Address, room: usize) -> Result {
        let path = [self.working_directory(call.process).as_os_str().as_bytes(), &[0]].concat();
        if path.len() > room {
            return fail(libc::ERANGE);
        }
        call.write(out, &path).map(|()| count(path.len()))
    }

    pub(crate) fn execve(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.execveat(call, AT_FDCWD, path)
    }

    pub(crate) fn execveat(&mut self, call: &mut Call<'_>, at: c_int, path: PathArgument) -> Result {
        let refusal = Err(Error::Unsupported("programs on a node's own disk; start a script with `sh`"));
        match self.follow(call, at, path, Intent::Inspect)? {
            Found::Own(path) => self.status_at(&path).and(refusal),
            Found::Open(_) => refusal,
            Found::Synthetic(..) => fail(libc::EACCES),
            // A directory on the node's disk is `/` to Linux, so `..` mostly leads to the same file.
            Found::Real(_) => Ok(Outcome::Pass),
        }
    }
}
