//! Batches: the crate takes several inputs before one `ready`.

use super::Node;
use crate::image::Change;
use crate::message::Wire;
use misrule_world::{Batches, Context};

impl Node {
    /// Leaves the next `ready` to the end of the batch, if there is to be one.
    pub(crate) fn defers(&mut self, batches: Batches, cx: &mut Context<Wire>) -> bool {
        // A sole voter leads as soon as it campaigns, and the crate requires all writes to be durable by
        // then.
        let may_wait = batches.is_on() && !self.halted && !self.is_sole_voter() && self.raft.has_ready();
        if !may_wait || !batches.defers(cx) {
            return false;
        }
        self.draw_timeout(cx);
        // Checkers read the log from the image, so copy the crate's unstable log there.
        let raft = &self.raft.raft;
        let unstable = &raft.raft_log.unstable;
        let mut image = self.image.borrow_mut();
        if let Some(snapshot) = &unstable.snapshot {
            image.apply(Change::Restore(snapshot));
        }
        image.apply(Change::Entries(&unstable.entries));
        let known = self.batch.replace(raft.msgs.len()).unwrap_or(0);
        image.step.batched.extend(raft.msgs.iter().skip(known).cloned());
        true
    }
}
