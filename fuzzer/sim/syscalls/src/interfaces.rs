//! The two network interfaces of a node, and the requests of netdevice(7) that read them.

use crate::call::{Address, Call, DONE, Error, Result};
use crate::layout::{self, address_of, field};
use crate::state::SimulatedSyscalls;
use libc::{ENODEV, IFF_RUNNING, IFF_UP, IFNAMSIZ, c_int, ifconf, ifreq};
use misrule_kernel::net::Family;
use std::net::{IpAddr, Ipv4Addr};

pub(crate) const MTU: u32 = 1_500;
pub(crate) const QUEUE_LENGTH: u32 = 1_000;

pub(crate) struct Interface {
    pub(crate) index: c_int,
    /// With its zero byte.
    pub(crate) name: &'static [u8],
    pub(crate) kind: u16,
    pub(crate) flags: c_int,
    pub(crate) hardware: [u8; 6],
    pub(crate) ip: Ipv4Addr,
    pub(crate) prefix: u8,
    pub(crate) scope: u8,
}

const LOOPBACK: Interface = Interface {
    index: 1,
    name: b"lo\0",
    kind: libc::ARPHRD_LOOPBACK,
    flags: IFF_UP | IFF_RUNNING | libc::IFF_LOOPBACK,
    hardware: [0; 6],
    ip: Ipv4Addr::LOCALHOST,
    prefix: 8,
    scope: libc::RT_SCOPE_HOST,
};

fn socket_address(ip: Ipv4Addr) -> Vec<u8> {
    layout::of_address(Some((ip, 0).into()))
}

impl Interface {
    /// An `ifreq`, which has a name and then a value.
    fn with_value(&self, value: &[u8]) -> Vec<u8> {
        let mut bytes = self.name.to_vec();
        bytes.resize(IFNAMSIZ, 0);
        bytes.extend(value);
        bytes.resize(size_of::<ifreq>(), 0);
        bytes
    }

    fn value(&self, request: u64) -> Option<Vec<u8>> {
        let hosts = Ipv4Addr::from_bits(u32::MAX >> self.prefix);
        Some(match request {
            libc::SIOCGIFINDEX | libc::SIOCGIFNAME => self.index.to_le_bytes().into(),
            libc::SIOCGIFFLAGS => self.flags.to_le_bytes().into(),
            libc::SIOCGIFMTU => MTU.to_le_bytes().into(),
            libc::SIOCGIFTXQLEN => QUEUE_LENGTH.to_le_bytes().into(),
            libc::SIOCGIFADDR => socket_address(self.ip),
            libc::SIOCGIFNETMASK => socket_address(!hosts),
            libc::SIOCGIFBRDADDR if self.ip.is_loopback() => socket_address(Ipv4Addr::UNSPECIFIED),
            libc::SIOCGIFBRDADDR => socket_address(self.ip | hosts),
            libc::SIOCGIFHWADDR => [&self.kind.to_le_bytes()[..], &self.hardware].concat(),
            _ => return None,
        })
    }
}

impl SimulatedSyscalls {
    pub(crate) fn interfaces(&self) -> [Interface; 2] {
        let IpAddr::V4(ip) = self.machine.with(|state| state.own_address(Family::V4)) else {
            unreachable!("the address has the family that was asked for")
        };
        let [.., host] = ip.octets();
        let ethernet = Interface {
            index: 2,
            name: b"eth0\0",
            kind: libc::ARPHRD_ETHER,
            flags: IFF_UP | IFF_RUNNING | libc::IFF_BROADCAST | libc::IFF_MULTICAST,
            hardware: [2, 0, 0, 0, 0, host],
            ip,
            prefix: 24,
            scope: libc::RT_SCOPE_UNIVERSE,
        };
        [LOOPBACK, ethernet]
    }

    /// An `ioctl` about the network, by which any socket could ask for the real machine's devices.
    pub(crate) fn control_network(&mut self, call: &mut Call<'_>, request: u32, argument: Address) -> Result {
        let request = u64::from(request);
        if request == libc::SIOCGIFCONF {
            return self.list_interfaces(call, argument);
        }
        if LOOPBACK.value(request).is_none() {
            return self.fail_as_unavailable(format!("ioctl(_, {request:#x})"), ENODEV);
        }
        let given = call.record::<ifreq>(argument)?;
        let is_meant = |it: &Interface| match request {
            libc::SIOCGIFNAME => given[IFNAMSIZ..].starts_with(&it.index.to_le_bytes()),
            _ => given.starts_with(it.name),
        };
        let interface = self.interfaces().into_iter().find(is_meant).ok_or(Error::Code(ENODEV))?;
        call.write(argument, &interface.with_value(&interface.value(request).unwrap_or_default())).and(DONE)
    }

    fn list_interfaces(&self, call: &Call<'_>, argument: Address) -> Result {
        let room = field!(call.record::<ifconf>(argument)?, ifconf, ifc_len).max(0) as usize;
        let buffer = Address::from_le_bytes(call.array(address_of!(argument, ifconf, ifc_ifcu))?);
        let mut list = self.interfaces().map(|it| it.with_value(&socket_address(it.ip))).concat();
        // Without a buffer, the program only asks for the size.
        if buffer != 0 {
            list.truncate(room - room % size_of::<ifreq>());
            call.write(buffer, &list)?;
        }
        call.write(address_of!(argument, ifconf, ifc_len), &(list.len() as u32).to_le_bytes()).and(DONE)
    }
}
