//! Calls that take a path.

use super::Answer;
use crate::machine::Machine;
use crate::state::descriptors::Object;
use crate::state::files::{FileType, Follow, Mode, Place};
use crate::state::{Errno, State};
use misrule_abi::{self as abi, Error, FIRST_FD, OnPath};
use std::ffi::{CString, OsStr};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

impl Machine {
    pub(super) fn on_path(&self, given: abi::Place<'_>, call: OnPath<'_>) -> Answer {
        let only_reads = match call {
            OnPath::Open(flags) => flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) == 0,
            OnPath::Status(_) | OnPath::LinkStatus(_) | OnPath::ReadLink(_) | OnPath::Absolute(_) => true,
            _ => false,
        };
        match (given.at, given.path, &call) {
            (Some(..FIRST_FD), ..) if only_reads => return Err(Error::Real(None)),
            (_, b"/dev/stdout" | b"/dev/stderr", OnPath::Open(_)) => {
                return Err(Error::Real(Some(c"/dev/null".into())));
            }
            (_, b"/dev/null" | b"/dev/zero", OnPath::Open(_)) => {
                return Err(Error::Real(None));
            }
            (_, b"/dev/urandom" | b"/dev/random", OnPath::Open(_)) => {
                return Ok(self.with(|state| state.descriptors.add(Object::Random, false)));
            }
            _ => self.before_file_call(),
        }
        self.with(|state| match on_own_path(state, given, call) {
            Err(Error::Code(libc::ENOENT)) if only_reads && given.at.is_none() => {
                let real = state.files.shared.real(OsStr::from_bytes(given.path).as_ref());
                let Some(real) = real.and_then(|real| CString::new(real.into_os_string().into_vec()).ok())
                else {
                    // Only the first backtrace in a process looks for these paths, so they are not reported
                    // as missing.
                    let is_of_system =
                        [&b"/lib"[..], b"/proc/", b"/sys/"].iter().any(|start| given.path.starts_with(start));
                    if !is_of_system && !given.path.is_empty() {
                        state.files.missing = Some(String::from_utf8_lossy(given.path).into_owned());
                    }
                    return Err(Error::Code(libc::ENOENT));
                };
                Err(Error::Real(Some(real)))
            }
            answer => answer,
        })
    }
}

fn on_own_path(state: &mut State, given: abi::Place<'_>, call: OnPath<'_>) -> Answer {
    let at = place(state, given)?;
    let follow = |follows| if follows { Follow::Always } else { Follow::BeforeSlash };
    match call {
        OnPath::Open(flags) if flags & libc::O_TMPFILE == libc::O_TMPFILE => {
            return Err(Error::Code(libc::EOPNOTSUPP));
        }
        OnPath::Open(flags) => {
            let mode = Mode::of(flags);
            let follows = flags & libc::O_NOFOLLOW == 0 && !(mode.creates && mode.is_exclusive);
            let id = state.open_following(at, mode, follow(follows))?;
            return Ok(state.descriptors.add(Object::File(id), flags & libc::O_NONBLOCK != 0));
        }
        OnPath::Status(out) => *out = state.status(at)?,
        OnPath::LinkStatus(out) => *out = state.find(at, follow(false)).and_then(|it| state.status_of(it))?,
        OnPath::ReadLink(out) => {
            let found = state.walk(at, follow(false))?;
            *out = state.link_target(&found)?;
        }
        OnPath::Link { to, follows } => {
            let to = place(state, to)?;
            let inode = state.find(at, follow(follows))?;
            let to = state.walk(to, Follow::Never)?;
            state.link_at(inode, &to)?;
        }
        OnPath::Symlink([]) => return Err(Error::Code(libc::ENOENT)),
        OnPath::Symlink(target) => {
            let found = state.walk(at, Follow::Never)?;
            state.make_at(&found, FileType::Link, 0o777, target)?;
        }
        OnPath::Absolute(out) => {
            let found = state.walk(at, Follow::Always)?;
            state.existing(&found)?;
            *out = state.path_at(&found)?;
        }
        OnPath::MakeDirectory => state.make_directory(at)?,
        OnPath::Remove { is_directory: true } => state.remove_directory(at)?,
        OnPath::Remove { is_directory: false } => state.remove_file(at)?,
        OnPath::Rename { to, replaces } => state.rename(at, place(state, to)?, replaces)?,
        OnPath::SetTimes { times: [accessed, modified], follows } => {
            let inode = state.find(at, follow(follows))?;
            state.set_times(inode, accessed, modified)?;
        }
        OnPath::Touch => _ = state.status(at)?,
    }
    Ok(0)
}

fn place<'a>(state: &State, abi::Place { at, path }: abi::Place<'a>) -> Result<Place<'a>, Errno> {
    let at = match at.map(|fd| (fd, state.descriptors.object(fd))) {
        None => None,
        Some((..FIRST_FD, _)) => return Err(Errno(libc::EROFS)),
        Some((_, object)) => {
            Some(if let Object::File(id) = object? { id } else { return Err(Errno(libc::ENOTDIR)) })
        }
    };
    Ok(Place { at, path })
}

impl Mode {
    /// Reads the flags of `open`.
    pub fn of(flags: i32) -> Self {
        let has = |flag: i32| flags & flag != 0;
        Self {
            reads: flags & libc::O_ACCMODE != libc::O_WRONLY,
            writes: flags & libc::O_ACCMODE != libc::O_RDONLY,
            appends: has(libc::O_APPEND),
            truncates: has(libc::O_TRUNC),
            creates: has(libc::O_CREAT),
            is_exclusive: has(libc::O_EXCL),
            is_directory: has(libc::O_DIRECTORY),
            syncs: has(libc::O_DSYNC),
            syncs_metadata: flags & libc::O_SYNC == libc::O_SYNC,
        }
    }
}
