//! Ports that listen.

use super::address::{ToSocketAddrs, first};
use super::socket::Socket;
use super::stream::TcpStream;
use misrule_kernel::State;
use misrule_kernel::net::Protocol;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll};

/// Accepts connections at a port of its node.
#[derive(Debug)]
pub struct TcpListener(Socket);

impl TcpListener {
    /// Listens at a port.
    ///
    /// # Errors
    /// The port is in use, or the address is another node's.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let socket = Socket::bound(Protocol::Tcp, first(&address)?)?;
        socket.call(State::listen)?;
        Ok(Self(socket))
    }

    /// Accepts the next connection.
    ///
    /// # Errors
    /// None inside a node.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Accepts the next connection, or wakes the task when there is one.
    pub fn poll_accept(&self, cx: &Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        self.0.poll(cx, State::accept).map_ok(|(id, peer)| (TcpStream(Socket(id)), peer))
    }

    /// The address that it is bound to.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}
