//! Sets of semaphores.

use super::waits::{Reply, Request};
use super::{Object, READ, WRITE};
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::layout::{field, record};
use crate::polls::Timeout;
use crate::state::SimulatedSyscalls;
use libc::{EAGAIN, EINVAL, ERANGE, c_int, sembuf, semid_ds};
use std::collections::BTreeMap;

/// The defaults of `kernel.sem`: the semaphores of a set, the operations of a call, and the sets.
const SIZE_MAX: usize = 32_000;
const OPERATIONS_MAX: usize = 500;
const SETS_MAX: usize = 32_000;
const VALUE_MAX: c_int = 32_767;

#[derive(Clone, Copy, Default)]
struct Semaphore {
    value: c_int,
    last_user: u32,
}

#[derive(Clone, Default)]
pub(super) struct Set {
    semaphores: Vec<Semaphore>,
    /// What the end of a process adds to the semaphore at a position, for `SEM_UNDO`.
    adjustments: BTreeMap<(u32, usize), c_int>,
    used: u64,
}

#[derive(Clone)]
pub(super) struct Operation {
    position: usize,
    change: c_int,
    flags: c_int,
}

impl Operation {
    pub(super) fn any_changes(all: &[Self]) -> bool {
        all.iter().any(|it| it.change != 0)
    }

    fn of(bytes: &[u8]) -> Self {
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
    fn assign(&mut self, process: u32, first: usize, values: &[c_int]) -> Result<()> {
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
    pub(super) fn operate(&mut self, process: u32, date: u64, all: &[Operation]) -> Result<Option<Reply>> {
        if !self.body.apply(process, all)? {
            return Ok(None);
        }
        self.body.used = date;
        Ok(Some(Reply::Done))
    }

    /// The commands of `semctl` that only read.
    fn inspect(&self, call: &Call<'_>, position: usize, command: c_int, out: Address) -> Result {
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
    fn assign(&mut self, call: &Call<'_>, position: usize, command: c_int, argument: u64) -> Result<()> {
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

impl SimulatedSyscalls {
    pub(crate) fn semget(&mut self, call: &mut Call<'_>, key: c_int, size: u32, flags: c_int) -> Result {
        let date = self.date_in_seconds(call);
        let size = size as usize;
        if size > SIZE_MAX {
            return fail(EINVAL);
        }
        let sets = &mut self.node.shared().ipc.sets;
        let id = match sets.find(key, flags)? {
            Some(id) if size <= sets.get(id)?.body.semaphores.len() => id,
            None if size > 0 => {
                let set = Set { semaphores: vec![Semaphore::default(); size], ..Set::default() };
                sets.add(key, flags, date, SETS_MAX, set)?
            }
            _ => return fail(EINVAL),
        };
        Ok(count(id as usize))
    }

    pub(crate) fn semop(&mut self, call: &mut Call<'_>, id: c_int, list: Address, length: u32) -> Result {
        self.semtimedop(call, id, list, length, 0)
    }

    pub(crate) fn semtimedop(
        &mut self,
        call: &mut Call<'_>,
        id: c_int,
        list: Address,
        length: u32,
        timeout: Address,
    ) -> Result {
        if let Some(outcome) = self.resume_wait(call) {
            return outcome;
        }
        let bytes = match length as usize {
            0 => return fail(EINVAL),
            length @ ..=OPERATIONS_MAX => call.bytes(list, length * size_of::<sembuf>())?,
            _ => return fail(libc::E2BIG),
        };
        let operations: Vec<_> = bytes.chunks(size_of::<sembuf>()).map(Operation::of).collect();
        let until = Timeout::Timespec(timeout).deadline(call)?;
        let mut shared = self.node.shared();
        let object = shared.ipc.sets.get(id)?;
        if operations.iter().any(|it| it.position >= object.body.semaphores.len()) {
            return fail(libc::EFBIG);
        }
        object.permit(if Operation::any_changes(&operations) { WRITE } else { READ })?;
        drop(shared);
        self.request(call, id, Request::Operate(operations), until)
    }

    pub(crate) fn semctl(
        &mut self,
        call: &mut Call<'_>,
        id: c_int,
        position: u32,
        command: c_int,
        argument: u64,
    ) -> Result {
        if matches!(
            command,
            libc::IPC_INFO | libc::GETNCNT | libc::GETZCNT | libc::SEM_STAT..=libc::SEM_STAT_ANY
        ) {
            return self.fail_as_unavailable(format!("semctl(_, _, {command})"), EINVAL);
        }
        let date = self.date_in_seconds(call);
        let mut shared = self.node.shared();
        let sets = &mut shared.ipc.sets;
        match command {
            libc::IPC_RMID => sets.remove(id)?,
            libc::IPC_SET => sets.get(id)?.set_mode(call, argument, date)?,
            libc::SETVAL | libc::SETALL => {
                let object = sets.get(id)?.permit(WRITE)?;
                object.assign(call, position as usize, command, argument)?;
                object.changed = date;
            }
            _ => return sets.get(id)?.permit(READ)?.inspect(call, position as usize, command, argument),
        }
        drop(shared);
        self.complete_waits();
        DONE
    }

    /// Undoes the operations with `SEM_UNDO` of a process that has ended.
    pub(crate) fn undo_semaphores(&self, process: u32) {
        for Object { body: set, .. } in self.node.shared().ipc.sets.objects.values_mut() {
            for ((_, position), by) in set.adjustments.extract_if(.., |(owner, _), _| *owner == process) {
                let value = set.semaphores[position].value.saturating_add(by).clamp(0, VALUE_MAX);
                set.semaphores[position] = Semaphore { value, last_user: process };
            }
        }
        self.complete_waits();
    }

    pub(crate) fn list_semaphores(&self) -> String {
        self.node.shared().ipc.sets.listing(["semid", "nsems"], |set| set.semaphores.len() as u64)
    }
}
