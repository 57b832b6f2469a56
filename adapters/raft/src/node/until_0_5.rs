//! How a node processes a `Ready` until release 0.5. A `Ready` has one list of messages, and lasts until it
//! is applied.

use super::Node;
use crate::message::Wire;
use misrule_world::{Context, DiskError};
use raft::StateRole;

impl Node {
    /// Does what the crate asks for, in the order that its documentation prescribes: a leader sends at once,
    /// all others when everything is on the disk.
    pub(crate) fn process(&mut self, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let mut ready = self.raft.ready();
        let messages = std::mem::take(&mut ready.messages);
        let leads = self.raft.raft.state == StateRole::Leader;
        let (early, late) = if leads { (messages, Vec::new()) } else { (Vec::new(), messages) };
        self.send(early, cx);
        for state in &ready.read_states {
            self.confirm(state.index, &state.request_ctx);
        }
        if self.write(&ready.snapshot, &ready.entries, ready.hs.as_ref())? {
            self.sync(&ready.entries, ready.must_sync)?;
        }
        self.send(late, cx);
        self.to_apply.extend(ready.committed_entries.take().unwrap_or_default());
        self.raft.advance_append(ready);
        Ok(())
    }

    /// Nothing waits for a sync here.
    pub(crate) fn release(&mut self, _: &mut Context<Wire>) {}

    /// The model does not follow these releases, so reads are not recorded.
    pub(crate) fn watch_reads<T>(&mut self, call: impl FnOnce(&mut Self) -> T) -> T {
        call(self)
    }
}
