//! The nodes of a world that the system under test only depends on, such as an object store.

use crate::schedule::choice::Choice;
use crate::state::servers::roles::NodeFault;
use misrule_models::NodeId;

/// The hosts of a system. They are its last nodes, take no requests, and are left out of its properties and
/// its model.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hosts {
    /// Their bit set.
    pub nodes: u64,
    /// Each fault that some of them never get, with the bit set of those.
    pub spared: Vec<(NodeFault, u64)>,
    /// Each draw that stands for a fault of their own, with the bit set of those that have it.
    pub draws: Vec<(u8, u64)>,
}

impl Hosts {
    /// Bit set of the hosts that never get the fault.
    pub(crate) fn spared_from(&self, fault: NodeFault) -> u64 {
        self.spared.iter().filter(|(kind, _)| *kind == fault).fold(0, |all, (_, nodes)| all | nodes)
    }

    /// Bit set of the hosts whose fault the draw is. `None` for any other draw.
    pub fn owners_of(&self, draw: u8) -> Option<u64> {
        self.draws.iter().find(|(own, _)| *own == draw).map(|(_, nodes)| *nodes)
    }

    /// The views of the other nodes.
    pub(crate) fn without<'a, V>(&self, views: &'a [V]) -> &'a [V] {
        &views[..views.len() - self.nodes.count_ones() as usize]
    }

    /// Why the choice is ruled out, if it is.
    #[cold]
    pub(crate) fn exclusion_of(&self, choice: Choice) -> Option<&'static str> {
        // A schedule may name any node.
        let bit = |node: NodeId| 1_u64.unbounded_shl(node.into());
        let (fault, nodes) = match choice {
            Choice::Request { node, .. } | Choice::Retry { node, .. } => {
                return (self.nodes & bit(node) != 0).then_some("a host takes no requests");
            }
            Choice::Draw { node, name, .. } => {
                return (self.owners_of(name)? & bit(node) == 0)
                    .then_some("the node does not have the fault");
            }
            Choice::Cut { from, to } | Choice::Clog { from, to } => {
                (NodeFault::Partition, bit(from) | bit(to))
            }
            Choice::Crash { node, .. } | Choice::CrashAt { node, .. } => (NodeFault::Crash, bit(node)),
            Choice::Disk { node, .. } => (NodeFault::Disk, bit(node)),
            _ => return None,
        };
        (self.spared_from(fault) & nodes != 0).then_some("the host does not have the fault")
    }
}
