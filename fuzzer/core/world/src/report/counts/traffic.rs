//! The counts of the requests and messages of nodes that are processes.

use super::sums::Combine;
use crate::support::names::{self, Name};
use serde::{Deserialize, Serialize};

/// Requests and messages of all executions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Traffic {
    /// Each kind of request that was asked.
    pub requests: Vec<Requests>,
    /// All messages of the protocol.
    pub messages: u64,
    /// The messages that no client sent or received.
    pub between_nodes: u64,
    /// Whether nodes ran in real time because simulated time was not available.
    pub real_time: bool,
    /// Simulated milliseconds: in total, and after each execution's first fault.
    pub simulated: (u64, u64),
    /// Requests that succeeded after an execution's first fault.
    pub after_fault: u64,
    /// Why replays may differ, each with its number of executions.
    #[serde(deserialize_with = "names::counts")]
    pub inexact: Vec<(Name, u64)>,
    /// Milliseconds until every read showed a value, each with the number of values that took that long.
    pub stable_after: Vec<(u64, u64)>,
}

/// The requests of one kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requests {
    /// The operation.
    #[serde(deserialize_with = "names::name")]
    pub name: Name,
    /// How many were sent.
    pub asked: u64,
    /// How many got a reply other than an error.
    pub succeeded: u64,
}

impl Traffic {
    pub(super) fn add(&mut self, other: &Self) {
        for more in &other.requests {
            match self.requests.iter_mut().find(|known| known.name == more.name) {
                Some(sum) => {
                    sum.asked += more.asked;
                    sum.succeeded += more.succeeded;
                }
                None => self.requests.push(*more),
            }
        }
        self.real_time |= other.real_time;
        self.combine(other, Combine::Sum);
        self.stable_after.sort_unstable();
    }

    /// The increase of each count since `earlier`. The lists keep only the entries that grew.
    #[doc(hidden)]
    #[must_use]
    pub fn since(mut self, earlier: &Self) -> Self {
        self.requests.retain_mut(|now| {
            if let Some(before) = earlier.requests.iter().find(|before| before.name == now.name) {
                now.asked = now.asked.saturating_sub(before.asked);
                now.succeeded = now.succeeded.saturating_sub(before.succeeded);
            }
            now.asked > 0 || now.succeeded > 0
        });
        self.combine(earlier, Combine::Increase);
        self
    }

    fn combine(&mut self, other: &Self, how: Combine) {
        how.number(&mut self.messages, other.messages);
        how.number(&mut self.between_nodes, other.between_nodes);
        how.number(&mut self.simulated.0, other.simulated.0);
        how.number(&mut self.simulated.1, other.simulated.1);
        how.number(&mut self.after_fault, other.after_fault);
        how.list(&mut self.inexact, &other.inexact);
        how.list(&mut self.stable_after, &other.stable_after);
    }
}
