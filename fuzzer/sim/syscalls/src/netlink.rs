//! Enough of rtnetlink(7) to list a node's two interfaces. A netlink socket is a simulated UDP socket that
//! sends the answers to itself.

use crate::call::{Call, Result, count, fail};
use crate::interfaces::{Interface, MTU, QUEUE_LENGTH};
use crate::layout::{field, record};
use crate::state::{Kind, SimulatedSyscalls};
use libc::{c_int, ifinfomsg, nlattr, nlmsghdr};
use misrule_abi::{self as abi, Fd, OnSocket};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

const HEADER: usize = size_of::<nlmsghdr>();

/// A `sockaddr_nl`. The kernel's has the port 0.
pub(crate) fn address(port: u32) -> Vec<u8> {
    record!(libc::sockaddr_nl { nl_family: libc::AF_NETLINK, nl_pid: port })
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = record!(nlattr { nla_len: size_of::<nlattr>() + value.len(), nla_type: kind });
    bytes.extend(value);
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

/// The UDP socket is bound to this address, which tells its protocol.
fn carrier(protocol: c_int) -> IpAddr {
    Ipv4Addr::new(127, 255, 255, protocol as u8).into()
}

/// Whether a UDP socket with this address stands for a netlink socket.
pub(crate) fn is_carrier(ip: IpAddr) -> bool {
    [libc::NETLINK_ROUTE, libc::NETLINK_SOCK_DIAG].map(carrier).contains(&ip)
}

/// The type and the body of a message.
type Reply = (u16, Vec<u8>);

fn link_of(it: &Interface) -> Reply {
    let parts = [
        record!(ifinfomsg {
            ifi_type: it.kind,
            ifi_index: it.index,
            ifi_flags: it.flags | libc::IFF_LOWER_UP
        }),
        attribute(libc::IFLA_IFNAME, it.name),
        attribute(libc::IFLA_MTU, &MTU.to_le_bytes()),
        attribute(libc::IFLA_TXQLEN, &QUEUE_LENGTH.to_le_bytes()),
        attribute(libc::IFLA_OPERSTATE, &[libc::IF_OPER_UP as u8]),
        attribute(libc::IFLA_ADDRESS, &it.hardware),
    ];
    (libc::RTM_NEWLINK, parts.concat())
}

fn address_of(it: &Interface) -> Reply {
    let parts = [
        record!(libc::ifaddrmsg {
            ifa_family: libc::AF_INET,
            ifa_prefixlen: it.prefix,
            ifa_flags: libc::IFA_F_PERMANENT,
            ifa_scope: it.scope,
            ifa_index: it.index
        }),
        attribute(libc::IFA_ADDRESS, &it.ip.octets()),
        attribute(libc::IFA_LOCAL, &it.ip.octets()),
        attribute(libc::IFA_LABEL, it.name),
    ];
    (libc::RTM_NEWADDR, parts.concat())
}

/// The only address of IPv6 that a node lists. Programs look for it before they use IPv6 on loopback.
fn loopback_of_ipv6(it: &Interface) -> Reply {
    let header = record!(libc::ifaddrmsg {
        ifa_family: libc::AF_INET6,
        ifa_prefixlen: Ipv6Addr::BITS,
        ifa_flags: libc::IFA_F_PERMANENT,
        ifa_scope: it.scope,
        ifa_index: it.index
    });
    (libc::RTM_NEWADDR, [header, attribute(libc::IFA_ADDRESS, &Ipv6Addr::LOCALHOST.octets())].concat())
}

/// Whether the body of a request for one link names this interface.
fn is_named(interface: &Interface, body: &[u8]) -> bool {
    let Some((link, mut attributes)) = body.split_at_checked(size_of::<ifinfomsg>()) else { return false };
    while let Some((header, value)) = attributes.split_at_checked(size_of::<nlattr>()) {
        if field!(header, nlattr, nla_type) == libc::IFLA_IFNAME {
            return value.starts_with(interface.name);
        }
        let length = usize::from(field!(header, nlattr, nla_len)).max(header.len());
        attributes = attributes.get(length.next_multiple_of(4)..).unwrap_or_default();
    }
    field!(link, ifinfomsg, ifi_index) == interface.index
}

fn error(request: &[u8], code: c_int) -> Reply {
    (libc::NLMSG_ERROR as u16, [&(-code).to_le_bytes(), &request[..HEADER]].concat())
}

impl SimulatedSyscalls {
    pub(crate) fn new_netlink(&mut self, call: &mut Call<'_>, flags: c_int, protocol: c_int) -> Result {
        let kind = libc::SOCK_DGRAM | libc::SOCK_NONBLOCK;
        let fd = self.kernel(abi::Call::NewSocket { domain: libc::AF_INET, kind, protocol: 0 })?;
        self.on_socket(fd as Fd, OnSocket::Bind((carrier(protocol), 0).into()))?;
        self.add(call, fd, Kind::Netlink, flags).map(count)
    }

    /// Any list other than those of links and addresses is empty, such as that of routes.
    fn dump(&self, kind: u16, family: c_int) -> Vec<Reply> {
        let mut replies = match kind {
            libc::RTM_GETLINK => self.interfaces().iter().map(link_of).collect(),
            libc::RTM_GETADDR if family != libc::AF_INET6 => {
                self.interfaces().iter().map(address_of).collect()
            }
            _ => Vec::new(),
        };
        if kind == libc::RTM_GETADDR && family != libc::AF_INET {
            let [loopback, _] = self.interfaces();
            replies.push(loopback_of_ipv6(&loopback));
        }
        replies.push((libc::NLMSG_DONE as u16, vec![0; size_of::<c_int>()]));
        replies
    }

    pub(crate) fn answer_netlink(&mut self, call: &Call<'_>, fd: Fd, request: &[u8]) -> Result<usize> {
        // The body of each request starts with a family.
        let Some(body @ &[family, ..]) = request.get(HEADER..) else { return fail(libc::EINVAL) };
        let mut to = None;
        self.on_socket(fd, OnSocket::Local(&mut to))?;
        let kind = field!(request, nlmsghdr, nlmsg_type);
        // Types come in fours: new, delete, get and set.
        let only_reads = kind % 4 == libc::RTM_GETLINK % 4;
        let mut flags = 0;
        let replies = if to.is_some_and(|to| to.ip() == carrier(libc::NETLINK_SOCK_DIAG)) {
            // As in a kernel without the modules of sock_diag(7). Tools then read `/proc/net`.
            vec![error(request, libc::ENOENT)]
        } else if !only_reads {
            vec![error(request, libc::EPERM)]
        } else if c_int::from(field!(request, nlmsghdr, nlmsg_flags)) & libc::NLM_F_DUMP != 0 {
            flags = libc::NLM_F_MULTI;
            self.dump(kind, family.into())
        } else if kind == libc::RTM_GETLINK {
            let link = self.interfaces().iter().find(|it| is_named(it, body)).map(link_of);
            vec![link.unwrap_or_else(|| error(request, libc::ENODEV))]
        } else {
            return self.fail_as_unavailable(format!("the netlink request {kind}"), libc::EOPNOTSUPP);
        };
        for (kind, body) in replies {
            let header = record!(nlmsghdr {
                nlmsg_len: HEADER + body.len(),
                nlmsg_type: kind,
                nlmsg_flags: flags,
                nlmsg_seq: field!(request, nlmsghdr, nlmsg_seq),
                nlmsg_pid: call.process
            });
            let bytes = &[header, body].concat();
            self.on_socket(fd, OnSocket::Send { bytes, to, flags: 0 })?;
        }
        Ok(request.len())
    }
}
