//! Connections.

use super::address::ToSocketAddrs;
use super::socket::Socket;
use misrule_kernel::net::{Protocol, Readiness};
use misrule_kernel::{Errno, State};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A connection between two nodes, or within one.
///
/// A node notices its peer's crash only if it sends afterward: once the peer has restarted, it resets the
/// connection. A node that only waits for the answer to a request that arrived before the crash waits
/// forever.
#[derive(Debug)]
pub struct TcpStream(pub(super) Socket);

impl TcpStream {
    /// Connects to a node, such as `"n2:7000"`. Tries each address until one accepts.
    ///
    /// # Errors
    /// Nobody listens there, or nobody has answered for 127 simulated seconds.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        let mut result = Err(ErrorKind::InvalidInput.into());
        for address in address.resolve()? {
            result = Self::connect_to(address).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }

    async fn connect_to(address: SocketAddr) -> io::Result<Self> {
        let socket = Socket::new(Protocol::Tcp, address)?;
        let connect = |state: &mut State, id| {
            let result = match state.connect(id, address) {
                Err(Errno(libc::EINPROGRESS)) => state.connect(id, address),
                result => result,
            };
            if result == Err(Errno(libc::EALREADY)) { Err(Errno::WOULD_BLOCK) } else { result }
        };
        poll_fn(|cx| socket.poll(cx, connect)).await?;
        Ok(Self(socket))
    }

    async fn ready(&self, holds: fn(Readiness) -> bool) -> io::Result<()> {
        let look = |state: &mut State, id| holds(state.readiness(id)).then_some(()).ok_or(Errno::WOULD_BLOCK);
        poll_fn(|cx| self.0.poll(cx, look)).await
    }

    fn read_part(&self, cx: &Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = self.0.poll(cx, |state, id| state.receive(id, out.initialize_unfilled(), false));
        read.map_ok(|(count, _)| out.advance(count))
    }

    fn write_part(&self, cx: &Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.0.poll(cx, |state, id| state.send(id, bytes, None))
    }

    /// As in tokio, it is no error if the connection has ended already.
    fn shut(&self) -> Poll<io::Result<()>> {
        Poll::Ready(self.0.call(|state, id| state.shut_down(id, Shutdown::Write).or(Ok(()))))
    }

    /// Reads the available bytes without waiting. Returns 0 at the end of the stream.
    ///
    /// # Errors
    /// `WouldBlock` if nothing is there yet; the connection is reset.
    pub fn try_read(&self, out: &mut [u8]) -> io::Result<usize> {
        self.0.call(|state, id| Ok(state.receive(id, out, false)?.0))
    }

    /// Sends as many bytes as fit.
    ///
    /// # Errors
    /// `WouldBlock` if none fits; the connection is reset, or this end is shut down.
    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.call(|state, id| state.send(id, bytes, None))
    }

    /// Waits until there is something to read, or nothing more will come.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub async fn readable(&self) -> io::Result<()> {
        self.ready(|it| it.is_readable).await
    }

    /// Waits until a write would not block.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub async fn writable(&self) -> io::Result<()> {
        self.ready(|it| it.is_writable).await
    }

    /// Reads bytes without consuming them.
    ///
    /// # Errors
    /// The connection is reset.
    pub async fn peek(&self, out: &mut [u8]) -> io::Result<usize> {
        poll_fn(|cx| self.0.poll(cx, |state, id| Ok(state.receive(id, out, true)?.0))).await
    }

    /// The address of this end.
    ///
    /// # Errors
    /// The caller is not inside a node.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }

    /// The address of the other end.
    ///
    /// # Errors
    /// The connection has ended.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.0.call(State::peer_address)
    }

    /// Does nothing: bytes written in one step travel together.
    ///
    /// # Errors
    /// None.
    pub fn set_nodelay(&self, _nodelay: bool) -> io::Result<()> {
        Ok(())
    }

    /// Two halves that borrow the connection.
    pub fn split(&mut self) -> (tcp::ReadHalf<'_>, tcp::WriteHalf<'_>) {
        (tcp::ReadHalf(self), tcp::WriteHalf(self))
    }

    /// Two halves that own the connection; dropping the one that writes shuts it down.
    pub fn into_split(self) -> (tcp::OwnedReadHalf, tcp::OwnedWriteHalf) {
        let stream = Arc::new(self);
        (tcp::OwnedReadHalf(Arc::clone(&stream)), tcp::OwnedWriteHalf(stream))
    }
}

macro_rules! reads {
    ($half:ty, $it:ident => $stream:expr) => {
        impl AsyncRead for $half {
            fn poll_read(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                out: &mut ReadBuf<'_>,
            ) -> Poll<io::Result<()>> {
                let $it = &*self;
                $stream.read_part(cx, out)
            }
        }
    };
}

macro_rules! writes {
    ($half:ty, $it:ident => $stream:expr) => {
        impl AsyncWrite for $half {
            fn poll_write(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                bytes: &[u8],
            ) -> Poll<io::Result<usize>> {
                let $it = &*self;
                $stream.write_part(cx, bytes)
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                let $it = &*self;
                $stream.shut()
            }
        }
    };
}

reads!(TcpStream, stream => stream);
writes!(TcpStream, stream => stream);
reads!(tcp::ReadHalf<'_>, half => half.0);
writes!(tcp::WriteHalf<'_>, half => half.0);
reads!(tcp::OwnedReadHalf, half => half.0);
writes!(tcp::OwnedWriteHalf, half => half.0);

/// The halves of a connection. They have the methods of [`TcpStream`], too.
pub mod tcp {
    use super::TcpStream;
    use std::ops::Deref;
    use std::sync::Arc;

    /// Reads from a borrowed connection.
    #[derive(Debug)]
    pub struct ReadHalf<'a>(pub(super) &'a TcpStream);

    /// Writes to a borrowed connection.
    #[derive(Debug)]
    pub struct WriteHalf<'a>(pub(super) &'a TcpStream);

    /// Reads from a connection.
    #[derive(Debug)]
    pub struct OwnedReadHalf(pub(super) Arc<TcpStream>);

    /// Writes to a connection. Dropping it shuts the connection down in this direction.
    #[derive(Debug)]
    pub struct OwnedWriteHalf(pub(super) Arc<TcpStream>);

    impl Drop for OwnedWriteHalf {
        fn drop(&mut self) {
            let _ = self.0.shut();
        }
    }

    macro_rules! derefs {
        ($($half:ty),*) => {$(
            impl Deref for $half {
                type Target = TcpStream;

                fn deref(&self) -> &TcpStream {
                    &self.0
                }
            }
        )*};
    }
    derefs!(ReadHalf<'_>, WriteHalf<'_>, OwnedReadHalf, OwnedWriteHalf);
}
