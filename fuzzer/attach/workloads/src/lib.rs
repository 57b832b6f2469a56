//! Maelstrom's workloads: the requests of clients, and the checkers of the replies. Maelstrom programs and
//! servers share them.
//!
//! [`WORKLOADS`] has an [`Entry`] for each, which creates a [`Workload`] for each execution.

pub mod bank;
mod counter;
mod counts;
mod echo;
mod kafka;
mod keys;
mod lin_kv;
mod mutex;
mod none;
mod queue;
mod set;
mod settings;
mod topology;
mod txn;
mod unique_ids;

pub use counts::{Counts, Undecided};
pub use lin_kv::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED};
pub use settings::numbering;

use misrule_world::observe::Datum;
use misrule_world::{Answer, NodeId, Numbering, Operation, Setting, Settings, Violation};
use serde_json::Value;

/// The description of a workload in [`WORKLOADS`].
pub struct Entry {
    /// The name of the target.
    pub name: &'static str,
    /// The guarantee that the system must keep, in one sentence.
    pub guarantee: &'static str,
    /// The operations of clients. The workload identifies each by its index.
    pub operations: &'static [Operation],
    /// The name and the description of each property that the workload checks.
    pub properties: &'static [(&'static str, &'static str)],
    /// Creates the state for one execution. For `broadcast`, the settings must include `names`.
    pub make: fn(&Settings) -> Box<dyn Workload>,
    /// The settings that not all workloads have.
    pub settings: fn() -> Vec<Setting>,
    /// What its requests act on.
    pub subject: Subject,
    /// The operation for final reads, if all nodes must agree in the end.
    pub converges: Option<u8>,
}

impl Entry {
    /// Whether histories of `get`, `put` and `cas` must be linearizable.
    pub fn is_linearizable(&self) -> bool {
        self.subject == Subject::Registers
    }
}

/// Whether a value contains a number beyond 64 bits. Parsing the reply has rounded such numbers.
pub fn is_rounded(value: &Value) -> bool {
    match value {
        Value::Array(parts) => parts.iter().any(is_rounded),
        Value::Object(parts) => parts.values().any(is_rounded),
        _ => value.is_f64() && value.as_f64().is_some_and(|number| number.abs() >= 2_f64.powi(63)),
    }
}

/// A JSON value for a specification. TLA+ has only integers, so other numbers become strings.
pub fn datum(value: &Value) -> Datum {
    match value {
        Value::Null => Datum::None,
        Value::Bool(value) => Datum::Bool(*value),
        Value::Number(number) => number.as_i64().map_or_else(|| number.to_string().into(), Datum::Int),
        Value::String(text) => text.clone().into(),
        Value::Array(values) => Datum::sequence(values.iter().map(datum)),
        Value::Object(fields) => {
            Datum::record(fields.iter().map(|(name, value)| (name.clone(), datum(value))))
        }
    }
}

/// What the requests of a workload act on. It decides how a server's client can be tried without changing
/// what the workload will see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Keys with one value each.
    Registers,
    /// Keys that a transaction reads and writes together.
    Transactions,
    /// Balances that the set-up must provide.
    Accounts,
    /// A lock, whose write a sound server may refuse.
    Lock,
    /// A queue, whose read takes an element.
    Queue,
    /// Anything whose read is harmless.
    Other,
}

/// The workloads in the order of their names.
pub const WORKLOADS: [Entry; 10] = [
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

/// The workloads that Maelstrom lacks, and only servers have.
pub const SERVER_WORKLOADS: [Entry; 4] = [bank::ENTRY, mutex::ENTRY, queue::ENTRY, none::ENTRY];

/// A client's invocation of an operation.
#[derive(Clone, Copy, Debug)]
pub struct Invocation {
    /// The number of the call.
    pub call: u32,
    /// The client, numbered from 0.
    pub client: u8,
    /// The node that gets the request.
    pub node: NodeId,
    /// Position in the operations of the workload.
    pub operation: u8,
    /// The argument of the schedule's choice.
    pub argument: u32,
    /// How messages name the nodes.
    pub names: Numbering,
}

/// A client of Maelstrom talks to one node only. So its guarantees apply here to each pair of client and
/// node.
type Session = (u8, NodeId);

impl Invocation {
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

/// The outcome of a request, according to its reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The request has succeeded.
    Ok,
    /// An error with this code: the request did not happen, and never will.
    Definite(u64),
    /// An error that leaves the outcome unknown: a timeout, a crash, or any code that Maelstrom does not
    /// define.
    Indefinite,
    /// Neither an error nor of the type that answers the request.
    Malformed,
}

impl Reply {
    /// Classifies the body of a reply to a request of this type.
    pub fn of(request: &str, body: &Value) -> Self {
        match (body["type"].as_str(), body["code"].as_u64()) {
            (Some("error"), Some(code @ (1 | 10 | 11 | 12 | 14 | 20 | 21 | 22 | 30))) => Self::Definite(code),
            (Some("error"), _) => Self::Indefinite,
            (Some(reply), _) if reply.strip_suffix("_ok") == Some(request) => Self::Ok,
            _ => Self::Malformed,
        }
    }
}

/// The violation to report for a [`Reply::Malformed`].
pub fn wrong_type(invocation: Invocation, request: &str, body: &Value) -> Violation {
    malformed(invocation, body, &format!("the type {request}_ok"))
}

/// Copies a workload for a snapshot.
pub trait CloneWorkload {
    /// The copy.
    fn boxed(&self) -> Box<dyn Workload>;
}

impl<W: Workload + Clone + 'static> CloneWorkload for W {
    fn boxed(&self) -> Box<dyn Workload> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Workload> {
    fn clone(&self) -> Self {
        self.boxed()
    }
}

/// One execution of a workload: makes requests, and checks replies.
pub trait Workload: CloneWorkload {
    /// The body of a request, without its `msg_id`. `None` if the protocol cannot express the operation; the
    /// client's call then fails.
    fn request(&mut self, invocation: Invocation) -> Option<Value>;

    /// Checks a successful reply, and returns the client's answer.
    ///
    /// # Errors
    /// The reply violates a property.
    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation>;

    /// Records that a request had no effect, and returns the client's answer.
    fn on_definite_error(&mut self, _asked: Invocation, _code: u64) -> Answer {
        Answer::Failed
    }

    /// Whether the checker had to give up.
    fn is_undecided(&self) -> bool {
        false
    }

    /// A request that each node gets once it has started.
    fn setup_request(&self, _nodes: NodeId) -> Option<Value> {
        None
    }

    /// Faults have stopped: from now on nodes must come to agree, and [`Entry::converges`] asks for final
    /// reads.
    fn begin_recovery(&mut self) {}

    /// Describes the data that all nodes must have in the end, but that this node has not shown yet.
    fn missing_at(&self, _node: NodeId) -> Option<String> {
        None
    }

    /// Takes the node at which a final read must be repeated at once, because each shows only one element.
    fn take_unfinished_read(&mut self) -> Option<NodeId> {
        None
    }

    /// Runs the checks that do not run at each reply. Call it when the recovery is over.
    fn final_check(&mut self) -> Option<Violation> {
        None
    }
}

/// A violation of one of the workload's properties.
fn violated(property: &str, text: String) -> Violation {
    Violation::new("workload", property, text)
}

/// The property that replies are of the form that the workload defines.
pub const WELL_FORMED: (&str, &str) =
    ("replies-are-well-formed", "Each reply has the type and the fields that the workload defines.");

/// The field of a reply, read by `convert`.
fn field<'a, T>(
    invocation: Invocation,
    reply: &'a Value,
    name: &str,
    convert: impl FnOnce(&'a Value) -> Option<T>,
) -> Result<T, Violation> {
    reply.get(name).and_then(convert).ok_or_else(|| malformed(invocation, reply, &format!("`{name}`")))
}

/// The elements of a list. As in Maelstrom's schemas, null is an empty one.
fn list(value: &Value) -> Option<&[Value]> {
    if value.is_null() { Some(&[]) } else { value.as_array().map(Vec::as_slice) }
}

/// The violation for a reply that lacks the form that the workload defines.
fn malformed(invocation: Invocation, reply: &Value, expected: &str) -> Violation {
    let text = format!("{} replied {reply}, but {expected} is expected there", invocation.node_name());
    violated(WELL_FORMED.0, text)
}

/// The client's answer for an integer, which carries the value only if it fits in a `u32`.
fn number(value: i64) -> Answer {
    u32::try_from(value).map_or(Answer::Nothing, Answer::Number)
}

#[cfg(test)]
mod tests;
