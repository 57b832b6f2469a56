//! The structs that describe a file.

use crate::layout::{NOBODY, record};
use misrule_abi::Status;
use misrule_world::mix;
use std::mem::offset_of;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The timestamp of every file: the start of 2030, the earliest date that a clock starts at.
const CHANGED: u64 = 1_893_456_000;
/// No real device has this major number.
const MAJOR: u32 = 240;
const BLOCK: u32 = 4_096;

/// Only the owner has permissions, since some servers insist on that.
fn mode(status: Status) -> u32 {
    status.mode & !0o077
}

pub(crate) fn stat(status: Status) -> Vec<u8> {
    record!(libc::stat {
        st_dev: libc::makedev(MAJOR, 1),
        st_ino: status.inode,
        st_nlink: status.links,
        st_mode: mode(status),
        st_uid: NOBODY,
        st_gid: NOBODY,
        st_size: status.len,
        st_blksize: BLOCK,
        st_blocks: status.len.div_ceil(512),
        st_atime: CHANGED,
        st_mtime: CHANGED,
        st_ctime: CHANGED,
    })
}

pub(crate) fn statx(status: Status) -> Vec<u8> {
    record!(libc::statx {
        stx_mask: libc::STATX_BASIC_STATS | libc::STATX_BTIME,
        stx_blksize: BLOCK,
        stx_nlink: status.links,
        stx_uid: NOBODY,
        stx_gid: NOBODY,
        stx_mode: mode(status),
        stx_ino: status.inode,
        stx_size: status.len,
        stx_blocks: status.len.div_ceil(512),
        stx_atime.tv_sec: CHANGED,
        stx_btime.tv_sec: CHANGED,
        stx_ctime.tv_sec: CHANGED,
        stx_mtime.tv_sec: CHANGED,
        stx_dev_major: MAJOR,
        stx_dev_minor: 1,
    })
}

/// An ext4 of 64 GiB that is three quarters free.
pub(crate) fn statfs() -> Vec<u8> {
    record!(libc::statfs {
        f_type: libc::EXT4_SUPER_MAGIC,
        f_bsize: BLOCK,
        f_blocks: 4 << 22,
        f_bfree: 3 << 22,
        f_bavail: 3 << 22,
        f_files: 4 << 20,
        f_ffree: 3 << 20,
        f_namelen: 255,
        f_frsize: BLOCK,
    })
}

/// An entry of a directory, with the position of the next.
pub(crate) fn entry(name: &[u8], status: Status, next: usize) -> Vec<u8> {
    const NAME_AT: usize = offset_of!(libc::dirent64, d_name);
    let size = (NAME_AT + name.len() + 1).next_multiple_of(align_of::<libc::dirent64>());
    let file_type = status.mode >> libc::S_IFMT.trailing_zeros();
    let mut bytes =
        record!(libc::dirent64 { d_ino: status.inode, d_off: next, d_reclen: size, d_type: file_type });
    bytes.resize(size, 0);
    bytes[NAME_AT..][..name.len()].copy_from_slice(name);
    bytes
}

/// The status of a synthetic file. As in `/proc`, its size is 0.
pub(crate) fn synthetic(path: &Path, file_type: libc::mode_t) -> Status {
    let hash = path.as_os_str().as_bytes().iter().fold(0, |hash, byte| mix(hash ^ u64::from(*byte)));
    let permissions = if file_type == libc::S_IFREG { 0o444 } else { 0o555 };
    Status { mode: file_type | permissions, inode: hash >> 32 | 1, links: 1, ..Status::default() }
}
