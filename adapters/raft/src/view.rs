//! What is seen of a node, and what it says to the kit for replicated logs.

use crate::image::SharedImage;
use crate::message::{Shown, Wire, node};
use crate::system::Raft;
use misrule_checks::{Entry, Facts, Promise, Replica, Replicated};
use misrule_models::raft::Configuration;
use misrule_models::{Fields, KeyWriter};
use raft::StateRole;
use raft::eraftpb::MessageType;
use std::fmt::Display;

/// What is seen of a node. It shares the node's image: nothing is copied to look at it.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    pub(crate) image: SharedImage,
    pub(crate) state: State,
}

/// What a node has in memory only. Nodes have the crate's numbers here, with 0 for none.
#[derive(Clone, Copy, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub(crate) struct State {
    pub(crate) role: StateRole,
    /// Whether it leads and hands over to another node.
    pub(crate) leaves: bool,
    /// Whether it may ask for votes.
    pub(crate) electable: bool,
    pub(crate) term: u64,
    pub(crate) vote: u64,
    pub(crate) leader: u64,
    /// Index of the last entry.
    pub(crate) last: u64,
    pub(crate) commit: u64,
    /// Index of the last entry that was applied. After a restart those behind the snapshot are applied again.
    pub(crate) applied: u64,
    /// The configuration that the node goes by.
    pub(crate) conf: Configuration,
    /// Ticks since the node heard of a leader or began to ask for votes, and how many it waits.
    pub(crate) elapsed: (usize, usize),
    /// How many reads a leader has taken and not confirmed.
    pub(crate) reads: usize,
    /// What it has done since it started: bits of `own`.
    pub(crate) done: u8,
    /// Whether it does nothing any more, since its disk refused an operation.
    pub(crate) halted: bool,
    /// Whether something waits for a sync.
    pub(crate) unsynced: bool,
}

impl State {
    pub(crate) fn leads(&self) -> bool {
        self.role == StateRole::Leader
    }
}

impl Replicated for Raft {
    fn replica(&self, view: &View) -> Replica {
        let (state, image) = (&view.state, view.image.borrow());
        Replica {
            role: match state.role {
                StateRole::Follower => u8::from(state.vote != 0),
                StateRole::PreCandidate => 2,
                StateRole::Candidate => 3,
                StateRole::Leader => 4 + u8::from(state.leaves),
            },
            leads: state.leads(),
            term: state.term,
            vote: node(state.vote),
            log_term: image.term(state.last).unwrap_or(0),
            length: state.last,
            // What a node has applied it takes for committed.
            commit: state.commit.max(state.applied),
            members: state.conf.members(),
            electable: state.electable,
            halted: state.halted,
            durable: image.durable,
            ..Replica::default()
        }
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        let image = view.image.borrow();
        Some(Entry { term: image.term(index)?, hash: image.hash(index) })
    }

    fn timers_and_buffers(&self, view: &View) -> u64 {
        let (state, mut key) = (&view.state, KeyWriter::default());
        let (elapsed, timeout) = state.elapsed;
        key.put(timeout.saturating_sub(elapsed) as u64, 3).put(state.reads as u64, 2);
        key.put(view.image.borrow().held.len() as u64, 2);
        key.put(state.commit.saturating_sub(state.applied), 2).code()
    }

    fn facts(&self, message: &Wire) -> Facts {
        let (index, promise) = match message.msg_type {
            MessageType::MsgAppend => (Some(message.index + message.entries.len() as u64), Promise::Nothing),
            MessageType::MsgAppendResponse if message.reject => (Some(message.reject_hint), Promise::Nothing),
            MessageType::MsgAppendResponse => (Some(message.index), Promise::Stored(message.index)),
            MessageType::MsgRequestVote => (Some(message.index), Promise::Term),
            MessageType::MsgRequestVoteResponse if !message.reject => (None, Promise::Vote),
            MessageType::MsgRequestPreVote | MessageType::MsgReadIndexResp => {
                (Some(message.index), Promise::Nothing)
            }
            MessageType::MsgHeartbeat => (Some(message.commit), Promise::Nothing),
            MessageType::MsgSnapshot => (Some(message.get_snapshot().get_metadata().index), Promise::Nothing),
            _ => (None, Promise::Nothing),
        };
        let term = Some(message.term).filter(|term| *term > 0);
        let heartbeats = [MessageType::MsgHeartbeat, MessageType::MsgHeartbeatResponse];
        Facts { term, index, heartbeat: heartbeats.contains(&message.msg_type), promise }
    }
}

/// How many entries a log shows at its end.
const SHOWN: usize = 12;

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let (state, image) = (&self.state, self.image.borrow());
        let hidden = image.entries.len().saturating_sub(SHOWN);
        let log: Vec<String> = image.entries[hidden..].iter().map(|entry| Shown(entry).to_string()).collect();
        visit("role", &format_args!("{:?}", state.role));
        visit("term", &state.term);
        visit("vote", &state.vote);
        visit("leader", &state.leader);
        visit("last", &state.last);
        visit("log", &format_args!("{}{}", if hidden > 0 { "... " } else { "" }, log.join(" ")));
        visit("log_hash", &format_args!("{:016x}", image.hash(state.last)));
        visit("base", &image.base());
        visit("conf", &state.conf);
        visit("commit", &state.commit);
        visit("applied", &state.applied);
        visit("timeout", &format_args!("{}/{}", state.elapsed.0, state.elapsed.1));
        visit("halted", &state.halted);
    }
}
