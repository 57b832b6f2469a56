//! The messages that a node has received but not handled. The library handles none while it waits for its
//! disk.

use super::messages::{commit_of, rank_of, to_model};
use super::{Events, REFUSED, STALE, UNAWAITED};
use crate::image::{Change, DiskOp, Image, Summary};
use crate::members::Members;
use crate::message::{Body, Wire};
use crate::request::RequestId;
use crate::system::Openraft;
use crate::types::{Vote, number};
use misrule_models::raft::{Action, Envelope, Message};
use misrule_models::{Event, NodeId};
use misrule_world::{Input, Seen};
use std::collections::VecDeque;

/// A request that the node has not answered.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) from: NodeId,
    id: RequestId,
    pub(super) message: Message,
    /// The node's term when the request arrived.
    pub(super) since: u32,
    /// False for each chunk of a snapshot except the last.
    pub(super) is_whole: bool,
    pub(super) is_mapped: bool,
    /// The position of the response among the messages that the node sends in this step.
    pub(super) answer: Option<usize>,
}

/// A node's unhandled messages, and its state as far as it has been mapped.
#[derive(Debug, Default)]
pub(super) struct Pending {
    pub(super) requests: VecDeque<Request>,
    /// Responses to the requests that the node sent as leader.
    pub(super) answers: VecDeque<Envelope>,
    /// The responses that were waiting when the leader wrote a new membership. It has either handled or
    /// dropped each of them, and only a commit that needs one shows which.
    pub(super) uncertain: VecDeque<Envelope>,
    /// A leader's match index for each node, according to the handled responses.
    pub(super) matched: Vec<u32>,
    /// A leader's current membership.
    pub(super) members: Members,
    /// Whether the node has stopped leading because it was removed, although its vote is still for itself.
    pub(super) has_left: bool,
    pub(super) vote: Option<Vote>,
    pub(super) commit: u32,
    /// Whether its disk has refused an operation.
    pub(super) is_halted: bool,
    /// The durable state of a crashed node; `None` if it crashed in the middle of a step.
    pub(super) kept: Option<Summary>,
    /// Whether the model treats some unsynced writes as durable.
    pub(super) model_assumes_synced: bool,
}

/// A vote as a term of the model.
pub(super) fn term(vote: Option<Vote>) -> u32 {
    vote.as_ref().map_or(0, rank_of)
}

/// A node's membership before the `next` operations of its step.
pub(super) fn members_before(image: &Image, next: &[DiskOp]) -> Members {
    let appended = next.iter().find_map(|operation| match operation {
        DiskOp::Write(Change::Append(new)) => new.first(),
        _ => None,
    });
    appended.map_or(image.members, |first| image.members_below(first.log_id.index))
}

impl Pending {
    /// Resets the state for a node that starts with this image.
    pub(super) fn start(&mut self, me: NodeId, image: &Image) {
        self.start_from(me, image.vote, commit_of(image), image.members);
        self.is_halted = image.disk_failed;
    }

    pub(super) fn start_from(&mut self, me: NodeId, vote: Option<Vote>, commit: u32, members: Members) {
        *self = Self { members, vote, commit, ..Self::default() };
        self.has_left = self.leads(me) && !members.configuration.has_member(me);
    }

    /// The node stops in the middle of a step.
    pub(super) fn die(&mut self) {
        self.kept = None;
    }

    pub(super) fn leads(&self, me: NodeId) -> bool {
        !self.has_left && self.vote.is_some_and(|vote| vote.committed && vote.leader_id.node_id == number(me))
    }

    /// Queues, delivers or ignores the message that arrives in this step.
    pub(super) fn arrive(&mut self, seen: &Seen<'_, Openraft>, me: NodeId, out: &mut Events) {
        let Some(Input::Message { from, message: wire }) = seen.input else { return };
        let Some(message) = to_model(wire) else { return out.push(Event::Ignored(REFUSED)) };
        if !wire.body.is_answer() {
            self.requests.push_back(Request {
                from: *from,
                id: wire.request_id.clone(),
                message,
                since: term(self.vote),
                is_whole: !matches!(wire.body, Body::Install(_)) || wire.asked.done,
                is_mapped: false,
                answer: None,
            });
            return;
        }
        let is_vote = matches!(wire.body, Body::Voted(_));
        let envelope = Envelope { from: *from, to: me, message };
        if !seen.views[usize::from(me)].was_awaited {
            out.push(Event::Ignored(UNAWAITED));
        } else if !is_vote && self.leads(me) && wire.asked.members != self.members.id {
            out.push(Event::Ignored(STALE));
        } else if !is_vote {
            self.answers.push_back(envelope);
        } else if envelope.message.term() <= term(self.vote) {
            out.push(Event::Action(Action::Deliver(envelope)));
        } else {
            out.push(Event::Ignored(REFUSED));
        }
    }

    /// Matches the sent responses to their requests. Among duplicates, the oldest request is answered first.
    pub(super) fn find_answers(&mut self, sends: &[(NodeId, Wire)]) {
        for (at, (to, wire)) in sends.iter().enumerate().filter(|(_, (_, wire))| wire.body.is_answer()) {
            let asked = self.requests.iter_mut().find(|request| {
                request.answer.is_none() && request.from == *to && request.id == wire.request_id
            });
            if let Some(request) = asked {
                request.answer = Some(at);
            }
        }
    }

    /// A node begins to lead.
    pub(super) fn lead(&mut self, members: Members) {
        (self.members, self.has_left) = (members, false);
        self.matched.fill(0);
        self.uncertain.clear();
    }

    /// Switches a leader to a new membership.
    pub(super) fn reconfigure(&mut self, members: Members) {
        let before = std::mem::replace(&mut self.members, members).configuration;
        let stays = |node: NodeId| before.has_member(node) && members.configuration.has_member(node);
        self.uncertain.append(&mut self.answers);
        self.uncertain.retain(|answer| stays(answer.from));
        for (node, matched) in (0..).zip(&mut self.matched) {
            if !stays(node) {
                *matched = 0;
            }
        }
    }

    /// Whether the leader and the nodes that have acknowledged `index` form a quorum.
    pub(super) fn has_majority(&self, me: NodeId, index: u32) -> bool {
        let has = |(node, matched): (NodeId, &u32)| u64::from(node == me || *matched >= index) << node;
        let set = (0..).zip(&self.matched).fold(0, |set, it| set | has(it));
        self.members.configuration.is_quorum(set)
    }
}
