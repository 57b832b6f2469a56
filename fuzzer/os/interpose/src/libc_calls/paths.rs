//! Calls on paths and directories.

use super::descriptors::{on, status};
use super::refused::STREAMS;
use super::times::{new_times, seconds_and_rest};
use super::{Returned, ask, is_simulated, room};
use crate::kernel;
use libc::{
    AT_FDCWD, AT_SYMLINK_NOFOLLOW, DIR, c_char, c_int, c_uint, c_void, dirent64, mode_t, off_t, size_t,
    ssize_t,
};
use misrule_abi::{Call, Error, OnDescriptor, OnPath, Place, Status};
use std::ffi::CStr;
use std::ptr;

/// Whether an `open` with these flags may make a file, and so has a mode.
fn creates(flags: c_int) -> bool {
    flags & libc::O_CREAT != 0 || flags & libc::O_TMPFILE == libc::O_TMPFILE
}

simulate! {
    open | open64: (path: *const c_char, flags: c_int; mode: mode_t, if creates(flags)) -> c_int, {
        reads path as "File::open", if kernel::is_present() => at(AT_FDCWD, path, OnPath::Open(flags))
    }
    openat | openat64: (
        folder: c_int, path: *const c_char, flags: c_int; mode: mode_t, if creates(flags)
    ) -> c_int, {
        reads path as "File::open", if kernel::is_present() => at(folder, path, OnPath::Open(flags))
    }
    // An old libc lacks these as functions, so they go to Linux directly.
    statx: (folder: c_int, path: *const c_char, flags: c_int, mask: c_uint, out: *mut libc::statx) -> c_int, {
        reads path as "fs::metadata",
        else libc::syscall(libc::SYS_statx, folder, path, flags, mask, out) as c_int,
        if kernel::is_present() && !path.is_null() => put_statx(status_with(folder, path, flags)?, out)
    }
    fstatat | fstatat64: (folder: c_int, path: *const c_char, out: *mut libc::stat, flags: c_int) -> c_int, {
        reads path as "fs::metadata",
        else libc::syscall(libc::SYS_newfstatat, folder, path, out, flags) as c_int,
        if kernel::is_present() => put_stat(status_with(folder, path, flags)?, out)
    }
    stat | stat64: (path: *const c_char, out: *mut libc::stat) -> c_int, {
        reads path as "fs::metadata", else fstatat(AT_FDCWD, path, out, 0),
        if kernel::is_present() => put_stat(status_at(AT_FDCWD, path)?, out)
    }
    lstat | lstat64: (path: *const c_char, out: *mut libc::stat) -> c_int, {
        reads path as "fs::metadata", else fstatat(AT_FDCWD, path, out, AT_SYMLINK_NOFOLLOW),
        if kernel::is_present() => put_stat(status_with(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW)?, out)
    }
    fstat | fstat64: (fd: c_int, out: *mut libc::stat) -> c_int, {
        else libc::syscall(libc::SYS_fstat, fd, out) as c_int,
        if is_simulated(fd) => put_stat(status(fd)?, out)
    }
    eaccess | euidaccess: (path: *const c_char, mode: c_int) -> c_int, {
        reads path as "access", if kernel::is_present() => status_at(AT_FDCWD, path).map(|_| 0)
    }
    access: (path: *const c_char, mode: c_int) -> c_int, {
        reads path as "access", if kernel::is_present() => status_at(AT_FDCWD, path).map(|_| 0)
    }
    readlink: (path: *const c_char, out: *mut c_char, count: size_t) -> ssize_t, {
        reads path as "fs::read_link",
        if kernel::is_present() => read_link(AT_FDCWD, path, out, count)
    }
    faccessat: (folder: c_int, path: *const c_char, mode: c_int, flags: c_int) -> c_int, {
        reads path as "access", if kernel::is_present() => status_at(folder, path).map(|_| 0)
    }
    readlinkat: (folder: c_int, path: *const c_char, out: *mut c_char, count: size_t) -> ssize_t, {
        reads path as "fs::read_link",
        if kernel::is_present() => read_link(folder, path, out, count)
    }
    // Before libc 2.36, `dlsym` finds an old `realpath` that takes no null.
    realpath: (path: *const c_char, out: *mut c_char) -> *mut c_char, {
        reads path as "fs::canonicalize", else real_path(path, out),
        if kernel::is_present() => absolute(path, out, libc::PATH_MAX as usize)
    }
    getcwd: (out: *mut c_char, count: size_t) -> *mut c_char, {
        if kernel::is_present() => absolute(c".".as_ptr(), out, count)
    }

    mkdir: (path: *const c_char, mode: mode_t) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::MakeDirectory)
    }
    mkdirat: (folder: c_int, path: *const c_char, mode: mode_t) -> c_int, {
        if kernel::is_present() => at(folder, path, OnPath::MakeDirectory)
    }
    rmdir: (path: *const c_char) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Remove { is_directory: true })
    }
    unlink: (path: *const c_char) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Remove { is_directory: false })
    }
    unlinkat: (folder: c_int, path: *const c_char, flags: c_int) -> c_int, {
        if kernel::is_present() => {
            at(folder, path, OnPath::Remove { is_directory: flags & libc::AT_REMOVEDIR != 0 })
        }
    }
    rename: (path: *const c_char, to: *const c_char) -> c_int, {
        if kernel::is_present() => rename_at(AT_FDCWD, path, AT_FDCWD, to, 0)
    }
    renameat: (folder: c_int, path: *const c_char, into: c_int, to: *const c_char) -> c_int, {
        if kernel::is_present() => rename_at(folder, path, into, to, 0)
    }
    renameat2: (folder: c_int, path: *const c_char, into: c_int, to: *const c_char, flags: c_uint) -> c_int, {
        if kernel::is_present() => rename_at(folder, path, into, to, flags)
    }
    link: (path: *const c_char, to: *const c_char) -> c_int, {
        if kernel::is_present() => {
            at(AT_FDCWD, path, OnPath::Link { to: place(AT_FDCWD, to), follows: false })
        }
    }
    linkat: (folder: c_int, path: *const c_char, into: c_int, to: *const c_char, flags: c_int) -> c_int, {
        if kernel::is_present() => {
            let follows = flags & libc::AT_SYMLINK_FOLLOW != 0;
            at(folder, path, OnPath::Link { to: place(into, to), follows })
        }
    }
    symlink: (target: *const c_char, path: *const c_char) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Symlink(CStr::from_ptr(target).to_bytes()))
    }
    symlinkat: (target: *const c_char, folder: c_int, path: *const c_char) -> c_int, {
        if kernel::is_present() => at(folder, path, OnPath::Symlink(CStr::from_ptr(target).to_bytes()))
    }
    chmod: (path: *const c_char, mode: mode_t) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Touch)
    }
    truncate | truncate64: (path: *const c_char, len: off_t) -> c_int, {
        if kernel::is_present() => {
            let len = super::descriptors::offset(len)?;
            let fd = c_int::of(at(AT_FDCWD, path, OnPath::Open(libc::O_WRONLY))?);
            on(fd, OnDescriptor::SetLen(len)).and(on(fd, OnDescriptor::Close))
        }
    }

    opendir: (path: *const c_char) -> *mut DIR, {
        reads path as "fs::read_dir",
        if kernel::is_present() => {
            Listing::open(c_int::of(at(AT_FDCWD, path, OnPath::Open(libc::O_DIRECTORY))?))
        }
    }
    fdopendir: (fd: c_int) -> *mut DIR, { if is_simulated(fd) => Listing::open(fd) }
    readdir | readdir64: (folder: *mut DIR) -> *mut dirent64, {
        if Listing::is(folder) => Ok((*folder.cast::<Listing>()).next().expose_provenance())
    }
    closedir: (folder: *mut DIR) -> c_int, {
        if Listing::is(folder) => {
            on(Box::from_raw(folder.cast::<Listing>()).fd, OnDescriptor::Close).or(Ok(0))
        }
    }
    rewinddir: (folder: *mut DIR) -> c_int, { if Listing::is(folder) => (*folder.cast::<Listing>()).rewind() }
    seekdir | telldir | readdir_r | readdir64_r: (
        folder: *mut DIR, second: size_t, third: size_t
    ) -> ssize_t, {
        if Listing::is(folder) => Err(Error::Unsupported("this way to read a directory"))
    }

    lutimes | lchmod: (path: *const c_char, second: size_t) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Touch)
    }
    chown | lchown | utimes | utime: (path: *const c_char, second: size_t, third: size_t) -> c_int, {
        if kernel::is_present() => at(AT_FDCWD, path, OnPath::Touch)
    }
    utimensat: (folder: c_int, path: *const c_char, given: *const libc::timespec, flags: c_int) -> c_int, {
        if kernel::is_present() && !path.is_null() => new_times(given).and_then(|times| {
            at(folder, path, OnPath::SetTimes { times, follows: flags & libc::AT_SYMLINK_NOFOLLOW == 0 })
        })
    }
    fchmodat | fchownat: (
        folder: c_int, path: *const c_char, third: size_t, fourth: size_t, fifth: size_t
    ) -> c_int, {
        if kernel::is_present() && !path.is_null() => at(folder, path, OnPath::Touch)
    }
    __open_2 | __open64_2: (path: *const c_char, flags: c_int) -> c_int, {
        reads path as "File::open", if kernel::is_present() => at(AT_FDCWD, path, OnPath::Open(flags))
    }
    fopen | fopen64: (path: *const c_char, mode: *const c_char) -> *mut c_void, {
        reads path as "fopen", if kernel::is_present() => match status_at(AT_FDCWD, path) {
            Err(other) if CStr::from_ptr(mode).to_bytes().iter().all(|letter| b"rbe".contains(letter)) => {
                Err(other)
            }
            _ => Err(STREAMS),
        }
    }
    creat | creat64: (path: *const c_char, mode: mode_t) -> c_int, {
        if kernel::is_present() => {
            at(AT_FDCWD, path, OnPath::Open(libc::O_WRONLY | libc::O_CREAT | libc::O_TRUNC))
        }
    }
}

/// # Safety
/// The path must be a string that outlives the result.
unsafe fn place<'a>(folder: c_int, path: *const c_char) -> Place<'a> {
    // SAFETY: as the caller says.
    let path = unsafe { CStr::from_ptr(path) }.to_bytes();
    Place { at: Some(folder).filter(|folder| *folder != AT_FDCWD && !path.starts_with(b"/")), path }
}

/// # Safety
/// The path must be a string.
unsafe fn at(folder: c_int, path: *const c_char, call: OnPath<'_>) -> Result<usize, Error> {
    // SAFETY: as the caller says.
    ask(Call::Path(unsafe { place(folder, path) }, call))
}

/// # Safety
/// The paths must be strings.
unsafe fn rename_at(
    folder: c_int,
    path: *const c_char,
    into: c_int,
    to: *const c_char,
    flags: c_uint,
) -> Result<usize, Error> {
    if flags & !libc::RENAME_NOREPLACE != 0 {
        return Err(Error::Unsupported("swapping two names"));
    }
    // SAFETY: as the caller says.
    unsafe { at(folder, path, OnPath::Rename { to: place(into, to), replaces: flags == 0 }) }
}

/// # Safety
/// The path must be a string, and `out` this large.
unsafe fn read_link(
    folder: c_int,
    path: *const c_char,
    out: *mut c_char,
    count: usize,
) -> Result<usize, Error> {
    let mut target = Vec::new();
    // SAFETY: as the caller says.
    unsafe {
        at(folder, path, OnPath::ReadLink(&mut target))?;
        target.truncate(count);
        room(out.cast(), target.len()).write_copy_of_slice(&target);
    }
    Ok(target.len())
}

/// # Safety
/// The path must be a string.
unsafe fn status_at(folder: c_int, path: *const c_char) -> Result<Status, Error> {
    // SAFETY: as the caller says.
    unsafe { status_with(folder, path, 0) }
}

/// An empty path stands for the descriptor itself.
///
/// # Safety
/// The path must be a string.
unsafe fn status_with(folder: c_int, path: *const c_char, flags: c_int) -> Result<Status, Error> {
    // SAFETY: as the caller says.
    let place = unsafe { place(folder, path) };
    if let (Some(fd), []) = (place.at, place.path) {
        return if is_simulated(fd) { status(fd) } else { Err(Error::Real(None)) };
    }
    let mut status = Status::default();
    let call = if flags & AT_SYMLINK_NOFOLLOW == 0 { OnPath::Status } else { OnPath::LinkStatus };
    ask(Call::Path(place, call(&mut status)))?;
    Ok(status)
}

const BLOCK: u32 = 4096;

/// # Safety
/// There must be room for the result.
#[expect(clippy::unnecessary_wraps, reason = "it ends a call")]
unsafe fn put_stat(status: Status, out: *mut libc::stat) -> Result<usize, Error> {
    // SAFETY: as the caller says; zeros are valid in every field.
    let out = unsafe {
        out.write_bytes(0, 1);
        &mut *out
    };
    out.st_mode = status.mode;
    out.st_dev = libc::makedev(0, status.device);
    out.st_ino = status.inode;
    out.st_nlink = status.links.into();
    out.st_size = status.len.cast_signed();
    out.st_blocks = status.len.div_ceil(512).cast_signed();
    out.st_blksize = BLOCK.cast_signed().into();
    (out.st_atime, out.st_atime_nsec) = seconds_and_rest(status.accessed);
    (out.st_mtime, out.st_mtime_nsec) = seconds_and_rest(status.modified);
    (out.st_ctime, out.st_ctime_nsec) = seconds_and_rest(status.changed);
    Ok(0)
}

/// # Safety
/// There must be room for the result.
#[expect(clippy::unnecessary_wraps, reason = "it ends a call")]
unsafe fn put_statx(status: Status, out: *mut libc::statx) -> Result<usize, Error> {
    // SAFETY: as the caller says; zeros are valid in every field.
    let out = unsafe {
        out.write_bytes(0, 1);
        &mut *out
    };
    out.stx_mask = libc::STATX_BASIC_STATS | libc::STATX_BTIME;
    out.stx_blksize = BLOCK;
    out.stx_mode = status.mode as u16;
    out.stx_dev_minor = status.device;
    out.stx_ino = status.inode;
    out.stx_nlink = status.links;
    out.stx_size = status.len;
    out.stx_blocks = status.len.div_ceil(512);
    for (field, time) in [
        (&mut out.stx_atime, status.accessed),
        (&mut out.stx_btime, status.created),
        (&mut out.stx_ctime, status.changed),
        (&mut out.stx_mtime, status.modified),
    ] {
        let (seconds, rest) = seconds_and_rest(time);
        field.tv_sec = seconds;
        field.tv_nsec = rest.unsigned_abs() as u32;
    }
    Ok(0)
}

/// Writes the absolute form of a path to `out`, or to a new block if that is null.
///
/// # Safety
/// The path must be a string, and `out` null or this large.
unsafe fn absolute(path: *const c_char, out: *mut c_char, count: usize) -> Result<usize, Error> {
    let mut whole = Vec::new();
    // SAFETY: as the caller says, and the text ends with a null byte.
    unsafe {
        at(AT_FDCWD, path, OnPath::Absolute(&mut whole))?;
        whole.push(0);
        if out.is_null() {
            return Ok(libc::strdup(whole.as_ptr().cast()).expose_provenance());
        }
        let start = room(out.cast(), count).get_mut(..whole.len()).ok_or(Error::Code(libc::ERANGE))?;
        start.write_copy_of_slice(&whole);
    }
    Ok(out.expose_provenance())
}

/// Libc's `realpath`.
///
/// # Safety
/// As for `realpath`.
unsafe fn real_path(path: *const c_char, out: *mut c_char) -> *mut c_char {
    if out.is_null() {
        next!(canonicalize_file_name(path: *const c_char) -> *mut c_char)
    } else {
        next!(realpath(path: *const c_char, out: *mut c_char) -> *mut c_char)
    }
}

/// A `DIR` of the simulated disk. Like libc's it begins with its descriptor, so `dirfd` works on both.
#[repr(C)]
struct Listing {
    fd: c_int,
    left: std::vec::IntoIter<(Vec<u8>, Status)>,
    last: dirent64,
}

impl Listing {
    fn open(fd: c_int) -> Result<usize, Error> {
        // SAFETY: zeros are valid in every field.
        let mut listing = Self { fd, left: Vec::new().into_iter(), last: unsafe { std::mem::zeroed() } };
        listing.rewind()?;
        Ok(Box::into_raw(Box::new(listing)).expose_provenance())
    }

    fn rewind(&mut self) -> Result<usize, Error> {
        let mut entries = Vec::new();
        on(self.fd, OnDescriptor::List(&mut entries))?;
        self.left = entries.into_iter();
        Ok(0)
    }

    /// # Safety
    /// The pointer must be null, or an open `DIR` of either kind.
    unsafe fn is(folder: *mut DIR) -> bool {
        // SAFETY: as the caller says.
        !folder.is_null() && is_simulated(unsafe { libc::dirfd(folder) })
    }

    fn next(&mut self) -> *mut dirent64 {
        let Some((name, status)) = self.left.next() else { return ptr::null_mut() };
        let last = &mut self.last;
        // The type is the upper four bits of the mode.
        last.d_ino = status.inode;
        last.d_type = (status.mode >> 12) as u8;
        last.d_reclen = size_of::<dirent64>() as u16;
        last.d_name.fill(0);
        last.d_name.iter_mut().zip(name).for_each(|(out, byte)| *out = c_char::from_ne_bytes([byte]));
        last
    }
}
