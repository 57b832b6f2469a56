//! Checks state machines and snapshots against each other.
//!
//! A state machine is a function of the committed log. So the first state that any node shows at an index is
//! the reference for all later ones, and the checker need not know what entries mean.

mod lost;

use crate::applied::{Applied, PARTS};
use crate::cluster::{Cluster, Node};
use crate::safety::Safety;
use crate::words::entries;
use lost::LostEntries;
use misrule_models::NodeId;
use misrule_world::Violation;
use std::num::NonZeroU64;

/// The properties that the kit checks of a system that shows its [state
/// machine](crate::Replicated::applied_state), its [snapshot](crate::Replicated::stored_snapshot) or its
/// [sessions](crate::Replicated::has_applied). `restart-keeps-committed` needs none of these, and
/// `voters-campaign` needs a [bound](crate::Replication::campaigns_within).
///
/// Like a model, these properties fail long before clients notice anything, and so hide the failure that
/// clients would see. They therefore run in the same executions as a model: all by default, and half with
/// `--until`.
///
/// They are off if commits may be lost, as on a disk that lies. While a second node is down after a crash
/// between two writes, `restart-keeps-committed` can miss the loss.
pub const EARLY_PROPERTIES: &[(&str, &str)] = &[
    ("applied-states-agree", "Nodes that have applied the same entries have the same state."),
    ("applied-is-committed", "A node applies only committed entries."),
    ("snapshots-match-state", "A snapshot holds the data, client sessions and members of its index."),
    ("snapshot-never-shrinks", "A running node never replaces its snapshot with an older one."),
    ("answers-match-sessions", "An acknowledged write has been applied, and a failed one has not."),
    ("restart-keeps-committed", "A crash between two writes does not lose the newest committed entry."),
    ("voters-campaign", "A voter that hears nothing starts an election."),
];

/// Names a property: a position in [`EARLY_PROPERTIES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Property {
    AppliedStatesAgree,
    AppliedIsCommitted,
    SnapshotsMatchState,
    SnapshotNeverShrinks,
    AnswersMatchSessions,
    RestartKeepsCommitted,
    VotersCampaign,
}

/// A node's state machine and snapshot after a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeStates {
    pub(crate) machine: Option<Applied>,
    pub(crate) snapshot: Option<Applied>,
}

/// Where a state was seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Running,
    Started,
    Snapshot,
}

/// The hash of one part of a state, with the node that had it.
#[derive(Clone, Copy, Debug)]
struct Witness {
    hash: NonZeroU64,
    node: NodeId,
    place: Place,
}

/// The checker, with its state in one execution.
#[derive(Debug, Default)]
pub(crate) struct States {
    /// Bit set of the properties that are not checked.
    without: u16,
    /// What each node showed last; `None` until it has started.
    shown: Vec<Option<NodeStates>>,
    /// For each node that has crashed inside a step, index and hash of an entry that it must start with.
    must_keep: Vec<Option<(u64, u64)>>,
    lost: LostEntries,
    /// For each index from 0, the first witness of each part.
    first: Vec<[Option<Witness>; PARTS.len()]>,
}
misrule_world::clone_in_place!(States { without, shown, must_keep, lost, first });

impl States {
    /// Checks all properties but those of a bit set.
    pub(crate) fn without(without: u16) -> Self {
        Self { without, ..Self::default() }
    }

    /// Starts an execution of this many nodes.
    pub(crate) fn reset(&mut self, nodes: usize) {
        self.shown.clear();
        self.shown.resize(nodes, None);
        self.must_keep.clear();
        self.must_keep.resize(nodes, None);
        self.lost.reset();
        self.first.clear();
    }

    /// The node has crashed or halted.
    pub(crate) fn stop(&mut self, node: NodeId) {
        self.shown[usize::from(node)] = None;
    }

    /// The node has crashed inside a step, which may have changed anything on its disk but committed entries.
    pub(crate) fn interrupt(&mut self, node: NodeId, known: &Node, safety: &Safety) {
        self.must_keep[usize::from(node)] = safety.last_final(known);
        self.lost.interrupt(node, known, safety.commit());
    }

    /// Checks the log of a running node, if this is its first step after such a crash.
    #[inline]
    pub(crate) fn check_start(&mut self, node: NodeId, known: &Node, committed: u64) -> Option<Violation> {
        if self.shown[usize::from(node)].is_none() {
            self.lost.start(node, known);
        }
        let must_keep = self.must_keep[usize::from(node)].take();
        // A node that lags may drop its whole log to make room for a snapshot. A majority has committed later
        // entries without it, and so has this one too.
        let (index, _) =
            must_keep.filter(|(index, hash)| *index >= committed && !known.agrees(*index, *hash))?;
        self.violation(Property::RestartKeepsCommitted, || {
            format!(
                "n{} had the committed entry {index} on its disk, and starts with a log that lacks it",
                node + 1
            )
        })
    }

    /// Checks a commit that the running node is the first to show against earlier crashes inside a step.
    #[inline]
    pub(crate) fn check_commit(
        &mut self,
        node: NodeId,
        cluster: &Cluster,
        committed: u64,
    ) -> Option<Violation> {
        let loser = self.lost.losing_node(cluster, node, committed)? + 1;
        self.violation(Property::RestartKeepsCommitted, || {
            format!("n{loser} had the committed entry {committed} on its disk, and has restarted without it")
        })
    }

    /// Checks a running node. `committed` is the highest commit index that any node has had.
    #[inline]
    pub(crate) fn check(&mut self, node: NodeId, now: &NodeStates, committed: u64) -> Option<Violation> {
        if self.shown[usize::from(node)].as_ref() == Some(now) {
            return None;
        }
        self.check_change(node, now, committed)
    }

    fn check_change(&mut self, node: NodeId, now: &NodeStates, committed: u64) -> Option<Violation> {
        let before = self.shown[usize::from(node)].replace(*now);
        let place = if before.is_some() { Place::Running } else { Place::Started };
        // A start is exempt: a crash may have hidden a commit, or lost a snapshot that was not synced.
        before
            .and_then(|before| self.check_indexes(node, &before, now, committed))
            .or_else(|| self.compare(node, place, &now.machine?, committed))
            .or_else(|| self.compare(node, Place::Snapshot, &now.snapshot?, committed))
    }

    fn check_indexes(
        &self,
        node: NodeId,
        before: &NodeStates,
        now: &NodeStates,
        committed: u64,
    ) -> Option<Violation> {
        let me = node + 1;
        if let Some((old, new)) = before.machine.zip(now.machine)
            && new.index > old.index.max(committed)
        {
            let text = || format!("n{me} has applied entry {}, which no node has committed", new.index);
            return self.violation(Property::AppliedIsCommitted, text);
        }
        let (old, new) = before.snapshot.zip(now.snapshot).filter(|(old, new)| new.index < old.index)?;
        self.violation(Property::SnapshotNeverShrinks, || {
            format!(
                "n{me} replaces its snapshot of {} with one of {}",
                entries(old.index),
                entries(new.index)
            )
        })
    }

    /// Compares a state with the first one of its index.
    fn compare(&mut self, node: NodeId, place: Place, state: &Applied, committed: u64) -> Option<Violation> {
        // Nodes may have different entries beyond the commit index.
        if state.index > committed {
            return None;
        }
        let index = state.index as usize;
        if self.first.len() <= index {
            self.first.resize(index + 1, [None; PARTS.len()]);
        }
        for (part, hash) in state.parts.into_iter().enumerate() {
            let Some(hash) = hash else { continue };
            let now = Witness { hash, node, place };
            let first = *self.first[index][part].get_or_insert(now);
            if first.hash != hash {
                return self.disagreement(state.index, PARTS[part], first, now);
            }
        }
        None
    }

    #[cold]
    fn disagreement(&self, index: u64, part: &str, first: Witness, now: Witness) -> Option<Violation> {
        let is_snapshot = first.place == Place::Snapshot || now.place == Place::Snapshot;
        let property = if is_snapshot { Property::SnapshotsMatchState } else { Property::AppliedStatesAgree };
        self.violation(property, || {
            let has = match now.place {
                Place::Running => " has",
                Place::Started => " starts with",
                Place::Snapshot => "'s snapshot has",
            };
            let had = match first.place {
                Place::Running => " had",
                Place::Started => " started with",
                Place::Snapshot => "'s snapshot had",
            };
            let me = now.node + 1;
            let other = first.node + 1;
            format!("at applied index {index}, n{me}{has} different {part} than n{other}{had}")
        })
    }

    /// The violation of a property, unless that is switched off.
    pub(crate) fn violation(&self, property: Property, text: impl FnOnce() -> String) -> Option<Violation> {
        let is_checked = self.without & 1 << property as u16 == 0;
        is_checked.then(|| Violation::new("replication", EARLY_PROPERTIES[property as usize].0, text()))
    }
}

#[cfg(test)]
mod tests;
