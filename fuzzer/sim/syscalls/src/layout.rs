//! Reads and writes the structs of Linux on x86-64 as bytes, by the names of their fields.

use crate::call::{Result, fail};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

/// The user and the group of every program and file. Some servers refuse to run as root.
pub(crate) const NOBODY: u32 = 65_534;

/// The type of a field.
pub(crate) trait Field {
    /// The same type, but an address for a pointer.
    type Value;

    fn read(bytes: &[u8]) -> Self::Value;
}

macro_rules! integers {
    ($($type:ty),*) => {$(
        impl Field for $type {
            type Value = Self;

            fn read(bytes: &[u8]) -> Self {
                Self::from_le_bytes(*bytes.first_chunk().expect("the bytes hold the whole struct"))
            }
        }
    )*};
}

integers!(u8, i16, u16, i32, u32, i64, u64, usize);

impl<T> Field for *mut T {
    type Value = u64;

    fn read(bytes: &[u8]) -> u64 {
        u64::read(bytes)
    }
}

/// The closure only tells the type of the field, here and in [`write_field`].
pub(crate) fn read_field<T, F: Field>(bytes: &[u8], _: fn(&T) -> F) -> F::Value {
    F::read(bytes)
}

pub(crate) fn write_field<T, F: Field>(bytes: &mut [u8], _: fn(&T) -> F, value: i128) {
    bytes[..size_of::<F>()].copy_from_slice(&value.to_le_bytes()[..size_of::<F>()]);
}

/// `field!(bytes, libc::flock, l_type)` reads a field from the bytes of a struct.
macro_rules! field {
    ($bytes:expr, $type:ty, $($name:ident).+) => {
        $crate::layout::read_field(
            &$bytes[std::mem::offset_of!($type, $($name).+)..],
            |it: &$type| it.$($name).+,
        )
    };
}

/// `record!(libc::timespec { tv_sec: 1 })` gives the bytes of a struct whose other fields are zero.
macro_rules! record {
    ($type:ty { $($($name:ident).+: $value:expr),+ $(,)? }) => {{
        let mut bytes = vec![0_u8; size_of::<$type>()];
        $($crate::layout::write_field(
            &mut bytes[std::mem::offset_of!($type, $($name).+)..],
            |it: &$type| it.$($name).+,
            i128::try_from($value).expect("it has at most 64 bits"),
        );)+
        bytes
    }};
}

/// `address_of!(header, libc::msghdr, msg_flags)` is the address of a field of the struct at `header`.
macro_rules! address_of {
    ($start:expr, $type:ty, $($name:ident).+) => {
        u64::wrapping_add($start, std::mem::offset_of!($type, $($name).+) as u64)
    };
}

pub(crate) use {address_of, field, record};

const IPV4_AT: usize = std::mem::offset_of!(libc::sockaddr_in, sin_addr);
const IPV6_AT: usize = std::mem::offset_of!(libc::sockaddr_in6, sin6_addr);

/// Reads a `sockaddr_in` or a `sockaddr_in6`. Both start with the family and the port.
pub(crate) fn address(bytes: &[u8]) -> Result<SocketAddr> {
    if bytes.len() < IPV4_AT {
        return fail(libc::EINVAL);
    }
    let from = |offset| bytes.get(offset..).unwrap_or_default();
    let ip = match field!(bytes, libc::sockaddr_in, sin_family).into() {
        libc::AF_INET => from(IPV4_AT).first_chunk::<4>().map(|octets| Ipv4Addr::from(*octets).into()),
        libc::AF_INET6 => from(IPV6_AT).first_chunk::<16>().map(|octets| Ipv6Addr::from(*octets).into()),
        _ => return fail(libc::EAFNOSUPPORT),
    };
    let port = u16::from_be(field!(bytes, libc::sockaddr_in, sin_port));
    ip.map_or(fail(libc::EINVAL), |ip| Ok(SocketAddr::new(ip, port)))
}

pub(crate) fn of_address(address: Option<SocketAddr>) -> Vec<u8> {
    match address {
        None => Vec::new(),
        Some(SocketAddr::V4(address)) => record!(libc::sockaddr_in {
            sin_family: libc::AF_INET,
            sin_port: address.port().to_be(),
            sin_addr.s_addr: address.ip().to_bits().to_be(),
        }),
        Some(SocketAddr::V6(address)) => {
            let mut bytes = record!(libc::sockaddr_in6 {
                sin6_family: libc::AF_INET6,
                sin6_port: address.port().to_be()
            });
            bytes[IPV6_AT..][..size_of::<libc::in6_addr>()].copy_from_slice(&address.ip().octets());
            bytes
        }
    }
}
