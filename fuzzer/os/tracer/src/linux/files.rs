//! Reads and writes.

use super::attempt::POLL;
use super::descriptors::{File, Socket};
use super::streams::Stream;
use super::sys::{Registers, Tid, number};
use super::thread::{Awaited, Id, Next, Thread};
use super::tracer::Tracer;
use rustix::fs::{getxattr, stat};
use std::io;
use std::mem::offset_of;

/// `IOV_MAX`
const PARTS_MAX: u64 = 1_024;

/// The address and the length of each part of the buffer of a read or a write.
fn parts(tid: Tid, call: &Registers) -> Option<Vec<(u64, u64)>> {
    let word = |offset: usize| tid.read(call.rsi.wrapping_add(offset as u64)).ok().map(u64::from_le_bytes);
    let (list, count) = match number(call) {
        libc::SYS_readv | libc::SYS_writev => (call.rsi, call.rdx),
        libc::SYS_sendmsg | libc::SYS_recvmsg => {
            (word(offset_of!(libc::msghdr, msg_iov))?, word(offset_of!(libc::msghdr, msg_iovlen))?)
        }
        _ => return Some(vec![(call.rsi, call.rdx)]),
    };
    let mut bytes = vec![0; size_of::<libc::iovec>() * count.min(PARTS_MAX) as usize];
    tid.read_into(list, &mut bytes).ok()?;
    let pairs = bytes.as_chunks().0.iter().map(|pair| u128::from_le_bytes(*pair));
    Some(pairs.map(|pair| (pair as u64, (pair >> 64) as u64)).collect())
}

/// The call that continues a transfer after `done` bytes. `None` if no bytes are left.
fn rest(tid: Tid, call: &Registers, mut done: u64) -> Option<Registers> {
    let (rsi, rdx) = parts(tid, call)?.into_iter().find_map(|(address, length)| {
        let skipped = done.min(length);
        done -= skipped;
        (skipped < length).then(|| (address.wrapping_add(skipped), length - skipped))
    })?;
    let plain = Registers { rsi, rdx, ..*call };
    Some(match number(call) {
        libc::SYS_writev => Registers { orig_rax: libc::SYS_write as u64, ..plain },
        libc::SYS_sendmsg => {
            Registers { orig_rax: libc::SYS_sendto as u64, r10: call.rdx, r8: 0, r9: 0, ..plain }
        }
        libc::SYS_recvmsg => {
            Registers { orig_rax: libc::SYS_recvfrom as u64, r10: call.rdx, r8: 0, r9: 0, ..plain }
        }
        _ => plain,
    })
}

/// Whether a call on a socket waits for its whole buffer. For datagrams, `MSG_WAITALL` means nothing.
pub(super) fn wants_all(tid: Tid, call: &Registers) -> bool {
    let control = || tid.read(call.rsi.wrapping_add(offset_of!(libc::msghdr, msg_control) as u64));
    let flags = match number(call) {
        libc::SYS_sendto | libc::SYS_sendmsg => return true,
        libc::SYS_recvfrom => call.r10,
        // The rest is read with `recvfrom`, which would drop control messages.
        libc::SYS_recvmsg if control().is_ok_and(|address| address == [0; 8]) => call.rdx,
        _ => return false,
    };
    let mut name = [0_u8; 32];
    flags as i32 & (libc::MSG_WAITALL | libc::MSG_PEEK) == libc::MSG_WAITALL
        && getxattr(tid.path_of(call.rdi), "system.sockprotoname", &mut name).is_ok()
        && (name.starts_with(b"TCP") || name.starts_with(b"UNIX-STREAM"))
}

impl Tracer {
    pub(super) fn file(&mut self, id: Id, descriptor: u64) -> File {
        let tid = self.thread(id).tid;
        self.descriptors.kind(id, tid, descriptor, &self.streams)
    }

    /// Notes which sockets belong together, which Linux does not show.
    pub(super) fn pair_sockets(&mut self, id: Id) -> io::Result<()> {
        let Thread { call, tid, .. } = *self.thread(id);
        let result = self.make(id, &call, false)?;
        if result == 0
            && let [Ok(one), Ok(other)] = tid.read_pair(call.r10)?.map(|end| stat(tid.path_of(end)))
        {
            let socket = Socket { pair: one.st_ino, kind: call.rsi };
            self.descriptors.sockets.extend([(one.st_ino, socket), (other.st_ino, socket)]);
        }
        self.answer(id, result);
        Ok(())
    }

    pub(super) fn read(&mut self, id: Id) -> io::Result<()> {
        let Thread { call, tid, .. } = *self.thread(id);
        match self.file(id, call.rdi) {
            File::Own(Stream::Input) if self.streams.has_input() => {
                self.thread(id).activity.idleness = 0;
                self.pass(id);
            }
            File::Own(Stream::Input) if self.streams.does_input_block() && call.rdi == 0 && call.rdx > 0 => {
                self.block(id, Awaited::Input, None);
            }
            File::Own(Stream::Input) if call.rdi == 0 => {
                if self.may_idle(id, POLL) {
                    self.pass(id);
                }
            }
            File::Random => {
                let filled = parts(tid, &call).and_then(|parts| {
                    parts
                        .into_iter()
                        .map(|(address, length)| self.fill_randomly(tid, address, length).ok())
                        .sum()
                });
                self.answer(id, filled.unwrap_or(-i64::from(libc::EFAULT)));
            }
            File::Plain => self.pass(id),
            _ if self.is_paused(id) => {}
            _ => self.transfer(id)?,
        }
        Ok(())
    }

    pub(super) fn write(&mut self, id: Id) -> io::Result<()> {
        let Thread { call, tid, .. } = *self.thread(id);
        match self.file(id, call.rdi) {
            File::Own(stream @ (Stream::Output | Stream::Log)) => {
                if stream == Stream::Output {
                    self.pacing.active = self.clock.now();
                }
                let taken = parts(tid, &call).and_then(|parts| self.take(tid, stream, &parts));
                self.answer(id, taken.unwrap_or(-i64::from(libc::EFAULT)));
            }
            File::Plain | File::Random => self.pass(id),
            _ if self.is_paused(id) => {}
            _ => self.transfer_all(id)?,
        }
        Ok(())
    }

    fn take(&mut self, tid: Tid, stream: Stream, parts: &[(u64, u64)]) -> Option<i64> {
        let mut sum = 0_i64;
        for (address, length) in parts {
            let (buffer, room) = self.streams.room(stream);
            let start = buffer.len();
            buffer.resize(start + room.min(*length as usize), 0);
            tid.read_into(*address, &mut buffer[start..]).inspect_err(|_| buffer.truncate(start)).ok()?;
            sum = sum.checked_add_unsigned(*length)?;
        }
        Some(sum)
    }

    /// Takes over a call on a socket after its first `done` bytes.
    pub(super) fn continue_transfer(&mut self, id: Id, done: u64) {
        let thread = self.thread(id);
        thread.activity.idleness = 0;
        if done > 0 && wants_all(thread.tid, &thread.call) && rest(thread.tid, &thread.call, done).is_some() {
            thread.written = Some((done, thread.call.rsp));
            self.ready(id, Next::Call);
        } else {
            self.answer(id, done.cast_signed());
        }
    }

    /// Repeats a transfer until it is complete. The tracer's interrupt makes it return a partial count, where
    /// it would otherwise block for the rest.
    pub(super) fn transfer_all(&mut self, id: Id) -> io::Result<()> {
        let thread = self.thread(id);
        let call = thread.call;
        let before = thread.take_written();
        let tid = thread.tid;
        let next = (before > 0).then(|| rest(tid, &call, before)).flatten().unwrap_or(call);
        let Some(result) = self.attempt(id, &next)? else {
            self.thread(id).written = Some((before, call.rsp));
            return Ok(());
        };
        let written = before + result.max(0) as u64;
        let thread = self.thread(id);
        thread.activity.idleness = if result < 0 { thread.activity.idleness + POLL } else { 0 };
        if result > 0 && rest(tid, &call, written).is_some() {
            thread.written = Some((written, call.rsp));
            self.ready(id, Next::Call);
        } else if written > 0 {
            self.answer(id, written.cast_signed());
        }
        if result >= 0 {
            self.record(id, &next, result);
            self.notify_change();
        }
        Ok(())
    }
}
