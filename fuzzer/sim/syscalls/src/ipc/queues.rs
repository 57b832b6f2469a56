//! Message queues.

use super::{READ, WRITE};
use crate::call::{Address, Call, DONE, Result, count, fail};
use crate::layout::{field, record};
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, IPC_NOWAIT, c_int, msqid_ds};
use misrule_tracer::{OnSignal, Outcome};
use std::collections::VecDeque;

/// The defaults of `kernel.msgmax`, `kernel.msgmnb` and `kernel.msgmni`.
const MESSAGE_MAX: usize = 8_192;
const CAPACITY: usize = 16_384;
const QUEUES_MAX: usize = 32_000;

const WAIT: Result = Ok(Outcome::Wait(None, OnSignal::Fails));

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
        let kind = i64::from_le_bytes(call.array(message)?);
        if size > MESSAGE_MAX || kind < 1 {
            return fail(EINVAL);
        }
        let text = call.bytes(message + size_of::<i64>() as u64, size)?;
        let date = self.date_in_seconds(call);
        let mut shared = self.node.shared();
        let queue = &mut shared.ipc.queues.awaited(call, id)?.permit(WRITE)?.body;
        if queue.bytes() + size > queue.capacity || queue.messages.len() >= queue.capacity {
            return if flags & IPC_NOWAIT == 0 { WAIT } else { fail(libc::EAGAIN) };
        }
        queue.messages.push_back((kind, text));
        queue.sent = Use { process: call.process, date };
        self.wake_ipc();
        DONE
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
        let room = usize::try_from(room).or(fail(EINVAL))?;
        if flags & libc::MSG_COPY != 0 {
            return self.fail_as_unavailable("MSG_COPY".to_owned(), libc::ENOSYS);
        }
        let date = self.date_in_seconds(call);
        let mut shared = self.node.shared();
        let queue = &mut shared.ipc.queues.awaited(call, id)?.permit(READ)?.body;
        let Some(position) = queue.select(wanted, flags) else {
            return if flags & IPC_NOWAIT == 0 { WAIT } else { fail(libc::ENOMSG) };
        };
        if queue.messages[position].1.len() > room && flags & libc::MSG_NOERROR == 0 {
            return fail(libc::E2BIG);
        }
        let (kind, mut text) = queue.messages.remove(position).expect("it was just found");
        text.truncate(room);
        queue.received = Use { process: call.process, date };
        self.wake_ipc();
        call.write(out, &[&kind.to_le_bytes(), &text[..]].concat()).map(|()| count(text.len()))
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
        let queues = &mut self.node.shared().ipc.queues;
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
        self.wake_ipc();
        DONE
    }

    pub(crate) fn list_queues(&self) -> String {
        self.node.shared().ipc.queues.listing(["msqid", "cbytes"], |queue| queue.bytes() as u64)
    }
}
