//! The step `wait`: time passes for all nodes, until one writes something.

use super::{Node, Nodes};
use crate::execution::Execution;
use crate::process::{NodeError, Process, Race};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// At most this many timers fire in one step. Otherwise programs whose timers fire without output would make
/// steps slow.
const TIMERS_MAX: u32 = 24;
/// After this long without a fault or any output from a timer, only this many fire in one step.
const WHEN_IDLE: (Duration, u32) = (Duration::from_secs(6), 3);
/// A timer after which a node computes until it is paused counts as this many.
const SPIN_COST: u32 = 6;

impl Node {
    /// `race` applies to each timer of this node until a thread is held, because the first timer is often
    /// only a tick of the node's runtime.
    pub(super) fn wait(&mut self, race: Race, nodes: &Nodes) -> Result<(), NodeError> {
        let mut execution = nodes.execution.borrow_mut();
        if let Some(until) = execution.recovery {
            self.process.borrow_mut().mark_urgent();
            return self.process.borrow_mut().pass(until);
        }
        let mut idle_until = None;
        if execution.clock.is_simulated() {
            let running = nodes.running.borrow();
            let awake = running.iter().filter(|(node, _)| !execution.is_paused(**node));
            let all: Vec<_> = awake.filter_map(|(_, process)| process.upgrade()).collect();
            idle_until = self.fire_timers(&all, race, &mut execution);
        } else if !self.is_silent {
            self.process.borrow_mut().wait(execution.pace.wait)?;
        }
        let mut process = self.process.borrow_mut();
        process.take_failure()?;
        self.is_silent = process.written().is_empty();
        let input = (race, process.fired(), execution.clock.state());
        execution.repeated.note(&mut self.io_hash, input, process.written());
        drop(process);
        idle_until
            .filter(|_| execution.first_fault_at.is_none())
            .map_or(Ok(()), |time| self.must_be_ready(time))
    }

    /// Fires the timers of all nodes in order, as far as the messages in flight allow. Another node's output
    /// counts as in flight at once, although that node sends it only in its next step.
    ///
    /// Returns the time until which the nodes were idle, if nothing is in flight.
    fn fire_timers(
        &self,
        all: &[Rc<RefCell<Process>>],
        race: Race,
        execution: &mut Execution,
    ) -> Option<Duration> {
        let begun = execution.clock.now();
        let oldest = |execution: &Execution| {
            all.iter().filter_map(|process| process.borrow().pending_since()).chain(execution.oldest).min()
        };
        // Real time is slow to pass.
        let is_slow = all.iter().any(|process| process.borrow().needs_real_time());
        let latest = if is_slow { begun + execution.pace.wait } else { Duration::MAX };
        let mut cost = 0;
        let mut idle_until = None;
        let most = if begun > execution.last_activity + WHEN_IDLE.0 { WHEN_IDLE.1 } else { TIMERS_MAX };
        while cost < most && self.process.borrow().pending_since().is_none() {
            let oldest = oldest(execution);
            let horizon = execution.pace.horizon(begun, oldest, execution.active).min(latest).max(begun);
            let silent = all.iter().filter(|process| process.borrow().pending_since().is_none());
            let timers = silent.filter_map(|process| Some((process.borrow_mut().due()?, process)));
            let next = timers.min_by_key(|(due, _)| *due).filter(|(due, _)| *due <= horizon);
            idle_until = oldest.is_none().then(|| next.map_or(horizon, |(due, _)| due)).or(idle_until);
            let Some((due, process)) = next else { break };
            let race = if Rc::ptr_eq(process, &self.process) { race } else { Race::default() };
            cost += if process.borrow_mut().fire(due, race) { SPIN_COST } else { 1 };
            if race.hold.is_some() && process.borrow().is_held() {
                break;
            }
            // Otherwise each message of a timer would be late.
            if process.borrow().pending_since().is_some() {
                break;
            }
        }
        if self.process.borrow().pending_since().is_some() {
            execution.active = execution.clock.now();
        }
        if all.iter().any(|process| process.borrow().pending_since().is_some()) {
            execution.last_activity = execution.clock.now();
        }
        execution.keep_waiting(idle_until?.saturating_sub(begun));
        idle_until
    }
}
