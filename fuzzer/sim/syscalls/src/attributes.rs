//! Calls that read or set the attributes of a file.

use crate::arguments::{InCwd, PathArgument};
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::entry::Entry;
use crate::layout::{NOBODY, field};
use crate::lookup::{Found, Intent};
use crate::opening::is_sink;
use crate::paths::changed_location;
use crate::state::SimulatedSyscalls;
use crate::status::{self, SECOND};
use crate::terminals::is_of_terminal;
use libc::{AT_EMPTY_PATH, AT_FDCWD, AT_SYMLINK_NOFOLLOW, EINVAL, IN_ATTRIB, R_OK, W_OK, X_OK, c_int};
use misrule_abi::Status;
use misrule_kernel::files::{Device, Inode, Location, NewTime};
use misrule_kernel::{Errno, State};
use std::os::unix::ffi::OsStringExt;

/// Flags of `stat` that concern only network file systems and automounts.
const HINTS: c_int = libc::AT_NO_AUTOMOUNT | libc::AT_STATX_SYNC_TYPE;

fn time_at(seconds: i64, nanoseconds: i64) -> Result<NewTime> {
    if !(0..SECOND).contains(&nanoseconds) {
        return fail(EINVAL);
    }
    Ok(NewTime::At(seconds.saturating_mul(SECOND).saturating_add(nanoseconds)))
}

/// Reads the time of access and that of modification, each a `T`.
fn times_at<T>(
    call: &Call<'_>,
    address: Address,
    read: fn(&[u8]) -> Result<NewTime>,
) -> Result<[NewTime; 2]> {
    if address == 0 {
        return Ok([NewTime::Now; 2]);
    }
    let bytes = call.record::<[T; 2]>(address)?;
    Ok([read(&bytes)?, read(&bytes[size_of::<T>()..])?])
}

/// A `chown` that keeps both the user and the group causes no event.
fn event_of_owner(user: u32, group: u32) -> u32 {
    if user & group == u32::MAX { 0 } else { IN_ATTRIB }
}

impl SimulatedSyscalls {
    pub(crate) fn status_at(&self, location: &Location) -> Result<Status> {
        self.on_files(|state| state.existing(location).and_then(|inode| state.status_of(inode)))
    }

    /// Fills a struct from the status of a file. Linux answers for a real file.
    fn describe(
        &self,
        call: &mut Call<'_>,
        found: Found,
        out: Address,
        layout: fn(Status) -> Vec<u8>,
    ) -> Result {
        let status = match found {
            Found::Own(location) => self.status_at(&location)?,
            Found::Open(fd) => self.status_of(fd)?,
            Found::Synthetic(path, entry) => status::synthetic(&path, entry.file_type()),
            Found::Real(real) => return real.leave(call),
        };
        call.write(out, &layout(status)).and(DONE)
    }

    pub(crate) fn fstat(&mut self, call: &mut Call<'_>, number: c_int, out: Address) -> Result {
        self.describe(call, self.found_at(call, number), out, status::stat)
    }

    pub(crate) fn newfstatat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        out: Address,
        flags: c_int,
    ) -> Result {
        let found = self.follow_with(call, path, Intent::Inspect, flags & !HINTS)?;
        self.describe(call, found, out, status::stat)
    }

    pub(crate) fn statx(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        flags: c_int,
        _mask: u32,
        out: Address,
    ) -> Result {
        let found = self.follow_with(call, path, Intent::Inspect, flags & !HINTS)?;
        self.describe(call, found, out, status::statx)
    }

    pub(crate) fn statfs(&mut self, call: &mut Call<'_>, InCwd(path): InCwd, out: Address) -> Result {
        match self.follow_with(call, path, Intent::Inspect, 0)? {
            // The free space of a real disk differs between runs.
            Found::Real(real)
                if !real.path.starts_with("/proc")
                    && !real.path.starts_with("/sys")
                    && real.path.exists() =>
            {
                call.write(out, &status::statfs(Device::Disk as u32)).and(DONE)
            }
            found => self.describe(call, found, out, |status| status::statfs(status.device)),
        }
    }

    pub(crate) fn fstatfs(&mut self, call: &mut Call<'_>, number: c_int, out: Address) -> Result {
        self.describe(call, self.found_at(call, number), out, |status| status::statfs(status.device))
    }

    pub(crate) fn readlinkat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        out: Address,
        room: c_int,
    ) -> Result {
        if room <= 0 {
            return fail(EINVAL);
        }
        let flags = AT_SYMLINK_NOFOLLOW | if path.at == AT_FDCWD { 0 } else { AT_EMPTY_PATH };
        let mut target = match self.follow_with(call, path, Intent::Inspect, flags)? {
            Found::Own(location) => self.on_files(|state| state.link_target(&location))?,
            Found::Synthetic(_, Entry::Link(target)) => target.into_os_string().into_vec(),
            Found::Synthetic(..) | Found::Open(_) => return fail(EINVAL),
            Found::Real(real) => return real.leave(call),
        };
        target.truncate(room as usize);
        call.write(out, &target).map(|()| count(target.len()))
    }

    pub(crate) fn faccessat2(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        wanted: c_int,
        flags: c_int,
    ) -> Result {
        if wanted & !(R_OK | W_OK | X_OK) != 0 {
            return fail(EINVAL);
        }
        let intent = if wanted & W_OK == 0 { Intent::Inspect } else { Intent::Change };
        let location = match self.follow_with(call, path, intent, flags & !libc::AT_EACCESS)? {
            Found::Real(real) if wanted & W_OK == 0 || is_sink(&real.path) => return real.leave(call),
            Found::Real(real) if self.is_overlaid_directory(&real.path) => return DONE,
            Found::Real(real) if is_of_terminal(&real.path) => return DONE,
            Found::Synthetic(_, Entry::Terminal) if wanted & X_OK != 0 => return fail(libc::EACCES),
            Found::Synthetic(_, Entry::Terminal) => return DONE,
            Found::Synthetic(..) | Found::Open(_) if wanted & W_OK == 0 => return DONE,
            found => changed_location(found)?,
        };
        self.on_files(|state| state.access(&location, wanted)).and(DONE)
    }

    pub(crate) fn umask(&mut self, call: &mut Call<'_>, mask: u32) -> Result {
        let old = std::mem::replace(&mut self.process(call.process).inherited.umask, mask & 0o777);
        Ok(count(old as usize))
    }

    /// The permissions of a file that the caller makes with this mode.
    pub(crate) fn masked(&mut self, call: &Call<'_>, mode: u32) -> u32 {
        mode & !self.process(call.process).inherited.umask
    }

    /// `event` is what those who watch the file get.
    fn change(
        &self,
        found: Found,
        event: u32,
        act: impl FnOnce(&mut State, Inode) -> std::result::Result<(), Errno>,
    ) -> Result {
        // The attributes of a socket or a terminal mean nothing.
        if let Found::Open(_) | Found::Synthetic(_, Entry::Terminal) = found {
            return DONE;
        }
        let location = changed_location(found)?;
        self.on_files(|state| {
            let inode = state.existing(&location)?;
            act(state, inode).map(|()| state.report_at(&location, inode, event))
        })?;
        DONE
    }

    /// Like `change`, for a descriptor.
    fn change_open(
        &self,
        call: &Call<'_>,
        number: c_int,
        event: u32,
        act: impl FnOnce(&mut State, Inode) -> std::result::Result<(), Errno>,
    ) -> Result {
        if self.usable_file(call, number)?.is_some() {
            return self.change(self.found_at(call, number), event, act);
        }
        // A pipe or a socket has no path, and its attributes mean nothing.
        let path = std::fs::read_link(call.real_path(number)).or(fail(libc::EBADF))?;
        if path.is_relative() { DONE } else { fail(libc::EROFS) }
    }

    pub(crate) fn fchmodat2(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        mode: u32,
        flags: c_int,
    ) -> Result {
        let found = self.follow_with(call, path, Intent::Change, flags)?;
        self.change(found, IN_ATTRIB, |state, inode| state.set_permissions(inode, mode))
    }

    pub(crate) fn fchmod(&mut self, call: &mut Call<'_>, number: c_int, mode: u32) -> Result {
        self.change_open(call, number, IN_ATTRIB, |state, inode| state.set_permissions(inode, mode))
    }

    pub(crate) fn fchownat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        user: u32,
        group: u32,
        flags: c_int,
    ) -> Result {
        let found = self.follow_with(call, path, Intent::Change, flags)?;
        self.change(found, event_of_owner(user, group), State::mark_changed)
            .and_then(|_| self.note_owner(user, group))
    }

    pub(crate) fn fchown(&mut self, call: &mut Call<'_>, number: c_int, user: u32, group: u32) -> Result {
        let event = event_of_owner(user, group);
        self.change_open(call, number, event, State::mark_changed).and_then(|_| self.note_owner(user, group))
    }

    /// Scripts give their files to the server's user, and then become that user. Both succeed without effect,
    /// unless that user is root.
    fn note_owner(&mut self, user: u32, group: u32) -> Result {
        if [user, group].iter().any(|id| ![NOBODY, u32::MAX].contains(id)) {
            self.unavailable.insert("chown to another user".to_owned());
        }
        if user == 0 { fail(libc::EPERM) } else { DONE }
    }

    pub(crate) fn utime(&mut self, call: &mut Call<'_>, InCwd(path): InCwd, times: Address) -> Result {
        let times =
            times_at::<libc::time_t>(call, times, |time| time_at(field!(time, libc::timeval, tv_sec), 0))?;
        self.set_times(call, path, times, 0)
    }

    pub(crate) fn futimesat(&mut self, call: &mut Call<'_>, path: PathArgument, times: Address) -> Result {
        let times = times_at::<libc::timeval>(call, times, |time| {
            time_at(
                field!(time, libc::timeval, tv_sec),
                field!(time, libc::timeval, tv_usec).saturating_mul(1_000),
            )
        })?;
        self.set_times(call, path, times, 0)
    }

    pub(crate) fn utimensat(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        times: Address,
        flags: c_int,
    ) -> Result {
        let times =
            times_at::<libc::timespec>(call, times, |time| match field!(time, libc::timespec, tv_nsec) {
                libc::UTIME_NOW => Ok(NewTime::Now),
                libc::UTIME_OMIT => Ok(NewTime::Same),
                nanoseconds => time_at(field!(time, libc::timespec, tv_sec), nanoseconds),
            })?;
        if times == [NewTime::Same; 2] { DONE } else { self.set_times(call, path, times, flags) }
    }

    fn set_times(
        &mut self,
        call: &Call<'_>,
        path: PathArgument,
        [accessed, modified]: [NewTime; 2],
        flags: c_int,
    ) -> Result {
        let set = |state: &mut State, inode| state.set_times(inode, accessed, modified);
        let event = match (accessed, modified) {
            (NewTime::Same, _) => libc::IN_MODIFY,
            (_, NewTime::Same) => libc::IN_ACCESS,
            _ => IN_ATTRIB,
        };
        if path.address == 0 && path.at != AT_FDCWD {
            return self.change_open(call, path.at, event, set);
        }
        let found = self.follow_with(call, path, Intent::Change, flags)?;
        self.change(found, event, set)
    }
}
