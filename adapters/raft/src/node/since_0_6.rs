//! How a node processes a ready from release 0.6 on: some messages wait for the disk.

use super::{FLUSH, Flush, Node};
use crate::image::Change;
use crate::message::Wire;
use misrule_world::{Context, DiskError};
use raft::eraftpb::{HardState, MessageType};
use raft::{Ready, StateRole};

impl Node {
    /// Does what the crate asks for, in the order that its documentation prescribes.
    pub(crate) fn process(&mut self, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let mut ready = self.raft.ready();
        self.send(ready.take_messages(), cx);
        for state in ready.take_read_states() {
            self.confirm(state.index, &state.request_ctx);
        }
        let has_written = self.write(ready.snapshot(), ready.entries(), ready.hs())?;
        self.to_apply.extend(ready.take_committed_entries());
        if self.options.flush != Flush::AtOnce {
            return self.hold(ready, cx);
        }
        if has_written {
            self.sync(ready.entries(), ready.must_sync())?;
        }
        self.send(ready.take_persisted_messages(), cx);
        let mut light = self.raft.advance_append(ready);
        // Write the commit index before applying the entries. The crate does not require a sync for it.
        if let Some(commit) = light.commit_index() {
            let hard = HardState { commit, ..self.image.borrow().hard.clone() };
            self.raft.mut_store().write(Change::Hard(&hard))?;
        }
        self.send(light.take_messages(), cx);
        self.to_apply.extend(light.take_committed_entries());
        Ok(())
    }

    /// Leaves the sync to a local step. The messages of this `Ready` also wait for all earlier unsynced
    /// writes.
    fn hold(&mut self, mut ready: Ready, cx: &mut Context<Wire>) -> Result<(), DiskError> {
        let must_sync = ready.must_sync() || self.unsynced.is_some();
        let is_urgent = !ready.snapshot().is_empty() && self.options.flush == Flush::Later;
        let messages = ready.take_persisted_messages();
        let mut image = self.image.borrow_mut();
        image.step.held += messages.len();
        image.held.extend(messages);
        drop(image);
        self.unsynced = Some(ready.number());
        self.raft.advance_append_async(ready);
        if must_sync && !is_urgent {
            cx.enable_local(FLUSH);
            return Ok(());
        }
        if must_sync {
            self.raft.mut_store().sync()?;
        }
        self.release(cx);
        Ok(())
    }

    /// After a sync: sends the messages that waited for it, and notifies the crate.
    pub(crate) fn release(&mut self, cx: &mut Context<Wire>) {
        let Some(number) = self.unsynced.take() else { return };
        let held = std::mem::take(&mut self.image.borrow_mut().held);
        self.send(held, cx);
        self.raft.on_persist_ready(number);
        self.audit_persisted();
        self.report_applied();
    }

    /// Calls into the crate. If the node stays leader, records the reads that the call accepted and
    /// confirmed.
    pub(crate) fn watch_reads<T>(&mut self, call: impl FnOnce(&mut Self) -> T) -> T {
        let raft = &self.raft.raft;
        let before = (raft.state, raft.term);
        // The call appends confirmed local reads to `read_states`, and confirmed forwarded reads to `msgs`.
        let own = raft.read_states.len();
        let sent = raft.msgs.len();
        let result = call(self);
        let raft = &self.raft.raft;
        if before == (StateRole::Leader, raft.term) && raft.state == StateRole::Leader {
            let own = raft.read_states[own..].iter().map(|read| (&read.request_ctx[..], read.index));
            let sent = raft.msgs[sent..].iter().filter(|sent| sent.msg_type == MessageType::MsgReadIndexResp);
            let others = sent.filter_map(|answer| Some((&answer.entries.first()?.data[..], answer.index)));
            let waiting = raft.read_only.read_index_queue.iter().map(Vec::as_slice);
            // The model identifies reads by their contexts. No client waits for a read without a context.
            let confirmed = own.chain(others).filter(|(context, _)| !context.is_empty());
            let waiting = waiting.filter(|context| !context.is_empty());
            self.image.borrow_mut().step.read(raft.term, confirmed, waiting);
        }
        result
    }
}
