//! Reads steps of the implementation as actions of the model `raft`.
//!
//! A node keeps a journal of the writes, syncs and sends of each step, in order. `translate` turns the
//! journal into actions, and `pending` tracks the messages that a node has received but not yet handled.
//!
//! A vote of openraft is for a term and a node, and is ordered by both. It is a term of the model
//! ([`owned_term`](model::owned_term)): so a node that has the same term has the same vote, and votes are
//! compared with terms. Entry 0, the membership that the cluster starts with, is the beginning of the model's
//! log.
//!
//! # Membership
//!
//! A membership entry of openraft lists the whole membership: one or two sets of voters, and the learners.
//! The model treats it as a [whole](model::ChangeKind::Whole) change, which takes effect at each node once it
//! is in the log. Truncation undoes it, and a snapshot preserves it.
//! [`Rules::openraft_0_9`](model::Rules::openraft_0_9) has the library's differences from the paper: a joint
//! configuration may lead to another one, or back, as long as one set of voters stays, and a leader may
//! change the membership before it has committed an entry of its term. A non-voter grants votes, as in the
//! model. It never campaigns, although the model would allow that. A removed leader keeps leading until its
//! removal is applied and a tick has passed, which maps to `StepDown`. If only learners come and go, the
//! model has no joint configurations.
//!
//! A leader drops responses to requests from before its last membership change. If responses arrive while it
//! waits for its disk, and it then writes a change, the mapping cannot see which of them it handled first. So
//! the mapping delivers such a response only when a later commit needs it; to the model, the others are
//! delayed. It never delivers a response that no follower has sent.
//!
//! After each step, the membership in a node's metrics is compared with the model's (`conf`), unless the
//! metrics are stale because the node waits for its disk. A node that has never had an entry has no
//! membership yet, while the model gives it the initial one.
//!
//! # Declared deviations
//!
//! Every mapping deviates at crash points. This one adds:
//!
//! - [`KEPT_UNSYNCED`]: with late flushes, a crash may keep any unsynced records that the contract allows,
//!   while the model's disk keeps all or none. It applies only if vote or log differ from the synced ones.
//! - [`DISK_REFUSED`]: a node whose disk refuses an operation does nothing until it restarts. No action
//!   describes how much of its last step reached the disk.
//!
//! # Ignored by declaration
//!
//! Each of these changes nothing in the model:
//!
//! - [`LINKS`]: messages on links are not in an open model; a delivery carries its contents.
//! - [`UNAWAITED`]: an answer that nobody waits for, or to a request of an earlier start, never reaches the
//!   library.
//! - [`REFUSED`]: a request for a vote that is refused, a part of a snapshot: the node stays in its term, as
//!   if the message were lost.
//! - [`QUIET`]: a tick that changes nothing, or a client request that the node did not accept. With late
//!   flushes, also a message that arrives while the node waits for its disk; it is mapped when the node
//!   handles it.
//! - [`LATE`]: after a leader is deposed or removed, its tasks still send their queued requests, as if the
//!   network had delayed them. The entries must be ones that a leader of that term could have. A snapshot may
//!   also hold a later leader's commits, which are safe to install. With late flushes, this also covers the
//!   response to a snapshot chunk, which may carry any vote that the node has had since the request arrived.
//! - [`STALE`]: an answer to what a leader sent for an earlier membership: the library drops it, as if it
//!   were lost.
//! - [`HALTED`]: see [`DISK_REFUSED`].
//!
//! The model does not follow `tasks=step`, where a node gets new input before its tasks are idle;
//! `stale-appends=sent`, since no leader of the model sends such appends; or more than 7 nodes, counting
//! learners.

mod messages;
mod pending;
mod shadow;
#[cfg(test)]
mod tests;
mod translate;

use crate::image::Image;
use crate::system::Openraft;
use crate::view::View;
use crate::workload::changes;
use messages::{commit_of, rank_of};
use misrule_checks::raft::ReadFloors;
use misrule_models::raft::{self as model, Action, Configuration, Membership, Projection, Rules, State};
use misrule_models::{Event, Log, NodeId};
use misrule_world::{Choice, Mapping, Seen, Settings, Setup, differ};
use openraft::ServerState;
use pending::Pending;
use shadow::Shadow;
use std::cell::RefCell;

const LINKS: &str = "what happens to links and to messages on them";
const UNAWAITED: &str = "an answer that nobody waits for any more";
const REFUSED: &str = "a message after which the node is in its term as before";
const QUIET: &str = "a step after which the node is as it was";
const LATE: &str = "what a task of a former leader sends, as it could have when the node led";
const HALTED: &str = "what comes to a node whose disk has refused an operation";
const STALE: &str = "an answer to what a leader sent for an earlier membership";
const KEPT_UNSYNCED: &str = "a node starts from a disk that has kept what was never synced";
const DISK_REFUSED: &str = "a node starts after its disk has refused an operation";

/// Whether the model supports these settings.
pub(crate) fn is_modeled(settings: &Settings) -> bool {
    settings.word("tasks") != "step"
        && settings.word("stale-appends") == "dropped"
        && settings.integer("nodes") + settings.integer("learners") <= u64::from(model::Raft::NODES_MAX)
}

/// The model of the cluster that the setup describes; `None` where there are settings that the model does not
/// have.
pub(crate) fn model(setup: &Setup) -> Option<model::Raft> {
    let settings = &setup.settings;
    let membership = match settings.word("membership") {
        "off" if changes(settings) => Membership::Single,
        "off" => Membership::Off,
        _ => Membership::Joint,
    };
    // A leader writes its first entry only once its vote is durable, so that entry maps to a proposal.
    let rules = Rules { empty_entry: false, membership, ..Rules::openraft_0_9() };
    let voters = settings.integer("nodes") as NodeId;
    let nodes = voters + settings.integer("learners") as NodeId;
    let model = model::Raft::open(nodes, rules).map(|model| model.with_voters(voters));
    model.filter(|_| is_modeled(settings))
}

/// The mapping. It remembers the state of each node before the step.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    pending: Vec<Pending>,
    shadows: RefCell<Vec<Shadow>>,
    /// The node that the last deviation is about.
    deviates: Option<NodeId>,
    /// The initial number of voters, if the membership can change.
    voters: Option<NodeId>,
    floors: ReadFloors,
    checks_answers: bool,
}

type Events = Vec<Event<Action>>;

impl Steps {
    pub(crate) fn new(setup: &Setup) -> Self {
        let voters = changes(&setup.settings).then(|| setup.settings.integer("nodes") as NodeId);
        Self { voters, checks_answers: setup.settings.is_on("read-index"), ..Self::default() }
    }

    fn step(&mut self, seen: &Seen<'_, Openraft>, me: NodeId, out: &mut Events) {
        if !seen.died {
            return self.translate(seen, me, out);
        }
        // No other node has seen the effects of this step, because messages leave at its end.
        self.pending[usize::from(me)].die();
        if !matches!(seen.choice, Choice::Restart { .. }) {
            out.push(Event::Action(Action::Crash { node: me }));
        }
    }
}

/// Projects a node's view onto the model's variables, and updates its shadow log.
fn project_node(
    seen: &Seen<'_, Openraft>,
    node: NodeId,
    shadow: &mut Shadow,
    committed: &Log<model::LogEntry>,
) -> Projection {
    let view = &seen.views[usize::from(node)];
    let image: &Image = &view.image();
    shadow.follow(image, committed);
    let up = seen.up & (1 << node) != 0;
    let role = match view.role {
        ServerState::Leader if up => model::Role::Leader,
        ServerState::Candidate if up => model::Role::Candidate,
        _ => model::Role::Follower,
    };
    Projection {
        up,
        role,
        term: rank_of(&view.vote),
        vote: crate::types::node(view.vote.leader_id.node_id),
        commit: commit_of(image),
        length: shadow.log().len(),
        log: shadow.log().digest(),
    }
}

impl Steps {
    /// Compares a node's membership with the model's. Skips a node whose metrics are stale because it waits
    /// for its disk, and a node without a membership, to which the model gives the initial one.
    fn compare_members(&self, view: &View, node: NodeId, state: &State) -> Option<String> {
        let theirs = view.members;
        let ours = state.node(node);
        let is_current = ours.up && theirs.id.is_some() && !view.image().is_waited_for();
        self.voters
            .filter(|_| is_current)
            .and_then(|_| differ(node, "conf", &theirs.configuration, &ours.configuration))
    }
}

impl Mapping<Openraft> for Steps {
    type Model = model::Raft;

    fn reset(&mut self, seen: &Seen<'_, Openraft>) {
        self.floors.reset();
        self.pending.clear();
        self.pending.resize_with(seen.views.len(), Pending::default);
        for (me, (pending, view)) in (0..).zip(self.pending.iter_mut().zip(seen.views)) {
            let image = view.image();
            pending.start(me, &image);
        }
        self.shadows.get_mut().clear();
        self.shadows.get_mut().resize_with(seen.views.len(), Shadow::default);
        self.deviates = None;
    }

    fn events(&mut self, seen: &Seen<'_, Openraft>, out: &mut Events) {
        self.deviates = None;
        match seen.node {
            Some(node) => self.step(seen, node, out),
            None => out.push(Event::Ignored(LINKS)),
        }
    }

    fn project(&self, seen: &Seen<'_, Openraft>, state: &mut State, only: Option<NodeId>) {
        let only = only.or(self.deviates);
        let mut shadows = self.shadows.borrow_mut();
        for (node, shadow) in (0..).zip(shadows.iter_mut()) {
            if only.is_none_or(|only| only == node) {
                let projection = project_node(seen, node, shadow, state.committed());
                state.resync_node(node, &projection, shadow.log().entries());
                if let Some(voters) = self.voters {
                    let members = seen.views[usize::from(node)].image().members;
                    let first = Configuration::of_voters(voters);
                    state.resync_configuration(node, members.id.map_or(first, |_| members.configuration), 0);
                }
                if only.is_some() {
                    state.forget_acknowledged(node);
                }
            }
        }
    }

    /// One step can commit entries, purge them and crash.
    fn has_projected(&self) -> bool {
        !self.shadows.borrow().iter().any(|shadow| shadow.has_gap)
    }

    /// The model has checked what was sent, so that only the variables of the step's node are left to
    /// compare. A vote is compared with its term.
    fn compare(&self, seen: &Seen<'_, Openraft>, state: &State, full: bool) -> Option<String> {
        let ran = seen.node?;
        let applied = messages::upto(seen.views[usize::from(ran)].image().applied.as_ref());
        if let Some(stale) =
            self.floors.compare(seen.clients, state, ran, |_| self.checks_answers.then_some(applied.into()))
        {
            return Some(stale);
        }
        let node = seen.node.filter(|_| full)?;
        let view = &seen.views[usize::from(node)];
        // The last view of a stopped node includes unsynced writes. Only its restart shows which survived.
        let stopped_unsynced = seen.up & (1 << node) == 0 && view.image().is_unsynced();
        if view.is_halted() || stopped_unsynced {
            return None;
        }
        let mut shadows = self.shadows.borrow_mut();
        let ours = state.projection(node);
        let theirs = project_node(seen, node, &mut shadows[usize::from(node)], state.committed());
        differ(node, "up", &theirs.up, &ours.up)
            .or_else(|| differ(node, "term", &theirs.term, &ours.term))
            .or_else(|| differ(node, "role", &theirs.role, &ours.role))
            .or_else(|| differ(node, "commit", &theirs.commit, &ours.commit))
            .or_else(|| differ(node, "log", &(theirs.length, theirs.log), &(ours.length, ours.log)))
            .or_else(|| self.compare_members(view, node, state))
    }
}
