//! Enough of rtnetlink(7) to list a node's two interfaces. A netlink socket is a simulated UDP socket that
//! sends the answers to itself.

use crate::call::{Call, Result, count, fail};
use crate::layout::{field, record};
use crate::state::{Kind, SimulatedSyscalls};
use misrule_abi::{self as abi, Fd, OnSocket};
use misrule_kernel::net::Family;
use std::net::{IpAddr, Ipv4Addr};

const HEADER: usize = size_of::<libc::nlmsghdr>();

/// A `sockaddr_nl`. The kernel's has the port 0.
pub(crate) fn address(port: u32) -> Vec<u8> {
    record!(libc::sockaddr_nl { nl_family: libc::AF_NETLINK, nl_pid: port })
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes =
        record!(libc::nlattr { nla_len: size_of::<libc::nlattr>() + value.len(), nla_type: kind });
    bytes.extend(value);
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

/// The message that describes an interface, and the one for its address.
fn interface(ip: Ipv4Addr) -> [Vec<u8>; 2] {
    let (index, name, kind, flag, prefix, scope): (_, &[u8], _, _, _, _) = if ip.is_loopback() {
        (1, b"lo\0", libc::ARPHRD_LOOPBACK, libc::IFF_LOOPBACK, 8, libc::RT_SCOPE_HOST)
    } else {
        (2, b"eth0\0", libc::ARPHRD_ETHER, libc::IFF_BROADCAST, 24, libc::RT_SCOPE_UNIVERSE)
    };
    let link = [
        record!(libc::ifinfomsg {
            ifi_type: kind,
            ifi_index: index,
            ifi_flags: libc::IFF_UP | libc::IFF_RUNNING | flag
        }),
        attribute(libc::IFLA_IFNAME, name),
        attribute(libc::IFLA_MTU, &1_500_u32.to_le_bytes()),
        attribute(
            libc::IFLA_ADDRESS,
            &if ip.is_loopback() { [0; 6] } else { [2, 0, 0, 0, 0, ip.octets()[3]] },
        ),
    ];
    let own = [
        record!(libc::ifaddrmsg {
            ifa_family: libc::AF_INET,
            ifa_prefixlen: prefix,
            ifa_scope: scope,
            ifa_index: index
        }),
        attribute(libc::IFA_ADDRESS, &ip.octets()),
        attribute(libc::IFA_LOCAL, &ip.octets()),
        attribute(libc::IFA_LABEL, name),
    ];
    [link.concat(), own.concat()]
}

impl SimulatedSyscalls {
    pub(crate) fn new_netlink(&mut self, call: &mut Call<'_>, flags: libc::c_int) -> Result {
        let kind = libc::SOCK_DGRAM | libc::SOCK_NONBLOCK;
        let fd = self.kernel(abi::Call::NewSocket { domain: libc::AF_INET, kind, protocol: 0 })?;
        self.on_socket(fd as Fd, OnSocket::Bind((Ipv4Addr::LOCALHOST, 0).into()))?;
        self.add(call, fd, Kind::Netlink, flags).map(count)
    }

    /// Answers a request for the list of links or addresses. Any other list, such as that of routes, is
    /// empty.
    pub(crate) fn answer_netlink(&self, call: &Call<'_>, fd: Fd, request: &[u8]) -> Result<usize> {
        // The body of each request starts with a family.
        let Some(&family) = request.get(HEADER) else {
            return fail(libc::EINVAL);
        };
        let IpAddr::V4(own) = self.machine.with(|state| state.own_address(Family::V4)) else {
            return fail(libc::EINVAL);
        };
        let answers = [Ipv4Addr::LOCALHOST, own].map(interface).into_iter().filter_map(|[link, address]| {
            match field!(request, libc::nlmsghdr, nlmsg_type) {
                libc::RTM_GETLINK => Some((libc::RTM_NEWLINK, link)),
                libc::RTM_GETADDR if i32::from(family) != libc::AF_INET6 => {
                    Some((libc::RTM_NEWADDR, address))
                }
                _ => None,
            }
        });
        let mut to = None;
        self.on_socket(fd, OnSocket::Local(&mut to))?;
        for (kind, body) in answers.chain([(libc::NLMSG_DONE as u16, vec![0; 4])]) {
            let header = record!(libc::nlmsghdr {
                nlmsg_len: HEADER + body.len(),
                nlmsg_type: kind,
                nlmsg_flags: libc::NLM_F_MULTI,
                nlmsg_seq: field!(request, libc::nlmsghdr, nlmsg_seq),
                nlmsg_pid: call.process
            });
            let bytes = &[header, body].concat();
            self.on_socket(fd, OnSocket::Send { bytes, to, flags: 0 })?;
        }
        Ok(request.len())
    }
}
