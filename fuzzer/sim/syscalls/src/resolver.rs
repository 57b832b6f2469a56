//! The node's DNS server, for programs that do not read `/etc/hosts`. It knows the names in that file, and
//! says at once that no other exists. The messages are those of RFC 1035.

use crate::state::SimulatedSyscalls;
use misrule_abi::{Fd, OnSocket};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The address of systemd's resolver, which leaves 127.0.0.1 to a server under test.
const RESOLVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(127, 0, 0, 53)), 53);
const HEADER: usize = 12;
/// The type `A` and the class `IN`.
const ADDRESS: [u8; 4] = [0, 1, 0, 1];
/// The flags of an answer: it is authoritative, and recursion is available.
const ANSWER: u16 = 0x8480;
const RECURSION_DESIRED: u16 = 0x100;
const NO_SUCH_NAME: u16 = 3;
const LIFETIME_SECONDS: u32 = 60;

/// Whether the bytes start as a query with one question does. It spares other sends a look at their socket.
pub(crate) fn is_query(bytes: &[u8]) -> bool {
    matches!(bytes, [_, _, _, _, 0, 1, ..])
}

/// The name in the first question of a query, and the bytes of that question.
fn question(query: &[u8]) -> Option<(String, &[u8])> {
    let body = query.get(HEADER..)?;
    let mut labels = Vec::new();
    let mut end = 0;
    while let length @ 1.. = usize::from(*body.get(end)?) {
        labels.push(String::from_utf8_lossy(body.get(end + 1..=end + length)?));
        end += 1 + length;
    }
    Some((labels.join("."), body.get(..=end + ADDRESS.len())?))
}

/// `hosts` is the text of `/etc/hosts`.
fn answer(query: &[u8], hosts: &str) -> Option<Vec<u8>> {
    let (name, question) = question(query)?;
    let found: Option<Ipv4Addr> = hosts.lines().find_map(|line| {
        let (address, names) = line.split_once(' ')?;
        names.split(' ').any(|known| known.eq_ignore_ascii_case(&name)).then(|| address.parse().ok())?
    });
    let address = found.filter(|_| question.ends_with(&ADDRESS));
    let [id, asked] = [0, 2].map(|at| u16::from_be_bytes([query[at], query[at + 1]]));
    let flags = ANSWER | asked & RECURSION_DESIRED | if found.is_none() { NO_SUCH_NAME } else { 0 };
    let header = [id, flags, 1, address.is_some().into(), 0, 0].map(u16::to_be_bytes);
    // A record starts as its question does.
    let record =
        address.map(|it| [question, &LIFETIME_SECONDS.to_be_bytes(), &[0, 4], &it.octets()].concat());
    Some([header.as_flattened(), question, &record.unwrap_or_default()].concat())
}

impl SimulatedSyscalls {
    /// Answers a datagram if it goes to the resolver, and returns whether it does.
    pub(crate) fn resolves(&self, fd: Fd, mut to: Option<SocketAddr>, query: &[u8]) -> bool {
        if to.is_none() {
            // A socket without a peer gets its error when it sends.
            _ = self.on_socket(fd, OnSocket::Peer(&mut to));
        }
        if to.map(|to| SocketAddr::new(to.ip().to_canonical(), to.port())) != Some(RESOLVER) {
            return false;
        }
        if let Some(answer) = answer(query, &self.hosts()) {
            self.machine
                .with(|state| state.socket_of(fd).map(|id| state.answer_datagram(id, RESOLVER, answer)));
        }
        true
    }
}
