//! The predicates of two-phase commit, for a model of one transaction or of several at once.

use super::{Action, Coordinator, ResourceManager, State, TwoPhaseCommit};
use crate::{Model, NodeId, Predicates};

/// A model that is made of instances of two-phase commit on the same nodes.
pub trait Instances: Model {
    /// The transactions that have begun.
    fn instances(state: &Self::State) -> impl Iterator<Item = &State>;

    /// The transaction that an action belongs to, and the action there; `None` if it belongs to none or to
    /// all.
    fn within<'a>(state: &'a Self::State, action: &Self::Action) -> Option<(&'a State, Action)>;
}

impl Instances for TwoPhaseCommit {
    fn instances(state: &State) -> impl Iterator<Item = &State> {
        std::iter::once(state)
    }

    fn within<'a>(state: &'a State, action: &Action) -> Option<(&'a State, Action)> {
        Some((state, *action))
    }
}

/// Adds the predicates of two-phase commit. A predicate holds of a node if it holds in any transaction.
pub fn predicates<M: Instances>(table: Predicates<M>) -> Predicates<M> {
    table
        .role(|_, node| u8::from(node == 0))
        .state("in-doubt", "recovery", |all, node| M::instances(all).any(|it| it.in_doubt(node)))
        .state("coordinator-down", "recovery", |all, node| {
            M::instances(all).any(|it| !it.up(0) && is(it, node, ResourceManager::Prepared))
        })
        .state("manager-down", "recovery", |all, node| {
            node == 0 && M::instances(all).any(|it| managers(it).any(|rm| !it.up(rm)))
        })
        .state("misses-commit", "outcome", |all, node| {
            M::instances(all).any(|it| it.sent_commit() && is(it, node, ResourceManager::Prepared))
        })
        .state("misses-abort", "outcome", |all, node| {
            M::instances(all).any(|it| it.sent_abort() && is(it, node, ResourceManager::Prepared))
        })
        .state("outcome-half-known", "outcome", |all, node| {
            let is_split =
                |it: &State| it.any(ResourceManager::Committed) && it.any(ResourceManager::Prepared);
            node == 0 && M::instances(all).any(is_split)
        })
        .state("doomed", "vote", |all, node| {
            let waits = |it: &State| node == 0 || is(it, node, ResourceManager::Prepared);
            M::instances(all).any(|it| is_open(it) && it.any(ResourceManager::Aborted) && waits(it))
        })
        .state("one-vote-short", "vote", |all, node| {
            node == 0 && M::instances(all).any(|it| is_open(it) && missing(it) == 1)
        })
        .action("committed", "outcome", |all, action| {
            M::within(all, action).is_some_and(|(it, action)| match action {
                Action::RmRcvCommit(rm) => is(it, rm, ResourceManager::Prepared),
                _ => action == Action::TmCommit,
            })
        })
        .action("aborted", "outcome", |all, action| {
            M::within(all, action).is_some_and(|(it, action)| match action {
                Action::RmRcvAbort(rm) => !is(it, rm, ResourceManager::Aborted),
                _ => matches!(action, Action::TmAbort | Action::TmTimeout | Action::RmAbort(_)),
            })
        })
        .action("prepared", "vote", |all, action| {
            matches!(M::within(all, action), Some((_, Action::RmPrepare(_))))
        })
        .action("aborted-all-prepared", "guard", |all, action| {
            match M::within(all, action) {
                Some((it, Action::TmAbort | Action::TmTimeout)) => all_prepared(it),
                _ => false,
            }
        })
        .action("prepared-after-abort", "guard", |all, action| {
            matches!(M::within(all, action), Some((it, Action::RmPrepare(_))) if it.sent_abort())
        })
        .branch(|all, action| M::within(all, action).map_or("", |(it, action)| branch(it, action)))
}

fn managers(state: &State) -> impl Iterator<Item = NodeId> {
    1..=state.resource_managers()
}

/// Whether `node` is a resource manager in this stage.
fn is(state: &State, node: NodeId, stage: ResourceManager) -> bool {
    (1..=state.resource_managers()).contains(&node) && state.resource_manager(node) == stage
}

fn is_open(state: &State) -> bool {
    state.coordinator() == Coordinator::Undecided
}

/// How many votes the coordinator lacks.
fn missing(state: &State) -> usize {
    managers(state).filter(|rm| !state.received(*rm)).count()
}

fn all_prepared(state: &State) -> bool {
    !state.any(ResourceManager::Working) && !state.any(ResourceManager::Aborted)
}

fn branch(state: &State, action: Action) -> &'static str {
    match action {
        Action::RmPrepare(_) | Action::RmAbort(_) if state.sent_abort() => "after the abort",
        Action::RmPrepare(_) | Action::RmAbort(_) => "before the decision",
        Action::TmRcvPrepared(rm) if managers(state).any(|it| it == rm && state.received(rm)) => "duplicate",
        Action::TmRcvPrepared(_) if missing(state) == 1 => "the last vote",
        Action::TmRcvPrepared(_) => "a vote",
        Action::TmAbort | Action::TmTimeout if all_prepared(state) => "although all are prepared",
        Action::TmAbort | Action::TmTimeout if state.any(ResourceManager::Aborted) => {
            "after a manager aborted"
        }
        Action::TmAbort | Action::TmTimeout => "while a manager works",
        Action::TmCommit => "all prepared",
        Action::RmRcvCommit(rm) | Action::RmRcvAbort(rm) if is(state, rm, ResourceManager::Prepared) => {
            if state.in_doubt(rm) {
                "in doubt"
            } else {
                "prepared"
            }
        }
        Action::RmRcvAbort(rm) if is(state, rm, ResourceManager::Working) => "working",
        Action::RmRcvCommit(_) | Action::RmRcvAbort(_) => "again",
        Action::Crash(_) | Action::Restart(_) => "",
    }
}
