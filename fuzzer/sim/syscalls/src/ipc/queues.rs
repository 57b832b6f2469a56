//! Message queues.

use super::waits::{Reply, Request};
use super::{Object, READ, WRITE};
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::layout::{field, record};
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, IPC_NOWAIT, c_int, msqid_ds};
use std::collections::VecDeque;

/// The defaults of `kernel.msgmax`, `kernel.msgmnb` and `kernel.msgmni`.
const MESSAGE_MAX: usize = 8_192;
const CAPACITY: usize = 16_384;
const QUEUES_MAX: usize = 32_000;

/// The arguments of `msgsnd`.
#[derive(Clone)]
pub(super) struct Send {
    kind: i64,
    text: Vec<u8>,
    flags: c_int,
}

/// The arguments of `msgrcv`.
#[derive(Clone, Copy)]
pub(super) struct Receive {
    out: Address,
    room: usize,
    wanted: i64,
    flags: c_int,
}

#[derive(Clone, Copy, Default)]
struct Use {
    process: u32,
    date: u64,
}

#[derive(Clone, Default)]
pub(super) struct Queue {
    /// Each with its type.
    messages: VecDeque<(i64, Vec<u8>)>,
    capacity: usize,
    sent: Use,
    received: Use,
}

impl Queue {
    fn bytes(&self) -> usize {
        self.messages.iter().map(|(_, text)| text.len()).sum()
    }

    /// The position of the message that `msgrcv` takes.
    fn select(&self, wanted: i64, flags: c_int) -> Option<usize> {
        let mut types = self.messages.iter().map(|(kind, _)| *kind);
        match wanted {
            0 => types.next().and(Some(0)),
            ..0 => types.zip(0..).min().filter(|(kind, _)| *kind <= wanted.saturating_neg()).map(|it| it.1),
            _ => types.position(|kind| (kind == wanted) == (flags & libc::MSG_EXCEPT == 0)),
        }
    }
}

/// Both methods return `None` if the caller must wait.
impl Object<Queue> {
    pub(super) fn send(&mut self, process: u32, date: u64, send: &Send) -> Result<Option<Reply>> {
        let queue = &mut self.permit(WRITE)?.body;
        if queue.bytes() + send.text.len() > queue.capacity || queue.messages.len() >= queue.capacity {
            return if send.flags & IPC_NOWAIT == 0 { Ok(None) } else { fail(libc::EAGAIN) };
        }
        queue.messages.push_back((send.kind, send.text.clone()));
        queue.sent = Use { process, date };
        Ok(Some(Reply::Done))
    }

    pub(super) fn receive(&mut self, process: u32, date: u64, receive: &Receive) -> Result<Option<Reply>> {
        let Receive { out, room, wanted, flags } = *receive;
        let queue = &mut self.permit(READ)?.body;
        let Some(position) = queue.select(wanted, flags) else {
            return if flags & IPC_NOWAIT == 0 { Ok(None) } else { fail(libc::ENOMSG) };
        };
        if queue.messages[position].1.len() > room && flags & libc::MSG_NOERROR == 0 {
            return fail(libc::E2BIG);
        }
        let (kind, mut text) = queue.messages.remove(position).expect("it was just found");
        text.truncate(room);
        queue.received = Use { process, date };
        Ok(Some(Reply::Message(out, kind, text)))
    }
}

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
        self.node.shared().ipc.queues.listing(["msqid", "cbytes"], |queue| queue.bytes() as u64)
    }
}
