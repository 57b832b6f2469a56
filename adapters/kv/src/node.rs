//! A running node: its state, and what every part of the protocol does to it.
//!
//! The protocol is Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014,
//! figure 2; section 7 for snapshots), small: `elect` has elections, `replicate` the log, `client` requests.

use crate::bugs::Bug;
use crate::disk::{Options, StoreError};
use crate::entry::{Entry, Op, Promise};
use crate::log::Log;
use crate::machine::Machine;
use crate::message::{Message, answer};
use crate::store::Store;
use misrule_checks::Applied;
use misrule_goals::sometimes;
use misrule_world::{Context, NodeId};

/// The maximum number of nodes.
pub const NODES_MAX: usize = 5;

/// The timer at which a follower or candidate checks whether it has heard from a leader.
pub(crate) const ELECTION: u8 = 0;
/// The timer at which a leader sends heartbeats.
pub(crate) const HEARTBEAT: u8 = 1;
/// The local step that syncs all writes, and acknowledges them (group commit).
pub(crate) const FLUSH: u8 = 0;
/// The local step that writes a snapshot, and starts a new log file after it.
pub(crate) const SNAPSHOT: u8 = 1;
/// The draw that randomizes the election timeout, in firings of the election timer.
pub(crate) const TIMEOUT: u8 = 0;
/// Bound of the draw.
pub(crate) const TIMEOUT_BELOW: u32 = 4;

/// A node's role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// Does what a leader says, or waits for one.
    #[default]
    Follower,
    /// Asks for votes.
    Candidate,
    /// Leads.
    Leader,
    /// Has met a storage error, and refuses everything until it restarts.
    Stopped,
}

impl Role {
    /// The role's name in views.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
            Self::Stopped => "stopped",
        }
    }
}

/// A running node.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) me: NodeId,
    pub(crate) nodes: NodeId,
    pub(crate) bug: Bug,
    /// How many entries are applied between two snapshots.
    snapshot_every: u64,
    pub(crate) store: Store,
    pub(crate) role: Role,
    /// The term and vote that were written last.
    pub(crate) promise: Promise,
    /// The term and vote that were synced last.
    pub(crate) synced: Promise,
    pub(crate) leader: Option<NodeId>,
    pub(crate) log: Log,
    /// Index up to which the log is on the disk for sure.
    pub(crate) durable: u64,
    pub(crate) commit: u64,
    pub(crate) machine: Machine,
    /// For the bug `snapshot-ahead`: a state with the current index that lacks the last entry's effect.
    ahead: Option<Machine>,
    /// For checkers: the state in the last snapshot that it has stored since it started.
    pub(crate) stored: Option<Applied>,
    /// Candidate: bit set of those that vote for it.
    pub(crate) votes: u32,
    /// Leader: for each node, the next entry to send and the last one that it has.
    pub(crate) next: [u64; NODES_MAX],
    pub(crate) matched: [u64; NODES_MAX],
    /// Follower: the match index that it has yet to acknowledge; 0 for none.
    pub(crate) owed: u64,
    /// How often the election timer has fired since the node heard from a leader, and how often it may.
    pub(crate) missed: u32,
    pub(crate) missed_max: u32,
}

impl Node {
    /// Starts from the disk; `first` is the state before all entries.
    pub(crate) fn boot(
        options: Options,
        snapshot_every: u64,
        first: &Machine,
        cx: &mut Context<Message>,
    ) -> Result<Self, StoreError> {
        let (store, recovered) = Store::open(cx.disk(), options)?;
        sometimes!(
            "restart-from-snapshot-and-log",
            recovered.machine.at.index > 0 && !recovered.log.entries().is_empty()
        );
        sometimes!("restart-with-vote", recovered.promise.vote.is_some());
        let mut machine = if recovered.machine.at.index == 0 { *first } else { recovered.machine };
        let is_lost = options.bug == Bug::CallsLostInInterruptedInstall && recovered.is_replaced;
        if options.bug == Bug::CallsForgottenAtRestart || is_lost {
            machine.clients = first.clients;
        }
        let node = Self {
            me: cx.me(),
            nodes: cx.nodes(),
            bug: options.bug,
            snapshot_every,
            store,
            role: Role::Follower,
            promise: recovered.promise,
            synced: recovered.promise,
            leader: None,
            durable: recovered.log.last(),
            log: recovered.log,
            commit: machine.at.index,
            machine,
            ahead: None,
            stored: None,
            votes: 0,
            next: [0; NODES_MAX],
            matched: [0; NODES_MAX],
            owed: 0,
            missed: 0,
            missed_max: 1 + cx.draw(TIMEOUT),
        };
        cx.set_timer(ELECTION);
        Ok(node)
    }

    /// How many nodes are more than half.
    pub(crate) fn majority(&self) -> u32 {
        u32::from(self.nodes) / 2 + 1
    }

    /// The other nodes.
    pub(crate) fn peers(&self) -> impl Iterator<Item = NodeId> + use<> {
        let me = self.me;
        (0..self.nodes).filter(move |node| *node != me)
    }

    /// Index up to which the log counts as stored, for others and for itself.
    pub(crate) fn stored(&self) -> u64 {
        if self.bug == Bug::AckBeforeSync { self.log.last() } else { self.durable }
    }

    /// Becomes a follower.
    pub(crate) fn follow(&mut self, leader: Option<NodeId>, cx: &mut Context<Message>) {
        if self.role == Role::Leader {
            sometimes!("deposed-with-uncommitted", self.log.last() > self.commit);
            sometimes!(
                "deposed-with-reads",
                self.log.from(self.commit + 1).iter().any(|entry| matches!(entry.op, Op::Get(_)))
            );
            cx.cancel_timer(HEARTBEAT);
            cx.set_timer(ELECTION);
        }
        (self.role, self.leader, self.votes) = (Role::Follower, leader, 0);
    }

    /// Moves to `term` as a follower, if that term is newer.
    pub(crate) fn observe_term(&mut self, term: u32, cx: &mut Context<Message>) -> Result<(), StoreError> {
        if term > self.promise.term {
            self.follow(None, cx);
            self.store_promise(Promise { term, vote: None }, cx)?;
        }
        Ok(())
    }

    /// Stores a new term or vote, and syncs it before any message depends on it.
    pub(crate) fn store_promise(
        &mut self,
        promise: Promise,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        let keeps = self.bug == Bug::AcknowledgementToNextLeader
            || (self.bug == Bug::CandidateKeepsAcknowledgement && self.role == Role::Candidate);
        if promise.term > self.promise.term && !keeps {
            self.owed = 0;
        }
        self.promise = promise;
        self.store.promise(promise)?;
        self.note_synced(cx);
        Ok(())
    }

    /// Takes note of what the store has made durable.
    fn note_synced(&mut self, cx: &mut Context<Message>) {
        if self.store.is_synced() {
            (self.durable, self.synced) = (self.log.last(), self.promise);
            cx.disable_local(FLUSH);
        } else {
            cx.enable_local(FLUSH);
        }
    }

    /// Replaces all entries from the index on.
    pub(crate) fn write(
        &mut self,
        from: u64,
        entries: &[Entry],
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        if self.bug == Bug::MatchSurvivesSnapshot && from <= self.log.last() {
            self.matched = [0; _];
        }
        self.log.truncate(from);
        self.durable = self.durable.min(from - 1);
        for entry in entries {
            self.log.push(*entry);
        }
        self.store.write(from, entries)?;
        self.note_synced(cx);
        Ok(())
    }

    /// Syncs the log, and acknowledges the entries.
    pub(crate) fn flush(&mut self, cx: &mut Context<Message>) -> Result<(), StoreError> {
        self.store.sync()?;
        self.note_synced(cx);
        self.settle(cx);
        Ok(())
    }

    /// Acknowledges the stored entries: a follower to its leader, a leader in its own match index.
    pub(crate) fn settle(&mut self, cx: &mut Context<Message>) {
        let (stored, term) = (self.stored(), self.promise.term);
        if self.role == Role::Leader {
            self.matched[usize::from(self.me)] = stored;
            self.advance(cx);
        } else if let Some(leader) = self.leader
            && self.owed > 0
            && self.owed <= stored
        {
            cx.send(leader, Message::Appended { term, matched: self.owed });
            self.owed = 0;
        }
    }

    /// Applies the committed entries, and answers their clients.
    pub(crate) fn apply(&mut self, cx: &mut Context<Message>) {
        let (first, due) = (self.machine.at.index, self.log.base().index + self.snapshot_every);
        while self.machine.at.index < self.commit {
            let index = self.machine.at.index + 1;
            let (Some(entry), Some(digest)) = (self.log.entry(index), self.log.digest(index)) else { return };
            sometimes!("duplicate-in-log", entry.call.and_then(|call| self.machine.answered(call)).is_some());
            let is_torn = self.bug == Bug::SnapshotAhead && first < due && index == due + 1;
            let before = is_torn.then_some(self.machine);
            let outcome = self.machine.apply(&entry, digest, self.bug);
            self.ahead = before.map(|before| Machine { at: self.machine.at, ..before });
            if let (Role::Leader, Some(outcome)) = (self.role, outcome) {
                answer(entry.call, outcome, cx);
            }
            if matches!(
                (self.bug, entry.op),
                (Bug::ParkedReadsUnconfirmed, Op::Noop) | (Bug::AdjacentReadsCoalesced, Op::Get(_))
            ) {
                self.answer_next_reads(cx);
            }
        }
        if self.machine.at.index >= due {
            cx.enable_local(SNAPSHOT);
        }
    }

    /// Makes a snapshot of what is applied.
    pub(crate) fn snapshot(&mut self, cx: &mut Context<Message>) -> Result<(), StoreError> {
        self.log.rebase(self.machine.at);
        self.store_snapshot(cx)?;
        self.settle(cx);
        Ok(())
    }

    /// Installs the snapshot of a leader that has compacted the entries that this node needs.
    pub(crate) fn install(&mut self, machine: &Machine, cx: &mut Context<Message>) -> Result<(), StoreError> {
        let calls = self.machine.clients;
        if self.bug == Bug::SnapshotCutsNewer {
            self.log.truncate(machine.at.index + 1);
        }
        self.log.rebase(machine.at);
        (self.machine, self.ahead) = (*machine, None);
        if self.bug == Bug::SnapshotWithoutCalls {
            self.machine.clients = calls;
        }
        self.commit = machine.at.index;
        self.store.skips_dir_sync = self.bug == Bug::ReceivedSnapshotUnsynced;
        self.store_snapshot(cx)
    }

    fn store_snapshot(&mut self, cx: &mut Context<Message>) -> Result<(), StoreError> {
        cx.disable_local(SNAPSHOT);
        let machine = self.ahead.take().unwrap_or(self.machine);
        self.store.compact(&machine, self.promise, &self.log)?;
        self.stored = Some(machine.applied());
        self.note_synced(cx);
        Ok(())
    }
}
