//! Fits the limits of a policy to the length of the execution and the size of the cluster.

use misrule_world::{Enabled, Recovery};

/// Rounds that a node may need for a request that it missed: one round trip to find the gap, and one to fill
/// it.
const CATCH_UP_ROUNDS: u64 = 4;
/// The bounds of a policy cover catching up with this many requests.
const REQUESTS_COVERED: u64 = 100;

/// The policy with the limits that apply in this world now.
pub(super) fn scaled(stated: &Recovery, enabled: &Enabled) -> Recovery {
    let small = u64::from(Recovery::SMALL_CLUSTER);
    let nodes = u64::from(enabled.nodes).max(small);
    let by_nodes = |limit: u32| u32::try_from(u64::from(limit) * nodes / small).unwrap_or(u32::MAX);
    let mut policy = with_time_to_catch_up(stated.clone(), enabled.totals.requests);
    // Growing with the links would make traces of millions of steps. The grace period covers the difference.
    policy.steps_max = by_nodes(policy.steps_max);
    // The other limits are promises, so a value that the target has chosen stays.
    let default = Recovery::default();
    if [default.rounds_max, Recovery::of_majority(enabled.nodes).rounds_max].contains(&stated.rounds_max) {
        // News may have to pass through each node in turn.
        policy.rounds_max = by_nodes(policy.rounds_max);
    }
    if stated.waiting_max == default.waiting_max {
        // Each node may send to each other node.
        policy.waiting_max = by_nodes(by_nodes(policy.waiting_max));
    }
    if stated.disk_bytes_max == default.disk_bytes_max {
        policy.disk_bytes_max = policy.disk_bytes_max * nodes / small;
    }
    policy
}

/// Raises the bounds after many requests: a node that missed thousands of them needs time to catch up, and
/// that is no stall.
pub(super) fn with_time_to_catch_up(mut policy: Recovery, requests: u64) -> Recovery {
    let uncovered = requests.saturating_sub(REQUESTS_COVERED);
    let rounds = u32::try_from(uncovered * CATCH_UP_ROUNDS).unwrap_or(u32::MAX);
    let steps_per_round = policy.steps_max / policy.rounds_max.max(1);
    let steps = rounds.saturating_mul(steps_per_round);
    policy.rounds_max = policy.rounds_max.saturating_add(rounds);
    policy.steps_max = policy.steps_max.saturating_add(steps);
    policy
}
