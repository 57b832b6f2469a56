//! Reads the steps of a server as actions of the [Raft model](misrule_models::raft).
//!
//! A step becomes, in this order: its input, what the server decided because of it, and its messages. The
//! model checks a message that waits for a sync when the server queues it.
//!
//! The server and the model differ in three ways:
//!
//! - Every `Appended` carries a round of heartbeats. While a read waits for that round, it is also a
//!   `HeartbeatReply`.
//! - A leader counts acknowledgments from non-members, and the model drops them. The mapping delivers the
//!   newest one again when its sender joins, as if the network had delayed it.
//! - A crash may keep any prefix of the unsynced records, and the model's disk keeps none. Such a restart is
//!   the deviation [`KEPT_UNSYNCED`]. It does not excuse a vote that nobody has asked for.

mod messages;

use crate::client::READ;
use crate::message::{Message, Payload, bit};
use crate::server::{NODES_MAX, Role};
use crate::system::SmallRaft;
use crate::view::{Seen as Numbers, View};
use messages::{BufferPool, to_entry};
use misrule_models::raft::{
    self as model, Action, Configuration, Envelope, Membership, Projection, Reads, Rules, State, Volatile,
};
use misrule_models::{Event, NodeId};
use misrule_world::{Answer, Choice, ClientEvent, Input, Mapping, Seen, Setup, SetupError, bits, differ};

const QUIET: &str = "a step that changes nothing in the model";
const KEPT_UNSYNCED: &str = "a node starts from a disk that has kept what was never synced";

type Events = Vec<Event<Action>>;

/// The model of the cluster that the setup describes.
pub(crate) fn model(setup: &Setup) -> Result<model::Raft, SetupError> {
    let settings = &setup.settings;
    let rules = Rules {
        empty_entry: true,
        late_flush: true,
        membership: if settings.is_on("membership") { Membership::Single } else { Membership::Off },
        // A schedule may hold reads even with `reads=off`, which only keeps the search from drawing them.
        reads: Reads::Index,
        ..Rules::lagging()
    };
    let model = model::Raft::open(settings.integer("nodes") as NodeId, rules);
    let most = model::Raft::NODES_MAX;
    model.ok_or_else(|| SetupError::of_setting("nodes", format_args!("the model has at most {most} nodes")))
}

/// What the mapping remembers of a server.
#[derive(Clone, Copy, Debug, Default)]
struct Known {
    /// Its view before the step.
    numbers: Numbers,
    /// Term, vote and log hash at its last sync or start.
    disk: (u32, Option<NodeId>, u64),
    /// The highest index that each peer has acknowledged since the server was elected.
    matched: [u32; NODES_MAX],
    /// The same for rounds of heartbeats.
    confirmed: [u32; NODES_MAX],
    /// The highest term in which each peer has asked for its vote, even in a step that was cut short.
    asked: [u32; NODES_MAX],
    /// Candidate and term of an unasked vote that it has started with. It is kept because nothing is compared
    /// at a start after a crash point.
    invented: Option<(NodeId, u32)>,
}

impl Known {
    /// The peer that has the server's vote, if it has not asked for it.
    fn unasked_vote(&self, node: NodeId) -> Option<NodeId> {
        let is_unasked =
            |peer| self.asked.get(usize::from(peer)).is_none_or(|term| *term < self.numbers.term);
        self.numbers.vote.filter(|peer| *peer != node && is_unasked(*peer))
    }
}

/// A read that a leader has taken and not confirmed. Its round is its number in the model.
#[derive(Clone, Copy, Debug)]
struct Read {
    leader: NodeId,
    round: u32,
    commit: u32,
}

/// The mapping.
#[derive(Debug)]
pub(crate) struct Steps {
    known: [Known; NODES_MAX],
    /// Oldest first.
    reads: Vec<Read>,
    spare: BufferPool,
    judges: bool,
    checks_votes: bool,
}

impl Steps {
    pub(crate) fn new(setup: &Setup) -> Self {
        // The model assumes that a sync makes writes durable.
        let judges = setup.settings.word("model") == "judge" && !setup.contract.disk.lies;
        let is_intact = setup.contract.disk.media.outcomes().next().is_none();
        let checks_votes = judges && is_intact && setup.settings.is_on("restored-vote");
        Self {
            known: Default::default(),
            reads: Vec::new(),
            spare: BufferPool::default(),
            judges,
            checks_votes,
        }
    }

    fn step(&mut self, seen: &Seen<'_, SmallRaft>, node: NodeId, out: &mut Events) {
        let view = &seen.views[usize::from(node)];
        let known = &mut self.known[usize::from(node)];
        let now = view.state();
        let before = &std::mem::replace(&mut known.numbers, *now);
        if let Some(&Input::Message { from, message: Message::RequestVote { term, .. } }) = seen.input {
            let asked = &mut known.asked[usize::from(from)];
            *asked = term.max(*asked);
        }
        let syncs = matches!(seen.input, Some(Input::Local(_)));
        // An interrupted sync counts only if the server has sent messages after it. Otherwise the next start
        // shows what was stored.
        let is_cut_short = seen.died || now.halted;
        if syncs && (!is_cut_short || !seen.sends.is_empty()) {
            known.disk = stored(before);
            out.push(Event::Action(Action::Persist { node }));
        }
        match seen.choice {
            Choice::Restart { .. } if seen.died => {}
            Choice::Restart { .. } => {
                let differs = std::mem::replace(&mut known.disk, stored(now)) != stored(now);
                known.invented =
                    known.unasked_vote(node).filter(|_| self.checks_votes).map(|peer| (peer, now.term));
                out.push(if differs && known.invented.is_none() && (before.dirty || before.halted) {
                    Event::Deviation(KEPT_UNSYNCED)
                } else {
                    Event::Action(Action::Restart { node, commit: now.commit })
                });
            }
            _ if seen.up & 1 << node == 0 => {
                self.reads.retain(|read| read.leader != node);
                out.push(Event::Action(Action::Crash { node }));
            }
            _ if is_cut_short => {}
            _ => {
                self.input(seen, node, before, view, out);
                self.decided(seen, node, before, now, out);
                self.map_sends(seen, node, before, view, out);
            }
        }
    }

    /// The step's input, unless it is a sync.
    fn input(
        &mut self,
        seen: &Seen<'_, SmallRaft>,
        node: NodeId,
        before: &Numbers,
        view: &View,
        out: &mut Events,
    ) {
        let now = view.state();
        match seen.input {
            Some(&Input::Message { from, ref message }) => {
                if let Message::Appended { term, index, round } = *message
                    && term == now.term
                {
                    let (known, peer) = (&mut self.known[usize::from(node)], usize::from(from));
                    known.matched[peer] = known.matched[peer].max(index);
                    known.confirmed[peer] = known.confirmed[peer].max(round);
                    self.confirms((from, node), term, round, out);
                }
                out.push(delivery((from, node), self.spare.translate(message)));
            }
            Some(Input::Timer(_)) if now.term > before.term => {
                out.push(Event::Action(Action::Timeout { node }));
            }
            Some(&Input::Request { operation: READ, .. }) => {
                let answers = |event: &ClientEvent| {
                    matches!(event, ClientEvent::Answered { answer: Answer::Number(_), .. })
                };
                if now.round > before.round || seen.clients.iter().any(answers) {
                    let round = before.round + 1;
                    self.reads.push(Read { leader: node, round, commit: before.commit });
                    out.push(Event::Action(Action::TakeRead { node, read: round }));
                }
            }
            Some(Input::Request { .. }) => {
                for slot in view.log().iter().skip(before.len as usize) {
                    out.push(Event::Action(Action::Propose { node, value: to_entry(slot.entry).value }));
                }
                let known = &self.known[usize::from(node)];
                for from in bits(u64::from(now.members & !before.members & !bit(node))) {
                    let (term, peer) = (now.term, usize::from(from));
                    self.confirms((from, node), term, known.confirmed[peer], out);
                    if known.matched[peer] > 0 {
                        out.push(delivery((from, node), messages::reply(term, Some(known.matched[peer]))));
                    }
                }
            }
            _ => {}
        }
    }

    /// A peer has answered a round of heartbeats. The model hears of it if a read waits for that round.
    fn confirms(&self, link: (NodeId, NodeId), term: u32, round: u32, out: &mut Events) {
        if self.reads.iter().any(|read| read.leader == link.1 && read.round == round) {
            out.push(delivery(link, model::Message::HeartbeatReply { term, read: round }));
        }
    }

    /// Maps an election win, a commit, a step-down and confirmed reads.
    fn decided(
        &mut self,
        seen: &Seen<'_, SmallRaft>,
        node: NodeId,
        before: &Numbers,
        now: &Numbers,
        out: &mut Events,
    ) {
        let leads = now.role == Role::Leader;
        if before.role != Role::Leader {
            if leads {
                let known = &mut self.known[usize::from(node)];
                (known.matched, known.confirmed) = Default::default();
                out.push(Event::Action(Action::BecomeLeader { node }));
            }
            return;
        }
        let is_deposed = now.term > before.term
            || matches!(seen.input, Some(Input::Message { message: Message::Append { .. }, .. }));
        if !is_deposed && now.commit > before.commit {
            out.push(Event::Action(Action::AdvanceCommit { node }));
        }
        if !is_deposed && !leads {
            out.push(Event::Action(Action::StepDown { node }));
        }
        // The reads that still wait are the newest.
        let waits = |read: &Read| read.round <= now.round && now.round - read.round < now.reads;
        self.reads.retain(|read| {
            let stays = read.leader != node || waits(read);
            if !stays && leads {
                out.push(Event::Action(Action::ConfirmRead { node, read: read.round, index: read.commit }));
            }
            stays
        });
    }

    /// The messages that the server sent or queued.
    fn map_sends(
        &mut self,
        seen: &Seen<'_, SmallRaft>,
        from: NodeId,
        before: &Numbers,
        view: &View,
        out: &mut Events,
    ) {
        // Queued messages leave last, all at once, and were checked when they were queued.
        let released = if view.held().is_empty() { before.held as usize } else { 0 };
        for (to, message) in &seen.sends[..seen.sends.len().saturating_sub(released)] {
            // Sending entries changes nothing in the model, so it matters only if refusals are failures.
            if self.judges || !matches!(message, Message::Append { .. }) {
                let message = self.spare.translate(message);
                out.push(Event::Action(Action::Send(Envelope { from, to: *to, message })));
            }
        }
        for (to, message) in view.held().iter().skip(before.held as usize) {
            let message = self.spare.translate(message);
            out.push(Event::Action(Action::Hold(Envelope { from, to: *to, message })));
        }
    }
}

/// The members of the last change in the log, or else all servers.
fn logged_members(view: &View, nodes: usize) -> u8 {
    let last = view.log().iter().rev().find_map(|slot| match slot.entry.payload {
        Payload::Members(members) => Some(members),
        _ => None,
    });
    last.unwrap_or(Configuration::of_voters(nodes as NodeId).voters)
}

/// What a sync would put on the disk.
fn stored(numbers: &Numbers) -> (u32, Option<NodeId>, u64) {
    (numbers.term, numbers.vote, numbers.hash)
}

fn delivery((from, to): (NodeId, NodeId), message: model::Message) -> Event<Action> {
    Event::Action(Action::Deliver(Envelope { from, to, message }))
}

fn model_role(role: Role) -> model::Role {
    match role {
        Role::Follower => model::Role::Follower,
        Role::Candidate => model::Role::Candidate,
        Role::Leader => model::Role::Leader,
    }
}

impl Mapping<SmallRaft> for Steps {
    type Model = model::Raft;

    fn reset(&mut self, seen: &Seen<'_, SmallRaft>) {
        self.reads.clear();
        for (known, view) in self.known.iter_mut().zip(seen.views) {
            *known = Known { numbers: *view.state(), ..Known::default() };
        }
    }

    fn events(&mut self, seen: &Seen<'_, SmallRaft>, out: &mut Events) {
        if let Some(node) = seen.node {
            self.step(seen, node, out);
        }
        if out.is_empty() {
            out.push(Event::Ignored(QUIET));
        }
    }

    fn recycle(&mut self, events: &mut Events) {
        for event in events.drain(..) {
            if let Event::Action(Action::Deliver(envelope) | Action::Send(envelope)) = event {
                self.spare.recycle(envelope.message);
            }
        }
    }

    /// A step changes one server, so the model's state of the others stays.
    fn project(&self, seen: &Seen<'_, SmallRaft>, state: &mut State, _: Option<NodeId>) {
        let Some(node) = seen.node else { return };
        let view = &seen.views[usize::from(node)];
        let (now, up) = (view.state(), seen.up & 1 << node != 0);
        let log: Vec<_> = view.log().iter().map(|slot| to_entry(slot.entry)).collect();
        let (role, commit) = if up { (model_role(now.role), now.commit) } else { Default::default() };
        let projection =
            Projection { up, role, term: now.term, vote: now.vote, commit, length: now.len, log: 0 };
        state.resync_node(node, &projection, &log);
        // A crash excuses what the log has kept, but not members that contradict that log.
        let voters = if self.judges { logged_members(view, seen.views.len()) } else { now.members };
        state.resync_configuration(node, Configuration { voters, ..Configuration::default() }, 0);
        let volatile = Volatile {
            synced: now.synced,
            durable: now.durable,
            votes: now.votes.into(),
            matched: &self.known[usize::from(node)].matched,
        };
        state.resync_volatile(node, &volatile);
    }

    fn compare(&self, seen: &Seen<'_, SmallRaft>, state: &State, full: bool) -> Option<String> {
        let node = seen.node.filter(|node| seen.up & 1 << node != 0)?;
        let view = &seen.views[usize::from(node)];
        let (theirs, ours) = (view.state(), state.node(node));
        if theirs.halted {
            return None;
        }
        if let Some((peer, term)) = self.known[usize::from(node)].invented {
            return Some(format!(
                "restored-vote: n{} starts with a vote for n{}, which has not asked it in term {term}",
                node + 1,
                peer + 1
            ));
        }
        let numbers = differ(node, "term", &theirs.term, &ours.term)
            .or_else(|| differ(node, "vote", &theirs.vote, &ours.vote))
            .or_else(|| differ(node, "role", &model_role(theirs.role), &ours.role))
            .or_else(|| differ(node, "commit", &theirs.commit, &ours.commit))
            .or_else(|| differ(node, "log", &(theirs.len, theirs.last_term), &ours.last()))
            .or_else(|| differ(node, "members", &theirs.members, &ours.configuration.voters));
        if numbers.is_some() || !(full && self.judges) {
            return numbers;
        }
        let mut entries = view.log().iter().zip(ours.log.entries());
        entries
            .find_map(|(slot, entry)| differ(node, "log", &to_entry(slot.entry), entry))
            .or_else(|| differ(node, "synced", &theirs.synced, &(ours.disk.term, ours.disk.vote)))
            .or_else(|| differ(node, "durable", &theirs.durable, &ours.log.common(&ours.disk.log)))
            .or_else(|| differ(node, "reads", &(theirs.reads as usize), &ours.reads.len()))
    }

    fn fork(&self) -> Option<Self> {
        Some(Self { reads: self.reads.clone(), spare: BufferPool::default(), ..*self })
    }

    fn judges(&self) -> bool {
        self.judges
    }
}
