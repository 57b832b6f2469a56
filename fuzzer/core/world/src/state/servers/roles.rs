//! The faults and operations that the roles of servers rule out.

use crate::schedule::choice::server_fault::ServerFault;
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};

/// A kind of fault that a role can allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum NodeFault {
    /// One of the node's links is cut or clogged.
    Partition,
    /// The node loses power.
    Crash,
    /// A disk operation goes wrong.
    Disk,
    /// A fault of the node's programs.
    Server(ServerFault),
}

impl NodeFault {
    const OF_MACHINE: [Self; 3] = [Self::Partition, Self::Crash, Self::Disk];
    const COUNT: usize = Self::OF_MACHINE.len() + ServerFault::ALL.len();

    /// All kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::OF_MACHINE.into_iter().chain(ServerFault::faults().map(Self::Server))
    }

    /// Its word in a role's `faults`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::Crash => "crash",
            Self::Disk => "disk",
            Self::Server(kind) => kind.word(),
        }
    }

    fn position(self) -> usize {
        match self {
            Self::Partition => 0,
            Self::Crash => 1,
            Self::Disk => 2,
            Self::Server(kind) => Self::OF_MACHINE.len() + kind as usize,
        }
    }
}

/// For each fault and each operation, a bit set of the nodes that do not take it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exclusions {
    faults: [u16; NodeFault::COUNT],
    operations: [u16; Self::OPERATIONS_MAX],
}

impl Default for Exclusions {
    fn default() -> Self {
        Self { faults: [0; _], operations: [0; _] }
    }
}

impl Exclusions {
    /// The most nodes of a cluster.
    pub const NODES_MAX: usize = u16::BITS as usize;
    /// The most operations of a cluster.
    pub const OPERATIONS_MAX: usize = 64;

    /// Rules out a fault at a node.
    pub fn exclude_fault(&mut self, fault: NodeFault, node: NodeId) {
        self.faults[fault.position()] |= 1 << node;
    }

    /// Rules out an operation at a node.
    pub fn exclude_operation(&mut self, operation: u8, node: NodeId) {
        self.operations[usize::from(operation)] |= 1 << node;
    }

    /// Bit set of the nodes that never get the fault.
    pub fn of_fault(&self, fault: NodeFault) -> u64 {
        self.faults[fault.position()].into()
    }

    /// Bit set of the nodes that do not take the operation.
    pub fn of_operation(&self, operation: u8) -> u64 {
        self.operations.get(usize::from(operation)).map_or(0, |nodes| (*nodes).into())
    }
}
