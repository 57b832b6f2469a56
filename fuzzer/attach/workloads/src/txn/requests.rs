//! Builds the transaction for an operation, and fills in its reads from the reply.

use crate::keys::{self, Keys};
use crate::{Invocation, field, list, malformed};
use misrule_history as history;
use misrule_history::Outcome;
use misrule_history::transactions::Kind;
use misrule_models::stable_hash;
use misrule_world::{Argument, Keyed, KeyedValues, Operation, Settings, Violation, log};
use serde_json::{Value, json};

const READ_ALL: u8 = 0;
const WRITE_ALL: u8 = 1;
const UPDATE: u8 = 2;
const READ_ONE_WRITE_OTHER: u8 = 3;
const WRITE_TWICE: u8 = 4;

const fn keyed(name: &'static str) -> Operation {
    Operation { name, argument: Argument::Keyed { keys: 2, values: KeyedValues::Fresh }, weight: 1 }
}

/// Five fixed patterns on the first two keys, which conflict often, and random transactions like Maelstrom's.
pub(super) const OPERATIONS: &[Operation] = &[
    Operation { name: "read-all", argument: Argument::None, weight: 2 },
    Operation { name: "write-all", argument: Argument::Fresh, weight: 1 },
    keyed("update"),
    keyed("read-one-write-other"),
    keyed("write-twice"),
    // Fresh values lie above all arguments so far, and should stay small.
    Operation { name: "mixed", argument: Argument::Below(256), weight: 3 },
];

/// Writes an event of the history to the trace, from which it can be exported.
pub(super) fn trace(process: u64, outcome: Option<&Outcome>, argument: impl FnOnce() -> history::Value) {
    if log::wanted() {
        let (kind, value) = match outcome {
            None => ("invoke", argument().to_json()),
            Some(Outcome::Ok(result)) => ("ok", result.to_json()),
            Some(Outcome::Failed { .. }) => ("fail", argument().to_json()),
            Some(Outcome::Unknown) => ("info", argument().to_json()),
        };
        let event = json!({ "process": process, "type": kind, "f": "txn", "value": value });
        log::line(format_args!("history: {event}"));
    }
}

/// One micro-operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MicroOp {
    /// A key, and the value that was read, once it is known.
    Read(u32, Option<history::Value>),
    Write(u32, u32),
}

#[derive(Clone)]
pub(super) struct Requests {
    pub(super) kind: Kind,
    keys: Keys,
    length_max: usize,
}

impl Requests {
    pub(super) fn new(kind: Kind, settings: &Settings) -> Self {
        let length_max = settings.integer(super::LENGTH) as usize;
        Self { kind, keys: Keys::of(settings), length_max }
    }

    pub(super) fn parts(&mut self, invocation: Invocation) -> Vec<MicroOp> {
        let Keyed { key, value, .. } = Keyed::of(invocation.argument);
        let slot = u32::from(key);
        let value = u32::from(value);
        // Each step is the slot of a key and, for a write, the wanted value.
        let steps = match invocation.operation {
            READ_ALL => vec![(0, None), (1, None)],
            WRITE_ALL => vec![(0, Some(invocation.argument)), (1, Some(invocation.argument))],
            UPDATE => vec![(slot, None), (slot, Some(value))],
            READ_ONE_WRITE_OTHER => vec![(slot, None), (slot ^ 1, Some(value))],
            // The second write gets the next value.
            WRITE_TWICE => vec![(slot, Some(value)), (slot, Some(value)), (slot, None)],
            _ => {
                let seed = invocation.argument;
                let step =
                    |at: u64| (keys::slot((seed, at)), (stable_hash(&(seed, at)) >> 63 == 1).then_some(0));
                (0..=stable_hash(&seed) % self.length_max as u64).map(step).collect()
            }
        };
        let part = |(slot, wanted): (u32, Option<u32>)| match wanted {
            Some(wanted) => {
                let (key, value) = self.keys.write(slot, wanted);
                MicroOp::Write(key, value)
            }
            None => MicroOp::Read(self.keys.at(slot), None),
        };
        steps.into_iter().take(self.length_max).map(part).collect()
    }

    /// The transaction as a value of the history. Its JSON form is the one that the protocol uses.
    pub(super) fn to_value(&self, parts: &[MicroOp]) -> history::Value {
        let write = if self.kind == Kind::ListAppend { "append" } else { "w" };
        let part = |part: &MicroOp| {
            let (function, key, value) = match part {
                MicroOp::Read(key, value) => ("r", key, value.clone().unwrap_or_default()),
                MicroOp::Write(key, value) => (write, key, i64::from(*value).into()),
            };
            history::Value::List(vec![function.into(), i64::from(*key).into(), value])
        };
        history::Value::List(parts.iter().map(part).collect())
    }

    pub(super) fn body(&self, parts: &[MicroOp]) -> Value {
        json!({ "type": "txn", "txn": self.to_value(parts).to_json() })
    }

    /// Fills in the values that the transaction read.
    pub(super) fn complete(
        &self,
        invocation: Invocation,
        parts: &mut [MicroOp],
        reply: &Value,
    ) -> Result<(), Violation> {
        let received = field(invocation, reply, "txn", list)?;
        let sent = self.to_value(parts).to_json();
        let wrong =
            || malformed(invocation, reply, &format!("the transaction {sent} with the values that it read"));
        if received.len() != parts.len() {
            return Err(wrong());
        }
        for (at, (part, received)) in parts.iter_mut().zip(received).enumerate() {
            let unchanged = if matches!(part, MicroOp::Read(..)) { 2 } else { 3 };
            if (0..unchanged).any(|field| received[field] != sent[at][field]) {
                return Err(wrong());
            }
            if let MicroOp::Read(_, value) = part {
                *value = Some(self.read(&received[2]).ok_or_else(wrong)?);
            }
        }
        Ok(())
    }

    fn read(&self, value: &Value) -> Option<history::Value> {
        let number = |value: &Value| value.as_i64().map(history::Value::Integer);
        match self.kind {
            _ if value.is_null() => Some(history::Value::Nil),
            Kind::RwRegister => number(value),
            Kind::ListAppend => {
                value.as_array()?.iter().map(number).collect::<Option<_>>().map(history::Value::List)
            }
        }
    }
}
