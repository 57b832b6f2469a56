//! Releases from 0.6 on: ready by ready with messages that wait for the disk, and joint configurations.

use crate::image::{Change, Store};
use crate::message::Wire;
use crate::node::{FLUSH, Flush, Node};
use misrule_models::raft::Configuration;
use misrule_world::{Context, DiskError, bits};
use protobuf::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType,
    HardState, MessageType,
};
use raft::{Config, RawNode, Ready, StateRole};

/// Words of the settings that not every release has all of.
pub(crate) const MEMBERSHIPS: &[&str] = &["off", "single", "joint"];
pub(crate) const APPLIES: &[&str] = &["at-once", "later"];
pub(crate) const FLUSHES: &[&str] = &["at-once", "later", "always-later"];

/// A node over a store, at its first start or a later one.
pub(crate) fn open(config: &Config, store: Store, _voters: u64) -> Result<RawNode<Store>, String> {
    RawNode::new(config, store, &crate::logger::shared()).map_err(|error| error.to_string())
}

/// The term of the entry at the commit index that a message carries.
pub(crate) fn commit_term(message: &Wire) -> u64 {
    message.commit_term
}

pub(crate) fn timeout(node: &RawNode<Store>) -> usize {
    node.raft.randomized_election_timeout()
}

/// Index up to which entries are committed, and on the disk as far as the crate knows.
pub(crate) fn settled(node: &RawNode<Store>) -> u64 {
    node.raft.raft_log.committed.min(node.raft.raft_log.persisted)
}

pub(crate) fn advance_apply(node: &mut RawNode<Store>, index: u64) {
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
pub(crate) fn propose_change(node: &mut RawNode<Store>, asked: &str, argument: u32, nodes: u8) {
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
            let (joins, leaves, is_explicit) =
                (argument % nodes, argument / nodes % nodes, argument / nodes / nodes % 2 == 1);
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
pub(crate) fn reconfigure(node: &mut RawNode<Store>, entry: &Entry) -> Option<ConfState> {
    let change = ConfChangeV2::parse_from_bytes(&entry.data).ok()?;
    let is_change = entry.entry_type == EntryType::EntryConfChangeV2;
    is_change.then(|| node.apply_conf_change(&change).ok()).flatten()
}

impl Node {
    /// Does what the crate asks for, in the order that its documentation prescribes.
    pub(crate) fn process(&mut self, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let mut ready = self.raft.ready();
        self.send(ready.take_messages(), cx);
        for state in ready.take_read_states() {
            self.confirm(state.index, &state.request_ctx);
        }
        let has_written = self.write(ready.snapshot(), ready.entries(), ready.hs())?;
        self.to_apply.extend(ready.take_committed_entries());
        if self.options.flush != Flush::AtOnce {
            return self.hold(ready, cx);
        }
        if has_written {
            self.sync(ready.entries(), ready.must_sync())?;
        }
        self.send(ready.take_persisted_messages(), cx);
        let mut light = self.raft.advance_append(ready);
        // It is written before the entries are applied, and synced with whatever is synced next: the crate asks for no more.
        if let Some(commit) = light.commit_index() {
            let hard = HardState { commit, ..self.image.borrow().hard.clone() };
            self.raft.mut_store().write(Change::Hard(&hard))?;
        }
        self.send(light.take_messages(), cx);
        self.to_apply.extend(light.take_committed_entries());
        Ok(())
    }

    /// Leaves the sync to a local step. Messages that wait for one wait for all before it.
    fn hold(&mut self, mut ready: Ready, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let must_sync = ready.must_sync() || self.unsynced.is_some();
        let is_urgent = !ready.snapshot().is_empty() && self.options.flush == Flush::Later;
        let messages = ready.take_persisted_messages();
        let mut image = self.image.borrow_mut();
        image.step.held += messages.len();
        image.held.extend(messages);
        drop(image);
        self.unsynced = Some(ready.number());
        self.raft.advance_append_async(ready);
        if must_sync && !is_urgent {
            cx.enable_local(FLUSH);
            return Ok(());
        }
        if must_sync {
            self.raft.mut_store().sync()?;
        }
        self.release(cx);
        Ok(())
    }

    /// What was written is on the disk: tells the crate and whoever waits for it.
    pub(crate) fn release(&mut self, cx: &mut Context<Wire>) {
        let Some(number) = self.unsynced.take() else { return };
        let held = std::mem::take(&mut self.image.borrow_mut().held);
        self.send(held, cx);
        self.raft.on_persist_ready(number);
        self.tell_applied();
    }

    /// Calls into the crate, and notes which reads a node that leads on took and confirmed by that.
    pub(crate) fn watch_reads<T>(&mut self, call: impl FnOnce(&mut Self) -> T) -> T {
        let raft = &self.raft.raft;
        let before = (raft.state, raft.term);
        // Reads of its own that it has confirmed and not handed out yet, and messages that it has to send.
        let (own, sent) = (raft.read_states.len(), raft.msgs.len());
        let result = call(self);
        let raft = &self.raft.raft;
        if before == (StateRole::Leader, raft.term) && raft.state == StateRole::Leader {
            let own = raft.read_states[own..].iter().map(|read| (&read.request_ctx[..], read.index));
            let sent = raft.msgs[sent..].iter().filter(|sent| sent.msg_type == MessageType::MsgReadIndexResp);
            let others = sent.filter_map(|answer| Some((&answer.entries.first()?.data[..], answer.index)));
            let waiting = raft.read_only.read_index_queue.iter().map(Vec::as_slice);
            self.image.borrow_mut().step.read(raft.term, own.chain(others), waiting);
        }
        result
    }
}
