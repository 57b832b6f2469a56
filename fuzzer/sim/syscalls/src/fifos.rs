//! Calls that wait for a named pipe.

use crate::buffer::Buffer;
use crate::call::{Call, Error, Result, WAIT, count, fail};
use crate::file_state::{OpenFile, Waiting};
use crate::state::SimulatedSyscalls;
use libc::{EAGAIN, EPIPE, c_int};
use misrule_kernel::files::FileId;
use misrule_tracer::Outcome;
use syscalls::Sysno as S;

impl SimulatedSyscalls {
    pub(crate) fn open_fifo(&mut self, call: &mut Call<'_>, id: FileId, flags: c_int) -> Result {
        if !self.on_files(|state| state.join_fifo(id))? {
            if flags & libc::O_NONBLOCK == 0 {
                self.files.waiting.insert(call.thread, Waiting { process: call.process, fifo: Some(id) });
                return Ok(WAIT);
            }
            if flags & libc::O_ACCMODE == libc::O_WRONLY {
                self.machine.with(|state| state.close_file(id));
                return fail(libc::ENXIO);
            }
        }
        self.add_file(call, id, flags)
    }

    /// How a call on the pipe waits. `None` if it must not.
    pub(crate) fn wait_for_fifo(&self, file: OpenFile) -> Option<Outcome> {
        self.open[&file.fd].blocks.then_some(WAIT)
    }

    pub(crate) fn read_fifo(&mut self, call: &mut Call<'_>, file: OpenFile, buffer: &Buffer) -> Result {
        match self.on_files(|state| state.read_fifo(file.id, buffer.len())) {
            Ok(bytes) => buffer.scatter(call, &bytes).map(|()| count(bytes.len())),
            Err(Error::Code(EAGAIN)) => self.wait_for_fifo(file).map_or(fail(EAGAIN), Ok),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn write_fifo(&mut self, call: &mut Call<'_>, file: OpenFile, buffer: &Buffer) -> Result {
        let bytes = buffer.gather(call)?;
        let wait = self.wait_for_fifo(file);
        self.in_parts(call, bytes.len(), wait, |program, call, done| {
            program.give_to_fifo(call, file, &bytes[done..])
        })
    }

    pub(crate) fn give_to_fifo(&self, call: &mut Call<'_>, file: OpenFile, bytes: &[u8]) -> Result<usize> {
        let result = self.on_files(|state| state.write_fifo(file.id, bytes));
        if let Err(Error::Code(EPIPE)) = result {
            let thread = call.real(S::gettid, &[])?;
            call.real(S::tkill, &[thread as u64, libc::SIGPIPE as u64])?;
        }
        result
    }
}
