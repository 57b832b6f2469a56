//! The calls of `inotify(7)`. The node's kernel keeps the watches and their events.

use crate::arguments::InCwd;
use crate::buffer::Buffer;
use crate::call::{Call, DONE, Error, Result, WAIT, count, fail};
use crate::entry::Entry;
use crate::lookup::{Found, Intent};
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EINVAL, ENOTDIR, IN_MASK_ADD, IN_MASK_CREATE, c_int};
use misrule_abi::Fd;
use misrule_kernel::State;
use misrule_kernel::files::{FileType, Follow, Location, Watched};
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;

/// All bits that `inotify_add_watch` knows.
const KNOWN: u32 = 0xf700_efff;

impl SimulatedSyscalls {
    pub(crate) fn inotify_init1(&mut self, call: &mut Call<'_>, flags: c_int) -> Result {
        if flags & !(libc::IN_CLOEXEC | libc::IN_NONBLOCK) != 0 {
            return fail(EINVAL);
        }
        self.add(call, self.machine.with(State::new_watcher), Kind::Watcher, flags).map(count)
    }

    fn watcher(&self, call: &mut Call<'_>, number: c_int) -> Result<Fd> {
        match self.find(call, number) {
            Some((fd, Kind::Watcher)) => Ok(fd),
            _ => call.check_open(number).and(fail(EINVAL)),
        }
    }

    pub(crate) fn inotify_add_watch(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        InCwd(path): InCwd,
        mask: u32,
    ) -> Result {
        let both = IN_MASK_ADD | IN_MASK_CREATE;
        if mask == 0 || mask & !KNOWN != 0 || mask & both == both {
            return fail(EINVAL);
        }
        let fd = self.watcher(call, number)?;
        let follow = if mask & libc::IN_DONT_FOLLOW == 0 { Follow::Always } else { Follow::BeforeSlash };
        let (file, is_directory) = match self.follow(call, path, Intent::Inspect, follow)? {
            Found::Own(location) => self.watched_own(&location)?,
            Found::Real(real) if real.is_missing() => return fail(libc::ENOENT),
            Found::Real(real) => {
                let is_directory = real.path.is_dir();
                self.watched_elsewhere(real.path, is_directory)?
            }
            Found::Synthetic(path, entry) => {
                self.watched_elsewhere(path, matches!(entry, Entry::Directory(_)))?
            }
            Found::Open(_) => return fail(libc::ENOENT),
        };
        if mask & libc::IN_ONLYDIR != 0 && !is_directory {
            return fail(ENOTDIR);
        }
        self.on_files(|state| state.add_watch(fd, file, mask)).map(|watch| count(watch as usize))
    }

    /// What a watch is on, and whether that is a directory.
    fn watched_own(&self, location: &Location) -> Result<(Watched, bool)> {
        self.on_files(|state| {
            state.access(location, libc::R_OK)?;
            let inode = state.existing(location)?;
            Ok((Watched::Own(inode), state.file_type(inode)? == FileType::Directory))
        })
    }

    /// The new files of a real directory appear in its upper directory, which may not exist yet.
    fn watched_elsewhere(&self, path: PathBuf, is_directory: bool) -> Result<(Watched, bool)> {
        let upper = self.site.overlays.of(&path).filter(|_| is_directory).map(|(_, upper)| upper);
        match upper.as_ref().and_then(|upper| self.upper_directory(upper)) {
            Some(location) => self.watched_own(&location),
            None => Ok((Watched::Fixed(upper.unwrap_or(path).into_os_string().into_vec()), is_directory)),
        }
    }

    pub(crate) fn inotify_rm_watch(&mut self, call: &mut Call<'_>, number: c_int, watch: c_int) -> Result {
        let fd = self.watcher(call, number)?;
        self.on_files(|state| state.remove_watch(fd, watch)).and(DONE)
    }

    pub(crate) fn read_events(&self, call: &Call<'_>, fd: Fd, buffer: &Buffer) -> Result {
        match self.on_files(|state| state.read_events(fd, buffer.len())) {
            Ok(bytes) => buffer.scatter(call, &bytes).map(|()| count(bytes.len())),
            Err(Error::Code(libc::EAGAIN)) if self.open[&fd].blocks => Ok(WAIT),
            Err(error) => Err(error),
        }
    }
}
