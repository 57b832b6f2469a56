//! The lens `predicates` of the kit: at the implementation, and together with a model's own predicates.

use crate::cluster::Cluster;
use crate::{Replica, Replicated};
use misrule_models::predicates::{Granularity, PredicateName, StepFacts, of_log};
use misrule_models::{Key, Replicas};
use misrule_world::{Checker, Follower, Input, Mapping, Report, Seen, SetupError, System};
use std::ops::{Deref, DerefMut};

/// The granularity that a full name spells, if it is a lens of predicates at the implementation.
pub(crate) fn granularity(full: &str) -> Result<Option<Granularity>, SetupError> {
    let name = full.strip_suffix("@impl").filter(|name| Granularity::is_named(name));
    let parsed = name.map(|name| Granularity::parse(name, &of_log())).transpose();
    parsed.map_err(|why| SetupError(format!("lens `{full}`: {why}")))
}

/// The facts about a step that predicates read. `before` is the earlier state of the node that ran, if it
/// changed.
#[inline]
pub(crate) fn step_facts<S: Replicated>(
    cluster: &Cluster,
    seen: &Seen<'_, S>,
    before: Option<&Replica>,
    report: &Report,
) -> Option<StepFacts> {
    let mut step = seen.step_facts(report)?;
    step.moved = before.is_some();
    if let Some(Input::Message { message, .. }) = seen.input {
        let own = before.map_or_else(|| cluster.replica(step.node).term, |before| before.term);
        step.got_stale = seen.system.facts(message).term.is_some_and(|term| term < own);
    }
    Some(step)
}

/// A follower inside the kit. Its lens `predicates` reads the kit's replicas, which know more than the
/// model's.
pub(crate) trait Following<S: System>: Checker<S> {
    fn names(&self) -> Vec<PredicateName>;
    fn start(&mut self, cluster: &Cluster);
    fn step(&mut self, step: &StepFacts, cluster: &Cluster, keys: &mut Vec<Key>);
}

impl<S: System, M: Mapping<S>> Following<S> for Follower<S, M> {
    fn names(&self) -> Vec<PredicateName> {
        self.predicates()
    }

    fn start(&mut self, cluster: &Cluster) {
        self.load_replicas(cluster);
    }

    fn step(&mut self, step: &StepFacts, cluster: &Cluster, keys: &mut Vec<Key>) {
        self.step_of_replicas(step, cluster, keys);
    }
}

/// A checker that an adapter has added to the kit.
pub(crate) enum Part<S: System> {
    Plain(Box<dyn Checker<S>>),
    Model(Box<dyn Following<S>>),
}

impl<S: System> Deref for Part<S> {
    type Target = dyn Checker<S>;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Plain(checker) => &**checker,
            Self::Model(follower) => &**follower,
        }
    }
}

impl<S: System> DerefMut for Part<S> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        match self {
            Self::Plain(checker) => &mut **checker,
            Self::Model(follower) => &mut **follower,
        }
    }
}
