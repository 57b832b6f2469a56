//! Checks how a node reacts to one message. Breaking one of these rules blocks progress only in rare states,
//! but the check notices it at every message of its kind.

use super::{BACKS_OFF, COMMIT_BY_VOTE, HEARTBEATS, PROMPT, READS};
use crate::node::Node;
use raft::eraftpb::{Message, MessageType};
use raft::{Progress, ProgressState, StateRole};

/// What a message obliges its receiver to do.
#[derive(Clone, Copy)]
pub(super) enum Reaction {
    None,
    /// Tell the sender, a leader of an older term, of the newer one.
    Depose,
    /// Try an entry before this one, which the sender has refused.
    BackOff(u64),
    /// Tell the sender to campaign, since it now has the whole log.
    HandOver,
    /// Keep this many reads waiting.
    KeepReads(usize),
    /// Commit up to this index.
    Commit(u64),
}

impl Node {
    /// The reaction that the message requires. Call this before the crate handles the message.
    pub(super) fn required_reaction(&self, message: &Message) -> Reaction {
        let raft = &self.raft.raft;
        match (raft.state, message.msg_type) {
            (_, MessageType::MsgAppend | MessageType::MsgHeartbeat) if message.term < raft.term => {
                if raft.check_quorum || raft.pre_vote { Reaction::Depose } else { Reaction::None }
            }
            _ if message.term != raft.term => Reaction::None,
            (StateRole::Leader, MessageType::MsgAppendResponse) => self.reaction_to_follower(message),
            (StateRole::Leader, MessageType::MsgHeartbeatResponse) if message.context.is_empty() => {
                Reaction::KeepReads(raft.pending_read_count())
            }
            (StateRole::Candidate, MessageType::MsgRequestVoteResponse)
                if message.reject
                    && message.commit_term > 0
                    && raft.raft_log.match_term(message.commit, message.commit_term) =>
            {
                Reaction::Commit(message.commit)
            }
            _ => Reaction::None,
        }
    }

    fn reaction_to_follower(&self, response: &Message) -> Reaction {
        let raft = &self.raft.raft;
        let is_successor = raft.lead_transferee == Some(response.from);
        if !response.reject && !is_successor {
            return Reaction::None;
        }
        let Some(progress) = raft.prs().get(response.from) else { return Reaction::None };
        let last = raft.raft_log.last_index();
        let answers_probe = progress.state == ProgressState::Probe && response.index + 1 == progress.next_idx;
        if response.reject && answers_probe && response.request_snapshot == 0 {
            Reaction::BackOff(response.index)
        } else if !response.reject && progress.matched < last && response.index == last {
            Reaction::HandOver
        } else {
            Reaction::None
        }
    }

    /// Checks the reaction after the crate has handled the message. It had `queued` messages to send before.
    pub(super) fn audit_reaction(&mut self, reaction: Reaction, from: u64, queued: usize) {
        let raft = &self.raft.raft;
        let sends = |kind| raft.msgs[queued..].iter().any(|sent| sent.to == from && sent.msg_type == kind);
        let (is_done, property, otherwise) = match reaction {
            Reaction::None => return,
            Reaction::Depose => {
                (sends(MessageType::MsgAppendResponse), HEARTBEATS, "ignores an older leader")
            }
            Reaction::BackOff(refused) => {
                let is_lower = raft.prs().get(from).is_none_or(|progress| progress.next_idx <= refused);
                (is_lower, BACKS_OFF, "repeats a probe that was refused")
            }
            Reaction::HandOver => (sends(MessageType::MsgTimeoutNow), PROMPT, "lets its successor wait"),
            Reaction::KeepReads(waiting) => {
                (raft.pending_read_count() == waiting, READS, "takes a plain heartbeat for a confirmation")
            }
            Reaction::Commit(index) => {
                (raft.raft_log.committed >= index, COMMIT_BY_VOTE, "ignores a voter's commit")
            }
        };
        self.audit.require(is_done, property, otherwise);
    }

    /// Checks the messages from `queued` on. `committed` is the commit index from before they were made.
    pub(super) fn audit_sent(&mut self, queued: usize, committed: u64) {
        let raft = &self.raft.raft;
        for sent in &raft.msgs[queued..] {
            match (sent.msg_type, sent.reject) {
                // A voter may learn of a committed configuration only from these.
                (MessageType::MsgRequestVote | MessageType::MsgRequestPreVote, _)
                | (MessageType::MsgRequestVoteResponse, true) => {
                    let carries_commit =
                        sent.commit >= committed && raft.raft_log.match_term(sent.commit, sent.commit_term);
                    self.audit.require(carries_commit, COMMIT_BY_VOTE, "keeps its commit from a voter");
                }
                (MessageType::MsgSnapshot, _) => {
                    let waits = raft.prs().get(sent.to).is_some_and(awaits_snapshot);
                    self.audit.require(waits, BACKS_OFF, "does not wait for its snapshot");
                }
                _ => {}
            }
        }
    }

    /// A leader sends nothing to a follower whose snapshot is on its way, so a report must end that state.
    pub(crate) fn audit_snapshot_report(&mut self, follower: u64) {
        let raft = &self.raft.raft;
        let waits = raft.prs().get(follower).is_some_and(awaits_snapshot);
        self.audit.require(
            !waits || raft.state != StateRole::Leader,
            BACKS_OFF,
            "waits for a snapshot that was reported",
        );
    }
}

fn awaits_snapshot(progress: &Progress) -> bool {
    progress.state == ProgressState::Snapshot
}
