//! Checks that servers leave a working leader alone. A recovery cannot see that: each of many leaders lasts long
//! enough to decide something.

use crate::message::Wire;
use misrule_goals::always;
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::ballot_leader_election::{BLEMessage, HeartbeatMsg, HeartbeatReply};

/// What one server has heard in its last two rounds of heartbeats.
pub(crate) struct Election {
    /// The servers that an election needs. They are enough to decide too.
    quorum: usize,
    round: u32,
    replies: Vec<HeartbeatReply>,
    before: Vec<HeartbeatReply>,
}

impl Election {
    pub(crate) fn new(quorum: usize) -> Self {
        Self { quorum, round: 1, replies: Vec::new(), before: Vec::new() }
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
    pub(crate) fn sends(&self, message: &Wire) {
        let Some(own) = reply(message).filter(|own| !own.happy) else { return };
        let has_leader = if own.leader == own.ballot {
            self.before.iter().filter(|reply| reply.leader == own.ballot).count() + 1 >= self.quorum
        } else {
            self.before.iter().any(|reply| reply.ballot == own.leader && reply.happy)
        };
        always!("working-leader-stays", !has_leader);
    }
}

fn reply(message: &Wire) -> Option<&HeartbeatReply> {
    match message {
        Wire::Heartbeat(BLEMessage { msg: HeartbeatMsg::Reply(reply), .. }) => Some(reply),
        _ => None,
    }
}
