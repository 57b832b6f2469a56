//! Describes a node to the checkers for replicated logs in `misrule_checks`.

use crate::message::{Wire, node};
use crate::system::Raft;
use crate::view::View;
use misrule_checks::{Applied, Entry, Facts, Intent, Promise, Replica, Replicated};
use misrule_models::KeyWriter;
use misrule_world::{Call, Duty, System};
use raft::StateRole;
use raft::eraftpb::MessageType;

impl Replicated for Raft {
    fn replica(&self, view: &View) -> Replica {
        let state = &view.state;
        let image = view.image.borrow();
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
            // A node that applies an entry treats it as committed.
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

    fn applied_state(&self, view: &View) -> Option<Applied> {
        let (conf, conf_index) = view.image.borrow().conf;
        // The stored configuration is ahead of the machine after a restart, and may be behind it in a batch.
        let is_current = conf_index <= view.machine.index && !view.state.is_in_batch;
        view.hashed.map(|applied| if is_current { applied.members(conf.members()) } else { applied })
    }

    fn stored_snapshot(&self, view: &View) -> Option<Applied> {
        view.image.borrow().base_state
    }

    fn has_applied(&self, view: &View, call: Call, operation: u8) -> Option<bool> {
        let is_write = matches!(self.vocabulary().operations[usize::from(operation)].name, "put" | "cas");
        is_write.then(|| view.machine.answer(call).is_some())
    }

    fn timers_and_buffers(&self, view: &View) -> u64 {
        let state = &view.state;
        let mut key = KeyWriter::default();
        let (elapsed, timeout) = state.elapsed;
        key.put(timeout.saturating_sub(elapsed) as u64, 3).put(state.reads as u64, 2);
        key.put(view.image.borrow().held.len() as u64, 2);
        key.put(state.commit.saturating_sub(state.applied), 2).code()
    }

    /// A follower passes writes and reads on to its leader.
    fn duty(&self, _: u8) -> Duty {
        Duty::Answer
    }

    fn intent(&self, operation: u8, argument: u32) -> Option<Intent> {
        let node = argument as u8;
        match self.vocabulary().operations[usize::from(operation)].name {
            // Nodes refuse their vote to one of a lower priority.
            "transfer" if !crate::extras::is_on(&self.settings, "priorities") => Some(Intent::Leads(node)),
            "add-voter" => Some(Intent::Votes(node)),
            "add-learner" => Some(Intent::Learns(node)),
            "remove" => Some(Intent::Leaves(node)),
            "leave-joint" => Some(Intent::EndsJoint),
            _ => None,
        }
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
