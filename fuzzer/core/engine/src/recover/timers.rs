//! When the timers of a recovery fire. They count rounds: if a timeout fired as often as a heartbeat, no node
//! could stay leader.

use misrule_world::{NodeId, Recovery, TIMERS_MAX, bits, mix};

/// The state of all timers, indexed by [`slot`].
pub(super) struct Timers {
    /// The first round in which each timer may fire.
    due: Vec<u32>,
    fired: Vec<u32>,
    /// Whether timeouts grow as timers keep firing. If not, each timer has the policy's timeout.
    pub(super) grows: bool,
}

impl Timers {
    pub(super) fn new(nodes: NodeId) -> Self {
        let slots = usize::from(nodes) * TIMERS_MAX;
        Self { due: vec![0; slots], fired: vec![0; slots], grows: true }
    }

    pub(super) fn set(&mut self, policy: &Recovery, node: NodeId, timer: u8, round: u32) {
        let least = policy.timer_rounds(timer);
        let fired = self.fired[slot(node, timer)];
        // The timeout differs by node and by firing. In a fixed order, nodes that count their timeouts could
        // tie forever.
        let spread = mix(u64::from(node) << 32 | u64::from(fired)) % u64::from(least + 1);
        let growth = if self.grows { least * (fired / Recovery::FIRED_TO_GROW) } else { 0 };
        self.due[slot(node, timer)] = round + least + spread as u32 + growth;
    }

    pub(super) fn set_all(&mut self, policy: &Recovery, core: u64, round: u32) {
        for node in bits(core) {
            for timer in 0..TIMERS_MAX as u8 {
                self.set(policy, node, timer, round);
            }
        }
    }

    /// Counts a firing if the timer is due, and returns whether it is.
    pub(super) fn fires(&mut self, node: NodeId, timer: u8, round: u32) -> bool {
        let is_due = self.due[slot(node, timer)] <= round;
        self.fired[slot(node, timer)] += u32::from(is_due);
        is_due
    }

    pub(super) fn have_grown(&self) -> bool {
        self.grows && self.fired.iter().any(|fired| *fired >= Recovery::FIRED_TO_GROW)
    }
}

fn slot(node: NodeId, timer: u8) -> usize {
    usize::from(node) * TIMERS_MAX + usize::from(timer)
}
