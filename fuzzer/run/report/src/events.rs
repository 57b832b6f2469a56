//! The events inside a step of servers. Times are simulated milliseconds.

use serde::Serialize;
use serde_json::{Value, json};

/// Stands for the value of a read that has found none.
const NO_VALUE: &str = "no value";

/// What happened inside one step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Events {
    /// The time at the end of the step.
    pub until: u64,
    /// The events, in order.
    pub list: Vec<Event>,
    /// How many of the step's first disk operations the list omits.
    pub omitted: u64,
}

/// An event inside a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Its time.
    pub time: u64,
    /// Its node, counted from 0.
    pub node: u8,
    /// What happened.
    pub kind: EventKind,
}

/// What can happen inside a step. Calls have names such as `c1#2`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum EventKind {
    /// A disk operation that is not among the step's effects.
    Disk(String),
    /// The step's request is on these keys. `text` lists the parts of a transaction.
    Asked { call: String, keys: Vec<String>, text: Option<String> },
    /// A request ends, with the value that it has read or with the text of its error.
    Ended { call: String, outcome: Outcome, value: Option<String> },
    /// A checker rejects the reply to this call.
    Rejected(String),
    /// The server starts.
    Started,
    /// The node passes its crash point.
    Crashed,
    /// A failpoint holds a thread.
    Held { function: String, milliseconds: u64 },
    /// A failpoint kills the server.
    Killed,
    /// A client program reports this event.
    Reported(String),
}

/// How a request has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "`describe` has the words")]
pub enum Outcome {
    Ok,
    Missing,
    Mismatch,
    Failed,
    Unknown,
}

impl Outcome {
    /// The reply in words, with the value of its event.
    pub(crate) fn describe(self, value: Option<&str>) -> String {
        let word = match self {
            Self::Ok => return value.unwrap_or("ok").to_owned(),
            Self::Missing => "no such key",
            Self::Mismatch => "no match",
            Self::Failed => "failed",
            Self::Unknown => "unknown",
        };
        value.map_or_else(|| word.to_owned(), |error| format!("{word}: {error}"))
    }
}

impl Event {
    /// The event in the JSON of its step.
    pub(crate) fn json(&self) -> Value {
        let mut object = match &self.kind {
            EventKind::Disk(operation) => json!({ "kind": "disk", "operation": operation }),
            EventKind::Asked { call, keys, .. } => json!({ "kind": "request", "call": call, "keys": keys }),
            EventKind::Ended { call, outcome, value } => {
                json!({ "kind": "reply", "call": call, "outcome": outcome, "value": value })
            }
            EventKind::Rejected(call) => json!({ "kind": "rejected", "call": call }),
            EventKind::Started => json!({ "kind": "start" }),
            EventKind::Crashed => json!({ "kind": "crash" }),
            EventKind::Held { function, milliseconds } => {
                json!({ "kind": "hold", "function": function, "hold_milliseconds": milliseconds })
            }
            EventKind::Killed => json!({ "kind": "kill" }),
            EventKind::Reported(text) => json!({ "kind": "event", "text": text }),
        };
        object["milliseconds"] = self.time.into();
        object["node"] = (self.node + 1).into();
        object
    }
}

impl Events {
    pub(crate) fn note_on_omitted(&self) -> Option<String> {
        (self.omitted > 0)
            .then(|| format!("(earlier disk operations of this step left out: {})", self.omitted))
    }

    /// The effect with the value of its reply. The world knows only numbers and booleans, such as the size of
    /// a set in place of its elements.
    pub(crate) fn with_value(&self, effect: &str) -> Option<String> {
        let (call, _) = effect.split_once(" answered ").filter(|(_, answer)| !answer.contains(' '))?;
        let is_plain = effect.ends_with(" nothing");
        Some(format!("{call} answered {}", self.value_of(call).filter(|it| !is_plain || *it != NO_VALUE)?))
    }

    /// What a call has returned, if it succeeded in this step.
    pub(crate) fn value_of(&self, answered: &str) -> Option<&str> {
        self.list.iter().find_map(|event| match &event.kind {
            EventKind::Ended { call, outcome: Outcome::Ok, value } if call == answered => value.as_deref(),
            EventKind::Ended { call, outcome: Outcome::Missing, .. } if call == answered => Some(NO_VALUE),
            _ => None,
        })
    }

    /// The calls whose replies a checker has rejected. The world has not seen those replies.
    pub(crate) fn rejected(&self) -> impl Iterator<Item = &str> {
        self.list
            .iter()
            .filter_map(|it| if let EventKind::Rejected(call) = &it.kind { Some(&**call) } else { None })
    }

    /// The events that clients have reported: `n1 reports delivered parcel=7`.
    pub(crate) fn reported(&self) -> impl Iterator<Item = String> {
        self.list.iter().filter_map(|Event { node, kind, .. }| {
            if let EventKind::Reported(text) = kind {
                Some(format!("n{} reports {text}", node + 1))
            } else {
                None
            }
        })
    }

    /// A line for each disk operation and reported event, and for the replies and crashes between them.
    pub(crate) fn disk_lines(&self) -> Vec<String> {
        let has_line = |it: &Event| {
            matches!(it.kind, EventKind::Disk(_) | EventKind::Held { .. } | EventKind::Reported(_))
        };
        if !self.list.iter().any(has_line) {
            return Vec::new();
        }
        let lines = self.list.iter().filter_map(|Event { time, node, kind }| {
            let text = match kind {
                EventKind::Disk(operation) => format!("disk {operation}"),
                EventKind::Ended { call, outcome, value } => {
                    format!("{call} ends: {}", outcome.describe(value.as_deref()))
                }
                EventKind::Crashed => "loses power".to_owned(),
                EventKind::Held { function, milliseconds } => {
                    format!("is held for {milliseconds}ms in {function}")
                }
                EventKind::Killed => "is killed".to_owned(),
                EventKind::Reported(text) => format!("reports {text}"),
                EventKind::Asked { .. } | EventKind::Rejected(_) | EventKind::Started => return None,
            };
            Some(format!("n{} {}.{:03} {text}", node + 1, time / 1_000, time % 1_000))
        });
        self.note_on_omitted().into_iter().chain(lines).collect()
    }
}
