//! Releases until 0.5: they have no joint configurations. The model does not follow these releases, and the
//! workload does not change their configuration.

use crate::message::Wire;
use misrule_models::raft::Configuration;
use misrule_world::bits;
use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfState, Entry, EntryType};
use raft::{Config, Peer, RawNode, Storage};

/// The values of the settings `membership`, `apply` and `flush` that these releases support.
pub(crate) const MEMBERSHIPS: &[&str] = &["off"];
pub(crate) const APPLIES: &[&str] = &["at-once"];
pub(crate) const FLUSHES: &[&str] = &["at-once"];

/// A node over a store. At its first start the crate writes the configuration into the log.
pub(crate) fn open<S: Storage>(config: &Config, store: S, voters: u64) -> Result<RawNode<S>, String> {
    let is_first = matches!(store.last_index(), Ok(0));
    let peer = |id| Peer { id, context: None };
    let peers = if is_first { (1..=voters).map(peer).collect() } else { Vec::new() };
    RawNode::new(config, store, peers).map_err(|error| error.to_string())
}

/// Messages do not have that field yet.
pub(crate) fn commit_term(_: &Wire) -> u64 {
    0
}

pub(crate) fn timeout(node: &RawNode<impl Storage>) -> usize {
    node.raft.get_randomized_election_timeout()
}

/// Index up to which entries are committed.
pub(crate) fn committed_and_persisted(node: &RawNode<impl Storage>) -> u64 {
    node.raft.raft_log.committed
}

pub(crate) fn advance_apply(node: &mut RawNode<impl Storage>, index: u64) {
    node.advance_apply(index);
}

/// Converts the crate's configuration to the model's.
pub(crate) fn read_conf(state: &ConfState) -> Configuration {
    let set = |list: &[u64]| list.iter().fold(0, |set, id| set | 1 << (id - 1));
    Configuration { voters: set(&state.nodes), learners: set(&state.learners), ..Configuration::default() }
}

/// Converts the model's configuration to the crate's.
pub(crate) fn write_conf(conf: Configuration) -> ConfState {
    let mut state = ConfState::default();
    state.set_nodes(bits(u64::from(conf.voters)).map(|node| u64::from(node) + 1).collect());
    state
}

pub(crate) fn propose_change(
    _node: &mut RawNode<impl Storage>,
    _operation: &str,
    _argument: u32,
    _nodes: u8,
) {
}

/// Applies an entry's configuration change. Returns `None` if it has none.
pub(crate) fn reconfigure(node: &mut RawNode<impl Storage>, entry: &Entry) -> Option<ConfState> {
    let mut change = ConfChange::default();
    change.merge_from_bytes(&entry.data).ok()?;
    (entry.entry_type == EntryType::EntryConfChange).then(|| node.apply_conf_change(&change))
}

/// Followers cannot request snapshots in these releases.
pub(crate) fn wants_snapshot(_: &RawNode<impl Storage>) -> bool {
    false
}
