//! Snapshots: the state of an execution between two steps, copied, and taken up again.

use super::World;
use crate::checker::Checker;
use crate::clients::Clients;
use crate::clock::Clock;
use crate::disk::Disk;
use crate::enabled::Enabled;
use crate::report::Watch;
use crate::run::Snapshot;
use crate::slab::Slab;
use crate::system::{Draws, System};
use std::any::Any;

/// What an execution has come to. What is counted over all executions is no part of it.
struct Saved<S: System> {
    watch: Watch,
    nodes: Vec<Option<S::Node>>,
    disks: Vec<Option<Box<Disk>>>,
    views: Vec<S::View>,
    contents: Slab<S::Message>,
    draws: Draws,
    clients: Clients,
    enabled: Enabled,
    clock: Option<Box<Clock>>,
    goals: Vec<u64>,
    checker: Box<dyn Any>,
    model: Option<Box<dyn Any>>,
    observer: Option<Box<dyn Any>>,
    is_silenced: bool,
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// A snapshot, where the system and its checker offer one and no recovery runs. It does not hold the thread-locals of the
    /// target, so there is none of an execution that may have filled some.
    pub(super) fn save_state(&self) -> Option<Snapshot> {
        if self.recovery.is_some() || self.is_full || self.watch.trace || misrule_interpose::has_answered() {
            return None;
        }
        let fork = |node: &Option<S::Node>| match node {
            Some(running) => self.system.fork(running).map(Some),
            None => Some(None),
        };
        Some(Snapshot::new(Saved::<S> {
            checker: self.checker.save()?,
            model: self.model.as_ref().map_or(Some(None), |model| model.follower.save().map(Some))?,
            nodes: self.nodes.iter().map(fork).collect::<Option<_>>()?,
            observer: self.observing.as_ref().and_then(|observing| observing.save()),
            is_silenced: self.is_silenced,
            watch: self.watch,
            disks: self.disks.clone(),
            views: self.views.clone(),
            contents: self.cx.contents.clone(),
            draws: self.cx.draws.clone(),
            clients: self.clients.clone(),
            enabled: self.enabled.clone(),
            clock: self.clock.clone(),
            goals: self.goals.reached.clone(),
        }))
    }

    /// Takes a snapshot up again, copying into what is there. Returns whether that was possible; nothing has changed
    /// where it was not.
    pub(super) fn take_up(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        let Some(saved) = snapshot.get::<Saved<S>>() else { return false };
        let watch = self.narrowed(watch);
        let follows = self.observing.as_ref().is_some_and(|observing| observing.follows_under(watch));
        let lacks = watch.model && !saved.watch.model
            || watch.keys && !saved.watch.keys
            || follows && saved.observer.is_none();
        if watch.trace || lacks {
            return false;
        }
        let forked = saved.nodes.iter().map(|node| match node {
            Some(running) => self.system.fork(running).map(Some),
            None => Some(None),
        });
        let Some(nodes) = forked.collect::<Option<Vec<_>>>() else { return false };
        self.end_execution(watch);
        for (slot, node) in self.nodes.iter_mut().zip(nodes) {
            *slot = node;
        }
        self.disks.clone_from(&saved.disks);
        self.views.clone_from(&saved.views);
        self.cx.contents.clone_from(&saved.contents);
        self.cx.draws.clone_from(&saved.draws);
        misrule_interpose::seed(saved.draws.seed);
        self.clients.copy_from(&saved.clients);
        self.enabled.clone_from(&saved.enabled);
        self.clock.clone_from(&saved.clock);
        self.goals.reached.clone_from(&saved.goals);
        self.checker.load(&*saved.checker);
        if let (Some(model), Some(saved)) = (&mut self.model, &saved.model) {
            model.follower.load(&**saved);
        }
        self.is_silenced = saved.is_silenced;
        let observer = self.observing.as_mut().and_then(|observing| observing.observer.as_mut());
        if let (Some(observer), Some(saved), true) = (observer, &saved.observer, follows) {
            observer.load(&**saved);
        }
        true
    }
}
