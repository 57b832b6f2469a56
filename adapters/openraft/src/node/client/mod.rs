//! Requests of clients and operators.
//!
//! A client writes with `Raft::client_write` and reads with `Raft::get_read_log_id`, at whichever node it is
//! told: one that does not lead refuses, and the client asks again elsewhere. It hears what the library
//! answers; a read once the node has applied what it is to have seen. Errors are told to nobody, since a call
//! that came twice may have taken effect: of a call that comes twice the registers know.

mod bugs;

use super::{Node, elect, read_floor};
use crate::command::{Action, Command};
use crate::image::{Image, lock};
use crate::message::Wire;
use crate::types::Vote;
use misrule_world::{Answer, Call, Context, Keyed};
use openraft::{ChangeMembers, EmptyNode, LogIdOptionExt};
use std::sync::{Arc, Mutex};

/// What became of a call.
#[derive(Clone, Copy, Debug)]
enum Outcome {
    Answer(Answer),
    /// A read of this key is allowed once so many entries are applied.
    Read(u8, u64),
    /// Only planted bugs use this.
    Guess(bugs::Guess),
}

/// Outcomes that clients have not heard of.
#[derive(Clone, Debug)]
pub(crate) struct Outcomes {
    open: Arc<Mutex<Vec<(Call, Outcome)>>>,
    /// The vote with which the node leads on since it started, and how many entries it had then.
    leads_on: Option<(Vote, u64)>,
}

impl Outcomes {
    /// None, of a node that starts with this image. A leader leads on, and knows of no commit that it has not
    /// kept: the library leaves it to its user to answer no read by then (see
    /// `RaftLogStorage::save_committed`).
    pub(crate) fn new(image: &Image, me: u64, reads_at_once: bool) -> Self {
        let own = image.vote.filter(|vote| vote.committed && vote.leader_id.node_id == me && !reads_at_once);
        Self { open: Arc::default(), leads_on: own.map(|vote| (vote, image.length())) }
    }

    fn tell(&self, call: Call, outcome: Outcome) {
        lock(&self.open).push((call, outcome));
    }

    /// How many entries are to be applied, at the least, before a read is answered that is asked now. That
    /// stays so when the node leads no more: what it was allowed to read then is no fresher.
    fn least(&self, image: &Image) -> u64 {
        self.leads_on.filter(|(vote, _)| image.vote == Some(*vote)).map_or(0, |(_, length)| length)
    }
}

impl Node {
    /// Somebody asks this node for an operation of [`workload`](crate::workload::workload).
    pub(crate) fn request(&mut self, operation: &str, argument: u32, call: Option<Call>) {
        let raft = self.raft.clone();
        let id = u64::from(argument) + 1;
        match operation {
            "put" => self.command(Command { action: Action::Put, argument, call }),
            "cas" => self.command(Command { action: Action::Cas, argument, call }),
            "get" => self.read(Keyed::of(argument).key, call),
            // What a node that has stopped says is told by its metrics.
            "snapshot" => self.call("snapshot", async move { drop(raft.trigger().snapshot().await) }),
            "elect" => self.call("elect", elect(raft)),
            "add-learner" => {
                self.call("change", async move { drop(raft.add_learner(id, EmptyNode {}, false).await) });
            }
            "remove-learner" => self.change(ChangeMembers::RemoveNodes([id].into()), false),
            "add-voter" => self.change(ChangeMembers::AddVoterIds([id].into()), true),
            "demote" => self.change(ChangeMembers::RemoveVoters([id].into()), true),
            "remove" => self.change(ChangeMembers::RemoveVoters([id].into()), false),
            _ => {
                let voters = (0..u64::from(u32::BITS)).filter(|at| argument & 1 << at != 0);
                self.change(ChangeMembers::ReplaceAllVoters(voters.map(|at| at + 1).collect()), false);
            }
        }
    }

    /// Asks for other members; with `retain`, voters that are left out stay as learners. The library goes
    /// through a joint configuration by itself where voters change, and what it refuses is not asked for
    /// again.
    fn change(&mut self, members: ChangeMembers<u64, EmptyNode>, retain: bool) {
        let raft = self.raft.clone();
        self.call("change", async move { drop(raft.change_membership(members, retain).await) });
    }

    fn command(&mut self, command: Command) {
        let raft = self.raft.clone();
        let outcomes = self.outcomes.clone();
        let image = self.store.image.clone();
        let answers = move || {
            let answer = lock(&image).registers.answered(command);
            command.call.zip(answer).map(|(call, answer)| outcomes.tell(call, Outcome::Answer(answer)))
        };
        if answers().is_none() {
            let bug_state = bugs::before_write(self, command);
            self.call("write", async move {
                if raft.client_write(command).await.is_ok() {
                    answers();
                }
                bugs::after_write(bug_state);
            });
        }
    }

    fn read(&mut self, key: u8, call: Option<Call>) {
        let Some(call) = call else { return };
        if bugs::intercepts_read(self, call, key) {
            return;
        }
        let raft = self.raft.clone();
        let outcomes = self.outcomes.clone();
        let least = outcomes.least(&lock(&self.store.image));
        self.call("read", async move {
            if let Some(upto) = read_floor(raft).await {
                outcomes.tell(call, Outcome::Read(key, upto.max(least)));
            }
        });
    }

    /// Tells clients what they can be told now.
    pub(crate) fn answer(&mut self, cx: &mut Context<Wire>) {
        let mut open = lock(&self.outcomes.open);
        if open.is_empty() {
            return;
        }
        let image = lock(&self.store.image);
        open.retain(|&(call, outcome)| {
            let answer = match outcome {
                Outcome::Answer(answer) => answer,
                Outcome::Read(_, upto) if image.applied.next_index() < upto => return true,
                Outcome::Read(key, _) => image.registers.get(key),
                Outcome::Guess(guess) if !guess.is_due(&image) => return true,
                Outcome::Guess(guess) => guess.answer,
            };
            cx.answer(call, answer);
            false
        });
    }
}
