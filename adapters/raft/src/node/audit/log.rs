//! Checks of replication and commits. They read fields that releases before 0.6 lack.

use super::{GROUPS, HEARTBEATS, PERSISTED, PROMPT};
use crate::extras::group_of;
use crate::node::Node;
use raft::Progress;
use raft::eraftpb::MessageType;

impl Node {
    /// Checks a leader after a follower's response. `committed` is its commit index from before.
    pub(super) fn audit_answer(&mut self, kind: MessageType, follower: u64, committed: u64) {
        if kind == MessageType::MsgHeartbeatResponse {
            self.audit_catching_up(follower);
        }
        if self.raft.raft.group_commit() && self.raft.raft.raft_log.committed > committed {
            self.audit_groups();
        }
    }

    /// The crate documents these invariants of `RaftLog`. Breaking them rarely loses a commit, so check them
    /// directly.
    pub(crate) fn audit_persisted(&mut self) {
        let log = &self.raft.raft.raft_log;
        self.audit.require(
            log.persisted < log.unstable.offset,
            PERSISTED,
            "takes replaced entries for persisted",
        );
        let is_in_place = log.unstable.entries.first().is_none_or(|first| first.index == log.unstable.offset);
        self.audit.require(is_in_place, PERSISTED, "is about to write entries that a snapshot has replaced");
    }

    /// After a tick of a leader. A smaller configuration can complete a quorum without any new answer.
    pub(super) fn audit_backlog(&mut self) {
        let raft = &self.raft.raft;
        let conf = self.image.borrow().conf.0;
        if !raft.promotable() {
            return;
        }
        let last = raft.raft_log.last_index();
        if raft.raft_log.committed < last && !raft.group_commit() {
            let is_due = conf.is_quorum(self.voters(|voter| voter.matched == last));
            self.audit.require(!is_due, PROMPT, "does not commit what a majority has");
        }
        if self.is_sole_voter() && !conf.is_joint() {
            self.audit.require(raft.pending_read_count() == 0, PROMPT, "lets reads wait for nobody");
        }
    }

    /// Checks an operator's call. [`Self::audit_groups`] trusts the crate's commit groups, so this verifies
    /// them.
    pub(crate) fn audit_call(&mut self, operation: &str, peer: u64) {
        match operation {
            "snapshot-lost" => self.audit_snapshot_report(peer),
            "group" => {
                let mut nodes = self.raft.raft.prs().iter();
                let is_noted = nodes.all(|(id, progress)| progress.commit_group_id == group_of(*id));
                self.audit.require(is_noted, GROUPS, "forgets the group of a node");
            }
            _ => {}
        }
    }

    /// Operators assign the groups 1 and 2.
    fn audit_groups(&mut self) {
        let committed = self.raft.raft.raft_log.committed;
        let holders = self.voters(|voter| voter.matched >= committed);
        let groups = [1, 2].map(|group| self.voters(|voter| voter.commit_group_id == group));
        let spans = groups.iter().all(|group| *group == 0 || group & holders != 0);
        self.audit.require(spans, GROUPS, "commits what only one group has");
    }

    /// The voters whose progress matches, as a bit set.
    fn voters(&self, predicate: impl Fn(&Progress) -> bool) -> u64 {
        let conf = self.image.borrow().conf.0;
        let nodes = self
            .raft
            .raft
            .prs()
            .iter()
            .filter(|(_, progress)| predicate(progress))
            .map(|(id, _)| (id - 1) as u8);
        nodes.filter(|node| conf.has_voter(*node)).fold(0, |set, node| set | 1 << node)
    }

    /// Without new requests, only the answer to a heartbeat makes a leader send lost entries again.
    fn audit_catching_up(&mut self, follower: u64) {
        let raft = &self.raft.raft;
        let Some(progress) = raft.prs().get(follower) else { return };
        let lags = progress.matched < raft.raft_log.last_index() && !progress.is_paused();
        let has_entries = progress.next_idx >= raft.raft_log.first_index() && !raft.store().has_work();
        let is_served = raft.msgs.iter().any(|sent| sent.to == follower);
        self.audit.require(
            !(lags && has_entries) || is_served,
            HEARTBEATS,
            "sends nothing to a follower that lags",
        );
    }
}
