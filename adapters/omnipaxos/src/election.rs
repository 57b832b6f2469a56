//! Checks that servers keep a working leader, and give up a lost one. The liveness phase notices neither:
//! even a short-lived leader lasts long enough to decide something, and a lost leader comes back.

use crate::message::Wire;
use misrule_goals::always;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::ballot_leader_election::{BLEMessage, HeartbeatMsg, HeartbeatReply};

/// What one server has heard in its last two rounds of heartbeats.
pub(crate) struct Election {
    /// How many servers an election needs. That many can also decide an entry.
    quorum: usize,
    /// How many servers can decide an entry.
    write_quorum: usize,
    round: u32,
    replies: Vec<HeartbeatReply>,
    before: Vec<HeartbeatReply>,
    /// The leader that the server names, and the round in which it first did.
    named: Option<(Ballot, u32)>,
}

impl Election {
    pub(crate) fn new(quorum: usize, write_quorum: usize) -> Self {
        Self { quorum, write_quorum, round: 1, replies: Vec::new(), before: Vec::new(), named: None }
    }

    pub(crate) fn receives(&mut self, message: &Wire) {
        self.replies.extend(reply(message).filter(|reply| reply.round == self.round).cloned());
    }

    /// A tick has ended the round, and the server has promised itself this `new` ballot.
    pub(crate) fn ticked(&mut self, new: Option<Ballot>) {
        // Each server starts with a ballot of number 1.
        if new.is_some_and(|ballot| ballot.n > 1) {
            always!("takeover-has-reason", self.replies.len() + 1 >= self.quorum);
            always!("takeover-has-reason", self.replies.iter().all(|reply| !reply.happy));
        }
        self.round += 1;
        self.before.clear();
        self.before.append(&mut self.replies);
    }

    /// The server has made this message in the current round.
    pub(crate) fn sends(&mut self, message: &Wire) {
        let Some(own) = reply(message) else { return };
        self.named.take_if(|(leader, _)| *leader != own.leader);
        let (_, since) = *self.named.get_or_insert((own.leader, self.round));
        if !own.happy {
            always!("working-leader-stays", !self.has_leader(own, self.quorum));
        } else if since < self.round {
            // A new leader is trusted for one round.
            always!("lost-leader-is-noticed", self.has_leader(own, self.write_quorum));
        }
    }

    fn has_leader(&self, own: &HeartbeatReply, quorum: usize) -> bool {
        if own.leader != own.ballot {
            return self.before.iter().any(|reply| reply.ballot == own.leader && reply.happy);
        }
        let followers = self.before.iter().filter(|reply| reply.leader <= own.ballot).count();
        followers + 1 >= quorum || self.before.iter().any(|reply| reply.leader > own.ballot && reply.happy)
    }
}

fn reply(message: &Wire) -> Option<&HeartbeatReply> {
    match message {
        Wire::Heartbeat(BLEMessage { msg: HeartbeatMsg::Reply(reply), .. }) => Some(reply),
        _ => None,
    }
}
