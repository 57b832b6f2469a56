//! Validates the messages that an implementation sends in an open network. The model checks that the protocol
//! allows each message now. It never requires a message to be sent.

use super::Raft;
use super::message::{Envelope, Message};
use super::state::{NodeState, Role, State};

/// When the state behind a message must be durable: now, or by the time the message is released.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Durability {
    Now,
    Later,
}

impl Raft {
    pub(super) fn send(&self, state: &mut State, envelope: &Envelope) -> Result<(), &'static str> {
        let waited = |node: &NodeState| node.held[..node.freed].contains(envelope);
        if state.nodes.get(usize::from(envelope.from)).is_some_and(waited) {
            return Ok(());
        }
        self.may_send(state, envelope, Durability::Now)?;
        if !is_leader_only(&envelope.message) && envelope.message.begins_term() {
            let node = state.node_mut(envelope.from);
            node.told = (node.term, node.vote);
        }
        Ok(())
    }

    /// Checks a message when the node queues it for the next sync. The node may enter a newer term before the
    /// message leaves. That is equivalent to a delay in the network: the disk then has either the message's
    /// state or a newer term.
    pub(super) fn hold(&self, state: &mut State, envelope: &Envelope) -> Result<(), &'static str> {
        if !self.rules.late_flush {
            return Err("no message waits for a later sync");
        }
        self.may_send(state, envelope, Durability::Later)?;
        let node = state.node_mut(envelope.from);
        node.held.drain(..std::mem::take(&mut node.freed));
        node.held.push(envelope.clone());
        Ok(())
    }

    fn may_send(
        &self,
        state: &State,
        envelope: &Envelope,
        durability: Durability,
    ) -> Result<(), &'static str> {
        if !self.is_open() || envelope.to >= self.nodes || envelope.to == envelope.from {
            return Err("the network is bounded, or the message is for nobody else");
        }
        let node = state.node(envelope.from);
        let leads = is_leader_only(&envelope.message);
        let is_of_next_term = !envelope.message.begins_term();
        let may = match envelope.message {
            _ if is_of_next_term => Ok(()),
            _ if envelope.message.term() != node.term => Err("the term is not the node's"),
            _ if leads && node.role != Role::Leader => Err("only a leader sends this"),
            _ if !leads && !self.may_reveal(node, None, durability) => Err("the term is not on the disk"),
            _ => Ok(()),
        };
        may?;
        self.check_contents(state, node, envelope, durability)
    }

    /// Whether the node may reveal its term and this vote to others.
    fn may_reveal(&self, node: &NodeState, vote: Option<crate::NodeId>, durability: Durability) -> bool {
        durability == Durability::Later
            || !self.rules.persist_before_reply
            || node.has_on_disk(node.term, vote)
    }

    fn check_contents(
        &self,
        state: &State,
        node: &NodeState,
        envelope: &Envelope,
        durability: Durability,
    ) -> Result<(), &'static str> {
        let Envelope { from, to, ref message } = *envelope;
        let known = node.matched[usize::from(to)];
        let (allowed, why) = match *message {
            Message::Vote { last, .. } => (
                node.role == Role::Candidate
                    && last == node.last()
                    && self.may_reveal(node, Some(from), durability),
                "only a candidate asks for votes, for its log and with its own vote on the disk",
            ),
            Message::VoteReply { granted, .. } => (
                !granted || node.vote == Some(to) && self.may_reveal(node, node.vote, durability),
                "the vote is another's, or not on the disk",
            ),
            Message::Append { previous, ref entries, commit, .. } => (
                commit <= node.commit
                    && node.term_at(previous.0) == Some(previous.1)
                    && node.log.suffix(previous.0).starts_with(entries),
                "the entries are not the leader's, or it has committed less",
            ),
            Message::AppendReply { matched: Some(index), .. } => {
                let on_disk = durability == Durability::Later
                    || !self.rules.persist_before_reply
                    || node.disk.log.shares(&node.log, index);
                (
                    index <= node.verified.max(node.commit) && on_disk,
                    "what is acknowledged is not known to be the leader's, or not on the disk",
                )
            }
            Message::AppendReply { matched: None, .. } | Message::Note { .. } => (true, ""),
            Message::HeartbeatReply { term, read } => (
                read == 0 || state.asked_for == Some((from, to, term, read)),
                "no heartbeat has come with this read",
            ),
            Message::Snapshot { last, .. } => (
                self.rules.snapshots && last.0 <= node.commit && node.term_at(last.0) == Some(last.1),
                "the leader has not committed so much, or other entries",
            ),
            Message::Heartbeat { read, .. } if read != 0 && !node.has_read(read) => {
                (false, "the leader has not taken the read, or has confirmed it")
            }
            Message::Heartbeat { commit, .. } => {
                (commit <= node.commit.min(known), "the follower is not known to have so much")
            }
            Message::PreVote { term, last } => (
                node.role == Role::PreCandidate && term == node.term + 1 && last == node.last(),
                "only a node that asks for the next term, with its log, asks so",
            ),
            Message::PreVoteReply { term, granted } => (
                !granted || state.promised == Some((from, to, term)),
                "the vote would not be given, or nobody asked for it",
            ),
            Message::TimeoutNow { .. } => {
                (self.may_transfer(node, to), "the node is not known to have the whole log")
            }
        };
        if allowed { Ok(()) } else { Err(why) }
    }
}

/// Whether only leaders send the message. Such a message need not wait for the disk.
fn is_leader_only(message: &Message) -> bool {
    message.leads() || matches!(message, Message::TimeoutNow { .. })
}
