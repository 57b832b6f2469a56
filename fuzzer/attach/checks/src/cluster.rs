//! The last known state of all nodes, in one form for every target.

use crate::words::entries;
use crate::{Entry, Facts, Promise};
use misrule_models::presets::{Delivered, Inbox, LastDelivery, Members, WaitingMessage, WaitingSet};
use misrule_models::{LogRelation, NodeId, Replica, Replicas};

/// A placeholder for an unknown entry that a snapshot has replaced. It matches every entry.
const HIDDEN: Entry = Entry { term: 0, hash: 0 };

/// A cluster as checkers and lenses see it.
#[derive(Debug, Default)]
pub struct Cluster {
    pub(crate) nodes: Vec<Node>,
    pub(crate) delivered: Option<Delivered>,
    /// How many nodes commit an entry, if that is not a majority.
    pub(crate) commit_quorum: Option<u32>,
}
misrule_world::clone_in_place!(Cluster { nodes, delivered, commit_quorum });

/// One node.
#[derive(Debug, Default)]
pub(crate) struct Node {
    pub(crate) replica: Replica,
    /// The node's log in memory, or the last one that it had before it stopped.
    log: Vec<Entry>,
    /// The length of the prefix that the node has known to be committed. `log` keeps these entries when a
    /// snapshot replaces them.
    committed_prefix: u64,
    /// Whether the contents of the node's disk are unknown until it restarts, because it crashed in the
    /// middle of a step or its disk has failed.
    pub(crate) is_disk_unknown: bool,
    pub(crate) waiting: WaitingSet,
}
misrule_world::clone_in_place!(Node { replica, log, committed_prefix, is_disk_unknown, waiting });

/// What a step changed at a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Changed {
    pub(crate) node: NodeId,
    /// The node before the step.
    pub(crate) before: Replica,
    /// The first index of its log that has changed.
    pub(crate) from: u64,
    /// Whether the node started in this step. `kept` says whether it still has the log that was on its disk.
    pub(crate) started: bool,
    pub(crate) kept: bool,
    /// Whether it shows the effects of an earlier step that was cut short.
    pub(crate) resumed: bool,
}

impl Cluster {
    /// Begins an execution.
    pub(crate) fn reset(&mut self, count: usize) {
        self.nodes.resize_with(count, Node::default);
        for node in &mut self.nodes {
            node.log.clear();
            *node = Node { log: std::mem::take(&mut node.log), ..Node::default() };
        }
        self.delivered = None;
    }

    /// Whether this set of nodes is enough to commit an entry.
    pub(crate) fn commits(&self, members: Members, set: u64) -> bool {
        self.commit_quorum.map_or_else(|| members.is_quorum(set), |nodes| set.count_ones() >= nodes)
    }

    /// Marks the node as stopped. `cut_short` is true if it crashed in the middle of a step.
    pub(crate) fn stop(&mut self, node: NodeId, cut_short: bool) {
        let node = &mut self.nodes[usize::from(node)];
        node.replica.up = false;
        node.is_disk_unknown |= cut_short;
    }

    /// Records the state of a running node. Returns the changes, if there are any.
    #[inline]
    pub(crate) fn update(
        &mut self,
        node: NodeId,
        mut now: Replica,
        entry: impl Fn(u64) -> Option<Entry>,
    ) -> Option<Changed> {
        now.up = true;
        if now.members == Members::default() {
            now.members = Members::first(self.nodes.len() as NodeId);
        }
        let known = &mut self.nodes[usize::from(node)];
        // `Replica::synced` also claims the term and the vote that the disk has just refused.
        if now.halted {
            now.durable.term = known.replica.durable.term;
            now.durable.vote = known.replica.durable.vote;
        }
        // A snapshot may stand for other entries than those that it replaced.
        let same_snapshot = now.log_term == known.replica.log_term;
        let same_end = now.length == known.log.len() as u64
            && (now.length == 0
                || entry(now.length).map_or(same_snapshot, |entry| known.log.last() == Some(&entry)));
        if same_end && now == known.replica {
            return None;
        }
        let before = std::mem::replace(&mut known.replica, now);
        let started = !before.up;
        let last_durable = known.at(before.durable.length);
        let from = if same_end { now.length + 1 } else { known.copy_log(now.length, entry) };
        let resumed = started && known.is_disk_unknown;
        let kept = known.is_disk_unknown || known.agrees(before.durable.length, last_durable);
        known.is_disk_unknown = now.halted || (known.is_disk_unknown && !started);
        // A crash may bring back an entry that a committed one had replaced.
        known.committed_prefix = known.committed_prefix.min(from - 1).max(now.commit);
        Some(Changed { node, before, from, started, kept, resumed })
    }

    /// Says which part of a message's promise is not on its sender's disk. If the sender stopped in the same
    /// step, the check waits for its next start.
    pub(crate) fn check_promise(
        &mut self,
        from: NodeId,
        to: NodeId,
        facts: &Facts,
        cut_short: bool,
    ) -> Option<String> {
        let term = facts.term?;
        let replica = &mut self.nodes[usize::from(from)].replica;
        let disk = &mut replica.durable;
        if cut_short {
            // The promise stands although the disk is unknown. Noting it here lets the check of the next
            // start enforce it.
            match facts.promise {
                Promise::Vote if term >= disk.term => {
                    disk.term = term;
                    disk.vote = Some(to);
                }
                Promise::Term if term > disk.term => {
                    disk.term = term;
                    disk.vote = None;
                }
                _ => {}
            }
            return None;
        }
        if replica.halted {
            return None;
        }
        match facts.promise {
            Promise::Term | Promise::Vote if disk.term < term => {
                Some(format!("has term {} on its disk", disk.term))
            }
            Promise::Vote if disk.term == term && disk.vote != Some(to) => {
                Some("has no such vote on its disk".to_owned())
            }
            Promise::Stored(length) if term == replica.term && disk.length < length => {
                Some(format!("has {} on its disk", entries(disk.length)))
            }
            _ => None,
        }
    }

    /// Bit set of the nodes whose disks have the log up to `index`, or may have it.
    pub(crate) fn storing(&self, index: u64, hash: u64) -> u64 {
        self.all().filter(|node| self.stores(*node, index, hash)).fold(0, |set, node| set | 1 << node)
    }

    fn stores(&self, node: NodeId, index: u64, hash: u64) -> bool {
        let node = &self.nodes[usize::from(node)];
        node.is_disk_unknown || node.replica.durable.length >= index && node.agrees(index, hash)
    }

    /// All nodes.
    pub(crate) fn all(&self) -> std::ops::Range<NodeId> {
        0..self.nodes.len() as NodeId
    }
}

impl Node {
    /// Copies the node's log. Returns the first index that has changed.
    fn copy_log(&mut self, length: u64, entry: impl Fn(u64) -> Option<Entry>) -> u64 {
        let mut same = self.log.len().min(length as usize);
        while same > 0 {
            match entry(same as u64) {
                // Logs that agree at an index agree before it.
                Some(entry) if entry == self.log[same - 1] => break,
                Some(_) => same -= 1,
                None => {
                    let committed_prefix = same.min(self.committed_prefix as usize);
                    self.log[committed_prefix..same].fill(HIDDEN);
                    break;
                }
            }
        }
        self.log.truncate(same);
        self.log.extend((same as u64 + 1..=length).map(|index| entry(index).unwrap_or(HIDDEN)));
        same as u64 + 1
    }

    /// The hash of the entry at an index, or 0 if the entry is hidden or missing.
    pub(crate) fn at(&self, index: u64) -> u64 {
        self.entry(index).map_or(0, |entry| entry.hash)
    }

    pub(crate) fn entry(&self, index: u64) -> Option<Entry> {
        self.log.get((index as usize).checked_sub(1)?).copied()
    }

    /// Whether the node's log reaches `index` and has this hash there. A hidden entry matches any hash.
    pub(crate) fn agrees(&self, index: u64, hash: u64) -> bool {
        let own = self.at(index);
        index <= self.replica.length && (own == hash || own == 0 || hash == 0)
    }

    /// The term and index of the last entry on the node's disk, or `None` if that entry is unknown.
    pub(crate) fn durable_end(&self) -> Option<(u64, u64)> {
        let length = self.replica.durable.length;
        if length == 0 {
            return Some((0, 0));
        }
        if length == self.replica.length {
            return Some((self.replica.log_term, length));
        }
        self.entry(length).filter(|entry| *entry != HIDDEN).map(|entry| (entry.term, length))
    }
}

impl Replicas for Cluster {
    fn count(&self) -> NodeId {
        self.nodes.len() as NodeId
    }

    fn replica(&self, node: NodeId) -> Replica {
        self.nodes[usize::from(node)].replica
    }

    fn logs(&self, a: NodeId, b: NodeId) -> LogRelation {
        let a = &self.nodes[usize::from(a)];
        let b = &self.nodes[usize::from(b)];
        let shared = a.replica.length.min(b.replica.length);
        if a.agrees(shared, b.at(shared)) {
            let same = a.replica.length == b.replica.length;
            return if same { LogRelation::Equal } else { LogRelation::Prefix };
        }
        let committed = shared.min(a.replica.commit.max(b.replica.commit));
        let agree = a.agrees(committed, b.at(committed));
        if agree { LogRelation::Conflict } else { LogRelation::DecidedConflict }
    }
}

impl Inbox for Cluster {
    fn waiting(&self, to: NodeId, each: &mut dyn FnMut(WaitingMessage)) {
        self.nodes[usize::from(to)].waiting.each(each);
    }
}

impl LastDelivery for Cluster {
    fn delivered(&self) -> Option<Delivered> {
        self.delivered
    }
}
