//! Control messages, as cmsg(3) describes them, and those of UDP among them: the hop limit and the traffic
//! class of a datagram.

use super::{Options, SocketId};
use crate::state::{Result, State, fail};
use libc::{IPPROTO_IP, IPPROTO_IPV6, c_int};
use std::collections::BTreeMap;

/// The level and the type of a control message, or the level and the name of an option.
pub type Name = (c_int, c_int);

/// A control message with its data.
pub type Message = (Name, Vec<u8>);

const WORD: usize = size_of::<usize>();
/// A `cmsghdr` has its length in a word, and then the level and the type.
const HEADER: usize = size_of::<libc::cmsghdr>();

/// The options that ask for the fields of a datagram's header, in IPv4 and in IPv6.
const REPORTS: [[Name; 2]; 2] = [
    [(IPPROTO_IP, libc::IP_RECVTTL), (IPPROTO_IP, libc::IP_RECVTOS)],
    [(IPPROTO_IPV6, libc::IPV6_RECVHOPLIMIT), (IPPROTO_IPV6, libc::IPV6_RECVTCLASS)],
];
/// The messages that hold those fields.
const FIELDS: [[Name; 2]; 2] = [
    [(IPPROTO_IP, libc::IP_TTL), (IPPROTO_IP, libc::IP_TOS)],
    [(IPPROTO_IPV6, libc::IPV6_HOPLIMIT), (IPPROTO_IPV6, libc::IPV6_TCLASS)],
];

/// These options ask for control messages that never come. A program can do without them: a node has only one
/// address to reply from, and a connected socket gets its errors anyway.
pub(crate) const IGNORED: [Name; 4] = [
    (IPPROTO_IP, libc::IP_PKTINFO),
    (IPPROTO_IPV6, libc::IPV6_RECVPKTINFO),
    (IPPROTO_IP, libc::IP_RECVERR),
    (IPPROTO_IPV6, libc::IPV6_RECVERR),
];

/// Options that a program must be ready to do without, since only some kernels have them.
#[cfg(target_os = "linux")]
pub const ABSENT: [Name; 3] = [
    (libc::SOL_UDP, libc::UDP_SEGMENT),
    (libc::SOL_UDP, libc::UDP_GRO),
    (libc::SOL_SOCKET, libc::SO_TIMESTAMPNS),
];

/// Whether the option asks for a control message with a field of a datagram's header.
pub(crate) fn is_report(option: Name) -> bool {
    REPORTS.as_flattened().contains(&option)
}

/// The messages in a buffer, up to the first that is malformed.
pub fn parse(mut rest: &[u8]) -> Vec<Message> {
    std::iter::from_fn(|| {
        let end = usize::from_ne_bytes(*rest.first_chunk()?);
        let data = rest.get(HEADER..end)?;
        let [level, kind] = rest[WORD..HEADER].as_chunks().0 else { return None };
        let name = (c_int::from_ne_bytes(*level), c_int::from_ne_bytes(*kind));
        rest = rest.get(end.next_multiple_of(WORD)..).unwrap_or_default();
        Some((name, data.to_vec()))
    })
    .collect()
}

/// As much of the messages as fits into `room` bytes, and whether all did.
pub fn print(messages: &[Message], room: usize) -> (Vec<u8>, bool) {
    let mut control = Vec::new();
    let mut fits = true;
    for ((level, kind), data) in messages {
        let left = room - control.len();
        fits &= left >= HEADER + data.len();
        let Some(data_room) = left.checked_sub(HEADER) else { break };
        let data = &data[..data.len().min(data_room)];
        control.extend((HEADER + data.len()).to_ne_bytes());
        control.extend([level, kind].into_iter().flat_map(|number| number.to_ne_bytes()));
        control.extend(data);
        control.resize(control.len().next_multiple_of(WORD).min(room), 0);
    }
    (control, fits)
}

/// The options that the control messages of a datagram replace.
///
/// # Errors
/// A value is out of range.
pub fn replaced_options(messages: Vec<Message>) -> Result<BTreeMap<Name, c_int>> {
    let options = [true, false].map(Options::header_names);
    let mut replaced = BTreeMap::new();
    for (name, data) in messages {
        let Some(at) = FIELDS.as_flattened().iter().position(|known| *known == name) else { continue };
        let value = match (name, &data[..]) {
            ((IPPROTO_IP, libc::IP_TOS), [byte]) => c_int::from(*byte),
            (_, &[a, b, c, d]) => c_int::from_ne_bytes([a, b, c, d]),
            _ => return fail(libc::EINVAL),
        };
        let least = match name {
            (IPPROTO_IPV6, _) => -1,
            (_, kind) => c_int::from(kind == libc::IP_TTL),
        };
        if !(least..=255).contains(&value) {
            return fail(libc::EINVAL);
        }
        replaced.extend((value >= 0).then_some((options.as_flattened()[at], value)));
    }
    Ok(replaced)
}

impl State {
    /// Whether the socket has asked for any control message.
    pub(crate) fn wants_reports(&mut self, id: SocketId) -> bool {
        self.options(id).is_ok_and(|it| it.others.iter().any(|(name, value)| *value == 1 && is_report(*name)))
    }

    /// The control messages that the socket has asked for, about the datagram that it receives next.
    pub fn reports_on_next(&mut self, id: SocketId) -> Vec<Message> {
        let Some((sender, header)) = self.next_header(id) else { return Vec::new() };
        let Ok(options) = self.options(id) else { return Vec::new() };
        let family = usize::from(sender.is_ipv6());
        let [hops, mut class] = [header.hops, header.class].map(|it| c_int::from(it).to_le_bytes().to_vec());
        if sender.is_ipv4() {
            class.truncate(1);
        }
        let all = REPORTS[family].iter().zip(FIELDS[family].into_iter().zip([hops, class]));
        all.filter(|(option, _)| options.others.get(option) == Some(&1)).map(|(_, message)| message).collect()
    }
}
