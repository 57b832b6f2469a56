//! The kit's state in one execution. Nothing here depends on the system, so it compiles once for all targets.

use crate::answers::Answers;
use crate::cluster::Cluster;
use crate::election_timeout::ElectionTimeout;
use crate::progress::Progress;
use crate::safety::Safety;
use crate::states::States;
use misrule_models::predicates::Tracker;
use std::any::Any;

/// Everything that a snapshot must hold of the kit itself.
#[derive(Clone)]
pub(super) struct KitState {
    pub(super) cluster: Cluster,
    pub(super) safety: Safety,
    pub(super) states: States,
    pub(super) answers: Answers,
    pub(super) election_timeout: Option<ElectionTimeout>,
    pub(super) progress: Option<Progress>,
    /// The lenses of predicates at the implementation.
    pub(super) tracker: Tracker,
}

/// A snapshot of the kit, and of the checkers that an adapter has added.
struct Saved {
    state: KitState,
    parts: Vec<Box<dyn Any>>,
}

impl KitState {
    /// Starts an execution of this many nodes.
    pub(super) fn reset(&mut self, nodes: usize) {
        self.cluster.reset(nodes);
        self.safety.reset();
        self.states.reset(nodes);
        if let Some(election_timeout) = &mut self.election_timeout {
            election_timeout.reset(nodes);
        }
        if let Some(progress) = &mut self.progress {
            progress.reset();
        }
    }

    /// Starts the predicate lenses. The cluster must already have the state of all nodes.
    pub(super) fn start_predicates(&mut self) {
        self.tracker.reset(self.cluster.nodes.len());
        self.tracker.load(&self.cluster);
    }

    /// A snapshot, together with those of the adapter's checkers.
    pub(super) fn save(&self, parts: Vec<Box<dyn Any>>) -> Box<dyn Any> {
        Box::new(Saved { state: self.clone(), parts })
    }

    /// Restores a snapshot, and returns those of the adapter's checkers.
    pub(super) fn load<'a>(&mut self, saved: &'a dyn Any) -> &'a [Box<dyn Any>] {
        let Some(Saved { state, parts }) = saved.downcast_ref() else { return &[] };
        // Field by field, because the derived `clone_from` would allocate every buffer again.
        self.cluster.clone_from(&state.cluster);
        self.safety.clone_from(&state.safety);
        self.states.clone_from(&state.states);
        self.answers = state.answers;
        self.election_timeout.clone_from(&state.election_timeout);
        self.progress.clone_from(&state.progress);
        self.tracker.clone_from(&state.tracker);
        parts
    }
}
