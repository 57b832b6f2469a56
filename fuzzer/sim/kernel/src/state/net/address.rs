//! Names and addresses. Node 2 is `n2`, at 10.0.0.2 and `fd00::2`.

use crate::state::State;
use misrule_world::NodeId;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The two versions of IP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
}

impl Family {
    /// The family of an address.
    pub fn of(ip: IpAddr) -> Self {
        if ip.is_ipv4() { Self::V4 } else { Self::V6 }
    }

    pub(super) fn any(self) -> IpAddr {
        match self {
            Self::V4 => Ipv4Addr::UNSPECIFIED.into(),
            Self::V6 => Ipv6Addr::UNSPECIFIED.into(),
        }
    }

    pub(super) fn loopback(self) -> IpAddr {
        match self {
            Self::V4 => Ipv4Addr::LOCALHOST.into(),
            Self::V6 => Ipv6Addr::LOCALHOST.into(),
        }
    }

    fn of_node(self, node: NodeId) -> IpAddr {
        match self {
            Self::V4 => Ipv4Addr::new(10, 0, 0, node + 1).into(),
            Self::V6 => Ipv6Addr::new(0xfd00, 0, 0, 0, 0, 0, 0, u16::from(node) + 1).into(),
        }
    }
}

pub(super) fn is_broadcast(ip: IpAddr) -> bool {
    ip == Ipv4Addr::BROADCAST || ip == Ipv4Addr::new(10, 0, 0, 255)
}

/// Whether the address is in the subnet of all nodes.
pub(super) fn is_on_link(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.octets().starts_with(&[10, 0, 0]),
        IpAddr::V6(ip) => ip.segments().starts_with(&[0xfd00, 0, 0, 0]),
    }
}

impl State {
    /// Gives a node a second name.
    pub fn add_host_name(&mut self, name: &'static str, node: NodeId) {
        self.net.host_names.push((name, node));
    }

    /// The addresses of a name, IPv4 first. No name outside the world has any.
    pub fn addresses(&self, name: &str) -> Vec<IpAddr> {
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        let both = [Family::V4, Family::V6];
        if let Ok(ip) = name.parse() {
            return vec![ip];
        }
        if name == "localhost" {
            return both.map(Family::loopback).into();
        }
        let number = name.strip_prefix('n').and_then(|number| number.parse().ok());
        let host = self.net.host_names.iter().find(|(known, _)| *known == name).map(|(_, node)| node + 1);
        let known = number.filter(|number| (1..=self.nodes).contains(number)).or(host);
        known.map_or_else(Vec::new, |number| both.map(|family| family.of_node(number - 1)).into())
    }

    /// The address at which other nodes reach this one.
    pub fn own_address(&self, family: Family) -> IpAddr {
        family.of_node(self.me)
    }

    /// The node that has an address.
    pub fn node_at(&self, ip: IpAddr) -> Option<NodeId> {
        if ip.is_loopback() || ip.is_unspecified() {
            return Some(self.me);
        }
        (0..self.nodes).find(|node| Family::of(ip).of_node(*node) == ip)
    }
}
