//! Releases from 0.6 on: they have joint configurations.

use crate::message::Wire;
use misrule_models::raft::Configuration;
use misrule_world::bits;
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType,
};
use raft::{Config, RawNode, Storage};

/// The values of the settings `membership`, `apply` and `flush` that these releases support.
pub(crate) const MEMBERSHIPS: &[&str] = &["off", "single", "joint"];
pub(crate) const APPLIES: &[&str] = &["at-once", "later"];
pub(crate) const FLUSHES: &[&str] = &["at-once", "later", "always-later"];

/// A node over a store, at its first start or a later one.
pub(crate) fn open<S: Storage>(config: &Config, store: S, _voters: u64) -> Result<RawNode<S>, String> {
    RawNode::new(config, store, &crate::logger::shared()).map_err(|error| error.to_string())
}

/// The term of the entry at the commit index that a message carries.
pub(crate) fn commit_term(message: &Wire) -> u64 {
    message.commit_term
}

pub(crate) fn timeout(node: &RawNode<impl Storage>) -> usize {
    node.raft.randomized_election_timeout()
}

/// The last index that is committed and, as far as the crate knows, persisted.
pub(crate) fn committed_and_persisted(node: &RawNode<impl Storage>) -> u64 {
    node.raft.raft_log.committed.min(node.raft.raft_log.persisted)
}

pub(crate) fn advance_apply(node: &mut RawNode<impl Storage>, index: u64) {
    node.advance_apply_to(index);
}

/// Converts the crate's configuration to the model's.
pub(crate) fn read_conf(state: &ConfState) -> Configuration {
    let set = |list: &[u64]| list.iter().fold(0, |set, id| set | 1 << (id - 1));
    Configuration {
        voters: set(&state.voters),
        outgoing: set(&state.voters_outgoing),
        learners: set(&state.learners),
        learners_next: set(&state.learners_next),
        leaves_itself: state.auto_leave,
    }
}

/// Converts the model's configuration to the crate's.
pub(crate) fn write_conf(conf: Configuration) -> ConfState {
    let list = |set: u8| bits(u64::from(set)).map(|node| u64::from(node) + 1).collect();
    ConfState {
        voters: list(conf.voters),
        learners: list(conf.learners),
        voters_outgoing: list(conf.outgoing),
        learners_next: list(conf.learners_next),
        auto_leave: conf.leaves_itself,
        ..ConfState::default()
    }
}

/// Proposes a configuration change. A joint change makes one node a voter and another a learner.
pub(crate) fn propose_change(node: &mut RawNode<impl Storage>, operation: &str, argument: u32, nodes: u8) {
    let single = |change_type, node: u32| ConfChangeSingle {
        change_type,
        node_id: u64::from(node) + 1,
        ..ConfChangeSingle::default()
    };
    let mut transition = ConfChangeTransition::Auto;
    let changes = match operation {
        "add-voter" => vec![single(ConfChangeType::AddNode, argument)],
        "add-learner" => vec![single(ConfChangeType::AddLearnerNode, argument)],
        "remove" => vec![single(ConfChangeType::RemoveNode, argument)],
        "joint" => {
            let nodes = u32::from(nodes);
            let joins = argument % nodes;
            let leaves = argument / nodes % nodes;
            let is_explicit = argument / nodes / nodes % 2 == 1;
            let explicit = ConfChangeTransition::Explicit;
            transition = if is_explicit { explicit } else { ConfChangeTransition::Implicit };
            vec![single(ConfChangeType::AddLearnerNode, leaves), single(ConfChangeType::AddNode, joins)]
        }
        _ => Vec::new(),
    };
    let change = ConfChangeV2 { transition, changes: changes.into(), ..ConfChangeV2::default() };
    // If the crate refuses the change, the request has no effect.
    drop(node.propose_conf_change(Vec::new(), change));
}

/// Applies an entry's configuration change. Returns `None` if it has none, or the crate refuses it.
pub(crate) fn reconfigure(node: &mut RawNode<impl Storage>, entry: &Entry) -> Option<ConfState> {
    let change = ConfChangeV2::parse_from_bytes(&entry.data).ok()?;
    let is_change = entry.entry_type == EntryType::EntryConfChangeV2;
    is_change.then(|| node.apply_conf_change(&change).ok()).flatten()
}

pub(crate) fn wants_snapshot(node: &RawNode<impl Storage>) -> bool {
    node.raft.pending_request_snapshot != raft::INVALID_INDEX
}
