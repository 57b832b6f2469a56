//! Joins a model to a world: a mapping turns steps into actions, and the model follows.

mod bookkeeping;
mod follower;

use crate::adapter::system::System;
use crate::checker::Seen;
pub use follower::{Followed, Follower};
use misrule_models::{Event, Model, NodeId};
use std::cell::Cell;
use std::fmt::Debug;

thread_local! {
    /// How the default of [`Mapping::project`] reports itself. Users implement that method without a
    /// result.
    static LACKS_PROJECTION: Cell<bool> = const { Cell::new(false) };
}

/// A refinement mapping: translates steps of a system into actions of a model.
pub trait Mapping<S: System>: 'static {
    /// The model.
    type Model: Model;

    /// Begins an execution, after all nodes have started. A mapping that remembers views reads them here.
    fn reset(&mut self, _seen: &Seen<'_, S>) {}

    /// Appends the step's events, in order. For a step that the model does not describe, append nothing or an
    /// [`Event::Ignored`].
    ///
    /// If the node [died](Seen::died) at a crash point, append the model's actions for a crash before the
    /// call; nothing if the call was a start. The node's next start is the deviation [`CRASH_POINT`], and its
    /// events are discarded.
    fn events(&mut self, seen: &Seen<'_, S>, out: &mut Vec<Event<<Self::Model as Model>::Action>>);

    /// Clears the events of the last step. Override it to reuse their memory.
    fn recycle(&mut self, events: &mut Vec<Event<<Self::Model as Model>::Action>>) {
        events.clear();
    }

    /// Sets the model's state from the views, after any event but an action or [`Event::Ignored`]. After a
    /// [`CRASH_POINT`], `only` is the restarted node; the model's state of the other nodes is still right and
    /// can stay.
    ///
    /// Leave it out if the views do not show the model's state. After such an event, the model then follows
    /// no more of the execution, and the campaign counts a deviation.
    fn project(
        &self,
        _seen: &Seen<'_, S>,
        _state: &mut <Self::Model as Model>::State,
        _only: Option<NodeId>,
    ) {
        LACKS_PROJECTION.set(true);
    }

    /// Whether the crash inside this step equals a crash before it, so that the restart needs no projection.
    #[doc(hidden)]
    fn crashed_without_effect(&self, _seen: &Seen<'_, S>) -> bool {
        false
    }

    /// Whether the last [projection](Self::project) could read all that the model needs. A node may start
    /// from a snapshot of entries that no step has shown, for example. If not, the model follows no more of
    /// this execution, and the campaign counts a deviation.
    fn has_projected(&self) -> bool {
        true
    }

    /// Describes the first difference between the model's state and the implementation, as `VARIABLE: TEXT`;
    /// [`differ`] writes that. The part before the colon becomes the failure's property and enters its
    /// fingerprint, so keep values out of it.
    ///
    /// With `full`, compare every variable that the views show. Otherwise compare only what the model's
    /// verdicts depend on, such as the messages sent in this step. That part always runs, because the model's
    /// verdict is sound only if it sends the same messages. The default compares nothing.
    fn compare(
        &self,
        _seen: &Seen<'_, S>,
        _state: &<Self::Model as Model>::State,
        _full: bool,
    ) -> Option<String> {
        None
    }

    /// A copy for snapshots, usually `Some(self.clone())`. Only a [`Follower`] inside a checker needs it, and
    /// only if the mapping has fields: without a copy, executions that run the model are replayed instead of
    /// saved. [`Target::model`](crate::Target::model) clones the mapping itself.
    fn fork(&self) -> Option<Self>
    where
        Self: Sized,
    {
        None
    }

    /// Whether refusals, differences and broken properties are failures. If not, the model only guides: it
    /// runs only in executions that make keys, its properties are not checked, and after a refusal or a
    /// difference it continues from [`project`](Self::project).
    fn judges(&self) -> bool {
        true
    }
}

/// The result of [`Mapping::compare`] for one variable of a node. `theirs` is the implementation's value,
/// `ours` the model's.
pub fn differ<T: PartialEq + Debug>(node: NodeId, variable: &str, theirs: &T, ours: &T) -> Option<String> {
    let text = || format!("{variable}: n{} has {theirs:?}, the model {ours:?}", node + 1);
    (theirs != ours).then(text)
}

/// The deviation that every follower declares: a node starts after it crashed in the middle of a call. No
/// model action describes a partial call, so the model continues from the node's view.
pub const CRASH_POINT: &str = "a node starts after it stopped in the middle of a call";
