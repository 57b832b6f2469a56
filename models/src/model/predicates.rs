//! The table of predicates that a model declares. It is part of [`Model`]: each names the other in its
//! signatures.

use super::Model;
use crate::presets::LastDelivery;
use crate::tracking::{Granularity, ModelPart, OF_STEPS, PredicateName, bit_set, of_log};
use crate::{NodeId, Replicas};

type OfNode<M, T> = fn(&<M as Model>::State, NodeId) -> T;
type OfAction<M, T> = fn(&<M as Model>::State, &<M as Model>::Action) -> T;

/// How to read the state of a model as a replicated log.
struct AsLog<State> {
    replicas: fn(&State) -> &dyn Replicas,
    /// Whether the last action delivered a message of an older term.
    got_stale: fn(&State) -> bool,
}

/// The predicates of a model; see [`Model::predicates`].
///
/// Name situations that are rare and risky, not every variable. A coverage point is one, two or three
/// predicates that hold of one node at once, together with the node's role. misrule adds four of its own:
/// `answered-client`, `handled-retry`, `restarted` and `message-predates-restart`. There is room for 64 in
/// all.
pub struct Predicates<M: Model> {
    states: Vec<(PredicateName, OfNode<M, bool>)>,
    actions: Vec<(PredicateName, OfAction<M, bool>)>,
    role: Option<OfNode<M, u8>>,
    branch: Option<OfAction<M, &'static str>>,
    log: Option<AsLog<M::State>>,
}

impl<M: Model> Predicates<M> {
    /// The table that the model declares.
    pub fn declared() -> Self {
        M::predicates(Self { states: Vec::new(), actions: Vec::new(), role: None, branch: None, log: None })
    }

    /// Adds the predicates and the roles of a [replicated log](of_log). The model's own state predicates are
    /// then evaluated for the node that ran and for leaders, not for all nodes.
    #[must_use]
    pub fn of_log(self) -> Self
    where
        M::State: Replicas + LastDelivery,
    {
        let log = AsLog::<M::State> {
            replicas: |state| state,
            got_stale: |state| state.delivered().is_some_and(|message| message.term == 0),
        };
        Self { log: Some(log), ..self }
    }

    /// Adds a predicate of a node's state, such as "leads, but a peer has a newer term". It is evaluated for
    /// each running node after each step that moves the model.
    #[must_use]
    pub fn state(mut self, name: &'static str, class: &'static str, holds: OfNode<M, bool>) -> Self {
        self.states.push((PredicateName { name, class }, holds));
        self
    }

    /// Adds a predicate of an action, such as "commits on a bare quorum". It sees the state before the
    /// action, also before one that the model then refuses. It counts for the node that ran, in that step
    /// only.
    #[must_use]
    pub fn action(mut self, name: &'static str, class: &'static str, holds: OfAction<M, bool>) -> Self {
        self.actions.push((PredicateName { name, class }, holds));
        self
    }

    /// Sets the function that returns a node's role. The same predicates give different coverage points in
    /// different roles. Ignored for a replicated log.
    #[must_use]
    pub fn role(mut self, role: OfNode<M, u8>) -> Self {
        self.role = Some(role);
        self
    }

    /// Names the branch that an action is about to take, such as `refused: older log`, or `""` if its
    /// [transition](Model::transition) says it all. This adds the lens `branches`: a coverage point for each
    /// branch of each transition, and for each two named branches that one node takes in a row.
    #[must_use]
    pub fn branch(mut self, branch: OfAction<M, &'static str>) -> Self {
        self.branch = Some(branch);
        self
    }

    /// The lenses that the table gives a model, without `@model`.
    pub fn lenses(&self) -> impl Iterator<Item = &'static str> + use<M> {
        let any = self.log.is_some() || !self.states.is_empty() || !self.actions.is_empty();
        [any.then_some(Granularity::LENS), self.branch.map(|_| BRANCHES)].into_iter().flatten()
    }

    /// Whether `name` is one of those [`lenses`](Self::lenses), with or without parameters.
    pub fn has_lens(&self, name: &str) -> bool {
        let name = if Granularity::is_named(name) { Granularity::LENS } else { name };
        self.lenses().any(|lens| lens == name)
    }

    /// All predicates in the order of their bits. `is_log` adds those of a replicated log, even if the table
    /// lacks them.
    pub fn names(&self, is_log: bool) -> Vec<PredicateName> {
        let mut names = if is_log || self.log.is_some() { of_log() } else { OF_STEPS.to_vec() };
        names.extend(self.states.iter().map(|(name, _)| *name));
        names.extend(self.actions.iter().map(|(name, _)| *name));
        names
    }

    /// The state as a replicated log, if the table has [`of_log`](Self::of_log).
    pub fn replicas<'a>(&self, state: &'a M::State) -> Option<&'a dyn Replicas> {
        self.log.as_ref().map(|log| (log.replicas)(state))
    }

    /// Whether the action that made this state of a replicated log delivered a message of an older term.
    pub fn got_stale(&self, state: &M::State) -> bool {
        self.log.as_ref().is_some_and(|log| (log.got_stale)(state))
    }

    /// The action predicates that hold, as a bit set for [`with`](Self::with).
    #[inline]
    pub fn taken(&self, before: &M::State, action: &M::Action) -> u64 {
        // The bits follow the order of `names`, where the state predicates come first.
        bit_set(self.actions.iter().map(|(_, holds)| holds(before, action))) << self.states.len()
    }

    /// The name of the branch that the action takes.
    #[inline]
    pub fn branch_of(&self, before: &M::State, action: &M::Action) -> &'static str {
        self.branch.map_or("", |branch| branch(before, action))
    }

    /// Evaluates the table for a step that ended in `state`. `taken` is the union of the results of
    /// [`taken`](Self::taken) for the step's actions.
    pub fn with<'a>(&'a self, state: &'a M::State, taken: u64) -> impl ModelPart + 'a {
        Evaluated { table: self, state, taken }
    }
}

/// The name of the lens of [branches](Predicates::branch).
pub const BRANCHES: &str = "branches";

struct Evaluated<'a, M: Model> {
    table: &'a Predicates<M>,
    state: &'a M::State,
    taken: u64,
}

impl<M: Model> ModelPart for Evaluated<'_, M> {
    #[inline]
    fn states(&self, node: NodeId) -> u64 {
        bit_set(self.table.states.iter().map(|(_, holds)| holds(self.state, node)))
    }

    fn deeds(&self) -> u64 {
        self.taken
    }

    fn role(&self, node: NodeId) -> u8 {
        self.table.role.map_or(0, |role| role(self.state, node))
    }
}
