//! `kafka`: logs to which clients append, and from which they read by offset.

mod final_polls;
mod log;

use crate::keys::{self, Keys};
use crate::{Entry, Invocation, Session, Subject, WELL_FORMED, Workload, field, list, malformed, violated};
use final_polls::{FinalPolls, Unseen};
use log::Log;
use misrule_world::{Answer, Argument, Keyed, KeyedValues, NodeId, Operation, Settings, Violation};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const SEND: u8 = 0;
const POLL: u8 = 1;
const COMMIT: u8 = 2;

/// Arguments of `poll`. With any other argument, the poll continues after the last offset that the client has
/// read.
const FROM_START: u32 = 0;
const FROM_COMMITTED: u32 = 1;

const UNIQUE: &str = "offsets-are-unique";
const ONCE: &str = "messages-appear-once";
const SENT: &str = "messages-were-sent";
const SENDS_INCREASE: &str = "sends-are-in-order";
const INCREASING: &str = "polls-are-in-order";
const COMPLETE: &str = "polls-skip-nothing";
const COMMITTED: &str = "commits-were-asked-for";

pub(crate) const ENTRY: Entry = Entry {
    name: "kafka",
    guarantee: "Each message keeps its offset, polls skip none, and once faults have stopped they \
                return all.",
    operations: &[
        Operation {
            name: "send",
            argument: Argument::Keyed { keys: 2, values: KeyedValues::Fresh },
            weight: 2,
        },
        Operation { name: "poll", argument: Argument::Below(4), weight: 2 },
        Operation { name: "commit", argument: Argument::None, weight: 1 },
        Operation { name: "committed", argument: Argument::None, weight: 1 },
    ],
    properties: &[
        (UNIQUE, "An offset of a log has one message, which never changes."),
        (ONCE, "A message has one offset."),
        (SENT, "A log has only messages that a client has sent to it, and none whose send failed."),
        (SENDS_INCREASE, "What one client sends to a log through one node gets increasing offsets."),
        (
            INCREASING,
            "A poll returns messages in the order of their offsets, from the one that was asked for on.",
        ),
        (COMPLETE, "A poll leaves out no message between the first and the last that it could return."),
        (COMMITTED, "No message before a committed offset lies beyond what clients have committed."),
        WELL_FORMED,
    ],
    make: |settings| Box::new(Kafka::new(settings)),
    settings: keys::settings,
    subject: Subject::Other,
    converges: Some(POLL),
};

/// An offset for each of some keys.
type Offsets = BTreeMap<u32, u64>;

/// The offsets that a client remembers.
#[derive(Clone, Default)]
struct Client {
    /// The offset of its last send.
    sent: Offsets,
    /// One past the last offset that it has read.
    next: Offsets,
    /// The offsets that it would commit: the last ones of its last poll that returned any.
    processed: Offsets,
    /// The committed offsets that the node has listed to it.
    listed: Offsets,
}

/// A request that waits for its reply.
#[derive(Clone)]
enum Open {
    /// `after` is the offset of the client's previous send.
    Send {
        key: u32,
        message: u64,
        after: Option<u64>,
    },
    Poll(Offsets),
    List(Vec<u32>),
}

#[derive(Clone)]
struct Kafka {
    keys: Keys,
    logs: BTreeMap<u32, Log>,
    clients: BTreeMap<Session, Client>,
    /// By call.
    open: BTreeMap<u32, Open>,
    unseen: Unseen,
    final_polls: Option<FinalPolls>,
    /// A violation that an error reply has revealed. The next reply or the final check reports it.
    violation: Option<Violation>,
}

fn pair(value: &Value) -> Option<(u64, &Value)> {
    let [offset, message] = value.as_array()?.as_slice() else { return None };
    Some((offset.as_u64()?, message))
}

/// A map by key. An empty one may be null.
fn map(value: &Value) -> Option<&Value> {
    (value.is_object() || value.is_null()).then_some(value)
}

impl Kafka {
    fn new(settings: &Settings) -> Self {
        let keys = Keys::of(settings);
        let (logs, clients, open, unseen) = Default::default();
        Self { keys, logs, clients, open, unseen, final_polls: None, violation: None }
    }

    fn to_json(offsets: &Offsets) -> Value {
        offsets.iter().map(|(key, offset)| (key.to_string(), *offset)).collect()
    }

    fn log(&mut self, key: u32) -> &mut Log {
        self.logs.entry(key).or_insert_with(|| Log::new(&key.to_string()))
    }

    fn client(&mut self, invocation: Invocation) -> &mut Client {
        self.clients.entry(invocation.session()).or_default()
    }

    /// Where a poll begins. It is never beyond what this node has shown or listed to this client.
    fn poll_offsets(&mut self, invocation: Invocation) -> Offsets {
        if let Some(final_polls) = &mut self.final_polls {
            return final_polls.offsets(invocation.node, &self.unseen);
        }
        let client = self.clients.entry(invocation.session()).or_default();
        let offset = |key| match invocation.argument {
            FROM_START => 0,
            FROM_COMMITTED => client.listed.get(&key).copied().unwrap_or(0),
            _ => client.next.get(&key).copied().unwrap_or(0),
        };
        self.keys.in_use().map(|key| (key, offset(key))).collect()
    }

    fn polled(
        &mut self,
        invocation: Invocation,
        offsets: &Offsets,
        reply: &Value,
    ) -> Result<Answer, Violation> {
        let logs = field(invocation, reply, "msgs", map)?;
        let mut count = 0;
        let mut processed = Offsets::new();
        for (&key, &from) in offsets {
            let pairs = list(&logs[key.to_string()]).and_then(|all| all.iter().map(pair).collect());
            let pairs: Vec<_> =
                pairs.ok_or_else(|| malformed(invocation, reply, "a list of [offset, message]"))?;
            let offsets: Vec<u64> = pairs.iter().map(|(offset, _)| *offset).collect();
            if offsets.first().is_some_and(|first| *first < from) || !offsets.is_sorted_by(|a, b| a < b) {
                let node = invocation.node_name();
                let text =
                    format!("{node} was polled for key {key} from offset {from} on and returned {offsets:?}");
                return Err(violated(INCREASING, text));
            }
            let log = self.log(key);
            let mut next = from;
            for (offset, message) in pairs {
                log.learn(offset, message)?;
                log.skip(next, offset)?;
                next = offset.saturating_add(1);
            }
            let is_end = offsets.is_empty() || !log.reaches(next);
            for offset in &offsets {
                self.unseen.remove(&(key, *offset));
            }
            if let Some(final_polls) = &mut self.final_polls {
                final_polls.polled(invocation.node, key, (from, next), offsets.len(), is_end);
            }
            count += offsets.len() as u32;
            processed.extend(offsets.last().map(|last| (key, *last)));
            self.client(invocation).next.insert(key, next);
        }
        if !processed.is_empty() {
            self.client(invocation).processed = processed;
        }
        Ok(Answer::Number(count))
    }

    fn listed(&mut self, invocation: Invocation, keys: &[u32], reply: &Value) -> Result<Answer, Violation> {
        let offsets = field(invocation, reply, "offsets", map)?;
        for key in keys {
            let offset = &offsets[key.to_string()];
            if let Some(offset) = offset.as_u64() {
                self.log(*key).check_committed(offset)?;
                self.client(invocation).listed.insert(*key, offset);
            } else if !offset.is_null() && !offset.is_i64() {
                // Null and numbers below 0 say that nothing is committed.
                return Err(malformed(invocation, reply, "an offset"));
            }
        }
        Ok(Answer::Nothing)
    }
}

impl Workload for Kafka {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        let (body, open) = match invocation.operation {
            SEND => {
                let Keyed { key, value, .. } = Keyed::of(invocation.argument);
                let seed = if value < Keyed::VALUE_MAX { value.into() } else { invocation.call };
                let (key, message) = self.keys.write(u32::from(key) + 2 * keys::slot(seed), value.into());
                let message = message.into();
                let after = self.client(invocation).sent.get(&key).copied();
                self.log(key).send(message);
                (
                    json!({ "type": "send", "key": key.to_string(), "msg": message }),
                    Open::Send { key, message, after },
                )
            }
            POLL => {
                let offsets = self.poll_offsets(invocation);
                (json!({ "type": "poll", "offsets": Self::to_json(&offsets) }), Open::Poll(offsets))
            }
            COMMIT => {
                let offsets = self.client(invocation).processed.clone();
                for (key, offset) in &offsets {
                    self.log(*key).commit(*offset);
                }
                let body = json!({ "type": "commit_offsets", "offsets": Self::to_json(&offsets) });
                return (!offsets.is_empty()).then_some(body);
            }
            _ => {
                let keys: Vec<u32> = self.keys.in_use().collect();
                let names: Value = keys.iter().map(u32::to_string).collect();
                (json!({ "type": "list_committed_offsets", "keys": names }), Open::List(keys))
            }
        };
        self.open.insert(invocation.call, open);
        Some(body)
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        self.final_check().map_or(Ok(()), Err)?;
        match self.open.remove(&invocation.call) {
            Some(Open::Send { key, message, after }) => {
                let offset = field(invocation, reply, "offset", Value::as_u64)?;
                if !self.log(key).has(offset) {
                    self.unseen.insert((key, offset), message);
                }
                self.log(key).learn(offset, &message.into())?;
                if let Some(after) = after.filter(|after| *after > offset) {
                    let node = invocation.node_name();
                    let client = invocation.client_name();
                    let text = format!(
                        "{node} gave {client}'s sends to key {key} the offsets {after} and then {offset}"
                    );
                    return Err(violated(SENDS_INCREASE, text));
                }
                self.client(invocation).sent.insert(key, offset);
                Ok(u32::try_from(offset).map_or(Answer::Nothing, Answer::Number))
            }
            Some(Open::Poll(offsets)) => self.polled(invocation, &offsets, reply),
            Some(Open::List(keys)) => self.listed(invocation, &keys, reply),
            None => Ok(Answer::Nothing),
        }
    }

    fn on_definite_error(&mut self, invocation: Invocation, _code: u64) -> Answer {
        if let Some(Open::Send { key, message, .. }) = self.open.remove(&invocation.call)
            && let Err(violation) = self.log(key).refuse(message)
        {
            self.violation.get_or_insert(violation);
        }
        Answer::Failed
    }

    fn begin_recovery(&mut self) {
        // A poll of a key without messages may fail.
        let keys = self.logs.iter().filter(|(_, log)| log.reaches(0)).map(|(key, _)| *key);
        self.final_polls = Some(FinalPolls::new(keys.collect()));
    }

    fn missing_at(&self, node: NodeId) -> Option<String> {
        let Some(final_polls) = &self.final_polls else { return Some("an answer to `poll`".to_owned()) };
        final_polls.missing_at(node, &self.unseen)
    }

    fn final_check(&mut self) -> Option<Violation> {
        self.violation.take()
    }
}
