//! Sets of semaphores.

use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::node::ipc::semaphores::{Operation, Semaphore, Set, VALUE_MAX};
use crate::node::ipc::waits::Request;
use crate::node::ipc::{OWNERS, Object, READ, WRITE};
use crate::polls::Timeout;
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, c_int, sembuf};

/// The defaults of `kernel.sem`: the semaphores of a set, the operations of a call, and the sets.
const SIZE_MAX: usize = 32_000;
const OPERATIONS_MAX: usize = 500;
const SETS_MAX: usize = 32_000;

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
        let heading = "key semid perms nsems uid gid cuid cgid otime ctime";
        self.node.shared().ipc.sets.listing(heading, |_, it| {
            [&[it.body.semaphores.len() as u64][..], &OWNERS, &[it.body.used, it.changed]].concat()
        })
    }
}
