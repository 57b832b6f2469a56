//! Releases until 0.5: one kind of messages, a ready that lasts until it is applied, and no joint configurations. The model
//! does not follow these releases, and the workload does not change their configuration.

use crate::image::Store;
use crate::message::Wire;
use crate::node::Node;
use misrule_models::raft::Configuration;
use misrule_world::{Context, DiskError, bits};
use protobuf::Message as _;
use raft::eraftpb::{ConfChange, ConfState, Entry, EntryType};
use raft::{Config, Peer, RawNode, StateRole};

/// Words of the settings that not every release has all of.
pub(crate) const MEMBERSHIPS: &[&str] = &["off"];
pub(crate) const APPLIES: &[&str] = &["at-once"];
pub(crate) const FLUSHES: &[&str] = &["at-once"];

/// A node over a store. At its first start the crate writes the configuration into the log.
pub(crate) fn open(config: &Config, store: Store, voters: u64) -> Result<RawNode<Store>, String> {
    let is_first = store.image.borrow().last() == 0;
    let peer = |id| Peer { id, context: None };
    let peers = if is_first { (1..=voters).map(peer).collect() } else { Vec::new() };
    RawNode::new(config, store, peers).map_err(|error| error.to_string())
}

/// Messages do not have that field yet.
pub(crate) fn commit_term(_: &Wire) -> u64 {
    0
}

pub(crate) fn timeout(node: &RawNode<Store>) -> usize {
    node.raft.get_randomized_election_timeout()
}

/// Index up to which entries are committed.
pub(crate) fn settled(node: &RawNode<Store>) -> u64 {
    node.raft.raft_log.committed
}

pub(crate) fn advance_apply(node: &mut RawNode<Store>, index: u64) {
    node.advance_apply(index);
}

/// The configuration of the crate's form of it.
pub(crate) fn read_conf(state: &ConfState) -> Configuration {
    let set = |list: &[u64]| list.iter().fold(0, |set, id| set | 1 << (id - 1));
    Configuration { voters: set(&state.nodes), learners: set(&state.learners), ..Configuration::default() }
}

/// The crate's form of a configuration.
pub(crate) fn write_conf(conf: Configuration) -> ConfState {
    let mut state = ConfState::default();
    state.set_nodes(bits(u64::from(conf.voters)).map(|node| u64::from(node) + 1).collect());
    state
}

pub(crate) fn propose_change(_node: &mut RawNode<Store>, _asked: &str, _argument: u32, _nodes: u8) {}

/// Applies the change of the configuration of an entry; `None` where there is none.
pub(crate) fn reconfigure(node: &mut RawNode<Store>, entry: &Entry) -> Option<ConfState> {
    let mut change = ConfChange::default();
    change.merge_from_bytes(&entry.data).ok()?;
    (entry.entry_type == EntryType::EntryConfChange).then(|| node.apply_conf_change(&change))
}

impl Node {
    /// Does what the crate asks for, in the order that its documentation prescribes: a leader sends at once, all others
    /// when everything is on the disk.
    pub(crate) fn process(&mut self, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let mut ready = self.raft.ready();
        let messages = std::mem::take(&mut ready.messages);
        let leads = self.raft.raft.state == StateRole::Leader;
        let (early, late) = if leads { (messages, Vec::new()) } else { (Vec::new(), messages) };
        self.send(early, cx);
        for state in &ready.read_states {
            self.confirm(state.index, &state.request_ctx);
        }
        if self.write(&ready.snapshot, &ready.entries, ready.hs.as_ref())? {
            self.sync(&ready.entries, ready.must_sync)?;
        }
        self.send(late, cx);
        self.to_apply.extend(ready.committed_entries.take().unwrap_or_default());
        self.raft.advance_append(ready);
        Ok(())
    }

    /// Nothing waits for a sync here.
    pub(crate) fn release(&mut self, _: &mut Context<Wire>) {}

    /// Nobody takes notes of reads here.
    pub(crate) fn watch_reads<T>(&mut self, call: impl FnOnce(&mut Self) -> T) -> T {
        call(self)
    }
}
