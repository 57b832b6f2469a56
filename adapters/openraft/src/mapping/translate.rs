//! Translates a step into the model's actions. The library may wait for its disk in the middle of a message,
//! and handles nothing else meanwhile. So with `flush=late`, a step may cover a part of one message, or the
//! rest of one and several more.
//!
//! The step's journal gives the order of events, and the node handles requests in the order of their arrival.
//! A request maps to [`Action::Deliver`] at the point where the node writes its entries or its vote; if the
//! request changes nothing, at the response. A vote that is written before the entries that came with it maps
//! to [`Action::Hear`]. A follower adopts the leader's commit index once the entries are durable, which maps
//! to [`Action::LearnCommit`]. A response to a leader is delivered when a commit needs it, or when the leader
//! no longer waits for its disk.

use super::messages::{rank_of, to_entry, to_model, upto};
use super::pending::{Pending, Request, members_before, term};
use super::{DISK_REFUSED, Events, HALTED, KEPT_UNSYNCED, LATE, QUIET, REFUSED, Steps};
use crate::image::{Change, DiskOp, Image};
use crate::members::Members;
use crate::message::{Body, Wire};
use crate::system::Openraft;
use crate::types::{Entry, Vote, node};
use crate::view::View;
use misrule_models::raft::{Action, Envelope, Message};
use misrule_models::{Event, NodeId};
use misrule_world::{Choice, Seen};
use openraft::raft::AppendEntriesResponse;
use openraft::{EntryPayload, ServerState};

impl Steps {
    /// Translates a step that the node has completed.
    pub(super) fn translate(&mut self, seen: &Seen<'_, Openraft>, me: NodeId, out: &mut Events) {
        let view = &seen.views[usize::from(me)];
        let is_halted = view.is_halted();
        let pending = &mut self.pending[usize::from(me)];
        let was_halted = std::mem::replace(&mut pending.is_halted, is_halted);
        let image: &Image = &view.image();
        match seen.choice {
            Choice::Crash { .. } => {
                pending.kept = Some(image.durable);
                return out.push(Event::Action(Action::Crash { node: me }));
            }
            Choice::Restart { .. } => {
                let commit = upto(image.started.as_ref());
                let is_exact = pending.kept == Some(image.durable) && !pending.model_assumes_synced;
                if was_halted || !is_exact {
                    pending.start(me, image);
                    // A leader that is the only voter commits while it starts, and does not sync that.
                    let has_committed = pending.commit > commit;
                    (pending.is_halted, pending.model_assumes_synced) =
                        (is_halted, image.is_unsynced() || has_committed);
                    self.deviates = Some(me);
                    let why = if was_halted { DISK_REFUSED } else { KEPT_UNSYNCED };
                    return out.push(Event::Deviation(why));
                }
                let members = members_before(image, &image.journal);
                pending.start_from(me, image.durable.0, commit, members);
                pending.is_halted = is_halted;
                out.push(Event::Action(Action::Restart { node: me, commit }));
                if pending.leads(me) {
                    out.push(Event::Action(Action::BecomeLeader { node: me }));
                }
            }
            // The step in which the disk fails is still mapped, since other nodes may see its effects. Later
            // steps are not.
            _ if was_halted => return out.push(Event::Ignored(HALTED)),
            _ => pending.arrive(seen, me, out),
        }
        Translator::new(seen, me, pending, image, out).translate(view);
        if out.is_empty() {
            out.push(Event::Ignored(QUIET));
        }
    }
}

/// Translates one step of one node.
struct Translator<'a> {
    me: NodeId,
    sends: &'a [(NodeId, Wire)],
    image: &'a Image,
    pending: &'a mut Pending,
    out: &'a mut Events,
}

impl<'a> Translator<'a> {
    fn new(
        seen: &Seen<'a, Openraft>,
        me: NodeId,
        pending: &'a mut Pending,
        image: &'a Image,
        out: &'a mut Events,
    ) -> Self {
        pending.matched.resize(seen.views.len(), 0);
        Self { me, sends: seen.sends, image, pending, out }
    }

    /// Maps the journal's operations, and each sent message at its position among them.
    fn translate(mut self, view: &View) {
        self.pending.find_answers(self.sends);
        let mut votes = vec![self.pending.vote];
        for operation in &self.image.journal {
            let vote = if let DiskOp::Write(Change::Vote(vote)) = operation {
                Some(*vote)
            } else {
                votes[votes.len() - 1]
            };
            votes.push(vote);
        }
        let slot =
            |at: usize| place(&self.sends[at].1, self.image.sends.get(at).copied().unwrap_or(0), &votes);
        let mut slots: Vec<(usize, usize)> = (0..self.sends.len()).map(|at| (slot(at), at)).collect();
        slots.sort_unstable();
        let mut slots = slots.into_iter().peekable();
        for (at, vote) in votes.iter().enumerate() {
            self.pending.vote = *vote;
            while let Some((_, send)) = slots.next_if(|(slot, _)| *slot <= at) {
                self.sent(send);
            }
            if let Some(operation) = self.image.journal.get(at) {
                self.map_operation(operation, &self.image.journal[at + 1..]);
            }
        }
        self.pending.requests.retain(|request| request.answer.is_none());
        if !self.image.is_waited_for() {
            while let Some(answer) = self.pending.answers.pop_front() {
                self.map_response(answer);
            }
            if self.leads() && view.role != ServerState::Leader && !self.pending.is_halted {
                self.push(Action::StepDown { node: self.me });
                self.pending.has_left = true;
            }
        }
    }

    fn push(&mut self, action: Action) {
        self.out.push(Event::Action(action));
    }

    fn leads(&self) -> bool {
        self.pending.leads(self.me)
    }

    /// Maps a sent message. If it is a response, maps its request first.
    fn sent(&mut self, at: usize) {
        let (to, wire) = &self.sends[at];
        let mut since = u32::MAX;
        if let Some(request) = self.pending.requests.iter().position(|request| request.answer == Some(at)) {
            self.map_requests_before(request);
            self.map_request(request);
            since = self.pending.requests[request].since;
        }
        let Some(message) = to_model(wire) else { return };
        let present = term(self.pending.vote);
        // For a snapshot chunk, the library reads the response's vote before it handles the chunk, so the
        // vote may be old.
        let is_old = matches!(message, Message::Note { term } if (since..present).contains(&term));
        if is_old || is_late(&message, present, self.pending.has_left) {
            self.out.push(Event::Ignored(LATE));
        } else {
            self.push(Action::Send(Envelope { from: self.me, to: *to, message }));
        }
    }

    /// Maps a handled request. It is delivered unless its response in this step refuses it.
    fn map_request(&mut self, at: usize) {
        let request = &self.pending.requests[at];
        if request.is_mapped {
            return;
        }
        let is_taken = match request.answer.map(|at| &self.sends[at].1.body) {
            Some(Body::Voted(response)) => response.vote_granted,
            Some(Body::Installed(Ok(vote))) => request.is_whole && rank_of(vote) == request.message.term(),
            Some(Body::Installed(Err(_))) => false,
            _ => true,
        };
        if is_taken {
            self.deliver(at);
        } else {
            self.pending.requests[at].is_mapped = true;
            self.out.push(Event::Ignored(REFUSED));
        }
    }

    fn deliver(&mut self, at: usize) {
        let (me, commit) = (self.me, self.pending.commit);
        let request = &mut self.pending.requests[at];
        request.is_mapped = true;
        let mut message = request.message.clone();
        let answer = request.answer.map(|at| &self.sends[at].1.body);
        let is_refused = answer.is_some_and(is_conflict);
        // A node that never had a membership lacks entry 0, which is the beginning of every log of the model.
        if matches!(message, Message::Append { previous: (0, _), .. }) && is_refused {
            let envelope = Envelope { from: request.from, to: me, message };
            return self.push(Action::Hear(envelope));
        }
        match &mut message {
            Message::Append { commit: learned, .. } => *learned = commit.min(*learned),
            Message::Snapshot { last, .. } => self.pending.commit = commit.max(last.0),
            _ => {}
        }
        let envelope = Envelope { from: request.from, to: me, message };
        self.push(Action::Deliver(envelope));
    }

    /// Maps the requests before `at` that are answered in this step, since the node has handled them first.
    /// Snapshots take a separate path.
    fn map_requests_before(&mut self, at: usize) {
        for earlier in 0..at {
            let request = &self.pending.requests[earlier];
            if request.answer.is_some() && !matches!(request.message, Message::Snapshot { .. }) {
                self.map_request(earlier);
            }
        }
    }

    /// Before the node leaves its term: maps the requests of that term that are answered in this step.
    fn map_requests_of_term(&mut self) {
        let present = term(self.pending.vote);
        for at in 0..self.pending.requests.len() {
            let request = &self.pending.requests[at];
            if request.message.term() == present && request.answer.is_some_and(|at| self.is_taken(at)) {
                self.map_request(at);
            }
        }
    }

    /// Whether an answer says that the request was of the node's term.
    fn is_taken(&self, at: usize) -> bool {
        match &self.sends[at].1.body {
            Body::Appended(response) => !matches!(**response, AppendEntriesResponse::HigherVote(_)),
            Body::Voted(response) => response.vote_granted,
            _ => false,
        }
    }

    /// Maps one disk operation. `next` is the rest of the journal.
    fn map_operation(&mut self, operation: &DiskOp, next: &[DiskOp]) {
        let DiskOp::Write(change) = operation else {
            self.pending.model_assumes_synced = false;
            return self.push(Action::Persist { node: self.me });
        };
        match change {
            Change::Vote(vote) => self.voted(*vote, next),
            Change::Append(entries) if self.leads() => self.proposed(entries),
            Change::Append(entries) => self.appended(entries),
            Change::Truncate(from) => self.truncated(*from, next),
            Change::Purge(upto) => self.installed(upto.index as u32),
            Change::Install(meta, _) => self.installed(upto(meta.last_log_id.as_ref())),
            Change::Committed(Some(upto)) => self.committed(upto.index as u32),
            Change::Committed(None) | Change::Snapshot(..) => {}
        }
    }

    fn find(&self, which: impl Fn(&Request) -> bool) -> Option<usize> {
        self.pending.requests.iter().position(which)
    }

    /// A snapshot up to this entry takes the place of the log, or is about to.
    fn installed(&mut self, upto: u32) {
        let present = term(self.pending.vote);
        let waits = |request: &Request| {
            let is_wanted = request.is_whole && !request.is_mapped && request.message.term() == present;
            is_wanted && matches!(request.message, Message::Snapshot { last, .. } if last.0 == upto)
        };
        if let Some(at) = self.find(waits) {
            self.deliver(at);
        }
    }

    fn voted(&mut self, vote: Vote, next: &[DiskOp]) {
        let (before, now) = (term(self.pending.vote), rank_of(&vote));
        let owner = node(vote.leader_id.node_id);
        if owner == Some(self.me) && vote.committed {
            self.pending.lead(members_before(self.image, next));
            return self.push(Action::BecomeLeader { node: self.me });
        }
        if now == before {
            return;
        }
        self.map_requests_of_term();
        let Some(owner) = owner.filter(|owner| *owner != self.me) else {
            if self.leads() {
                self.push(Action::StepDown { node: self.me });
            }
            return self.push(Action::Timeout { node: self.me });
        };
        let asks = |message: &Message| matches!(message, Message::Vote { .. });
        let waits =
            |request: &Request| !request.is_mapped && request.is_whole && request.message.term() == now;
        match self.find(|request| waits(request) && asks(&request.message) != vote.committed) {
            Some(at) if !vote.committed => {
                self.map_requests_before(at);
                self.deliver(at);
            }
            Some(at) => {
                self.map_requests_before(at);
                let message = self.pending.requests[at].message.clone();
                self.push(Action::Hear(Envelope { from: owner, to: self.me, message }));
            }
            // One of the node's tasks has seen this vote earlier, and passes it on only now.
            None => {
                let message = Message::Note { term: now };
                self.push(Action::Hear(Envelope { from: owner, to: self.me, message }));
            }
        }
    }

    /// A leader has written entries.
    fn proposed(&mut self, entries: &[Entry]) {
        for entry in entries {
            self.push(Action::Propose { node: self.me, value: to_entry(entry).value });
            if let EntryPayload::Membership(membership) = &entry.payload {
                self.pending.reconfigure(Members::new(Some(entry.log_id), membership));
            }
        }
    }

    /// A follower has written entries, which must be a suffix of a request's entries.
    fn appended(&mut self, new: &[Entry]) {
        let present = term(self.pending.vote);
        let last = new.last().map_or(0, |entry| entry.log_id.index as u32);
        let new: Vec<_> = new.iter().filter(|entry| entry.log_id.index > 0).map(to_entry).collect();
        let brings = |message: &Message| {
            matches!(message, Message::Append { term, previous, entries, .. }
                if *term == present && previous.0 + entries.len() as u32 == last && entries.ends_with(&new))
        };
        match self.find(|request| !request.is_mapped && brings(&request.message)) {
            Some(at) => {
                self.map_requests_before(at);
                self.deliver(at);
            }
            None => self.out.push(Event::Unmapped("entries that no request brought")),
        }
    }

    /// A follower has truncated its log. The entries must conflict with its next write, or with a request
    /// that it refuses.
    fn truncated(&mut self, from: u64, next: &[DiskOp]) {
        let (present, from) = (term(self.pending.vote), from as u32);
        let conflicts =
            |request: &Request| request.answer.is_some_and(|at| is_conflict(&self.sends[at].1.body));
        let refused = |request: &Request| {
            matches!(request.message, Message::Append { term, previous, .. }
                if term == present && previous.0 == from && !request.is_mapped && conflicts(request))
        };
        if let Some(at) = self.find(refused) {
            self.map_requests_before(at);
            self.deliver(at);
        } else if !matches!(
            next.iter().find(|operation| !matches!(operation, DiskOp::Sync)),
            Some(DiskOp::Write(Change::Append(_) | Change::Purge(_) | Change::Install(..)))
        ) {
            self.out.push(Event::Unmapped("entries are cut off that nothing conflicts with"));
        }
    }

    /// Maps a new commit index. For a leader, first delivers as many responses as the commit needs.
    fn committed(&mut self, index: u32) {
        if index <= self.pending.commit {
            return;
        }
        self.pending.commit = index;
        if !self.leads() {
            return self.push(Action::LearnCommit { node: self.me, index });
        }
        while !self.pending.has_majority(self.me, index)
            && let Some(answer) =
                self.pending.answers.pop_front().or_else(|| self.pending.uncertain.pop_front())
        {
            self.map_response(answer);
        }
        self.push(Action::AdvanceCommit { node: self.me });
    }

    /// Maps a response that a leader handles.
    fn map_response(&mut self, envelope: Envelope) {
        let present = term(self.pending.vote);
        if envelope.message.term() > present {
            return self.out.push(Event::Ignored(REFUSED));
        }
        if let Message::AppendReply { term, matched: Some(index), .. } = envelope.message
            && term == present
        {
            let matched = &mut self.pending.matched[usize::from(envelope.from)];
            *matched = index.max(*matched);
        }
        self.push(Action::Deliver(envelope));
    }
}

fn is_conflict(answer: &Body) -> bool {
    matches!(answer, Body::Appended(response) if **response == AppendEntriesResponse::Conflict)
}

/// The position in the journal at which to map a message that left after `sent` operations. A task that
/// requests a vote or sends a response may run after the library has moved on, so its message belongs to the
/// last position with the message's term.
fn place(wire: &Wire, sent: usize, votes: &[Option<Vote>]) -> usize {
    let Some(message) = to_model(wire) else { return sent };
    let fits = |vote: &Option<Vote>| match wire.body {
        Body::Vote(_) => term(*vote) == message.term() && vote.is_some_and(|vote| !vote.committed),
        _ => term(*vote) == message.term(),
    };
    if matches!(wire.body, Body::Append(_) | Body::Install(_)) {
        return sent;
    }
    votes[..=sent].iter().rposition(fits).unwrap_or(sent)
}

/// Whether a deposed or removed leader sends a message that it could have sent while it led. A task reads
/// entries only when it sends them, so it may pick up a later leader's entries; such a message does not
/// qualify.
fn is_late(message: &Message, term: u32, has_left: bool) -> bool {
    let was_leader = |its: u32| its < term || has_left && its == term;
    match message {
        Message::Append { term: its, previous, entries, .. } if was_leader(*its) => {
            let terms =
                || [previous.1].into_iter().chain(entries.iter().map(|entry| entry.term)).chain([*its]);
            terms().zip(terms().skip(1)).all(|(one, next)| one <= next)
        }
        // A snapshot holds only committed entries, so those of a later leader are safe too.
        Message::Snapshot { term: its, .. } => was_leader(*its),
        _ => false,
    }
}
