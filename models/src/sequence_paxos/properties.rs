//! The invariants and the reachability goals. Each costs one pass over the nodes.

use super::SequencePaxos;
use super::state::{NodeState, Phase, Role, State};

type Property = crate::Property<SequencePaxos>;

pub(super) const PROPERTIES: &[Property] = &[
    Property::always("decided-logs-agree", decided_logs_agree),
    Property::always("decided-within-log", decided_within_log),
    // Nobody acknowledges more entries than it has.
    Property::always("accepted-within-log", |_, state| state.nodes.iter().all(|node| node.hole == 0)),
    Property::always("one-leader-per-ballot", one_leader_per_ballot),
    Property::always("decided-needs-accept-quorum", decided_needs_accept_quorum),
    // A node never changes an entry that it has decided, even if no other node has decided it.
    Property::always("decided-entries-stay", |_, state| !state.marks.rewritten),
    Property::sometimes("leader-elected", leader_elected),
    Property::sometimes("entry-decided", |_, state| state.nodes.iter().any(|node| node.decided > 0)),
    Property::sometimes("conflicting-suffix-truncated", |_, state| state.marks.truncated),
    Property::sometimes("recovered", |_, state| state.marks.recovered),
];

/// The node with the highest decided index.
fn furthest(state: &State) -> Option<&NodeState> {
    state.nodes.iter().max_by_key(|node| node.decided)
}

fn decided_logs_agree(_: &SequencePaxos, state: &State) -> bool {
    // Every decided prefix is compared with the longest, of which it must be a prefix.
    furthest(state).is_none_or(|longest| {
        state.nodes.iter().all(|node| {
            let common = node.decided.min(node.log.len()).min(longest.log.len());
            node.log.prefix_hash(common) == longest.log.prefix_hash(common)
        })
    })
}

fn decided_within_log(_: &SequencePaxos, state: &State) -> bool {
    state.nodes.iter().all(|node| node.decided <= node.log.len())
}

/// A ballot names its owner, so two leaders share one only when a node leads in a ballot of another.
fn one_leader_per_ballot(_: &SequencePaxos, state: &State) -> bool {
    let mut nodes = (0..).zip(&state.nodes);
    nodes.all(|(index, node)| node.role == Role::Follower || node.promise.owner() == Some(index))
}

/// A majority has accepted every decided entry. Logs are durable and later rounds keep chosen entries, so
/// this holds in every state, not only at the moment of the decision.
fn decided_needs_accept_quorum(_: &SequencePaxos, state: &State) -> bool {
    furthest(state).is_none_or(|longest| {
        let decided = longest.decided.min(longest.log.len());
        let hash = longest.log.prefix_hash(decided);
        let holds = |node: &&NodeState| node.log.len() >= decided && node.log.prefix_hash(decided) == hash;
        state.nodes.iter().filter(holds).count() > state.nodes.len() / 2
    })
}

fn leader_elected(_: &SequencePaxos, state: &State) -> bool {
    state.nodes.iter().any(|node| node.is(Role::Leader, Phase::Accept))
}
