//! Keeps a program whose sockets are real off the network. It reaches only its own ports on loopback.

use super::sys::{Tid, number};
use super::thread::{Id, Thread};
use super::tracer::Tracer;
use std::fs;
use std::mem::offset_of;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

/// The columns of `/proc/net/tcp` with a socket's own address, and with its inode.
const COLUMNS: (usize, usize) = (1, 9);

/// Reads a `sockaddr_in` or a `sockaddr_in6`. `None` for any other address.
fn internet_address(tid: Tid, at: u64) -> Option<SocketAddr> {
    let field = |offset: usize| at.wrapping_add(offset as u64);
    let ip = match i32::from(u16::from_le_bytes(tid.read(at).ok()?)) {
        libc::AF_INET => IpAddr::from(tid.read::<4>(field(offset_of!(libc::sockaddr_in, sin_addr))).ok()?),
        libc::AF_INET6 => {
            IpAddr::from(tid.read::<16>(field(offset_of!(libc::sockaddr_in6, sin6_addr))).ok()?)
        }
        _ => return None,
    };
    let port = u16::from_be_bytes(tid.read(field(offset_of!(libc::sockaddr_in, sin_port))).ok()?);
    Some(SocketAddr::new(ip.to_canonical(), port))
}

/// The sockets of the machine that have this port, as the links in `/proc/PID/fd` name them.
fn sockets_on(port: u16) -> Vec<PathBuf> {
    let read = |name| fs::read_to_string(format!("/proc/net/{name}")).unwrap_or_default();
    let end = format!(":{port:04X}");
    let socket = |line: &str| {
        let column = |at| line.split_whitespace().nth(at);
        let inode = column(COLUMNS.1).filter(|_| column(COLUMNS.0).is_some_and(|it| it.ends_with(&end)))?;
        Some(format!("socket:[{inode}]").into())
    };
    ["tcp", "tcp6", "udp", "udp6"].map(read).concat().lines().filter_map(socket).collect()
}

impl Tracer {
    /// Whether the thread's call would reach a socket of another program.
    pub(super) fn reaches_outside(&mut self, id: Id) -> bool {
        let Thread { call, tid, .. } = *self.thread(id);
        let at = match number(&call) {
            libc::SYS_connect => call.rsi,
            libc::SYS_sendto => call.r8,
            // A `msghdr` begins with its address.
            libc::SYS_sendmsg | libc::SYS_sendmmsg => tid.read(call.rsi).map_or(0, u64::from_le_bytes),
            _ => 0,
        };
        let Some(address) = (at != 0).then(|| internet_address(tid, at)).flatten() else { return false };
        let is_local = address.ip().is_loopback() || address.ip().is_unspecified();
        !(is_local && self.has_port(address.port()))
    }

    fn has_port(&self, port: u16) -> bool {
        let sockets = sockets_on(port);
        let directories = self.tasks.processes.values().map(|process| format!("/proc/{}/fd", process.tid.0));
        let mut descriptors = directories.flat_map(fs::read_dir).flatten().flatten();
        descriptors.any(|entry| fs::read_link(entry.path()).is_ok_and(|target| sockets.contains(&target)))
    }
}
