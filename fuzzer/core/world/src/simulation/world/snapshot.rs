//! Saves and restores the target's values. The environment does the same for its own state.
//!
//! A snapshot is restored into an existing world. The search returns to one snapshot many times, and a copy
//! of the world would allocate on every return.

use super::World;
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::report::Watch;
use crate::simulation::environment::SavedEnvironment;
use crate::simulation::run::Snapshot;
use crate::support::slab::Slab;
use std::any::Any;

/// The state of one execution. It leaves out the counts over all executions.
struct Saved<S: System> {
    nodes: Vec<Option<S::Node>>,
    /// Takes the place of `nodes` if the system is saved whole.
    whole: Option<Box<dyn Any>>,
    views: Vec<S::View>,
    contents: Slab<S::Message>,
    checker: Box<dyn Any>,
    model: Option<Box<dyn Any>>,
    env: SavedEnvironment,
}

impl<S: System, J: Checker<S>> World<S, J> {
    pub(super) fn save_state(&self) -> Option<Snapshot> {
        if !self.env.can_save(S::IS_SAVED_WHOLE) {
            return None;
        }
        let checker = self.checker.save()?;
        let model = match &self.model {
            Some(model) => Some(model.follower.save()?),
            None => None,
        };
        let (nodes, whole) = if S::IS_SAVED_WHOLE {
            (Vec::new(), Some(self.system.save_whole(&self.nodes)?))
        } else {
            (self.fork(&self.nodes)?, None)
        };
        let env = self.env.save(&self.cx.call_state);
        let views = self.views.clone();
        let contents = self.cx.contents.clone();
        Some(Snapshot::new(Saved::<S> { nodes, whole, views, contents, checker, model, env }))
    }

    /// Returns false, with nothing changed, if the snapshot does not fit.
    pub(super) fn restore_state(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        let Some(saved) = snapshot.get::<Saved<S>>() else { return false };
        if !self.env.can_load(&saved.env, watch) {
            return false;
        }
        // This is the last thing that can fail, so it comes before the first change.
        let nodes = match &saved.whole {
            Some(whole) => self.system.load_whole(&**whole),
            None => self.fork(&saved.nodes),
        };
        let Some(nodes) = nodes else { return false };
        self.env.end_execution(watch, &mut self.cx.call_state, &mut self.nodes);
        self.nodes = nodes;
        self.views.clone_from(&saved.views);
        self.cx.contents.clone_from(&saved.contents);
        self.env.load(&saved.env, &mut self.cx.call_state);
        self.checker.load(&*saved.checker);
        if let (Some(model), Some(saved)) = (&mut self.model, &saved.model) {
            model.follower.load(&**saved);
        }
        true
    }

    /// `None` if the system cannot fork one of the nodes.
    fn fork(&self, nodes: &[Option<S::Node>]) -> Option<Vec<Option<S::Node>>> {
        let mut forked = Vec::with_capacity(nodes.len());
        for node in nodes {
            forked.push(match node {
                Some(running) => Some(self.system.fork(running).or_else(|| self.clone_node?(running))?),
                None => None,
            });
        }
        Some(forked)
    }
}
