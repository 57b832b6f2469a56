//! The packets that nodes send each other.

use std::fmt;
use std::net::SocketAddr;

/// The fields of an IP header that a sender chooses. No router lies between nodes, so they arrive unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IpHeader {
    /// The time to live, or the hop limit.
    pub hops: u8,
    /// The type of service, or the traffic class. QUIC reads its two lowest bits.
    pub class: u8,
}

/// A packet between two sockets.
#[doc(hidden)]
#[derive(Clone)]
pub struct Packet {
    /// Its source.
    pub from: SocketAddr,
    /// Its destination.
    pub to: SocketAddr,
    /// Its content.
    pub body: Body,
    /// The text that traces show in place of its kind and its bytes.
    pub label: Option<String>,
    /// Whether its one byte of data is urgent.
    pub is_urgent: bool,
}

/// The content of a packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// Asks for a connection.
    Connect,
    /// Grants it.
    Accept,
    /// Bytes of a connection.
    Data(Vec<u8>),
    /// The sender will send no more data: TCP's FIN.
    Close,
    /// The sender has no such connection, or no longer.
    Reset,
    /// A datagram.
    Datagram {
        /// Its content.
        bytes: Vec<u8>,
        /// Whether the sending socket gets an error if the port is closed, as a connected one does.
        is_connected: bool,
        /// What its receiver can learn of its IP header.
        header: IpHeader,
    },
    /// The sender has read this many more bytes.
    Window(usize),
    /// A datagram has met a closed port.
    Unreachable,
}

/// The kinds of packets, in the order of [`Packet::kind`].
pub const KINDS: [&str; 8] =
    ["Connect", "Accept", "Data", "Close", "Reset", "Datagram", "Window", "Unreachable"];

impl Packet {
    pub(super) fn new(from: SocketAddr, to: SocketAddr, body: Body) -> Self {
        Self { from, to, body, label: None, is_urgent: false }
    }

    /// A position in [`KINDS`].
    pub fn kind(&self) -> u8 {
        match self.body {
            Body::Connect => 0,
            Body::Accept => 1,
            Body::Data(_) => 2,
            Body::Close => 3,
            Body::Reset => 4,
            Body::Datagram { .. } => 5,
            Body::Window(_) => 6,
            Body::Unreachable => 7,
        }
    }
}

/// How many bytes of a packet a trace shows.
const SHOWN: usize = 80;

impl fmt::Debug for Packet {
    /// `Data "SET x 1\n", port 32769 to 7000`. Trace hashes cover this text, and reports read the label from
    /// it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label.as_deref().unwrap_or(KINDS[usize::from(self.kind())]))?;
        match &self.body {
            Body::Data(bytes) if self.label.is_some() => write!(f, " ({} bytes)", bytes.len())?,
            Body::Data(bytes) | Body::Datagram { bytes, .. } => {
                write!(f, " \"{}\"", bytes[..bytes.len().min(SHOWN)].escape_ascii())?;
                if bytes.len() > SHOWN {
                    write!(f, "... ({} bytes)", bytes.len())?;
                }
            }
            Body::Window(bytes) => write!(f, " +{bytes}")?,
            _ => {}
        }
        write!(f, ", port {} to {}", self.from.port(), self.to.port())
    }
}
