//! Sockets and name lookup. A node never gets a real socket: without a kernel it gets none.

use super::parts::{gather, read_into, scatter};
use super::{ask, bytes, is_simulated, note, room};
use crate::context::{CONTEXT, ThreadContext};
use crate::kernel;
use crate::record::Kind;
use libc::{
    addrinfo, c_char, c_int, c_uint, c_void, mmsghdr, msghdr, size_t, sockaddr_in, sockaddr_in6, socklen_t,
    ssize_t,
};
use misrule_abi::{Call, Error, OnSocket};
use std::ffi::CStr;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

simulate! {
    socket: (domain: c_int, kind: c_int, protocol: c_int) -> c_int, {
        if is_node() => {
            has_kernel("socket", "a socket").and_then(|()| ask(Call::NewSocket { domain, kind, protocol }))
        }
    }
    bind: (fd: c_int, at: *const c_void, length: socklen_t) -> c_int, {
        if is_intercepted(fd) => on(fd, OnSocket::Bind(address(bytes(at, length as usize))?))
    }
    listen: (fd: c_int, backlog: c_int) -> c_int, { if is_intercepted(fd) => on(fd, OnSocket::Listen) }
    accept: (fd: c_int, out: *mut c_void, length: *mut socklen_t) -> c_int, {
        if is_intercepted(fd) => with_address(out, length, |peer| on(fd, OnSocket::Accept { peer, flags: 0 }))
    }
    accept4: (fd: c_int, out: *mut c_void, length: *mut socklen_t, flags: c_int) -> c_int, {
        if is_intercepted(fd) => with_address(out, length, |peer| on(fd, OnSocket::Accept { peer, flags }))
    }
    connect: (fd: c_int, to: *const c_void, length: socklen_t) -> c_int, {
        if is_intercepted(fd) => on(fd, OnSocket::Connect(address(bytes(to, length as usize))?))
    }
    getsockname: (fd: c_int, out: *mut c_void, length: *mut socklen_t) -> c_int, {
        if is_simulated(fd) => with_address(out, length, |local| on(fd, OnSocket::Local(local)))
    }
    getpeername: (fd: c_int, out: *mut c_void, length: *mut socklen_t) -> c_int, {
        if is_simulated(fd) => with_address(out, length, |peer| on(fd, OnSocket::Peer(peer)))
    }
    setsockopt: (fd: c_int, level: c_int, name: c_int, value: *const c_void, length: socklen_t) -> c_int, {
        if is_simulated(fd) => on(fd, OnSocket::Set { level, name, value: bytes(value, length as usize) })
    }
    getsockopt: (fd: c_int, level: c_int, name: c_int, out: *mut c_void, length: *mut socklen_t) -> c_int, {
        if is_simulated(fd) => {
            let mut value = Vec::new();
            on(fd, OnSocket::Get { level, name, value: &mut value })?;
            value.truncate(length.read() as usize);
            put(&value, out, length);
            Ok(0)
        }
    }
    shutdown: (fd: c_int, how: c_int) -> c_int, { if is_intercepted(fd) => on(fd, OnSocket::Shutdown(how)) }
    send: (fd: c_int, from: *const c_void, count: size_t, flags: c_int) -> ssize_t, {
        if is_intercepted(fd) => send_to(fd, bytes(from, count), &[], flags)
    }
    sendto: (
        fd: c_int, from: *const c_void, count: size_t, flags: c_int, to: *const c_void, length: socklen_t
    ) -> ssize_t, {
        if is_intercepted(fd) => send_to(fd, bytes(from, count), bytes(to, length as usize), flags)
    }
    sendmsg: (fd: c_int, message: *const msghdr, flags: c_int) -> ssize_t, {
        if is_intercepted(fd) => send_message(fd, &*message, flags)
    }
    recv: (fd: c_int, out: *mut c_void, count: size_t, flags: c_int) -> ssize_t, {
        if is_intercepted(fd) => {
            read_into(out, count, |out| on(fd, OnSocket::Receive { out, from: &mut None, flags }))
        }
    }
    recvfrom: (
        fd: c_int, out: *mut c_void, count: size_t, flags: c_int, name: *mut c_void, length: *mut socklen_t
    ) -> ssize_t, {
        if is_intercepted(fd) => {
            with_address(name, length, |from| {
                read_into(out, count, |out| on(fd, OnSocket::Receive { out, from, flags }))
            })
        }
    }
    recvmsg: (fd: c_int, message: *mut msghdr, flags: c_int) -> ssize_t, {
        if is_intercepted(fd) => receive_message(fd, &mut *message, flags)
    }
    // These may transfer fewer messages than they are given, so one is enough.
    sendmmsg: (fd: c_int, messages: *mut mmsghdr, count: c_uint, flags: c_int) -> c_int, {
        if is_intercepted(fd) => first_of(messages, count, |message| send_message(fd, message, flags))
    }
    recvmmsg: (
        fd: c_int, messages: *mut mmsghdr, count: c_uint, flags: c_int, timeout: *mut c_void
    ) -> c_int, {
        if is_intercepted(fd) => first_of(messages, count, |message| receive_message(fd, message, flags))
    }

    // Libc opens sockets of its own for these.
    gethostbyname | gethostbyname2 | gethostbyaddr: (
        name: *const c_char, second: c_int, third: c_int
    ) -> *mut c_void, {
        if is_node() => only_getaddrinfo("gethostbyname")
    }
    gethostbyname_r: (
        name: *const c_char, second: size_t, third: size_t, fourth: size_t, fifth: size_t, sixth: size_t
    ) -> c_int, { if is_node() => only_getaddrinfo("gethostbyname") }
    getifaddrs: (out: *mut c_void) -> c_int, {
        if is_node() => {
            has_kernel("getifaddrs", "getifaddrs").and(Err(Error::Unsupported("network interfaces")))
        }
    }
    getnameinfo: (
        at: *const c_void, length: socklen_t, host: *mut c_char, host_room: socklen_t, port: *mut c_char,
        port_room: socklen_t, flags: c_int
    ) -> c_int, { if is_node() && flags & libc::NI_NUMERICHOST == 0 => only_getaddrinfo("getnameinfo") }
}

replace! {
    fn getaddrinfo(
        name: *const c_char, port: *const c_char, hints: *const addrinfo, out: *mut *mut addrinfo
    ) -> c_int,
    |here, next| {
        if !here.is_node() {
            return next();
        }
        // SAFETY: the caller passes null or a string for the first two, null or hints, and a place for the
        // list.
        unsafe {
            let text =
                |text: *const c_char| (!text.is_null()).then(|| CStr::from_ptr(text).to_string_lossy());
            let (family, kind) = hints.as_ref().map_or((0, 0), |hints| (hints.ai_family, hints.ai_socktype));
            let Ok(port) = text(port).map_or(Ok(0), |port| port.parse()) else { return libc::EAI_SERVICE };
            let passive = hints.as_ref().is_some_and(|hints| hints.ai_flags & libc::AI_PASSIVE != 0);
            let name = text(name).unwrap_or(if passive { "0.0.0.0" } else { "localhost" }.into());
            let found = addresses(&name, family).into_iter().rev();
            out.write(found.fold(std::ptr::null_mut(), |next, ip| entry((ip, port).into(), kind, next)));
            if out.read().is_null() { libc::EAI_NONAME } else { 0 }
        }
    };
}

fn is_node() -> bool {
    CONTEXT.with(ThreadContext::is_node)
}

/// Refuses a node without a kernel.
fn has_kernel(function: &'static str, call: &'static str) -> Result<(), Error> {
    if kernel::is_present() {
        return Ok(());
    }
    note(Kind::Network, function, call);
    Err(Error::Code(libc::EPERM))
}

/// Whether calls on this descriptor must not reach Linux: it is simulated, or a real IP socket in a node's
/// hands.
pub(super) fn is_intercepted(fd: c_int) -> bool {
    let is_internet = || {
        let mut domain = 0;
        let mut length = size_of::<c_int>() as socklen_t;
        // SAFETY: there is room for the option. If this is no socket, the call writes nothing.
        unsafe {
            libc::getsockopt(fd, libc::SOL_SOCKET, libc::SO_DOMAIN, (&raw mut domain).cast(), &raw mut length)
        };
        matches!(domain, libc::AF_INET | libc::AF_INET6)
    };
    is_simulated(fd) || fd > libc::STDERR_FILENO && is_node() && is_internet()
}

/// Refuses a real socket, which was made outside the node.
pub(super) fn check_own(fd: c_int) -> Result<(), Error> {
    if is_simulated(fd) || fd == libc::STDOUT_FILENO {
        return Ok(());
    }
    has_kernel("socket", "a socket").and(Err(Error::Unsupported("sockets that were made outside the node")))
}

fn only_getaddrinfo(function: &'static str) -> Result<usize, Error> {
    has_kernel(function, function).and(Err(Error::Unsupported("name lookup other than `getaddrinfo`")))
}

fn on(fd: c_int, call: OnSocket<'_>) -> Result<usize, Error> {
    check_own(fd)?;
    ask(Call::Socket(fd, call))
}

fn send_to(fd: c_int, bytes: &[u8], to: &[u8], flags: c_int) -> Result<usize, Error> {
    let to = if to.is_empty() { None } else { Some(address(to)?) };
    on(fd, OnSocket::Send { bytes, to, flags })
}

/// # Safety
/// As for `sendmsg`.
unsafe fn send_message(fd: c_int, message: &msghdr, flags: c_int) -> Result<usize, Error> {
    // SAFETY: as the caller says.
    let (to, control, parts) = unsafe {
        let to = bytes(message.msg_name, message.msg_namelen as usize);
        let control = bytes(message.msg_control, message.msg_controllen);
        (to, control, gather(message.msg_iov, message.msg_iovlen as u64))
    };
    if control.is_empty() {
        return send_to(fd, &parts, to, flags);
    }
    let to = if to.is_empty() { None } else { Some(address(to)?) };
    on(fd, OnSocket::SendMessage { bytes: &parts, to, flags, control })
}

/// # Safety
/// As for `recvmsg`.
unsafe fn receive_message(fd: c_int, message: &mut msghdr, flags: c_int) -> Result<usize, Error> {
    let mut control = Vec::new();
    let size = if message.msg_control.is_null() { 0 } else { message.msg_controllen };
    let is_cut = on(fd, OnSocket::NextControl { out: &mut control, room: size, flags })? != 0;
    // SAFETY: as the caller says, and the kernel has kept to the size.
    unsafe {
        room(message.msg_control, control.len()).write_copy_of_slice(&control);
        message.msg_controllen = control.len();
        message.msg_flags = if is_cut { libc::MSG_CTRUNC } else { 0 };
        scatter(message.msg_iov, message.msg_iovlen as u64, |out| {
            let count = out.len();
            let whole = with_address(message.msg_name, &raw mut message.msg_namelen, |from| {
                on(fd, OnSocket::Receive { out, from, flags: flags | libc::MSG_TRUNC })
            })?;
            message.msg_flags |= if whole > count { libc::MSG_TRUNC } else { 0 };
            Ok(if flags & libc::MSG_TRUNC == 0 { whole.min(count) } else { whole })
        })
    }
}

/// Transfers the first message of a batch, and returns how many that makes.
///
/// # Safety
/// There must be this many messages.
unsafe fn first_of(
    messages: *mut mmsghdr,
    count: c_uint,
    transfer: impl FnOnce(&mut msghdr) -> Result<usize, Error>,
) -> Result<usize, Error> {
    if count == 0 {
        return Ok(0);
    }
    // SAFETY: as the caller says.
    let first = unsafe { &mut *messages };
    first.msg_len = transfer(&mut first.msg_hdr)? as c_uint;
    Ok(1)
}

/// The addresses of a name in one family. If any family will do, IPv6 comes up only for a name without IPv4.
fn addresses(name: &str, family: c_int) -> Vec<IpAddr> {
    let mut found = Vec::new();
    if has_kernel("getaddrinfo", "a name lookup").is_ok() {
        let _ = super::answer::<c_int>("getaddrinfo", || ask(Call::Addresses { name, out: &mut found }));
    }
    let is_v4 =
        if family == libc::AF_UNSPEC { found.iter().any(IpAddr::is_ipv4) } else { family == libc::AF_INET };
    found.retain(|ip| ip.is_ipv4() == is_v4 || family == libc::AF_UNSPEC && ip.is_loopback());
    found
}

/// An entry of a list that libc's `freeaddrinfo` frees: as in its own, one block holds the entry and its
/// address.
fn entry(address: SocketAddr, kind: c_int, next: *mut addrinfo) -> *mut addrinfo {
    let raw = raw_address(address);
    // SAFETY: zeros are a valid entry, and the block has room for the address behind it.
    unsafe {
        let block = libc::calloc(1, size_of::<addrinfo>() + raw.len()).cast::<addrinfo>();
        let Some(entry) = block.as_mut() else { return next };
        room(block.add(1).cast(), raw.len()).write_copy_of_slice(&raw);
        entry.ai_family = if address.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 };
        entry.ai_socktype = if kind == 0 { libc::SOCK_STREAM } else { kind };
        entry.ai_addr = block.add(1).cast();
        entry.ai_addrlen = raw.len() as socklen_t;
        entry.ai_next = next;
        block
    }
}

/// Reads a `sockaddr`.
fn address(raw: &[u8]) -> Result<SocketAddr, Error> {
    fn field<const N: usize>(raw: &[u8], at: usize) -> Result<[u8; N], Error> {
        raw.get(at..).and_then(<[u8]>::first_chunk).copied().ok_or(Error::Code(libc::EINVAL))
    }
    let ip = match c_int::from(u16::from_ne_bytes(field(raw, 0)?)) {
        libc::AF_INET => IpAddr::from(Ipv4Addr::from(field::<4>(raw, 4)?)),
        libc::AF_INET6 => IpAddr::from(Ipv6Addr::from(field::<16>(raw, 8)?)),
        _ => return Err(Error::Code(libc::EAFNOSUPPORT)),
    };
    Ok(SocketAddr::new(ip, u16::from_be_bytes(field(raw, 2)?)))
}

/// The bytes of a `sockaddr`.
fn raw_address(address: SocketAddr) -> Vec<u8> {
    let (family, size, at, ip) = match address.ip() {
        IpAddr::V4(ip) => (libc::AF_INET, size_of::<sockaddr_in>(), 4, ip.octets().to_vec()),
        IpAddr::V6(ip) => (libc::AF_INET6, size_of::<sockaddr_in6>(), 8, ip.octets().to_vec()),
    };
    let mut raw = vec![0; size];
    raw[..2].copy_from_slice(&(family.unsigned_abs() as u16).to_ne_bytes());
    raw[2..4].copy_from_slice(&address.port().to_be_bytes());
    raw[at..at + ip.len()].copy_from_slice(&ip);
    raw
}

/// Makes a call that may give an address, and hands that to the caller.
///
/// # Safety
/// As for [`put`].
unsafe fn with_address(
    out: *mut c_void,
    length: *mut socklen_t,
    call: impl FnOnce(&mut Option<SocketAddr>) -> Result<usize, Error>,
) -> Result<usize, Error> {
    let mut address = None;
    let result = call(&mut address)?;
    // SAFETY: as the caller says.
    unsafe { put(&address.map_or_default(raw_address), out, length) };
    Ok(result)
}

/// Writes as much of a value as fits, and its whole length.
///
/// # Safety
/// `out` must be null, or have room for `*length` bytes.
unsafe fn put(value: &[u8], out: *mut c_void, length: *mut socklen_t) {
    if !out.is_null() {
        // SAFETY: as the caller says.
        unsafe {
            let fits = value.len().min(length.replace(value.len() as socklen_t) as usize);
            room(out, fits).write_copy_of_slice(&value[..fits]);
        }
    }
}
