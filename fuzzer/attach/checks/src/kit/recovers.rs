//! The kit's liveness checks, as an implementation of `Recovers`.

use super::Replication;
use crate::Replicated;
use crate::progress::members;
use misrule_models::{NodeId, Replicas};
use misrule_world::{Duty, Recovering, Recovers, Recovery};

impl<S: Replicated> Recovers<S> for Replication<S> {
    fn policy(&self) -> Recovery {
        self.state.progress.as_ref().map_or_else(Recovery::default, |progress| progress.policy.clone())
    }

    /// If all nodes are back, each must have committed something new; otherwise a majority.
    fn progressed(&self, now: &Recovering<'_, S>) -> bool {
        let Some(progress) = &self.state.progress else { return false };
        progress.is_made(&self.state.cluster, now.core)
    }

    /// The entries that nodes have yet to store and to commit.
    fn remaining(&self, now: &Recovering<'_, S>) -> Option<u64> {
        let progress = self.state.progress.as_ref()?;
        Some(progress.remaining(&self.state.cluster, now.core))
    }

    fn waits_for(&self, _: &Recovering<'_, S>, node: NodeId) -> String {
        let progress = self.state.progress.as_ref();
        progress.map_or_default(|progress| progress.waits_for(&self.state.cluster, node))
    }

    fn duty(&self, now: &Recovering<'_, S>, operation: u8, node: NodeId) -> Duty {
        let members = members(&self.state.cluster);
        let duty = now.system.duty(operation);
        let learners = if duty == Duty::Answer { members.learners } else { 0 };
        if (members.voters | learners) >> node & 1 != 0 { duty } else { Duty::None }
    }

    fn owes(&self, now: &Recovering<'_, S>, operation: u8, argument: u32) -> bool {
        now.system
            .intent(operation, argument)
            .is_some_and(|intent| intent.is_owed(&self.state.cluster, now.core))
    }

    fn stopped(&self, _: &Recovering<'_, S>, node: NodeId) -> bool {
        self.state.cluster.replica(node).halted
    }
}
