//! Choices: the atomic decisions of an execution.

pub(crate) mod core;
pub mod failpoint;
pub(crate) mod keep;
mod kind;
pub(crate) mod outcome;
pub(crate) mod server_fault;

use failpoint::{FunctionId, Then};
use keep::Keep;
pub use kind::{ChoiceKind, On, Role, Row, When};
use misrule_models::NodeId;
use outcome::DiskOutcome;
use serde::{Deserialize, Serialize};
use server_fault::any_server_fault;

/// Stands for the client of a request that needs no answer. The node gets no [`Call`](crate::Call).
pub const NO_CLIENT: u8 = u8::MAX;

/// The name of a message: its link, kind and count. No two messages of an execution share one.
///
/// Unlike a position in a queue, it stays the same when a schedule gains or loses other kinds of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MessageId {
    /// Sender.
    pub from: NodeId,
    /// Receiver.
    pub to: NodeId,
    /// An index into the vocabulary's kinds.
    pub kind: u8,
    /// The count, as bytes so that a choice stays small.
    count: [u8; 4],
}

impl MessageId {
    /// The counts of duplicates start here, so that a duplicate does not rename later messages.
    pub const COPY: u32 = 1 << 31;

    /// The `count`-th message of its kind on the link, counted from 1.
    #[inline]
    pub fn new(from: NodeId, to: NodeId, kind: u8, count: u32) -> Self {
        Self { from, to, kind, count: count.to_be_bytes() }
    }

    /// Which message of its kind on the link it is, counted from 1; copies count from [`MessageId::COPY`] on.
    #[inline]
    pub fn count(self) -> u32 {
        u32::from_be_bytes(self.count)
    }
}

/// One atomic decision. The list of choices is the fuzz input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Choice {
    /// Hand a waiting message to its receiver.
    Deliver(MessageId),
    /// Lose a waiting message.
    Drop(MessageId),
    /// Put a second copy of a waiting message at the end of its link, or as far behind the original as the
    /// contract says.
    Duplicate(MessageId),
    /// Fire a timer that is set.
    Timer {
        /// The node whose timer fires.
        node: NodeId,
        /// An index into the vocabulary's timers.
        timer: u8,
    },
    /// Run an enabled local step.
    Local {
        /// The node that runs it.
        node: NodeId,
        /// An index into the vocabulary's local steps.
        step: u8,
    },
    /// Hand a client's operation to a node.
    Request {
        /// The node asked.
        node: NodeId,
        /// An index into the vocabulary's operations.
        operation: u8,
        /// The client that sends the request, counted from 0, or [`NO_CLIENT`](crate::NO_CLIENT). The client
        /// must have no call open.
        client: u8,
        /// The operation's argument, or 0 if it takes none.
        argument: u32,
    },
    /// Stop a node; only its disk survives.
    Crash {
        /// The node that stops.
        node: NodeId,
        /// Which unsynced units of its disk survive, as far as the contract permits.
        keep: Keep,
    },
    /// Start a stopped node from its disk.
    Restart {
        /// The node that starts.
        node: NodeId,
    },
    /// Cut one direction of a link. Waiting messages stay on it. New ones are lost, unless links are
    /// connections.
    Cut {
        /// Sender.
        from: NodeId,
        /// Receiver.
        to: NodeId,
    },
    /// Undo a cut.
    Heal {
        /// Sender.
        from: NodeId,
        /// Receiver.
        to: NodeId,
    },
    /// Fix the value of the next draw of this name at this node.
    Draw {
        /// The node that draws.
        node: NodeId,
        /// An index into the vocabulary's draws.
        name: u8,
        /// The value, below the draw's bound.
        value: u32,
    },
    /// Stop a node in the middle of its next call or start. After the crash point, disk operations fail and
    /// nothing is sent. Everything before it takes effect.
    CrashAt {
        /// The node that will stop.
        node: NodeId,
        /// The number of disk operations before the crash point, not counting reads. If the call does fewer,
        /// the node does not crash.
        at: u16,
        /// Which unsynced units of its disk survive. With [`Keep::SENT`], the call needs one more operation.
        keep: Keep,
    },
    /// Decide how a disk operation of a node's next call ends.
    Disk {
        /// The node whose disk fails.
        node: NodeId,
        /// The fault to inject.
        outcome: DiskOutcome,
        /// The operation that fails, counted from 1 among the operations that this fault applies to. If the
        /// call does fewer, nothing happens.
        at: u16,
    },
    /// Hand the open call of a client to a node again.
    Retry {
        /// The node asked.
        node: NodeId,
        /// The client, counted from 0. It must have a call open.
        client: u8,
    },
    /// Let a client give up its open call and go on.
    Abandon {
        /// The client, counted from 0. It must have a call open.
        client: u8,
    },
    /// Stop all faults, and require a core of nodes to make progress. Its links heal and its nodes restart,
    /// and all other nodes are frozen. This is the last choice of a schedule: the engine computes the steps
    /// after it. Pass it to [`Run::recover`](crate::Run::recover), not to `step`.
    Recover {
        /// Bit set of the nodes that come back; bit 0 is the first node. Nodes beyond the 32nd always do.
        core: u32,
    },
    /// Clog one direction of a link. It keeps all messages, and delivers none.
    Clog {
        /// Sender.
        from: NodeId,
        /// Receiver.
        to: NodeId,
    },
    /// Undo a clog.
    Unclog {
        /// Sender.
        from: NodeId,
        /// Receiver.
        to: NodeId,
    },
    /// Let a node's clock jump, so that its timers are due earlier or later.
    Jump {
        /// The node.
        node: NodeId,
        /// The distance in ticks. Positive is forward.
        ticks: i32,
    },
    /// Stop a server, as `SIGSTOP` does. Its kernel still takes packets and requests.
    Pause {
        /// The node of the server.
        node: NodeId,
    },
    /// Undo a pause.
    Resume {
        /// The node of the server.
        node: NodeId,
    },
    /// Let a server's syncs hang.
    Stall {
        /// The node of the server.
        node: NodeId,
        /// For how long.
        milliseconds: u16,
    },
    /// Until the next wait ends, let a server's threads race, split its reads, and lose its datagrams.
    Disorder {
        /// The node of the server.
        node: NodeId,
        /// Decides the order and the losses.
        seed: u16,
    },
    /// Send a server `SIGKILL`, and restart it.
    Kill {
        /// The node of the server.
        node: NodeId,
    },
    /// Send a server `SIGTERM`, and restart it once it has ended.
    Stop {
        /// The node of the server.
        node: NodeId,
    },
    /// Let a server's time of day jump.
    ClockJump {
        /// The node of the server.
        node: NodeId,
        /// The distance. Positive is forward.
        seconds: i32,
    },
    /// Kill a server, and restart it on an empty disk.
    Wipe {
        /// The node of the server.
        node: NodeId,
    },
    /// Kill a server, and restart it with one wrong bit in a file.
    Damage {
        /// The node of the server.
        node: NodeId,
        /// Picks the bit.
        seed: u16,
    },
    /// Hold the thread that makes a later call of a server's function, while other threads run.
    Failpoint {
        /// The node of the server.
        node: NodeId,
        /// The function that is called.
        function: FunctionId,
        /// Which call from now on, counted from 1.
        call: u8,
        /// The length of the hold in milliseconds.
        hold: u32,
        /// What follows the hold.
        then: Then,
    },
}

const _: () = assert!(size_of::<Choice>() == 12, "the search keeps millions of choices");

impl Choice {
    /// The kind of the choice.
    #[inline]
    pub fn kind(&self) -> ChoiceKind {
        match self {
            Self::Deliver(_) => ChoiceKind::Deliver,
            Self::Drop(_) => ChoiceKind::Drop,
            Self::Duplicate(_) => ChoiceKind::Duplicate,
            Self::Timer { .. } => ChoiceKind::Timer,
            Self::Local { .. } => ChoiceKind::Local,
            Self::Request { .. } => ChoiceKind::Request,
            Self::Crash { .. } | Self::CrashAt { .. } => ChoiceKind::Crash,
            Self::Restart { .. } => ChoiceKind::Restart,
            Self::Cut { .. } => ChoiceKind::Cut,
            Self::Heal { .. } => ChoiceKind::Heal,
            Self::Draw { .. } => ChoiceKind::Draw,
            Self::Disk { .. } => ChoiceKind::Disk,
            Self::Retry { .. } => ChoiceKind::Retry,
            Self::Abandon { .. } => ChoiceKind::Abandon,
            Self::Recover { .. } => ChoiceKind::Recover,
            Self::Clog { .. } => ChoiceKind::Clog,
            Self::Unclog { .. } => ChoiceKind::Unclog,
            Self::Jump { .. } => ChoiceKind::Jump,
            any_server_fault!() => ChoiceKind::Server,
        }
    }

    /// Two numbers that tell choices of one kind apart: the ends of a link, or a node and the index of its
    /// timer, operation or the like.
    pub fn about(&self) -> (NodeId, u8) {
        match *self {
            Self::Deliver(id) | Self::Drop(id) | Self::Duplicate(id) => (id.from, id.to),
            Self::Cut { from, to }
            | Self::Heal { from, to }
            | Self::Clog { from, to }
            | Self::Unclog { from, to } => (from, to),
            Self::Timer { node, timer } => (node, timer),
            Self::Local { node, step } => (node, step),
            Self::Request { node, operation, .. } => (node, operation),
            Self::Draw { node, name, .. } => (node, name),
            Self::Disk { node, outcome, .. } => (node, outcome as u8),
            Self::Retry { node, client } => (node, client),
            Self::Abandon { client } => (0, client),
            Self::Crash { node, .. }
            | Self::CrashAt { node, .. }
            | Self::Restart { node }
            | Self::Jump { node, .. } => (node, 0),
            Self::Recover { .. } => (0, 0),
            any_server_fault!(node) => (node, self.server_fault().map_or(0, |kind| kind as u8)),
        }
    }

    /// The node at which the choice happens.
    pub fn node(&self) -> Option<NodeId> {
        match (self, self.kind().row().on) {
            (Self::Deliver(id), _) => Some(id.to),
            (_, On::Node) => Some(self.about().0),
            _ => None,
        }
    }

    /// The node whose code the choice runs.
    pub fn caller(&self) -> Option<NodeId> {
        self.node().filter(|_| self.kind().row().when == When::Call)
    }

    /// The choice's node, or both ends of its link. Nodes in a request's argument or in a recovery's core are
    /// left out.
    #[expect(clippy::unnested_or_patterns, reason = "a macro gives some of the alternatives")]
    pub fn nodes_mut(&mut self) -> impl Iterator<Item = &mut NodeId> {
        let nodes = match self {
            Self::Deliver(MessageId { from, to, .. })
            | Self::Drop(MessageId { from, to, .. })
            | Self::Duplicate(MessageId { from, to, .. })
            | Self::Cut { from, to }
            | Self::Heal { from, to }
            | Self::Clog { from, to }
            | Self::Unclog { from, to } => [Some(from), Some(to)],
            Self::Timer { node, .. }
            | Self::Local { node, .. }
            | Self::Request { node, .. }
            | Self::Retry { node, .. }
            | Self::Draw { node, .. }
            | Self::Disk { node, .. }
            | Self::Crash { node, .. }
            | Self::CrashAt { node, .. }
            | Self::Restart { node }
            | Self::Jump { node, .. }
            | any_server_fault!(node) => [Some(node), None],
            Self::Abandon { .. } | Self::Recover { .. } => [None, None],
        };
        nodes.into_iter().flatten()
    }

    /// The message of a message choice.
    pub fn message(&self) -> Option<MessageId> {
        match *self {
            Self::Deliver(id) | Self::Drop(id) | Self::Duplicate(id) => Some(id),
            _ => None,
        }
    }

    /// The same choice about another message; other choices stay as they are.
    #[must_use]
    pub fn with_message(self, id: MessageId) -> Self {
        match self {
            Self::Deliver(_) => Self::Deliver(id),
            Self::Drop(_) => Self::Drop(id),
            Self::Duplicate(_) => Self::Duplicate(id),
            other => other,
        }
    }
}
