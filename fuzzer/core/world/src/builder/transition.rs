//! A refinement mapping from a closure.

use super::requests::request_of;
use crate::adapter::system::{Input, System};
use crate::checker::Seen;
use crate::checker::follow::Mapping;
use crate::schedule::choice::Choice;
use misrule_models::{Event, Model, NodeId};
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::time::Duration;

/// One step of one node, as the mapping of [`TargetBuilder::model`](crate::TargetBuilder::model) sees it.
#[non_exhaustive]
pub struct Transition<'a, S: System> {
    /// The node.
    pub node: NodeId,
    /// Its state before the step.
    pub before: &'a S::View,
    /// Its state after the step. A node that has crashed keeps its last state.
    pub after: &'a S::View,
    /// The message that it got, with the sender.
    pub received: Option<(NodeId, &'a S::Message)>,
    /// The messages that it sent, each with the receiver. Lost ones are included.
    pub sent: &'a [(NodeId, S::Message)],
    /// Whether the node has restarted or joined. The model's initial state stands for the first starts.
    pub started: bool,
    /// Whether the node has crashed or left.
    pub stopped: bool,
    /// Everything else about the step.
    pub seen: &'a Seen<'a, S>,
}

impl<S: System> Transition<'_, S> {
    /// The [request](crate::TargetBuilder::on_request) that the node got, if it has the type `R`.
    pub fn request<R: DeserializeOwned>(&self) -> Option<R> {
        let Choice::Request { operation, argument, .. } = self.seen.choice else { return None };
        let operation = self.seen.system.vocabulary().operations[usize::from(operation)];
        request_of(operation, argument).filter(|_| !self.seen.died)
    }

    /// The peer whose [connection has ended](crate::TargetBuilder::on_disconnect), or was replaced.
    pub fn disconnected(&self) -> Option<NodeId> {
        self.seen.enabled.last_call.disconnected.filter(|_| !self.stopped)
    }

    /// The node's [time](crate::Context::now). It is zero in a crash, and without `on_timer`.
    pub fn now(&self) -> Duration {
        self.seen.choice.caller().map_or(Duration::ZERO, |_| self.seen.enabled.last_call.now)
    }

    /// The name of the timer that fired.
    pub fn timer(&self) -> Option<&'static str> {
        let Choice::Timer { timer, .. } = self.seen.choice else { return None };
        (!self.seen.died).then(|| self.seen.system.vocabulary().timers[usize::from(timer)])
    }
}

type Map<S, M> = dyn Fn(&Transition<'_, S>, &mut dyn FnMut(<M as Model>::Action)) + Send + Sync;

pub(super) struct ClosureMapping<S: System, M: Model> {
    map: Arc<Map<S, M>>,
    before: Vec<S::View>,
    /// Bit set of the nodes that ran as members before the step.
    members: u64,
}

impl<S: System, M: Model> ClosureMapping<S, M> {
    pub(super) fn new(map: Arc<Map<S, M>>) -> Self {
        Self { map, before: Vec::new(), members: 0 }
    }
}

impl<S: System, M: Model> Clone for ClosureMapping<S, M> {
    fn clone(&self) -> Self {
        Self { map: Arc::clone(&self.map), before: self.before.clone(), members: self.members }
    }
}

impl<S: System, M: Model> Mapping<S> for ClosureMapping<S, M> {
    type Model = M;

    fn reset(&mut self, seen: &Seen<'_, S>) {
        seen.views.clone_into(&mut self.before);
        self.members = seen.members().set;
    }

    fn crashed_without_effect(&self, seen: &Seen<'_, S>) -> bool {
        seen.sends.is_empty() && seen.enabled.last.writes == 0
    }

    fn events(&mut self, seen: &Seen<'_, S>, out: &mut Vec<Event<M::Action>>) {
        let Some(node) = seen.node else { return };
        let was_member = std::mem::replace(&mut self.members, seen.members().set) >> node & 1 == 1;
        let is_member = self.members >> node & 1 == 1;
        let before = &mut self.before[usize::from(node)];
        let after = &seen.views[usize::from(node)];
        // To the model, a crash inside a call is a crash before it.
        let received = match seen.input {
            Some(Input::Message { from, message }) if !seen.died => Some((*from, message)),
            _ => None,
        };
        let sent = if seen.died { &[] } else { seen.sends };
        let step = Transition {
            node,
            before,
            after,
            received,
            sent,
            started: !was_member,
            stopped: !is_member,
            seen,
        };
        if was_member || is_member {
            (self.map)(&step, &mut |action| out.push(Event::Action(action)));
        }
        before.clone_from(after);
    }
}
