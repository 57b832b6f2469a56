//! Calls that read or set the attributes of a file.

use crate::arguments::PathArgument;
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::entry::Entry;
use crate::lookup::{Found, Intent};
use crate::state::{Kind, SimulatedSyscalls};
use crate::status;
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW, EROFS, c_int};
use misrule_abi::Status;
use misrule_tracer::Outcome;
use std::os::unix::ffi::OsStrExt;

fn intent(flags: c_int) -> Intent {
    if flags & AT_SYMLINK_NOFOLLOW == 0 { Intent::Inspect } else { Intent::InspectLink }
}

impl SimulatedSyscalls {
    /// Answers a call from the status of a file. Linux answers for a real file.
    fn describe(
        &self,
        call: &mut Call<'_>,
        found: Found,
        answer: impl FnOnce(&Call<'_>, Status) -> Result<()>,
    ) -> Result {
        let status = match found {
            Found::Own(path) => self.status_at(&path)?,
            Found::Open(fd) if self.open[&fd].kind == Kind::Synthetic => {
                status::synthetic(&self.open[&fd].listing.path, libc::S_IFDIR)
            }
            Found::Open(fd) => self.status_of(fd)?,
            Found::Synthetic(path, entry) => status::synthetic(&path, entry.file_type()),
            Found::Real(real) => return real.leave(call),
        };
        answer(call, status).and(DONE)
    }

    pub(crate) fn stat(&mut self, call: &mut Call<'_>, path: PathArgument, out: Address) -> Result {
        self.newfstatat(call, AT_FDCWD, path, out, 0)
    }

    pub(crate) fn lstat(&mut self, call: &mut Call<'_>, path: PathArgument, out: Address) -> Result {
        self.newfstatat(call, AT_FDCWD, path, out, AT_SYMLINK_NOFOLLOW)
    }

    pub(crate) fn fstat(&mut self, call: &mut Call<'_>, number: c_int, out: Address) -> Result {
        let Some((fd, _)) = self.find(call, number) else { return Ok(Outcome::Pass) };
        self.describe(call, Found::Open(fd), |call, status| call.write(out, &status::stat(status)))
    }

    pub(crate) fn newfstatat(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        out: Address,
        flags: c_int,
    ) -> Result {
        let found = self.follow(call, at, path, intent(flags))?;
        self.describe(call, found, |call, status| call.write(out, &status::stat(status)))
    }

    pub(crate) fn statx(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        flags: c_int,
        _mask: u32,
        out: Address,
    ) -> Result {
        let found = self.follow(call, at, path, intent(flags))?;
        self.describe(call, found, |call, status| call.write(out, &status::statx(status)))
    }

    pub(crate) fn statfs(&mut self, call: &mut Call<'_>, path: PathArgument, out: Address) -> Result {
        match self.follow(call, AT_FDCWD, path, Intent::Inspect)? {
            Found::Real(real)
                if !real.path.starts_with("/proc")
                    && !real.path.starts_with("/sys")
                    && real.path.exists() =>
            {
                call.write(out, &status::statfs()).and(DONE)
            }
            found => self.describe(call, found, |call, _| call.write(out, &status::statfs())),
        }
    }

    pub(crate) fn fstatfs(&mut self, call: &mut Call<'_>, number: c_int, out: Address) -> Result {
        self.find(call, number).map_or(Ok(Outcome::Pass), |_| call.write(out, &status::statfs()).and(DONE))
    }

    pub(crate) fn readlink(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        out: Address,
        room: u32,
    ) -> Result {
        self.readlinkat(call, AT_FDCWD, path, out, room)
    }

    pub(crate) fn readlinkat(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        out: Address,
        room: u32,
    ) -> Result {
        match self.follow(call, at, path, Intent::InspectLink)? {
            Found::Synthetic(_, Entry::Link(target)) => {
                let target = target.as_os_str().as_bytes();
                let length = target.len().min(room as usize);
                call.write(out, &target[..length]).map(|()| count(length))
            }
            found => self.describe(call, found, |_, _| fail(libc::EINVAL)),
        }
    }

    pub(crate) fn access(&mut self, call: &mut Call<'_>, path: PathArgument, wanted: c_int) -> Result {
        self.faccessat(call, AT_FDCWD, path, wanted)
    }

    pub(crate) fn faccessat(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        wanted: c_int,
    ) -> Result {
        if wanted & libc::W_OK != 0 {
            return self.set_attribute_at(call, at, path);
        }
        let found = self.follow(call, at, path, Intent::Inspect)?;
        self.describe(call, found, |_, _| Ok(()))
    }

    pub(crate) fn set_attribute(&mut self, call: &mut Call<'_>, path: PathArgument) -> Result {
        self.set_attribute_at(call, AT_FDCWD, path)
    }

    /// Owners, permissions and times are not kept.
    pub(crate) fn set_attribute_at(&mut self, call: &mut Call<'_>, at: c_int, path: PathArgument) -> Result {
        match self.follow(call, at, path, Intent::Change)? {
            Found::Real(_) => fail(EROFS),
            found => self.describe(call, found, |_, _| Ok(())),
        }
    }

    pub(crate) fn set_attribute_of(&mut self, call: &mut Call<'_>, number: c_int) -> Result {
        self.find(call, number).map_or(fail(EROFS), |_| DONE)
    }
}
