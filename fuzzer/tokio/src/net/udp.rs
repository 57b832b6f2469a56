//! Datagrams.

use super::address::{ToSocketAddrs, first};
use super::socket::Socket;
use misrule_kernel::net::Protocol;
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;

/// A socket for datagrams, which may be lost, come twice, or be overtaken.
#[derive(Debug)]
pub struct UdpSocket(Socket);

impl UdpSocket {
    /// Binds a port.
    ///
    /// # Errors
    /// The port is in use, or the address is another node's.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        Socket::bound(Protocol::Udp, first(&address)?).map(Self)
    }

    /// Sets the peer of [`send`](Self::send). The socket then receives only that peer's datagrams.
    ///
    /// # Errors
    /// No node has that name.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        let address = first(&address)?;
        self.0.call(|state, id| state.connect(id, address))
    }

    /// Sends a datagram.
    ///
    /// # Errors
    /// No node has that name.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn send_to(&self, bytes: &[u8], address: impl ToSocketAddrs) -> io::Result<usize> {
        let address = first(&address)?;
        self.0.call(|state, id| state.send(id, bytes, Some(address)))
    }

    /// Sends a datagram to the peer.
    ///
    /// # Errors
    /// The socket is not connected.
    #[expect(clippy::unused_async, reason = "as in tokio")]
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.call(|state, id| state.send(id, bytes, None))
    }

    /// Receives a datagram. Bytes that do not fit are discarded.
    ///
    /// # Errors
    /// The peer has no socket at its port.
    pub async fn recv_from(&self, out: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (len, from) = poll_fn(|cx| self.0.poll(cx, |state, id| state.receive(id, out, false))).await?;
        Ok((len.min(out.len()), from.ok_or(ErrorKind::NotConnected)?))
    }

    /// Receives a datagram.
    ///
    /// # Errors
    /// The peer has no socket at its port.
    pub async fn recv(&self, out: &mut [u8]) -> io::Result<usize> {
        self.recv_from(out).await.map(|(bytes, _)| bytes)
    }

    /// The address that it is bound to.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}
