//! Choices: the atomic decisions of an execution.

pub(crate) mod core;
pub(crate) mod decoded;
pub(crate) mod draw_value;
pub mod failpoint;
pub(crate) mod keep;
pub(crate) mod outcome;
pub(crate) mod server_fault;

use Role::{Environment, Fault, Protocol, Undoes};
use keep::Keep;
use misrule_models::NodeId;
use outcome::DiskOutcome;
use serde::{Deserialize, Serialize};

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
        #[serde(with = "draw_value")]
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
}

const _: () = assert!(size_of::<Choice>() == 8, "a choice stays small");

/// A choice without its arguments. [`ChoiceKind::row`] describes each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[repr(u8)]
#[allow(missing_docs, reason = "the variants of `Choice`")]
pub enum ChoiceKind {
    Deliver,
    Timer,
    Request,
    Local,
    Draw,
    Drop,
    Duplicate,
    /// [`Choice::Crash`] and [`Choice::CrashAt`]
    Crash,
    Restart,
    Cut,
    Heal,
    Disk,
    Retry,
    Abandon,
    Clog,
    Unclog,
    Jump,
    Recover,
}

/// What a choice acts on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum On {
    /// A message that waits.
    Message,
    /// A node.
    Node,
    /// One direction of a link.
    Link,
    /// A client.
    Client,
    /// The whole system.
    System,
}

/// Why a choice happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The protocol takes a normal step: a delivery or a timer.
    Protocol,
    /// The environment acts: a client, a random draw or a local step, for example.
    Environment,
    /// A fault is injected.
    Fault,
    /// A fault of the given kind ends.
    Undoes(ChoiceKind),
}

impl Role {
    /// Whether a fault begins or ends.
    #[doc(hidden)]
    pub fn is_of_fault(self) -> bool {
        matches!(self, Self::Fault | Self::Undoes(_))
    }
}

/// When a choice takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// At once, in a call into the node.
    Call,
    /// At once.
    Now,
    /// Later, as when a cut first blocks a message. Until then the choice counts as drawn, but not as
    /// applied.
    Met,
}

/// The facts about a kind of choice. Schedule text, strategies, the minimizer and reports all read them here.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The kind.
    pub kind: ChoiceKind,
    /// Its word in schedules, profiles and summaries.
    pub word: &'static str,
    /// What it acts on.
    pub on: On,
    /// Why it happens.
    pub role: Role,
    /// When it takes effect.
    pub when: When,
    /// How often it is drawn in the default profile, in parts of 10,000 or so: about 70 % message choices, 20
    /// % timers, 5 % requests; a stopped node restarts, and a cut or clogged link comes back, after some
    /// dozen steps.
    pub weight: u16,
}

const fn row(kind: ChoiceKind, word: &'static str, on: On, role: Role, when: When, weight: u16) -> Row {
    Row { kind, word, on, role, when, weight }
}

#[rustfmt::skip]
const ROWS: [Row; ChoiceKind::COUNT] = [
    row(ChoiceKind::Deliver,   "deliver",   On::Message, Protocol,                  When::Call, 7000),
    row(ChoiceKind::Timer,     "timer",     On::Node,    Protocol,                  When::Call, 2000),
    row(ChoiceKind::Request,   "request",   On::Node,    Environment,               When::Call,  500),
    row(ChoiceKind::Local,     "local",     On::Node,    Environment,               When::Call,  800),
    row(ChoiceKind::Draw,      "draw",      On::Node,    Environment,               When::Met,    50),
    row(ChoiceKind::Drop,      "drop",      On::Message, Fault,                     When::Now,   200),
    row(ChoiceKind::Duplicate, "duplicate", On::Message, Fault,                     When::Now,   100),
    row(ChoiceKind::Crash,     "crash",     On::Node,    Fault,                     When::Now,    20),
    row(ChoiceKind::Restart,   "restart",   On::Node,    Undoes(ChoiceKind::Crash), When::Call,  300),
    row(ChoiceKind::Cut,       "cut",       On::Link,    Fault,                     When::Met,    20),
    row(ChoiceKind::Heal,      "heal",      On::Link,    Undoes(ChoiceKind::Cut),   When::Met,   150),
    row(ChoiceKind::Disk,      "disk",      On::Node,    Fault,                     When::Met,   100),
    row(ChoiceKind::Retry,     "retry",     On::Node,    Environment,               When::Call,  150),
    row(ChoiceKind::Abandon,   "abandon",   On::Client,  Environment,               When::Now,    30),
    row(ChoiceKind::Clog,      "clog",      On::Link,    Fault,                     When::Met,    10),
    row(ChoiceKind::Unclog,    "unclog",    On::Link,    Undoes(ChoiceKind::Clog),  When::Met,   150),
    row(ChoiceKind::Jump,      "jump",      On::Node,    Fault,                     When::Now,    50),
    row(ChoiceKind::Recover,   "recover",   On::System,  Environment,               When::Now,     0),
];

impl ChoiceKind {
    /// How many kinds there are.
    pub const COUNT: usize = Self::Recover as usize + 1;

    /// All kinds, in order.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        ROWS.iter().map(|row| row.kind)
    }

    /// The facts about the kind.
    #[inline]
    pub fn row(self) -> &'static Row {
        &ROWS[self as usize]
    }

    /// The word of the schedule text.
    pub fn word(self) -> &'static str {
        self.row().word
    }

    /// Whether it is a fault, or ends one.
    pub fn is_fault(self) -> bool {
        matches!(self.row().role, Fault | Undoes(_))
    }
}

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
        self.node().filter(|_| self.kind().row().when == When::Call || self.server_fault().is_some())
    }

    /// The choice's node, or both ends of its link. Nodes in a request's argument or in a recovery's core are
    /// left out.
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
            | Self::Jump { node, .. } => [Some(node), None],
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
