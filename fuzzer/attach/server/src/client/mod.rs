//! The built-in clients. They use the sockets of their node's kernel directly, and need no process.

mod http;
mod redirect;
mod template;

pub(crate) use template::{Protocol, Template, error};

use misrule_kernel::net::{self, Family, SocketId};
use misrule_kernel::{Errno, State};
use misrule_protocols::ParseError;
use misrule_world::NodeId;
use redirect::Redirect;
use serde_json::Value;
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
    pub(crate) follows_redirects: bool,
    /// How often a node's server has ended. `None` while it shuts down.
    pub(crate) ends_of: &'a dyn Fn(NodeId) -> Option<u32>,
}

/// A request that waits for its reply.
struct Exchange {
    socket: SocketId,
    /// The request, while a redirect's connection is not open yet.
    unsent: Option<Vec<u8>>,
    received: Vec<u8>,
    template: Template,
    request: Value,
    redirects: u8,
    peer: SocketAddr,
    /// The peer's node, and how often its server had ended when the request began.
    server: (NodeId, Option<u32>),
}

/// The connections of one node's client. Each has one request at a time.
#[derive(Default)]
pub(crate) struct Connections {
    /// These lead to the node's own server.
    idle: Vec<SocketId>,
    open: BTreeMap<u64, Exchange>,
}

fn connect(state: &mut State, ip: IpAddr, port: u16) -> Result<SocketId, Errno> {
    let socket = state.new_socket(net::Protocol::Tcp, Family::V4);
    // Inside a node the outcome is known at once.
    _ = state.connect(socket, (ip, port).into());
    state.connect(socket, (ip, port).into()).map(|()| socket).inspect_err(|_| state.close_socket(socket))
}

impl Connections {
    /// Sends a request to the node's own server. After an error, the server has definitely not received it.
    pub(crate) fn send(
        &mut self,
        state: &mut State,
        around: &Surroundings<'_>,
        id: u64,
        template: &Template,
        request: Value,
    ) -> Result<(), String> {
        let Surroundings { protocol, port, me, ends_of, .. } = *around;
        let mut template = template.clone();
        // Servers build the address of a redirect from this header.
        if around.follows_redirects {
            template.name_host(format!("localhost:{port}"));
        }
        let bytes = template.encode(protocol, &request, me)?;
        let socket =
            self.transmit(state, port, &bytes).map_err(|why| format!("port {port}: {}", why.kind()))?;
        let exchange = Exchange {
            socket,
            unsent: None,
            received: Vec::new(),
            template,
            request,
            redirects: 0,
            peer: (state.own_address(Family::V4), port).into(),
            server: (me, ends_of(me)),
        };
        self.open.insert(id, exchange);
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

    /// The complete replies, in the format of a client program. Their field `text` has the server's own
    /// reply.
    pub(crate) fn replies(&mut self, state: &mut State, around: &Surroundings<'_>) -> Vec<(u64, Value)> {
        let mut replies = Vec::new();
        self.open.retain(|id, exchange| {
            let Some((reply, is_reusable)) = exchange.poll(state, around) else { return true };
            if is_reusable && exchange.redirects == 0 {
                self.idle.push(exchange.socket);
            } else {
                state.close_socket(exchange.socket);
            }
            replies.push((*id, reply));
            false
        });
        replies
    }
}

impl Exchange {
    /// The reply, once there is one, and whether the connection takes another request.
    fn poll(&mut self, state: &mut State, around: &Surroundings<'_>) -> Option<(Value, bool)> {
        let ready = state.readiness(self.socket);
        if let Some(bytes) = self.unsent.take_if(|_| ready.is_writable || ready.is_readable) {
            let sent =
                state.connect(self.socket, self.peer).and_then(|()| state.send(self.socket, &bytes, None));
            let why = io::Error::from(sent.err()?).kind();
            return Some((error(false, format_args!("redirected to {}: {why}", self.peer)), false));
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
        if around.follows_redirects && self.follow_redirect(state, around).is_some() {
            return self.poll(state, around);
        }
        let has_ended = last != Err(Errno::WOULD_BLOCK);
        // If the server has ended or is about to, a reply without a length may be truncated.
        let (node, ends) = self.server;
        let is_whole = last.is_ok() && ends.is_some() && (around.ends_of)(node) == ends;
        match self.template.decode(around.protocol, &self.request, &self.received, is_whole) {
            Ok(decoded) => Some(decoded),
            Err(ParseError::Incomplete) if !has_ended && self.received.len() < REPLY_MAX => None,
            Err(_) => {
                let start = self.received.escape_ascii().to_string();
                Some((error(false, format_args!("the connection ended after \"{start:.200}\"")), false))
            }
        }
    }

    /// Connects to the node that the reply names, if it names one.
    fn follow_redirect(&mut self, state: &mut State, around: &Surroundings<'_>) -> Option<()> {
        // A status belongs to the node that was asked.
        if self.redirects == REDIRECTS_MAX || self.request["type"] == "status" {
            return None;
        }
        let redirect = match around.protocol {
            Protocol::Http => Redirect::of_http(&self.received, self.request["type"] == "read"),
            Protocol::Resp => Redirect::of_resp(&self.received, self.template.commands()),
        }?;
        let ip = match &redirect.host {
            Some(host) => *state.addresses(host.trim_matches(['[', ']'])).first()?,
            // The server may listen on only one of its node's addresses.
            None => state.peer_address(self.socket).map_or(self.peer.ip(), |peer| peer.ip()),
        };
        let node = state.node_at(ip)?;
        self.template.redirect(redirect.clone());
        self.unsent = Some(self.template.encode(around.protocol, &self.request, around.me).ok()?);
        self.peer = (ip, redirect.port.unwrap_or(self.peer.port())).into();
        self.server = (node, (around.ends_of)(node));
        self.redirects += 1;
        self.received.clear();
        state.close_socket(self.socket);
        self.socket = state.new_socket(net::Protocol::Tcp, Family::of(ip));
        // `poll` learns the outcome.
        _ = state.connect(self.socket, self.peer);
        Some(())
    }
}
