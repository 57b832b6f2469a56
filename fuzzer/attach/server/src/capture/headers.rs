//! Builds IP datagrams with TCP, UDP or ICMP inside.

use std::net::{IpAddr, SocketAddr};

pub(super) const FIN: u8 = 0x01;
pub(super) const SYN: u8 = 0x02;
pub(super) const RST: u8 = 0x04;
pub(super) const PSH: u8 = 0x08;
pub(super) const ACK: u8 = 0x10;

/// The most payload of a segment. With its headers it must fit the 16 bits of IP's length.
pub(super) const SEGMENT_MAX: u16 = 65_000;
const HOP_LIMIT: u8 = 64;
/// Holds the place of a checksum while that is computed.
const NO_CHECKSUM: [u8; 2] = [0; 2];

/// The protocols, by their numbers in IP.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Protocol {
    Icmp = 1,
    Tcp = 6,
    Udp = 17,
    Icmp6 = 58,
}

impl Protocol {
    fn checksum_offset(self) -> usize {
        match self {
            Self::Icmp | Self::Icmp6 => 2,
            Self::Tcp => 16,
            Self::Udp => 6,
        }
    }
}

pub(super) struct Segment<'a> {
    pub(super) sequence: u32,
    pub(super) acknowledged: u32,
    pub(super) flags: u8,
    pub(super) payload: &'a [u8],
}

pub(super) fn tcp(from: SocketAddr, to: SocketAddr, segment: &Segment<'_>) -> Vec<u8> {
    const HEADER_BYTES: usize = 20;
    const WINDOW: [u8; 2] = [0xff; 2];
    const NO_URGENT_DATA: [u8; 2] = [0; 2];
    // An option has its kind, its length and its value.
    const SEGMENT_SIZE_OPTION: [u8; 2] = [2, 4];
    const PADDED_LARGEST_WINDOW_SCALE: [u8; 4] = [1, 3, 3, 14];
    let mut options = Vec::new();
    if segment.flags & SYN != 0 {
        options.extend(SEGMENT_SIZE_OPTION);
        options.extend(SEGMENT_MAX.to_be_bytes());
        options.extend(PADDED_LARGEST_WINDOW_SCALE);
    }
    let header_words = ((HEADER_BYTES + options.len()) / 4) as u8;
    let fields: &[&[u8]] = &[
        &from.port().to_be_bytes(),
        &to.port().to_be_bytes(),
        &segment.sequence.to_be_bytes(),
        &segment.acknowledged.to_be_bytes(),
        &[header_words << 4, segment.flags],
        &WINDOW,
        &NO_CHECKSUM,
        &NO_URGENT_DATA,
        &options,
        segment.payload,
    ];
    ip(from.ip(), to.ip(), Protocol::Tcp, fields.concat())
}

pub(super) fn udp(from: SocketAddr, to: SocketAddr, payload: &[u8]) -> Vec<u8> {
    const HEADER_BYTES: usize = 8;
    let header = [
        from.port().to_be_bytes(),
        to.port().to_be_bytes(),
        length(HEADER_BYTES + payload.len()),
        NO_CHECKSUM,
    ];
    ip(from.ip(), to.ip(), Protocol::Udp, [header.as_flattened(), payload].concat())
}

/// The error for a datagram that `sender` has sent to the port `closed`. It quotes that datagram's headers.
pub(super) fn port_unreachable(closed: SocketAddr, sender: SocketAddr) -> Vec<u8> {
    const UNUSED: [u8; 4] = [0; 4];
    let (protocol, type_and_code) =
        if closed.is_ipv4() { (Protocol::Icmp, [3, 3]) } else { (Protocol::Icmp6, [1, 4]) };
    let fields: &[&[u8]] = &[&type_and_code, &NO_CHECKSUM, &UNUSED, &udp(sender, closed, &[])];
    ip(closed.ip(), sender.ip(), protocol, fields.concat())
}

/// Fills in the checksum of `body`, and puts an IP header before it.
fn ip(from: IpAddr, to: IpAddr, protocol: Protocol, mut body: Vec<u8>) -> Vec<u8> {
    let as_v6 = |ip| match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped().octets(),
        IpAddr::V6(ip) => ip.octets(),
    };
    let addresses = match (from, to) {
        (IpAddr::V4(from), IpAddr::V4(to)) => [from.octets(), to.octets()].concat(),
        _ => [as_v6(from), as_v6(to)].concat(),
    };
    // The pseudo-headers of both versions differ only in order and in zeros, which a sum ignores.
    let pseudo_header = [&addresses[..], &[0, protocol as u8], &length(body.len())].concat();
    let sum = match checksum(&[if protocol == Protocol::Icmp { &[] } else { &pseudo_header }, &body]) {
        NO_CHECKSUM if protocol == Protocol::Udp => [0xff; 2],
        sum => sum,
    };
    body[protocol.checksum_offset()..][..2].copy_from_slice(&sum);
    let header = if from.is_ipv4() && to.is_ipv4() { header_v4 } else { header_v6 };
    [header(&addresses, protocol, body.len()), body].concat()
}

fn header_v4(addresses: &[u8], protocol: Protocol, body: usize) -> Vec<u8> {
    const HEADER_BYTES: usize = 20;
    const VERSION_AND_SIZE: [u8; 2] = [0x45, 0];
    const NO_ID: [u8; 2] = [0; 2];
    const DO_NOT_FRAGMENT: [u8; 2] = [0x40, 0];
    let start =
        [VERSION_AND_SIZE, length(HEADER_BYTES + body), NO_ID, DO_NOT_FRAGMENT, [HOP_LIMIT, protocol as u8]];
    let start = start.as_flattened();
    [start, &checksum(&[start, addresses]), addresses].concat()
}

fn header_v6(addresses: &[u8], protocol: Protocol, body: usize) -> Vec<u8> {
    const VERSION: &[u8] = &[0x60, 0, 0, 0];
    [VERSION, &length(body), &[protocol as u8, HOP_LIMIT], addresses].concat()
}

fn length(bytes: usize) -> [u8; 2] {
    u16::try_from(bytes).expect("segments are split, and the kernel refuses larger datagrams").to_be_bytes()
}

/// The Internet checksum. Only the last part may have an odd length.
fn checksum(parts: &[&[u8]]) -> [u8; 2] {
    let word = |pair: &[u8]| u64::from(u16::from_be_bytes([pair[0], pair.get(1).copied().unwrap_or(0)]));
    let mut sum: u64 = parts.iter().flat_map(|part| part.chunks(2)).map(word).sum();
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    (!(sum as u16)).to_be_bytes()
}
