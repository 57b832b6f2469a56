//! Finds entries that a crash between two writes removed before any view showed them as committed.
//!
//! A leader may commit an entry, tell its followers, and crash while it trims its log, all in one step. The
//! checker learns of that commit only from a follower, after the leader may have restarted.

use crate::cluster::{Cluster, Node};
use misrule_models::presets::Members;
use misrule_models::{NodeId, Replicas};

/// An uncommitted entry on the disk of a node that then crashed inside a step.
#[derive(Clone, Copy, Debug)]
struct DurableEntry {
    node: NodeId,
    index: u64,
    hash: u64,
    /// The term on that disk. No leader of an earlier term can have replaced the entry.
    term: u64,
    /// The members that the node knew before the crash.
    members: Members,
}

/// All such entries whose index is not yet committed.
#[derive(Debug, Default)]
pub(super) struct LostEntries {
    held: Vec<DurableEntry>,
}
misrule_world::clone_in_place!(LostEntries { held });

impl LostEntries {
    pub(super) fn reset(&mut self) {
        self.held.clear();
    }

    /// Remembers the durable entries after the index `committed` of a node that has crashed inside a step.
    pub(super) fn interrupt(&mut self, node: NodeId, known: &Node, committed: u64) {
        let disk = &known.replica.durable;
        let members = known.replica.members;
        let held = |index| DurableEntry { node, index, hash: known.at(index), term: disk.term, members };
        self.held.extend((committed + 1..=disk.length).map(held));
    }

    /// Forgets the entries that a node still has when it starts.
    pub(super) fn start(&mut self, node: NodeId, known: &Node) {
        self.held.retain(|held| held.node != node || !known.agrees(held.index, held.hash));
    }

    /// The node whose loss leaves the newest committed entry without a quorum. `witness` has just run.
    #[inline]
    pub(super) fn losing_node(
        &mut self,
        cluster: &Cluster,
        witness: NodeId,
        committed: u64,
    ) -> Option<NodeId> {
        if self.held.iter().all(|held| held.index > committed) {
            return None;
        }
        let replica = cluster.replica(witness);
        let hash = cluster.nodes[usize::from(witness)].at(committed);
        let stored = cluster.storing(committed, hash);
        // Only the leader knew by which members it committed, so all candidates for that must agree.
        let members = cluster.all().map(|node| cluster.replica(node).members);
        let mut members = members.chain(self.held.iter().map(|held| held.members));
        let lacks_quorum =
            replica.commit == committed && members.all(|members| !cluster.commits(members, stored));
        let losing_node = self.held.iter().find(|held| {
            // The witness may have compacted the entry at once, which hides its hash.
            let is_same = held.index == committed && (held.hash == hash || hash == 0);
            let was_final = is_same && held.term >= replica.term;
            lacks_quorum && was_final && stored & 1 << held.node == 0
        });
        let losing_node = losing_node.map(|held| held.node);
        self.held.retain(|held| held.index > committed);
        losing_node
    }
}
