//! The lines of Maelstrom's protocol.

use crate::process::NodeError;
use crate::services::SERVICES;
use misrule_launch::WithoutSecrets;
use misrule_workloads::Invocation;
use misrule_world::{NodeId, Numbering};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::fmt::Write;

/// Who sends or gets a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Address {
    Node(NodeId),
    /// A position in [`SERVICES`].
    Service(usize),
    Client(Caller),
    /// `c0`, which sends `init` and the workload's setup request. Other clients are numbered from 1.
    Setup,
}

/// A client as a node sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Caller {
    pub(crate) client: u8,
    /// Maelstrom's clients talk to one node each, and programs rely on that. So our clients have a name for
    /// each node: client 2 talks to n3 as `c203`. `None` for a name such as `c2`, at which nobody waits.
    pub(crate) node: Option<NodeId>,
}

impl Caller {
    pub(crate) fn of(invocation: Invocation) -> Self {
        Self { client: invocation.client, node: Some(invocation.node) }
    }
}

/// A line that a node has written.
pub(crate) struct Outgoing {
    /// Usually the node itself. A node that forwards a client's request may leave the client as the sender.
    pub(crate) from: Address,
    /// The receiver, or the name of one that does not exist.
    pub(crate) to: Result<Address, String>,
    pub(crate) body: Value,
    /// The body as it was written. The receiver gets this text, so that no number is rounded.
    pub(crate) text: Box<str>,
}

/// The names of a cluster.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Directory {
    pub(crate) names: Numbering,
    pub(crate) nodes: NodeId,
}

impl Directory {
    fn name(self, address: Address) -> String {
        match address {
            Address::Node(node) => self.names.name(node),
            Address::Service(service) => SERVICES[service].to_owned(),
            Address::Client(Caller { client, node }) => {
                let node = node.map(|node| format!("{:02}", self.names.number(node)));
                format!("c{}{}", u16::from(client) + 1, node.unwrap_or_default())
            }
            Address::Setup => "c0".to_owned(),
        }
    }

    fn find(self, name: &str) -> Option<Address> {
        let node = || self.names.node(name.strip_prefix('n')?.parse().ok()?);
        (node().filter(|node| *node < self.nodes && self.names.name(*node) == name).map(Address::Node))
            .or_else(|| SERVICES.iter().position(|service| *service == name).map(Address::Service))
            .or_else(|| self.client(name.strip_prefix('c')?.parse().ok()?))
    }

    fn client(self, number: u16) -> Option<Address> {
        let node = self.names.node(number % 100).filter(|node| number >= 100 && *node < self.nodes);
        let number = u8::try_from(if node.is_some() { number / 100 } else { number }).ok()?;
        Some(number.checked_sub(1).map_or(Address::Setup, |client| Address::Client(Caller { client, node })))
    }

    /// A line for a node. `id` numbers the messages, as in Maelstrom.
    pub(crate) fn line(self, id: u64, from: Address, to: NodeId, body: &str) -> String {
        let from = self.name(from);
        let to = self.names.name(to);
        format!("{{\"id\":{id},\"src\":\"{from}\",\"dest\":\"{to}\",\"body\":{body}}}\n")
    }

    /// Reads a line of a node.
    pub(crate) fn parse(self, line: &str, node: NodeId) -> Result<Outgoing, NodeError> {
        let wrong = |what: &str| {
            let line = format!("{:.200}", WithoutSecrets(line));
            NodeError::new("node-speaks-the-protocol", format!("wrote a line {what}: {line}"))
        };
        let not_json = |_| wrong("that is not JSON (logs belong on standard error)");
        let Ok(message) = serde_json::from_str::<BTreeMap<String, &RawValue>>(line) else {
            return Err(
                serde_json::from_str::<&RawValue>(line).map_or_else(not_json, |_| wrong("without `dest`"))
            );
        };
        let name = |field| serde_json::from_str::<String>(message.get(field)?.get()).ok();
        let Some(to) = name("dest") else { return Err(wrong("without `dest`")) };
        let Some(text) = message.get("body").map(|body| body.get()).filter(|body| body.starts_with('{'))
        else {
            return Err(wrong("without a `body`"));
        };
        let Some(from) = name("src").and_then(|from| self.find(&from)) else {
            return Err(wrong(&format!("whose `src` is not {}", self.names.name(node))));
        };
        let to = self.find(&to).ok_or(to);
        let body = match serde_json::from_str(text) {
            Ok(body) => body,
            // Too deep or too large for misrule to parse. That is no error between nodes, where misrule needs
            // only the type.
            Err(_) if matches!(to, Ok(Address::Node(_))) => Value::Null,
            Err(error) => return Err(not_json(error)),
        };
        Ok(Outgoing { from, to, body, text: text.into() })
    }

    /// Why there is no receiver of that name, and what may help.
    pub(crate) fn explain_unknown(self, name: &str) -> String {
        let first = self.names.name(0);
        let last = self.names.name(self.nodes - 1);
        let all = if self.nodes == 1 {
            format!("the only node is {first}")
        } else {
            format!("nodes are {first} to {last}")
        };
        let hint =
            if first == "n1" { "; `--set names=n0` names them from n0, as Maelstrom does" } else { "" };
        format!("{name:?}, which does not exist: {all}{hint}")
    }
}

/// A message as people read it: `read_ok value=3`. It may hold secrets.
pub(crate) fn summarize(body: &Value) -> String {
    let mut text = body["type"].as_str().unwrap_or_default().to_owned();
    for (name, value) in body.as_object().into_iter().flatten() {
        if !matches!(name.as_str(), "type" | "msg_id" | "in_reply_to") {
            // Writing to a string cannot fail.
            let _ = write!(text, " {name}={value}");
        }
    }
    text
}
