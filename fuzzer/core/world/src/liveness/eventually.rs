//! The properties that must come true once faults have stopped.

use crate::adapter::live_nodes::LiveNodes;
use crate::adapter::system::System;
use crate::liveness::{Recovering, Recovers, Recovery};
use crate::report::Violation;
use crate::schedule::choice::core::Core;
use misrule_models::{Fields, NodeId};
use std::sync::Arc;
use std::time::Duration;

/// The [`Violation::detail`] of a failed eventual property, whose name only the target knows.
pub const EVENTUALLY: &str = "eventually";

type Holds<V> = dyn Fn(&LiveNodes<'_, V>) -> bool + Send + Sync;

/// A check that takes this many steps is inconclusive. In some protocols each node talks to all others.
pub(crate) fn steps_max(nodes: NodeId) -> u32 {
    50_000 + 500 * u32::from(nodes).pow(2)
}

/// A target's eventual properties.
#[derive(Clone, Default)]
pub struct Eventually<V> {
    pub(crate) properties: Vec<(&'static str, Arc<Holds<V>>)>,
    pub(crate) within: Option<Duration>,
    pub(crate) within_per_node: Option<Duration>,
    pub(crate) stays_for: Duration,
    /// How long a tick of a timer lasts, if the nodes keep their own time.
    pub(crate) tick: Option<Duration>,
    pub(crate) may_stay_down: u8,
    /// Bit set of the nodes that never stay down.
    pub(crate) needed: u32,
}

/// [`Eventually`] without the target's types, applied to the current state.
pub(crate) trait Pending {
    /// Adds the properties that hold now to the bit set. Returns whether it has all.
    fn have_held(&self, held: &mut u64) -> bool;

    /// The target's own time limit for a cluster of this size.
    fn within(&self, nodes: NodeId) -> Option<Duration>;

    fn stays_for(&self) -> Duration;

    fn tick(&self) -> Option<Duration>;

    /// The failure of the first property that has not held. `waited` is `None` if no step is left.
    fn violation(&self, held: u64, waited: Option<Duration>) -> Violation;
}

impl<V: Fields> Pending for (&Eventually<V>, LiveNodes<'_, V>) {
    fn have_held(&self, held: &mut u64) -> bool {
        let (eventually, members) = self;
        for (at, (_, holds)) in eventually.properties.iter().enumerate() {
            *held |= u64::from(*held >> at & 1 == 0 && holds(members)) << at;
        }
        held.count_ones() as usize == eventually.properties.len()
    }

    fn within(&self, nodes: NodeId) -> Option<Duration> {
        let by_size = self.0.within_per_node.map(|time| time.saturating_mul(nodes.into()));
        self.0.within.into_iter().chain(by_size).reduce(Duration::saturating_add)
    }

    fn stays_for(&self) -> Duration {
        self.0.stays_for
    }

    fn tick(&self) -> Option<Duration> {
        self.0.tick
    }

    fn violation(&self, held: u64, waited: Option<Duration>) -> Violation {
        let (eventually, members) = self;
        let (name, holds) = &eventually.properties[held.trailing_ones() as usize];
        // Only this property may pick the nodes to show.
        members.shown.set(members.set);
        holds(members);
        let when = match waited {
            Some(time) if !eventually.stays_for.is_zero() => {
                format!(
                    "did not stay true for {:?} within {time:?} after faults stopped",
                    eventually.stays_for
                )
            }
            Some(time) => format!("still false {time:?} after faults have stopped"),
            None => "false after faults have stopped, and no message or timer is left".to_owned(),
        };
        let stall = Violation::new("progress", *name, format!("{when}: {}", members.describe()));
        Violation { detail: EVENTUALLY.to_owned(), ..stall }
    }
}

impl<'a, S: System> Recovering<'a, S> {
    pub(crate) fn member_views(&self) -> LiveNodes<'a, S::View> {
        let core = Core(self.core).members(self.views.len() as NodeId);
        LiveNodes::new(self.views, core & !self.enabled.outsiders())
    }
}

impl<S: System> Recovers<S> for Eventually<S::View> {
    fn policy(&self) -> Recovery {
        // These are often a target's main properties, so they get a third of the steps. The timed rounds
        // enforce their own step limit.
        let steps_max = steps_max(NodeId::MAX);
        Recovery {
            may_stay_down: self.may_stay_down,
            needed: self.needed,
            steps_max,
            sampled: 2,
            ..Recovery::default()
        }
    }

    fn progressed(&self, now: &Recovering<'_, S>) -> bool {
        (self, now.member_views()).have_held(&mut 0)
    }

    fn waits_for(&self, now: &Recovering<'_, S>, _: NodeId) -> String {
        let open = self.properties.iter().find(|(_, holds)| !holds(&now.member_views()));
        open.map_or("nothing", |(name, _)| name).to_owned()
    }
}
