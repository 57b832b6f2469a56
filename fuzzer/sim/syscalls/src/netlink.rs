//! Enough of rtnetlink(7) to list a node's two interfaces. A netlink socket is a simulated UDP socket that
//! sends the answers to itself.

use crate::call::{Call, DONE, Result, count, fail};
use crate::layout::record;
use crate::state::{Kind, SimulatedSyscalls};
use misrule_abi::{self as abi, Fd, OnSocket};
use misrule_kernel::net::Family;
use std::net::{IpAddr, Ipv4Addr};
use syscalls::Sysno as S;

/// The size of a `nlmsghdr`.
const HEADER: usize = 16;

/// A `sockaddr_nl`. The kernel's has the port 0.
pub(crate) fn address(port: u32) -> Vec<u8> {
    record(12, &[(0, 2, libc::AF_NETLINK as u64), (4, 4, port.into())])
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&record(4, &[(0, 2, 4 + value.len() as u64), (2, 2, kind.into())]), value].concat();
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
        record(
            16,
            &[(2, 2, kind.into()), (4, 4, index), (8, 4, (libc::IFF_UP | libc::IFF_RUNNING | flag) as u64)],
        ),
        attribute(libc::IFLA_IFNAME, name),
        attribute(libc::IFLA_MTU, &1_500_u32.to_le_bytes()),
        attribute(
            libc::IFLA_ADDRESS,
            &if ip.is_loopback() { [0; 6] } else { [2, 0, 0, 0, 0, ip.octets()[3]] },
        ),
    ];
    let own = [
        record(8, &[(0, 1, libc::AF_INET as u64), (1, 1, prefix), (3, 1, scope.into()), (4, 4, index)]),
        attribute(libc::IFA_ADDRESS, &ip.octets()),
        attribute(libc::IFA_LOCAL, &ip.octets()),
        attribute(libc::IFA_LABEL, name),
    ];
    [link.concat(), own.concat()]
}

impl SimulatedSyscalls {
    pub(crate) fn new_netlink(&mut self, call: &mut Call<'_>) -> Result {
        let kind = libc::SOCK_DGRAM | libc::SOCK_NONBLOCK;
        let fd = self.kernel(abi::Call::NewSocket { domain: libc::AF_INET, kind, protocol: 0 })?;
        self.socket(fd as Fd, OnSocket::Bind((Ipv4Addr::LOCALHOST, 0).into()))?;
        self.add(call, fd, Kind::Netlink, call.int(1)).map(count)
    }

    pub(crate) fn on_netlink(&mut self, call: &mut Call<'_>) -> Result {
        match call.name {
            S::bind | S::connect | S::setsockopt => DONE,
            S::getsockname => {
                call.write_sized(call.arguments[1], call.arguments[2], &address(call.process)).and(DONE)
            }
            S::sendto | S::sendmsg | S::recvfrom | S::recvmsg => self.transfer(call),
            _ => fail(libc::EOPNOTSUPP),
        }
    }

    /// Answers a request for the list of links or addresses. Any other list, such as that of routes, is
    /// empty.
    pub(crate) fn answer_netlink(&self, call: &Call<'_>, fd: Fd, request: &[u8]) -> Result<usize> {
        let Some(&[_, _, _, _, kind, _, _, _, a, b, c, d, _, _, _, _, family]) = request.first_chunk() else {
            return fail(libc::EINVAL);
        };
        let IpAddr::V4(own) = self.machine.with(|state| state.own_address(Family::V4)) else {
            return fail(libc::EINVAL);
        };
        let answers = [Ipv4Addr::LOCALHOST, own].map(interface).into_iter().filter_map(|[link, address]| {
            match kind.into() {
                libc::RTM_GETLINK => Some((libc::RTM_NEWLINK, link)),
                libc::RTM_GETADDR if i32::from(family) != libc::AF_INET6 => {
                    Some((libc::RTM_NEWADDR, address))
                }
                _ => None,
            }
        });
        let mut to = None;
        self.socket(fd, OnSocket::Local(&mut to))?;
        for (kind, body) in answers.chain([(libc::NLMSG_DONE as u16, vec![0; 4])]) {
            let start = record(
                8,
                &[
                    (0, 4, (HEADER + body.len()) as u64),
                    (4, 2, kind.into()),
                    (6, 2, libc::NLM_F_MULTI as u64),
                ],
            );
            let bytes = &[&start[..], &[a, b, c, d], &call.process.to_le_bytes(), &body].concat();
            self.socket(fd, OnSocket::Send { bytes, to, flags: 0 })?;
        }
        Ok(request.len())
    }
}
