//! A choice as misrule's own code matches on it. For misrule's other crates; it may change in any release.

use super::keep::Keep;
use super::outcome::DiskOutcome;
use super::server_fault::InjectedFault;
use super::{Choice, MessageId};
use misrule_models::NodeId;

/// The variants of [`Choice`], and one for each kind of choice that came after its release. Those are packed
/// into [`Choice::Draw`], so a `match` on a `Choice` would take them for draws. For misrule's other crates;
/// it may change in any release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants of `Choice`")]
pub enum Decoded {
    Deliver(MessageId),
    Drop(MessageId),
    Duplicate(MessageId),
    Timer { node: NodeId, timer: u8 },
    Local { node: NodeId, step: u8 },
    Request { node: NodeId, operation: u8, client: u8, argument: u32 },
    Crash { node: NodeId, keep: Keep },
    Restart { node: NodeId },
    Cut { from: NodeId, to: NodeId },
    Heal { from: NodeId, to: NodeId },
    Draw { node: NodeId, name: u8, value: u32 },
    CrashAt { node: NodeId, at: u16, keep: Keep },
    Disk { node: NodeId, outcome: DiskOutcome, at: u16 },
    Retry { node: NodeId, client: u8 },
    Abandon { client: u8 },
    Recover { core: u32 },
    Clog { from: NodeId, to: NodeId },
    Unclog { from: NodeId, to: NodeId },
    Jump { node: NodeId, ticks: i32 },
    Server(InjectedFault),
}

impl Choice {
    /// Unpacks the choice. For misrule's other crates; it may change in any release.
    #[doc(hidden)]
    #[inline]
    pub fn decode(self) -> Decoded {
        match self {
            Self::Draw { node, name, value } => {
                self.server_fault().map_or(Decoded::Draw { node, name, value }, Decoded::Server)
            }
            Self::Deliver(id) => Decoded::Deliver(id),
            Self::Drop(id) => Decoded::Drop(id),
            Self::Duplicate(id) => Decoded::Duplicate(id),
            Self::Timer { node, timer } => Decoded::Timer { node, timer },
            Self::Local { node, step } => Decoded::Local { node, step },
            Self::Request { node, operation, client, argument } => {
                Decoded::Request { node, operation, client, argument }
            }
            Self::Crash { node, keep } => Decoded::Crash { node, keep },
            Self::Restart { node } => Decoded::Restart { node },
            Self::Cut { from, to } => Decoded::Cut { from, to },
            Self::Heal { from, to } => Decoded::Heal { from, to },
            Self::CrashAt { node, at, keep } => Decoded::CrashAt { node, at, keep },
            Self::Disk { node, outcome, at } => Decoded::Disk { node, outcome, at },
            Self::Retry { node, client } => Decoded::Retry { node, client },
            Self::Abandon { client } => Decoded::Abandon { client },
            Self::Recover { core } => Decoded::Recover { core },
            Self::Clog { from, to } => Decoded::Clog { from, to },
            Self::Unclog { from, to } => Decoded::Unclog { from, to },
            Self::Jump { node, ticks } => Decoded::Jump { node, ticks },
        }
    }
}
