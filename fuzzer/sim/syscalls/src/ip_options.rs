//! The socket options of multicast, urgent data and the queue of errors.

use crate::call::{Error, Result, fail};
use crate::layout;
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, ENODEV, IPPROTO_IP, IPPROTO_IPV6, c_int};
use misrule_abi::Fd;
use misrule_kernel::State;
use misrule_kernel::net::control::Name;
use misrule_kernel::net::{Family, Options, Protocol};
use std::net::{IpAddr, Ipv4Addr};

/// The options whose value is a number, each with its default.
const STORED: [(Name, c_int); 9] = [
    ((libc::SOL_SOCKET, libc::SO_OOBINLINE), 0),
    ((IPPROTO_IP, libc::IP_RECVERR), 0),
    ((IPPROTO_IP, libc::IP_MULTICAST_IF), 0),
    ((IPPROTO_IP, libc::IP_MULTICAST_TTL), 1),
    ((IPPROTO_IP, libc::IP_MULTICAST_LOOP), 1),
    ((IPPROTO_IPV6, libc::IPV6_RECVERR), 0),
    ((IPPROTO_IPV6, libc::IPV6_MULTICAST_IF), 0),
    ((IPPROTO_IPV6, libc::IPV6_MULTICAST_HOPS), 1),
    ((IPPROTO_IPV6, libc::IPV6_MULTICAST_LOOP), 1),
];

/// False for the options that most servers set, so that their value is read only once.
pub(crate) fn may_be_ip_option(option @ (level, _): Name) -> bool {
    matches!(level, IPPROTO_IP | IPPROTO_IPV6) || STORED.iter().any(|(known, _)| *known == option)
}

fn part<const N: usize>(value: &[u8], at: usize) -> Result<[u8; N]> {
    value.get(at..).and_then(<[u8]>::first_chunk).copied().ok_or(Error::Code(EINVAL))
}

fn int(value: &[u8], at: usize) -> Result<c_int> {
    part(value, at).map(c_int::from_le_bytes)
}

/// The options of IPv4 also take a single byte.
fn number(level: c_int, value: &[u8]) -> Result<c_int> {
    match value {
        [byte] | [byte, _] | [byte, _, _] if level == IPPROTO_IP => Ok((*byte).into()),
        _ => int(value, 0),
    }
}

impl SimulatedSyscalls {
    fn kind_of(&self, fd: Fd) -> Result<(Protocol, Family)> {
        self.with_socket(fd, State::kind_of)
    }

    /// Whether the socket has any options of this level.
    fn has_level(&self, fd: Fd, level: c_int) -> Result<bool> {
        Ok(matches!(
            (level, self.kind_of(fd)?),
            (libc::SOL_SOCKET | IPPROTO_IP, _)
                | (IPPROTO_IPV6, (_, Family::V6))
                | (libc::IPPROTO_TCP, (Protocol::Tcp, _))
                | (libc::IPPROTO_UDP, (Protocol::Udp, _))
        ))
    }

    /// The index of the interface with this index, or else with this address. Without either, it is `eth0`.
    fn interface(&self, index: c_int, ip: Ipv4Addr) -> Result<c_int> {
        let all @ [_, ethernet] = &self.interfaces();
        match all.iter().find(|it| if index == 0 { it.ip == ip } else { it.index == index }) {
            None if index == 0 && ip.is_unspecified() => Ok(ethernet.index),
            found => found.map(|it| it.index).ok_or(Error::Code(ENODEV)),
        }
    }

    /// The interface in an `ip_mreq` or an `ip_mreqn`.
    fn interface_in(&self, request: &[u8]) -> Result<c_int> {
        self.interface(int(request, 8).unwrap_or(0), part(request, 4)?.into())
    }

    /// The group and the interface that an option joins or leaves, and whether it joins.
    fn membership(&self, (level, name): Name, value: &[u8]) -> Result<Option<(IpAddr, c_int, bool)>> {
        let by_index = |at| self.interface(int(value, at)?, Ipv4Addr::UNSPECIFIED);
        Ok(Some(match (level, name) {
            (IPPROTO_IP, libc::IP_ADD_MEMBERSHIP | libc::IP_DROP_MEMBERSHIP) => {
                (part::<4>(value, 0)?.into(), self.interface_in(value)?, name == libc::IP_ADD_MEMBERSHIP)
            }
            (IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP | libc::IPV6_DROP_MEMBERSHIP) => {
                (part::<16>(value, 0)?.into(), by_index(16)?, name == libc::IPV6_ADD_MEMBERSHIP)
            }
            (IPPROTO_IP | IPPROTO_IPV6, libc::MCAST_JOIN_GROUP | libc::MCAST_LEAVE_GROUP) => {
                let group = layout::address(value.get(8..).unwrap_or_default())?;
                (group.ip(), by_index(0)?, name == libc::MCAST_JOIN_GROUP)
            }
            _ => return Ok(None),
        }))
    }

    /// Returns false if the option is none of these.
    pub(crate) fn set_ip_option(&self, fd: Fd, option @ (level, _): Name, value: &[u8]) -> Result<bool> {
        if !self.has_level(fd, level)? {
            return Ok(false);
        }
        if let Some((group, interface, joins)) = self.membership(option, value)? {
            return self
                .with_socket(fd, |state, id| state.set_membership(id, group, interface, joins))
                .and(Ok(true));
        }
        if !STORED.iter().any(|(known, _)| *known == option) {
            return Ok(false);
        }
        let mut interface = None;
        let stored = match (option, number(level, value)?) {
            ((IPPROTO_IP, libc::IP_MULTICAST_IF), _) => {
                // A lone address counts as a request without a group.
                let request = if value.len() < 8 { &[&[0; 4], value].concat() } else { value };
                interface = Some(self.interface_in(request).or(fail(libc::EADDRNOTAVAIL))?);
                int(request, 4)?
            }
            ((IPPROTO_IPV6, libc::IPV6_MULTICAST_IF), index) => {
                interface = Some(self.interface(index, Ipv4Addr::UNSPECIFIED)?);
                index
            }
            (_, hops) if option == Options::multicast_names(level == IPPROTO_IP)[0] => match hops {
                -1 => 1,
                0..=255 => hops,
                _ => return fail(EINVAL),
            },
            (_, flag) => (flag != 0).into(),
        };
        let [loopback, _] = self.interfaces();
        self.with_options(fd, |options| {
            options.others.insert(option, stored);
            if let Some(index) = interface {
                options.multicasts_on_loopback = index == loopback.index;
            }
        });
        if matches!(option, (IPPROTO_IP, libc::IP_RECVERR) | (IPPROTO_IPV6, libc::IPV6_RECVERR)) {
            self.machine.with(|state| state.socket_of(fd).map(|id| state.set_queues_errors(id, stored != 0)));
        }
        Ok(true)
    }

    /// `None` if the option is none of these.
    pub(crate) fn ip_option(&self, fd: Fd, option @ (level, _): Name) -> Result<Option<c_int>> {
        if !self.has_level(fd, level)? {
            return fail(if self.kind_of(fd)?.1 == Family::V4 {
                libc::EOPNOTSUPP
            } else {
                libc::ENOPROTOOPT
            });
        }
        let Some((_, default)) = STORED.iter().find(|(known, _)| *known == option) else { return Ok(None) };
        Ok(self.with_options(fd, |options| *options.others.get(&option).unwrap_or(default)))
    }
}
