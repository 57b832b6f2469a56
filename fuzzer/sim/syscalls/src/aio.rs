//! Linux's asynchronous I/O, as in `io_submit(2)`. Each operation is complete when its submission returns, as
//! it is on Linux for a file without `O_DIRECT`.

use crate::buffer::Buffer;
use crate::call::{Address, Call, DONE, Error, Result, count, fail};
use crate::copies::is_real_pipe;
use crate::file_state::AioContext;
use crate::layout::{field, record};
use crate::state::SimulatedSyscalls;
use libc::{EAGAIN, EINVAL, c_int};
use misrule_tracer::{OnSignal, Outcome};
use std::time::Duration;
use syscalls::Sysno;

// The values of `aio_lio_opcode`, and the flag for `aio_resfd`, from linux/aio_abi.h.
const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const READ_VECTORS: u16 = 7;
const WRITE_VECTORS: u16 = 8;
const NOTIFIES: u32 = 1;

const PAGE: u64 = 4_096;
/// The default of `fs.aio-max-nr`.
const EVENTS_MAX: u32 = 65_536;

impl SimulatedSyscalls {
    fn context(&mut self, call: &Call<'_>, id: Address) -> Result<&mut AioContext> {
        self.files.contexts.get_mut(&(call.process, id)).ok_or(Error::Code(EINVAL))
    }

    pub(crate) fn io_setup(&mut self, call: &mut Call<'_>, events: u32, out: Address) -> Result {
        if events == 0 || call.array(out)? != [0; 8] {
            return fail(EINVAL);
        }
        if events > EVENTS_MAX {
            return fail(EAGAIN);
        }
        // The ID is the address of a ring that libaio reads. Without Linux's magic number, it makes the call.
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
        let id = call.real(Sysno::mmap, &[0, PAGE, libc::PROT_READ as u64, flags, u64::MAX, 0])? as u64;
        self.files.contexts.insert((call.process, id), AioContext::default());
        call.write(out, &id.to_le_bytes()).and(DONE)
    }

    pub(crate) fn io_destroy(&mut self, call: &mut Call<'_>, id: Address) -> Result {
        self.files.contexts.remove(&(call.process, id)).ok_or(Error::Code(EINVAL))?;
        call.tracee.notify_change();
        DONE
    }

    /// No operation is ever in progress.
    pub(crate) fn io_cancel(&mut self, _: &mut Call<'_>) -> Result {
        fail(EINVAL)
    }

    pub(crate) fn io_submit(
        &mut self,
        call: &mut Call<'_>,
        id: Address,
        length: i64,
        list: Address,
    ) -> Result {
        self.context(call, id)?;
        let length = u64::try_from(length).or(fail(EINVAL))?;
        // Callers seldom expect a part of their list to be taken, so a stalled disk delays all of it.
        if let Some(wait) = self.stall(call) {
            return Ok(wait);
        }
        for at in 0..length {
            match call.array(list + 8 * at).and_then(|it| self.submit(call, id, u64::from_le_bytes(it))) {
                Ok(None) => {}
                Ok(Some(_)) | Err(Error::Code(_)) if at > 0 => return Ok(count(at as usize)),
                Ok(Some(wait)) => return Ok(wait),
                Err(error) => return Err(error),
            }
        }
        Ok(count(length as usize))
    }

    /// Carries out the request at this address, or returns how it must wait.
    fn submit(&mut self, call: &mut Call<'_>, id: Address, address: Address) -> Result<Option<Outcome>> {
        let request = call.record::<libc::iocb>(address)?;
        let number = field!(request, libc::iocb, aio_fildes) as c_int;
        let start = field!(request, libc::iocb, aio_buf);
        let length = field!(request, libc::iocb, aio_nbytes) as usize;
        let at = Some(field!(request, libc::iocb, aio_offset) as u64);
        let flags = field!(request, libc::iocb, aio_rw_flags);
        let operation = field!(request, libc::iocb, aio_lio_opcode);
        let Some(file) = self.usable_file(call, number)? else {
            call.check_open(number)?;
            if operation == READ && flags == libc::RWF_NOWAIT && is_real_pipe(call, number) {
                let vector = call.put(&record!(libc::iovec { iov_base: start, iov_len: length }))?;
                let read = call.real(Sysno::preadv2, &[number as u64, vector, 1, u64::MAX, 0, flags as u64]);
                return self.complete(call, id, address, &request, read.map(count));
            }
            return self.fail_as_unavailable("io_submit on what is no file of the node".to_owned(), EINVAL);
        };
        let result = match operation {
            READ | READ_VECTORS if !file.mode.reads => return fail(libc::EBADF),
            WRITE | WRITE_VECTORS if !file.mode.writes => return fail(libc::EBADF),
            READ => self.read_into(call, number, Buffer::at(start, length), at),
            READ_VECTORS => self.read_into(call, number, Buffer::of_vectors(call, start, length)?, at),
            WRITE => self.write_with(call, file, number, Buffer::at(start, length), at, flags),
            WRITE_VECTORS => {
                self.write_with(call, file, number, Buffer::of_vectors(call, start, length)?, at, flags)
            }
            SYNC | SYNC_DATA => self.sync_file(call, number, operation == SYNC),
            _ => return self.fail_as_unavailable(format!("io_submit with the opcode {operation}"), EINVAL),
        };
        self.complete(call, id, address, &request, result)
    }

    /// Queues the event of a request that has had this result, or returns how it must wait.
    fn complete(
        &mut self,
        call: &mut Call<'_>,
        id: Address,
        address: Address,
        request: &[u8],
        result: Result,
    ) -> Result<Option<Outcome>> {
        let result = match result {
            Ok(Outcome::Return(result)) => result,
            Ok(wait) => return Ok(Some(wait)),
            Err(Error::Code(code)) => (-code).into(),
            Err(error) => return Err(error),
        };
        let event = [field!(request, libc::iocb, aio_data), address, result as u64, 0];
        self.context(call, id)?.complete.push_back(event);
        if field!(request, libc::iocb, aio_flags) & NOTIFIES != 0 {
            let one = call.put(&1_u64.to_le_bytes())?;
            call.try_real(Sysno::write, &[field!(request, libc::iocb, aio_resfd).into(), one, 8])?;
        }
        call.tracee.spend(crate::state::WRITE_TIME);
        call.tracee.notify_change();
        Ok(None)
    }

    pub(crate) fn io_getevents(
        &mut self,
        call: &mut Call<'_>,
        id: Address,
        least: i64,
        most: i64,
        out: Address,
        timeout: Address,
    ) -> Result {
        if !(0..=most).contains(&least) {
            return fail(EINVAL);
        }
        let until = if timeout == 0 { None } else { Some(deadline(call, timeout)?) };
        let complete = &mut self.context(call, id)?.complete;
        if complete.len() < least as usize && until.is_none_or(|until| call.now < until) {
            return Ok(Outcome::Wait(until, OnSignal::Fails));
        }
        let taken = complete.len().min(most as usize);
        let bytes: Vec<u8> = complete.iter().take(taken).flatten().flat_map(|it| it.to_le_bytes()).collect();
        call.write(out, &bytes)?;
        complete.drain(..taken);
        Ok(if taken == 0 && call.since.is_none() { Outcome::NoProgress(0) } else { count(taken) })
    }
}

fn deadline(call: &Call<'_>, timeout: Address) -> Result<Duration> {
    let time = call.record::<libc::timespec>(timeout)?;
    let seconds = Duration::from_secs(field!(time, libc::timespec, tv_sec).max(0) as u64);
    let fraction = Duration::from_nanos(field!(time, libc::timespec, tv_nsec).max(0) as u64);
    Ok(call.since.unwrap_or(call.now).saturating_add(seconds).saturating_add(fraction))
}
