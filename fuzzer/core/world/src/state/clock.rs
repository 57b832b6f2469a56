//! Simulated time, and the timers that may fire now.
//!
//! A node's clock may run too fast or too slow by a bounded fraction `f`. So a timer that is set at time `s`
//! for `d` ticks fires in a window from `s + d / (1 + f)` to `s + d / (1 - f)`.
//!
//! Only a timer advances time, to the start of its window. A timer may not fire if that would make another
//! timer late, or a message whose delay is bounded.

use crate::schedule::choice::MessageId;
use crate::schedule::contract::ClockContract;
use crate::schedule::vocabulary::TIMERS_MAX;
use crate::state::enabled::Enabled;
use crate::support::bit_set::bits;
use misrule_models::NodeId;
use std::fmt;

/// Units of time per tick. Windows need fractions of ticks, and floats could differ between machines.
const TICK: u64 = 1_000_000;

/// When a timer may fire, in units.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    earliest: u64,
    latest: u64,
}

/// The simulated time of one execution.
#[derive(Clone, Debug)]
pub(crate) struct Clock {
    /// By how many percent clocks may run too fast or too slow.
    within: u64,
    delay: Option<u64>,
    /// The farthest jump, in ticks.
    jumps: u32,
    now: u64,
    /// Whether time stands still, and every timer that is set may fire.
    stopped: bool,
    /// For each node, bit set of timers that are set, whether they may fire now or not.
    set: Vec<u32>,
    /// For each node, the windows of its timers.
    windows: Vec<[Window; TIMERS_MAX]>,
    /// The deadline of each waiting message, in no order. Empty without `delay`.
    latest: Vec<(MessageId, u64)>,
}

impl Clock {
    /// `None` if the contract has no clock.
    pub(crate) fn new(nodes: NodeId, contract: ClockContract) -> Option<Box<Self>> {
        let nodes = usize::from(nodes);
        Some(Box::new(Self {
            within: contract.within?.into(),
            delay: contract.delay.map(|ticks| u64::from(ticks) * TICK),
            jumps: contract.jumps,
            now: 0,
            stopped: false,
            set: vec![0; nodes],
            windows: vec![[Window::default(); TIMERS_MAX]; nodes],
            latest: Vec::new(),
        }))
    }

    pub(crate) fn clear(&mut self) {
        self.now = 0;
        self.stopped = false;
        self.set.fill(0);
        self.latest.clear();
    }

    /// Stops time for a recovery, which counts rounds instead. Any timer that is set may then fire.
    pub(crate) fn stop_time(&mut self) {
        self.stopped = true;
    }

    /// Bit set of the timers of a node that are set.
    pub(crate) fn timers(&self, node: NodeId) -> u32 {
        self.set[usize::from(node)]
    }

    /// Records the timers after a call into a node. `timers` is the bit set of all that are set now. `timed`
    /// lists the timers that this call set, with their ticks.
    pub(crate) fn take(&mut self, node: NodeId, timers: u32, timed: &mut Vec<(u8, u32)>) {
        for (timer, ticks) in timed.drain(..) {
            // The call may have set a timer and then canceled it.
            if timers & (1 << timer) == 0 {
                continue;
            }
            // Both ends round outward, so the window holds every moment that a real clock could show.
            let units = u64::from(ticks) * TICK * 100;
            let earliest = self.now.saturating_add(units / (100 + self.within));
            let latest = self.now.saturating_add(units.div_ceil(100 - self.within));
            debug_assert!(earliest <= latest, "a timer with an empty window could never fire");
            self.windows[usize::from(node)][usize::from(timer)] = Window { earliest, latest };
        }
        self.set[usize::from(node)] = timers;
    }

    /// A node has stopped: its timers are gone.
    pub(crate) fn stop(&mut self, node: NodeId) {
        self.set[usize::from(node)] = 0;
    }

    /// The time, where a tick is a millisecond.
    pub(crate) fn nanoseconds(&self) -> u64 {
        self.now
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.stopped
    }

    /// Advances time to the start of the timer's window. The earliest moment leaves the most orders open.
    pub(crate) fn fire(&mut self, node: NodeId, timer: u8) {
        let at = usize::from(node);
        debug_assert!(self.set[at] & (1 << timer) != 0, "only a timer that is set is enabled");
        self.set[at] &= !(1 << timer);
        if !self.stopped {
            self.now = self.now.max(self.windows[at][usize::from(timer)].earliest);
        }
    }

    /// Lets a node's clock jump. A jump forward makes its timers due earlier, and a jump back later.
    pub(crate) fn jump(&mut self, node: NodeId, ticks: i32) -> Result<(), &'static str> {
        if ticks.unsigned_abs() > self.jumps {
            return Err("the contract does not let a clock jump so far");
        }
        let Some(set) = self.set.get(usize::from(node)).filter(|set| **set != 0) else {
            return Err("no timer is set there");
        };
        let by = u64::from(ticks.unsigned_abs()) * TICK;
        for timer in bits(*set) {
            let Window { earliest, latest } = &mut self.windows[usize::from(node)][usize::from(timer)];
            for moment in [earliest, latest] {
                let moved = if ticks > 0 { moment.saturating_sub(by) } else { moment.saturating_add(by) };
                // A timer that the jump makes overdue fires now, not in the past.
                *moment = moved.max(self.now);
            }
        }
        Ok(())
    }

    /// A message was put onto a link.
    pub(crate) fn sent(&mut self, id: MessageId) {
        if let Some(delay) = self.delay {
            self.latest.push((id, self.now.saturating_add(delay)));
        }
    }

    /// A message was taken off a link.
    pub(crate) fn taken(&mut self, id: MessageId) {
        if let Some(at) = self.latest.iter().position(|(waiting, _)| *waiting == id) {
            self.latest.swap_remove(at);
        }
    }

    /// The first deadline of a timer or a message. Time cannot pass it until that one has happened.
    pub(crate) fn limit(&self, enabled: &Enabled) -> u64 {
        if self.stopped {
            return u64::MAX;
        }
        let mut limit = u64::MAX;
        for (set, windows) in self.set.iter().zip(&self.windows) {
            for timer in bits(*set) {
                limit = limit.min(windows[usize::from(timer)].latest);
            }
        }
        for (id, latest) in &self.latest {
            // A message that cannot be delivered must not stop time, or no timeout could detect the fault.
            if enabled.reach(id.from, id.to) > 0 {
                limit = limit.min(*latest);
            }
        }
        limit
    }

    /// Bit set of the timers of a node that may fire now.
    pub(crate) fn may_fire(&self, node: NodeId, limit: u64) -> u32 {
        let windows = &self.windows[usize::from(node)];
        bits(self.timers(node))
            .filter(|timer| self.now.max(windows[usize::from(*timer)].earliest) <= limit)
            .fold(0, |set, timer| set | 1 << timer)
    }
}

impl fmt::Display for Clock {
    /// The time in ticks.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:03}", self.now / TICK, self.now % TICK / (TICK / 1000))
    }
}
