//! The messages in flight between one node and the services, and the node's held thread.

use crate::execution::Stamp;
use crate::protocol::Address;
use misrule_world::Timing;
use serde_json::Value;
use std::collections::VecDeque;

/// The local steps of a node. Each service has one that delivers a request to it, and one that delivers its
/// reply. The last step resumes a held thread.
pub(super) const STEPS: [&str; 9] = [
    "lin-kv",
    "lin-kv-reply",
    "seq-kv",
    "seq-kv-reply",
    "lww-kv",
    "lww-kv-reply",
    "lin-tso",
    "lin-tso-reply",
    "resume",
];
const QUEUES: usize = Timing::RESUME as usize;
const _: () = assert!(STEPS.len() == QUEUES + 1);

/// A request to a service, or its reply.
pub(super) struct Exchange {
    /// The sender that the request names.
    pub(super) sender: Address,
    pub(super) body: Value,
    pub(super) stamp: Stamp,
}

/// The pending work for each of [`STEPS`].
#[derive(Default)]
pub(super) struct Exchanges {
    queues: [VecDeque<Exchange>; QUEUES],
    /// A thread is held no longer than a message may be in flight.
    pub(super) held: Option<Stamp>,
}

/// The effect of a local step.
pub(super) enum Arrival {
    Request { service: usize, request: Exchange },
    Reply { service: usize, reply: Exchange },
    Resume,
}

impl Exchanges {
    pub(super) fn request(&mut self, service: usize, request: Exchange) {
        self.queues[2 * service].push_back(request);
    }

    pub(super) fn reply(&mut self, service: usize, reply: Exchange) {
        self.queues[2 * service + 1].push_back(reply);
    }

    /// Removes the message at index `older` from the step's queue, or the newest message if the queue is
    /// shorter.
    pub(super) fn take(&mut self, step: u8, older: usize) -> Option<Arrival> {
        if step == Timing::RESUME {
            return self.held.take().map(|_| Arrival::Resume);
        }
        let service = usize::from(step / 2);
        let queue = &mut self.queues[usize::from(step)];
        let taken = queue.remove(older.min(queue.len().checked_sub(1)?))?;
        Some(if step.is_multiple_of(2) {
            Arrival::Request { service, request: taken }
        } else {
            Arrival::Reply { service, reply: taken }
        })
    }

    /// Whether a message could overtake another.
    pub(super) fn can_reorder(&self) -> bool {
        self.queues.iter().any(|queue| queue.len() > 1)
    }

    /// The steps that have a message, each with the stamp of the oldest.
    pub(super) fn heads(&self) -> impl Iterator<Item = (u8, Stamp)> {
        let oldest = self.queues.iter().map(|queue| Some(queue.front()?.stamp));
        oldest.chain([self.held]).zip(0..).filter_map(|(stamp, step)| Some((step, stamp?)))
    }
}
