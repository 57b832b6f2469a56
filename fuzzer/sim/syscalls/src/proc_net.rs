//! The tables of sockets in `/proc/net`.

use crate::layout::NOBODY;
use crate::netlink::is_carrier;
use crate::state::SimulatedSyscalls;
use misrule_kernel::net::{Family, Protocol};
use std::fmt::Write;
use std::net::{IpAddr, SocketAddr};

const HEADING: &str =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";

/// Linux prints each four bytes of an address as a number in the machine's byte order.
fn hexadecimal(address: SocketAddr) -> String {
    let octets = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let words = octets.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_le_bytes(*word)));
    format!("{}:{:04X}", words.collect::<Vec<_>>().concat(), address.port())
}

impl SimulatedSyscalls {
    pub(crate) fn socket_table(&self, protocol: Protocol, family: Family) -> String {
        let mut sockets = self.machine.with(|state| state.listed_sockets());
        sockets.retain(|it| {
            it.protocol == protocol && Family::of(it.local.ip()) == family && !is_carrier(it.local.ip())
        });
        // The count of drops, or the usual values of TCP's timers and congestion window.
        let rest = if protocol == Protocol::Udp { "0" } else { "100 0 0 10 0" };
        let mut table = HEADING.to_owned();
        for (slot, socket) in sockets.into_iter().enumerate() {
            _ = writeln!(
                table,
                "{slot:4}: {local} {peer} {state:02X} 00000000:{unread:08X} 00:00000000 00000000 \
                 {NOBODY:5}        0 {inode} 1 0000000000000000 {rest}",
                local = hexadecimal(socket.local),
                peer = hexadecimal(socket.peer),
                state = socket.state as u8,
                unread = socket.unread,
                inode = socket.id.inode(),
            );
        }
        table
    }
}
