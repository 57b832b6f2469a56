//! The end of each execution: faults stop, and clients ask all nodes in rounds.
//!
//! Some node must serve again, and the execution passes only if all do, or as many as `serving` says. If the
//! workload keeps a set or a sum, each node that serves must also show all of it.

use super::plan::Plan;
use super::session::Session;
use misrule_world::{Argument, Choice, Cluster, Direction, Enabled, Keyed, NodeId, Violation, bits};
use std::collections::VecDeque;
use std::time::Duration;

pub(super) const KEEPS: (&str, &str) =
    ("writes-survive", "After faults, each node that serves shows every acknowledged write.");

/// The timers for the pause between rounds: at first, and later.
const PAUSES: [u8; 2] = [Cluster::SECOND, Cluster::SECOND + 1];

#[derive(Default)]
pub(super) struct Director {
    begun: Duration,
    core: u64,
    /// The nodes that this round has yet to ask, each with a key.
    left: VecDeque<(NodeId, u8)>,
    rounds: u32,
    /// The data that a serving node is missing, and since when.
    lacking: Option<(String, Duration)>,
}

impl Director {
    pub(super) fn new(begun: Duration, core: u32) -> Self {
        Self { begun, core: core.into(), ..Self::default() }
    }

    pub(super) fn next(&mut self, plan: &Plan, session: &mut Session, enabled: &Enabled) -> Direction {
        if session.is_unwatched {
            return Direction::Inconclusive;
        }
        let first = self.core.trailing_zeros() as NodeId;
        let wait = |timer| Direction::Step(Choice::Timer { node: first, timer });
        let operation = plan.read_operation().unwrap_or(0);
        // Requests that write could conflict in every round, so they take turns.
        let may_ask = plan.read_operation().is_some() || enabled.clients_waiting == 0;
        if let Some(client) = bits(enabled.clients_free()).next().filter(|_| may_ask)
            && let Some((node, key)) = self.left.pop_front()
        {
            let argument = Keyed { key, ..Keyed::default() }.argument();
            return if plan.entry.linearizable {
                Direction::Step(Choice::Request { node, operation, client, argument })
            } else {
                Direction::Request { node, operation, client }
            };
        }
        if enabled.clients_waiting != 0 {
            return wait(Cluster::REPLIES);
        }
        if self.rounds == 0 {
            session.workload.recovers();
        } else if let Some(end) = self.verdict(plan, session) {
            return session.workload.conclude().map_or(end, Direction::Failed);
        }
        let keys =
            if let Argument::Keyed { keys, .. } = plan.entry.operations[usize::from(operation)].argument {
                keys
            } else {
                1
            };
        self.left = bits(self.core).flat_map(|node| (0..keys).map(move |key| (node, key))).collect();
        self.rounds += 1;
        session.failing = 0;
        wait(PAUSES[usize::from(self.rounds > 3)])
    }

    fn verdict(&mut self, plan: &Plan, session: &Session) -> Option<Direction> {
        let now = session.now;
        let serving = self.core & !session.failing;
        let lacks = bits(serving)
            .find_map(|node| Some(format!("n{} lacks {}", node + 1, session.workload.lacks(node)?)));
        let wanted = match plan.settings.integer("serving") as u32 {
            0 => self.core.count_ones(),
            count => count.min(self.core.count_ones()),
        };
        match (lacks, &self.lacking) {
            (Some(lacks), Some((known, since))) if lacks == *known => {
                let time = now.saturating_sub(*since);
                let text =
                    format!("{lacks}, after {} s without faults", now.saturating_sub(self.begun).as_secs());
                return (time >= plan.patience)
                    .then(|| Direction::Failed(Violation::new("workload", KEEPS.0, text)));
            }
            (Some(lacks), _) => self.lacking = Some((lacks, now)),
            (None, _) if serving.count_ones() >= wanted => return Some(Direction::Progressed),
            // The data on the nodes that do not serve is unknown.
            (None, _) if serving != 0 => {
                return (now >= self.begun + plan.patience).then_some(Direction::Inconclusive);
            }
            (None, _) => {}
        }
        // A server may refuse to serve from a disk that has failed.
        let is_excused = self.lacking.is_some() || session.seats.iter().any(|seat| seat.has_disk_failed);
        let end = if is_excused {
            Direction::Inconclusive
        } else {
            Direction::Stalled(format!("{} s", plan.outage_max().as_secs()))
        };
        (now >= self.begun + plan.outage_max()).then_some(end)
    }
}
