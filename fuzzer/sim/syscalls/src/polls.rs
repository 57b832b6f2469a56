//! `epoll`, `poll` and `select`, over simulated and real descriptors at once. Linux is asked without a
//! timeout, and only if the tracer has seen a change since it last had nothing: most waits then cost one
//! stop.

use crate::call::{Call, Error, Result, count, fail};
use crate::layout::record;
use crate::state::{Kind, SimulatedSyscalls};
use libc::{EINVAL, POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, c_int};
use misrule_abi::{self as abi, Event, Fd, Polled};
use misrule_tracer::{OnSignal, Outcome};
use std::time::Duration;
use syscalls::Sysno as S;

/// The size of an `epoll_event`.
const EVENT: usize = 12;
/// How many descriptors one real `poll` checks.
const CHUNK: usize = 256;
const DESCRIPTORS_MAX: u32 = 1 << 20;
/// For each set of `select`: the event that it asks for, and the other events that count as ready.
const SETS: [(i16, i16); 3] = [(POLLIN, POLLHUP | POLLERR), (POLLOUT, POLLERR), (POLLPRI, 0)];

/// When the call gives up.
fn deadline(call: &Call<'_>) -> Result<Option<Duration>> {
    // The position of the timeout; if that is a struct, the nanoseconds in a unit of its fraction.
    let (at, unit) = match call.name {
        S::poll => (2, None),
        S::ppoll => (2, Some(1)),
        S::epoll_pwait2 => (3, Some(1)),
        S::select => (4, Some(1_000)),
        S::pselect6 => (4, Some(1)),
        _ => (3, None),
    };
    let timeout = match unit {
        None => u64::try_from(call.int(at)).ok().map(Duration::from_millis),
        Some(_) if call.arguments[at] == 0 => None,
        Some(unit) => {
            let time = call.words(call.arguments[at], 2)?;
            Some(Duration::from_secs(time[0]).saturating_add(Duration::from_nanos(time[1]) * unit))
        }
    };
    Ok(timeout.map(|timeout| call.since.unwrap_or(call.now).saturating_add(timeout)))
}

/// The outcome of a call that has found `ready` descriptors ready.
fn outcome(call: &Call<'_>, ready: usize) -> Result {
    Ok(match deadline(call)? {
        _ if ready > 0 => count(ready),
        Some(until) if until <= call.now && call.since.is_some() => count(0),
        Some(until) if until <= call.now => Outcome::NoProgress(0),
        until => Outcome::Wait(until, OnSignal::Fails),
    })
}

impl SimulatedSyscalls {
    /// Whether a real descriptor may have become ready since the call last checked. Fails with `EINTR` if the
    /// call's own signal mask unblocks a pending signal.
    fn may_have_real_events(&mut self, call: &mut Call<'_>) -> Result<bool> {
        if self.polled_at.insert(call.thread, call.changes) == Some(call.changes) && call.since.is_some() {
            return Ok(false);
        }
        let mask = match (call.name, call.arguments) {
            (S::ppoll, [_, _, _, mask, ..]) | (S::epoll_pwait | S::epoll_pwait2, [.., mask, _]) => mask,
            (S::pselect6, [.., both]) if both != 0 => call.words(both, 1)?[0],
            _ => 0,
        };
        if mask != 0 && call.real(S::ppoll, &[0, 0, call.put(&[0; 16])?, mask, 8]).is_err() {
            return fail(libc::EINTR);
        }
        Ok(true)
    }

    pub(crate) fn epoll(&mut self, call: &mut Call<'_>) -> Result {
        if matches!(call.name, S::epoll_create | S::epoll_create1) {
            let flags = if call.name == S::epoll_create1 { call.int(0) } else { 0 };
            return self.add(call, self.kernel(abi::Call::NewEpoll)?, Kind::Epoll, flags).map(count);
        }
        let Some((epoll, Kind::Epoll)) = self.find(call, call.int(0)) else { return Ok(Outcome::Unhandled) };
        if call.name != S::epoll_ctl {
            return self.events(call, epoll);
        }
        let Some((fd, _)) = self.find(call, call.int(2)) else { return Ok(Outcome::Unhandled) };
        let operation = call.int(1);
        let [a, b, c, d, data @ ..] =
            if operation == libc::EPOLL_CTL_DEL { [0; EVENT] } else { call.array(call.arguments[3])? };
        let event = Event { events: u32::from_le_bytes([a, b, c, d]), data: u64::from_le_bytes(data) };
        self.kernel(abi::Call::Watch { epoll, operation, fd, event }).map(count)
    }

    fn events(&mut self, call: &mut Call<'_>, epoll: Fd) -> Result {
        let [number, buffer, ..] = call.arguments;
        let room = usize::try_from(call.int(2)).ok().filter(|room| *room > 0).ok_or(Error::Code(EINVAL))?;
        let mut real = 0;
        if self.may_have_real_events(call)? && self.opened(epoll).quiet_at != Some(call.changes) {
            real = call.real(S::epoll_wait, &[number, buffer, room as u64, 0])?;
            self.opened(epoll).quiet_at = (real == 0).then_some(call.changes);
        }
        let mut out = Vec::new();
        self.kernel(abi::Call::Events {
            epoll,
            out: &mut out,
            room: room - real,
            timeout: Some(Duration::ZERO),
        })?;
        if !out.is_empty() {
            let bytes = out
                .iter()
                .flat_map(|event| record(EVENT, &[(0, 4, event.events.into()), (4, 8, event.data)]));
            call.write(buffer + (real * EVENT) as u64, &bytes.collect::<Vec<_>>())?;
        }
        outcome(call, real + out.len())
    }

    pub(crate) fn events_of(&self, fd: Fd, wanted: i16) -> Result<i16> {
        let mut files = [Polled { fd, wanted: !0, found: 0 }];
        self.kernel(abi::Call::Poll { files: &mut files, timeout: Some(Duration::ZERO) })?;
        let found = files[0].found;
        // `POLLRDNORM` and `POLLWRNORM`
        let aliases = (found & (POLLIN | POLLOUT)) << 6;
        Ok((found | aliases) & (wanted | POLLERR | POLLHUP))
    }

    /// Fills in what is ready. Returns false if all descriptors are real.
    fn find_ready(&mut self, call: &mut Call<'_>, files: &mut [Polled]) -> Result<bool> {
        if files.iter().all(|file| self.find(call, file.fd).is_none()) {
            return Ok(false);
        }
        let may_have_real_events = self.may_have_real_events(call)?;
        let mut real = Vec::new();
        for file in files {
            let own = self.find(call, file.fd);
            file.found = own.map_or(Ok(0), |(fd, _)| self.events_of(fd, file.wanted))?;
            if may_have_real_events && file.fd >= 0 && own.is_none_or(|(_, kind)| kind == Kind::Epoll) {
                real.push(file);
            }
        }
        for chunk in real.chunks_mut(CHUNK) {
            let address = call.put(&chunk.iter().flat_map(|file| bytes_of(**file)).collect::<Vec<_>>())?;
            // A pending signal makes it fail only if nothing is ready.
            _ = call.real(S::poll, &[address, chunk.len() as u64, 0]);
            for (word, file) in call.words(address, chunk.len())?.into_iter().zip(chunk) {
                file.found |= polled(word).found;
            }
        }
        Ok(true)
    }

    pub(crate) fn poll(&mut self, call: &mut Call<'_>) -> Result {
        let words = call.words(call.arguments[0], DESCRIPTORS_MAX.min(call.int(1) as u32) as usize)?;
        let mut files: Vec<Polled> = words.into_iter().map(polled).collect();
        if !self.find_ready(call, &mut files)? {
            return Ok(Outcome::Unhandled);
        }
        call.write(call.arguments[0], &files.iter().copied().flat_map(bytes_of).collect::<Vec<_>>())?;
        outcome(call, files.iter().filter(|file| file.found != 0).count())
    }

    pub(crate) fn select(&mut self, call: &mut Call<'_>) -> Result {
        let bound = DESCRIPTORS_MAX.min(call.int(0) as u32) as usize;
        let sets: Vec<_> =
            call.arguments[1..].iter().copied().zip(SETS).filter(|(address, _)| *address != 0).collect();
        let mut files = Vec::new();
        for (address, (wanted, _)) in &sets {
            let bits = call.bytes(*address, bound.div_ceil(8))?;
            let numbers = (0..bound).filter(|number| bits[number / 8] >> (number % 8) & 1 != 0);
            files.extend(numbers.map(|number| Polled { fd: number as c_int, wanted: *wanted, found: 0 }));
        }
        if !self.find_ready(call, &mut files)? {
            return Ok(Outcome::Unhandled);
        }
        if files.iter().any(|file| file.found & libc::POLLNVAL != 0) {
            return fail(libc::EBADF);
        }
        files.retain(|file| {
            SETS.iter().any(|(wanted, more)| file.wanted == *wanted && file.found & (wanted | more) != 0)
        });
        if let wait @ Outcome::Wait(..) = outcome(call, files.len())? {
            return Ok(wait);
        }
        for (address, (wanted, _)) in sets {
            let mut bits = vec![0_u8; bound.div_ceil(8)];
            for file in files.iter().filter(|file| file.wanted == wanted) {
                bits[file.fd as usize / 8] |= 1 << (file.fd % 8);
            }
            call.write(address, &bits)?;
        }
        if let Some(left) = deadline(call)?.map(|until| until.saturating_sub(call.now)) {
            let fraction = if call.name == S::select { left.subsec_micros() } else { left.subsec_nanos() };
            _ = call
                .write(call.arguments[4], &record(16, &[(0, 8, left.as_secs()), (8, 8, fraction.into())]));
        }
        // The sets are overwritten, so the call cannot be retried, as `Outcome::NoProgress` would require.
        Ok(count(files.len()))
    }
}

fn polled(word: u64) -> Polled {
    Polled { fd: word as c_int, wanted: (word >> 32) as i16, found: (word >> 48) as i16 }
}

fn bytes_of(file: Polled) -> Vec<u8> {
    record(8, &[(0, 4, file.fd as u64), (4, 2, file.wanted as u64), (6, 2, file.found as u64)])
}
