//! What a program can learn of how a file is kept: its handle, and its pages in the cache.

use crate::arguments::PathArgument;
use crate::call::{Address, Call, DONE, Result, fail};
use crate::lookup::{Found, Intent};
use crate::state::SimulatedSyscalls;
use crate::status;
use libc::{AT_EMPTY_PATH, AT_SYMLINK_FOLLOW, EINVAL, c_int};
use misrule_kernel::files::FileType;
use misrule_world::PAGE;

/// The caller only wants to compare the handle, which each file system allows.
const AT_HANDLE_FID: c_int = 0x200;
const AT_HANDLE_CONNECTABLE: c_int = 0x2;
/// `MAX_HANDLE_SZ`, and the size and the type of ext4's handles: an inode number and a generation.
const ROOM_MAX: u32 = 128;
const SIZE: u32 = 8;
const TYPE: u32 = 1;

impl SimulatedSyscalls {
    /// Only a privileged process could open a file by its handle.
    pub(crate) fn name_to_handle_at(
        &mut self,
        call: &mut Call<'_>,
        path: PathArgument,
        handle: Address,
        mount: Address,
        flags: c_int,
    ) -> Result {
        let either = if flags & AT_HANDLE_CONNECTABLE == 0 { AT_HANDLE_FID | AT_EMPTY_PATH } else { 0 };
        if flags & !(AT_SYMLINK_FOLLOW | AT_HANDLE_CONNECTABLE | either) != 0 {
            return fail(EINVAL);
        }
        let stays = if flags & AT_SYMLINK_FOLLOW == 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
        let status = match self.follow_with(call, path, Intent::Inspect, flags & AT_EMPTY_PATH | stays)? {
            Found::Own(location) => self.status_at(&location)?,
            Found::Synthetic(path, entry) if flags & AT_HANDLE_FID != 0 => {
                status::synthetic(&path, entry.file_type())
            }
            Found::Real(real) if real.is_missing() => return fail(libc::ENOENT),
            Found::Real(_) => return self.fail_as_unavailable(call.name.to_string(), libc::EOPNOTSUPP),
            Found::Synthetic(..) | Found::Open(_) => return fail(libc::EOPNOTSUPP),
        };
        let room = u32::from_le_bytes(call.array(handle)?);
        if room > ROOM_MAX {
            return fail(EINVAL);
        }
        // The ID of a mount in `/proc/self/mountinfo` is the number of its device.
        call.write(mount, &status.device.to_le_bytes())?;
        if room < SIZE {
            return call.write(handle, &SIZE.to_le_bytes()).and(fail(libc::EOVERFLOW));
        }
        call.write(handle, [SIZE, TYPE, status.inode as u32, 0].map(u32::to_le_bytes).as_flattened())
            .and(DONE)
    }

    /// All data of a node's file counts as cached and clean.
    pub(crate) fn cachestat(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        range: Address,
        out: Address,
        flags: u32,
    ) -> Result {
        let file = self.usable_file(call, number)?;
        let Some(file) = file.filter(|file| file.file_type == FileType::Regular) else {
            return self.fail_as_unavailable(call.name.to_string(), libc::ENOSYS);
        };
        let mut start = u64::from_le_bytes(call.array(range)?);
        let end = match u64::from_le_bytes(call.array(range + 8)?) {
            _ if flags != 0 => return fail(EINVAL),
            0 => u64::MAX,
            length => start.saturating_add(length),
        };
        let end = end.min(self.status_of(file.fd)?.len);
        let mut pages = 0;
        while start < end
            && let Some(data) = self.on_files(|state| state.next_data(file.inode, start))?
            && data.start < end
        {
            pages += data.end.min(end).div_ceil(PAGE.into()) - data.start / u64::from(PAGE);
            start = data.end;
        }
        call.write(out, [pages, 0, 0, 0, 0].map(u64::to_le_bytes).as_flattened()).and(DONE)
    }
}
