//! The end of each execution: faults stop, and clients ask all nodes in rounds.
//!
//! Some node must serve again, and the execution passes only if all do, or as many as `serving` says. If the
//! workload keeps a set or a sum, each node that serves must also show all of it.

use crate::config::Config;
use crate::execution::Execution;
use misrule_world::{Argument, Choice, Cluster, Direction, Enabled, Keyed, NodeId, Violation, bits};
use std::collections::VecDeque;
use std::time::Duration;

pub(crate) const WRITES_SURVIVE: (&str, &str) =
    ("writes-survive", "After faults, each node that serves shows every acknowledged write.");

/// The timers for the pause between rounds: at first, and later.
const PAUSES: [u8; 2] = [Cluster::SECOND, Cluster::SECOND + 1];

#[derive(Default)]
pub(crate) struct RecoveryDriver {
    begun: Duration,
    core: u64,
    /// The nodes that this round has yet to ask, each with a key.
    left: VecDeque<(NodeId, u8)>,
    rounds: u32,
    /// The data that a serving node is missing, and since when.
    lacking: Option<(String, Duration)>,
}

impl RecoveryDriver {
    pub(crate) fn new(begun: Duration, core: u32) -> Self {
        Self { begun, core: core.into(), ..Self::default() }
    }

    pub(crate) fn next(
        &mut self,
        config: &Config,
        execution: &mut Execution,
        enabled: &Enabled,
    ) -> Direction {
        if execution.is_unwatched {
            return Direction::Inconclusive;
        }
        let first = self.core.trailing_zeros() as NodeId;
        let wait = |timer| Direction::Step(Choice::Timer { node: first, timer });
        let operation = config.read_operation().unwrap_or(0);
        // Requests that write could conflict in every round, so they take turns.
        let may_ask = config.read_operation().is_some() || enabled.clients_waiting == 0;
        if let Some(client) = bits(enabled.clients_free()).next().filter(|_| may_ask)
            && let Some((node, key)) = self.left.pop_front()
        {
            let argument = Keyed { key, ..Keyed::default() }.argument();
            return if config.entry.linearizable {
                Direction::Step(Choice::Request { node, operation, client, argument })
            } else {
                Direction::Request { node, operation, client }
            };
        }
        if enabled.clients_waiting != 0 {
            return wait(Cluster::REPLIES);
        }
        if self.rounds == 0 {
            execution.workload.begin_recovery();
        } else if let Some(end) = self.verdict(config, execution) {
            return execution.workload.final_check().map_or(end, Direction::Failed);
        }
        let keys =
            if let Argument::Keyed { keys, .. } = config.entry.operations[usize::from(operation)].argument {
                keys
            } else {
                1
            };
        self.left = bits(self.core).flat_map(|node| (0..keys).map(move |key| (node, key))).collect();
        self.rounds += 1;
        execution.failing = 0;
        wait(PAUSES[usize::from(self.rounds > 3)])
    }

    fn verdict(&mut self, config: &Config, execution: &Execution) -> Option<Direction> {
        let now = execution.now;
        let serving = self.core & !execution.failing;
        let lacks = bits(serving)
            .find_map(|node| Some(format!("n{} lacks {}", node + 1, execution.workload.missing_at(node)?)));
        let wanted = match config.settings.integer("serving") as u32 {
            0 => self.core.count_ones(),
            count => count.min(self.core.count_ones()),
        };
        match (lacks, &self.lacking) {
            (Some(lacks), Some((known, since))) if lacks == *known => {
                let time = now.saturating_sub(*since);
                let text =
                    format!("{lacks}, after {} s without faults", now.saturating_sub(self.begun).as_secs());
                return (time >= config.patience)
                    .then(|| Direction::Failed(Violation::new("workload", WRITES_SURVIVE.0, text)));
            }
            (Some(lacks), _) => self.lacking = Some((lacks, now)),
            (None, _) if serving.count_ones() >= wanted => return Some(Direction::Progressed),
            // The data on the nodes that do not serve is unknown.
            (None, _) if serving != 0 => {
                return (now >= self.begun + config.patience).then_some(Direction::Inconclusive);
            }
            (None, _) => {}
        }
        // A server may refuse to serve from a disk that has failed.
        let is_excused =
            self.lacking.is_some() || execution.records.iter().any(|record| record.has_disk_failed);
        let end = if is_excused {
            Direction::Inconclusive
        } else {
            Direction::Stalled(format!("{} s", config.outage_max().as_secs()))
        };
        (now >= self.begun + config.outage_max()).then_some(end)
    }
}
