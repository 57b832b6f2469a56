//! Checks the rules that keep a leader in office and its followers up to date.
//!
//! The liveness phase cannot see these rules break: all links work, even a short-lived leader lasts long
//! enough to commit, and each new request repairs a follower that has fallen behind. Section numbers refer to
//! Ongaro, "Consensus: Bridging Theory and Practice", 2014.

#[cfg(feature = "since-0-6")]
mod log;
#[cfg(feature = "since-0-6")]
mod replies;
#[cfg(test)]
#[cfg(feature = "since-0-6")]
mod tests;

use super::Node;
use crate::view::Broken;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

const PRE_VOTES: &str = "pre-vote-quorum";
const HEARTBEATS: &str = "heartbeats-work";
const CHECK_QUORUM: &str = "check-quorum-works";
const AUTO_LEAVE: &str = "joint-ends-itself";
const PROMPT: &str = "leader-is-prompt";
const GROUPS: &str = "commit-spans-groups";
const PERSISTED: &str = "persisted-is-stored";
const BACKS_OFF: &str = "leader-probes-again";
const READS: &str = "reads-need-their-heartbeat";
const COMMIT_BY_VOTE: &str = "votes-carry-commits";
const APPLIED: &str = "start-knows-applied";

pub(crate) const PROPERTIES: [(&str, &str); 11] = [
    (PRE_VOTES, "A node begins an election only after a majority has said that it would vote for it."),
    (
        HEARTBEATS,
        "A leader sends heartbeats at each tick. They put off elections, let followers catch up, and show an \
         old leader the new term.",
    ),
    (
        CHECK_QUORUM,
        "With check-quorum, only a transfer deposes a leader that a majority answers. Any other steps down.",
    ),
    (AUTO_LEAVE, "A leader ends a joint configuration that was entered with automatic leaving."),
    (PROMPT, "A leader commits, confirms reads and begins a transfer without waiting for another request."),
    (GROUPS, "With group commit, nodes of two groups have each committed entry."),
    (PERSISTED, "A node counts no entry as persisted that it has yet to write."),
    (BACKS_OFF, "A leader tries earlier entries after a refusal, and waits for a snapshot until its report."),
    (READS, "An answer to a heartbeat without a context confirms no read."),
    (COMMIT_BY_VOTE, "Requests for votes, and refusals, spread the commit index."),
    (APPLIED, "A node that starts takes note of what its user has applied."),
];

/// What the checks remember of a node.
#[derive(Default)]
pub(super) struct Audit {
    pub(super) broken: Option<Broken>,
    /// The nodes that have granted a pre-vote since this node last asked, as a bit set.
    pre_votes: u64,
    ticks: usize,
    /// The term and the tick at which each node last answered this one as its leader.
    answers: [(u64, usize); 8],
    /// The term, the index of the configuration and the election clock after the last tick as a leader.
    leadership: (u64, u64, usize),
    /// Ticks since anything but a tick changed `leadership`. Such a change delays the crate's quorum check.
    steady: usize,
}

impl Audit {
    fn require(&mut self, holds: bool, property: &'static str, otherwise: &'static str) {
        if !holds {
            self.broken.get_or_insert((property, otherwise));
        }
    }
}

impl Node {
    /// The crate must take `applied` from its `Config`, or an old change of members keeps it from
    /// campaigning.
    pub(crate) fn audit_start(&mut self, applied: u64) {
        self.audit.require(self.raft.raft.raft_log.applied >= applied, APPLIED, "forgets what is applied");
    }

    pub(super) fn audited_tick(&mut self) {
        let led = self.raft.raft.state == StateRole::Leader;
        let queued = self.raft.raft.msgs.len();
        let leadership = self.leadership();
        self.raft.tick();
        self.audit.ticks += 1;
        if led {
            self.audit.steady = if leadership == self.audit.leadership { self.audit.steady + 1 } else { 0 };
            self.audit.leadership = self.leadership();
            self.audit_leader(queued);
        }
        self.audit_campaign(queued, false);
        #[cfg(feature = "since-0-6")]
        self.audit_sent(queued, self.raft.raft.raft_log.committed);
        if self.raft.raft.election_elapsed == 0 {
            self.note_campaign();
        }
    }

    fn leadership(&self) -> (u64, u64, usize) {
        (self.raft.raft.term, self.image.borrow().conf.1, self.raft.raft.election_elapsed)
    }

    /// Checks a leader after a tick. It had `queued` messages to send before the tick. Section 6.2.
    fn audit_leader(&mut self, queued: usize) {
        let raft = &self.raft.raft;
        let timeout = self.options.election_ticks;
        if raft.state != StateRole::Leader {
            let is_alone = !self.has_heard_quorum(timeout);
            return self.audit.require(is_alone, CHECK_QUORUM, "steps down although a majority answers it");
        }
        let may_stay =
            !raft.check_quorum || self.audit.steady <= 2 * timeout || self.has_heard_quorum(2 * timeout);
        self.audit.require(may_stay, CHECK_QUORUM, "leads on without a majority");

        let beats = raft.msgs[queued..].iter().filter(|sent| sent.msg_type == MessageType::MsgHeartbeat);
        let peers = raft.prs().iter().filter(|(id, _)| **id != raft.id);
        self.audit.require(beats.count() >= peers.count(), HEARTBEATS, "leads, and sends no heartbeat");

        let is_idle = raft.raft_log.applied == raft.raft_log.last_index();
        let lingers = is_idle && self.image.borrow().conf.0.leaves_itself;
        self.audit.require(!lingers, AUTO_LEAVE, "stays in a joint configuration");
        #[cfg(feature = "since-0-6")]
        self.audit_backlog();
    }

    fn has_heard_quorum(&self, ticks: usize) -> bool {
        let raft = &self.raft.raft;
        let is_recent = |(term, tick)| term == raft.term && self.audit.ticks - tick <= ticks;
        let recent = (0..).zip(self.audit.answers).filter(|(_, answer)| is_recent(*answer));
        let heard = recent.fold(1 << (raft.id - 1), |set, (node, _)| set | 1 << node);
        self.image.borrow().conf.0.is_quorum(heard)
    }

    /// Only a leader's chosen successor may ask for votes against it. Section 4.2.3.
    fn audit_campaign(&mut self, queued: usize, is_successor: bool) {
        let sent = &self.raft.raft.msgs[queued..];
        let mut requests = sent.iter().filter(|sent| sent.msg_type == MessageType::MsgRequestVote);
        let is_true = requests.all(|request| request.context.is_empty() != is_successor);
        self.audit.require(
            is_true || !self.raft.raft.check_quorum,
            CHECK_QUORUM,
            "confuses an election with a transfer",
        );
    }

    /// The leader must remember a successor that lags. Section 3.10.
    pub(super) fn audited_transfer(&mut self, to: u64) {
        self.raft.transfer_leader(to);
        let raft = &self.raft.raft;
        let is_fit = to != raft.id && self.image.borrow().conf.0.has_voter((to - 1) as u8);
        if raft.state == StateRole::Leader && is_fit {
            self.audit.require(raft.lead_transferee == Some(to), PROMPT, "forgets a transfer");
        }
    }

    /// A node that asks for pre-votes again counts them from the beginning.
    pub(super) fn note_campaign(&mut self) {
        let raft = &self.raft.raft;
        if raft.state == StateRole::PreCandidate {
            self.audit.pre_votes = 1 << (raft.id - 1);
        }
    }

    pub(super) fn audited_step(&mut self, message: Message) {
        let Message { msg_type: kind, from, .. } = message;
        let raft = &self.raft.raft;
        let role = raft.state;
        let term = raft.term;
        let queued = raft.msgs.len();
        #[cfg(feature = "since-0-6")]
        let committed = raft.raft_log.committed;
        let is_current = message.term >= term;
        let has_live_leader =
            raft.check_quorum && raft.leader_id != 0 && raft.election_elapsed < self.options.election_ticks;
        let must_ignore =
            has_live_leader && kind == MessageType::MsgRequestVote && message.context.is_empty();
        // The crate counts late answers of an earlier round too, where their term is not over.
        if kind == MessageType::MsgRequestPreVoteResponse && !message.reject && is_current {
            self.audit.pre_votes |= 1 << (from - 1);
        }
        #[cfg(feature = "since-0-6")]
        let reaction = self.required_reaction(&message);
        self.watch_reads(|node| drop(node.raft.step(message)));

        #[cfg(feature = "since-0-6")]
        self.audit_reaction(reaction, from, queued);
        #[cfg(feature = "since-0-6")]
        self.audit_sent(queued, committed);
        self.audit_campaign(queued, kind == MessageType::MsgTimeoutNow);
        #[cfg(feature = "since-0-6")]
        self.audit_persisted();
        let raft = &self.raft.raft;
        self.audit.require(!must_ignore || raft.term == term, CHECK_QUORUM, "leaves a live leader");
        match (raft.state, kind) {
            (
                StateRole::Follower,
                MessageType::MsgAppend | MessageType::MsgHeartbeat | MessageType::MsgSnapshot,
            ) => {
                let follows = raft.leader_id == from && raft.election_elapsed == 0;
                self.audit.require(follows || !is_current, HEARTBEATS, "takes no note of its leader");
            }
            (StateRole::Leader, MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse)
                if is_current =>
            {
                self.audit.answers[from as usize - 1] = (term, self.audit.ticks);
                #[cfg(feature = "since-0-6")]
                self.audit_answer(kind, from, committed);
            }
            // Section 9.6.
            (StateRole::Candidate, _)
                if role == StateRole::PreCandidate && kind != MessageType::MsgTimeoutNow =>
            {
                let has_quorum = self.image.borrow().conf.0.is_quorum(self.audit.pre_votes);
                self.audit.require(has_quorum, PRE_VOTES, "asks for votes without a quorum of pre-votes");
            }
            _ => {}
        }
    }
}
