//! Messages in flight, and how traces show them.

use crate::machine::Command;
use misrule_models::NodeId;
use raft::eraftpb::{Entry, Message};
use std::fmt;
use std::ops::Deref;
use std::rc::Rc;

/// The kinds of messages, in the crate's order. Some are local to a node, and are an error on a link.
pub(crate) const KINDS: &str = "Hup Beat Propose Append AppendResponse RequestVote RequestVoteResponse \
    Snapshot Heartbeat HeartbeatResponse Unreachable SnapStatus CheckQuorum TransferLeader TimeoutNow \
    ReadIndex ReadIndexResponse RequestPreVote RequestPreVoteResponse";

/// A message on its way. The crate's own type is large; this one moves and clones at little cost.
#[derive(Clone)]
pub(crate) struct Wire(pub(crate) Rc<Message>);

impl Deref for Wire {
    type Target = Message;

    fn deref(&self) -> &Message {
        &self.0
    }
}

/// Converts the crate's node ID, which counts from 1. Returns `None` for 0.
pub(crate) fn node(number: u64) -> Option<NodeId> {
    number.checked_sub(1).map(|node| node as NodeId)
}

impl fmt::Debug for Wire {
    /// Shows only the content, because traces add sender and receiver. Numbers that are 0 are left out.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(KINDS.split(' ').nth(self.msg_type as usize).unwrap_or_default())?;
        let snapshot = self.get_snapshot().get_metadata();
        let numbers = [
            ("term", self.term),
            ("index", self.index),
            ("log_term", self.log_term),
            ("commit", self.commit),
            ("hint", self.reject_hint),
            ("up_to", snapshot.index),
            ("of_term", snapshot.term),
        ];
        for (name, number) in numbers.into_iter().filter(|(_, number)| *number > 0) {
            write!(f, " {name}={number}")?;
        }
        self.entries.iter().try_for_each(|entry| write!(f, " {}", Shown(entry)))?;
        if !self.context.is_empty() {
            write!(f, " context={}", Hex(&self.context))?;
        }
        f.write_str(if self.reject { " rejected" } else { "" })
    }
}

/// An entry as people read it: index, term and content.
pub(crate) struct Shown<'a>(pub(crate) &'a Entry);

impl fmt::Display for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entry = self.0;
        write!(f, "{}@{}", entry.index, entry.term)?;
        match Command::of(entry) {
            Some(command) => write!(f, ":{command}"),
            None if entry.data.is_empty() => Ok(()),
            None => write!(f, ":{}", Hex(&entry.data)),
        }
    }
}

/// Bytes as hexadecimal digits.
struct Hex<'a>(&'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}
