//! The objects of System V that a node has, and what all their kinds share.

pub(crate) mod queues;
pub(crate) mod segments;
pub(crate) mod semaphores;
pub(crate) mod waits;

use crate::call::{Address, Call, Error, Result, fail};
use crate::layout::{NOBODY, field, record};
use libc::{IPC_CREAT, IPC_EXCL, IPC_PRIVATE, c_int, ipc_perm};
use misrule_tracer::Memory;
use std::collections::BTreeMap;

pub(crate) const READ: u32 = 0o400;
pub(crate) const WRITE: u32 = 0o200;
const PERMISSIONS: u32 = 0o777;
/// The user and the group of the owner and of the creator.
pub(crate) const OWNERS: [u64; 4] = [NOBODY as u64; 4];

/// The objects that all programs of a node share.
#[derive(Clone, Default)]
pub(crate) struct Ipc {
    pub(crate) sets: Table<semaphores::Set>,
    pub(crate) queues: Table<queues::Queue>,
    /// The calls that wait for any of them, oldest first.
    pub(crate) waiters: Vec<waits::Waiter>,
    /// The time of the last request, which the calls that it completes share.
    pub(crate) date: u64,
}

#[derive(Clone)]
pub(crate) struct Object<T> {
    pub(crate) key: c_int,
    pub(crate) mode: u32,
    /// In seconds since 1970, like the other times of these objects.
    pub(crate) changed: u64,
    pub(crate) body: T,
}

impl<T> Object<T> {
    /// The user of all programs owns all objects.
    pub(crate) fn permit(&mut self, wanted: u32) -> Result<&mut Self> {
        if self.mode & wanted == wanted { Ok(self) } else { fail(libc::EACCES) }
    }

    /// Fills in the `ipc_perm` with which the status of each kind of object starts.
    pub(crate) fn status(&self, mut status: Vec<u8>) -> Vec<u8> {
        let owner = record!(ipc_perm {
            __key: self.key,
            uid: NOBODY,
            gid: NOBODY,
            cuid: NOBODY,
            cgid: NOBODY,
            mode: self.mode
        });
        status[..owner.len()].copy_from_slice(&owner);
        status
    }

    /// `IPC_SET`. The owner stays.
    pub(crate) fn set_mode(&mut self, call: &Call<'_>, status: Address, date: u64) -> Result<()> {
        let mode = field!(call.record::<ipc_perm>(status)?, ipc_perm, mode);
        self.mode = self.mode & !PERMISSIONS | u32::from(mode) & PERMISSIONS;
        self.changed = date;
        Ok(())
    }
}

/// How a call has ended.
#[derive(Clone)]
pub(crate) enum Reply {
    Done,
    Failed(c_int),
    /// The type and the text of a message, and where they go.
    Message(Address, i64, Vec<u8>),
}

impl Reply {
    /// Returns the result of the call.
    pub(crate) fn hand_over(self, memory: Memory) -> Result<i64> {
        match self {
            Self::Done => Ok(0),
            Self::Failed(code) => fail(code),
            Self::Message(out, kind, text) => {
                let written = memory.write(out, &[&kind.to_le_bytes(), &text[..]].concat());
                written.map(|()| text.len() as i64).ok_or(Error::Code(libc::EFAULT))
            }
        }
    }
}

/// The objects of one kind. No ID is used twice.
#[derive(Clone)]
pub(crate) struct Table<T> {
    pub(crate) objects: BTreeMap<c_int, Object<T>>,
    ids: BTreeMap<c_int, c_int>,
    next_id: c_int,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self { objects: BTreeMap::new(), ids: BTreeMap::new(), next_id: 0 }
    }
}

impl<T> Table<T> {
    /// The ID that a call such as `semget` finds. `None` if the call is to make an object.
    pub(crate) fn find(&self, key: c_int, flags: c_int) -> Result<Option<c_int>> {
        match self.ids.get(&key) {
            Some(_) if flags & (IPC_CREAT | IPC_EXCL) == IPC_CREAT | IPC_EXCL => fail(libc::EEXIST),
            None if flags & IPC_CREAT == 0 && key != IPC_PRIVATE => fail(libc::ENOENT),
            id => Ok(id.copied()),
        }
    }

    pub(crate) fn add(&mut self, key: c_int, flags: c_int, date: u64, most: usize, body: T) -> Result<c_int> {
        if self.objects.len() >= most {
            return fail(libc::ENOSPC);
        }
        let id = self.next_id;
        self.next_id += 1;
        self.objects.insert(id, Object { key, mode: flags as u32 & PERMISSIONS, changed: date, body });
        self.ids.extend((key != IPC_PRIVATE).then_some((key, id)));
        Ok(id)
    }

    pub(crate) fn get(&mut self, id: c_int) -> Result<&mut Object<T>> {
        self.objects.get_mut(&id).ok_or(Error::Code(libc::EINVAL))
    }

    /// Like `get`, for a call that may have waited while the object was removed.
    fn awaited(&mut self, id: c_int) -> Result<&mut Object<T>> {
        self.get(id).or(fail(libc::EIDRM))
    }

    /// Frees the key of an object.
    pub(crate) fn hide(&mut self, id: c_int) -> Result<()> {
        let key = std::mem::replace(&mut self.get(id)?.key, IPC_PRIVATE);
        self.ids.remove(&key);
        Ok(())
    }

    pub(crate) fn remove(&mut self, id: c_int) -> Result<()> {
        self.hide(id).map(|()| _ = self.objects.remove(&id))
    }

    /// A file of `/proc/sysvipc`. `values` gives the columns after `perms` that the heading names.
    pub(crate) fn listing(&self, heading: &str, values: impl Fn(c_int, &Object<T>) -> Vec<u64>) -> String {
        let row = |(id, it): (&c_int, &Object<T>)| {
            let values: Vec<_> = values(*id, it).iter().map(|value| format!("{value:10}")).collect();
            format!("{:10} {id:10} {:5o} {}\n", it.key, it.mode, values.join(" "))
        };
        std::iter::once(format!("{heading}\n")).chain(self.objects.iter().map(row)).collect()
    }
}
