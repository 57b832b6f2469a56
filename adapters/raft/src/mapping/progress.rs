//! What a node is after a step, what its disk has, and what it took, committed and applied on the way.

use super::messages::to_entry;
use super::{Events, Known, Steps};
use crate::steps::Turn;
use crate::system::Raft;
use crate::view::View;
use misrule_models::raft::Action;
use misrule_models::{Event, NodeId};
use misrule_world::{Choice, DiskOperation, Input, Seen};
use raft::StateRole;
use raft::eraftpb::MessageType;

impl Steps {
    /// What the node is by it, what its disk has, and what it knows to be committed.
    pub(super) fn became(
        &self,
        seen: &Seen<'_, Raft>,
        me: NodeId,
        before: Known,
        view: &View,
        out: &mut Events,
    ) {
        let now = view.state;
        let won =
            was_sent(seen, &[MessageType::MsgRequestPreVoteResponse]) && now.role == StateRole::Candidate;
        let restarts = matches!(seen.choice, Choice::Restart { .. });
        let synced = seen.operations.contains(&DiskOperation::Sync);
        let led_it = before.leads() && now.term == before.term;
        if won && before.role == StateRole::PreCandidate {
            out.push(Event::Action(Action::Timeout { node: me }));
        }
        if now.leads() && !led_it {
            // Who votes alone leads at once. Its vote is on its disk at the end of the step only, and what it has sent
            // by then nobody may count. If its disk fails, its next start tells what was stored.
            if now.term > before.term && (synced || now.halted) {
                out.push(Event::Action(Action::Persist { node: me }));
            }
            out.push(Event::Action(Action::BecomeLeader { node: me }));
        } else if !before.leads() && steps_down(seen, before, view) {
            out.push(Event::Action(Action::StepDown { node: me }));
        }
        let leads_on = !restarts && (now.leads() || led_it);
        if synced && !leads_on {
            out.push(Event::Action(Action::Persist { node: me }));
        }
        if restarts {
            if self.membership {
                out.push(Event::Action(Action::Reconfigure { node: me, index: applied(view) }));
            }
        } else if leads_on {
            let is_asked = matches!(seen.input, Some(Input::Request { .. }));
            let behind = if !led_it {
                // Its empty entry is the model's own, unless the log ends in this term: a crash of a lone voter
                // may keep the entry and lose the term.
                before.last + u64::from(view.image.borrow().term(before.last) != Some(now.term))
            } else if is_asked || was_sent(seen, &[MessageType::MsgPropose]) {
                asked_last(view)
            } else {
                before.last
            };
            led_on(me, before, view, behind, synced, out);
        } else {
            followed(seen, me, before, view, out);
        }
    }
}

/// Whether the step delivered a message of one of these kinds.
fn was_sent(seen: &Seen<'_, Raft>, kinds: &[MessageType]) -> bool {
    matches!(seen.input, Some(Input::Message { message, .. }) if kinds.contains(&message.msg_type))
}

fn is_led(seen: &Seen<'_, Raft>) -> bool {
    was_sent(seen, &[MessageType::MsgAppend, MessageType::MsgHeartbeat, MessageType::MsgSnapshot])
}

/// Whether the node follows, in its term, and no message of a leader has told it to.
pub(super) fn steps_down(seen: &Seen<'_, Raft>, before: Known, view: &View) -> bool {
    let restarts = matches!(seen.choice, Choice::Restart { .. });
    let followed = before.role == StateRole::Follower;
    let follows = view.state.role == StateRole::Follower && view.state.term == before.term;
    follows && !followed && !restarts && !is_led(seen)
}

/// Up to where the node has applied its log, or had before it was started.
pub(super) fn applied(view: &View) -> u32 {
    view.state.applied.max(view.image.borrow().conf.1) as u32
}

/// A leader that has more entries than before has taken them; others have passed them on or dropped them. What it appended
/// after it had applied a change comes later.
pub(super) fn proposed(me: NodeId, before: Known, view: &View, out: &mut Events) {
    if before.leads() {
        take(me, view, before.last, asked_last(view), out);
    }
}

/// The last entry of those that a leader was asked to take.
fn asked_last(view: &View) -> u64 {
    view.image.borrow().step.turns.first().map_or(view.state.last, |turn| turn.last)
}

/// A leader takes the entries behind one index, up to another.
fn take(me: NodeId, view: &View, behind: u64, last: u64, out: &mut Events) {
    let image = view.image.borrow();
    let known = image.entries.partition_point(|entry| entry.index <= behind);
    let new = image.entries[known..].iter().take_while(|entry| entry.index <= last);
    out.extend(new.map(|entry| Event::Action(Action::Propose { node: me, value: to_entry(entry).value })));
}

/// What a leader committed and applied, change by change, when its disk was synced, and what it appended by itself then,
/// behind an index: the end of a joint configuration.
fn led_on(me: NodeId, before: Known, view: &View, behind: u64, synced: bool, out: &mut Events) {
    let step = &view.image.borrow().step;
    let (mut commit, mut last, mut syncs) = (before.commit, behind, 0);
    let advance = |is_more: bool| is_more.then_some(Event::Action(Action::AdvanceCommit { node: me }));
    let persist = |is_more: bool| is_more.then_some(Event::Action(Action::Persist { node: me }));
    for (turn, turns) in split(&step.turns).0.iter().zip(1..) {
        take(me, view, last, turn.last, out);
        out.extend(persist(turn.syncs > syncs));
        let (known, then) = turn.commit;
        out.extend(advance(known > commit));
        out.push(Event::Action(Action::Reconfigure { node: me, index: turn.index as u32 }));
        out.extend(advance(then > known));
        read(me, view, turns, out);
        (commit, last, syncs) = (then, last.max(turn.last), turn.syncs);
    }
    // A sync that fails is a sync of the step too.
    let is_synced = step.syncs > syncs || synced && syncs == 0;
    out.extend(persist(is_synced && view.state.unsynced));
    take(me, view, last, view.state.last, out);
    out.extend(persist(is_synced && !view.state.unsynced));
    out.extend(advance(view.state.commit > commit));
}

/// The changes that a leader applied until it stepped down, and those after.
fn split(turns: &[Turn]) -> (&[Turn], &[Turn]) {
    turns.split_at(turns.iter().position(|turn| turn.leaves).map_or(turns.len(), |at| at + 1))
}

/// A leader steps down. A later change of the same step may make it a voter again.
pub(super) fn stepped_down(me: NodeId, view: &View, out: &mut Events) {
    out.push(Event::Action(Action::StepDown { node: me }));
    reconfigured(me, split(&view.image.borrow().step.turns).1, out);
}

fn reconfigured(me: NodeId, turns: &[Turn], out: &mut Events) {
    out.extend(
        turns.iter().map(|it| Event::Action(Action::Reconfigure { node: me, index: it.index as u32 })),
    );
}

/// What a leader did with reads when it had applied so many changes in the step.
pub(super) fn read(me: NodeId, view: &View, turns: usize, out: &mut Events) {
    let step = &view.image.borrow().step;
    out.extend(step.reads.iter().filter(|read| read.turns == turns).map(|read| {
        Event::Action(match read.confirmed {
            None => Action::TakeRead { node: me, read: read.number },
            Some(index) => Action::ConfirmRead { node: me, read: read.number, index: index as u32 },
        })
    }));
}

/// What a follower learned to be committed, and applied of it.
fn followed(seen: &Seen<'_, Raft>, me: NodeId, before: Known, view: &View, out: &mut Events) {
    if view.state.commit > before.commit && !is_led(seen) {
        out.push(Event::Action(Action::LearnCommit { node: me, index: view.state.commit as u32 }));
    }
    reconfigured(me, &view.image.borrow().step.turns, out);
}
