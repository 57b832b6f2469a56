//! Follows a path to the node's own files, to a synthetic file or to the real machine.

use crate::arguments::PathArgument;
use crate::call::{Call, Error, Result, count, fail};
use crate::entry::{Entry, Purpose};
use crate::host_tmp::{TEMPORARY, top};
use crate::site::DATA;
use crate::state::{Kind, SimulatedSyscalls};
use crate::terminals;
use libc::{AT_EMPTY_PATH, AT_FDCWD, AT_SYMLINK_NOFOLLOW, ENOENT, c_int};
use misrule_abi::Fd;
use misrule_kernel::files::{Follow, Inode, Location, Lookup};
use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Component, Path, PathBuf};
use syscalls::Sysno;

/// How often a path may cross between the node's own files and others. Linux follows as many links.
const CROSSINGS_MAX: u32 = 40;
/// A program that gives up over a missing file looks for few others before it ends.
const MISSED_MAX: usize = 16;

/// What a call does with a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intent {
    Read,
    Inspect,
    Change,
}

/// Where a path leads.
pub(crate) enum Found {
    Own(Location),
    /// The path is empty, and means this descriptor, which is no file.
    Open(Fd),
    Synthetic(PathBuf, Entry),
    Real(RealPath),
}

/// What an overlay makes of a path.
pub(crate) enum Overlaid {
    /// It stands for this path among the node's own files.
    Upper(PathBuf),
    Found(Found),
}

/// The directory at which a path starts.
enum Start {
    Own(Inode),
    /// Empty for an absolute path.
    Path(PathBuf),
}

/// How a walk through the node's own files ends.
enum Walked {
    Own(Location),
    /// At a real file in a temporary directory.
    Shown(PathBuf),
    /// It continues at this absolute path.
    Left(PathBuf),
}

pub(crate) struct RealPath {
    pub(crate) path: PathBuf,
    /// The position of the argument, if Linux would not find the file by the path as given.
    pub(crate) rewritten: Option<usize>,
    /// Whether a symbolic link of the node has led here.
    pub(crate) is_by_link: bool,
}

impl RealPath {
    /// Whether the real machine has nothing there. Its `/proc` is not the one that a program sees.
    pub(crate) fn is_missing(&self) -> bool {
        self.path.is_absolute() && !self.path.starts_with("/proc") && self.path.symlink_metadata().is_err()
    }

    /// Makes the caller's own call on this path.
    pub(crate) fn call(&self, call: &mut Call<'_>) -> Result<usize> {
        let Some(position) = self.rewritten else { return call.real_with(&[]) };
        call.real_with(&[(position, call.put(self.path.as_os_str().as_bytes())?)])
    }

    /// Lets Linux answer the call.
    pub(crate) fn leave(&self, call: &mut Call<'_>) -> Result {
        if self.rewritten.is_some() { self.call(call).map(count) } else { call.leave() }
    }
}

/// Without `.` and `..`. That is wrong after a symbolic link, so the kernel walks the node's own paths.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir { _ = plain.pop() } else { plain.push(part) }
    }
    plain
}

fn path_from(bytes: Vec<u8>) -> PathBuf {
    OsString::from_vec(bytes).into()
}

/// The calls that programs make for each file of a tree. Linux answers them for a real file, and checks their
/// start as it does so.
fn walks_trees(name: Sysno) -> bool {
    matches!(name, Sysno::openat | Sysno::newfstatat | Sysno::statx | Sysno::readlinkat)
}

fn is_own(path: &Path) -> bool {
    path.starts_with(DATA) || TEMPORARY.iter().any(|start| path.starts_with(start))
}

pub(crate) fn read_path(call: &Call<'_>, argument: PathArgument) -> Result<PathBuf> {
    if let Some(text) = call.memory.text(argument.address) {
        return Ok(path_from(text));
    }
    call.bytes(argument.address, libc::PATH_MAX as usize).and(fail(libc::ENAMETOOLONG))
}

/// The caller's descriptor that a path such as `/dev/stdout` or `/proc/self/fd/3/name` names, and the rest.
pub(crate) fn descriptor_at<'a>(call: &Call<'_>, path: &'a Path) -> Option<(c_int, &'a Path)> {
    let text = path.to_str()?;
    if let Some(number) = ["/dev/stdin", "/dev/stdout", "/dev/stderr"].iter().position(|known| *known == text)
    {
        return Some((number as c_int, Path::new("")));
    }
    let (owner, rest) = text.split_once("/fd/")?;
    let is_of_caller = matches!(owner, "/dev" | "/proc/self" | "/proc/thread-self")
        || owner.strip_prefix("/proc/")?.parse() == Ok(call.process);
    let (number, rest) = rest.split_once('/').unwrap_or((rest, ""));
    is_of_caller.then_some((number.parse().ok()?, Path::new(rest)))
}

impl SimulatedSyscalls {
    pub(crate) fn working_directory(&mut self, process: u32) -> PathBuf {
        let own = self
            .process(process)
            .inherited
            .directory
            .and_then(|inode| self.path_at(&Location::of(inode)).ok());
        own.unwrap_or_else(|| self.process(process).directory.clone())
    }

    pub(crate) fn path_at(&self, location: &Location) -> Result<PathBuf> {
        self.on_files(|state| state.path_at(location)).map(path_from)
    }

    /// The path of an open file or terminal of the node, as in `/proc/PID/fd`. `None` for anything else.
    pub(crate) fn path_of(&self, fd: Fd) -> Option<PathBuf> {
        let of_file = self.machine.with(|state| state.path_of(state.file_of(fd)?).ok()).map(path_from);
        of_file.or_else(|| self.node.shared().terminals.path_of(fd))
    }

    fn start(&mut self, call: &Call<'_>, at: c_int) -> Result<Start> {
        Ok(match self.find(call, at) {
            _ if at == AT_FDCWD => {
                let process = self.process(call.process);
                process.inherited.directory.map_or_else(|| Start::Path(process.directory.clone()), Start::Own)
            }
            Some((fd, Kind::Synthetic)) => Start::Path(self.opened(fd).listing.path.clone()),
            Some((fd, _)) => Start::Own(self.open_file(fd).ok_or(Error::Code(libc::ENOTDIR))?.inode),
            None => Start::Path(fs::read_link(call.real_path(at)).or(fail(libc::EBADF))?),
        })
    }

    /// Fails if `at` is a real descriptor, and no directory.
    fn check_start(&self, call: &Call<'_>, at: c_int) -> Result<()> {
        let is_real = at != AT_FDCWD && self.find(call, at).is_none();
        if is_real && !Path::new(&call.real_path(at)).is_dir() {
            return fail(libc::ENOTDIR);
        }
        Ok(())
    }

    /// The absolute path of the directory `at`.
    pub(crate) fn directory_at(&mut self, call: &Call<'_>, at: c_int) -> Result<PathBuf> {
        match self.start(call, at)? {
            Start::Own(inode) => self.path_at(&Location::of(inode)),
            Start::Path(path) => self.check_start(call, at).and(Ok(path)),
        }
    }

    /// What a descriptor of the caller stands for.
    pub(crate) fn found_at(&self, call: &Call<'_>, number: c_int) -> Found {
        match self.find(call, number) {
            Some((fd, Kind::Synthetic)) => {
                Found::Synthetic(self.open[&fd].listing.path.clone(), Entry::Directory(Vec::new()))
            }
            Some((fd, Kind::Terminal)) => {
                Found::Synthetic(self.path_of(fd).unwrap_or_default(), Entry::Terminal)
            }
            Some((fd, _)) => {
                self.open_file(fd).map_or(Found::Open(fd), |file| Found::Own(Location::of(file.inode)))
            }
            None => Found::Real(RealPath { path: PathBuf::new(), rewritten: None, is_by_link: false }),
        }
    }

    pub(crate) fn follow(
        &mut self,
        call: &Call<'_>,
        path: PathArgument,
        intent: Intent,
        follow: Follow,
    ) -> Result<Found> {
        self.resolve(call, path.at, &read_path(call, path)?, Some(path.position), intent, follow)
    }

    /// Like `follow`, for a call that takes `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
    pub(crate) fn follow_with(
        &mut self,
        call: &Call<'_>,
        path: PathArgument,
        intent: Intent,
        flags: c_int,
    ) -> Result<Found> {
        if flags & !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) != 0 {
            return fail(libc::EINVAL);
        }
        let mut given = read_path(call, path)?;
        if given.as_os_str().is_empty() && flags & AT_EMPTY_PATH != 0 {
            if path.at != AT_FDCWD {
                return Ok(self.found_at(call, path.at));
            }
            given.push(".");
        }
        let follow = if flags & AT_SYMLINK_NOFOLLOW == 0 { Follow::Always } else { Follow::BeforeSlash };
        self.resolve(call, path.at, &given, Some(path.position), intent, follow)
    }

    /// `position` is that of the path among the arguments.
    pub(crate) fn resolve(
        &mut self,
        call: &Call<'_>,
        at: c_int,
        given: &Path,
        position: Option<usize>,
        intent: Intent,
        follow: Follow,
    ) -> Result<Found> {
        if given.as_os_str().is_empty() {
            return fail(ENOENT);
        }
        if position.is_some() && given.as_os_str().len() >= libc::PATH_MAX as usize {
            return fail(libc::ENAMETOOLONG);
        }
        let start = if given.is_absolute() { Start::Path(PathBuf::new()) } else { self.start(call, at)? };
        let (from, path) = match &start {
            Start::Own(inode) => (Some(*inode), given.to_owned()),
            Start::Path(start) => (None, start.join(given)),
        };
        let starts_inside = from.is_some() || is_own(&path);
        let found = self.cross(call, from, path, intent, follow);
        let is_checked_by_linux =
            intent != Intent::Change && matches!(found, Ok(Found::Real(_))) && walks_trees(call.name);
        if given.is_relative() && !is_checked_by_linux {
            self.check_start(call, at)?;
        }
        let mut found = found?;
        if let Found::Real(real) = &mut found {
            let start = match start {
                Start::Own(inode) => self.path_at(&Location::of(inode))?,
                Start::Path(start) => start,
            };
            let whole = start.join(given);
            let is_elsewhere = plain(&whole) != real.path;
            // Linux knows neither the node's directories nor the synthetic ones.
            let has_unknown_start = from.is_some()
                || whole.starts_with(DATA)
                || starts_inside && !is_own(&real.path)
                || start.starts_with("/proc")
                || start.starts_with("/sys")
                || given.is_relative() && self.find(call, at).is_some();
            // After a symbolic link, `..` would lead Linux to a file that was not found safe to write.
            let may_stray =
                intent == Intent::Change && given.components().any(|part| part == Component::ParentDir);
            real.rewritten = position.filter(|_| is_elsewhere || has_unknown_start || may_stray);
            real.is_by_link = is_elsewhere && starts_inside;
        }
        Ok(found)
    }

    /// Follows a path through the node's own files and others by turns. Without `from`, it is absolute.
    fn cross(
        &mut self,
        call: &Call<'_>,
        mut from: Option<Inode>,
        mut path: PathBuf,
        intent: Intent,
        follow: Follow,
    ) -> Result<Found> {
        let real = |path| Ok(Found::Real(RealPath { path, rewritten: None, is_by_link: false }));
        let ends_in_slash = path.as_os_str().as_bytes().ends_with(b"/");
        let follows = ends_in_slash || matches!(follow, Follow::Always | Follow::WithoutSlash);
        for _ in 0..CROSSINGS_MAX {
            // A project may lie in `/tmp`, so this comes first.
            match from.map_or_else(|| self.overlaid(&plain(&path), intent), |_| Ok(None))? {
                Some(Overlaid::Found(found)) => return Ok(found),
                Some(Overlaid::Upper(upper)) => path = upper,
                None => {}
            }
            if from.is_some() || is_own(&path) {
                if ends_in_slash {
                    path.push("");
                }
                path = match self.walk(call, from.take(), &path, intent, follow)? {
                    Walked::Own(location) => return Ok(Found::Own(location)),
                    Walked::Shown(path) => return real(path),
                    Walked::Left(path) => plain(&path),
                };
                continue;
            }
            path = plain(&path);
            if is_own(&path) {
                continue;
            }
            if let Some((number, rest)) = descriptor_at(call, &path) {
                match self.find(call, number).and_then(|(fd, _)| self.open_file(fd)) {
                    Some(file) if !rest.as_os_str().is_empty() => {
                        from = Some(file.inode);
                        path = rest.to_path_buf();
                        continue;
                    }
                    Some(file) if follows => return Ok(Found::Own(Location::of(file.inode))),
                    Some(file) => {
                        return Ok(Found::Synthetic(
                            path,
                            Entry::Link(self.path_of(file.fd).unwrap_or_default()),
                        ));
                    }
                    // `open` copies the descriptor.
                    None if intent == Intent::Read => return real(path),
                    None => {}
                }
            }
            let entry = match intent {
                Intent::Read => self.entry_at(call, &path, Purpose::Open)?,
                Intent::Inspect => self.entry_at(call, &path, Purpose::Inspect)?,
                Intent::Change if terminals::is_below_directory(&path) => {
                    self.entry_at(call, &path, Purpose::Inspect)?
                }
                Intent::Change => Entry::Real,
            };
            match entry {
                Entry::Real => return real(path),
                Entry::RealAt(path) => return real(path),
                Entry::Link(target) if follows => path = path.join("..").join(target),
                entry => return Ok(Found::Synthetic(path, entry)),
            }
        }
        fail(libc::ELOOP)
    }

    fn walk(
        &mut self,
        call: &Call<'_>,
        from: Option<Inode>,
        path: &Path,
        intent: Intent,
        follow: Follow,
    ) -> Result<Walked> {
        let (missing, rest) =
            match self.on_files(|state| state.locate(from, path.as_os_str().as_bytes(), follow))? {
                Lookup::Inside(location) if location.exists() => return Ok(Walked::Own(location)),
                Lookup::Outside(path) => return Ok(Walked::Left(path_from(path))),
                Lookup::Inside(location) => (location, Vec::new()),
                Lookup::Broken { missing, rest } => (missing, rest),
            };
        let first = self.path_at(&missing)?;
        let whole = path_from([first.as_os_str().as_bytes(), &rest].concat());
        if let (Some(top), Some(own)) = (top(&first), first.parent()) {
            let note = format!("the host's {}", top.display());
            if intent == Intent::Change {
                // The program makes its own, so it does not need that.
                self.unavailable.remove(&note);
            } else if whole.symlink_metadata().is_ok() {
                let whole = plain(&whole);
                if !whole.starts_with(&first) {
                    return Ok(Walked::Left(whole));
                }
                if self.files.host_tmp.shows(&whole, own, call) {
                    self.unavailable.remove(&note);
                    return Ok(Walked::Shown(whole));
                }
                self.unavailable.extend((first == top).then_some(note));
            }
        }
        self.missed.retain(|known| *known != whole);
        if intent != Intent::Change {
            self.missed.truncate(MISSED_MAX - 1);
            self.missed.push_front(whole);
        }
        if rest.is_empty() { Ok(Walked::Own(missing)) } else { fail(ENOENT) }
    }
}
