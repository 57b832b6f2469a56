//! Counts requests and messages over all executions, for the summary of a campaign.

mod stable;

use crate::Workload;
use misrule_tracer::Inexact;
use misrule_world::{Operation, Requests, Traffic, cancel};
use serde_json::Value;
use stable::StableLatencies;
use std::collections::BTreeMap;
use std::time::Duration;

/// Statistics of requests, messages and simulated time, over all executions.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    /// By operation: how many requests were sent, and how many succeeded.
    requests: BTreeMap<u8, (u64, u64)>,
    messages: u64,
    between_nodes: u64,
    real_time: bool,
    stable: StableLatencies,
    /// Simulated time, and the part of it after a fault.
    simulated: (Duration, Duration),
    after_fault: u64,
    /// Executions by the reason why they are inexact. One whose reason changes counts for both.
    inexact: BTreeMap<Inexact, u64>,
    /// The time and the reason for inexactness that are already counted for this execution.
    counted: (Duration, Option<Inexact>),
}

impl Counts {
    /// A new execution begins.
    pub fn reset(&mut self) {
        self.stable = StableLatencies::default();
        self.counted = (Duration::ZERO, None);
    }

    /// A step has ended at this simulated time.
    pub fn passed(&mut self, now: Duration, is_after_fault: bool, inexact: Option<Inexact>) {
        let (before, counted) = std::mem::replace(&mut self.counted, (now, inexact));
        self.simulated.0 += now.saturating_sub(before);
        self.simulated.1 += now.saturating_sub(before) * u32::from(is_after_fault);
        if let Some(why) = inexact.filter(|_| inexact > counted) {
            *self.inexact.entry(why).or_default() += 1;
        }
    }

    /// A client has sent a request.
    pub fn requested(&mut self, operation: u8) {
        self.requests.entry(operation).or_default().0 += 1;
    }

    /// Takes back a request that has not ended.
    pub fn leave_out(&mut self, operation: u8) {
        self.requests.entry(operation).and_modify(|(asked, _)| *asked -= 1);
    }

    /// A request got a reply that is no error.
    pub fn succeeded(&mut self, operation: u8, is_after_fault: bool) {
        self.requests.entry(operation).or_default().1 += 1;
        self.after_fault += u64::from(is_after_fault);
    }

    /// A request of the steady load, sent at `sent`, got this reply at `now`.
    pub fn timed(&mut self, request: &Value, reply: &Value, sent: Duration, now: Duration) {
        self.stable.record(request, reply, sent, now);
    }

    /// Counts a message. As in Maelstrom, a service counts as a node.
    pub fn sent(&mut self, between_nodes: bool) {
        self.messages += 1;
        self.between_nodes += u64::from(between_nodes);
    }

    /// Nodes run in real time, because simulated time is not available.
    pub fn real_time(&mut self) {
        self.real_time = true;
    }

    /// The statistics, with the names of the operations.
    pub fn traffic(&self, operations: &[Operation]) -> Traffic {
        let requests = self.requests.iter().filter_map(|(operation, &(asked, succeeded))| {
            Some(Requests { name: operations.get(usize::from(*operation))?.name, asked, succeeded })
        });
        Traffic {
            requests: requests.collect(),
            messages: self.messages,
            between_nodes: self.between_nodes,
            real_time: self.real_time,
            simulated: (self.simulated.0.as_millis() as u64, self.simulated.1.as_millis() as u64),
            after_fault: self.after_fault,
            inexact: self.inexact.iter().map(|(why, executions)| (why.text(), *executions)).collect(),
            stable_after: self.stable.latencies(),
        }
    }
}

/// Counts the executions in which the workload's checker has given up, and those in which misrule has stopped
/// watching a node.
#[derive(Clone, Default)]
pub struct Undecided {
    /// For the workload, and for `node-settles`: the count, and whether it includes this execution.
    checks: [(u64, bool); 2],
}

impl Undecided {
    /// Begins a new execution.
    pub fn begin(&mut self) {
        self.checks = self.checks.map(|(count, _)| (count, false));
    }

    /// Counts the execution, at most once for each reason. One that the end of a campaign cuts short does not
    /// count.
    pub fn note(&mut self, workload: &dyn Workload, is_unwatched: bool) {
        for ((count, is_counted), holds) in
            self.checks.iter_mut().zip([workload.is_undecided(), is_unwatched])
        {
            if holds && !*is_counted && !cancel::requested() {
                *count += 1;
                *is_counted = true;
            }
        }
    }

    /// Each check with its count.
    pub fn counts(&self) -> [(&'static str, u64); 2] {
        [("workload", self.checks[0].0), ("node-settles", self.checks[1].0)]
    }
}
