//! Socket options.

use crate::state::net::control::{ABSENT, IGNORED, Name, is_report};
use crate::state::net::{Family, Options, Protocol, SEND_BUFFER, SocketId};
use crate::state::{Errno, State};
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use misrule_abi::Error;
use std::time::Duration;

const UNKNOWN: Error = Error::Unsupported("this socket option");

/// Options that are kept and change nothing here, with their defaults on Linux.
const INERT: [(Name, i32); 17] = [
    ((SOL_SOCKET, libc::SO_RCVBUF), 131_072),
    ((SOL_SOCKET, libc::SO_MARK), 0),
    ((SOL_SOCKET, libc::SO_PRIORITY), 0),
    ((IPPROTO_TCP, libc::TCP_NODELAY), 0),
    ((IPPROTO_TCP, libc::TCP_CORK), 0),
    ((IPPROTO_TCP, libc::TCP_QUICKACK), 1),
    ((IPPROTO_TCP, libc::TCP_FASTOPEN), 0),
    ((IPPROTO_TCP, libc::TCP_DEFER_ACCEPT), 0),
    ((IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT), 0),
    ((IPPROTO_TCP, libc::TCP_MAXSEG), 536),
    ((IPPROTO_IP, libc::IP_TTL), 64),
    ((IPPROTO_IP, libc::IP_TOS), 0),
    ((IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT), 0),
    ((IPPROTO_IP, libc::IP_MTU_DISCOVER), 1),
    ((IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS), 64),
    ((IPPROTO_IPV6, libc::IPV6_TCLASS), 0),
    ((IPPROTO_IPV6, libc::IPV6_MTU_DISCOVER), 1),
];

/// Whether it is one of the switches of UDP, which are only stored. No datagram is ever fragmented.
fn is_udp_switch(name: Name) -> Result<bool, Errno> {
    if ABSENT.contains(&name) {
        return Err(Errno(libc::ENOPROTOOPT));
    }
    Ok(is_report(name) || IGNORED.contains(&name) || name == (IPPROTO_IPV6, libc::IPV6_DONTFRAG))
}

fn flag(options: &mut Options, name: Name) -> Option<&mut bool> {
    Some(match name {
        (SOL_SOCKET, libc::SO_REUSEADDR) => &mut options.reuses_address,
        (SOL_SOCKET, libc::SO_REUSEPORT) => &mut options.reuses_port,
        (SOL_SOCKET, libc::SO_KEEPALIVE) => &mut options.keeps_alive,
        (SOL_SOCKET, libc::SO_BROADCAST) => &mut options.broadcasts,
        (IPPROTO_IPV6, libc::IPV6_V6ONLY) => &mut options.is_only_v6,
        _ => return None,
    })
}

/// Fails where the socket has no such level.
fn check_level(state: &mut State, id: SocketId, level: i32) -> Result<(), Errno> {
    match (level, state.kind_of(id)?) {
        (IPPROTO_TCP, (Protocol::Udp, _)) | (IPPROTO_IPV6, (_, Family::V4)) => Err(Errno(libc::ENOPROTOOPT)),
        _ => Ok(()),
    }
}

pub(super) fn set(state: &mut State, id: SocketId, name: Name, value: &[u8]) -> Result<(), Error> {
    check_level(state, id, name.0)?;
    if is_udp_switch(name)? {
        state.options(id)?.others.insert(name, value.iter().take(4).any(|byte| *byte != 0).into());
        return Ok(());
    }
    let options = state.options(id)?;
    let short = Errno(libc::EINVAL);
    let int = |at: usize| value.as_chunks().0.get(at).map(|bytes| i32::from_ne_bytes(*bytes)).ok_or(short);
    let long = |at: usize| value.as_chunks().0.get(at).map(|bytes| u64::from_ne_bytes(*bytes)).ok_or(short);
    let time =
        || Ok::<_, Errno>(Duration::from_secs(long(0)?).saturating_add(Duration::from_micros(long(1)?)));
    // Linux reads the size as unsigned, caps it, and doubles it.
    let buffer =
        |least: i32| Ok::<_, Errno>((int(0)?.cast_unsigned().min(212_992).cast_signed() * 2).max(least));
    match name {
        (SOL_SOCKET, libc::SO_LINGER) => options.linger = (int(0)? != 0).then_some(int(1)?),
        (SOL_SOCKET, libc::SO_RCVTIMEO) => {
            options.read_timeout = Some(time()?).filter(|time| !time.is_zero());
        }
        (SOL_SOCKET, libc::SO_SNDTIMEO) => {
            options.write_timeout = Some(time()?).filter(|time| !time.is_zero());
        }
        (SOL_SOCKET, libc::SO_SNDBUF) => options.send_buffer = Some(buffer(4_608)?.unsigned_abs() as usize),
        (IPPROTO_TCP, name @ libc::TCP_KEEPIDLE..=libc::TCP_KEEPCNT) => {
            let most = if name == libc::TCP_KEEPCNT { 127 } else { 32_767 };
            if !(1..=most).contains(&int(0)?) {
                return Err(Errno(libc::EINVAL).into());
            }
            options.keepalive[name.abs_diff(libc::TCP_KEEPIDLE) as usize] = Some(int(0)?.unsigned_abs());
        }
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => options.user_timeout = int(0)?.unsigned_abs(),
        (SOL_SOCKET, libc::SO_RCVBUF) => _ = options.others.insert(name, buffer(2_304)?),
        _ if INERT.iter().any(|known| known.0 == name) => _ = options.others.insert(name, int(0)?),
        _ => *flag(options, name).ok_or(UNKNOWN)? = int(0)? != 0,
    }
    Ok(())
}

pub(super) fn get(state: &mut State, id: SocketId, name: Name) -> Result<Vec<u8>, Error> {
    check_level(state, id, name.0).map_err(|_| Errno(libc::EOPNOTSUPP))?;
    if is_udp_switch(name)? {
        return Ok(state.options(id)?.others.get(&name).unwrap_or(&0).to_ne_bytes().to_vec());
    }
    let (protocol, family) = state.kind_of(id)?;
    let by_protocol = |tcp: i32, udp: i32| if protocol == Protocol::Tcp { tcp } else { udp };
    let time = |time: Option<Duration>| {
        let time = time.unwrap_or_default();
        [time.as_secs(), time.subsec_micros().into()].map(u64::to_ne_bytes).concat()
    };
    let options = state.options(id)?;
    let number = match name {
        (SOL_SOCKET, libc::SO_LINGER) => {
            return Ok([options.linger.is_some().into(), options.linger.unwrap_or(0)]
                .map(i32::to_ne_bytes)
                .concat());
        }
        (SOL_SOCKET, libc::SO_RCVTIMEO) => return Ok(time(options.read_timeout)),
        (SOL_SOCKET, libc::SO_SNDTIMEO) => return Ok(time(options.write_timeout)),
        (SOL_SOCKET, libc::SO_SNDBUF) => {
            options.send_buffer.unwrap_or(SEND_BUFFER).try_into().unwrap_or(i32::MAX)
        }
        (IPPROTO_TCP, name @ libc::TCP_KEEPIDLE..=libc::TCP_KEEPCNT) => {
            let at = name.abs_diff(libc::TCP_KEEPIDLE) as usize;
            options.keepalive[at].unwrap_or(Options::KEEPALIVE[at]).cast_signed()
        }
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => options.user_timeout.cast_signed(),
        (SOL_SOCKET, libc::SO_ERROR) => state.take_error(id).err().map_or(0, |error| error.0),
        (SOL_SOCKET, libc::SO_ACCEPTCONN) => state.listens(id).into(),
        (SOL_SOCKET, libc::SO_TYPE) => by_protocol(libc::SOCK_STREAM, libc::SOCK_DGRAM),
        (SOL_SOCKET, libc::SO_PROTOCOL) => by_protocol(IPPROTO_TCP, libc::IPPROTO_UDP),
        (SOL_SOCKET, libc::SO_DOMAIN) => {
            if family == Family::V4 {
                libc::AF_INET
            } else {
                libc::AF_INET6
            }
        }
        _ => match INERT.iter().find(|known| known.0 == name) {
            Some((_, default)) => *options.others.get(&name).unwrap_or(default),
            None => (*flag(options, name).ok_or(UNKNOWN)?).into(),
        },
    };
    Ok(number.to_ne_bytes().to_vec())
}
