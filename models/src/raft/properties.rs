//! The invariants (Figure 3 of the paper, and durability) and the reachability goals. Logs are compared by
//! hash, so a property costs a few comparisons per pair of nodes.

use super::Raft;
use super::configuration::Configuration;
use super::state::{NodeState, Role, State};

type Property = crate::Property<Raft>;

const PROPERTIES: &[Property] = &[
    Property::sometimes("configuration-changed", |_, state| state.marks.reconfigured),
    Property::always("election-safety", |_, state| !state.marks.elected_twice),
    Property::always("leader-append-only", |_, state| !state.marks.leader_rewritten),
    Property::always("log-matching", log_matching),
    Property::always("leader-completeness", leader_completeness),
    Property::always("state-machine-safety", state_machine_safety),
    Property::always("commit-needs-durable-quorum", commit_is_durable),
    Property::always("vote-and-term-stay", vote_and_term_stay),
    Property::sometimes("leader-elected", |_, state| !state.elected.is_empty()),
    Property::sometimes("entry-committed", |_, state| !state.committed.is_empty()),
    Property::sometimes("conflicting-suffix-truncated", |_, state| state.marks.truncated),
    Property::sometimes("recovered", |_, state| state.marks.recovered),
    // A read's index covers every entry that was committed when the read arrived (thesis, section 6.4).
    Property::always("reads-never-stale", |_, state| !state.marks.read_stale),
    Property::sometimes("read-confirmed", |_, state| state.marks.read),
];

/// The properties of a model: the first one only where configurations change, the last two only where there
/// are reads.
pub(super) fn of(raft: &Raft) -> &'static [Property] {
    let end = PROPERTIES.len() - if raft.has_reads() { 0 } else { 2 };
    &PROPERTIES[usize::from(!raft.has_changes())..end]
}

/// Logs that have an entry of the same index and term are the same up to it.
fn log_matching(_: &Raft, state: &State) -> bool {
    let agree = |a: &NodeState, b: &NodeState| {
        let common = a.length().min(b.length());
        // Search from the end, because logs without a conflict match there immediately.
        let same = (1..=common).rev().find(|index| a.term_at(*index) == b.term_at(*index));
        same.is_none_or(|last| a.log.shares(&b.log, last))
    };
    state.nodes.iter().enumerate().all(|(at, a)| state.nodes[at + 1..].iter().all(|b| agree(a, b)))
}

/// A leader has every entry that was committed in an earlier term.
fn leader_completeness(_: &Raft, state: &State) -> bool {
    let leads = |node: &&NodeState| node.role == Role::Leader;
    state.nodes.iter().filter(leads).all(|leader| {
        let common = leader.log.common(&state.committed) as usize;
        state.committed_by[common..].iter().all(|by| *by >= leader.term)
    })
}

/// Nodes have committed the same entries.
fn state_machine_safety(_: &Raft, state: &State) -> bool {
    !state.marks.disagreed && state.nodes.iter().all(|node| node.log.shares(&state.committed, node.commit))
}

/// The committed entries stay on the disks of a quorum. With membership changes, the quorum is that of the
/// configuration that committed the last entry.
fn commit_is_durable(raft: &Raft, state: &State) -> bool {
    let committed = &state.committed;
    let holds = |node: &NodeState| u64::from(node.disk.log.shares(committed, committed.len()));
    let disks = state.nodes.iter().rev().fold(0, |set, node| set << 1 | holds(node));
    let all = Configuration::of_voters(raft.nodes);
    (if raft.has_changes() { state.committed_in } else { all }).is_quorum(disks)
}

/// A node never falls behind a term that it has announced, and never changes an announced vote within that
/// term.
fn vote_and_term_stay(_: &Raft, state: &State) -> bool {
    state.nodes.iter().all(|node| {
        let (term, vote) = node.told;
        node.term > term || node.term == term && (vote.is_none() || vote == node.vote)
    })
}
