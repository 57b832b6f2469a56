//! Urgent data, as in `tcp(7)`: one byte of a stream that its receiver can read out of turn.

use super::socket::{Options, Role, Socket};
use super::stream::{Phase, Stream};
use super::{Body, Ends, Packet, SocketId};
use crate::state::{Errno, Result, State, fail};
use libc::{EAGAIN, EINVAL};

impl Options {
    fn keeps_urgent_inline(&self) -> bool {
        self.others.get(&(libc::SOL_SOCKET, libc::SO_OOBINLINE)) == Some(&1)
    }
}

impl Stream {
    /// The positions in `received` that the next read can take. It skips an urgent byte, or stops before it.
    pub(super) fn readable(&self, options: &Options) -> std::ops::Range<usize> {
        match self.mark {
            Some(0) if !options.keeps_urgent_inline() => 1..self.received.len(),
            Some(mark @ 1..) => 0..mark,
            _ => 0..self.received.len(),
        }
    }

    /// Removes the first bytes that were received.
    pub(super) fn consume(&mut self, count: usize) {
        self.received.drain(..count);
        self.unreported += count;
        self.mark = self.mark.and_then(|mark| mark.checked_sub(count));
        self.has_urgent &= self.mark.is_some();
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// `send` of one byte with `MSG_OOB`.
    pub fn send_urgent(&mut self, id: SocketId, byte: u8) -> Result<()> {
        if self.room_to_send(id)? == 0 {
            return fail(EAGAIN);
        }
        let socket = self.net.get(id)?;
        let (from, to) = socket.local.zip(socket.peer).ok_or(Errno(libc::EPIPE))?;
        self.stream_at((from, to)).ok_or(Errno(libc::EPIPE))?.in_flight += 1;
        self.transmit_packet(Packet { is_urgent: true, ..Packet::new(from, to, Body::Data(vec![byte])) });
        Ok(())
    }

    /// Marks the byte that has just arrived. An earlier one is no longer urgent, and is lost if it is next.
    pub(super) fn mark_urgent(&mut self, id: SocketId, ends: Ends) {
        let Ok(Socket { role: Role::Stream(stream), options, .. }) = self.net.get(id) else { return };
        if stream.phase == Phase::Open {
            stream.received.extend(stream.late.drain(..));
            stream.consume(stream.readable(options).start);
            stream.mark = stream.received.len().checked_sub(1);
            stream.has_urgent = stream.mark.is_some();
            self.net.late_streams.remove(&ends);
        }
    }

    /// `recv` with `MSG_OOB`.
    pub fn receive_urgent(&mut self, id: SocketId, peeks: bool) -> Result<u8> {
        let Socket { role: Role::Stream(stream), options, .. } = self.net.get(id)? else {
            return fail(EINVAL);
        };
        let mark = stream.mark.filter(|_| stream.has_urgent && !options.keeps_urgent_inline());
        let byte = stream.received[mark.ok_or(Errno(EINVAL))?];
        stream.has_urgent = peeks;
        Ok(byte)
    }

    /// `SIOCATMARK`.
    pub fn is_at_mark(&mut self, id: SocketId) -> bool {
        matches!(self.net.get(id), Ok(Socket { role: Role::Stream(Stream { mark: Some(0), .. }), .. }))
    }
}
