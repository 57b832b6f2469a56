//! A set of semaphores.

use super::{Object, Reply};
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::layout::{field, record};
use libc::{EAGAIN, EINVAL, ERANGE, c_int, sembuf, semid_ds};
use std::collections::BTreeMap;

pub(crate) const VALUE_MAX: c_int = 32_767;

#[derive(Clone, Copy, Default)]
pub(crate) struct Semaphore {
    pub(crate) value: c_int,
    pub(crate) last_user: u32,
}

#[derive(Clone, Default)]
pub(crate) struct Set {
    pub(crate) semaphores: Vec<Semaphore>,
    /// What the end of a process adds to the semaphore at a position, for `SEM_UNDO`.
    pub(crate) adjustments: BTreeMap<(u32, usize), c_int>,
    pub(crate) used: u64,
}

#[derive(Clone)]
pub(crate) struct Operation {
    pub(crate) position: usize,
    change: c_int,
    pub(crate) flags: c_int,
}

impl Operation {
    pub(crate) fn any_changes(all: &[Self]) -> bool {
        all.iter().any(|it| it.change != 0)
    }

    pub(crate) fn of(bytes: &[u8]) -> Self {
        Self {
            position: field!(bytes, sembuf, sem_num).into(),
            change: field!(bytes, sembuf, sem_op).into(),
            flags: field!(bytes, sembuf, sem_flg).into(),
        }
    }
}

impl Set {
    /// Carries out all operations. Returns false, and carries out none, if the caller must wait.
    fn apply(&mut self, process: u32, operations: &[Operation]) -> Result<bool> {
        let mut values = BTreeMap::new();
        for &Operation { position, change, flags } in operations {
            let value = values.entry(position).or_insert(self.semaphores[position].value);
            if change == 0 && *value != 0 || *value + change < 0 {
                return if flags & libc::IPC_NOWAIT == 0 { Ok(false) } else { fail(EAGAIN) };
            }
            *value += change;
            if *value > VALUE_MAX {
                return fail(ERANGE);
            }
        }
        for (position, value) in values {
            self.semaphores[position] = Semaphore { value, last_user: process };
        }
        for operation in operations.iter().filter(|it| it.flags & libc::SEM_UNDO != 0) {
            let adjustment = self.adjustments.entry((process, operation.position)).or_default();
            *adjustment = adjustment.saturating_sub(operation.change);
        }
        Ok(true)
    }

    /// Sets the semaphores from this position on.
    pub(crate) fn assign(&mut self, process: u32, first: usize, values: &[c_int]) -> Result<()> {
        if values.iter().any(|value| !(0..=VALUE_MAX).contains(value)) {
            return fail(ERANGE);
        }
        for (semaphore, value) in self.semaphores[first..].iter_mut().zip(values) {
            *semaphore = Semaphore { value: *value, last_user: process };
        }
        self.adjustments.retain(|(_, position), _| !(first..first + values.len()).contains(position));
        Ok(())
    }
}

impl Object<Set> {
    /// `None` if the caller must wait.
    pub(crate) fn operate(&mut self, process: u32, date: u64, all: &[Operation]) -> Result<Option<Reply>> {
        if !self.body.apply(process, all)? {
            return Ok(None);
        }
        self.body.used = date;
        Ok(Some(Reply::Done))
    }

    /// The commands of `semctl` that only read.
    pub(crate) fn inspect(&self, call: &Call<'_>, position: usize, command: c_int, out: Address) -> Result {
        let all = &self.body.semaphores;
        let bytes = match (command, all.get(position)) {
            (libc::GETVAL, Some(semaphore)) => return Ok(count(semaphore.value as usize)),
            (libc::GETPID, Some(semaphore)) => return Ok(count(semaphore.last_user as usize)),
            (libc::GETALL, _) => all.iter().flat_map(|it| (it.value as u16).to_le_bytes()).collect(),
            (libc::IPC_STAT, _) => self.status(record!(semid_ds {
                sem_otime: self.body.used,
                sem_ctime: self.changed,
                sem_nsems: all.len()
            })),
            _ => return fail(EINVAL),
        };
        call.write(out, &bytes).and(DONE)
    }

    /// `SETVAL` and `SETALL`.
    pub(crate) fn assign(
        &mut self,
        call: &Call<'_>,
        position: usize,
        command: c_int,
        argument: u64,
    ) -> Result<()> {
        let size = self.body.semaphores.len();
        if command == libc::SETALL {
            let bytes = call.bytes(argument, size * size_of::<u16>())?;
            let values: Vec<_> =
                bytes.as_chunks().0.iter().map(|it| u16::from_le_bytes(*it).into()).collect();
            return self.body.assign(call.process, 0, &values);
        }
        if position < size {
            self.body.assign(call.process, position, &[argument as c_int])
        } else {
            fail(EINVAL)
        }
    }
}
