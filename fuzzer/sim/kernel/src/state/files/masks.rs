//! The bits of `inotify(7)`. The crate `libc` has them only on Linux.

pub(super) const IN_ACCESS: u32 = 0x1;
pub(super) const IN_MODIFY: u32 = 0x2;
pub(super) const IN_ATTRIB: u32 = 0x4;
pub(super) const IN_CLOSE_WRITE: u32 = 0x8;
pub(super) const IN_CLOSE_NOWRITE: u32 = 0x10;
pub(super) const IN_MOVED_FROM: u32 = 0x40;
pub(super) const IN_MOVED_TO: u32 = 0x80;
pub(super) const IN_CREATE: u32 = 0x100;
pub(super) const IN_DELETE: u32 = 0x200;
pub(super) const IN_DELETE_SELF: u32 = 0x400;
pub(super) const IN_MOVE_SELF: u32 = 0x800;
pub(super) const IN_ALL_EVENTS: u32 = 0xfff;
pub(super) const IN_Q_OVERFLOW: u32 = 0x4000;
pub(super) const IN_IGNORED: u32 = 0x8000;
pub(super) const IN_EXCL_UNLINK: u32 = 0x400_0000;
pub(super) const IN_MASK_CREATE: u32 = 0x1000_0000;
pub(super) const IN_MASK_ADD: u32 = 0x2000_0000;
pub(super) const IN_ISDIR: u32 = 0x4000_0000;
pub(super) const IN_ONESHOT: u32 = 0x8000_0000;
