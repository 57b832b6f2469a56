//! The requests that wait for a reply, and what the replies so far have shown.

use crate::config::Config;
use misrule_workloads::{Invocation, Subject};
use misrule_world::{Call, NodeId};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// Why a request is made.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Workload(Call, Invocation),
    Probe,
    Survey,
    Status,
}

/// A request without a reply.
#[derive(Clone)]
pub(crate) struct Open {
    pub(crate) purpose: Purpose,
    pub(crate) node: NodeId,
    pub(crate) operation: &'static str,
    /// The request's `type`.
    pub(crate) kind: String,
    pub(crate) is_write: bool,
    /// Whether the summary counts it. A write of the liveness phase meets no fault, so its success must not
    /// hide that all earlier writes have failed.
    pub(crate) is_counted: bool,
    /// Whether it was open at the same time as another request of the workload.
    pub(crate) has_overlapped: bool,
    pub(crate) until: Duration,
    /// The body, until a built-in client has sent it.
    pub(crate) unsent: Option<Value>,
    /// The body, while a built-in client may repeat the request.
    pub(crate) to_repeat: Option<Value>,
    /// How often it was repeated.
    pub(crate) repeats: u8,
}

#[derive(Clone, Default)]
pub(crate) struct Requests {
    /// By their IDs.
    pub(crate) open: BTreeMap<u64, Open>,
    pub(crate) last_id: u64,
    /// The ID of each client's last request.
    pub(crate) last_of_client: BTreeMap<u8, u64>,
    /// Bit set of the nodes at which a request has failed in this round of a recovery.
    pub(crate) failing: u64,
    /// Whether a read has returned a well-formed value. After that, a malformed one is the server's fault,
    /// not the client's.
    pub(crate) has_read: bool,
    /// Whether any read has returned something other than null.
    pub(crate) has_found_value: bool,
    /// The server's reply to the last read that succeeded.
    pub(crate) last_read: String,
    /// How many writes have succeeded, probes included.
    pub(crate) writes: u32,
}

impl Requests {
    pub(super) fn new(config: &Config) -> Self {
        // The probes of these have read a value.
        let has_read =
            matches!(config.entry.subject, Subject::Registers | Subject::Accounts | Subject::Queue);
        Self { has_read, ..Self::default() }
    }

    /// Whether a reply to the client's last request can still come.
    pub(crate) fn is_open_for(&self, client: u8) -> bool {
        self.last_of_client.get(&client).is_some_and(|id| self.open.contains_key(id))
    }

    /// Counts the requests of the workload that are open together with another for the first time.
    pub(crate) fn count_overlaps(&mut self) -> u64 {
        let is_of_workload = |open: &Open| matches!(open.purpose, Purpose::Workload(..));
        if self.open.values().filter(|open| is_of_workload(open)).count() < 2 {
            return 0;
        }
        let all = self.open.values_mut().filter(|open| is_of_workload(open));
        all.map(|open| u64::from(!std::mem::replace(&mut open.has_overlapped, true))).sum()
    }
}
