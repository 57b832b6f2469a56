//! What is in flight between one node and the services.

use crate::play::Stamp;
use crate::protocol::Address;
use serde_json::Value;
use std::collections::VecDeque;

/// The local steps of a node. For each service, a request arrives there, and its reply arrives here.
pub(super) const STEPS: [&str; 8] = [
    "lin-kv",
    "lin-kv-reply",
    "seq-kv",
    "seq-kv-reply",
    "lww-kv",
    "lww-kv-reply",
    "lin-tso",
    "lin-tso-reply",
];

/// A request to a service, or its reply.
pub(super) struct Exchange {
    /// Whom the request names as its sender.
    pub(super) asker: Address,
    pub(super) body: Value,
    pub(super) stamp: Stamp,
}

/// A queue for each of [`STEPS`].
#[derive(Default)]
pub(super) struct Exchanges([VecDeque<Exchange>; STEPS.len()]);

/// What a local step delivers.
pub(super) enum Arrival {
    Request { service: usize, request: Exchange },
    Reply { service: usize, reply: Exchange },
}

impl Exchanges {
    pub(super) fn request(&mut self, service: usize, request: Exchange) {
        self.0[2 * service].push_back(request);
    }

    pub(super) fn reply(&mut self, service: usize, reply: Exchange) {
        self.0[2 * service + 1].push_back(reply);
    }

    /// The oldest message of that step.
    pub(super) fn take(&mut self, step: u8) -> Option<Arrival> {
        let service = usize::from(step / 2);
        let first = self.0[usize::from(step)].pop_front()?;
        Some(if step.is_multiple_of(2) {
            Arrival::Request { service, request: first }
        } else {
            Arrival::Reply { service, reply: first }
        })
    }

    /// The steps that have a message, each with the stamp of the oldest.
    pub(super) fn heads(&self) -> impl Iterator<Item = (u8, Stamp)> {
        self.0.iter().zip(0..).filter_map(|(queue, step)| Some((step, queue.front()?.stamp)))
    }
}
