//! The history that the user's own checker reads: requests, replies, events and faults, in their order.

use misrule_workloads::{datum, is_rounded};
use misrule_world::observe;
use misrule_world::{Call, NodeId};
use serde::Serialize;
use serde_json::{Map, Value};
use std::time::Duration;

/// The action of a specification that takes each entry.
const ACTION: &str = "History";
/// `serde_json` reads 127 levels, and an entry takes two of them.
const DEPTH_MAX: usize = 125;

/// The first four are Jepsen's.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EntryType {
    Invoke,
    Ok,
    /// The request has had no effect.
    Fail,
    /// The request may take effect at any later time, or never.
    Info,
    /// A client has reported something unasked.
    Event,
    /// The schedule has injected a fault, ended one, or run an operator's command.
    Fault,
}

/// Nodes and clients count from 1, and 0 stands for none.
#[derive(Clone, Serialize)]
pub(crate) struct Entry {
    #[serde(rename = "type")]
    kind: EntryType,
    f: String,
    call: u32,
    client: u8,
    node: NodeId,
    /// In milliseconds.
    time: u64,
    value: Map<String, Value>,
}

/// How many levels of lists and objects a value has.
fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

impl Entry {
    pub(crate) fn new(kind: EntryType, name: &str, node: Option<NodeId>, body: &Value) -> Self {
        let mut value = body.as_object().cloned().unwrap_or_default();
        let envelope: &[&str] = if kind == EntryType::Event { &["event"] } else { &["type", "in_reply_to"] };
        value.retain(|key, _| !envelope.contains(&key.as_str()));
        let node = node.map_or(0, |node| node + 1);
        Self { kind, f: name.to_owned(), call: 0, client: 0, node, time: 0, value }
    }

    /// What keeps a checker from seeing the entry as the client wrote it.
    pub(crate) fn inexactness(&self) -> Option<String> {
        if let Some((field, _)) = self.value.iter().find(|(_, value)| depth(value) > DEPTH_MAX) {
            let f = &self.f;
            return Some(format!("in `{f:.100}`, the client's field `{field:.100}` is nested too deeply"));
        }
        let (field, _) = self.value.iter().find(|(_, value)| is_rounded(value))?;
        Some(format!(
            "in `{:.100}`, the client's field `{field:.100}` has a number beyond 64 bits, which the history \
             would round; send it as a string",
            self.f
        ))
    }

    pub(crate) fn of_call(self, call: Call) -> Self {
        Self { call: call.number(), client: call.client() + 1, ..self }
    }
}

#[derive(Clone, Default)]
pub(crate) struct History {
    /// A line of JSON for each entry.
    text: String,
    /// How much of the text a specification has been shown.
    shown: usize,
    /// How much of it the trace has.
    traced: usize,
    /// Whether a request has succeeded that is not one for the end. Otherwise there is nothing to check.
    pub(crate) has_success: bool,
}

impl History {
    pub(crate) fn push(&mut self, now: Duration, entry: Entry) {
        let entry = Entry { time: now.as_millis() as u64, ..entry };
        self.text += &serde_json::to_string(&entry).expect("all keys are strings");
        self.text.push('\n');
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// The lines since the last call, for a report.
    pub(crate) fn take_new(&mut self) -> String {
        let new = &self.text[std::mem::replace(&mut self.traced, self.text.len())..];
        misrule_launch::without_secrets(new).into_owned()
    }

    /// Gives a specification the entries that it has not seen, as events.
    pub(crate) fn show(&mut self) {
        for line in self.text[self.shown..].lines() {
            observe::event(ACTION, || vec![datum(&serde_json::from_str(line).expect("`push` wrote it"))]);
        }
        self.shown = self.text.len();
    }
}

#[cfg(test)]
mod tests {
    use super::{DEPTH_MAX, Entry, EntryType};
    use serde_json::{Value, json};

    #[test]
    fn an_entry_is_refused_unless_it_can_be_read_back() {
        for levels in [DEPTH_MAX, DEPTH_MAX + 1] {
            let nested = (0..levels).fold(json!(1), |inner, _| json!([inner]));
            let entry = Entry::new(EntryType::Ok, "read", None, &json!({ "value": nested }));
            let read = serde_json::from_str::<Value>(&serde_json::to_string(&entry).expect("it is JSON"));
            assert_eq!(read.is_ok(), levels == DEPTH_MAX);
            assert_eq!(entry.inexactness().is_none(), read.is_ok());
        }
    }
}
