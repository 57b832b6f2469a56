//! Describes a node to the checkers for replicated logs in `misrule_checks`, and checks openraft's own
//! properties.
//!
//! openraft lets one term have several leaders (`single-term-leader` is off by default), so the checkers'
//! terms are votes here, ordered by term and node. Entry 0, the initial membership, has index 1 for the
//! checkers.

use crate::image::{CONFIGURATION_JOINT, NO_VOTE, SNAPSHOT_INSTALLED};
use crate::members::value;
use crate::message::{HEARTBEAT, Wire};
use crate::system::Openraft;
use crate::types::{LeaderId, node};
use crate::view::View;
use misrule_checks::{Applied, Durable, Entry, Facts, Intent, Replica, Replicated};
use misrule_world::{Call, Checker, Report, Seen, Settings, Tally, Violation, mix};
use openraft::{LogIdOptionExt, ServerState};

fn rank(leader: LeaderId) -> u64 {
    leader.term << 8 | leader.node_id
}

impl Replicated for Openraft {
    fn replica(&self, view: &View) -> Replica {
        let image = view.image();
        let members = image.members.configuration;
        // A snapshot that was installed stands for the log before the library purges that.
        let is_ahead = image.applied.next_index() > image.length();
        let last = if is_ahead { image.applied } else { image.last() };
        let synced = image.durable.0.unwrap_or(NO_VOTE).leader_id;
        // The library may purge the log before it stores the snapshot, and only that has the members.
        let has_members = image.purged <= image.in_snapshot();
        Replica {
            role: view.role as u8,
            leads: view.role == ServerState::Leader,
            term: rank(view.vote.leader_id),
            vote: node(view.vote.leader_id.node_id),
            log_term: last.map_or(0, |last| rank(last.leader_id)),
            length: last.next_index(),
            commit: image.commit(),
            members: members.members(),
            electable: has_members && members.has_voter(view.me) && !image.members.is_wider,
            halted: view.stopped.is_some() || image.disk_failed || image.violation.is_some(),
            durable: Durable {
                term: rank(synced),
                vote: node(synced.node_id),
                length: image.stored,
                commit: 0,
            },
            ..Replica::default()
        }
    }

    /// The hash includes the leader ID of the previous entry, which identifies the whole prefix.
    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        let image = view.image();
        let entry = image.entry(index - 1).filter(|_| !image.is_replaced())?;
        let before = index.checked_sub(2).and_then(|before| image.entry(before)).map(|entry| entry.log_id);
        let before = before.or(image.purged).map_or(0, |id| rank(id.leader_id));
        let term = rank(entry.log_id.leader_id);
        Some(Entry { term, hash: mix(mix(before) ^ term << 32 ^ u64::from(value(entry))) | 1 })
    }

    fn applied_state(&self, view: &View) -> Option<Applied> {
        view.image().machine_state
    }

    fn stored_snapshot(&self, view: &View) -> Option<Applied> {
        view.image().snapshot_state
    }

    fn has_applied(&self, view: &View, call: Call, operation: u8) -> Option<bool> {
        let is_write = matches!(self.vocabulary.operations[usize::from(operation)].name, "put" | "cas");
        is_write.then(|| view.image().registers.has_applied(call))
    }

    /// The library shows no timers.
    fn timers_and_buffers(&self, view: &View) -> u64 {
        let image = view.image();
        image.waiters.len().min(3) as u64 | u64::from(image.purger.is_some()) << 2
    }

    fn intent(&self, operation: u8, argument: u32) -> Option<Intent> {
        let node = argument as u8;
        match self.vocabulary.operations[usize::from(operation)].name {
            "transfer" => Some(Intent::Leads(node)),
            "add-learner" => Some(Intent::Learns(node)),
            "add-voter" => Some(Intent::IsPromoted(node)),
            "demote" | "remove" => Some(Intent::Leaves(node)),
            _ => None,
        }
    }

    fn facts(&self, wire: &Wire) -> Facts {
        let (vote, promise) = wire.promise();
        Facts {
            term: vote.map(|vote| rank(vote.leader_id)),
            index: wire.asked.upto.map(|id| id.index + 1),
            heartbeat: wire.body.kind() == HEARTBEAT,
            promise,
        }
    }
}

pub(crate) const CONTRACT_OF_STORAGE: (&str, &str) = (
    "contract-of-storage",
    "Entries are appended to the log without a hole, as openraft's storage interface says.",
);
pub(crate) const NODE_RUNS: (&str, &str) = ("node-runs", "A node stops only if its disk fails.");

/// Names of the bits of [`Image::done`](crate::image::Image::done).
const SOMETIMES: [&str; 2] = ["snapshot-installed", "configuration-joint"];

/// Checks openraft's own properties: an idle node answers its requests (`no-deadlock`), the library stops
/// only if its disk fails (`node-runs`), and it keeps the storage contract (`contract-of-storage`): logs have
/// no holes, votes grow, and entries are applied in order. Also counts the executions that reach each of
/// [`SOMETIMES`].
pub(crate) struct Invariants {
    /// The goals that the settings allow, and those that this execution has reached, as bit sets.
    possible: u8,
    seen: u8,
    /// In how many executions each of [`SOMETIMES`] was seen.
    executions: [u64; SOMETIMES.len()],
}

impl Invariants {
    pub(crate) fn new(settings: &Settings) -> Self {
        let snapshots = if settings.is_on("snapshots") { SNAPSHOT_INSTALLED } else { 0 };
        // The library changes voters by joint memberships only, even a single one.
        let joint = if settings.word("membership") == "off" { 0 } else { CONFIGURATION_JOINT };
        Self { possible: snapshots | joint, seen: 0, executions: [0; SOMETIMES.len()] }
    }
}

impl Checker<Openraft> for Invariants {
    fn reset(&mut self, _: &Seen<'_, Openraft>, _: &mut Report) {
        self.seen = 0;
    }

    fn after(&mut self, seen: &Seen<'_, Openraft>, report: &mut Report) {
        // Skip a node that crashed in the middle of a call: no other node has seen its last state.
        let Some(node) = seen.node.filter(|node| seen.up >> node & 1 != 0 && !seen.died) else { return };
        let view = &seen.views[usize::from(node)];
        let image = view.image();
        let new = image.done & !self.seen;
        self.seen |= new;
        for (at, executions) in self.executions.iter_mut().enumerate() {
            *executions += u64::from(new >> at & 1);
        }
        let broken = [
            ("no-deadlock", view.deadlock.as_ref()),
            (NODE_RUNS.0, view.stopped.as_ref().filter(|_| !image.disk_failed)),
            (CONTRACT_OF_STORAGE.0, image.violation.as_ref()),
        ];
        if let Some((property, text)) =
            broken.into_iter().find_map(|(property, text)| Some((property, text?)))
        {
            let text = format!("n{}: {text}", node + 1);
            report.violation.get_or_insert_with(|| Violation::new("invariant", property, text));
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn tally(&self) -> Tally {
        let counted = SOMETIMES.into_iter().zip(self.executions).enumerate();
        let possible = counted.filter(|(at, _)| self.possible >> at & 1 != 0);
        Tally { sometimes: possible.map(|(_, seen)| seen).collect(), ..Tally::default() }
    }
}
