//! The system calls of Linux: descriptors, flags and blocking on top of [`State`].

mod descriptors;
mod options;
mod paths;
mod sockets;

use crate::machine::{Machine, Waited};
use crate::state::threads::Until;
use crate::state::{Errno, State};
use misrule_abi::{Call, Error, Event, Fd, OnDescriptor, Polled};
use misrule_world::log;
use std::time::Duration;

type Answer = Result<usize, Error>;

impl From<Errno> for Error {
    fn from(error: Errno) -> Self {
        Self::Code(error.0)
    }
}

impl Machine {
    /// Answers one system call.
    ///
    /// # Errors
    /// Those of the system call.
    pub fn answer(&self, call: Call<'_>) -> Result<usize, Error> {
        match call {
            Call::Descriptor(libc::STDOUT_FILENO, OnDescriptor::Write { bytes, .. }) => {
                if log::wanted() {
                    let text = self.with(|state| state.descriptors.whole_lines(bytes));
                    text.lines().for_each(|line| log::line(format_args!("{line}")));
                }
                Ok(bytes.len())
            }
            Call::Descriptor(fd, call) => self.on_descriptor(fd, call),
            Call::Socket(fd, call) => self.on_socket(fd, call),
            Call::Path(place, call) => self.on_path(place, call),
            Call::Thread(call) => self.on_thread_call(call),
            Call::NewSocket { domain, kind, protocol } => self.new_socket(domain, kind, protocol),
            Call::NewCounter { flags, .. } if flags & libc::EFD_SEMAPHORE != 0 => {
                Err(Error::Unsupported("an eventfd as a semaphore"))
            }
            Call::NewCounter { count, flags } => {
                let is_nonblocking = flags & libc::EFD_NONBLOCK != 0;
                Ok(self.with(|state| state.descriptors.add_counter(count.into(), is_nonblocking)))
            }
            Call::NewEpoll => Ok(self.with(|state| state.descriptors.add_epoll())),
            Call::Watch { fd, .. } if self.with(|state| state.descriptors.epoll(fd)).is_ok() => {
                Err(Error::Unsupported("an epoll inside an epoll"))
            }
            Call::Watch { epoll, operation, fd, event } => {
                Ok(self.with(|state| state.control_epoll(epoll, operation, fd, event)).map(|()| 0)?)
            }
            Call::Events { epoll, out, room, timeout } => self.events(epoll, out, room, timeout),
            Call::Poll { files, timeout } => self.poll(files, timeout),
            Call::Addresses { name, out } => {
                *out = self.with(|state| state.addresses(name));
                Ok(0)
            }
            Call::SyncMappings(addresses) => {
                let copies = misrule_interpose::kernel::memory_files_at("/proc/self/maps", &addresses);
                self.with(|state| state.sync_mappings(copies))?;
                Ok(0)
            }
            Call::HostName(name) => {
                *name = self.with(|state| format!("n{}", state.me + 1));
                Ok(0)
            }
        }
    }

    fn events(&self, epoll: Fd, out: &mut Vec<Event>, room: usize, timeout: Option<Duration>) -> Answer {
        let (first, is_of_runtime) = self.with(|state| {
            let first = state.descriptors.epoll(epoll)?;
            state.take_events(first, out, room);
            Ok::<_, Errno>((first, state.descriptors.of_runtime == Some(first)))
        })?;
        if is_of_runtime {
            self.hooks.polls(timeout.filter(|_| out.is_empty()));
        } else if out.is_empty()
            && self.block(&[Polled { fd: epoll, wanted: libc::POLLIN, found: 0 }], timeout)?
        {
            self.with(|state| state.take_events(first, out, room));
        }
        Ok(out.len())
    }

    fn poll(&self, files: &mut [Polled], timeout: Option<Duration>) -> Answer {
        let look = |files: &mut [Polled]| {
            self.with(|state| files.iter_mut().for_each(|file| file.found = state.polled(*file)));
            files.iter().filter(|file| file.found != 0).count()
        };
        if look(files) == 0 {
            self.block(files, timeout)?;
        }
        Ok(look(files))
    }

    /// Waits until one of the descriptors is ready. Returns false if the time is up first.
    fn block(&self, files: &[Polled], timeout: Option<Duration>) -> Result<bool, Error> {
        if timeout == Some(Duration::ZERO) {
            return Ok(false);
        }
        match self.wait(Until::Ready(files.to_vec()), timeout) {
            Waited::Met => Ok(true),
            Waited::Expired if self.with(|state| state.is_dead) => Err(Error::Code(libc::EBADF)),
            Waited::Expired => Ok(false),
            Waited::Stuck => Err(Error::Unsupported(
                "waiting for a blocking socket on the runtime's thread; use `spawn_blocking`",
            )),
        }
    }

    /// Makes a call, and makes it again whenever the descriptor gets ready, unless that is nonblocking.
    fn retry<R>(
        &self,
        (fd, wanted): (Fd, i16),
        timeout: Option<Duration>,
        mut call: impl FnMut(&mut State) -> Result<R, Errno>,
    ) -> Result<R, Error> {
        loop {
            match self.with(&mut call) {
                Err(Errno::WOULD_BLOCK)
                    if self.blocks(fd) && self.block(&[Polled { fd, wanted, found: 0 }], timeout)? => {}
                result => return Ok(result?),
            }
        }
    }

    fn blocks(&self, fd: Fd) -> bool {
        self.with(|state| {
            state.descriptors.description(fd).is_ok_and(|description| !description.is_nonblocking)
        })
    }
}
