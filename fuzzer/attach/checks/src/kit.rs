//! The ready-made checker of a replicated log.

mod predicates;

use crate::cluster::Cluster;
use crate::lenses::{LENSES, Lenses};
use crate::progress::Progress;
use crate::safety::{PROPERTIES, Safe, Safety, violation};
use crate::whole::{GRANULARITIES, GRANULARITIES_AT_MODEL, Wholes};
use crate::{Promise, Replicated};
use misrule_models::predicates::{PredicateName, Tracker, of_log};
use misrule_models::{NodeId, Replica, Replicas, model_lens_name};
use misrule_world::{
    Checker, Choice, Control, Recovers, Recovery, Report, Seen, Setting, Setup, SetupError, Tally, Target,
    target,
};
pub(crate) use predicates::Part;
use std::any::Any;
use std::fmt::Display;
use std::sync::Arc;

/// The setting that switches properties off.
const WITHOUT: &str = "without";
/// Its word for all of them.
const ALL: &str = "all";

/// Checks a replicated log: [`PROPERTIES`], [`LENSES`], progress, and whatever else an adapter adds.
pub struct Replication<S: Replicated> {
    pub(crate) cluster: Cluster,
    safety: Safety,
    lenses: Lenses,
    pub(crate) progress: Option<Progress>,
    /// The lenses of predicates at the implementation.
    tracker: Tracker,
    /// Whether the campaign has a lens of predicates, here or at the model.
    pub(crate) reads_predicates: bool,
    pub(crate) parts: Vec<Part<S>>,
    pub(crate) has_model: bool,
}

/// A target that replicates a log and keeps it on its disk: a [`target`] with the lenses and the properties of the kit.
pub fn replicated<S: Replicated>(
    name: &'static str,
    make: impl Fn(&Setup) -> Result<(S, Replication<S>), SetupError> + Send + Sync + 'static,
) -> Target {
    let words = std::iter::once(ALL).chain(PROPERTIES.iter().map(|(name, _)| *name)).collect();
    let make = Arc::new(make);
    let alone = Arc::clone(&make);
    let names = move |setup: &Setup| alone(setup).map_or_else(|_| of_log(), |(_, kit)| kit.predicate_names());
    let make = move |setup: &Setup| {
        let (system, checker) = make(setup)?;
        let at_model = setup.lenses.iter().find(|lens| model_lens_name(lens).is_some());
        match at_model.filter(|_| !checker.has_model) {
            Some(lens) => Err(SetupError(format!(
                "no model follows {name} with these settings, which `{lens}` needs; take lenses such as pairs@impl"
            ))),
            None => Ok((system, checker)),
        }
    };
    let without = Setting::some_of(WITHOUT, words, "properties that are not checked");
    target(name, make)
        .lenses(&LENSES)
        .lenses(&["predicates@impl"])
        .lenses_with_model(&["predicates@model", "branches@model"])
        .lenses(&GRANULARITIES)
        .lenses_with_model(&GRANULARITIES_AT_MODEL)
        .predicates(names)
        .properties(&PROPERTIES)
        .setting(without)
        .controls(&[Control::Disk])
}

impl<S: Replicated> Replication<S> {
    /// A checker with the lenses at the implementation that the setup asks for; those at a model come with
    /// [`Replication::follows`].
    ///
    /// # Errors
    /// A lens that does not exist.
    pub fn new(setup: &Setup) -> Result<Self, SetupError> {
        let (mut lenses, mut tracker) = (Lenses::default(), Tracker::default());
        lenses.wholes = Wholes::new(&setup.lenses);
        for (position, name) in setup.lenses.iter().enumerate() {
            if let Some(granularity) = predicates::granularity(name)? {
                tracker.push(position as u8, granularity);
            } else if model_lens_name(name).is_none() && !lenses.push(position as u8, name) {
                return Err(SetupError(format!("there is no lens `{name}`")));
            }
        }
        let is_off = |name: &str| [ALL, name].iter().any(|word| setup.settings.has(WITHOUT, word));
        let off = (0..).zip(PROPERTIES).filter(|(_, (name, _))| is_off(name));
        let without = off.fold(0, |set, (at, _)| set | 1 << at);
        let safety = Safety::without(without);
        Ok(Self {
            cluster: Cluster::default(),
            safety,
            lenses,
            progress: None,
            reads_predicates: tracker.has_predicates(),
            tracker,
            parts: Vec::new(),
            has_model: false,
        })
    }

    /// Promises progress after faults have stopped, within the bounds of this policy.
    #[must_use]
    pub fn recovers(mut self, policy: Recovery) -> Self {
        self.progress = Some(Progress::new(policy));
        self
    }

    /// Adds a checker of the adapter's own, such as one of clients' histories, or a model that follows.
    #[must_use]
    pub fn with(mut self, part: impl Checker<S>) -> Self {
        self.parts.push(Part::Plain(Box::new(part)));
        self
    }

    fn predicate_names(&self) -> Vec<PredicateName> {
        let at_model = self.parts.iter().find_map(|part| match part {
            Part::Model(follower) => Some(follower.names()),
            Part::Plain(_) => None,
        });
        at_model.unwrap_or_else(of_log)
    }

    fn start_predicates(&mut self, seen: &Seen<'_, S>) {
        self.tracker.reset(seen.views.len());
        self.tracker.load(&self.cluster);
        for part in &mut self.parts {
            if let Part::Model(follower) = part {
                follower.start(&self.cluster);
            }
        }
    }

    /// Appends the keys of the lenses of predicates. `before` is the node that ran, if it has changed.
    #[inline]
    fn step_predicates(&mut self, seen: &Seen<'_, S>, before: Option<&Replica>, report: &mut Report) {
        let Some(step) = predicates::step_facts(&self.cluster, seen, before, report) else { return };
        if self.tracker.has_predicates() {
            self.tracker.step_of_log(&step, &self.cluster, &(), &mut report.keys);
        }
        for part in self.parts.iter_mut().filter(|_| seen.watch.model) {
            if let Part::Model(follower) = part {
                follower.step(&step, &self.cluster, &mut report.keys);
            }
        }
    }

    /// Takes in the node that ran. Returns what it was before, where it is another now.
    #[inline]
    fn take_in(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) -> Option<Replica> {
        if seen.up & 1 << node == 0 {
            let before = self.cluster.replica(node);
            self.cluster.stop(node, seen.died);
            return Some(before);
        }
        let view = &seen.views[usize::from(node)];
        let entry = |index| seen.system.entry(view, index);
        let changed = self.cluster.take_in(node, seen.system.replica(view), entry)?;
        if let Some(broken) = self.safety.check(&self.cluster, &changed) {
            report.violation.get_or_insert(violation(broken));
        }
        Some(changed.before)
    }

    /// Checks what the node has promised in this step against its disk.
    fn check_promises(&mut self, seen: &Seen<'_, S>, node: NodeId, report: &mut Report) {
        for id in &report.sent {
            let Some(message) = seen.links.get(*id) else { continue };
            let facts = seen.system.facts(message);
            if facts.promise != Promise::Nothing
                && let Some(text) = self.cluster.owes(node, id.to, &facts, seen.died)
            {
                let text = format!("n{} sends {message:?} to n{}, and {text}", node + 1, id.to + 1);
                report.violation.get_or_insert(violation((Safe::PromisesAreDurable, text)));
                return;
            }
        }
    }
}

impl<S: Replicated> Checker<S> for Replication<S> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.cluster.reset(seen.views.len());
        self.safety.reset();
        if let Some(progress) = &mut self.progress {
            progress.reset();
        }
        for node in self.cluster.all() {
            self.take_in(seen, node, report);
        }
        for part in &mut self.parts {
            part.reset(seen, report);
        }
        if seen.watch.keys {
            self.lenses.look(&mut self.cluster, seen, None, &mut report.keys);
            if self.reads_predicates {
                self.start_predicates(seen);
            }
        }
    }

    #[inline]
    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        let mut before = None;
        if let Some(node) = seen.node {
            before = self.take_in(seen, node, report);
            if !report.sent.is_empty() && self.safety.checks(Safe::PromisesAreDurable) {
                self.check_promises(seen, node, report);
            }
        }
        if let Some(progress) = &mut self.progress
            && (progress.looks() || !seen.clients.is_empty() || matches!(seen.choice, Choice::Recover { .. }))
        {
            progress.after(&self.cluster, seen);
        }
        for part in &mut self.parts {
            part.after(seen, report);
        }
        if seen.watch.keys {
            self.lenses.look(&mut self.cluster, seen, before, &mut report.keys);
            if self.reads_predicates {
                self.step_predicates(seen, before.as_ref(), report);
            }
        }
    }

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        self.progress.is_some().then_some(self as &dyn Recovers<S>)
    }

    fn reads_input(&self) -> bool {
        self.lenses.read_deliveries
            || self.reads_predicates
            || self.parts.iter().any(|part| part.reads_input())
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        let parts = self.parts.iter().map(|part| part.save()).collect::<Option<Vec<_>>>()?;
        Some(Box::new((
            self.cluster.clone(),
            self.safety.clone(),
            self.progress.clone(),
            self.tracker.clone(),
            parts,
        )))
    }

    fn load(&mut self, saved: &dyn Any) {
        type Saved = (Cluster, Safety, Option<Progress>, Tracker, Vec<Box<dyn Any>>);
        let Some((cluster, safety, progress, tracker, parts)) = saved.downcast_ref::<Saved>() else { return };
        self.cluster.clone_from(cluster);
        self.safety.clone_from(safety);
        self.progress.clone_from(progress);
        self.tracker.clone_from(tracker);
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
}
