//! Reads that do not go into the log (thesis, section 6.4).
//!
//! A leader that has committed an entry of its term records its commit index for each read, and then checks
//! that it still leads. Its heartbeats carry the newest read, and a reply counts for that read and all
//! earlier ones. Replies from a quorum prove that the node still led after the read arrived, so no other node
//! can have committed more by then.
//!
//! With a lease (section 6.4.1), the leader skips this check and relies on time. The model has no time, so it
//! allows the read, and the property `reads-never-stale` checks the result.

use super::rules::Reads;
use super::state::{NodeState, Read, Role, State};
use super::{Action, Raft};
use crate::NodeId;

type Taken = Result<(), &'static str>;

impl State {
    /// Whether a leader has confirmed a stale read.
    pub fn has_stale_read(&self) -> bool {
        self.marks.read_stale
    }
}

impl NodeState {
    /// The newest pending read, which heartbeats carry; 0 if there is none.
    pub(super) fn newest_read(&self) -> u32 {
        self.reads.last().map_or(0, |read| read.number)
    }

    pub(super) fn has_read(&self, number: u32) -> bool {
        self.reads.iter().any(|read| read.number == number)
    }

    /// Counts a heartbeat reply from `from` toward the read `number` and all earlier reads.
    pub(super) fn acknowledge_reads(&mut self, from: NodeId, number: u32) {
        let end = self.reads.iter().position(|read| read.number == number).map_or(0, |at| at + 1);
        for read in &mut self.reads[..end] {
            read.acknowledged |= 1 << from;
        }
    }
}

impl Raft {
    pub(super) fn has_reads(&self) -> bool {
        self.rules.reads != Reads::Off
    }

    /// Whether a leader may take reads: it has committed an entry of its term, and so knows all that was
    /// committed before.
    pub(super) fn may_read(&self, node: &NodeState) -> bool {
        let knows = !self.rules.read_in_own_term || node.term_at(node.commit) == Some(node.term);
        self.has_reads() && node.role == Role::Leader && knows
    }

    pub(super) fn take_read(&self, state: &mut State, me: NodeId, number: u32) -> Taken {
        let floor = state.committed.len();
        let node = state.node_mut(me);
        if !self.may_read(node) {
            return Err("only a leader takes reads, once it has committed an entry of its term");
        }
        if number == 0 || node.has_read(number) {
            return Err("the read has no number, or waits already");
        }
        node.reads.push(Read { number, index: node.commit, acknowledged: 1 << me, floor });
        state.reads += u32::from(!self.is_open());
        Ok(())
    }

    /// Whether the leader may confirm the read now.
    pub(super) fn may_confirm(&self, node: &NodeState, read: &Read) -> bool {
        self.rules.reads == Reads::Lease || self.decides(node.configuration, read.acknowledged)
    }

    pub(super) fn confirm_read(&self, state: &mut State, me: NodeId, number: u32, index: u32) -> Taken {
        let node = state.node_mut(me);
        let Some(at) = node.reads.iter().position(|read| read.number == number) else {
            return Err("the node leads no more, or has not taken the read");
        };
        let read = node.reads[at];
        if read.index != index {
            return Err("the index is not the commit index at which the read was taken");
        }
        if !self.may_confirm(node, &read) {
            return Err("no quorum has said since the read came that it follows the leader");
        }
        node.reads.remove(at);
        state.marks.read = true;
        state.marks.read_stale |= index < read.floor;
        Ok(())
    }

    /// Appends a leader's enabled read actions in a bounded network.
    pub(super) fn read_actions(&self, state: &State, node: NodeId, reads_max: u32, out: &mut Vec<Action>) {
        let it = state.node(node);
        if state.reads < reads_max && self.may_read(it) {
            out.push(Action::TakeRead { node, read: state.reads + 1 });
        }
        let due = it.reads.iter().filter(|read| self.may_confirm(it, read));
        out.extend(due.map(|read| Action::ConfirmRead { node, read: read.number, index: read.index }));
    }

    /// Whether a leader in a bounded network sends `Heartbeat` messages: the rules use them, or a read is
    /// pending.
    pub(super) fn sends_heartbeats(&self, leader: &NodeState) -> bool {
        self.rules.heartbeats || !leader.reads.is_empty()
    }
}

#[cfg(test)]
mod tests;
