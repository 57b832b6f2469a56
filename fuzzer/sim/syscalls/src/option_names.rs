//! Names the socket options that misrule lacks, for its errors.

use misrule_kernel::net::control::Name;

macro_rules! named {
    ($($level:ident: $($name:ident)*;)*) => {
        &[$($(((libc::$level, libc::$name), stringify!($name)),)*)*]
    };
}

const NAMES: &[(Name, &str)] = named! {
    SOL_SOCKET: SO_ATTACH_FILTER SO_ATTACH_REUSEPORT_CBPF SO_BINDTODEVICE SO_BUSY_POLL SO_DEBUG SO_DONTROUTE
        SO_INCOMING_CPU SO_OOBINLINE SO_PASSCRED SO_PEERCRED SO_RCVBUFFORCE SO_RCVLOWAT SO_RXQ_OVFL
        SO_SNDBUFFORCE SO_SNDLOWAT SO_TIMESTAMP SO_TIMESTAMPING SO_TIMESTAMPNS SO_ZEROCOPY;
    IPPROTO_TCP: TCP_CONGESTION TCP_FASTOPEN_CONNECT TCP_INQ TCP_LINGER2 TCP_MD5SIG TCP_SYNCNT TCP_ULP
        TCP_WINDOW_CLAMP;
    IPPROTO_IP: IP_ADD_MEMBERSHIP IP_FREEBIND IP_MTU IP_MULTICAST_IF IP_MULTICAST_LOOP IP_MULTICAST_TTL
        IP_OPTIONS IP_PKTINFO IP_RECVERR IP_RECVTOS IP_RECVTTL IP_TRANSPARENT;
    IPPROTO_IPV6: IPV6_ADD_MEMBERSHIP IPV6_DONTFRAG IPV6_MTU IPV6_MULTICAST_HOPS IPV6_MULTICAST_IF
        IPV6_MULTICAST_LOOP IPV6_RECVERR IPV6_RECVHOPLIMIT IPV6_RECVPKTINFO IPV6_RECVTCLASS;
};

/// The name of a common option, or else its numbers.
pub(crate) fn of((level, name): Name) -> String {
    let known = NAMES.iter().find(|(numbers, _)| *numbers == (level, name));
    known.map_or_else(|| format!("level {level}, option {name}"), |(_, text)| (*text).to_owned())
}
