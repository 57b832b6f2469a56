//! The kit's state in one execution. Nothing here depends on the system, so it compiles once for all targets.

use crate::answers::Answers;
use crate::cluster::Cluster;
use crate::progress::Progress;
use crate::safety::Safety;
use crate::silence::Silence;
use crate::states::States;
use misrule_models::predicates::Tracker;
use std::any::Any;

/// Everything that a snapshot must hold of the kit itself.
#[derive(Clone)]
pub(super) struct Memory {
    pub(super) cluster: Cluster,
    pub(super) safety: Safety,
    pub(super) states: States,
    pub(super) answers: Answers,
    pub(super) silence: Option<Silence>,
    pub(super) progress: Option<Progress>,
    /// The lenses of predicates at the implementation.
    pub(super) tracker: Tracker,
}

/// A snapshot of the kit, and of the checkers that an adapter has added.
struct Saved {
    memory: Memory,
    parts: Vec<Box<dyn Any>>,
}

impl Memory {
    /// Starts an execution of this many nodes.
    pub(super) fn reset(&mut self, nodes: usize) {
        self.cluster.reset(nodes);
        self.safety.reset();
        self.states.reset(nodes);
        if let Some(silence) = &mut self.silence {
            silence.reset(nodes);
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
        Box::new(Saved { memory: self.clone(), parts })
    }

    /// Restores a snapshot, and returns those of the adapter's checkers.
    pub(super) fn load<'a>(&mut self, saved: &'a dyn Any) -> &'a [Box<dyn Any>] {
        let Some(Saved { memory, parts }) = saved.downcast_ref() else { return &[] };
        // Field by field, because the derived `clone_from` would allocate every buffer again.
        self.cluster.clone_from(&memory.cluster);
        self.safety.clone_from(&memory.safety);
        self.states.clone_from(&memory.states);
        self.answers = memory.answers;
        self.silence.clone_from(&memory.silence);
        self.progress.clone_from(&memory.progress);
        self.tracker.clone_from(&memory.tracker);
        parts
    }
}
