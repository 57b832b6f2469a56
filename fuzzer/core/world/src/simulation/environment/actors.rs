//! Keeps the [`ActorState`] of a cluster in step with its calls and faults.

use super::{Contents, Environment};
use crate::adapter::actor_state::{ActorState, IDLE_DRAW, MILLISECOND, Notice, SECOND};
use crate::adapter::context::CallState;
use crate::adapter::system::Input;
use crate::schedule::choice::Choice;
use misrule_models::NodeId;
use std::time::Duration;

impl Environment {
    /// The time that all nodes share. Without a clock in the contract, it passes only in a recovery.
    pub(super) fn shared_time(&self) -> u64 {
        let recovering = if self.recovery.is_some() { self.timed_rounds.elapsed() } else { 0 };
        self.clock.as_ref().map_or(0, |clock| clock.nanoseconds()).saturating_add(recovering)
    }

    /// Prepares the notice, the time and the expired timer of a call. A start has no input.
    pub(crate) fn begin_actor_call(&mut self, input: Option<&Input<u32>>, call_state: &mut CallState) {
        let node = call_state.me;
        let is_free = self.clock.is_none() && self.recovery.is_none();
        let may_idle = is_free && !matches!(input, Some(Input::Timer(_)));
        let idle = if may_idle { call_state.fixed_draw(IDLE_DRAW) } else { None };
        let may_join = call_state.actors().is_absent(node) && matches!(input, Some(Input::Request { .. }));
        let restarts = may_join || input.is_none() && call_state.restarts;
        let state = call_state.actors_mut();
        state.notice = input.zip(state.connections.as_mut()).and_then(|(it, all)| self.notice(node, it, all));
        let peer = |(Notice::Ended(peer) | Notice::Replaced(peer))| peer;
        self.enabled.last_call.disconnected = state.notice.map(peer);
        let Some(clocks) = &mut state.clocks else { return };
        let clock = &mut clocks.nodes[usize::from(node)];
        // A slow clock reaches a deadline later than the world does. In a recovery all clocks are exact.
        clock.sync(self.shared_time(), clock.gap().filter(|_| self.recovery.is_none()));
        if let Some(percent) = idle {
            clock.now = clock.now.saturating_add(clock.gap().unwrap_or(SECOND) / 100 * u64::from(percent));
        }
        // Protocols tell the lives of a node apart by the time of its start.
        if restarts {
            clock.now = clock.now.saturating_add(if self.clock.is_none() { SECOND } else { MILLISECOND });
        }
        state.expired = if let Some(Input::Timer(kind)) = input { clock.fire(*kind) } else { None };
        let now = Duration::from_nanos(clock.now);
        self.enabled.last_call.now = now;
        misrule_interpose::set_time(now);
        if let Some(payload) = state.expired.as_ref().filter(|_| self.watch.trace) {
            self.trace_effect(format!("expired {payload:?} at {now:?}"));
        }
    }

    /// Follows a call whose messages are on their links.
    pub(crate) fn end_actor_call(
        &mut self,
        node: NodeId,
        state: &mut ActorState,
        contents: &mut dyn Contents,
    ) {
        if !state.closed.is_empty() {
            self.close_connections(node, usize::MAX, state, contents);
        }
        if let Some(all) = &state.connections {
            self.enable_notice(node, all);
        }
        let was_absent = std::mem::replace(&mut self.enabled.absent, state.absent);
        if state.is_absent(node) && was_absent >> node & 1 == 0 {
            self.reset_link(node, node, contents);
            self.stop_actor(node, state, contents);
        }
    }

    /// Follows a step that may have stopped a node or cut links.
    pub(crate) fn end_actor_step(
        &mut self,
        choice: Choice,
        state: &mut ActorState,
        contents: &mut dyn Contents,
    ) {
        match (choice, &mut state.connections) {
            (Choice::Cut { from, to }, Some(all)) => self.cut_connection((from, to), all, contents),
            (Choice::Recover { .. }, Some(all)) => {
                for link in 0..self.enabled.deliverable.len() {
                    if self.enabled.links.all()[link].cut.on {
                        self.cut_connection(self.enabled.ends(link), all, contents);
                    }
                }
            }
            _ => {
                if let Some(node) = choice.node().filter(|node| !self.enabled.is_up(*node)) {
                    self.stop_actor(node, state, contents);
                }
            }
        }
    }

    fn stop_actor(&mut self, node: NodeId, state: &mut ActorState, contents: &mut dyn Contents) {
        if let Some(clocks) = &mut state.clocks {
            clocks.nodes[usize::from(node)].cancel_all();
        }
        if let Some(all) = &mut state.connections {
            self.end_connections(node, all, contents);
        }
    }
}

/// Enables the earliest timer of the node that has just run. A node outside the cluster has none.
pub(crate) fn arm_next_timer(call_state: &mut CallState) {
    let node = call_state.me;
    let is_absent = call_state.actors().is_absent(node);
    if is_absent {
        call_state.timers = 0;
    }
    let Some(clocks) = &mut call_state.actors_mut().clocks else { return };
    let clock = &mut clocks.nodes[usize::from(node)];
    if is_absent {
        return clock.cancel_all();
    }
    let next = clock.timers.front().map(|timer| (timer.kind, timer.deadline));
    let before = std::mem::replace(&mut clock.armed, next);
    // Setting the same timer again would move its window on the world's clock.
    if before == next {
        return;
    }
    let ticks = clock.gap().map(|gap| u32::try_from(gap.div_ceil(MILLISECOND)).unwrap_or(u32::MAX));
    if let Some((kind, _)) = before {
        call_state.timers &= !(1 << kind);
    }
    if let Some((kind, _)) = next {
        call_state.set_timer(kind, ticks);
    }
}
