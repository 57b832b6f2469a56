//! Maps a node's progress in a step: role changes, syncs, proposals, commits and configuration changes.

use super::messages::to_entry;
use super::{Events, Known, Steps};
use crate::steps::AppliedConfChange;
use crate::system::Raft;
use crate::view::View;
use misrule_models::raft::Action;
use misrule_models::{Event, NodeId};
use misrule_world::{Choice, DiskOperation, Input, Seen};
use raft::StateRole;
use raft::eraftpb::MessageType;

impl Steps {
    /// Maps the node's change of role, its sync, and its new commit index.
    pub(super) fn map_progress(
        &self,
        seen: &Seen<'_, Raft>,
        me: NodeId,
        before: Known,
        view: &View,
        out: &mut Events,
    ) {
        let now = view.state;
        let won =
            received(seen, &[MessageType::MsgRequestPreVoteResponse]) && now.role == StateRole::Candidate;
        let restarts = matches!(seen.choice, Choice::Restart { .. });
        let synced = seen.operations.contains(&DiskOperation::Sync);
        let led_this_term = before.leads() && now.term == before.term;
        if won && before.role == StateRole::PreCandidate {
            out.push(Event::Action(Action::Timeout { node: me }));
        }
        if now.leads() && !led_this_term {
            // A sole voter leads at once. Its vote reaches the disk only at the end of the step, and no node
            // may count on its messages before that. If its disk fails, its restart shows what was stored.
            if now.term > before.term && (synced || now.halted) {
                out.push(Event::Action(Action::Persist { node: me }));
            }
            out.push(Event::Action(Action::BecomeLeader { node: me }));
        } else if !before.leads() && steps_down(seen, before, view) {
            out.push(Event::Action(Action::StepDown { node: me }));
        }
        let leads_on = !restarts && (now.leads() || led_this_term);
        if synced && !leads_on {
            out.push(Event::Action(Action::Persist { node: me }));
        }
        if restarts {
            if self.membership {
                out.push(Event::Action(Action::Reconfigure { node: me, index: applied(view) }));
            }
        } else if leads_on {
            let is_asked = matches!(seen.input, Some(Input::Request { .. }));
            let after = if !led_this_term {
                // The model appends the new leader's empty entry itself, unless the log already ends in this
                // term: a crash of a sole voter may keep the entry and lose the term.
                before.last + u64::from(view.image.borrow().term(before.last) != Some(now.term))
            } else if is_asked || received(seen, &[MessageType::MsgPropose]) {
                last_proposed(view)
            } else {
                before.last
            };
            map_leader(me, before, view, after, synced, out);
        } else {
            map_follower(seen, me, before, view, out);
        }
    }
}

/// Whether the step delivered a message of one of these kinds.
fn received(seen: &Seen<'_, Raft>, kinds: &[MessageType]) -> bool {
    matches!(seen.input, Some(Input::Message { message, .. }) if kinds.contains(&message.msg_type))
}

fn is_from_leader(seen: &Seen<'_, Raft>) -> bool {
    received(seen, &[MessageType::MsgAppend, MessageType::MsgHeartbeat, MessageType::MsgSnapshot])
}

/// Whether the node became a follower within its term, without a message from a leader.
pub(super) fn steps_down(seen: &Seen<'_, Raft>, before: Known, view: &View) -> bool {
    let restarts = matches!(seen.choice, Choice::Restart { .. });
    let followed = before.role == StateRole::Follower;
    let follows = view.state.role == StateRole::Follower && view.state.term == before.term;
    follows && !followed && !restarts && !is_from_leader(seen)
}

/// The last index that the node has applied. A configuration change from before its restart counts too.
pub(super) fn applied(view: &View) -> u32 {
    view.state.applied.max(view.image.borrow().conf.1) as u32
}

/// Maps a proposal. Only a leader appends it; other nodes forward or drop it. Entries that the leader
/// appended after applying a configuration change are mapped later.
pub(super) fn proposed(me: NodeId, before: Known, view: &View, out: &mut Events) {
    if before.leads() {
        propose_entries(me, view, before.last, last_proposed(view), out);
    }
}

/// The index of the last entry that the leader appended for the step's proposal.
fn last_proposed(view: &View) -> u64 {
    view.image.borrow().step.conf_changes.first().map_or(view.state.last, |change| change.last)
}

/// Proposes the leader's entries after the index `after`, up to `last`.
fn propose_entries(me: NodeId, view: &View, after: u64, last: u64, out: &mut Events) {
    let image = view.image.borrow();
    let known = image.entries.partition_point(|entry| entry.index <= after);
    let new = image.entries[known..].iter().take_while(|entry| entry.index <= last);
    out.extend(new.map(|entry| Event::Action(Action::Propose { node: me, value: to_entry(entry).value })));
}

/// Maps a leader's commits, syncs and configuration changes in their order. The entries after the index
/// `after` are those that it appended by itself, to end a joint configuration.
fn map_leader(me: NodeId, before: Known, view: &View, after: u64, synced: bool, out: &mut Events) {
    let step = &view.image.borrow().step;
    let (mut commit, mut last, mut syncs) = (before.commit, after, 0);
    let advance = |is_more: bool| is_more.then_some(Event::Action(Action::AdvanceCommit { node: me }));
    let persist = |is_more: bool| is_more.then_some(Event::Action(Action::Persist { node: me }));
    for (change, conf_changes) in split(&step.conf_changes).0.iter().zip(1..) {
        propose_entries(me, view, last, change.last, out);
        out.extend(persist(change.syncs > syncs));
        let (known, then) = change.commit;
        out.extend(advance(known > commit));
        out.push(Event::Action(Action::Reconfigure { node: me, index: change.index as u32 }));
        out.extend(advance(then > known));
        read(me, view, conf_changes, out);
        (commit, last, syncs) = (then, last.max(change.last), change.syncs);
    }
    // A sync that fails is a sync of the step too.
    let is_synced = step.syncs > syncs || synced && syncs == 0;
    out.extend(persist(is_synced && view.state.unsynced));
    propose_entries(me, view, last, view.state.last, out);
    out.extend(persist(is_synced && !view.state.unsynced));
    out.extend(advance(view.state.commit > commit));
}

/// The changes that a leader applied until it stepped down, and those after.
fn split(conf_changes: &[AppliedConfChange]) -> (&[AppliedConfChange], &[AppliedConfChange]) {
    conf_changes.split_at(
        conf_changes.iter().position(|change| change.leaves).map_or(conf_changes.len(), |at| at + 1),
    )
}

/// A leader steps down. A later change of the same step may make it a voter again.
pub(super) fn stepped_down(me: NodeId, view: &View, out: &mut Events) {
    out.push(Event::Action(Action::StepDown { node: me }));
    reconfigured(me, split(&view.image.borrow().step.conf_changes).1, out);
}

fn reconfigured(me: NodeId, conf_changes: &[AppliedConfChange], out: &mut Events) {
    out.extend(
        conf_changes.iter().map(|it| Event::Action(Action::Reconfigure { node: me, index: it.index as u32 })),
    );
}

/// Maps the reads that a leader accepted or confirmed after exactly `conf_changes` changes in this step.
pub(super) fn read(me: NodeId, view: &View, conf_changes: usize, out: &mut Events) {
    let step = &view.image.borrow().step;
    out.extend(step.reads.iter().filter(|read| read.conf_changes == conf_changes).map(|read| {
        Event::Action(match read.confirmed {
            None => Action::TakeRead { node: me, read: read.number },
            Some(index) => Action::ConfirmRead { node: me, read: read.number, index: index as u32 },
        })
    }));
}

/// Maps a follower's new commit index, and the configuration changes that it applied.
fn map_follower(seen: &Seen<'_, Raft>, me: NodeId, before: Known, view: &View, out: &mut Events) {
    if view.state.commit > before.commit && !is_from_leader(seen) {
        out.push(Event::Action(Action::LearnCommit { node: me, index: view.state.commit as u32 }));
    }
    reconfigured(me, &view.image.borrow().step.conf_changes, out);
}
