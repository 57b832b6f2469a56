//! Joins the clock to the enabled choices. Without a clock in the contract, any timer that is set may fire.

use super::Environment;
use crate::report::Effect;
use misrule_models::NodeId;

impl Environment {
    /// Bit set of the node's timers that are set. With a clock, only some of them are enabled.
    pub(super) fn timers_of(&self, node: NodeId) -> u32 {
        match &self.clock {
            None => self.enabled.timers[usize::from(node)],
            Some(clock) => clock.timers(node),
        }
    }

    /// Advances time to the moment at which the timer fires.
    #[inline(never)]
    pub(super) fn fire(&mut self, node: NodeId, timer: u8) {
        let Some(clock) = &mut self.clock else { return };
        clock.fire(node, timer);
        if self.watch.trace && !clock.is_stopped() {
            let line = format!("time {clock}");
            self.trace_effect(line);
        }
    }

    pub(super) fn jump(&mut self, node: NodeId, ticks: i32) -> Result<(), Effect> {
        let clock = self.clock.as_mut().ok_or(Effect::Skipped("timers are free"))?;
        clock.jump(node, ticks).map_err(Effect::Skipped)
    }

    /// Enables the timers that may fire next. A step of one node can change that for all nodes.
    #[inline(never)]
    pub(super) fn enable_due_timers(&mut self) {
        let Some(clock) = &self.clock else { return };
        let limit = clock.limit(&self.enabled);
        for node in 0..self.vocabulary.nodes {
            let locals = self.enabled.locals[usize::from(node)];
            self.enabled.set_timers(node, clock.may_fire(node, limit), locals);
        }
    }
}
