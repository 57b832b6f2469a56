//! Copies Unix sockets. A connection becomes a `socketpair`, so its ends lose their names and credentials.

use crate::linux::fdinfo::field;
use crate::linux::injector::copyable_if;
use crate::linux::layout::bytes_of;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::fstat;
use rustix::net::sockopt::{self, Timeout};
use rustix::net::{
    self, AddressFamily, RecvFlags, SendFlags, Shutdown, SocketAddrUnix, SocketFlags, SocketType, netlink,
};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;

const FLAGS: SocketFlags = SocketFlags::CLOEXEC;

#[derive(Debug, Default)]
pub(super) struct Sockets {
    pub(super) prefix: Vec<u8>,
    /// The new ends of connections, by the inode numbers of their originals.
    ends: BTreeMap<u32, OwnedFd>,
}

/// The inode number of a connected socket's peer, or 0 if that is closed. See `sock_diag(7)`.
fn peer_of(inode: u32) -> io::Result<u32> {
    const SOCK_DIAG_BY_FAMILY: u16 = 20;
    const UDIAG_SHOW_PEER: u32 = 4;
    /// The length and the type of the attribute `UNIX_DIAG_PEER`, which follows two headers of four words.
    const PEER: [u8; 4] = [8, 0, 2, 0];
    let request = [libc::AF_UNIX as u32, u32::MAX, inode, UDIAG_SHOW_PEER, u32::MAX, u32::MAX];
    let header = bytes_of!(libc::nlmsghdr {
        nlmsg_len: (size_of::<libc::nlmsghdr>() + size_of_val(&request)) as u32,
        nlmsg_type: SOCK_DIAG_BY_FAMILY,
        nlmsg_flags: libc::NLM_F_REQUEST,
    });
    let linux = net::socket_with(AddressFamily::NETLINK, SocketType::RAW, FLAGS, Some(netlink::SOCK_DIAG))?;
    let message = [&header, request.map(u32::to_le_bytes).as_flattened()].concat();
    net::send(&linux, &message, SendFlags::empty())?;
    let mut reply = [[0; 4]; 32];
    net::recv(&linux, reply.as_flattened_mut(), RecvFlags::DONTWAIT)?;
    let is_answer = reply[1].starts_with(&SOCK_DIAG_BY_FAMILY.to_le_bytes()) && reply[8] == PEER;
    copyable_if(is_answer, "a connected Unix socket, and this Linux lacks the module `unix_diag`")?;
    Ok(u32::from_le_bytes(reply[9]))
}

/// rustix reads the address of a socket without a name as an empty abstract name.
fn is_unnamed(address: &SocketAddrUnix) -> bool {
    address.is_unnamed() || address.abstract_name() == Some(&[])
}

impl Sockets {
    /// `info` is the socket's `fdinfo`.
    pub(super) fn copy(&mut self, original: &File, info: &str) -> io::Result<OwnedFd> {
        let kind = sockopt::socket_type(original)?;
        let listens = sockopt::socket_acceptconn(original)?;
        let mut polled = [PollFd::new(original, PollFlags::IN | PollFlags::RDHUP)];
        poll(&mut polled, Some(&Timespec::default()))?;
        let events = polled[0].revents();
        let has_only_bytes =
            kind == SocketType::STREAM && !listens && field(info, "scm_fds:", 10).unwrap_or(0) == 0;
        let what = "a Unix socket at which a connection, a datagram or a descriptor waits";
        copyable_if(has_only_bytes || !events.contains(PollFlags::IN), what)?;
        let copy = if let Ok(Some(peer)) = net::getpeername(original) {
            let is_mutual = kind != SocketType::DGRAM || is_unnamed(&peer.try_into()?);
            copyable_if(is_mutual, "a Unix datagram socket that is connected to a name")?;
            self.copy_end(original, kind)?
        } else {
            self.copy_unconnected(original, kind)?
        };
        if listens {
            net::listen(&copy, libc::SOMAXCONN)?;
        }
        if events.contains(PollFlags::RDHUP) {
            net::shutdown(&copy, Shutdown::Read)?;
        }
        // Linux doubles the size that it is given.
        sockopt::set_socket_send_buffer_size(&copy, sockopt::socket_send_buffer_size(original)? / 2)?;
        sockopt::set_socket_recv_buffer_size(&copy, sockopt::socket_recv_buffer_size(original)? / 2)?;
        sockopt::set_socket_passcred(&copy, sockopt::socket_passcred(original)?)?;
        for timeout in [Timeout::Recv, Timeout::Send] {
            sockopt::set_socket_timeout(&copy, timeout, sockopt::socket_timeout(original, timeout)?)?;
        }
        Ok(copy)
    }

    fn copy_unconnected(&self, original: &File, kind: SocketType) -> io::Result<OwnedFd> {
        let copy = net::socket_with(AddressFamily::UNIX, kind, FLAGS, None)?;
        let address = SocketAddrUnix::try_from(net::getsockname(original)?)?;
        if let Some(name) = address.abstract_name().filter(|_| !is_unnamed(&address)) {
            let name = [&self.prefix, name.get(self.prefix.len()..).unwrap_or(name)].concat();
            net::bind(&copy, &SocketAddrUnix::new_abstract_name(&name)?)?;
        }
        Ok(copy)
    }

    fn copy_end(&mut self, original: &File, kind: SocketType) -> io::Result<OwnedFd> {
        let own = fstat(original)?.st_ino as u32;
        let peer = peer_of(own)?;
        if peer == 0 || !self.ends.contains_key(&own) {
            let (one, other) = net::socketpair(AddressFamily::UNIX, kind, FLAGS, None)?;
            self.ends.extend([(own, one), (peer, other)]);
        }
        let mut unread = vec![0; rustix::io::ioctl_fionread(original)? as usize];
        if !unread.is_empty() {
            let (seen, _) = net::recv(original, &mut unread[..], RecvFlags::PEEK | RecvFlags::DONTWAIT)?;
            let sent =
                net::send(&self.ends[&peer], &unread[..seen], SendFlags::DONTWAIT | SendFlags::NOSIGNAL)?;
            copyable_if(sent == unread.len(), "a full Unix socket")?;
        }
        self.ends.remove(&0);
        self.ends[&own].try_clone()
    }
}
