//! Sequences of calls on a few nonblocking sockets, over loopback.

use super::show;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use misrule_world::{Rng, outside};
use socket2::{Domain, SockAddr, Socket, Type};
use std::io::{self, IoSlice, Read};
use std::mem::MaybeUninit;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, UdpSocket};
use std::os::fd::AsRawFd;
use std::time::Duration;

const CALLS: usize = 70;

struct Sockets {
    rng: Rng,
    kind: Type,
    /// Whether some are IPv6.
    is_mixed: bool,
    open: Vec<Socket>,
    /// Ports differ from run to run, so each is shown by its position here.
    ports: Vec<u16>,
    /// The address of the socket that was closed last.
    closed: Option<SocketAddr>,
    /// Whether Linux may hold a port in `TIME_WAIT`, which is not simulated.
    may_linger: bool,
}

pub(super) fn sequence(seed: u64, pause: Duration) -> Vec<String> {
    let kind = if seed.is_multiple_of(3) { Type::DGRAM } else { Type::STREAM };
    let is_mixed = seed.is_multiple_of(2) && outside(|| UdpSocket::bind("[::1]:0").is_ok());
    let mut sockets = Sockets {
        rng: Rng::new(seed),
        kind,
        is_mixed,
        open: Vec::new(),
        ports: vec![0],
        closed: None,
        may_linger: false,
    };
    let call = |_| {
        #[expect(clippy::disallowed_methods, reason = "it waits for Linux")]
        std::thread::sleep(pause);
        sockets.call()
    };
    (0..CALLS).map(call).collect()
}

fn local(socket: &Socket) -> SocketAddr {
    socket.local_addr().unwrap().as_socket().unwrap()
}

fn readiness(socket: &Socket) -> io::Result<Vec<[bool; 5]>> {
    let (mut poll, mut events) = (Poll::new()?, Events::with_capacity(2));
    poll.registry().register(
        &mut SourceFd(&socket.as_raw_fd()),
        Token(0),
        Interest::READABLE | Interest::WRITABLE,
    )?;
    poll.poll(&mut events, Some(Duration::ZERO))?;
    let flags = |it: &mio::event::Event| {
        [it.is_readable(), it.is_writable(), it.is_read_closed(), it.is_write_closed(), it.is_error()]
    };
    Ok(events.iter().map(flags).collect())
}

impl Sockets {
    fn name(&mut self, address: &SockAddr) -> String {
        let Some(address) = address.as_socket() else { return "nobody".to_owned() };
        if !self.ports.contains(&address.port()) {
            self.ports.push(address.port());
        }
        format!("{} port {:?}", address.ip(), self.ports.iter().position(|port| *port == address.port()))
    }

    fn ip(&mut self, is_v6: bool) -> IpAddr {
        match (is_v6, self.rng.below(5)) {
            (false, 0) => Ipv4Addr::UNSPECIFIED.into(),
            (false, _) => Ipv4Addr::LOCALHOST.into(),
            (true, 0 | 1) => Ipv6Addr::UNSPECIFIED.into(),
            (true, 2) => Ipv4Addr::LOCALHOST.to_ipv6_mapped().into(),
            (true, _) => Ipv6Addr::LOCALHOST.into(),
        }
    }

    /// An address with the port of one of the sockets, most often that of the first.
    fn target(&mut self, is_v6: bool) -> Option<SockAddr> {
        let at = self.rng.below(2) * self.rng.below(self.open.len() as u32 + 1);
        let port = self.open.get(at as usize).map(local).or(self.closed)?.port();
        let ip = Some(self.ip(is_v6)).filter(|ip| !ip.is_unspecified() && port != 0)?;
        Some(SocketAddr::new(ip, port).into())
    }

    /// Makes a socket. The first listens, and most others connect.
    fn add(&mut self) -> io::Result<String> {
        let is_v6 = self.is_mixed && self.rng.chance(2, 3);
        let socket = Socket::new(if is_v6 { Domain::IPV6 } else { Domain::IPV4 }, self.kind, None)?;
        socket.set_nonblocking(true)?;
        socket.set_reuse_address(self.kind == Type::STREAM && self.rng.chance(1, 2))?;
        if self.kind == Type::STREAM {
            socket.set_tcp_nodelay(true)?;
        }
        let target = self.target(is_v6).filter(|_| self.rng.chance(4, 5));
        let said = match target {
            _ if self.open.is_empty() || self.rng.chance(1, 4) => {
                let port = target
                    .and_then(|it| it.as_socket())
                    .filter(|_| self.rng.chance(1, 3) && !self.may_linger);
                let port = port
                    .map(|it| it.port())
                    .filter(|port| self.open.iter().any(|it| local(it).port() == *port));
                let at = SocketAddr::new(self.ip(is_v6), port.unwrap_or(0)).into();
                format!("bind {} {}", self.name(&at), show(socket.bind(&at).and_then(|()| socket.listen(64))))
            }
            Some(to) => format!("connect {} {}", self.name(&to), show(socket.connect(&to))),
            None => "nothing".to_owned(),
        };
        self.open.push(socket);
        Ok(format!("{} is new, {:?}, IPv6 {is_v6}: {said}", self.open.len() - 1, self.kind))
    }

    fn call(&mut self) -> String {
        if self.open.len() < 2 || self.open.len() < 6 && self.rng.chance(1, 10) {
            return self.add().unwrap();
        }
        let at = self.rng.below(self.open.len() as u32) as usize;
        let socket = self.open[at].try_clone().unwrap();
        let said = if socket.is_listener().unwrap() && self.rng.chance(3, 4) {
            let accepted = socket.accept().map(|(accepted, peer)| {
                accepted.set_nonblocking(true).unwrap();
                self.open.push(accepted);
                (self.open.len() - 1, self.name(&peer))
            });
            format!("accept {}", show(accepted))
        } else if self.rng.chance(1, 14) {
            let resets = self.rng.chance(1, 4);
            socket.set_linger(resets.then_some(Duration::ZERO)).unwrap();
            self.closed = Some(local(&self.open.remove(at)));
            format!("close, reset {resets}")
        } else {
            self.on(&socket)
        };
        self.may_linger |=
            self.kind == Type::STREAM && (said.starts_with("close") || said.starts_with("shutdown"));
        format!("{at}: {said}")
    }

    fn on(&mut self, mut socket: &Socket) -> String {
        let mut bytes = vec![self.rng.below(9) as u8 + 1; self.rng.below(6) as usize + 1];
        let (target, is_udp) = (self.target(local(socket).is_ipv6()), self.kind == Type::DGRAM);
        // Linux lets a UDP socket with an IPv6 address turn to IPv4, with a stale source. That is not
        // simulated.
        let family = |address: SocketAddr| address.ip().to_canonical().is_ipv4();
        let fits = |to: &SockAddr| {
            local(socket).ip().is_unspecified() || to.as_socket().map(family) == Some(family(local(socket)))
        };
        match (self.rng.below(18), target.filter(fits)) {
            (0..3, Some(to)) if is_udp => {
                let count = [0, 65_507, 65_508, 65_528].get(self.rng.below(30) as usize).copied();
                bytes.resize(count.unwrap_or(bytes.len()), 7);
                format!("send {} to {} {}", bytes.len(), self.name(&to), show(socket.send_to(&bytes, &to)))
            }
            (3, Some(to)) if is_udp => format!("connect {} {}", self.name(&to), show(socket.connect(&to))),
            (0..4, _) => format!("send {bytes:?} {}", show(socket.send(&bytes))),
            (4, _) => {
                format!("send twice {bytes:?} {}", show(socket.send_vectored(&[IoSlice::new(&bytes); 2])))
            }
            (5..8, _) => format!("read {} {bytes:?}", show(socket.read(&mut bytes))),
            (8, _) => format!("peek {}", show(socket.peek(&mut [MaybeUninit::uninit(); 4]))),
            (9, _) => {
                let received = socket.recv_from(&mut [MaybeUninit::uninit(); 4]);
                format!("receive {}", show(received.map(|(count, from)| (count, self.name(&from)))))
            }
            (10, _) => {
                let how = [Shutdown::Write, Shutdown::Write, Shutdown::Read, Shutdown::Both]
                    [self.rng.below(4) as usize];
                format!("shutdown {how:?} {}", show(socket.shutdown(how)))
            }
            (11, _) => format!(
                "error {}",
                show(socket.take_error().map(|error| error.map(|error| error.to_string())))
            ),
            (12, _) => format!("local {}", self.name(&socket.local_addr().unwrap())),
            (13, _) => format!("peer {}", show(socket.peer_addr().map(|peer| self.name(&peer)))),
            _ => format!("ready {}", show(readiness(socket))),
        }
    }
}
