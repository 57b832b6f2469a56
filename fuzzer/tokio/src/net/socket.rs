//! A socket of the kernel, as tasks use it.

use crate::running;
use misrule_kernel::net::{Family, Protocol, SocketId};
use misrule_kernel::{Errno, State};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll};

/// Closed when dropped.
#[derive(Debug)]
pub(super) struct Socket(pub(super) SocketId);

impl Drop for Socket {
    fn drop(&mut self) {
        running::kernel(|state| state.close_socket(self.0));
    }
}

impl Socket {
    /// A socket for the family of that address.
    pub(super) fn new(protocol: Protocol, address: SocketAddr) -> io::Result<Self> {
        running::call(|state| Ok(state.new_socket(protocol, Family::of(address.ip())))).map(Self)
    }

    pub(super) fn bound(protocol: Protocol, address: SocketAddr) -> io::Result<Self> {
        let socket = Self::new(protocol, address)?;
        socket.call(|state, id| {
            state.options(id)?.reuses_address = protocol == Protocol::Tcp;
            state.bind(id, address)
        })?;
        Ok(socket)
    }

    pub(super) fn call<R>(
        &self,
        act: impl FnOnce(&mut State, SocketId) -> Result<R, Errno>,
    ) -> io::Result<R> {
        running::call(|state| act(state, self.0))
    }

    /// Makes a system call. If it would block, registers the task's waker with the socket.
    pub(super) fn poll<R>(
        &self,
        cx: &Context<'_>,
        act: impl FnOnce(&mut State, SocketId) -> Result<R, Errno>,
    ) -> Poll<io::Result<R>> {
        let result = self.call(|state, id| {
            act(state, id).inspect_err(|error| {
                if *error == Errno::WOULD_BLOCK {
                    state.watch(id, cx.waker());
                }
            })
        });
        match result {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Poll::Pending,
            result => Poll::Ready(result),
        }
    }

    pub(super) fn local_addr(&self) -> io::Result<SocketAddr> {
        self.call(State::local_address)
    }
}
