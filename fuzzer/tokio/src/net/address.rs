//! Names and addresses of nodes.

use crate::running;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// An address to connect or bind to, as in tokio: a socket address, or a node's name with a port, such as
/// `"n2:7000"` or `("n2", 7000)`.
pub trait ToSocketAddrs {
    /// The addresses.
    ///
    /// # Errors
    /// No node has that name, or the text has no port.
    fn resolve(&self) -> io::Result<Vec<SocketAddr>>;
}

/// The addresses of a name.
///
/// # Errors
/// No node has that name, or the text has no port.
pub async fn lookup_host(host: impl ToSocketAddrs) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(Vec::into_iter)
}

macro_rules! addresses {
    ($($address:ty),*) => {$(
        impl ToSocketAddrs for $address {
            fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
                Ok(vec![self.clone().into()])
            }
        }
    )*};
}
addresses!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16));

impl ToSocketAddrs for [SocketAddr] {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(self.to_vec())
    }
}

impl ToSocketAddrs for (&str, u16) {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let ip = self.0.parse().or_else(|_| address_of(self.0))?;
        Ok(vec![SocketAddr::new(ip, self.1)])
    }
}

impl ToSocketAddrs for (String, u16) {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl ToSocketAddrs for str {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        if let Ok(address) = self.parse() {
            return Ok(vec![address]);
        }
        let parts = self.rsplit_once(':').and_then(|(name, port)| Some((name, port.parse().ok()?)));
        let missing =
            || io::Error::new(ErrorKind::InvalidInput, format!("`{self}` has no port, as in `n2:7000`"));
        parts.ok_or_else(missing)?.resolve()
    }
}

impl ToSocketAddrs for String {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        self.as_str().resolve()
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        (**self).resolve()
    }
}

fn address_of(name: &str) -> io::Result<IpAddr> {
    let (found, nodes) = running::call(|state| Ok((state.addresses(name), state.nodes())))?;
    let unknown = || {
        io::Error::new(
            ErrorKind::NotFound,
            format!("no node has the name `{name}`; there are n1 to n{nodes}"),
        )
    };
    found.first().copied().ok_or_else(unknown)
}

/// The first of the addresses.
pub(super) fn first(address: &impl ToSocketAddrs) -> io::Result<SocketAddr> {
    Ok(*address.resolve()?.first().ok_or(ErrorKind::InvalidInput)?)
}
