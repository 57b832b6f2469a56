//! Reads and writes, of files and of sockets.

use crate::call::{Call, Error, Result, count, fail};
use crate::sockets::address_at;
use crate::state::{Kind, SimulatedSyscalls};
use crate::{layout, netlink};
use libc::{EAGAIN, MSG_DONTWAIT, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, c_int};
use misrule_abi::{Fd, OnDescriptor, OnSocket};
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

/// One call takes at most this much from a socket. Any datagram is shorter.
const RECEIVED_MAX: usize = 128 << 10;
/// The offsets of `msg_namelen` and `msg_controllen` in a `msghdr`, and of `msg_len` in an `mmsghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;
const MESSAGE_LENGTH: u64 = 56;

/// The arguments of any such call.
struct Transfer {
    /// The address and the length of each part of the buffer.
    parts: Vec<(u64, usize)>,
    position: Option<u64>,
    flags: c_int,
    /// The address of the peer's `sockaddr`, or 0; and its length, or for a read the address of its length.
    peer: (u64, u64),
    header: Option<u64>,
    writes: bool,
}

fn parts(call: &Call<'_>, list: u64, count: u64) -> Result<Vec<(u64, usize)>> {
    if count > libc::UIO_MAXIOV as u64 {
        return fail(libc::EINVAL);
    }
    let words = call.words(list, 2 * count as usize)?;
    Ok(words.as_chunks().0.iter().map(|[address, length]| part(*address, *length)).collect())
}

/// Limits a part to 1 GiB. Linux also transfers less than 2 GiB in one call.
fn part(address: u64, length: u64) -> (u64, usize) {
    (address, length.min(1 << 30) as usize)
}

impl Transfer {
    fn of(call: &Call<'_>) -> Result<Self> {
        let [_, second, third, fourth, fifth, sixth] = call.arguments;
        let plain = Self {
            parts: vec![part(second, third)],
            position: matches!(call.name, S::pread64 | S::preadv | S::pwrite64 | S::pwritev)
                .then_some(fourth),
            flags: 0,
            peer: (0, 0),
            header: None,
            writes: matches!(
                call.name,
                S::write | S::writev | S::pwrite64 | S::pwritev | S::sendto | S::sendmsg | S::sendmmsg
            ),
        };
        Ok(match call.name {
            S::readv | S::writev | S::preadv | S::pwritev => {
                Self { parts: parts(call, second, third)?, ..plain }
            }
            S::sendto | S::recvfrom => Self { flags: call.int(3), peer: (fifth, sixth), ..plain },
            S::sendmsg | S::recvmsg | S::sendmmsg | S::recvmmsg => {
                let header = call.words(second, 4)?;
                Self {
                    parts: parts(call, header[2], header[3])?,
                    flags: call.int(if matches!(call.name, S::sendmsg | S::recvmsg) { 2 } else { 3 }),
                    peer: (header[0], if plain.writes { header[1] } else { second + NAME_LENGTH }),
                    header: Some(second),
                    ..plain
                }
            }
            _ => plain,
        })
    }

    fn len(&self) -> usize {
        self.parts.iter().map(|(_, length)| length).sum()
    }

    fn skip(&mut self, mut count: usize) {
        for (address, length) in &mut self.parts {
            let skipped = count.min(*length);
            *address += skipped as u64;
            *length -= skipped;
            count -= skipped;
        }
    }

    fn gather(&self, call: &Call<'_>) -> Result<Vec<u8>> {
        let parts = self.parts.iter().map(|(address, length)| call.bytes(*address, *length));
        Ok(parts.collect::<Result<Vec<_>>>()?.concat())
    }

    fn scatter(&self, call: &Call<'_>, mut bytes: &[u8]) -> Result<()> {
        for (address, length) in &self.parts {
            let (part, rest) = bytes.split_at(bytes.len().min(*length));
            call.write(*address, part)?;
            bytes = rest;
        }
        Ok(())
    }
}

impl SimulatedSyscalls {
    pub(crate) fn transfer(&mut self, call: &mut Call<'_>) -> Result {
        let Some((fd, kind)) = self.find(call, call.int(0)) else {
            return Ok(if call.tracee.is_known() { Outcome::Unhandled } else { Outcome::Pass });
        };
        let transfer @ Transfer { position: at, .. } = Transfer::of(call)?;
        if matches!(kind, Kind::Socket | Kind::Netlink) && at.is_none() {
            return match (self.exchange(call, fd, transfer)?, call.name) {
                // These calls may transfer fewer messages than they are given, so one is enough.
                (Outcome::Return(length), S::sendmmsg | S::recvmmsg) => call
                    .write(call.arguments[1] + MESSAGE_LENGTH, &(length as u32).to_le_bytes())
                    .map(|()| count(1)),
                (outcome, _) => Ok(outcome),
            };
        }
        if !transfer.writes {
            let mut out = vec![0; transfer.len()];
            let read = self.on(fd, OnDescriptor::Read { out: &mut out, at })?;
            return transfer.scatter(call, &out[..read]).map(|()| count(read));
        }
        match self.stall(call).filter(|_| self.machine.with(|state| state.syncs_writes(fd))) {
            Some(wait) => Ok(wait),
            None => self.on(fd, OnDescriptor::Write { bytes: &transfer.gather(call)?, at }).map(count),
        }
    }

    /// A socket that blocks sends all its bytes, and may wait several times for that.
    fn exchange(&mut self, call: &Call<'_>, fd: Fd, mut transfer: Transfer) -> Result {
        let buffer = call.arguments[1];
        let mut done =
            self.progress.remove(&call.thread).filter(|(at, _)| *at == buffer).map_or(0, |(_, done)| done);
        transfer.skip(done);
        let error = loop {
            match if transfer.writes {
                self.send(call, fd, &transfer)
            } else {
                self.receive(call, fd, &transfer)
            } {
                Ok((more, true)) if more > 0 && more < transfer.len() => {
                    done += more;
                    transfer.skip(more);
                }
                Ok((more, _)) => return Ok(count(done + more)),
                Err(Error::Code(code)) => break code,
                Err(other) => return Err(other),
            }
        };
        let timeout = if transfer.writes { libc::SO_SNDTIMEO } else { libc::SO_RCVTIMEO };
        let may_wait = error == EAGAIN && transfer.flags & MSG_DONTWAIT == 0;
        match self.wait(call, fd, timeout).filter(|_| may_wait) {
            Some(wait) => {
                self.progress.insert(call.thread, (buffer, done));
                Ok(wait)
            }
            None if done > 0 => Ok(count(done)),
            None => fail(error),
        }
    }

    /// Like `receive`, returns a count of bytes, and whether the call continues with the rest.
    fn send(&self, call: &Call<'_>, fd: Fd, transfer: &Transfer) -> Result<(usize, bool)> {
        if self.open[&fd].kind == Kind::Netlink {
            return Ok((self.answer_netlink(call, fd, &transfer.gather(call)?)?, false));
        }
        let (address, length) = transfer.peer;
        let to =
            (address != 0 && length as u32 != 0).then(|| address_at(call, address, length)).transpose()?;
        let sent =
            self.socket(fd, OnSocket::Send { bytes: &transfer.gather(call)?, to, flags: transfer.flags })?;
        Ok((sent, self.open[&fd].blocks))
    }

    fn receive(&self, call: &Call<'_>, fd: Fd, transfer: &Transfer) -> Result<(usize, bool)> {
        let mut out = vec![0; transfer.len().min(RECEIVED_MAX)];
        if out.is_empty() && matches!(call.name, S::read | S::readv) {
            return Ok((0, false));
        }
        let mut from = None;
        let flags = transfer.flags & !MSG_WAITALL | MSG_TRUNC;
        let whole = self.socket(fd, OnSocket::Receive { out: &mut out, from: &mut from, flags })?;
        out.truncate(whole);
        transfer.scatter(call, &out)?;
        let sender =
            if self.open[&fd].kind == Kind::Netlink { netlink::address(0) } else { layout::of_address(from) };
        call.write_sized(transfer.peer.0, transfer.peer.1, &sender)?;
        if let Some(header) = transfer.header {
            let flags = if out.len() < whole { MSG_TRUNC } else { 0 };
            call.write(header + CONTROL_LENGTH, &layout::record(12, &[(8, 4, flags as u64)]))?;
        }
        let wants_all = transfer.flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL && from.is_none();
        Ok((if transfer.flags & MSG_TRUNC == 0 { out.len() } else { whole }, wants_all))
    }
}
