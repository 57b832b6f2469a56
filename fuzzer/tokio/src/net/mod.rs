//! A part of tokio's `net`, on the simulated kernel of a node. On Linux with glibc, tokio's own types work
//! there too.

mod address;
mod listener;
mod socket;
mod stream;
mod udp;

pub use address::{ToSocketAddrs, lookup_host};
pub use listener::TcpListener;
pub use stream::{TcpStream, tcp};
pub use udp::UdpSocket;
