//! Simulated time: what the contract promises about it, and which timers may fire now.
//!
//! Each node has a clock that runs too fast or too slow by a bounded part, so a timer that is set at time s for d ticks
//! fires between s + d / (1 + part) and s + d / (1 - part). Time is the earliest at which what happened can have
//! happened: it moves when a timer fires, to the beginning of the timer's window. A timer must not fire where another
//! one, or a message with a bounded delay, would come too late then.

use crate::bit_set::bits;
use crate::choice::MessageId;
use crate::contract::ClockContract;
use crate::enabled::Enabled;
use crate::vocabulary::TIMERS_MAX;
use misrule_models::NodeId;
use std::fmt;

/// Units of time in a tick: integers fine enough for parts of ticks.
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
    /// The latest moments of the messages that wait, in no order; empty without `delay`.
    latest: Vec<(MessageId, u64)>,
}

impl Clock {
    /// The clock of a contract that has one.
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
        (self.now, self.stopped) = (0, false);
        self.set.fill(0);
        self.latest.clear();
    }

    /// Time stands still from now on, and orders nothing any more: a recovery has rounds instead.
    pub(crate) fn stop_time(&mut self) {
        self.stopped = true;
    }

    /// Bit set of the timers of a node that are set.
    pub(crate) fn timers(&self, node: NodeId) -> u32 {
        self.set[usize::from(node)]
    }

    /// Takes over what a call did: the timers that are set after it, and the ticks of those that it set.
    pub(crate) fn take(&mut self, node: NodeId, timers: u32, timed: &mut Vec<(u8, u32)>) {
        for (timer, ticks) in timed.drain(..).filter(|(timer, _)| timers & (1 << timer) != 0) {
            let units = u64::from(ticks) * TICK * 100;
            self.windows[usize::from(node)][usize::from(timer)] = Window {
                earliest: self.now.saturating_add(units / (100 + self.within)),
                latest: self.now.saturating_add(units.div_ceil(100 - self.within)),
            };
        }
        self.set[usize::from(node)] = timers;
    }

    /// A node has stopped: its timers are gone.
    pub(crate) fn stop(&mut self, node: NodeId) {
        self.set[usize::from(node)] = 0;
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

    /// A node's clock jumps: its timers are due so many ticks earlier, but not before now; or later, where it jumps back.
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

    /// The moment beyond which time cannot move before something else has happened: the latest of a timer that is set, or
    /// of a message that can be delivered.
    pub(crate) fn limit(&self, enabled: &Enabled) -> u64 {
        if self.stopped {
            return u64::MAX;
        }
        let windows = self
            .set
            .iter()
            .zip(&self.windows)
            .flat_map(|(set, windows)| bits(*set).map(|timer| windows[usize::from(timer)].latest));
        let open = self.latest.iter().filter(|(id, _)| enabled.reach(id.from, id.to) > 0);
        windows.chain(open.map(|(_, latest)| *latest)).min().unwrap_or(u64::MAX)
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
