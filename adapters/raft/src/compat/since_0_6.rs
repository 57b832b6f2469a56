//! Releases from 0.6 on: they have joint configurations.

use crate::message::Wire;
use misrule_models::raft::Configuration;
use misrule_world::bits;
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType,
};
use raft::{Config, RawNode, Storage};

/// Words of the settings that not every release has all of.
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

/// Index up to which entries are committed, and on the disk as far as the crate knows.
pub(crate) fn settled(node: &RawNode<impl Storage>) -> u64 {
    node.raft.raft_log.committed.min(node.raft.raft_log.persisted)
}

pub(crate) fn advance_apply(node: &mut RawNode<impl Storage>, index: u64) {
    node.advance_apply_to(index);
}

/// The configuration of the crate's form of it.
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

/// The crate's form of a configuration.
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

/// Proposes a change of the configuration. A joint one makes one node vote and another one listen only.
pub(crate) fn propose_change(node: &mut RawNode<impl Storage>, asked: &str, argument: u32, nodes: u8) {
    let single = |change_type, node: u32| ConfChangeSingle {
        change_type,
        node_id: u64::from(node) + 1,
        ..ConfChangeSingle::default()
    };
    let mut transition = ConfChangeTransition::Auto;
    let changes = match asked {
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
    // What is refused is not proposed.
    drop(node.propose_conf_change(Vec::new(), change));
}

/// Applies the change of the configuration of an entry; `None` where there is none, or it is refused.
pub(crate) fn reconfigure(node: &mut RawNode<impl Storage>, entry: &Entry) -> Option<ConfState> {
    let change = ConfChangeV2::parse_from_bytes(&entry.data).ok()?;
    let is_change = entry.entry_type == EntryType::EntryConfChangeV2;
    is_change.then(|| node.apply_conf_change(&change).ok()).flatten()
}

pub(crate) fn wants_snapshot(node: &RawNode<impl Storage>) -> bool {
    node.raft.pending_request_snapshot != raft::INVALID_INDEX
}
