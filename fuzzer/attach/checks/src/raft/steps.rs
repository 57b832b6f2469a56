//! Reads a step as actions of the model, from the node's replica before and after it.

use super::read_bounds::ReadFloors;
use super::{LogEntry, Message, Raft};
use misrule_models::raft::{self as model, Action, Envelope, Projection, Role, State};
use misrule_models::{Event, NodeId, Replica};
use misrule_world::{Answer, Call, ClientEvent, Input, Mapping, Seen, differ};
use std::cell::Cell;

const BOOTSTRAP: &str = "nodes begin with a term or a log";
const UNSYNCED: &str = "a node starts after it lost or failed a write";

type Events = Vec<Event<Action>>;

#[derive(Clone, Debug, Default)]
pub(super) struct Steps {
    /// Each node's state after its last complete step. A node that has halted counts as down.
    known: Vec<Replica>,
    /// Where the logs ended as the execution began.
    first: Vec<End>,
    /// Whether the model has yet to read the nodes' first state.
    is_bootstrapped: bool,
    /// The node that the last deviation is about.
    deviates: Option<NodeId>,
    /// Where this step's append ends, if the follower has committed entries after it.
    overrun: Option<u64>,
    /// Whether the last projection met a snapshot of entries that no step has shown.
    has_gap: Cell<bool>,
    /// The values of calls whose entries a snapshot may have replaced before any view showed them.
    unseen: Vec<u32>,
    floors: ReadFloors,
    judges: bool,
    batches: bool,
}

/// The last entry of a log.
#[derive(Clone, Copy, Debug, PartialEq)]
struct End {
    index: u64,
    term: u64,
}

impl End {
    fn of(replica: &Replica) -> Self {
        Self { index: replica.length, term: replica.log_term }
    }
}

fn replica<S: Raft>(seen: &Seen<'_, S>, node: NodeId) -> Replica {
    let replica = seen.system.replica(&seen.views[usize::from(node)]);
    Replica { up: seen.up >> node & 1 != 0 && !replica.halted, ..replica }
}

fn entry<S: Raft>(seen: &Seen<'_, S>, node: NodeId, index: u64) -> Option<LogEntry> {
    let view = &seen.views[usize::from(node)];
    let term = seen.system.entry(view, index)?.term as u32;
    Some(LogEntry { term, value: seen.system.value(view, index) })
}

fn input<S: Raft>(seen: &Seen<'_, S>, to: NodeId) -> Option<Envelope> {
    let Some(Input::Message { from, message }) = seen.input else { return None };
    Some(Envelope { from: *from, to, message: seen.system.message(message)? })
}

impl Steps {
    pub(super) fn new(judges: bool, batches: bool) -> Self {
        Self { judges, batches, ..Self::default() }
    }

    /// A lone voter can append, commit and compact an entry in one step, which hides the entry's value.
    fn note_unseen<S: Raft>(&mut self, seen: &Seen<'_, S>, node: NodeId, before: &Replica, now: &Replica) {
        let is_hidden = |index| entry(seen, node, index).is_none_or(|entry| entry.value == 0);
        if seen.views.len() == 1 && (before.length + 1..=now.commit).any(is_hidden) {
            let asked = if let Some(Input::Request { call, .. }) = seen.input { *call } else { None };
            let calls = asked.into_iter().chain(answered(seen.clients));
            self.unseen.extend(calls.filter_map(|call| seen.system.value_of_call(call)));
        }
    }

    fn map_start(&mut self, node: NodeId, before: &Replica, now: &Replica) -> Event<Action> {
        let kept = |it: &Replica| (it.term, it.vote, it.length, it.log_term);
        if kept(before) == kept(now) && now.commit <= before.commit && !before.halted && !now.leads {
            return Event::Action(Action::Restart { node, commit: now.commit as u32 });
        }
        self.deviates = Some(node);
        Event::Deviation(UNSYNCED)
    }
}

/// The actions of a node that has stopped, perhaps in the middle of a step. If it sent anything, it has
/// processed its input.
fn map_stop<S: Raft>(seen: &Seen<'_, S>, node: NodeId, out: &mut Events) {
    if !seen.sends.is_empty() {
        out.extend(input(seen, node).map(|envelope| Event::Action(Action::Deliver(envelope))));
        out.push(Event::Action(Action::Persist { node }));
    }
    out.push(Event::Action(Action::Crash { node }));
}

/// The actions for the node's input, and for the resulting changes of its term and role.
fn map_input<S: Raft>(
    seen: &Seen<'_, S>,
    node: NodeId,
    before: &Replica,
    now: &Replica,
    act: &mut dyn FnMut(Action),
) {
    let has_taken = |index: u32, term: u32| {
        let is_there = || entry(seen, node, index.into()).is_none_or(|entry| entry.term == term);
        (before.length, before.log_term) != (now.length, now.log_term)
            || (u64::from(index) <= now.length && is_there())
    };
    let mut term = before.term;
    // A node may ignore a message of a later term, for example while it trusts its leader.
    if let Some(envelope) =
        input(seen, node).filter(|envelope| u64::from(envelope.message.term()) <= now.term)
    {
        let is_processed = match envelope.message {
            // Refusing a vote is always safe.
            Message::Vote { .. } => now.vote == Some(envelope.from),
            Message::TimeoutNow { .. } => false,
            // Ignoring entries is safe too, as if the message were lost.
            Message::Append { previous, ref entries, .. } => match entries.last() {
                Some(last) => has_taken(previous.0 + entries.len() as u32, last.term),
                None if previous.0 > 0 && seen.system.truncates_on_rejection() => {
                    has_taken(previous.0, previous.1)
                }
                None => true,
            },
            Message::Snapshot { last, .. } => has_taken(last.0, last.1),
            _ => true,
        };
        term = term.max(envelope.message.term().into());
        // A node may record the term's leader as its vote. The leader has already won, so its log does not
        // matter.
        let adopts = is_of_leader(&envelope.message)
            && u64::from(envelope.message.term()) == now.term
            && now.vote == Some(envelope.from)
            && (before.term, before.vote) != (now.term, now.vote);
        if adopts {
            let message = Message::Vote { term: now.term as u32, last: (u32::MAX, u32::MAX) };
            act(Action::Deliver(Envelope { message, ..envelope }));
        }
        act(if is_processed { Action::Deliver(envelope) } else { Action::Hear(envelope) });
    }
    let led = before.leads && term == before.term;
    if led && (!now.leads || now.term > term) {
        act(Action::StepDown { node });
    }
    let campaigns = now.term > term && now.vote == Some(node);
    // A message that the model lacks may have brought a term.
    let received_term = now.term - u64::from(campaigns);
    if received_term > term {
        act(Action::Hear(Envelope {
            from: node,
            to: node,
            message: Message::Note { term: received_term as u32 },
        }));
    }
    if campaigns {
        act(Action::Timeout { node });
    }
    if now.leads && !(led && now.term == term) {
        act(Action::Persist { node });
        act(Action::BecomeLeader { node });
    }
}

fn is_of_leader(message: &Message) -> bool {
    matches!(message, Message::Append { .. } | Message::Heartbeat { .. } | Message::Snapshot { .. })
}

/// The actions for a complete step of a running node.
fn map_step<S: Raft>(
    seen: &Seen<'_, S>,
    node: NodeId,
    before: &Replica,
    now: &Replica,
    batches: bool,
    out: &mut Events,
) {
    let mut act = |action| out.push(Event::Action(action));
    map_input(seen, node, before, now, &mut act);
    if now.leads {
        for index in before.length + 1..=now.length {
            act(Action::Propose { node, value: entry(seen, node, index).map_or(0, |entry| entry.value) });
        }
    }
    if (before.term, before.vote, before.length, before.log_term)
        != (now.term, now.vote, now.length, now.log_term)
    {
        act(Action::Persist { node });
    }
    if now.commit > before.commit {
        act(Action::LearnCommit { node, index: now.commit as u32 });
    }
    // A message may have waited for a sync or a batch, and so describe a state that its sender has left.
    let is_checked = |message: &Message| match *message {
        _ if u64::from(message.term()) < now.term => false,
        Message::Vote { .. } => now.term > before.term,
        Message::TimeoutNow { .. } => !batches,
        // Only the leader can have made an entry of this term, and then all before it agree too.
        Message::AppendReply { term, matched: Some(index @ 1..), .. } if u64::from(index) <= now.length => {
            entry(seen, node, index.into()).is_none_or(|entry| entry.term != term)
        }
        _ => now.leads || !batches || !is_of_leader(message),
    };
    for (to, message) in seen.sends {
        let message = seen.system.message(message).filter(|it| *to != node && is_checked(it));
        if let Some(message) = message {
            act(Action::Send(Envelope { from: node, to: *to, message }));
        }
    }
}

/// The calls that get a result.
fn answered(events: &[ClientEvent]) -> impl Iterator<Item = Call> {
    events.iter().filter_map(|event| match *event {
        ClientEvent::Answered { call, answer } if answer != Answer::Failed => Some(call),
        _ => None,
    })
}

/// A result whose entry the model has not committed.
fn early_answer<S: Raft>(seen: &Seen<'_, S>, state: &State, node: NodeId, unseen: &[u32]) -> Option<String> {
    let lacks = |value| {
        state.committed().entries().iter().rev().all(|entry| entry.value != value) && !unseen.contains(&value)
    };
    let text = || format!("answer: n{} answers a call whose entry is not committed", node + 1);
    answered(seen.clients).filter_map(|call| seen.system.value_of_call(call)).any(lacks).then(text)
}

/// A rejection of an append whose previous entry the node has in the model.
fn needless_rejection<S: Raft>(seen: &Seen<'_, S>, state: &State, node: NodeId) -> Option<String> {
    let ours = state.node(node);
    let rejects = |(_, sent): &(NodeId, S::Message)| {
        matches!(seen.system.message(sent), Some(Message::AppendReply { matched: None, .. }))
    };
    // Translating a leader's appends would allocate.
    if ours.role == Role::Leader || !seen.sends.iter().any(rejects) {
        return None;
    }
    let Message::Append { term, previous: (index, previous_term), .. } = input(seen, node)?.message else {
        return None;
    };
    let entry = ours.log.entries().get((index as usize).checked_sub(1)?)?;
    (term == ours.term && entry.term == previous_term)
        .then(|| format!("rejection: n{} rejects an append after entry {index}, which it has", node + 1))
}

/// The index at which the append among these events ends.
fn append_end(events: &[Event<Action>]) -> Option<u64> {
    events.iter().find_map(|event| {
        let Event::Action(Action::Deliver(envelope) | Action::Hear(envelope)) = event else { return None };
        let Message::Append { previous, entries, .. } = &envelope.message else { return None };
        Some(u64::from(previous.0) + entries.len() as u64)
    })
}

/// A leader's match index that is above the model's.
fn unfounded_match<S: Raft>(seen: &Seen<'_, S>, state: &State, node: NodeId) -> Option<String> {
    let ours = state.node(node);
    if ours.role != Role::Leader {
        return None;
    }
    (0..).zip(&ours.matched).filter(|(peer, _)| *peer != node).find_map(|(peer, &acknowledged)| {
        let index = seen.system.match_index(&seen.views[usize::from(node)], peer)?;
        (index > u64::from(acknowledged)).then(|| {
            format!(
                "match-index: n{} has {index} for n{}, which has acknowledged {acknowledged} in this term",
                node + 1,
                peer + 1
            )
        })
    })
}

impl<S: Raft> Mapping<S> for Steps {
    type Model = model::Raft;

    fn reset(&mut self, seen: &Seen<'_, S>) {
        self.known.clear();
        self.known.extend((0..seen.views.len() as NodeId).map(|node| replica(seen, node)));
        self.first.clear();
        self.first.extend(self.known.iter().map(End::of).filter(|end| end.index > 0));
        self.is_bootstrapped = self.known.iter().any(|it| it.term > 0 || it.length > 0 || !it.up);
        self.overrun = None;
        self.unseen.clear();
        self.floors.reset();
    }

    fn events(&mut self, seen: &Seen<'_, S>, out: &mut Events) {
        self.deviates = None;
        self.overrun = None;
        let Some(node) = seen.node else { return };
        let now = replica(seen, node);
        let before = std::mem::replace(&mut self.known[usize::from(node)], now);
        match (before.up, now.up) {
            _ if std::mem::take(&mut self.is_bootstrapped) => out.push(Event::Deviation(BOOTSTRAP)),
            (true, true) => map_step(seen, node, &before, &now, self.batches, out),
            (true, false) => map_stop(seen, node, out),
            (false, true) => out.push(self.map_start(node, &before, &now)),
            (false, false) => {}
        }
        self.note_unseen(seen, node, &before, &now);
        // In a batch, the commit index may follow from an earlier append.
        if now.commit > before.commit && !now.leads && !self.batches && seen.system.commits_only_matches() {
            self.overrun = append_end(out).filter(|end| *end < now.commit);
        }
    }

    fn project(&self, seen: &Seen<'_, S>, state: &mut State, only: Option<NodeId>) {
        let only = only.or(self.deviates);
        self.has_gap.set(false);
        for (node, now) in (0..).zip(&self.known).filter(|(node, _)| only.is_none_or(|only| only == *node)) {
            // The view of a node that halts as it starts says nothing of its disk.
            if only.is_some() && !now.up {
                continue;
            }
            // A snapshot stands for committed entries. The node may have committed them in a step that was
            // cut short.
            let at = |index: u64| {
                let known = [state.committed(), &state.node(node).log];
                let known = known.iter().find_map(|log| log.entries().get(index as usize - 1).copied());
                let seen = entry(seen, node, index);
                known
                    .filter(|known| seen.is_none_or(|seen| seen.term == known.term && index <= now.commit))
                    .or(seen)
            };
            // Of a snapshot that the model has never seen, only the last term is known.
            let hidden = |index| {
                if self.first.iter().all(|end| end.index < index) {
                    self.has_gap.set(true);
                }
                let mut ends = [End::of(now)].into_iter().chain(self.first.iter().copied());
                LogEntry {
                    term: ends.find(|end| end.index == index).map_or(0, |end| end.term as u32),
                    value: 0,
                }
            };
            let log: Vec<LogEntry> =
                (1..=now.length).map(|index| at(index).unwrap_or_else(|| hidden(index))).collect();
            let role = match (now.leads, now.vote == Some(node)) {
                _ if !now.up => Role::Follower,
                (true, _) => Role::Leader,
                // The node may have begun an election as it started. If not, it never uses the votes.
                (false, true) => Role::Candidate,
                (false, false) => Role::Follower,
            };
            let [term, commit, length] = [now.term, now.commit, now.length].map(|number| number as u32);
            state.resync_node(
                node,
                &Projection { up: now.up, role, term, vote: now.vote, commit, length, log: 0 },
                &log,
            );
        }
    }

    fn has_projected(&self) -> bool {
        !self.has_gap.get()
    }

    fn compare(&self, seen: &Seen<'_, S>, state: &State, _: bool) -> Option<String> {
        let node = seen.node?;
        let applied = |operation| seen.system.applied(&seen.views[usize::from(node)], operation);
        let stale = self.floors.compare(seen.clients, state, node, applied);
        let theirs = self.known.get(usize::from(node)).filter(|it| it.up)?;
        let ours = state.node(node);
        // In a batch, a rejection may answer an earlier append.
        let checks_rejections = seen.system.rejects_only_mismatches() && !self.batches;
        // Logs with the same last entry are equal, which the kit checks as `logs-match`.
        let last = ours.log.entries().last().map_or(0, |entry| entry.term);
        differ(node, "term", &theirs.term, &ours.term.into())
            .or_else(|| differ(node, "vote", &theirs.vote, &ours.vote))
            .or_else(|| {
                let model = End { index: ours.log.len().into(), term: last.into() };
                differ(node, "log", &End::of(theirs), &model)
            })
            .or_else(|| early_answer(seen, state, node, &self.unseen))
            .or(stale)
            .or_else(|| if checks_rejections { needless_rejection(seen, state, node) } else { None })
            .or_else(|| unfounded_match(seen, state, node))
            .or_else(|| {
                let end = self.overrun?;
                let commit = theirs.commit;
                Some(format!("commit: n{} commits entry {commit} on an append that ends at {end}", node + 1))
            })
    }

    fn fork(&self) -> Option<Self> {
        Some(self.clone())
    }

    fn judges(&self) -> bool {
        self.judges
    }
}
