//! The ready-made checker of a replicated log.

mod memory;
mod predicates;
mod recovers;
mod setup;

pub(crate) use predicates::Part;
pub(crate) use setup::{no_such_lens, without};

use crate::lenses::Lenses;
use crate::progress::Progress;
use crate::safety::{Safe, broken_promise, violation};
use crate::silence::Silence;
use crate::states::{Property, Shown};
use crate::{Promise, Replicated};
use memory::Memory;
use misrule_models::predicates::{PredicateName, Tracker, of_log};
use misrule_models::{NodeId, Replica, Replicas};
use misrule_world::{Checker, Choice, Recovers, Recovery, Report, Seen, Setup, SetupError, Tally};
use std::any::Any;
use std::fmt::Display;

/// Checks a replicated log: [`PROPERTIES`](crate::PROPERTIES), [`LENSES`](crate::LENSES), progress, and
/// whatever else an adapter adds.
pub struct Replication<S: Replicated> {
    memory: Memory,
    lenses: Lenses,
    /// Whether the campaign has a lens of predicates, here or at the model.
    pub(crate) reads_predicates: bool,
    pub(crate) parts: Vec<Part<S>>,
    pub(crate) has_model: bool,
}

impl<S: Replicated> Replication<S> {
    /// Makes a checker with the `@impl` lenses that the setup asks for. [`Replication::follows`] adds the
    /// `@model` lenses.
    ///
    /// # Errors
    /// The setup names a lens that does not exist.
    pub fn new(setup: &Setup) -> Result<Self, SetupError> {
        let (memory, lenses) = setup::read(setup)?;
        let reads_predicates = memory.tracker.has_predicates();
        Ok(Self { memory, lenses, reads_predicates, parts: Vec::new(), has_model: false })
    }

    /// Requires progress after faults have stopped, within the limits of this policy.
    #[must_use]
    pub fn recovers(mut self, policy: Recovery) -> Self {
        self.memory.progress = Some(Progress::new(policy));
        self
    }

    /// Like [`recovers`](Self::recovers), for a protocol that may leave a minority behind although all nodes are back.
    #[must_use]
    pub fn majority_recovers(mut self, policy: Recovery) -> Self {
        self.memory.progress.insert(Progress::new(policy)).lets_minority_lag = true;
        self
    }

    /// Requires an [electable](Replica::electable) node that gets no message to start an election within
    /// `ticks` firings of `timer`. Each election must change the node's [`Replica`], so a repeated pre-vote
    /// does not count.
    #[must_use]
    pub fn campaigns_within(mut self, ticks: u32, timer: u8) -> Self {
        self.memory.silence = Some(Silence::new(timer, ticks));
        self
    }

    /// For flexible quorums: any set of `nodes` nodes can commit an entry, in place of a majority. This turns
    /// off `election-keeps-committed`, which counts majorities.
    #[must_use]
    pub fn commit_quorum(mut self, nodes: u32) -> Self {
        self.memory.cluster.commit_quorum = Some(nodes);
        self.memory.safety.leave_out(Safe::ElectionKeepsCommitted);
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
        self.memory.start_predicates();
        for part in &mut self.parts {
            if let Part::Model(follower) = part {
                follower.start(&self.memory.cluster);
            }
        }
    }

    /// Appends the keys of the predicate lenses. `before` is the earlier state of the node that ran, if it
    /// changed.
    #[inline]
    fn step_predicates(&mut self, seen: &Seen<'_, S>, before: Option<&Replica>, report: &mut Report) {
        let Some(step) = predicates::step_facts(&self.memory.cluster, seen, before, report) else { return };
        if self.memory.tracker.has_predicates() {
            self.memory.tracker.step_of_log(&step, &self.memory.cluster, &(), &mut report.keys);
        }
        for part in self.parts.iter_mut().filter(|_| seen.watch.model) {
            if let Part::Model(follower) = part {
                follower.step(&step, &self.memory.cluster, &mut report.keys);
            }
        }
    }

    /// Records and checks the state of the node that ran. If it has changed, returns its state before the
    /// step.
    #[inline]
    fn take_in(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) -> Option<Replica> {
        if seen.up & 1 << node == 0 {
            let before = self.memory.cluster.replica(node);
            let known = &self.memory.cluster.nodes[usize::from(node)];
            if seen.died && !known.unsure {
                self.memory.states.interrupt(node, known, &self.memory.safety);
            }
            self.memory.cluster.stop(node, seen.died);
            return Some(before);
        }
        let view = &seen.views[usize::from(node)];
        let entry = |index| seen.system.entry(view, index);
        let changed = self.memory.cluster.take_in(node, seen.system.replica(view), entry)?;
        if let Some(broken) = self.memory.safety.check(&self.memory.cluster, &changed) {
            report.violation.get_or_insert(violation(broken));
        }
        Some(changed.before)
    }

    /// Checks the state machine, the snapshot and the answers of the node that ran.
    #[inline]
    fn check_state(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        let Memory { cluster, safety, states, answers, .. } = &mut self.memory;
        let view = &seen.views[usize::from(node)];
        let known = &cluster.nodes[usize::from(node)];
        // A crash or a disk error may have interrupted a change of the state.
        let runs = known.replica.up && !known.replica.halted;
        if runs {
            let shown = Shown {
                machine: seen.system.applied_state(view),
                snapshot: seen.system.stored_snapshot(view),
            };
            if let Some(violation) = states
                .check_start(node, known, safety.commit())
                .or_else(|| states.check_commit(node, cluster, safety.commit()))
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

    /// Checks what the node has promised in this step against its disk.
    fn check_promises(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        for id in &report.sent {
            let Some(message) = seen.links.get(*id) else { continue };
            let facts = seen.system.facts(message);
            if facts.promise != Promise::Nothing
                && let Some(lacks) = self.memory.cluster.owes(node, id.to, &facts, seen.died)
            {
                report.violation.get_or_insert(broken_promise(node, id.to, message, &lacks));
                return;
            }
        }
    }
}

impl<S: Replicated> Checker<S> for Replication<S> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.memory.reset(seen.views.len());
        for node in self.memory.cluster.all() {
            self.take_in(seen, node, report);
            if seen.watch.model {
                self.check_state(seen, node, report);
            }
        }
        for part in &mut self.parts {
            part.reset(seen, report);
        }
        if seen.watch.keys {
            self.lenses.look(&mut self.memory.cluster, seen, None, &mut report.keys);
            if self.reads_predicates {
                self.start_predicates();
            }
        }
    }

    #[inline]
    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        let mut before = None;
        if let Some(node) = seen.node {
            before = self.take_in(seen, node, report);
            if !report.sent.is_empty() && self.memory.safety.checks(Safe::PromisesAreDurable) {
                self.check_promises(seen, node, report);
            }
        }
        if let Some(progress) = &mut self.memory.progress {
            if let Choice::Recover { .. } = seen.choice {
                progress.begin(&self.memory.cluster, seen.system.vocabulary().clients > 0);
            }
            // Most steps cannot affect progress, and skip the call.
            if progress.looks() || !seen.clients.is_empty() {
                progress.after(&self.memory.cluster, seen.clients);
            }
        }
        for part in &mut self.parts {
            part.after(seen, report);
        }
        // This runs with the model, so that a replay or `--until` can get past it to a later failure.
        if let Some(node) = seen.node.filter(|_| seen.watch.model) {
            self.check_state(seen, node, report);
            let Memory { cluster, states, silence, .. } = &mut self.memory;
            if let Some(silence) = silence
                && let Some(text) = silence.check(node, seen.choice, &cluster.replica(node), before.is_some())
                && let Some(violation) = states.violation(Property::VotersCampaign, || text)
            {
                report.violation.get_or_insert(violation);
            }
        }
        if seen.watch.keys {
            self.lenses.look(&mut self.memory.cluster, seen, before, &mut report.keys);
            if self.reads_predicates {
                self.step_predicates(seen, before.as_ref(), report);
            }
        }
    }

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        self.memory.progress.is_some().then_some(self as &dyn Recovers<S>)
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
        Some(self.memory.save(parts))
    }

    fn load(&mut self, saved: &dyn Any) {
        let parts = self.memory.load(saved);
        for (part, saved) in self.parts.iter_mut().zip(parts) {
            part.load(&**saved);
        }
    }

    fn tally(&self) -> Tally {
        self.parts.iter().map(|part| part.tally()).fold(Tally::default(), Tally::joined)
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for part in &self.parts {
            part.model_fields(visit);
        }
    }

    fn tracker(&self) -> Option<&Tracker> {
        let own = Some(&self.memory.tracker).filter(|tracker| tracker.has_predicates());
        own.or_else(|| self.parts.iter().find_map(|part| part.tracker()))
    }
}
