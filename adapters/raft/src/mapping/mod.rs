//! Reads steps of the implementation as actions of the model.
//!
//! A step becomes these actions, in order: the input, the node's change of role, the sync of its disk, its
//! new commit index, and each message that it sent. The model checks each message against the node's state
//! after the sync. A message that leaves before the sync is noticed if the node crashes in between, because
//! the model then refuses its delivery.
//!
//! # Declared deviations
//!
//! Every mapping deviates at crash points. This one adds:
//!
//! | deviation | why |
//! | --- | --- |
//! | [`KEPT_UNSYNCED`] | with late flushes, a crash may keep any unsynced records that the contract allows, while the model's disk keeps all or none |
//! | [`DISK_REFUSED`] | a node whose disk refuses an operation does nothing until it is started again; no action describes how much of its last step reached the disk |
//!
//! # Ignored by declaration
//!
//! | ignored | why nothing of the model can change |
//! | --- | --- |
//! | [`LINKS`] | messages on links are not in an open model; a delivery carries its contents |
//! | [`QUIET`] | a tick or message after which the node is as it was, or a proposal that it did not take or passed on |
//! | [`NON_MEMBER`] | the crate ignores replies from non-members, as if they were lost |
//! | [`HALTED`] | see [`DISK_REFUSED`] |
//!
//! The model has no messages for the proposals and reads that a follower forwards; it sees only that the
//! leader accepts them. It identifies a read by its context, and follows the read until the leader confirms
//! it. One reply or configuration change may confirm several reads, so nodes record in `steps` which reads
//! they accepted and confirmed. The model does not see compaction either. It keeps whole logs, and the
//! mapping fills in compacted entries from the committed log. For a forwarded transfer and the reply to a
//! read, the model sees only the term.
//!
//! A message that waits for a late flush or for the end of a batch is checked when the node queues it. The
//! model cannot follow late flushes and batches together, because a sync then covers only a part of the
//! node's memory.
//!
//! A configuration change is an entry, and takes effect in a separate action. One step may commit, apply,
//! commit under the new configuration and append the end of a joint one, so nodes record in `steps` how far
//! they were at each change. If a sole voter becomes leader and syncs its vote in one step, the mapping puts
//! the sync first. The crate's real order is the reverse, and the model sees that order when they are
//! separate steps.
//!
//! Releases before 0.6 are not followed.

mod messages;
mod progress;

use crate::image::Image;
use crate::message::{Wire, node};
use crate::system::Raft;
use crate::view::{State as Known, View};
use messages::{BufferPool, to_entry, to_model};
use misrule_checks::raft::ReadFloors;
use misrule_models::raft::{
    self as model, Action, Envelope, LogEntry, Membership, Projection, Reads, Rules, State,
};
use misrule_models::{Event, Log, NodeId};
use misrule_world::{
    Batches, Choice, DiskOperation, Input, Keep, Mapping, Seen, Settings, Setup, SetupError, differ,
};
use progress::{proposed, read, stepped_down, steps_down};
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use std::cell::RefCell;

const LINKS: &str = "what happens to links and to messages on them";
const QUIET: &str = "a step after which the node is as it was";
const NON_MEMBER: &str = "an answer of a node that is no member";
const HALTED: &str = "what comes to a node whose disk has refused an operation";
const DISK_REFUSED: &str = "a node starts after its disk has refused an operation";
const KEPT_UNSYNCED: &str = "a node starts from a disk that has kept what was never synced";
const NO_MESSAGE: &str = "a message that the model does not have";

fn has_pre_vote(settings: &Settings) -> bool {
    settings.is_on("pre-vote")
}

/// The model of the cluster that the setup describes.
pub(crate) fn model(setup: &Setup) -> Result<model::Raft, SetupError> {
    let settings = &setup.settings;
    let rules = Rules {
        pre_vote: has_pre_vote(settings),
        check_quorum: settings.is_on("check-quorum"),
        late_flush: settings.word("flush") != "at-once" || Batches::are_on(settings),
        membership: match settings.word("membership") {
            "single" => Membership::Single,
            "joint" => Membership::Joint,
            _ => Membership::Off,
        },
        reads: if settings.word("reads") == "lease" { Reads::Lease } else { Reads::Index },
        ..Rules::crate_0_7()
    };
    let model = model::Raft::open(settings.integer("nodes") as NodeId, rules);
    let most = model::Raft::NODES_MAX;
    model.ok_or_else(|| SetupError::of_setting("nodes", format_args!("the model has at most {most} nodes")))
}

/// The mapping. It remembers the state of each node before the step.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    /// For a crashed node, `unsynced` says whether its disk has kept some unsynced writes.
    known: Vec<Known>,
    shadows: RefCell<Vec<Shadow>>,
    /// The node that the last deviation is about.
    deviates: Option<NodeId>,
    spare: BufferPool,
    pre_vote: bool,
    membership: bool,
    floors: ReadFloors,
    checks_answers: bool,
}
type Events = Vec<Event<Action>>;

impl Steps {
    pub(crate) fn new(setup: &Setup) -> Self {
        let membership = setup.settings.word("membership") != "off";
        Self {
            pre_vote: has_pre_vote(&setup.settings),
            membership,
            checks_answers: setup.settings.is_on("read-index"),
            ..Self::default()
        }
    }

    fn step(&mut self, seen: &Seen<'_, Raft>, me: NodeId, out: &mut Events) {
        let view = &seen.views[usize::from(me)];
        let before = self.known[usize::from(me)];
        if seen.died {
            return self.map_crash_point(seen, me, before, out);
        }
        self.known[usize::from(me)] = view.state;
        match seen.choice {
            Choice::Crash { keep, .. } => {
                self.known[usize::from(me)].unsynced &= keep != Keep::prefix(0);
                return out.push(Event::Action(Action::Crash { node: me }));
            }
            Choice::Restart { .. } if before.halted || before.unsynced => {
                self.deviates = Some(me);
                let deviation = if before.halted { DISK_REFUSED } else { KEPT_UNSYNCED };
                return out.push(Event::Deviation(deviation));
            }
            Choice::Restart { .. } => {
                out.push(Event::Action(Action::Restart { node: me, commit: view.state.commit as u32 }));
            }
            _ if before.halted => return out.push(Event::Ignored(HALTED)),
            _ => {
                self.map_input(seen, me, before, view, out);
                read(me, view, 0, out);
            }
        }
        if !before.halted && view.state.halted {
            map_unwritten(seen, me, before, view, out);
        }
        // A leader sends `TimeoutNow` before it appends entries of its own accord.
        map_sends(seen, me, view, true, &mut self.spare, out);
        self.map_progress(seen, me, before, view, out);
        map_sends(seen, me, view, false, &mut self.spare, out);
        // A leader sends its messages before it steps down.
        if before.leads() && steps_down(seen, before, view) {
            stepped_down(me, view, out);
        }
        if out.is_empty() {
            out.push(Event::Ignored(QUIET));
        }
    }

    /// The node starts an election, after a pre-vote if those are on.
    fn times_out(&self, me: NodeId, out: &mut Events) {
        if self.pre_vote {
            out.push(Event::Action(Action::PreVote { node: me }));
        }
        out.push(Event::Action(Action::Timeout { node: me }));
    }

    /// Maps the step's input.
    fn map_input(&mut self, seen: &Seen<'_, Raft>, me: NodeId, before: Known, view: &View, out: &mut Events) {
        match seen.input {
            Some(Input::Message { from, message }) => {
                map_message((*from, me), message, before, view, &mut self.spare, out);
                // A snapshot that the node has asked for brings its configuration, even if the log has that
                // entry.
                let index = message.get_snapshot().get_metadata().index;
                if self.membership
                    && before.wants_snapshot
                    && index > 0
                    && index == view.image.borrow().base()
                {
                    out.push(Event::Action(Action::Reconfigure { node: me, index: index as u32 }));
                }
            }
            // A sole voter reaches the next term without waiting for pre-votes.
            Some(Input::Timer(_) | Input::Request { .. }) if view.state.term > before.term => {
                self.times_out(me, out);
            }
            Some(Input::Timer(_) | Input::Request { .. }) if requests_pre_vote(seen, view) => {
                out.push(Event::Action(Action::PreVote { node: me }));
            }
            // The model has no actions for applying entries or reporting snapshots.
            Some(Input::Timer(_) | Input::Local(_)) => {}
            Some(Input::Request { .. }) => proposed(me, before, view, out),
            None => out.push(Event::Unmapped("a step of a node without an input")),
        }
    }

    /// Maps a step in which the node crashed, so its view is still the previous one. If it had synced its
    /// disk, other nodes may see the effects of the step. The messages that it sent are not checked.
    fn map_crash_point(&mut self, seen: &Seen<'_, Raft>, me: NodeId, before: Known, out: &mut Events) {
        if matches!(seen.choice, Choice::Restart { .. }) {
            return;
        }
        if seen.operations.contains(&DiskOperation::Sync) && !before.halted {
            match seen.input {
                Some(Input::Timer(_)) if !before.leads() => self.times_out(me, out),
                // Proposals are left out. Followers may have received the new entries, but only the restart
                // shows whether the leader has stored them.
                Some(Input::Message { from, message }) if message.msg_type != MessageType::MsgPropose => {
                    let votes = |(_, sent): &(NodeId, Wire)| {
                        sent.msg_type == MessageType::MsgRequestVoteResponse && !sent.reject
                    };
                    let is_accepted = match message.msg_type {
                        MessageType::MsgAppend => message.index >= before.commit && !before.wants_snapshot,
                        MessageType::MsgRequestVote => seen.sends.iter().any(votes),
                        _ => true,
                    };
                    out.extend(
                        to_model(message, &mut self.spare).map(|it| delivery((*from, me), it, is_accepted)),
                    );
                    if before.role == StateRole::PreCandidate && sends(seen, MessageType::MsgRequestVote) {
                        out.push(Event::Action(Action::Timeout { node: me }));
                    }
                    if before.role == StateRole::Candidate && sends(seen, MessageType::MsgAppend) {
                        out.push(Event::Action(Action::BecomeLeader { node: me }));
                    }
                }
                _ => {}
            }
            out.push(Event::Action(Action::Persist { node: me }));
        }
        out.push(Event::Action(Action::Crash { node: me }));
    }
}

/// The delivery of a message. Unless `is_accepted`, the node acts on only a part of it.
fn delivery((from, to): (NodeId, NodeId), message: model::Message, is_accepted: bool) -> Event<Action> {
    let envelope = Envelope { from, to, message };
    Event::Action(if is_accepted { Action::Deliver(envelope) } else { Action::Hear(envelope) })
}

fn map_message(
    link: (NodeId, NodeId),
    theirs: &Message,
    before: Known,
    view: &View,
    spare: &mut BufferPool,
    out: &mut Events,
) {
    let (from, me) = link;
    if messages::is_answer(theirs) && !before.conf.has_member(from) {
        return out.push(Event::Ignored(NON_MEMBER));
    }
    let entered = view.state.term == theirs.term;
    let is_accepted = match theirs.msg_type {
        MessageType::MsgPropose => return proposed(me, before, view, out),
        // This message has no term. Forwarding or confirming it changes nothing in the model.
        MessageType::MsgReadIndex => return,
        // The crate ignores an append that begins below its commit index.
        MessageType::MsgAppend => theirs.index >= before.commit && !before.wants_snapshot,
        // The crate ignores a snapshot whose configuration lacks this node.
        MessageType::MsgSnapshot => theirs.get_snapshot().get_metadata().index <= view.state.commit,
        MessageType::MsgRequestVote if theirs.term > before.term && !entered => {
            return out.push(Event::Ignored(QUIET));
        }
        MessageType::MsgRequestVote => entered && node(view.state.vote) == Some(from),
        MessageType::MsgTimeoutNow => view.state.term > theirs.term,
        _ => true,
    };
    out.push(
        to_model(theirs, spare).map_or(Event::Unmapped(NO_MESSAGE), |it| delivery(link, it, is_accepted)),
    );
}

/// The messages that the node queued in this step, until its disk is synced or its batch ends.
fn held(image: &Image) -> &[Message] {
    if !image.step.batched.is_empty() {
        return &image.step.batched;
    }
    &image.held[image.held.len().saturating_sub(image.step.held)..]
}

/// Maps the messages that the node sent or queued: only `TimeoutNow` if `hands_over`, and otherwise all
/// others.
fn map_sends(
    seen: &Seen<'_, Raft>,
    me: NodeId,
    view: &View,
    hands_over: bool,
    spare: &mut BufferPool,
    out: &mut Events,
) {
    let image = view.image.borrow();
    let sent = seen
        .sends
        .iter()
        .skip(image.step.unbatched)
        .map(|(to, wire)| (Some(*to), &**wire, Action::Send as fn(Envelope) -> Action));
    let held = held(&image).iter().map(|theirs| (node(theirs.to), theirs, Action::Hold as _));
    for (to, theirs, action) in sent.chain(held) {
        // The model has no messages for forwarded requests.
        let is_forwarded = matches!(theirs.msg_type, MessageType::MsgPropose | MessageType::MsgReadIndex);
        if is_forwarded || hands_over != (theirs.msg_type == MessageType::MsgTimeoutNow) {
            continue;
        }
        out.push(match (to, to_model(theirs, spare)) {
            (Some(to), Some(message)) => Event::Action(action(Envelope { from: me, to, message })),
            _ => Event::Unmapped(NO_MESSAGE),
        });
    }
}

/// Whether the node sent a pre-vote request, or queued one until its next sync.
fn requests_pre_vote(seen: &Seen<'_, Raft>, view: &View) -> bool {
    let last = held(&view.image.borrow()).last().map(|message| message.msg_type);
    sends(seen, MessageType::MsgRequestPreVote) || last == Some(MessageType::MsgRequestPreVote)
}

/// Whether the node sent a message of this kind.
fn sends(seen: &Seen<'_, Raft>, kind: MessageType) -> bool {
    seen.sends.iter().any(|(_, wire)| wire.msg_type == kind)
}

/// Maps the entries that a leader accepted and sent before its disk refused them. The image lacks them.
fn map_unwritten(seen: &Seen<'_, Raft>, me: NodeId, before: Known, view: &View, out: &mut Events) {
    let known = before.last.max(view.state.last);
    let beyond = |wire: &&Wire| wire.entries.last().is_some_and(|entry| entry.index > known);
    let mut sent = seen.sends.iter().map(|(_, wire)| wire);
    // All followers get the same new entries, so one message is enough.
    if let Some(wire) =
        sent.find(|wire| before.leads() && wire.msg_type == MessageType::MsgAppend && beyond(wire))
    {
        let new = wire.entries.iter().filter(|entry| entry.index > known);
        out.extend(new.map(|it| Event::Action(Action::Propose { node: me, value: to_entry(it).value })));
    }
}

fn model_role(role: StateRole) -> model::Role {
    match role {
        StateRole::Follower => model::Role::Follower,
        StateRole::PreCandidate => model::Role::PreCandidate,
        StateRole::Candidate => model::Role::Candidate,
        StateRole::Leader => model::Role::Leader,
    }
}

/// A copy of a node's log in the model's terms; only what changed is read again.
#[derive(Debug, Default)]
struct Shadow {
    log: Log<LogEntry>,
    /// The image's own hash of each prefix, by which changes are found.
    hashes: Vec<u64>,
}

impl Shadow {
    /// Reads the log of a node. Entries that a snapshot has replaced are those that are `committed`.
    fn follow(&mut self, image: &Image, committed: &Log<LogEntry>) {
        self.hashes.truncate(image.last() as usize);
        while self.hashes.last().is_some_and(|known| *known != image.hash(self.hashes.len() as u64)) {
            self.hashes.pop();
        }
        let (same, base) = (self.hashes.len(), image.base() as usize);
        self.log.truncate(same as u32);
        self.log.extend(committed.entries().get(same..base).unwrap_or(&[]));
        for entry in image.entries.iter().skip(same.saturating_sub(base)) {
            self.log.extend(&[to_entry(entry)]);
        }
        self.hashes.extend((same as u64 + 1..=u64::from(self.log.len())).map(|index| image.hash(index)));
    }

    /// Projects a node's view onto the model's variables.
    fn project(&mut self, seen: &Seen<'_, Raft>, me: NodeId, committed: &Log<LogEntry>) -> Projection {
        let View { image, state, .. } = &seen.views[usize::from(me)];
        self.follow(&image.borrow(), committed);
        let up = seen.up & (1 << me) != 0;
        Projection {
            up,
            role: if up { model_role(state.role) } else { model::Role::Follower },
            term: state.term as u32,
            vote: node(state.vote),
            commit: state.commit as u32,
            length: self.log.len(),
            log: self.log.digest(),
        }
    }
}

impl Mapping<Raft> for Steps {
    type Model = model::Raft;

    fn reset(&mut self, seen: &Seen<'_, Raft>) {
        self.known.clear();
        self.floors.reset();
        self.known.extend(seen.views.iter().map(|view| view.state));
        self.shadows.get_mut().resize_with(seen.views.len(), Shadow::default);
        // Below a snapshot all hashes are equal, so an old shadow would keep its entries there.
        for shadow in self.shadows.get_mut() {
            shadow.log.truncate(0);
            shadow.hashes.clear();
        }
        self.deviates = None;
    }

    fn events(&mut self, seen: &Seen<'_, Raft>, out: &mut Events) {
        self.deviates = None;
        match seen.node {
            Some(node) => self.step(seen, node, out),
            None => out.push(Event::Ignored(LINKS)),
        }
    }

    fn recycle(&mut self, events: &mut Events) {
        for event in events.drain(..) {
            if let Event::Action(
                Action::Deliver(envelope)
                | Action::Hear(envelope)
                | Action::Send(envelope)
                | Action::Hold(envelope),
            ) = event
                && let model::Message::Append { entries, .. } = envelope.message
            {
                self.spare.push(entries);
            }
        }
    }

    fn project(&self, seen: &Seen<'_, Raft>, state: &mut State, only: Option<NodeId>) {
        let only = only.or(self.deviates);
        for (node, shadow) in (0..).zip(self.shadows.borrow_mut().iter_mut()) {
            if only.is_none_or(|only| only == node) {
                let projection = shadow.project(seen, node, state.committed());
                state.resync_node(node, &projection, shadow.log.entries());
                if self.membership {
                    let view = &seen.views[usize::from(node)];
                    state.resync_configuration(node, view.state.conf, progress::applied(view));
                }
            }
        }
    }

    /// The model has checked what was sent, so that only the variables of the step's node are left to
    /// compare.
    fn compare(&self, seen: &Seen<'_, Raft>, state: &State, full: bool) -> Option<String> {
        let node = seen.node?;
        let view = &seen.views[usize::from(node)].state;
        let stale =
            self.floors.compare(seen.clients, state, node, |_| self.checks_answers.then_some(view.applied));
        if stale.is_some() || !full {
            return stale;
        }
        // The last view of a stopped node includes unsynced writes. Only its restart shows which survived.
        if view.halted || (view.unsynced || view.is_in_batch) && seen.up & (1 << node) == 0 {
            return None;
        }
        let theirs = self.shadows.borrow_mut()[usize::from(node)].project(seen, node, state.committed());
        let (ours, its) = (state.projection(node), state.node(node));
        let conf = if self.membership && theirs.up { view.conf } else { its.configuration };
        let reads = if theirs.role == model::Role::Leader { view.reads } else { 0 };
        differ(node, "up", &theirs.up, &ours.up)
            .or_else(|| differ(node, "term", &theirs.term, &ours.term))
            .or_else(|| differ(node, "vote", &theirs.vote, &ours.vote))
            .or_else(|| differ(node, "role", &theirs.role, &ours.role))
            .or_else(|| differ(node, "commit", &theirs.commit, &ours.commit))
            .or_else(|| differ(node, "log", &(theirs.length, theirs.log), &(ours.length, ours.log)))
            .or_else(|| differ(node, "conf", &conf, &its.configuration))
            .or_else(|| differ(node, "reads", &reads, &its.reads.len()))
    }
}
