//! Collects the events inside a step for reports, in bounded memory.

use misrule_launch::without_secrets;
use misrule_workloads::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, Reply};
use misrule_world::Call;
use misrule_world::inspect::{Event, EventKind, Events, Outcome};
use serde_json::Value;
use std::mem::take;
use std::time::Duration;

/// A step keeps this many of its last disk operations.
const STEP_MAX: usize = 5_000;
/// Once an execution has kept this many, each further step keeps only `LATE_STEP_MAX`.
const EXECUTION_MAX: usize = 100_000;
const LATE_STEP_MAX: usize = 100;
/// Longer values and errors are cut.
const CHARS_MAX: usize = 200;

/// The events of one execution that nobody has taken yet.
#[derive(Clone, Default)]
pub(crate) struct EventBuffer {
    events: Events,
    /// The number of disk operations among them.
    operations: usize,
    /// The number of disk operations that earlier steps have kept.
    taken: usize,
}

impl EventBuffer {
    pub(crate) fn push(&mut self, event: Event) {
        self.operations += usize::from(matches!(event.kind, EventKind::Disk(_)));
        self.events.list.push(event);
        // Trimming moves the whole list, so it must be rare.
        if self.operations >= 2 * STEP_MAX {
            self.trim(STEP_MAX);
        }
    }

    pub(crate) fn take(&mut self, until: Duration) -> Events {
        self.trim(if self.taken < EXECUTION_MAX { STEP_MAX } else { LATE_STEP_MAX });
        self.taken += take(&mut self.operations);
        self.events.list.shrink_to_fit();
        Events { until, ..take(&mut self.events) }
    }

    /// Discards the oldest disk operations, until at most `limit` are left.
    fn trim(&mut self, limit: usize) {
        self.events.list.retain(|event| {
            let is_omitted = self.operations > limit && matches!(event.kind, EventKind::Disk(_));
            self.operations -= usize::from(is_omitted);
            self.events.omitted += u64::from(is_omitted);
            !is_omitted
        });
        debug_assert!(self.operations <= limit, "the count agrees with the list");
    }
}

/// Without its mark, a list that is cut would seem to have lost elements.
fn cut(text: &str) -> String {
    let text = without_secrets(text);
    let mark = if text.chars().nth(CHARS_MAX).is_some() { "..." } else { "" };
    format!("{text:.CHARS_MAX$}{mark}")
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| cut(&value.to_string()), cut)
}

/// Writes `[["r", 0, [1]], ["append", 1, 2]]` as `r k0=[1], append k1=2`.
fn transaction(body: &Value) -> Option<String> {
    let describe = |part: &Value| match &part[2] {
        Value::Null => format!("{} k{}", plain(&part[0]), part[1]),
        value => format!("{} k{}={value}", plain(&part[0]), part[1]),
    };
    let parts: Vec<String> = body["txn"].as_array()?.iter().map(describe).collect();
    Some(cut(&parts.join(", ")))
}

pub(crate) fn asked(call: Call, request: &Value) -> EventKind {
    let list = |name| request[name].as_array().into_iter().flatten();
    let named = request.get("key").into_iter().chain(list("keys")).chain(list("txn").map(|part| &part[1]));
    let polled = request["offsets"].as_object().into_iter().flat_map(|offsets| offsets.keys().cloned());
    let keys = named.map(plain).chain(polled).map(|key| format!("k{}", key.trim_start_matches('k')));
    EventKind::Asked { call, keys: keys.collect(), text: transaction(request) }
}

/// An event that a client program reports, with its other fields.
pub(crate) fn reported(name: &str, line: &Value) -> EventKind {
    let fields = line.as_object().into_iter().flatten().filter(|(field, _)| *field != "event");
    let words = fields.map(|(field, value)| format!(" {field}={}", plain(value)));
    EventKind::Reported(cut(&format!("{name}{}", words.collect::<Vec<_>>().concat())))
}

/// Like [`ended`], for an operation whose meaning only the user knows.
pub(crate) fn own_ended(call: Call, kind: &str, reply: &Value) -> EventKind {
    let (outcome, field) = match Reply::of(kind, reply) {
        Reply::Ok => (Outcome::Ok, "value"),
        Reply::Definite(_) => (Outcome::Failed, "text"),
        Reply::Indefinite | Reply::Malformed => (Outcome::Unknown, "text"),
    };
    EventKind::Ended { call, outcome, value: reply.get(field).filter(|it| !it.is_null()).map(plain) }
}

/// `kind` is the `type` of the request.
pub(crate) fn ended(call: Call, kind: &str, reply: &Value) -> EventKind {
    let outcome = match (Reply::of(kind, reply), kind) {
        (Reply::Ok, "read") if reply["value"].is_null() => Outcome::Missing,
        (Reply::Ok, _) => Outcome::Ok,
        (Reply::Definite(KEY_DOES_NOT_EXIST), "read") => Outcome::Missing,
        (Reply::Definite(KEY_DOES_NOT_EXIST | PRECONDITION_FAILED), "cas") => Outcome::Mismatch,
        (Reply::Definite(_), _) | (Reply::Indefinite, "read") => Outcome::Failed,
        (Reply::Indefinite | Reply::Malformed, _) => Outcome::Unknown,
    };
    let field = |name: &str| reply.get(name).map(plain);
    let value = match (outcome, kind) {
        (Outcome::Ok, "read" | "dequeue") => field("value"),
        (Outcome::Ok, "generate") => field("id"),
        (Outcome::Ok, "txn") => transaction(reply),
        (Outcome::Ok, _) => ["offset", "offsets", "msgs"].into_iter().find_map(field),
        (Outcome::Failed | Outcome::Unknown, _) => field("text"),
        (Outcome::Missing | Outcome::Mismatch, _) => None,
    };
    EventKind::Ended { call, outcome, value }
}
