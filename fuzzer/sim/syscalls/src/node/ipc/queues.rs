//! A message queue.

use super::{Object, READ, Reply, WRITE};
use crate::call::{Address, Result, fail};
use libc::{IPC_NOWAIT, c_int};
use std::collections::VecDeque;

/// The arguments of `msgsnd`.
#[derive(Clone)]
pub(crate) struct Send {
    pub(crate) kind: i64,
    pub(crate) text: Vec<u8>,
    pub(crate) flags: c_int,
}

/// The arguments of `msgrcv`.
#[derive(Clone, Copy)]
pub(crate) struct Receive {
    pub(crate) out: Address,
    pub(crate) room: usize,
    pub(crate) wanted: i64,
    pub(crate) flags: c_int,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Use {
    pub(crate) process: u32,
    pub(crate) date: u64,
}

#[derive(Clone, Default)]
pub(crate) struct Queue {
    /// Each with its type.
    pub(crate) messages: VecDeque<(i64, Vec<u8>)>,
    pub(crate) capacity: usize,
    pub(crate) sent: Use,
    pub(crate) received: Use,
}

impl Queue {
    pub(crate) fn bytes(&self) -> usize {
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
    pub(crate) fn send(&mut self, process: u32, date: u64, send: &Send) -> Result<Option<Reply>> {
        let queue = &mut self.permit(WRITE)?.body;
        if queue.bytes() + send.text.len() > queue.capacity || queue.messages.len() >= queue.capacity {
            return if send.flags & IPC_NOWAIT == 0 { Ok(None) } else { fail(libc::EAGAIN) };
        }
        queue.messages.push_back((send.kind, send.text.clone()));
        queue.sent = Use { process, date };
        Ok(Some(Reply::Done))
    }

    pub(crate) fn receive(&mut self, process: u32, date: u64, receive: &Receive) -> Result<Option<Reply>> {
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
