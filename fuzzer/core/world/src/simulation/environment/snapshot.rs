//! The environment's part of a snapshot.

use super::Environment;
use super::clients::Clients;
use crate::adapter::actor_state::ActorState;
use crate::adapter::context::{CallState, Draws};
use crate::report::Watch;
use crate::simulation::trace::Recorder;
use crate::state::clock::Clock;
use crate::state::disk::Disk;
use crate::state::enabled::Enabled;
use std::any::Any;

/// The environment between two steps of one execution.
pub(crate) struct SavedEnvironment {
    watch: Watch,
    disks: Vec<Option<Box<Disk>>>,
    draws: Draws,
    actors: Option<Box<ActorState>>,
    clients: Clients,
    enabled: Enabled,
    clock: Option<Box<Clock>>,
    /// The goals that the execution has reached.
    goals: Vec<u64>,
    /// `None` unless an observer followed the execution.
    observer: Option<Box<dyn Any>>,
    skips_checker: bool,
    /// `None` unless the execution is traced.
    recorder: Option<Box<Recorder>>,
}

impl Environment {
    pub(crate) fn can_save(&self, is_saved_whole: bool) -> bool {
        let is_ending = self.recovery.is_some() || self.has_ended_early;
        // A fork of a node lacks its thread-locals. A target that asked for entropy or the time may have
        // filled those.
        !is_ending && (is_saved_whole || !self.watch.trace && !misrule_interpose::has_answered())
    }

    pub(crate) fn save(&self, call_state: &CallState) -> SavedEnvironment {
        SavedEnvironment {
            observer: self.observing.as_ref().and_then(|observing| observing.save()),
            skips_checker: self.skips_checker,
            recorder: self.watch.trace.then(|| self.recorder.clone().into()),
            watch: self.watch,
            disks: self.disks.clone(),
            draws: call_state.draws.clone(),
            actors: call_state.actors.clone(),
            clients: self.clients.clone(),
            enabled: self.enabled.clone(),
            clock: self.clock.clone(),
            goals: self.goals.reached.clone(),
        }
    }

    /// Whether the snapshot has all that `watch` needs. A model, lens, observer or trace cannot join in the
    /// middle of an execution.
    pub(crate) fn can_load(&self, saved: &SavedEnvironment, watch: Watch) -> bool {
        let watch = self.narrowed(watch);
        let follows = self.observing.as_ref().is_some_and(|observing| observing.follows_under(watch));
        let lacks_model = watch.model && !saved.watch.model;
        let lacks_keys = watch.keys && !saved.watch.keys;
        let lacks_observer = follows && saved.observer.is_none();
        let lacks_trace = watch.trace && saved.recorder.is_none();
        !(lacks_trace || lacks_model || lacks_keys || lacks_observer)
    }

    /// Copies into the existing buffers. Call [`end_execution`](Self::end_execution) first.
    pub(crate) fn load(&mut self, saved: &SavedEnvironment, call_state: &mut CallState) {
        debug_assert!(self.recovery.is_none() && !self.has_ended_early, "the last execution has ended");
        self.disks.clone_from(&saved.disks);
        call_state.draws.clone_from(&saved.draws);
        call_state.actors.clone_from(&saved.actors);
        misrule_interpose::seed(saved.draws.seed);
        self.clients.copy_from(&saved.clients);
        self.enabled.clone_from(&saved.enabled);
        self.clock.clone_from(&saved.clock);
        self.goals.reached.clone_from(&saved.goals);
        self.skips_checker = saved.skips_checker;
        if let Some(recorder) = &saved.recorder {
            self.recorder.clone_from(recorder);
        }
        if let (Some(observing), Some(saved)) = (&mut self.observing, &saved.observer) {
            observing.load(&**saved);
        }
    }
}
