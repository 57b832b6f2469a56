//! `epoll`, `poll` and `select`, over simulated and real descriptors at once. Linux is asked without a
//! timeout, and only if the tracer has seen a change since it last had nothing: most waits then cost one
//! stop.

use crate::call::{Address, Call, Error, Result, count, fail};
use crate::layout::{field, record};
use crate::state::{Kind, SimulatedSyscalls};
use crate::validity::DESCRIPTORS_MAX;
use libc::{EINVAL, POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, c_int};
use misrule_abi::{self as abi, Event, Fd, Polled};
use misrule_tracer::{OnSignal, Outcome};
use std::time::Duration;
use syscalls::Sysno as S;

const EVENT: usize = size_of::<libc::epoll_event>();
const POLLED: usize = size_of::<libc::pollfd>();
/// How many descriptors one real `poll` checks.
const CHUNK: usize = 256;
/// For each set of `select`: the event that it asks for, and the other events that count as ready.
const SETS: [(i16, i16); 3] = [(POLLIN, POLLHUP | POLLERR), (POLLOUT, POLLERR), (POLLPRI, 0)];

/// The timeout of a call. A negative number or the address 0 stands for none.
#[derive(Clone, Copy)]
pub(crate) enum Timeout {
    Milliseconds(c_int),
    Timeval(Address),
    Timespec(Address),
}

impl Timeout {
    /// When the call gives up.
    pub(crate) fn deadline(self, call: &Call<'_>) -> Result<Option<Duration>> {
        let unsigned = |number: i64| u64::try_from(number).or(fail(EINVAL));
        let timeout = match self {
            Self::Milliseconds(..0) | Self::Timeval(0) | Self::Timespec(0) => return Ok(None),
            Self::Milliseconds(count) => Duration::from_millis(count as u64),
            Self::Timeval(address) => {
                let time = call.record::<libc::timeval>(address)?;
                let fraction = Duration::from_micros(unsigned(field!(time, libc::timeval, tv_usec))?);
                Duration::from_secs(unsigned(field!(time, libc::timeval, tv_sec))?).saturating_add(fraction)
            }
            Self::Timespec(address) => {
                let time = call.record::<libc::timespec>(address)?;
                let fraction @ 0..1_000_000_000 = field!(time, libc::timespec, tv_nsec) else {
                    return fail(EINVAL);
                };
                Duration::new(unsigned(field!(time, libc::timespec, tv_sec))?, fraction as u32)
            }
        };
        Ok(Some(call.since.unwrap_or(call.now).saturating_add(timeout)))
    }

    /// Leaves the remaining time in the struct.
    fn update(self, call: &Call<'_>) -> Result<()> {
        let Some(until) = self.deadline(call)? else { return Ok(()) };
        let left = until.saturating_sub(call.now);
        match self {
            Self::Milliseconds(_) => Ok(()),
            Self::Timeval(address) => call.write(
                address,
                &record!(libc::timeval { tv_sec: left.as_secs(), tv_usec: left.subsec_micros() }),
            ),
            Self::Timespec(address) => call.write(
                address,
                &record!(libc::timespec { tv_sec: left.as_secs(), tv_nsec: left.subsec_nanos() }),
            ),
        }
    }
}

/// The outcome of a call that has found `ready` descriptors ready.
fn outcome(call: &Call<'_>, timeout: Timeout, ready: usize) -> Result {
    Ok(match timeout.deadline(call)? {
        _ if ready > 0 => count(ready),
        Some(until) if until <= call.now && call.since.is_some() => count(0),
        Some(until) if until <= call.now => Outcome::NoProgress(0),
        until => Outcome::Wait(until, OnSignal::Fails),
    })
}

impl SimulatedSyscalls {
    /// Whether a real descriptor may have become ready since the call last checked. Fails with `EINTR` if the
    /// call's own signal mask unblocks a pending signal.
    fn may_have_real_events(&mut self, call: &mut Call<'_>, mask: Address) -> Result<bool> {
        if self.polled_at.insert(call.thread, call.changes) == Some(call.changes) && call.since.is_some() {
            return Ok(false);
        }
        if mask != 0 {
            call.real(S::ppoll, &[0, 0, call.put(&[0; 16])?, mask, 8]).map_err(|error| match error {
                Error::Code(code) if code != libc::EFAULT => Error::Code(libc::EINTR),
                other => other,
            })?;
        }
        Ok(true)
    }

    pub(crate) fn epoll_create(&mut self, call: &mut Call<'_>, size: c_int) -> Result {
        if size > 0 { self.epoll_create1(call, 0) } else { fail(EINVAL) }
    }

    pub(crate) fn epoll_create1(&mut self, call: &mut Call<'_>, flags: c_int) -> Result {
        self.add(call, self.kernel(abi::Call::NewEpoll)?, Kind::Epoll, flags).map(count)
    }

    pub(crate) fn epoll_ctl(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        operation: c_int,
        watched: c_int,
        event: Address,
    ) -> Result {
        let Some((epoll, Kind::Epoll)) = self.find(call, number) else { return Ok(Outcome::Unhandled) };
        let Some((fd, kind)) = self.find(call, watched) else { return Ok(Outcome::Unhandled) };
        if kind == Kind::File {
            self.usable_file(call, watched)?;
        }
        if matches!(kind, Kind::Synthetic | Kind::Outbox) {
            return fail(libc::EPERM);
        }
        // An inner epoll has a real half too. Linux also checks for cycles.
        if kind == Kind::Epoll {
            call.real_with(&[])?;
            call.tracee.notify_change();
        }
        let event = if operation == libc::EPOLL_CTL_DEL { [0; EVENT] } else { call.array(event)? };
        let event = Event {
            events: field!(event, libc::epoll_event, events),
            data: field!(event, libc::epoll_event, u64),
        };
        let result = self.machine.with(|state| state.control_epoll_as(epoll, operation, fd, watched, event));
        result.map(|()| count(0)).map_err(|error| Error::Code(error.0))
    }

    pub(crate) fn events(
        &mut self,
        call: &mut Call<'_>,
        number: c_int,
        buffer: Address,
        room: c_int,
        timeout: Timeout,
        mask: Address,
    ) -> Result {
        let Some((epoll, Kind::Epoll)) = self.find(call, number) else { return Ok(Outcome::Unhandled) };
        let room = usize::try_from(room).ok().filter(|room| *room > 0).ok_or(Error::Code(EINVAL))?;
        let mut real = 0;
        let may_have_real_events = self.may_have_real_events(call, mask)?;
        // Linux serves ready descriptors in turns, so that a busy one cannot starve the others.
        let goes_first = std::mem::take(&mut self.opened(epoll).was_crowded);
        let mut out = if goes_first { self.simulated_events(epoll, room)? } else { Vec::new() };
        if out.is_empty() {
            if may_have_real_events && self.opened(epoll).quiet_at != Some(call.changes) {
                real = call.real(S::epoll_wait, &[number as u64, buffer, room as u64, 0])?;
                self.opened(epoll).quiet_at = (real == 0).then_some(call.changes);
                self.opened(epoll).was_crowded = real == room;
            }
            if (2..room).contains(&real) {
                // Linux's order depends on events that are over, which a snapshot does not keep. A full
                // buffer stays as it is, because its order tells whose turn it is.
                let mut events = call.bytes(buffer, real * EVENT)?;
                events.as_chunks_mut::<EVENT>().0.sort_by_key(|it| field!(it, libc::epoll_event, u64));
                call.write(buffer, &events)?;
            }
            out = self.simulated_events(epoll, room - real)?;
        }
        if real > 0 && !out.is_empty() {
            // Both halves of an inner epoll may be ready, but it has one entry.
            let reported = call.bytes(buffer, real * EVENT)?;
            out.retain(|event| {
                !reported.chunks(EVENT).any(|it| field!(it, libc::epoll_event, u64) == event.data)
                    || !self.machine.with(|state| state.watches_epoll(epoll, event.data))
            });
        }
        if !out.is_empty() {
            let bytes = out
                .iter()
                .flat_map(|event| record!(libc::epoll_event { events: event.events, u64: event.data }));
            call.write(buffer + (real * EVENT) as u64, &bytes.collect::<Vec<_>>())?;
        }
        outcome(call, timeout, real + out.len())
    }

    fn simulated_events(&self, epoll: Fd, room: usize) -> Result<Vec<Event>> {
        let mut out = Vec::new();
        self.kernel(abi::Call::Events { epoll, out: &mut out, room, timeout: Some(Duration::ZERO) })?;
        Ok(out)
    }

    pub(crate) fn events_of(&self, fd: Fd, wanted: i16) -> Result<i16> {
        let mut files = [Polled { fd, wanted, found: 0 }];
        self.kernel(abi::Call::Poll { files: &mut files, timeout: Some(Duration::ZERO) })?;
        Ok(files[0].found)
    }

    /// Fills in what is ready. Returns false if all descriptors are real.
    fn find_ready(&mut self, call: &mut Call<'_>, files: &mut [Polled], mask: Address) -> Result<bool> {
        if files.iter().all(|file| self.find(call, file.fd).is_none()) {
            return Ok(false);
        }
        let may_have_real_events = self.may_have_real_events(call, mask)?;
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
            call.try_real(S::poll, &[address, chunk.len() as u64, 0])?;
            for (bytes, file) in call.bytes(address, chunk.len() * POLLED)?.chunks(POLLED).zip(chunk) {
                file.found |= polled(bytes).found;
            }
        }
        Ok(true)
    }

    pub(crate) fn poll_list(
        &mut self,
        call: &mut Call<'_>,
        list: Address,
        length: u32,
        timeout: Timeout,
        mask: Address,
    ) -> Result {
        let bytes = call.bytes(list, length as usize * POLLED)?;
        let mut files: Vec<Polled> = bytes.chunks(POLLED).map(polled).collect();
        if !self.find_ready(call, &mut files, mask)? {
            return Ok(Outcome::Unhandled);
        }
        call.write(list, &files.iter().copied().flat_map(bytes_of).collect::<Vec<_>>())?;
        outcome(call, timeout, files.iter().filter(|file| file.found != 0).count())
    }

    pub(crate) fn pselect6(
        &mut self,
        call: &mut Call<'_>,
        bound: u32,
        sets: [Address; 3],
        timeout: Address,
        mask_at: Address,
    ) -> Result {
        let mask = if mask_at == 0 { 0 } else { Address::from_le_bytes(call.array(mask_at)?) };
        self.poll_sets(call, bound, sets, Timeout::Timespec(timeout), mask)
    }

    pub(crate) fn poll_sets(
        &mut self,
        call: &mut Call<'_>,
        bound: u32,
        sets: [Address; 3],
        timeout: Timeout,
        mask: Address,
    ) -> Result {
        let bound = DESCRIPTORS_MAX.min(bound) as usize;
        let sets: Vec<_> = sets.into_iter().zip(SETS).filter(|(address, _)| *address != 0).collect();
        let mut files = Vec::new();
        for (address, (wanted, _)) in &sets {
            let bits = call.bytes(*address, bound.div_ceil(8))?;
            let numbers = (0..bound).filter(|number| bits[number / 8] >> (number % 8) & 1 != 0);
            files.extend(numbers.map(|number| Polled { fd: number as c_int, wanted: *wanted, found: 0 }));
        }
        if !self.find_ready(call, &mut files, mask)? {
            return Ok(Outcome::Unhandled);
        }
        if files.iter().any(|file| file.found & libc::POLLNVAL != 0) {
            return fail(libc::EBADF);
        }
        files.retain(|file| {
            SETS.iter().any(|(wanted, more)| file.wanted == *wanted && file.found & (wanted | more) != 0)
        });
        if let wait @ Outcome::Wait(..) = outcome(call, timeout, files.len())? {
            return Ok(wait);
        }
        for (address, (wanted, _)) in sets {
            let mut bits = vec![0_u8; bound.div_ceil(8)];
            for file in files.iter().filter(|file| file.wanted == wanted) {
                bits[file.fd as usize / 8] |= 1 << (file.fd % 8);
            }
            call.write(address, &bits)?;
        }
        // Linux too keeps the result if it cannot write the time that is left.
        _ = timeout.update(call);
        // The sets are overwritten, so the call cannot be retried, as `Outcome::NoProgress` would require.
        Ok(count(files.len()))
    }
}

fn polled(bytes: &[u8]) -> Polled {
    Polled {
        fd: field!(bytes, libc::pollfd, fd),
        wanted: field!(bytes, libc::pollfd, events),
        found: field!(bytes, libc::pollfd, revents),
    }
}

fn bytes_of(file: Polled) -> Vec<u8> {
    record!(libc::pollfd { fd: file.fd, events: file.wanted, revents: file.found })
}
