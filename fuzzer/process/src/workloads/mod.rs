//! Maelstrom's workloads: what clients ask, what they may be answered, and what must hold in the end.

mod counter;
mod echo;
mod kafka;
mod keys;
pub(crate) mod lin_kv;
mod set;
mod topology;
mod txn;
mod unique_ids;

use misrule_world::{Answer, NodeId, Numbering, Operation, Setting, Settings, Violation};
use serde_json::Value;

/// A workload as it is registered.
pub(crate) struct Entry {
    /// The name of the target.
    pub(crate) name: &'static str,
    /// What the system promises, in one sentence.
    pub(crate) promise: &'static str,
    /// What clients ask. The workload knows each operation by its position.
    pub(crate) operations: &'static [Operation],
    /// The properties that it checks, each with what it promises.
    pub(crate) properties: &'static [(&'static str, &'static str)],
    pub(crate) make: fn(&Settings) -> Box<dyn Workload>,
    /// The settings that not all workloads have.
    pub(crate) settings: fn() -> Vec<Setting>,
    /// Whether histories of `get`, `put` and `cas` must be linearizable.
    pub(crate) linearizable: bool,
    /// The operation that shows whether all nodes agree, where they must do so in the end.
    pub(crate) converges: Option<u8>,
}

/// The workloads in the order of their names.
pub(crate) const WORKLOADS: [Entry; 10] = [
    set::BROADCAST,
    echo::ENTRY,
    counter::GROWING,
    set::GROWING,
    kafka::ENTRY,
    lin_kv::ENTRY,
    counter::ENTRY,
    txn::LISTS,
    txn::REGISTERS,
    unique_ids::ENTRY,
];

/// What a client has asked.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Asked {
    /// The number of the call.
    pub(crate) call: u32,
    pub(crate) client: u8,
    pub(crate) node: NodeId,
    /// Position in the operations of the workload.
    pub(crate) operation: u8,
    pub(crate) argument: u32,
    pub(crate) names: Numbering,
}

/// A client of Maelstrom talks to one node only. What is promised to it holds here for each pair of client and node.
type Session = (u8, NodeId);

impl Asked {
    fn node_name(self) -> String {
        self.names.name(self.node)
    }

    fn client_name(self) -> String {
        format!("c{}", u16::from(self.client) + 1)
    }

    fn session(self) -> Session {
        (self.client, self.node)
    }
}

/// What a reply says of its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    Ok,
    /// An error with this code: the request did not happen, and never will.
    Definite(u64),
    /// An error that leaves it open: a timeout, a crash, or any code that Maelstrom does not define.
    Indefinite,
    /// Neither an error nor of the type that answers the request.
    Malformed,
}

impl Reply {
    /// Classifies the body of a reply to a request of this type.
    pub(crate) fn of(request: &str, body: &Value) -> Self {
        match (body["type"].as_str(), body["code"].as_u64()) {
            (Some("error"), Some(code @ (1 | 10 | 11 | 12 | 14 | 20 | 21 | 22 | 30))) => Self::Definite(code),
            (Some("error"), _) => Self::Indefinite,
            (Some(reply), _) if reply.strip_suffix("_ok") == Some(request) => Self::Ok,
            _ => Self::Malformed,
        }
    }
}

/// The violation that a [`Reply::Malformed`] is.
pub(crate) fn wrong_type(asked: Asked, request: &str, body: &Value) -> Violation {
    malformed(asked, body, &format!("the type {request}_ok"))
}

/// One execution of a workload: makes requests, and checks replies.
pub(crate) trait Workload {
    /// The body of a request, without its number. `None` where the operation cannot be said in the protocol; the client is told
    /// that it failed.
    fn ask(&mut self, asked: Asked) -> Option<Value>;

    /// Checks a reply and says what it means to the client.
    ///
    /// # Errors
    /// The reply breaks a promise.
    fn hear(&mut self, asked: Asked, reply: &Value) -> Result<Answer, Violation>;

    /// What the client learns from an error that says that nothing happened.
    fn refuse(&mut self, _asked: Asked, _code: u64) -> Answer {
        Answer::Failed
    }

    /// Whether the checker had to give up.
    fn is_undecided(&self) -> bool {
        false
    }

    /// A request that each node gets once it has started.
    fn greeting(&self, _nodes: NodeId) -> Option<Value> {
        None
    }

    /// Faults have stopped: from now on nodes must come to agree, and [`Entry::converges`] asks for final reads.
    fn recovers(&mut self) {}

    /// What the node has not shown yet of what all nodes must know in the end.
    fn lacks(&self, _node: NodeId) -> Option<String> {
        None
    }

    /// The recovery is over: checks what was not checked at each reply.
    fn conclude(&mut self) -> Option<Violation> {
        None
    }
}

/// A broken promise.
fn broken(property: &str, text: String) -> Violation {
    Violation::new("workload", property, text)
}

/// The property that replies are of the form that the workload defines.
pub(crate) const WELL_FORMED: (&str, &str) =
    ("replies-are-well-formed", "Each reply has the type and the fields that the workload defines.");

/// The field of a reply, read by `as_it`.
fn field<'a, T>(
    asked: Asked,
    reply: &'a Value,
    name: &str,
    as_it: impl FnOnce(&'a Value) -> Option<T>,
) -> Result<T, Violation> {
    reply.get(name).and_then(as_it).ok_or_else(|| malformed(asked, reply, &format!("`{name}`")))
}

/// The elements of a list. As in Maelstrom's schemas, null is an empty one.
fn list(value: &Value) -> Option<&[Value]> {
    if value.is_null() { Some(&[]) } else { value.as_array().map(Vec::as_slice) }
}

/// A reply that is not what the workload defines.
fn malformed(asked: Asked, reply: &Value, expected: &str) -> Violation {
    let text = format!("{} replied {reply}, but {expected} is expected there", asked.node_name());
    broken(WELL_FORMED.0, text)
}

/// A whole number of a reply as clients know it.
fn number(value: i64) -> Answer {
    u32::try_from(value).map_or(Answer::Nothing, Answer::Number)
}

#[cfg(test)]
mod tests;
