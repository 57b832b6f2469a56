//! Requests of clients and operators.
//!
//! A client writes with `Raft::client_write` and reads with `Raft::get_read_log_id`, at the node that the
//! schedule picks. A node that does not lead refuses, and the client retries elsewhere. A read is answered
//! once the node has applied its read index. Clients hear of no errors, since another attempt of the same
//! call may have taken effect. The registers recognize repeated calls.

mod bugs;

use super::{Node, elect, read_floor};
use crate::command::{Action, Command};
use crate::image::{Image, lock};
use crate::message::Wire;
use crate::types::Vote;
use misrule_world::{Answer, Call, Context, Keyed};
use openraft::{ChangeMembers, EmptyNode, LogIdOptionExt};
use std::sync::{Arc, Mutex};

/// The result of a call.
#[derive(Clone, Copy, Debug)]
enum Outcome {
    Answer(Answer),
    /// A read of this key is allowed once this many entries are applied.
    Read(u8, u64),
    /// Only planted bugs use this.
    Guess(bugs::Guess),
}

/// Outcomes that clients have not heard of.
#[derive(Clone, Debug)]
pub(crate) struct Outcomes {
    open: Arc<Mutex<Vec<(Call, Outcome)>>>,
    /// If the node restarted as leader: its vote, and the length of its log at the restart.
    resumed_leadership: Option<(Vote, u64)>,
}

impl Outcomes {
    /// An empty queue for a node that starts with this image. A restarted leader keeps leading, but may have
    /// lost its latest commit index. The library expects its user to hold back reads until the leader has
    /// caught up (see `RaftLogStorage::save_committed`).
    pub(crate) fn new(image: &Image, me: u64, reads_at_once: bool) -> Self {
        let own = image.vote.filter(|vote| vote.committed && vote.leader_id.node_id == me && !reads_at_once);
        Self { open: Arc::default(), resumed_leadership: own.map(|vote| (vote, image.length())) }
    }

    fn push(&self, call: Call, outcome: Outcome) {
        lock(&self.open).push((call, outcome));
    }

    /// How many entries must be applied before the node answers a read that starts now. The bound stays if
    /// the node is deposed later, since that does not make its read index any fresher.
    fn min_applied(&self, image: &Image) -> u64 {
        self.resumed_leadership.filter(|(vote, _)| image.vote == Some(*vote)).map_or(0, |(_, length)| length)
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
            // These calls fail if the node has stopped, which its metrics show anyway.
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

    /// Changes the membership. With `retain`, removed voters stay as learners. If voters change, the library
    /// goes through a joint configuration by itself. A refused change is not retried.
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
            command.call.zip(answer).map(|(call, answer)| outcomes.push(call, Outcome::Answer(answer)))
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
        let min_applied = outcomes.min_applied(&lock(&self.store.image));
        self.call("read", async move {
            if let Some(upto) = read_floor(raft).await {
                outcomes.push(call, Outcome::Read(key, upto.max(min_applied)));
            }
        });
    }

    /// Sends clients the answers that are ready.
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
