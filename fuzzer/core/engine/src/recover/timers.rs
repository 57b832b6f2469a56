//! When the timers of a recovery fire. They count rounds: if a timeout fired as often as a heartbeat, no node
//! could stay leader.

use misrule_world::{Core, NodeId, Recovery, TIMERS_MAX, bits, mix};

/// A timer's timeout grows by its base value each time it has fired this often. Partially synchronous
/// protocols need timeouts that outgrow every delay (Dwork, Lynch and Stockmeyer 1988, section 4).
const FIRED_TO_GROW: u32 = 16;

/// By node and timer.
pub(super) struct Timers {
    /// The first round in which each may fire.
    due: Vec<u32>,
    fired: Vec<u32>,
    grows: bool,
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
        self.due[slot(node, timer)] = round + least + spread as u32 + least * self.growth(node, timer);
    }

    pub(super) fn set_all(&mut self, policy: &Recovery, core: u32, round: u32) {
        for node in Core(core).nodes() {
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

    /// Whether a timer has grown more than another one that is `set`, and that the policy makes at least as
    /// long. A heartbeat does that, since the election timeout that it puts off never fires.
    pub(super) fn have_drifted(&self, policy: &Recovery, core: u32, set: &[u32]) -> bool {
        let most = |timer| Core(core).nodes().map(|node| self.growth(node, timer)).max();
        let is_outgrown = |node, long| {
            let is_rival =
                |short: &u8| *short != long && policy.timer_rounds(*short) <= policy.timer_rounds(long);
            (0..TIMERS_MAX as u8).filter(is_rival).any(|short| most(short) > Some(self.growth(node, long)))
        };
        Core(core).nodes().any(|node| bits(set[usize::from(node)]).any(|long| is_outgrown(node, long)))
    }

    /// From now on, each timer that is set has the policy's timeout.
    pub(super) fn stop_growing(&mut self) {
        self.grows = false;
    }

    fn growth(&self, node: NodeId, timer: u8) -> u32 {
        if self.grows { self.fired[slot(node, timer)] / FIRED_TO_GROW } else { 0 }
    }
}

fn slot(node: NodeId, timer: u8) -> usize {
    usize::from(node) * TIMERS_MAX + usize::from(timer)
}
