//! The built-in clients. They use the sockets of their node's kernel directly, and need no process.

mod http;
mod template;

pub(crate) use template::{Protocol, Template, error};

use misrule_kernel::net::{self, Family, SocketId};
use misrule_kernel::{Errno, State};
use misrule_protocols::ParseError;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr};

/// The client gives up on a longer reply.
const REPLY_MAX: usize = 16 << 20;

/// A request that waits for its reply.
struct Exchange {
    socket: SocketId,
    received: Vec<u8>,
    template: Template,
    request: Value,
    /// Whether the server has ended meanwhile.
    has_server_ended: bool,
}

/// The connections of one node to its own server. Each has one request at a time.
#[derive(Default)]
pub(crate) struct Connections {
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
    /// Sends a request. After an error, the server has definitely not received it.
    pub(crate) fn send(
        &mut self,
        state: &mut State,
        port: u16,
        id: u64,
        bytes: &[u8],
        template: &Template,
        request: Value,
    ) -> io::Result<()> {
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
        self.open.insert(
            id,
            Exchange {
                socket,
                received: Vec::new(),
                template: template.clone(),
                request,
                has_server_ended: false,
            },
        );
        Ok(())
    }

    /// The server has ended, so a reply without a length may be truncated.
    pub(crate) fn mark_server_ended(&mut self) {
        self.open.values_mut().for_each(|exchange| exchange.has_server_ended = true);
    }

    /// Closes the connections of requests that nobody waits for.
    pub(crate) fn retain(&mut self, state: &mut State, is_awaited: impl Fn(u64) -> bool) {
        for (_, exchange) in self.open.extract_if(.., |id, _| !is_awaited(*id)) {
            state.close_socket(exchange.socket);
        }
    }

    /// The complete replies, in the format of a client program. Their field `text` has the server's own
    /// reply.
    pub(crate) fn replies(&mut self, state: &mut State, protocol: Protocol) -> Vec<(u64, Value)> {
        let mut replies = Vec::new();
        self.open.retain(|id, Exchange { socket, received, template, request, has_server_ended }| {
            if !state.readiness(*socket).is_readable {
                return true;
            }
            let mut buffer = [0; 4_096];
            let last = loop {
                match state.receive(*socket, &mut buffer, false) {
                    Ok((count @ 1.., _)) => received.extend(&buffer[..count]),
                    other => break other,
                }
            };
            let has_ended = last != Err(Errno::WOULD_BLOCK);
            let is_whole = last.is_ok() && !*has_server_ended;
            let (reply, is_reusable) = match template.decode(protocol, request, received, is_whole) {
                Ok(decoded) => decoded,
                Err(ParseError::Incomplete) if !has_ended && received.len() < REPLY_MAX => return true,
                Err(_) => (
                    error(
                        false,
                        format_args!(
                            "the connection ended after \"{:.200}\"",
                            received.escape_ascii().to_string()
                        ),
                    ),
                    false,
                ),
            };
            if is_reusable {
                self.idle.push(*socket);
            } else {
                state.close_socket(*socket);
            }
            replies.push((*id, reply));
            false
        });
        replies
    }
}
