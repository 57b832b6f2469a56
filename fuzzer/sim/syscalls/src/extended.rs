//! Extended attributes, as in `xattr(7)`. Only the node's files have any, and only those named `user.*`.

use crate::arguments::{Argument, InCwd, PathArgument, Registers};
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::layout::field;
use crate::lookup::{Found, Intent};
use crate::paths::changed_location;
use crate::state::SimulatedSyscalls;
use libc::{ENODATA, ERANGE, XATTR_CREATE, XATTR_REPLACE, c_int};
use misrule_kernel::files::{FileType, Follow};
use std::collections::BTreeMap;
use syscalls::Sysno as S;

const NAME_MAX: usize = 255;
/// The most bytes of one value, and of all names and values of a file.
const SIZE_MAX: usize = 64 << 10;

/// The file that a call is about. The first letter of the call's name says how it is given.
#[derive(Clone, Copy)]
pub(crate) enum Subject {
    Path(PathArgument, Follow),
    Open(c_int),
}

impl Argument for Subject {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(match registers.call.name {
            S::flistxattr | S::fgetxattr | S::fsetxattr | S::fremovexattr => Self::Open(registers.take()?),
            S::llistxattr | S::lgetxattr | S::lsetxattr | S::lremovexattr => {
                Self::Path(registers.take::<InCwd>()?.0, Follow::BeforeSlash)
            }
            _ => Self::Path(registers.take::<InCwd>()?.0, Follow::Always),
        })
    }
}

fn read_name(call: &Call<'_>, address: Address) -> Result<Vec<u8>> {
    let name = call.memory.text(address).ok_or(Error::Code(libc::EFAULT))?;
    if (1..=NAME_MAX).contains(&name.len()) { Ok(name) } else { fail(ERANGE) }
}

fn read_value(call: &Call<'_>, address: Address, size: usize) -> Result<Vec<u8>> {
    if size > SIZE_MAX { fail(libc::E2BIG) } else { call.bytes(address, size) }
}

/// A `posix_acl_xattr_entry`.
#[repr(C)]
struct ListEntry {
    tag: u16,
    permissions: u16,
    id: u32,
}

/// The permissions of an access control list that has entries only for the owner, the group and all others.
fn as_permissions(list: &[u8]) -> Option<u32> {
    const VERSION: u32 = 2;
    const OWNER_GROUP_OTHERS: [u16; 3] = [0x01, 0x04, 0x20];
    let entries =
        list.strip_prefix(&VERSION.to_le_bytes())?.as_chunks::<{ size_of::<ListEntry>() }>().0.iter();
    let is_plain = entries.clone().map(|entry| field!(entry, ListEntry, tag)).eq(OWNER_GROUP_OTHERS);
    is_plain.then(|| {
        entries.fold(0, |all, entry| all << 3 | u32::from(field!(entry, ListEntry, permissions) & 0o7))
    })
}

/// Without room, the caller asks only for the size.
fn give(call: &Call<'_>, bytes: &[u8], out: Address, room: usize) -> Result {
    match room {
        0 => Ok(count(bytes.len())),
        _ if room < bytes.len() => fail(ERANGE),
        _ => call.write(out, bytes).map(|()| count(bytes.len())),
    }
}

impl SimulatedSyscalls {
    pub(crate) fn listxattr(
        &mut self,
        call: &mut Call<'_>,
        file: Subject,
        out: Address,
        room: usize,
    ) -> Result {
        let found = self.find_subject(call, file)?;
        let names: Vec<u8> =
            self.extended(&found)?.into_keys().flat_map(|name| name.into_iter().chain([0])).collect();
        give(call, &names, out, room)
    }

    pub(crate) fn getxattr(
        &mut self,
        call: &mut Call<'_>,
        file: Subject,
        name: Address,
        out: Address,
        room: usize,
    ) -> Result {
        let found = self.find_subject(call, file)?;
        give(
            call,
            self.extended(&found)?.get(&read_name(call, name)?).ok_or(Error::Code(ENODATA))?,
            out,
            room,
        )
    }

    pub(crate) fn setxattr(
        &mut self,
        call: &mut Call<'_>,
        file: Subject,
        name: Address,
        value: Address,
        size: usize,
        flags: c_int,
    ) -> Result {
        let found = self.find_subject(call, file)?;
        self.change_extended(call, found, name, Some(read_value(call, value, size)?), flags)
    }

    pub(crate) fn removexattr(&mut self, call: &mut Call<'_>, file: Subject, name: Address) -> Result {
        let found = self.find_subject(call, file)?;
        self.change_extended(call, found, name, None, XATTR_REPLACE)
    }

    fn find_subject(&mut self, call: &mut Call<'_>, file: Subject) -> Result<Found> {
        match file {
            Subject::Path(path, follow) => self.follow(call, path, Intent::Inspect, follow),
            Subject::Open(number) => {
                if self.usable_file(call, number)?.is_none() {
                    call.check_open(number)?;
                }
                Ok(self.found_at(call, number))
            }
        }
    }

    fn extended(&self, found: &Found) -> Result<BTreeMap<Vec<u8>, Vec<u8>>> {
        match found {
            Found::Own(location) => {
                self.on_files(|state| state.existing(location).and_then(|inode| state.extended(inode)))
            }
            Found::Real(real) if real.is_missing() => fail(libc::ENOENT),
            Found::Real(_) | Found::Synthetic(..) | Found::Open(_) => Ok(BTreeMap::new()),
        }
    }

    /// Sets an attribute, or without a value removes it.
    fn change_extended(
        &mut self,
        call: &Call<'_>,
        found: Found,
        name: Address,
        value: Option<Vec<u8>>,
        flags: c_int,
    ) -> Result {
        if flags & !(XATTR_CREATE | XATTR_REPLACE) != 0 {
            return fail(libc::EINVAL);
        }
        let name = read_name(call, name)?;
        let mut all = self.extended(&found)?;
        let location = changed_location(found)?;
        let inode = self.on_files(|state| state.existing(&location))?;
        if name.starts_with(b"system.posix_acl_") && value.is_none() {
            return DONE;
        }
        // `cp -p` and `sed -i` set a mode in this way.
        if let Some(permissions) = value.as_deref().and_then(as_permissions)
            && name == b"system.posix_acl_access"
        {
            let mode = self.status_at(&location)?.mode & !0o777 | permissions;
            return self.on_files(|state| state.set_permissions(inode, mode)).and(DONE);
        }
        if !name.starts_with(b"user.") {
            let what = format!("the attribute {}", String::from_utf8_lossy(&name));
            return self.fail_as_unavailable(what, libc::EOPNOTSUPP);
        }
        if !matches!(self.on_files(|state| state.file_type(inode))?, FileType::Regular | FileType::Directory)
        {
            return fail(libc::EPERM);
        }
        self.on_files(|state| state.access(&location, libc::W_OK))?;
        match all.remove(&name) {
            Some(_) if flags & XATTR_CREATE != 0 => return fail(libc::EEXIST),
            None if flags & XATTR_REPLACE != 0 => return fail(ENODATA),
            _ => all.extend(value.map(|value| (name, value))),
        }
        if all.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() > SIZE_MAX {
            return fail(libc::ENOSPC);
        }
        self.on_files(|state| state.set_extended(inode, all))?;
        self.machine.with(|state| state.report_at(&location, inode, libc::IN_ATTRIB));
        DONE
    }
}
