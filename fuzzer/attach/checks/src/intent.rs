//! The requests of operators to a replicated log, and when the log must carry them out.

use crate::cluster::Cluster;
use crate::progress::members;
use misrule_models::{NodeId, Replicas};
use misrule_world::Core;

/// The intended result of an operator's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Intent {
    /// This voter becomes the leader.
    Leads(NodeId),
    /// This node becomes a voter.
    Votes(NodeId),
    /// This node, which is no member, becomes a learner.
    Learns(NodeId),
    /// This learner becomes a voter.
    IsPromoted(NodeId),
    /// This voter stops voting.
    Leaves(NodeId),
    /// A joint configuration ends.
    EndsJoint,
}

impl Intent {
    /// Whether the result is still missing, and no implementation has a reason to refuse the request.
    pub(crate) fn is_owed(self, cluster: &Cluster, core: u32) -> bool {
        let members = members(cluster);
        let core = Core(core).members(cluster.count());
        let has = |set: u64, node: NodeId| (set & core).unbounded_shr(node.into()) & 1 != 0;
        // While some nodes are outside the core, a new configuration may have no quorum.
        let is_whole = core.count_ones() == u32::from(cluster.count());
        match self {
            Self::Leads(node) => has(members.voters, node) && !cluster.replica(node).leads,
            Self::EndsJoint => is_whole && members.outgoing != 0,
            _ if !is_whole || members.outgoing != 0 => false,
            Self::Votes(node) => has(!members.voters, node),
            Self::Learns(node) => has(!members.voters & !members.learners, node),
            Self::IsPromoted(node) => has(members.learners, node),
            // Some implementations refuse to remove the leader, or to go below two voters.
            Self::Leaves(node) => {
                has(members.voters, node) && members.voters.count_ones() > 2 && !cluster.replica(node).leads
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Intent::{EndsJoint, IsPromoted, Leads, Learns, Leaves, Votes};
    use crate::cluster::Cluster;
    use misrule_models::presets::Members;

    #[test]
    fn only_what_nobody_may_refuse_is_owed() {
        let owed = |outgoing, core| {
            let mut cluster = Cluster::default();
            cluster.reset(5);
            let leader = &mut cluster.nodes[0].replica;
            leader.up = true;
            leader.leads = true;
            leader.members = Members { voters: 0b111, learners: 0b1000, outgoing };
            let all =
                [Leads, Votes, Learns, IsPromoted, Leaves].into_iter().flat_map(|kind| (0..5).map(kind));
            all.chain([EndsJoint]).filter(|intent| intent.is_owed(&cluster, core)).collect::<Vec<_>>()
        };
        assert_eq!(
            owed(0, 0b11111),
            [Leads(1), Leads(2), Votes(3), Votes(4), Learns(4), IsPromoted(3), Leaves(1), Leaves(2)]
        );
        assert_eq!(owed(0, 0b11011), [Leads(1)]);
        assert_eq!(owed(0b11, 0b11111), [Leads(1), Leads(2), EndsJoint]);
    }
}
