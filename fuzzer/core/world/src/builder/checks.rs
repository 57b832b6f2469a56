//! The checker of a target from closures: its properties, its abstract states, and its own checker.

use super::abstraction::{Abstraction, Output, Recent};
use super::converges::{History, NewHistory};
use crate::adapter::live_nodes::LiveNodes;
use crate::adapter::setup::Setup;
use crate::adapter::system::System;
use crate::checker::stale::StaleViews;
use crate::checker::{Checker, Seen};
use crate::liveness::Recovers;
use crate::liveness::eventually::Eventually;
use crate::report::counts::Tally;
use crate::report::{Report, Violation, step_goals};
use crate::support::bit_set::bits;
use crate::support::names::kept;
use misrule_models::NodeId;
use misrule_models::predicates::Tracker;
use std::any::Any;
use std::fmt::Display;
use std::sync::Arc;

/// The goal that shows that the convergence of this name has compared two replicas.
pub(super) fn goal_of_convergence(name: &str) -> &'static str {
    kept(&format!("{name}-compared"))
}

type Holds<V> = dyn Fn(&[V]) -> bool + Send + Sync;

/// The closures that a builder has collected.
#[derive(Clone, Default)]
pub(super) struct Declared<V> {
    pub(super) invariants: Vec<(&'static str, Arc<Holds<V>>)>,
    pub(super) converges: Vec<(&'static str, Arc<NewHistory<V>>)>,
    pub(super) eventually: Eventually<V>,
    pub(super) abstractions: Vec<Abstraction<V>>,
}

impl<V> Declared<V> {
    pub(super) fn properties(&self) -> impl Iterator<Item = &'static str> {
        let invariants = self.invariants.iter().map(|(name, _)| *name);
        let eventual = self.eventually.properties.iter().map(|(name, _)| *name);
        invariants.chain(self.converges.iter().map(|(name, _)| *name)).chain(eventual)
    }
}

/// Makes the checker that a way to attach brings along, and that the user's own does not replace. It also
/// learns whether the target has eventual properties, which then take over the liveness phase.
pub type BuiltIn<S> = dyn Fn(&S, bool) -> Box<dyn Checker<S>> + Send + Sync;

pub(super) struct Checks<S: System, C> {
    declared: Declared<S::View>,
    /// The abstractions that the campaign uses, each with its position among the lenses.
    lenses: Vec<(u8, Abstraction<S::View>)>,
    /// For each convergence, a goal and the executions that reached it. It shows that replicas were compared.
    compared: Vec<(&'static str, u64)>,
    execution: Execution<S::View>,
    built_in: Option<Box<dyn Checker<S>>>,
    own: C,
}

/// The state that goes into a snapshot.
#[derive(Default)]
struct Execution<V> {
    stale: StaleViews,
    /// One for each lens. If they shared one, a lens that only measures would change the search.
    recent: Vec<Recent>,
    /// For each convergence, its history and whether its goal is reached.
    histories: Vec<(Box<dyn History<V>>, bool)>,
}

impl<V> Clone for Execution<V> {
    fn clone(&self) -> Self {
        let histories = self.histories.iter().map(|(history, reached)| (history.copy(), *reached)).collect();
        Self { stale: self.stale, recent: self.recent.clone(), histories }
    }
}

impl<S: System, C> Checks<S, C> {
    pub(super) fn new(
        declared: Declared<S::View>,
        built_in: Option<Box<dyn Checker<S>>>,
        own: C,
        setup: &Setup,
    ) -> Self {
        let named = |name: &String| declared.abstractions.iter().find(|it| it.name == name).cloned();
        let lenses = (0..).zip(&setup.lenses).filter_map(|(at, name)| Some((at, named(name)?))).collect();
        let compared = declared.converges.iter().map(|(name, _)| (goal_of_convergence(name), 0));
        Self {
            lenses,
            compared: compared.collect(),
            declared,
            execution: Execution::default(),
            built_in,
            own,
        }
    }

    fn check(&self, seen: &Seen<'_, S>, report: &mut Report) {
        let views = seen.enabled.hosts.without(seen.views);
        if let Some((name, _)) = self.declared.invariants.iter().find(|(_, holds)| !holds(views)) {
            let all = LiveNodes::new(views, u64::MAX >> (64 - views.len()));
            let text = format!("false for {}", all.describe());
            report.violation.get_or_insert(Violation::new("invariant", *name, text));
        }
    }

    fn compare(&mut self, node: NodeId, seen: &Seen<'_, S>, report: &mut Report) {
        for ((history, reached), (goal, count)) in self.execution.histories.iter_mut().zip(&mut self.compared)
        {
            match history.compare(node, &seen.views[usize::from(node)], seen.node.is_none()) {
                Ok(true) if !*reached => {
                    *reached = true;
                    *count += 1;
                    step_goals::model_reaches(goal);
                }
                Ok(_) => {}
                Err(violation) => _ = report.violation.get_or_insert(violation),
            }
        }
    }

    /// Looks at the state of a node that has run, started or stopped.
    #[inline]
    fn observe(&mut self, node: NodeId, seen: &Seen<'_, S>, report: &mut Report) {
        if seen.enabled.hosts.nodes >> node & 1 == 1 {
            return;
        }
        let members = seen.members();
        if !self.compared.is_empty() && members.set >> node & 1 == 1 {
            self.compare(node, seen, report);
        }
        if seen.watch.keys {
            let lenses = self.lenses.iter().zip(&mut self.execution.recent);
            for ((lens, Abstraction { facet, points, .. }), recent) in lenses {
                points(
                    node,
                    &members,
                    &mut Output { lens: *lens, facet: *facet, recent, keys: &mut report.keys },
                );
            }
        }
    }
}

impl<S: System, C: Checker<S> + Clone> Checker<S> for Checks<S, C> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        let histories = self.declared.converges.iter().map(|(_, new)| (new(), false)).collect();
        let recent = vec![Recent::default(); self.lenses.len()];
        self.execution = Execution { recent, histories, ..Execution::default() };
        if let Some(built_in) = &mut self.built_in {
            built_in.reset(seen, report);
        }
        self.check(seen, report);
        bits(seen.up).for_each(|node| self.observe(node, seen, report));
        self.own.reset(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        if let Some(built_in) = &mut self.built_in {
            built_in.after(seen, report);
        }
        // Only a step of a node changes a view.
        if let Some(node) = seen.node {
            if !self.execution.stale.any_after(seen) {
                self.check(seen, report);
            }
            self.observe(node, seen, report);
        }
        self.own.after(seen, report);
    }

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        let eventually = self.eventually().map(|eventually| eventually as &dyn Recovers<S>);
        eventually.or_else(|| self.own.recovers()).or_else(|| self.built_in.as_ref()?.recovers())
    }

    fn eventually(&self) -> Option<&Eventually<S::View>> {
        Some(&self.declared.eventually).filter(|eventually| !eventually.properties.is_empty())
    }

    fn reads_input(&self) -> bool {
        self.own.reads_input()
    }

    fn reads_io(&self) -> bool {
        self.own.reads_io()
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        if self.built_in.is_some() {
            return None;
        }
        // Prefer the checker's own `save`. Restoring a clone would also roll back its counts over all
        // executions.
        let saved = self.own.save().map_or_else(|| Saved::Whole(self.own.clone()), Saved::Own);
        Some(Box::new((saved, self.execution.clone())))
    }

    fn load(&mut self, saved: &dyn Any) {
        let (saved, execution) = saved
            .downcast_ref::<(Saved<C>, Execution<S::View>)>()
            .expect("a snapshot comes from the same target");
        self.execution = execution.clone();
        match saved {
            Saved::Own(saved) => self.own.load(&**saved),
            Saved::Whole(saved) => self.own.clone_from(saved),
        }
    }

    fn tally(&self) -> Tally {
        let mut tally = self.own.tally();
        if let Some(built_in) = &self.built_in {
            tally = built_in.tally().joined(tally);
        }
        tally.sometimes.extend(&self.compared);
        tally
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        self.own.model_fields(visit);
    }

    fn tracker(&self) -> Option<&Tracker> {
        self.own.tracker()
    }
}

/// A checker in a snapshot.
enum Saved<C> {
    Own(Box<dyn Any>),
    Whole(C),
}
