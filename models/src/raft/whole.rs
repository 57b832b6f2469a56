//! The lenses `message`, `persistence` and `detailed` over the model's state.

use super::state::{NodeState, Role, State};
use crate::presets::{Detail, Whole};
use crate::{KeyWriter, StableHasher};

impl Whole for State {
    fn digest(&self, detail: Detail, hasher: &mut StableHasher) {
        let more = |at| if detail == Detail::Detailed { buffers(self.node(at)) } else { 0 };
        detail.digest_replicas(self, more, hasher);
    }
}

/// Messages that wait for the disk, reads that wait for a quorum, and the votes and acknowledgments counted
/// so far.
fn buffers(node: &NodeState) -> u64 {
    let mut key = KeyWriter::default();
    key.put((node.pending.len() + node.held.len() - node.freed) as u64, 2);
    key.put(node.reads.len() as u64, 2).put(node.votes, 8);
    if node.role == Role::Leader {
        for matched in &node.matched {
            key.put(node.length().saturating_sub(*matched).into(), 2);
        }
    }
    key.code()
}
