//! The structs of Linux on x86-64, as bytes.

use crate::call::{Result, fail};
use misrule_abi::Status;
use std::net::{IpAddr, SocketAddr};

/// The user and the group of every program and file. Some servers refuse to run as root.
pub(crate) const NOBODY: u32 = 65_534;
/// The timestamp of every file: the start of 2030, the earliest date that a clock starts at.
const CHANGED: u64 = 1_893_456_000;
/// No real device has this number.
const DEVICE: (u32, u32) = (240, 1);
const BLOCK: u32 = 4_096;

/// A struct of this size that is zero but for these fields, each with its offset and size.
pub(crate) fn record(size: usize, fields: &[(usize, usize, u64)]) -> Vec<u8> {
    let mut bytes = vec![0; size];
    for (offset, size, value) in fields {
        bytes[*offset..][..*size].copy_from_slice(&value.to_le_bytes()[..*size]);
    }
    bytes
}

pub(crate) fn address(bytes: &[u8]) -> Result<SocketAddr> {
    let Some((&[family, 0, high, low], rest)) = bytes.split_first_chunk() else { return fail(libc::EINVAL) };
    let ip = match family.into() {
        libc::AF_INET => rest.first_chunk::<4>().copied().map(IpAddr::from),
        libc::AF_INET6 => rest.get(4..).and_then(<[u8]>::first_chunk::<16>).copied().map(IpAddr::from),
        _ => return fail(libc::EAFNOSUPPORT),
    };
    ip.map_or(fail(libc::EINVAL), |ip| Ok(SocketAddr::new(ip, u16::from_be_bytes([high, low]))))
}

pub(crate) fn of_address(address: Option<SocketAddr>) -> Vec<u8> {
    let Some(address) = address else { return Vec::new() };
    let port = address.port().to_be_bytes();
    match address.ip() {
        IpAddr::V4(ip) => [&[libc::AF_INET as u8, 0][..], &port, &ip.octets(), &[0; 8]].concat(),
        IpAddr::V6(ip) => [&[libc::AF_INET6 as u8, 0][..], &port, &[0; 4], &ip.octets(), &[0; 4]].concat(),
    }
}

/// Only the owner has permissions, since some servers insist on that.
fn mode(status: Status) -> u64 {
    (status.mode & !0o077).into()
}

pub(crate) fn stat(status: Status) -> Vec<u8> {
    #[rustfmt::skip]
    let fields = [
        (0, 8, libc::makedev(DEVICE.0, DEVICE.1)), (8, 8, status.inode), (16, 8, status.links.into()),
        (24, 4, mode(status)), (28, 4, NOBODY.into()), (32, 4, NOBODY.into()), (48, 8, status.len),
        (56, 8, BLOCK.into()), (64, 8, status.len.div_ceil(512)), (72, 8, CHANGED), (88, 8, CHANGED),
        (104, 8, CHANGED),
    ];
    record(size_of::<libc::stat>(), &fields)
}

pub(crate) fn statx(status: Status) -> Vec<u8> {
    /// `STATX_BASIC_STATS` and `STATX_BTIME`
    const KNOWN: u64 = 0xfff;
    #[rustfmt::skip]
    let fields = [
        (0, 4, KNOWN), (4, 4, BLOCK.into()), (16, 4, status.links.into()), (20, 4, NOBODY.into()),
        (24, 4, NOBODY.into()), (28, 2, mode(status)), (32, 8, status.inode), (40, 8, status.len),
        (48, 8, status.len.div_ceil(512)), (64, 8, CHANGED), (80, 8, CHANGED), (96, 8, CHANGED),
        (112, 8, CHANGED), (136, 4, DEVICE.0.into()), (140, 4, DEVICE.1.into()),
    ];
    record(256, &fields)
}

/// An ext4 of 64 GiB that is three quarters free.
pub(crate) fn statfs() -> Vec<u8> {
    #[rustfmt::skip]
    let fields = [
        (0, 8, 0xef53), (8, 8, BLOCK.into()), (16, 8, 4 << 22), (24, 8, 3 << 22), (32, 8, 3 << 22),
        (40, 8, 4 << 20), (48, 8, 3 << 20), (64, 8, 255), (72, 8, BLOCK.into()),
    ];
    record(size_of::<libc::statfs>(), &fields)
}

/// A `linux_dirent64`, with the position of the next.
pub(crate) fn entry(name: &[u8], status: Status, next: usize) -> Vec<u8> {
    const NAME: usize = 19;
    let size = (NAME + name.len() + 1).next_multiple_of(8);
    let fields =
        [(0, 8, status.inode), (8, 8, next as u64), (16, 2, size as u64), (18, 1, mode(status) >> 12)];
    let mut bytes = record(size, &fields);
    bytes[NAME..][..name.len()].copy_from_slice(name);
    bytes
}
