//! The ready-made checker of a replicated log.

mod predicates;
mod recovers;
mod setup;
mod state;

pub(crate) use predicates::Part;
pub(crate) use setup::{no_such_lens, without};

use crate::election_timeout::ElectionTimeout;
use crate::lenses::Lenses;
use crate::progress::Progress;
use crate::safety::{SafetyProperty, broken_promise, violation};
use crate::states::{NodeStates, Property};
use crate::{Promise, Replicated};
use misrule_models::predicates::{PredicateName, Tracker, of_log};
use misrule_models::{NodeId, Replica, Replicas};
use misrule_world::{Checker, Choice, Recovers, Recovery, Report, Seen, Setup, SetupError, Tally};
use state::KitState;
use std::any::Any;
use std::fmt::Display;

/// Checks a replicated log: [`PROPERTIES`](crate::PROPERTIES), [`LENSES`](crate::LENSES), progress, and
/// whatever else an adapter adds.
pub struct Replication<S: Replicated> {
    state: KitState,
    lenses: Lenses,
    /// Whether the campaign has a lens of predicates, here or at the model.
    pub(crate) reads_predicates: bool,
    pub(crate) parts: Vec<Part<S>>,
    pub(crate) has_model: bool,
    /// For [`Tally::commits`].
    commits: u64,
}

impl<S: Replicated> Replication<S> {
    /// Makes a checker with the `@impl` lenses that the setup asks for. [`Replication::follows`] adds the
    /// `@model` lenses.
    ///
    /// # Errors
    /// The setup names a lens that does not exist.
    pub fn new(setup: &Setup) -> Result<Self, SetupError> {
        let (state, lenses) = setup::read(setup)?;
        let reads_predicates = state.tracker.has_predicates();
        Ok(Self { state, lenses, reads_predicates, parts: Vec::new(), has_model: false, commits: 0 })
    }

    /// Requires progress after faults have stopped, within the limits of this policy.
    #[must_use]
    pub fn recovers(mut self, policy: Recovery) -> Self {
        self.state.progress = Some(Progress::new(policy));
        self
    }

    /// Like [`recovers`](Self::recovers), for a protocol that may leave a minority behind although all nodes
    /// are back.
    #[must_use]
    pub fn majority_recovers(mut self, policy: Recovery) -> Self {
        self.state.progress.insert(Progress::new(policy)).lets_minority_lag = true;
        self
    }

    /// Requires an [electable](Replica::electable) node that gets no message to start an election within
    /// `ticks` firings of `timer`. Each election must change the node's [`Replica`], so a repeated pre-vote
    /// does not count.
    #[must_use]
    pub fn campaigns_within(mut self, ticks: u32, timer: u8) -> Self {
        self.state.election_timeout = Some(ElectionTimeout::new(timer, ticks));
        self
    }

    /// For flexible quorums: any set of `nodes` nodes can commit an entry, in place of a majority. This turns
    /// off `election-keeps-committed`, which counts majorities.
    #[must_use]
    pub fn commit_quorum(mut self, nodes: u32) -> Self {
        self.state.cluster.commit_quorum = Some(nodes);
        self.state.safety.leave_out(SafetyProperty::ElectionKeepsCommitted);
        self
    }

    /// Adds your own checker, such as a checker of client histories or a
    /// [`Follower`](misrule_world::Follower).
    #[must_use]
    pub fn with(mut self, part: impl Checker<S>) -> Self {
        self.parts.push(Part::Plain(Box::new(part)));
        self
    }

    pub(crate) fn predicate_names(&self) -> Vec<PredicateName> {
        let at_model = self.parts.iter().find_map(|part| match part {
            Part::Model(follower) => Some(follower.names()),
            Part::Plain(_) => None,
        });
        at_model.unwrap_or_else(of_log)
    }

    fn start_predicates(&mut self) {
        self.state.start_predicates();
        for part in &mut self.parts {
            if let Part::Model(follower) = part {
                follower.start(&self.state.cluster);
            }
        }
    }

    /// Appends the keys of the predicate lenses. `before` is the earlier state of the node that ran, if it
    /// changed.
    #[inline]
    fn step_predicates(&mut self, seen: &Seen<'_, S>, before: Option<&Replica>, report: &mut Report) {
        let Some(step) = predicates::step_facts(&self.state.cluster, seen, before, report) else { return };
        if self.state.tracker.has_predicates() {
            self.state.tracker.step_of_log(&step, &self.state.cluster, &(), &mut report.keys);
        }
        for part in self.parts.iter_mut().filter(|_| seen.watch.model) {
            if let Part::Model(follower) = part {
                follower.step(&step, &self.state.cluster, &mut report.keys);
            }
        }
    }

    /// Records and checks the state of the node that ran. If it has changed, returns its state before the
    /// step.
    #[inline]
    fn update(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) -> Option<Replica> {
        if seen.up & 1 << node == 0 {
            let before = self.state.cluster.replica(node);
            let known = &self.state.cluster.nodes[usize::from(node)];
            if seen.died && !known.is_disk_unknown {
                self.state.states.interrupt(node, known, &self.state.safety);
            }
            self.state.cluster.stop(node, seen.died);
            return Some(before);
        }
        let view = &seen.views[usize::from(node)];
        let entry = |index| seen.system.entry(view, index);
        let replica = seen.system.replica(view);
        let commit = replica.commit;
        let changed = self.state.cluster.update(node, replica, entry)?;
        self.commits += u64::from(commit > changed.before.commit);
        if let Some(broken) = self.state.safety.check(&self.state.cluster, &changed) {
            report.violation.get_or_insert(violation(broken));
        }
        Some(changed.before)
    }

    /// Checks the state machine, the snapshot and the answers of the node that ran.
    #[inline]
    fn check_state(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        let KitState { cluster, safety, states, answers, .. } = &mut self.state;
        let view = &seen.views[usize::from(node)];
        let known = &cluster.nodes[usize::from(node)];
        // A crash or a disk fault may have interrupted a change of the state.
        let runs = known.replica.up && !known.replica.halted;
        if runs {
            let shown = NodeStates {
                machine: seen.system.applied_state(view),
                snapshot: seen.system.stored_snapshot(view),
            };
            if let Some(violation) = states
                .check_start(node, known, safety.commit())
                .or_else(|| states.check(node, &shown, safety.commit()))
            {
                report.violation.get_or_insert(violation);
            }
        } else {
            states.stop(node);
        }
        let has_applied =
            |call, operation| if runs { seen.system.has_applied(view, call, operation) } else { None };
        if !seen.clients.is_empty()
            && let Some(text) = answers.check(node, seen.clients, &has_applied)
            && let Some(violation) = states.violation(Property::AnswersMatchSessions, || text)
        {
            report.violation.get_or_insert(violation);
        }
    }

    /// Checks a new commit against earlier crashes inside a step. This runs before the model, whose objection
    /// in the same step would not name the node that lost the entry.
    #[inline]
    fn check_commit(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        let KitState { cluster, safety, states, .. } = &mut self.state;
        // A stored schedule that expects the model's objection gets it from the replay without conformance.
        if let Some(violation) = states.check_commit(node, cluster, safety.commit())
            && seen.watch.conformance
        {
            report.violation.get_or_insert(violation);
        }
    }

    /// Checks what the node has promised in this step against its disk.
    fn check_promises(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        for id in &report.sent {
            let Some(message) = seen.links.get(*id) else { continue };
            let facts = seen.system.facts(message);
            if facts.promise != Promise::Nothing
                && let Some(lacks) = self.state.cluster.check_promise(node, id.to, &facts, seen.died)
            {
                report.violation.get_or_insert(broken_promise(node, id.to, message, &lacks));
                return;
            }
        }
    }
}

impl<S: Replicated> Checker<S> for Replication<S> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.state.reset(seen.views.len());
        for node in self.state.cluster.all() {
            self.update(seen, node, report);
            if seen.watch.model {
                self.check_state(seen, node, report);
            }
        }
        for part in &mut self.parts {
            part.reset(seen, report);
        }
        if seen.watch.keys {
            self.lenses.append_keys(&mut self.state.cluster, seen, None, &mut report.keys);
            if self.reads_predicates {
                self.start_predicates();
            }
        }
    }

    #[inline]
    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        let mut before = None;
        if let Some(node) = seen.node {
            before = self.update(seen, node, report);
            if !report.sent.is_empty() && self.state.safety.checks(SafetyProperty::PromisesAreDurable) {
                self.check_promises(seen, node, report);
            }
            if seen.watch.model {
                self.check_commit(seen, node, report);
            }
        }
        if let Some(progress) = &mut self.state.progress {
            if let Choice::Recover { .. } = seen.choice {
                progress.begin(&self.state.cluster, seen.system.vocabulary().clients > 0);
            }
            // Most steps cannot affect progress, and skip the call.
            if progress.needs_every_step() || !seen.clients.is_empty() {
                progress.after(&self.state.cluster, seen.clients);
            }
        }
        for part in &mut self.parts {
            part.after(seen, report);
        }
        // This runs with the model, so that a replay or `--until` can get past it to a later failure.
        if let Some(node) = seen.node.filter(|_| seen.watch.model) {
            self.check_state(seen, node, report);
            let KitState { cluster, states, election_timeout, .. } = &mut self.state;
            if let Some(election_timeout) = election_timeout
                && let Some(text) =
                    election_timeout.check(node, seen.choice, &cluster.replica(node), before.is_some())
                && let Some(violation) = states.violation(Property::VotersCampaign, || text)
            {
                report.violation.get_or_insert(violation);
            }
        }
        if seen.watch.keys {
            self.lenses.append_keys(&mut self.state.cluster, seen, before, &mut report.keys);
            if self.reads_predicates {
                self.step_predicates(seen, before.as_ref(), report);
            }
        }
    }

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        self.state.progress.is_some().then_some(self as &dyn Recovers<S>)
    }

    fn reads_input(&self) -> bool {
        self.lenses.read_deliveries
            || self.reads_predicates
            || self.parts.iter().any(|part| part.reads_input())
    }

    fn reads_io(&self) -> bool {
        self.parts.iter().any(|part| part.reads_io())
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        let parts = self.parts.iter().map(|part| part.save()).collect::<Option<Vec<_>>>()?;
        Some(self.state.save(parts))
    }

    fn load(&mut self, saved: &dyn Any) {
        let parts = self.state.load(saved);
        for (part, saved) in self.parts.iter_mut().zip(parts) {
            part.load(&**saved);
        }
    }

    fn tally(&self) -> Tally {
        let own = Tally { commits: Some(self.commits), ..Tally::default() };
        self.parts.iter().map(|part| part.tally()).fold(own, Tally::joined)
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for part in &self.parts {
            part.model_fields(visit);
        }
    }

    fn tracker(&self) -> Option<&Tracker> {
        let own = Some(&self.state.tracker).filter(|tracker| tracker.has_predicates());
        own.or_else(|| self.parts.iter().find_map(|part| part.tracker()))
    }
}
