//! The clock of each node, and its timers with delays. Times are in nanoseconds.
//!
//! A node's timers fire in the order of their deadlines, as they would from a timer wheel. Only the earliest
//! is enabled, so a choice can name it by its kind.

use misrule_models::NodeId;
use std::any::Any;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const MILLISECOND: u64 = 1_000_000;
pub(crate) const SECOND: u64 = 1_000 * MILLISECOND;

pub(crate) fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

/// The value that a node gets back when its timer fires.
pub(crate) trait Payload: Any + Debug + Send + Sync {}

impl<T: Any + Debug + Send + Sync> Payload for T {}

#[derive(Clone, Debug)]
pub(crate) struct Timer {
    pub(crate) deadline: u64,
    pub(crate) kind: u8,
    pub(crate) payload: Arc<dyn Payload>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct NodeClock {
    pub(crate) now: u64,
    /// The world's time when the node last ran.
    synced: u64,
    /// In the order in which they fire.
    pub(crate) timers: VecDeque<Timer>,
    /// The kind and the deadline of the timer that is enabled.
    pub(crate) armed: Option<(u8, u64)>,
}

impl NodeClock {
    /// The time until the next timer.
    pub(crate) fn gap(&self) -> Option<u64> {
        Some(self.timers.front()?.deadline.saturating_sub(self.now))
    }

    /// Adds the time that has passed in the world, but at most `limit`.
    pub(crate) fn sync(&mut self, world: u64, limit: Option<u64>) {
        let passed = world - std::mem::replace(&mut self.synced, world);
        self.now = self.now.saturating_add(limit.map_or(passed, |limit| limit.min(passed)));
    }

    /// The world's time at which each timer is due.
    pub(crate) fn due(&self) -> impl Iterator<Item = u64> {
        self.timers.iter().map(|timer| self.synced.saturating_add(timer.deadline.saturating_sub(self.now)))
    }

    /// Takes the next timer if it has this kind, and advances to its deadline.
    pub(crate) fn fire(&mut self, kind: u8) -> Option<Arc<dyn Payload>> {
        self.armed.take_if(|(armed, _)| *armed == kind)?;
        let timer = self.timers.pop_front().expect("the armed timer is the first");
        self.now = self.now.max(timer.deadline);
        Some(timer.payload)
    }

    pub(crate) fn cancel_all(&mut self) {
        self.timers.clear();
        self.armed = None;
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Clocks {
    pub(crate) nodes: Vec<NodeClock>,
    /// For each kind of timer, its longest delay in this execution. Shorter ones may be the rest of a period,
    /// which says nothing about the protocol's pace.
    longest: Vec<u64>,
}

impl Clocks {
    pub(super) fn new(nodes: NodeId) -> Self {
        Self { nodes: vec![NodeClock::default(); nodes.into()], longest: Vec::new() }
    }

    pub(crate) fn set(&mut self, node: NodeId, delay: u64, kind: u8, payload: Arc<dyn Payload>) {
        let clock = &mut self.nodes[usize::from(node)];
        let deadline = clock.now.saturating_add(delay);
        let at = clock.timers.partition_point(|timer| timer.deadline <= deadline);
        clock.timers.insert(at, Timer { deadline, kind, payload });
        let kind = usize::from(kind);
        self.longest.resize(self.longest.len().max(kind + 1), 0);
        self.longest[kind] = self.longest[kind].max(delay);
    }

    /// The delays of the fastest and the slowest kind of timer.
    pub(crate) fn periods(&self) -> Option<(u64, u64)> {
        let periods = self.longest.iter().copied().filter(|period| *period > 0);
        periods.clone().min().zip(periods.max())
    }
}
