//! Calls that make, remove and rename files, and others that take a path.

use crate::arguments::{InCwd, PathArgument};
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::entry::Entry;
use crate::file_state::LENGTH_MAX;
use crate::host_tmp::top;
use crate::lookup::{Found, Intent, RealPath, read_path};
use crate::state::SimulatedSyscalls;
use libc::{AT_FDCWD, EEXIST, EINVAL, ENOENT, EROFS, EXDEV, c_int};
use misrule_abi::Status;
use misrule_kernel::Errno;
use misrule_kernel::files::{FileType, Follow, Location, Mode};
use misrule_tracer::Outcome;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// Where a new file goes.
fn new_location(found: Found) -> Result<Location> {
    match found {
        Found::Own(location) => Ok(location),
        Found::Real(real) if real.is_missing() => fail(EROFS),
        Found::Real(_) | Found::Synthetic(..) | Found::Open(_) => fail(EEXIST),
    }
}

/// Where a file is that a call changes.
pub(crate) fn changed_location(found: Found) -> Result<Location> {
    match found {
        Found::Own(location) => Ok(location),
        Found::Real(real) if real.is_missing() => fail(ENOENT),
        Found::Real(_) | Found::Synthetic(..) | Found::Open(_) => fail(EROFS),
    }
}

/// Whether a relative path has led from the node's own files to a real file in a temporary directory.
fn is_relative_to_tmp(call: &Call<'_>, path: PathArgument, real: &RealPath) -> Result<bool> {
    let is_shown = real.rewritten.is_some() && top(&real.path).is_some() && real.path.is_file();
    Ok(is_shown && read_path(call, path)?.is_relative())
}

impl SimulatedSyscalls {
    /// Follows the path of a name that is made, removed or moved.
    fn follow_name(&mut self, call: &Call<'_>, path: PathArgument) -> Result<Found> {
        self.follow(call, path, Intent::Change, Follow::Never)
    }

    /// Notes that the program has tried to write a real path, and returns the error that it gets.
    pub(crate) fn refuse(&mut self, real: &RealPath) -> c_int {
        self.refused = Some(real.path.clone());
        let is_made_up = ["/proc", "/sys"].iter().any(|start| real.path.starts_with(start));
        let has_parent = is_made_up || real.path.parent().is_none_or(Path::exists);
        if has_parent { EROFS } else { ENOENT }
    }

    fn make(&mut self, call: &Call<'_>, found: Found, file_type: FileType, mode: u32) -> Result<Status> {
        if let Found::Real(real) = &found
            && real.is_missing()
        {
            return fail(self.refuse(real));
        }
        let location = new_location(found)?;
        let permissions = self.masked(call, mode);
        let inode = self.on_files(|state| state.make_at(&location, file_type, permissions, &[]))?;
        self.on_files(|state| state.status_of(inode))
    }

    /// Makes the file of a Unix socket for `bind`, whose errors it returns. The path is as the caller gave
    /// it. The inode of the result identifies the socket until the node stops.
    pub(crate) fn make_socket_file(&mut self, call: &Call<'_>, path: &Path) -> Result<Status> {
        let found = self.resolve(call, AT_FDCWD, path, None, Intent::Change, Follow::Never)?;
        match self.make(call, found, FileType::Socket, 0o777) {
            Err(Error::Code(EEXIST)) => fail(libc::EADDRINUSE),
            result => result,
        }
    }

    /// Removes that file again, after `bind` has failed.
    pub(crate) fn remove_socket_file(&mut self, call: &Call<'_>, path: &Path) -> Result<()> {
        let location =
            changed_location(self.resolve(call, AT_FDCWD, path, None, Intent::Change, Follow::Never)?)?;
        self.on_files(|state| state.remove_file_at(&location))
    }

    /// Finds the file of a Unix socket for `connect` or `sendto`, whose errors it returns.
    pub(crate) fn find_socket_file(&mut self, call: &Call<'_>, path: &Path) -> Result<Status> {
        let Found::Own(location) =
            self.resolve(call, AT_FDCWD, path, None, Intent::Change, Follow::Always)?
        else {
            return fail(ENOENT);
        };
        self.on_files(|state| state.access(&location, libc::W_OK))?;
        let status = self.status_at(&location)?;
        if FileType::of(status.mode) == FileType::Socket { Ok(status) } else { fail(libc::ECONNREFUSED) }
    }

    pub(crate) fn mkdirat(&mut self, call: &mut Call<'_>, path: PathArgument, mode: u32) -> Result {
        let found = self.follow_name(call, path)?;
        self.make(call, found, FileType::Directory, mode & !(libc::S_ISUID | libc::S_ISGID)).and(DONE)
    }

    pub(crate) fn mknodat(&mut self, call: &mut Call<'_>, path: PathArgument, mode: u32) -> Result {
        let file_type = match mode & libc::S_IFMT {
            0 | libc::S_IFREG => FileType::Regular,
            libc::S_IFIFO => FileType::Fifo,
            libc::S_IFSOCK => FileType::Socket,
            libc::S_IFCHR | libc::S_IFBLK | libc::S_IFDIR => return fail(libc::EPERM),
            _ => return fail(EINVAL),
        };
        let found = self.follow_name(call, path)?;
        self.make(call, found, file_type, mode).and(DONE)
    }

    pub(crate) fn symlinkat(
        &mut self,
        call: &mut Call<'_>,
        InCwd(target): InCwd,
        path: PathArgument,
    ) -> Result {
        let target = read_path(call, target)?.into_os_string();
        if target.is_empty() {
            return fail(ENOENT);
        }
        let location = new_location(self.follow_name(call, path)?)?;
        self.on_files(|state| state.make_at(&location, FileType::Link, 0o777, target.as_bytes())).and(DONE)
    }

    pub(crate) fn linkat(
        &mut self,
        call: &mut Call<'_>,
        from: PathArgument,
        to: PathArgument,
        flags: c_int,
    ) -> Result {
        if flags & !(libc::AT_SYMLINK_FOLLOW | libc::AT_EMPTY_PATH) != 0 {
            return fail(EINVAL);
        }
        let stays = if flags & libc::AT_SYMLINK_FOLLOW == 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
        let from = self.follow_with(call, from, Intent::Inspect, flags & libc::AT_EMPTY_PATH | stays)?;
        let inode = match changed_location(from) {
            Ok(from) => self.on_files(|state| state.existing(&from))?,
            Err(Error::Code(EROFS)) => return fail(EXDEV),
            Err(error) => return Err(error),
        };
        let to = new_location(self.follow_name(call, to)?)?;
        self.on_files(|state| state.link_at(inode, &to)).and(DONE)
    }

    pub(crate) fn unlinkat(&mut self, call: &mut Call<'_>, path: PathArgument, flags: c_int) -> Result {
        let location = changed_location(self.follow_name(call, path)?)?;
        match flags {
            0 => self.on_files(|state| state.remove_file_at(&location)).and(DONE),
            libc::AT_REMOVEDIR => self.on_files(|state| state.remove_directory_at(&location)).and(DONE),
            _ => fail(EINVAL),
        }
    }

    pub(crate) fn renameat2(
        &mut self,
        call: &mut Call<'_>,
        from: PathArgument,
        to: PathArgument,
        flags: u32,
    ) -> Result {
        let (from, to) = match (self.follow_name(call, from)?, self.follow_name(call, to)?) {
            (Found::Own(from), Found::Own(to)) => (from, to),
            (Found::Own(_), _) | (_, Found::Own(_)) => return fail(EXDEV),
            _ => return fail(EROFS),
        };
        match flags {
            0 | libc::RENAME_NOREPLACE => {
                self.on_files(|state| state.rename_at(&from, &to, flags == 0)).and(DONE)
            }
            libc::RENAME_EXCHANGE => self.on_files(|state| state.exchange_at(&from, &to)).and(DONE),
            _ if flags & libc::RENAME_WHITEOUT != 0 => {
                self.fail_as_unavailable("RENAME_WHITEOUT".to_owned(), EINVAL)
            }
            _ => fail(EINVAL),
        }
    }

    pub(crate) fn truncate(&mut self, call: &mut Call<'_>, InCwd(path): InCwd, length: i64) -> Result {
        let length = u64::try_from(length).or(fail(EINVAL))?;
        let location = changed_location(self.follow(call, path, Intent::Change, Follow::Always)?)?;
        if let Some(wait) = self.break_leases(call, &location, true)? {
            return Ok(wait);
        }
        self.on_files(|state| {
            let inode = state.existing(&location)?;
            if matches!(state.file_type(inode)?, FileType::Fifo | FileType::Socket) {
                return Err(Errno(EINVAL));
            }
            let id = state.open_at(&location, Mode { writes: true, ..Mode::default() }, 0)?;
            let result =
                if length > LENGTH_MAX { Err(Errno(libc::EFBIG)) } else { state.set_len(id, length) };
            state.close_file(id);
            result
        })?;
        DONE
    }

    pub(crate) fn chdir(&mut self, call: &mut Call<'_>, InCwd(path): InCwd) -> Result {
        let found = self.follow(call, path, Intent::Inspect, Follow::Always)?;
        self.enter(call, found)
    }

    pub(crate) fn fchdir(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        self.enter(call, self.found_at(call, number))
    }

    /// Only root may do it.
    pub(crate) fn chroot(&mut self, call: &mut Call<'_>, InCwd(path): InCwd) -> Result {
        match self.follow(call, path, Intent::Inspect, Follow::Always)? {
            Found::Own(location) if FileType::of(self.status_at(&location)?.mode) != FileType::Directory => {
                fail(libc::ENOTDIR)
            }
            Found::Own(location) if !location.exists() => fail(ENOENT),
            Found::Real(real) if real.is_missing() => fail(ENOENT),
            _ => self.fail_as_unavailable(call.name.to_string(), libc::EPERM),
        }
    }

    fn enter(&mut self, call: &mut Call<'_>, found: Found) -> Result {
        let (path, inode) = match found {
            Found::Own(location) if FileType::of(self.status_at(&location)?.mode) == FileType::Directory => {
                let inode = self
                    .on_files(|state| state.access(&location, libc::X_OK).and(state.existing(&location)))?;
                (self.path_at(&location)?, Some(inode))
            }
            Found::Synthetic(path, Entry::Directory(_)) => (path, None),
            Found::Real(real) => {
                real.call(call)?;
                (fs::read_link(call.memory.entry("cwd")).unwrap_or(real.path), None)
            }
            Found::Own(_) | Found::Synthetic(..) | Found::Open(_) => return fail(libc::ENOTDIR),
        };
        let process = self.process(call.process);
        process.directory = path;
        process.inherited.directory = inode;
        DONE
    }

    pub(crate) fn getcwd(&mut self, call: &mut Call<'_>, out: Address, room: usize) -> Result {
        if let Some(inode) = self.process(call.process).inherited.directory
            && self.status_at(&Location::of(inode))?.links == 0
        {
            return fail(ENOENT);
        }
        let path = [self.working_directory(call.process).as_os_str().as_bytes(), &[0]].concat();
        if path.len() > room {
            return fail(libc::ERANGE);
        }
        call.write(out, &path).map(|()| count(path.len()))
    }

    pub(crate) fn execveat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        _arguments: Address,
        _environment: Address,
        flags: c_int,
    ) -> Result {
        match self.follow_with(call, path, Intent::Inspect, flags)? {
            Found::Own(location) if FileType::of(self.status_at(&location)?.mode) == FileType::Regular => {
                Err(Error::Unsupported("programs on a node's own disk; start a script with `sh`"))
            }
            Found::Real(real) if real.is_by_link && real.path.exists() => {
                Err(Error::Unsupported("starting a program by a link on a node's disk; use its real path"))
            }
            Found::Real(real) if real.rewritten.is_some() && self.site.is_mounted(&real.path) => {
                Err(Error::Unsupported("starting a program by a path of `mounts`; use its real path"))
            }
            // Linux does not know that the caller is in the node's own `/tmp`.
            Found::Real(real) if is_relative_to_tmp(call, path, &real)? => {
                let whole = call.put(real.path.as_os_str().as_bytes())?;
                call.tracee.replace_argument(path.position, whole).map_err(Error::Lost)?;
                Ok(Outcome::Pass)
            }
            // A directory on the node's disk is `/` to Linux, so `..` mostly leads to the same file.
            Found::Real(_) => Ok(Outcome::Pass),
            Found::Own(_) | Found::Open(_) | Found::Synthetic(..) => fail(libc::EACCES),
        }
    }
}
