//! What the world keeps for the nodes of a [`cluster`](crate::cluster): their clocks and timers, their
//! connections, their stored values, and which of them are members.

mod connections;
mod timers;

use crate::adapter::settings::Settings;
pub(crate) use connections::Connections;
use misrule_models::NodeId;
use std::any::{Any, TypeId};
use std::sync::Arc;
pub(crate) use timers::{Clocks, MILLISECOND, Payload, SECOND, nanoseconds};

/// The draw that lets a node's time pass before its next input, in percent of the way to its next timer.
pub(crate) const IDLE_DRAW: u8 = 0;

/// The parts that a cluster has turned on.
#[derive(Clone, Debug, Default)]
pub struct ActorOptions {
    pub(crate) settings: Arc<Settings>,
    /// The type of the timers with delays. Nodes have clocks only if there is one.
    pub(crate) timer: Option<TypeId>,
    pub(crate) has_connections: bool,
    /// Bit set of the nodes that start outside the cluster, and may join and leave.
    pub(crate) guests: u64,
}

/// Why a node hears about a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Notice {
    Ended(NodeId),
    /// A message arrives on a newer connection, before the node has noticed the end of the older one.
    Replaced(NodeId),
}

#[derive(Clone, Debug)]
pub(crate) struct ActorState {
    pub(crate) options: ActorOptions,
    pub(crate) clocks: Option<Clocks>,
    pub(crate) connections: Option<Connections>,
    /// Each value that a node has stored. A record on its disk holds the position.
    pub(crate) stored: Vec<Arc<dyn Any + Send + Sync>>,
    /// For each node, how often it has started as a member.
    pub(crate) starts: Vec<u32>,
    /// The last number from `Context::unique`.
    pub(crate) unique: u32,
    /// Bit set of the nodes that are outside the cluster now.
    pub(crate) absent: u64,

    // About the running call.
    pub(crate) expired: Option<Arc<dyn Payload>>,
    pub(crate) notice: Option<Notice>,
    /// The connections that the node has closed, each with the number of messages that it had sent by then.
    pub(crate) closed: Vec<(usize, NodeId)>,
}

impl ActorState {
    pub(crate) fn new(options: ActorOptions, nodes: NodeId) -> Self {
        Self {
            clocks: options.timer.map(|_| Clocks::new(nodes)),
            connections: options.has_connections.then(|| Connections::new(nodes)),
            stored: Vec::new(),
            starts: vec![0; nodes.into()],
            unique: 0,
            absent: options.guests,
            expired: None,
            notice: None,
            closed: Vec::new(),
            options,
        }
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::new(self.options.clone(), self.starts.len() as NodeId);
    }

    /// Whether the world has nothing to do around a call.
    #[inline]
    pub(crate) fn is_plain(&self) -> bool {
        self.options.timer.is_none() && !self.options.has_connections && self.options.guests == 0
    }

    #[inline]
    pub(crate) fn is_absent(&self, node: NodeId) -> bool {
        self.absent >> node & 1 == 1
    }
}

// A panic ends the execution, and `clear` follows. `Context` had both traits before it held this state.
impl std::panic::UnwindSafe for ActorState {}
impl std::panic::RefUnwindSafe for ActorState {}
