//! The built-in clients. They use the sockets of their node's kernel directly, and need no process.

mod http;
mod redirect;
mod session;
mod template;

pub(crate) use template::{Protocol, Template, error};

use misrule_kernel::net::{self, Family, SocketId};
use misrule_kernel::{Errno, State};
use misrule_protocols::ParseError;
use misrule_world::NodeId;
use redirect::Redirect;
use serde_json::Value;
use session::Session;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The client gives up on a longer reply.
const REPLY_MAX: usize = 16 << 20;
/// Nodes that disagree on their leader can send a client in a circle.
const REDIRECTS_MAX: u8 = 5;

/// What a client needs to know of its cluster.
pub(crate) struct Surroundings<'a> {
    pub(crate) protocol: Protocol,
    pub(crate) port: u16,
    pub(crate) me: NodeId,
    /// The nodes that the client asks in turn.
    pub(crate) servers: &'a [NodeId],
    pub(crate) templates: &'a BTreeMap<String, Template>,
    /// The host name of each node.
    pub(crate) hosts: &'a [String],
    /// How often a node's server has ended. `None` while it shuts down.
    pub(crate) ends_of: &'a dyn Fn(NodeId) -> Option<u32>,
}

/// A request that waits for its reply.
#[derive(Clone)]
struct Exchange {
    socket: SocketId,
    /// The request, while a connection to another node is not open yet.
    unsent: Option<Vec<u8>>,
    received: Vec<u8>,
    template: Template,
    request: Value,
    redirects: u8,
    peer: SocketAddr,
    /// The peer's node, and how often its server had ended when the request began.
    server: (NodeId, Option<u32>),
    /// Whether the connection has failed before a whole reply.
    is_broken: bool,
}

/// How a request has ended.
pub(crate) struct Ended {
    pub(crate) id: u64,
    /// In the format of a client program. Its field `text` has the server's own reply.
    pub(crate) reply: Value,
    /// Whether that reply only describes a failure of the connection.
    pub(crate) is_broken: bool,
}

/// The connections of one node's client. Each has one request at a time.
#[derive(Clone, Default)]
pub(crate) struct Connections {
    /// These lead to the node's own server.
    idle: Vec<SocketId>,
    open: BTreeMap<u64, Exchange>,
    session: Session,
    /// How many requests were sent.
    turn: usize,
}

fn connect(state: &mut State, ip: IpAddr, port: u16) -> Result<SocketId, Errno> {
    let socket = state.new_socket(net::Protocol::Tcp, Family::V4);
    // Inside a node the outcome is known at once, and the second call returns it.
    _ = state.connect(socket, (ip, port).into());
    state.connect(socket, (ip, port).into()).map(|()| socket).inspect_err(|_| state.close_socket(socket))
}

fn address_of(state: &State, node: usize) -> IpAddr {
    state.addresses(&format!("n{}", node + 1))[0]
}

/// Connects without waiting. [`Exchange::poll`] learns the outcome.
fn begin_connection(state: &mut State, peer: SocketAddr) -> SocketId {
    let socket = state.new_socket(net::Protocol::Tcp, Family::of(peer.ip()));
    // The socket keeps the error, if there is one.
    _ = state.connect(socket, peer);
    socket
}

impl Connections {
    /// Sends a request to the client's server. After an error, the server has definitely not received it.
    pub(crate) fn send(
        &mut self,
        state: &mut State,
        around: &Surroundings<'_>,
        id: u64,
        operation: &str,
        mut request: Value,
    ) -> Result<(), String> {
        let Surroundings { protocol, port, me, servers, templates, hosts, ends_of, .. } = *around;
        let server = servers[self.turn % servers.len()];
        self.turn += 1;
        let mut template = templates.get(operation).ok_or("no such request")?.clone();
        for name in templates.values().flat_map(Template::kept_names).filter(|name| template.uses(name)) {
            if request.get(name).is_none() {
                let kept = self.session.kept.get(name);
                request[name] = kept.ok_or_else(|| format!("no reply has given {{{name}}} yet"))?.clone();
            }
        }
        if let Some(cookie) = self.session.cookie() {
            template.add_header("cookie", cookie);
        }
        // Servers build the address of a redirect from this header.
        let host = if server == me { "localhost" } else { &hosts[usize::from(server)] };
        template.add_header("host", format!("{host}:{port}"));
        let bytes = template.encode(protocol, &request, me)?;
        let peer = (address_of(state, server.into()), port).into();
        let socket = if server == me {
            self.transmit(state, port, &bytes).map_err(|why| format!("port {port}: {}", why.kind()))?
        } else {
            begin_connection(state, peer)
        };
        let exchange = Exchange {
            socket,
            unsent: (server != me).then_some(bytes),
            received: Vec::new(),
            template,
            request,
            redirects: 0,
            peer,
            server: (server, ends_of(server)),
            is_broken: false,
        };
        // A request that is repeated gives up its earlier connection.
        if let Some(earlier) = self.open.insert(id, exchange) {
            state.close_socket(earlier.socket);
        }
        Ok(())
    }

    fn transmit(&mut self, state: &mut State, port: u16, bytes: &[u8]) -> io::Result<SocketId> {
        let (closed, idle) = self.idle.iter().partition(|socket| state.readiness(**socket).is_readable);
        self.idle = idle;
        for socket in closed {
            state.close_socket(socket);
        }
        let socket = match self.idle.pop() {
            Some(socket) => socket,
            None => connect(state, Ipv4Addr::LOCALHOST.into(), port)
                .or_else(|_| connect(state, state.own_address(Family::V4), port))?,
        };
        state.send(socket, bytes, None).inspect_err(|_| state.close_socket(socket))?;
        Ok(socket)
    }

    /// Closes the connections of requests that nobody waits for.
    pub(crate) fn retain(&mut self, state: &mut State, is_awaited: impl Fn(u64) -> bool) {
        for (_, exchange) in self.open.extract_if(.., |id, _| !is_awaited(*id)) {
            state.close_socket(exchange.socket);
        }
    }

    pub(crate) fn replies(&mut self, state: &mut State, around: &Surroundings<'_>) -> Vec<Ended> {
        let mut replies = Vec::new();
        self.open.retain(|id, exchange| {
            let Some((reply, is_reusable)) = exchange.poll(state, around, &mut self.session) else {
                return true;
            };
            if is_reusable && exchange.redirects == 0 && exchange.server.0 == around.me {
                self.idle.push(exchange.socket);
            } else {
                state.close_socket(exchange.socket);
            }
            if around.protocol == Protocol::Http {
                self.session.take_cookies(&exchange.received);
            }
            if !exchange.is_broken {
                self.session.kept.extend(exchange.template.kept_of(around.protocol, &exchange.received));
            }
            replies.push(Ended { id: *id, reply, is_broken: exchange.is_broken });
            false
        });
        replies
    }
}

impl Exchange {
    /// The reply, once there is one, and whether the connection takes another request.
    fn poll(
        &mut self,
        state: &mut State,
        around: &Surroundings<'_>,
        session: &mut Session,
    ) -> Option<(Value, bool)> {
        let ready = state.readiness(self.socket);
        if let Some(bytes) = self.unsent.take_if(|_| ready.is_writable || ready.is_readable) {
            let sent =
                state.connect(self.socket, self.peer).and_then(|()| state.send(self.socket, &bytes, None));
            let why = io::Error::from(sent.err()?).kind();
            self.is_broken = true;
            let is_first = self.redirects == 0;
            let how = if is_first { "connecting" } else { "redirected" };
            return Some((error(is_first, format_args!("{how} to {}: {why}", self.peer)), false));
        }
        if !ready.is_readable {
            return None;
        }
        let mut buffer = [0; 4_096];
        let last = loop {
            match state.receive(self.socket, &mut buffer, false) {
                Ok((count @ 1.., _)) => self.received.extend(&buffer[..count]),
                other => break other,
            }
        };
        if self.follow_redirect(state, around, session).is_some() {
            return self.poll(state, around, session);
        }
        let has_ended = last != Err(Errno::WOULD_BLOCK);
        // If the server has ended or is about to, a reply without a length may be truncated.
        let (node, ends) = self.server;
        let is_whole = last.is_ok() && ends.is_some() && (around.ends_of)(node) == ends;
        match self.template.decode(around.protocol, &self.request, &self.received, is_whole) {
            Ok(decoded) => Some(decoded),
            Err(ParseError::Incomplete) if !has_ended && self.received.len() < REPLY_MAX => None,
            Err(_) => {
                self.is_broken = true;
                let start = self.received.escape_ascii().to_string();
                Some((error(false, format_args!("the connection ended after \"{start:.200}\"")), false))
            }
        }
    }

    /// Connects to the node that the reply names, if it names one.
    fn follow_redirect(
        &mut self,
        state: &mut State,
        around: &Surroundings<'_>,
        session: &mut Session,
    ) -> Option<()> {
        // A status belongs to the node that was asked.
        if self.redirects == REDIRECTS_MAX || self.request["type"] == "status" && !self.template.is_own {
            return None;
        }
        let redirect = match around.protocol {
            Protocol::Http => Redirect::of_http(&self.received, self.request["type"] == "read"),
            Protocol::Resp => Redirect::of_resp(&self.received, self.template.commands()),
        }?;
        let ip = match &redirect.host {
            Some(host) if let Some(node) = around.hosts.iter().position(|it| it == host) => {
                address_of(state, node)
            }
            Some(host) => *state.addresses(host.trim_matches(['[', ']'])).first()?,
            // The server may listen on only one of its node's addresses.
            None => state.peer_address(self.socket).map_or(self.peer.ip(), |peer| peer.ip()),
        };
        let node = state.node_at(ip)?;
        if around.protocol == Protocol::Http {
            session.take_cookies(&self.received);
        }
        if let Some(cookie) = session.cookie() {
            self.template.add_header("cookie", cookie);
        }
        self.template.redirect(redirect.clone());
        self.unsent = Some(self.template.encode(around.protocol, &self.request, around.me).ok()?);
        self.peer = (ip, redirect.port.unwrap_or(self.peer.port())).into();
        self.server = (node, (around.ends_of)(node));
        self.redirects += 1;
        self.received.clear();
        state.close_socket(self.socket);
        self.socket = begin_connection(state, self.peer);
        Some(())
    }
}
