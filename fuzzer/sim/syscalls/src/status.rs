//! The structs that describe a file.

use crate::layout::{NOBODY, record};
use misrule_abi::Status;
use misrule_kernel::files::Device;
use misrule_world::mix;
use std::mem::offset_of;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The time of synthetic files: the start of 2030, the earliest date that a clock starts at.
const SYNTHETIC_TIME: i64 = 1_893_456_000 * SECOND;
pub(crate) const SECOND: i64 = 1_000_000_000;
/// The unit of `st_blocks`, and the alignment that `O_DIRECT` needs.
pub(crate) const SECTOR: u64 = 512;
/// No real device has this major number.
const MAJOR: u32 = 240;
const BLOCK: u32 = 4_096;

pub(crate) fn stat(status: Status) -> Vec<u8> {
    record!(libc::stat {
        st_dev: libc::makedev(MAJOR, status.device),
        st_ino: status.inode,
        st_nlink: status.links,
        st_mode: status.mode,
        st_uid: NOBODY,
        st_gid: NOBODY,
        st_size: status.len,
        st_blksize: BLOCK,
        st_blocks: status.allocated / SECTOR,
        st_atime: status.accessed.div_euclid(SECOND),
        st_atime_nsec: status.accessed.rem_euclid(SECOND),
        st_mtime: status.modified.div_euclid(SECOND),
        st_mtime_nsec: status.modified.rem_euclid(SECOND),
        st_ctime: status.changed.div_euclid(SECOND),
        st_ctime_nsec: status.changed.rem_euclid(SECOND),
    })
}

pub(crate) fn statx(status: Status) -> Vec<u8> {
    record!(libc::statx {
        stx_mask: libc::STATX_BASIC_STATS | libc::STATX_BTIME | libc::STATX_DIOALIGN,
        stx_blksize: BLOCK,
        stx_nlink: status.links,
        stx_uid: NOBODY,
        stx_gid: NOBODY,
        stx_mode: status.mode,
        stx_ino: status.inode,
        stx_size: status.len,
        stx_blocks: status.allocated / SECTOR,
        stx_atime.tv_sec: status.accessed.div_euclid(SECOND),
        stx_atime.tv_nsec: status.accessed.rem_euclid(SECOND),
        stx_btime.tv_sec: status.created.div_euclid(SECOND),
        stx_btime.tv_nsec: status.created.rem_euclid(SECOND),
        stx_ctime.tv_sec: status.changed.div_euclid(SECOND),
        stx_ctime.tv_nsec: status.changed.rem_euclid(SECOND),
        stx_mtime.tv_sec: status.modified.div_euclid(SECOND),
        stx_mtime.tv_nsec: status.modified.rem_euclid(SECOND),
        stx_dev_major: MAJOR,
        stx_dev_minor: status.device,
        stx_dio_mem_align: SECTOR,
        stx_dio_offset_align: SECTOR,
    })
}

/// The file system on the device with this minor number. It has 64 GiB, and is three quarters free.
pub(crate) fn statfs(device: u32) -> Vec<u8> {
    /// Says that `f_flags` is filled in.
    const ST_VALID: u64 = 0x20;
    let kind = match device {
        _ if device == Device::Disk as u32 => libc::EXT4_SUPER_MAGIC,
        _ if device == Device::Memory as u32 => libc::TMPFS_MAGIC,
        _ => libc::PROC_SUPER_MAGIC,
    };
    record!(libc::statfs64 {
        f_type: kind,
        f_flags: ST_VALID | libc::ST_NOATIME,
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
    let permissions = match file_type {
        libc::S_IFREG => 0o444,
        libc::S_IFCHR => 0o620,
        _ => 0o555,
    };
    Status {
        mode: file_type | permissions,
        inode: hash >> 32 | 1,
        links: 1,
        accessed: SYNTHETIC_TIME,
        modified: SYNTHETIC_TIME,
        changed: SYNTHETIC_TIME,
        ..Status::default()
    }
}
