//! The counts of misrule's own checkers.

mod datagrams;
pub(crate) mod handover;
mod servers;
mod sums;
mod traffic;

pub use datagrams::DatagramFaults;
pub use servers::ServerCounts;
pub use traffic::{Requests, Traffic};

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A checker's counts over all executions, beside those of the released [`Tally`](crate::Tally), which cannot
/// gain a field. For misrule's other crates; it may change in any release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExtraCounts {
    /// The requests and messages of processes.
    pub traffic: Traffic,
    /// What the executions of servers have exercised.
    pub servers: ServerCounts,
    /// Whether a service has written to a file.
    pub has_file_write: bool,
    /// Whether a service has started a thread.
    pub has_threads: bool,
    /// Whether such a thread could be preempted.
    pub has_preemption: bool,
    /// The faults of a service's datagrams.
    pub datagrams: DatagramFaults,
    /// How often each own fault of a host has struck.
    pub host_faults: BTreeMap<String, u64>,
}

impl ExtraCounts {
    /// Adds the counts from other executions of the same target.
    pub fn add(&mut self, other: &Self) {
        self.traffic.add(&other.traffic);
        self.servers.add(&other.servers);
        self.has_file_write |= other.has_file_write;
        self.has_threads |= other.has_threads;
        self.has_preemption |= other.has_preemption;
        self.datagrams = self.datagrams.combined(other.datagrams, u64::saturating_add);
        sums::add(&mut self.host_faults, &other.host_faults);
    }

    /// The increase of each count since `earlier`, which must come from the same checker. The lists keep only
    /// the entries that grew.
    #[must_use]
    pub fn since(self, earlier: &Self) -> Self {
        Self {
            traffic: self.traffic.since(&earlier.traffic),
            servers: self.servers.since(&earlier.servers),
            datagrams: self.datagrams.combined(earlier.datagrams, u64::saturating_sub),
            host_faults: sums::since(self.host_faults, &earlier.host_faults),
            ..self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{DatagramFaults, ExtraCounts, Requests, ServerCounts, Traffic};
    use crate::{NodeFault, ServerFault};

    /// Each count has its own factor, so that a sum into the wrong field shows.
    fn counts(times: u64) -> ExtraCounts {
        let traffic = Traffic {
            requests: vec![Requests { name: "send", asked: 3 * times, succeeded: times }],
            messages: 9 * times,
            between_nodes: 5 * times,
            real_time: true,
            simulated: (7 * times, 4 * times),
            after_fault: 6 * times,
            inexact: vec![("a thread spun", 8 * times)],
            stable_after: vec![(0, times), (120, 2 * times)],
        };
        let servers = ServerCounts {
            faults: [(ServerFault::Kill, 10 * times)].into(),
            allowed: [(NodeFault::Crash, 11 * times)].into(),
            packets: 12 * times,
            overlapping: 13 * times,
            patterns: [("view.role".to_owned(), 14 * times)].into(),
            matched: [("view.role".to_owned(), 15 * times)].into(),
            stayed_out: [(2, 16 * times)].into(),
            doubts: [("busy".to_owned(), 17 * times)].into(),
            to_check: 18 * times,
            checked: 19 * times,
            overtimes_begun: 27 * times,
            overtimes_ended: 28 * times,
            passed_after_skips: 29 * times,
            errors_without_fault: [("exit".to_owned(), 24 * times)].into(),
            outboxes: 25 * times,
            outbox_writes: 26 * times,
        };
        let datagrams = DatagramFaults { lost: 20 * times, delayed: 21 * times, duplicated: 22 * times };
        ExtraCounts {
            traffic,
            servers,
            has_file_write: true,
            has_threads: true,
            has_preemption: true,
            datagrams,
            host_faults: [("delay".to_owned(), 23 * times)].into(),
        }
    }

    #[test]
    fn each_count_adds_up_and_has_its_increase() {
        let mut sum = ExtraCounts::default();
        sum.add(&counts(1));
        sum.add(&counts(2));
        assert_eq!(sum, counts(3));
        assert_eq!(sum.since(&counts(1)), counts(2));
    }

    #[test]
    fn an_increase_leaves_out_the_entries_that_did_not_grow() {
        let ExtraCounts { traffic, servers, .. } = counts(2).since(&counts(2));
        assert_eq!(traffic, Traffic { real_time: true, ..Traffic::default() });
        assert_eq!(servers, ServerCounts::default());
    }

    #[test]
    fn a_reply_counts_in_a_branch_that_began_after_its_request() {
        let mut later = counts(1);
        later.traffic.requests[0].succeeded += 1;
        let requests = later.since(&counts(1)).traffic.requests;
        assert_eq!(requests, [Requests { name: "send", asked: 0, succeeded: 1 }]);
    }
}
