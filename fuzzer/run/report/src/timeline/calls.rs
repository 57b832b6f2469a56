//! Pairs the requests of a trace with their replies.

use super::Moment;
use crate::choice::Choice;
use crate::events::{Event, EventKind, Outcome};
use crate::values::{Failure, Step};
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Call<'a> {
    name: &'a str,
    #[serde(skip)]
    client: u8,
    node: u8,
    text: &'a str,
    /// Whether its reply repeats `text`, with the values that it has read.
    #[serde(skip)]
    is_transaction: bool,
    keys: &'a [String],
    from: Moment,
    /// `None` if the client still waits at the end.
    to: Option<Moment>,
    outcome: Outcome,
    reply: String,
    /// Whether its reply is the failure.
    is_wrong: bool,
}

#[derive(Default)]
pub(super) struct Calls<'a> {
    all: Vec<Call<'a>>,
    /// The position of each client's last call.
    last: BTreeMap<u8, usize>,
}

impl<'a> Calls<'a> {
    pub(super) fn begin_step(&mut self, step: &Step, now: Moment) {
        match step.typed {
            Some(Choice::Crash { node, .. }) => self.crash(node, now),
            Some(Choice::Abandon { client }) => {
                self.end(|call| call.client == client, now, Outcome::Unknown, Some("the client gave up"));
            }
            _ => {}
        }
    }

    pub(super) fn follow(&mut self, step: &'a Step, event: &'a Event, now: Moment) {
        match &event.kind {
            EventKind::Asked { call, keys, text } => {
                let Some(Choice::Request { operation, client: Some(client), .. }) = &step.typed else {
                    return;
                };
                self.last.insert(*client, self.all.len());
                self.all.push(Call {
                    name: call,
                    client: *client,
                    node: event.node,
                    text: text.as_ref().unwrap_or(operation),
                    is_transaction: text.is_some(),
                    keys,
                    from: now,
                    to: None,
                    outcome: Outcome::Unknown,
                    reply: "no reply yet".to_owned(),
                    is_wrong: false,
                });
            }
            EventKind::Ended { call: name, outcome, value } => {
                self.end(|call| call.name == name, now, *outcome, value.as_deref());
            }
            EventKind::Rejected(name) => self.blame(|call| call.name == name),
            EventKind::Crashed => self.crash(event.node, now),
            EventKind::Disk(_)
            | EventKind::Started
            | EventKind::Held { .. }
            | EventKind::Killed
            | EventKind::Reported(_) => {}
        }
    }

    /// A client loses power with its node.
    fn crash(&mut self, node: u8, now: Moment) {
        self.end(|call| call.node == node, now, Outcome::Unknown, Some("its node lost power"));
    }

    fn end(
        &mut self,
        is_meant: impl Fn(&Call<'_>) -> bool,
        now: Moment,
        outcome: Outcome,
        mut value: Option<&'a str>,
    ) {
        for at in self.last.values() {
            let call = &mut self.all[*at];
            if call.to.is_none() && is_meant(call) {
                call.to = Some(now);
                call.outcome = outcome;
                if call.is_transaction && outcome == Outcome::Ok {
                    call.text = value.take().unwrap_or(call.text);
                }
                call.reply = outcome.describe(value);
            }
        }
    }

    fn blame(&mut self, is_meant: impl Fn(&Call<'_>) -> bool) {
        if let Some(call) = self.all.iter_mut().rfind(|call| is_meant(call)) {
            call.is_wrong = true;
        }
    }

    pub(super) fn finish(mut self, failure: &Failure) -> Vec<Call<'a>> {
        // A violation of linearizability names its call only in its message.
        self.blame(|call| failure.message.starts_with(&format!("c{}'s `{}`", call.client + 1, call.text)));
        self.all
    }
}
