//! Labels each packet of a connection with the HTTP request, RPC or command that it is a part of.
//!
//! Labels enter the trace hash, so a changed label changes that hash. Among tokio nodes only traced
//! executions make labels, so this code must not affect a node: it uses no `HashMap`, which would draw from
//! the thread's random keys.

mod hpack;
mod http1;
mod http2;
mod resp;

use crate::ParseError;
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// A direction gets no more labels once more than this many of its bytes wait to be parsed.
const BUFFERED_MAX: usize = 64 << 10;
/// A connection remembers this many requests that wait for their reply.
const OPEN_MAX: usize = 256;
/// The longest name of a request.
const NAME_MAX: usize = 60;
/// A label names this many parts of its packet, and counts the others.
const PARTS_MAX: usize = 3;

/// Follows the connections of one execution.
#[derive(Clone, Default)]
pub struct Labels {
    knows_resp: bool,
    /// Keyed by the two addresses, the smaller first.
    connections: BTreeMap<(SocketAddr, SocketAddr), Connection>,
}

#[derive(Clone, Default)]
struct Connection {
    sides: [Side; 2],
    open: Open,
}

/// The names of the requests that wait for a reply.
#[derive(Clone, Default)]
struct Open {
    in_order: VecDeque<String>,
    by_stream: BTreeMap<u32, String>,
}

/// One direction of a connection.
#[derive(Clone, Default)]
struct Side {
    protocol: Protocol,
    /// The beginning of a piece that cannot be read yet.
    buffered: Vec<u8>,
    /// The rest of a piece that has been read.
    rest: Option<Piece>,
}

#[derive(Clone, Default)]
enum Protocol {
    #[default]
    Unseen,
    Http1(http1::Reader),
    Http2(Box<http2::Reader>),
    Tls,
    Resp,
    Other,
}

/// A record, a frame or a part of a message. It may extend beyond the bytes that have arrived.
#[derive(Clone)]
struct Piece {
    length: u64,
    label: String,
    scope: Scope,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    /// The connection itself. That is only worth a label in a packet with nothing else.
    Connection,
    /// A stream. Only its last piece in a packet contributes a label.
    Stream(u32),
    Other,
}

impl Labels {
    /// Also recognizes RESP.
    pub fn with_resp() -> Self {
        Self { knows_resp: true, ..Self::default() }
    }

    /// The label of the next packet from `from` to `to`, if its protocol is known. Call this for all data of
    /// a connection, in order.
    pub fn see(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) -> Option<String> {
        let Connection { sides, open } = self.connections.entry((from.min(to), from.max(to))).or_default();
        let side = &mut sides[usize::from(from > to)];
        if self.knows_resp
            && matches!(side.protocol, Protocol::Unseen)
            && crate::resp::take(&mut { bytes }).is_ok()
        {
            side.protocol = Protocol::Resp;
        }
        label(&side.read(bytes, open))
    }

    /// Call this when a new connection begins between these addresses.
    pub fn forget(&mut self, from: SocketAddr, to: SocketAddr) {
        self.connections.remove(&(from.min(to), from.max(to)));
    }
}

impl Side {
    /// The pieces that these bytes belong to.
    fn read(&mut self, bytes: &[u8], open: &mut Open) -> Vec<Piece> {
        let mut pieces = Vec::new();
        let mut buffered = std::mem::take(&mut self.buffered);
        buffered.extend_from_slice(bytes);
        let mut unread = &buffered[..];
        while !unread.is_empty() {
            match self.rest.take().map_or_else(|| self.protocol.next(unread, open), Ok) {
                Ok(piece) => {
                    let here = piece.length.min(unread.len() as u64);
                    unread = &unread[here as usize..];
                    self.rest =
                        (here < piece.length).then(|| Piece { length: piece.length - here, ..piece.clone() });
                    pieces.push(piece);
                }
                Err(ParseError::Incomplete) if unread.len() <= BUFFERED_MAX => {
                    if let Protocol::Http2(_) = self.protocol {
                        pieces.push(Piece::of_connection(0, "HTTP/2 partial frame"));
                    }
                    self.buffered = unread.to_vec();
                    break;
                }
                Err(_) => {
                    self.protocol = Protocol::Other;
                    break;
                }
            }
        }
        pieces
    }
}

impl Protocol {
    /// The piece that these bytes begin with.
    fn next(&mut self, bytes: &[u8], open: &mut Open) -> Result<Piece, ParseError> {
        match self {
            Self::Unseen => {
                *self = match bytes.first() {
                    Some(20..=23) => tls_record(bytes).map(|_| Self::Tls)?,
                    _ => http2::Reader::of(bytes)?.map_or_else(
                        || Self::Http1(http1::Reader::Head),
                        |reader| Self::Http2(Box::new(reader)),
                    ),
                };
                self.next(bytes, open)
            }
            Self::Http1(reader) => reader.next(bytes, &mut open.in_order),
            Self::Http2(reader) => reader.next(bytes, &mut open.by_stream),
            Self::Tls => tls_record(bytes),
            Self::Resp => resp::next(bytes),
            Self::Other => Err(ParseError::Invalid),
        }
    }
}

/// RFC 8446, section 5.1. TLS 1.3 sends the encrypted end of its handshake as data.
fn tls_record(bytes: &[u8]) -> Result<Piece, ParseError> {
    let [kind, major, minor, high, low] = *bytes.first_chunk().ok_or(ParseError::Incomplete)?;
    let label = match (kind, major, minor) {
        (20 | 22, 3, ..=3) => "TLS handshake",
        (21, 3, ..=3) => "TLS alert",
        (23, 3, ..=3) => "TLS data",
        _ => return Err(ParseError::Invalid),
    };
    Ok(Piece::new(5 + u64::from(u16::from_be_bytes([high, low])), label))
}

impl Piece {
    fn new(length: u64, label: impl Into<String>) -> Self {
        Self { length, label: label.into(), scope: Scope::Other }
    }

    fn of_connection(length: u64, label: &str) -> Self {
        Self { scope: Scope::Connection, ..Self::new(length, label) }
    }
}

/// `kv.Store/Put + reply to kv.Store/Get`
fn label(pieces: &[Piece]) -> Option<String> {
    let has_more = pieces.iter().any(|piece| piece.scope != Scope::Connection);
    let last_of_stream: BTreeMap<u32, &str> = pieces
        .iter()
        .filter_map(
            |piece| if let Scope::Stream(id) = piece.scope { Some((id, &*piece.label)) } else { None },
        )
        .collect();
    let mut parts: Vec<&str> = Vec::new();
    for piece in pieces {
        let part = match piece.scope {
            Scope::Connection if has_more => continue,
            Scope::Stream(id) => last_of_stream[&id],
            Scope::Connection | Scope::Other => &piece.label,
        };
        if !parts.contains(&part) {
            parts.push(part);
        }
    }
    let more =
        if parts.len() > PARTS_MAX { format!(" + {} more", parts.len() - PARTS_MAX) } else { String::new() };
    parts.truncate(PARTS_MAX);
    (!parts.is_empty()).then(|| parts.join(" + ") + &more)
}

/// `GET /keys/k0`: without the query.
fn request(method: &[u8], target: &[u8]) -> String {
    let path = target.split(|byte| *byte == b'?').next().unwrap_or_default();
    name(&[method, b" ", path].concat())
}

/// Bytes of a peer as short, printable text. It has no quote: that is how reports tell a label from raw
/// bytes.
fn name(bytes: &[u8]) -> String {
    let printable =
        |byte: &u8| if matches!(byte, b' ' | b'!' | b'#'..=b'~') { char::from(*byte) } else { '?' };
    let cut = if bytes.len() > NAME_MAX { "..." } else { "" };
    bytes.iter().take(NAME_MAX).map(printable).chain(cut.chars()).collect()
}

/// `reply to GET /keys/k0`, with the status if it is no success.
fn reply(request: &str, problem: Option<&str>) -> String {
    problem.map_or_else(|| format!("reply to {request}"), |problem| format!("reply {problem} to {request}"))
}
