//! `openat2`, which restricts how a path is followed. The rsync daemon cannot create a file without it.

use crate::arguments::PathArgument;
use crate::call::{Address, Call, Result, count, fail};
use crate::entry::Entry;
use crate::layout::field;
use crate::lookup::{Found, Intent, read_path};
use crate::state::SimulatedSyscalls;
use libc::{
    AT_FDCWD, EINVAL, EXDEV, RESOLVE_BENEATH, RESOLVE_IN_ROOT, RESOLVE_NO_MAGICLINKS, RESOLVE_NO_SYMLINKS,
    RESOLVE_NO_XDEV, c_int, open_how,
};
use misrule_kernel::files::{FileType, Follow};
use misrule_tracer::{Outcome, Syscall};
use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use syscalls::Sysno;

/// The restrictions that keep a path below its start.
const SCOPES: u64 = RESOLVE_BENEATH | RESOLVE_IN_ROOT;
/// Each name counts as cached, so `RESOLVE_CACHED` restricts nothing.
const KNOWN: u64 =
    SCOPES | RESOLVE_NO_MAGICLINKS | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV | libc::RESOLVE_CACHED;
/// Linux follows this many symbolic links in one path.
const LINKS_MAX: u32 = 40;

fn reversed_parts(path: &Path) -> Vec<OsString> {
    path.iter().rev().map(OsString::from).collect()
}

/// `None` for the root's mount.
fn mount_of(path: &Path) -> Option<&'static str> {
    ["/proc", "/sys", "/run", "/dev/shm", "/dev"].into_iter().find(|mount| path.starts_with(mount))
}

impl SimulatedSyscalls {
    pub(crate) fn openat2(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        how: Address,
        size: usize,
    ) -> Result {
        if size < size_of::<open_how>() {
            return fail(EINVAL);
        }
        let how = call.record::<open_how>(how)?;
        let flags = c_int::try_from(field!(how, open_how, flags)).or(fail(EINVAL))?;
        let mode = field!(how, open_how, mode);
        let resolve = field!(how, open_how, resolve);
        let creates = flags & libc::O_CREAT != 0 || flags & libc::O_TMPFILE == libc::O_TMPFILE;
        if mode > if creates { 0o7777 } else { 0 } {
            return fail(EINVAL);
        }
        if size > size_of::<open_how>() {
            return self.fail_as_unavailable("openat2".to_owned(), libc::ENOSYS);
        }
        if resolve != 0 {
            return self.open_restricted(call, path, flags, mode as u32, resolve);
        }
        self.openat(call, path, flags, mode as u32)
    }

    fn open_restricted(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        flags: c_int,
        mode: u32,
        resolve: u64,
    ) -> Result {
        if resolve & !KNOWN != 0 || resolve & SCOPES == SCOPES {
            return fail(EINVAL);
        }
        let given = read_path(call, path)?;
        if given.as_os_str().is_empty() {
            return fail(libc::ENOENT);
        }
        let is_exclusive = flags & (libc::O_CREAT | libc::O_EXCL) == libc::O_CREAT | libc::O_EXCL;
        let ends_in_slash = [&b"/"[..], b"/."].iter().any(|end| given.as_os_str().as_bytes().ends_with(end));
        let follows = ends_in_slash || flags & libc::O_NOFOLLOW == 0 && !is_exclusive;
        let mut whole = self.walk_restricted(call, path.at, &given, resolve, follows)?;
        if ends_in_slash {
            whole.push("");
        }
        // A real file is then opened by a plain `openat`, since Linux would apply the restrictions anew.
        let address = call.put(whole.as_os_str().as_bytes())?;
        let arguments = [AT_FDCWD as u64, address, flags as u64, mode.into(), 0, 0];
        let syscall = Syscall { arguments, ..call.syscall };
        let plain = &mut Call { name: Sysno::openat, syscall, tracee: call.tracee };
        match self.openat(plain, PathArgument { at: AT_FDCWD, address, ..path }, flags, mode)? {
            Outcome::Pass | Outcome::Unhandled => plain.real_with(&[]).map(count),
            outcome => Ok(outcome),
        }
    }

    /// The absolute path to which a path leads. Fails if it breaks a restriction on the way.
    fn walk_restricted(
        &mut self,
        call: &Call<'_>,
        at: c_int,
        path: &Path,
        resolve: u64,
        follows: bool,
    ) -> Result<PathBuf> {
        let has = |flag| resolve & flag != 0;
        let start =
            if path.is_absolute() && !has(SCOPES) { "/".into() } else { self.directory_at(call, at)? };
        let mut here = start.clone();
        let mut rest = reversed_parts(path);
        let mut links = 0..LINKS_MAX;
        while let Some(part) = rest.pop() {
            if part == ".." {
                self.check_passable(call, &here)?;
            }
            match part.as_bytes() {
                b"/" if has(RESOLVE_BENEATH) => return fail(EXDEV),
                b".." if has(RESOLVE_BENEATH) && here == start => return fail(EXDEV),
                b"/" if has(RESOLVE_IN_ROOT) => here.clone_from(&start),
                b".." if has(RESOLVE_IN_ROOT) && here == start => {}
                b".." => _ = here.pop(),
                b"." => {}
                _ => here.push(part),
            }
            if has(RESOLVE_NO_XDEV) && mount_of(&here) != mount_of(&start) {
                return fail(EXDEV);
            }
            let Some(target) = self.target_at(call, &here)?.filter(|_| follows || !rest.is_empty()) else {
                continue;
            };
            // The links in the directory of a process lead to an open file, and not to a path.
            let is_magic = here.starts_with("/proc") && here.parent() != Some("/proc".as_ref());
            if has(RESOLVE_NO_SYMLINKS) || is_magic && has(RESOLVE_NO_MAGICLINKS) || links.next().is_none() {
                return fail(libc::ELOOP);
            }
            if is_magic && has(SCOPES | RESOLVE_NO_XDEV) {
                return fail(EXDEV);
            }
            if !is_magic {
                here.pop();
                rest.extend(reversed_parts(&target));
            }
        }
        Ok(here)
    }

    /// Fails unless an absolute path is a directory that may be searched. `..` removes it from the path that
    /// is opened, so nothing else would notice.
    fn check_passable(&mut self, call: &Call<'_>, path: &Path) -> Result<()> {
        match self.resolve(call, AT_FDCWD, path, None, Intent::Inspect, Follow::Always)? {
            Found::Own(location) if FileType::of(self.status_at(&location)?.mode) == FileType::Directory => {
                self.on_files(|state| state.access(&location, libc::X_OK))
            }
            Found::Real(real) if real.is_missing() => fail(libc::ENOENT),
            Found::Real(real) if real.path.is_dir() => Ok(()),
            Found::Synthetic(_, Entry::Directory(_)) => Ok(()),
            _ => fail(libc::ENOTDIR),
        }
    }

    /// The target of the symbolic link at an absolute path, if one is there.
    fn target_at(&mut self, call: &Call<'_>, path: &Path) -> Result<Option<PathBuf>> {
        Ok(match self.resolve(call, AT_FDCWD, path, None, Intent::Inspect, Follow::Never)? {
            Found::Own(location) => self
                .on_files(|state| state.link_target(&location))
                .ok()
                .map(|it| OsString::from_vec(it).into()),
            Found::Synthetic(_, Entry::Link(target)) => Some(target),
            Found::Real(real) => real.path.read_link().ok(),
            Found::Synthetic(..) | Found::Open(_) => None,
        })
    }
}
