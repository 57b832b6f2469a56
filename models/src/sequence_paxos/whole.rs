//! The lenses `message`, `persistence` and `detailed` over the model's state.

use super::state::{NodeState, Promised, Role, State};
use crate::presets::{Detail, Whole};
use crate::{KeyWriter, StableHasher};

impl Whole for State {
    fn digest(&self, detail: Detail, hasher: &mut StableHasher) {
        let more = |at| {
            let it = self.node(at);
            let mut key = KeyWriter::default();
            // The model stores promise and log at once. Only a batch is accepted and not yet stored.
            if detail >= Detail::Persistence {
                key.put(it.batch.len() as u64, 2);
            }
            if detail == Detail::Detailed {
                buffers(it, &mut key);
            }
            key.code()
        };
        detail.digest_replicas(self, more, hasher);
    }
}

/// Proposals that wait for a leader, and the promises and acknowledgments counted so far.
fn buffers(node: &NodeState, key: &mut KeyWriter) {
    key.put(node.buffered.len() as u64, 2).put(node.cached.is_some().into(), 1).put(node.hole.into(), 1);
    if node.role == Role::Leader {
        for (promise, accepted) in node.leading.promises.iter().zip(&node.leading.accepted).take(16) {
            key.put(matches!(promise, Promised::Yes(_)).into(), 1);
            key.put(node.log.len().saturating_sub(*accepted).into(), 2);
        }
    }
}
