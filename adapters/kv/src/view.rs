//! The state of a node that checkers, lenses and reports see.

use crate::disk::StoreError;
use crate::entry::{self, KEYS_MAX, Value};
use crate::log::Log;
use crate::machine::Machine;
use crate::node::{NODES_MAX, Node, Role};
use misrule_checks::Applied;
use misrule_world::{Fields, NodeId};
use std::fmt::{self, Display};

/// A node's view. A stopped node shows its state from before the step that stopped it.
#[derive(Clone, Debug, Default)]
pub struct View {
    /// Its role.
    pub role: Role,
    /// Its term, and whom it votes for in it.
    pub promise: entry::Promise,
    /// Its durable term and vote.
    pub synced: entry::Promise,
    /// Who leads, as far as it knows.
    pub leader: Option<NodeId>,
    /// Its log, which begins where its snapshot ends.
    pub log: Log,
    /// Index up to which the log is on its disk for sure.
    pub durable: u64,
    /// Index up to which the log is committed.
    pub commit: u64,
    /// Index of the last entry that was applied.
    pub applied: u64,
    /// The match index that a follower has yet to acknowledge.
    pub owed: u64,
    /// A leader's match index for each node.
    pub matched: [u64; NODES_MAX],
    /// Values of the keys.
    pub values: [Value; KEYS_MAX],
    /// Its state machine.
    pub machine: Machine,
    /// The hashes of that machine, computed when it changes.
    pub hashed: Option<Applied>,
    /// The state in the last snapshot that it has stored since it started.
    pub stored: Option<Applied>,
    /// How many keys there are.
    pub keys: u8,
    /// Why it is stopped.
    pub error: Option<StoreError>,
}

impl View {
    pub(crate) fn show(&mut self, node: &Node, keys: u8) {
        self.log.clone_from(&node.log);
        (self.role, self.leader, self.error) = (node.role, node.leader, None);
        (self.promise, self.synced) = (node.promise, node.synced);
        (self.durable, self.commit, self.applied) = (node.durable, node.commit, node.machine.at.index);
        (self.owed, self.values, self.keys) = (node.owed, node.machine.values, keys);
        self.stored = node.stored;
        self.matched = node.matched;
        if self.hashed.is_none() || self.machine != node.machine {
            self.machine = node.machine;
            self.hashed = Some(node.machine.applied());
        }
    }
}

/// A node, counted from 1, or `-`.
struct Maybe(Option<NodeId>);

impl Display for Maybe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("-"),
            Some(node) => write!(f, "{}", node + 1),
        }
    }
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("role", &self.role.word());
        if let Some(error) = &self.error {
            return visit("trouble", error);
        }
        visit("term", &self.promise.term);
        visit("vote", &Maybe(self.promise.vote));
        visit("leader", &Maybe(self.leader));
        visit("snapshot", &self.log.base().index);
        visit("log", &self.log.last());
        visit(
            "log-digest",
            &format_args!("{:08x}", self.log.digest(self.log.last()).unwrap_or_default() as u32),
        );
        visit("durable", &self.durable);
        visit("commit", &self.commit);
        visit("applied", &self.applied);
        visit("owed", &self.owed);
        visit("keys", &format_args!("{:?}", &self.values[..usize::from(self.keys)]));
    }
}
