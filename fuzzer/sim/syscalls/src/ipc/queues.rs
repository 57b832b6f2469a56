//! Message queues.

use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::layout::{field, record};
use crate::node::ipc::queues::{Queue, Receive, Send};
use crate::node::ipc::waits::Request;
use crate::node::ipc::{OWNERS, READ};
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, c_int, msqid_ds};

/// The defaults of `kernel.msgmax`, `kernel.msgmnb` and `kernel.msgmni`.
const MESSAGE_MAX: usize = 8_192;
const CAPACITY: usize = 16_384;
const QUEUES_MAX: usize = 32_000;

impl SimulatedSyscalls {
    pub(crate) fn msgget(&mut self, call: &mut Call<'_>, key: c_int, flags: c_int) -> Result {
        let date = self.date_in_seconds(call);
        let queues = &mut self.node.shared().ipc.queues;
        let id = match queues.find(key, flags)? {
            Some(id) => id,
            None => {
                queues.add(key, flags, date, QUEUES_MAX, Queue { capacity: CAPACITY, ..Queue::default() })?
            }
        };
        Ok(count(id as usize))
    }

    pub(crate) fn msgsnd(
        &mut self,
        call: &mut Call<'_>,
        id: c_int,
        message: Address,
        size: usize,
        flags: c_int,
    ) -> Result {
        if let Some(outcome) = self.resume_wait(call) {
            return outcome;
        }
        let kind = i64::from_le_bytes(call.array(message)?);
        if size > MESSAGE_MAX || kind < 1 {
            return fail(EINVAL);
        }
        let text = call.bytes(message + size_of::<i64>() as u64, size)?;
        self.node.shared().ipc.queues.get(id)?;
        self.request(call, id, Request::Send(Send { kind, text, flags }), None)
    }

    pub(crate) fn msgrcv(
        &mut self,
        call: &mut Call<'_>,
        id: c_int,
        out: Address,
        room: i64,
        wanted: i64,
        flags: c_int,
    ) -> Result {
        if let Some(outcome) = self.resume_wait(call) {
            return outcome;
        }
        let room = usize::try_from(room).or(fail(EINVAL))?;
        if flags & libc::MSG_COPY != 0 {
            return self.fail_as_unavailable("MSG_COPY".to_owned(), libc::ENOSYS);
        }
        self.node.shared().ipc.queues.get(id)?;
        self.request(call, id, Request::Receive(Receive { out, room, wanted, flags }), None)
    }

    pub(crate) fn msgctl(
        &mut self,
        call: &mut Call<'_>,
        id: c_int,
        command: c_int,
        status: Address,
    ) -> Result {
        if !matches!(command, libc::IPC_RMID | libc::IPC_SET | libc::IPC_STAT) {
            return self.fail_as_unavailable(format!("msgctl(_, {command})"), EINVAL);
        }
        let date = self.date_in_seconds(call);
        let mut shared = self.node.shared();
        let queues = &mut shared.ipc.queues;
        let object = queues.get(id)?;
        match command {
            libc::IPC_RMID => queues.remove(id)?,
            libc::IPC_SET => {
                let capacity = field!(call.record::<msqid_ds>(status)?, msqid_ds, msg_qbytes) as usize;
                if capacity > CAPACITY {
                    return fail(libc::EPERM);
                }
                object.body.capacity = capacity;
                object.set_mode(call, status, date)?;
            }
            _ => {
                let object = object.permit(READ)?;
                let queue = &object.body;
                let bytes = record!(msqid_ds {
                    msg_stime: queue.sent.date,
                    msg_rtime: queue.received.date,
                    msg_ctime: object.changed,
                    __msg_cbytes: queue.bytes(),
                    msg_qnum: queue.messages.len(),
                    msg_qbytes: queue.capacity,
                    msg_lspid: queue.sent.process,
                    msg_lrpid: queue.received.process,
                });
                return call.write(status, &object.status(bytes)).and(DONE);
            }
        }
        drop(shared);
        self.complete_waits();
        DONE
    }

    pub(crate) fn list_queues(&self) -> String {
        let heading = "key msqid perms cbytes qnum lspid lrpid uid gid cuid cgid stime rtime ctime";
        self.node.shared().ipc.queues.listing(heading, |_, it| {
            let Queue { messages, sent, received, .. } = &it.body;
            let users = [sent.process.into(), received.process.into()];
            let sizes = [it.body.bytes() as u64, messages.len() as u64];
            [&sizes[..], &users, &OWNERS, &[sent.date, received.date, it.changed]].concat()
        })
    }
}
