//! A server's state, its storage, and the dispatch of its inputs.
//!
//! Elections, replication and client requests have their own modules.
//!
//! Messages that depend on the disk (votes, acknowledgments, vote requests) wait in `held` until the local
//! step `sync`. A leader sends entries at once, but counts itself only when they are synced (thesis, section
//! 10.2.1).

use crate::bugs::{Bug, LONG_LOG};
use crate::log::Log;
use crate::message::{Entry, Message, Payload, bit};
use crate::record;
use misrule_goals::sometimes;
use misrule_models::NodeId;
use misrule_world::{Call, Context, DiskError, Input};

/// The maximum number of servers.
pub const NODES_MAX: usize = 7;

/// Timer of followers and candidates.
pub(crate) const ELECTION: u8 = 0;
/// Timer of leaders.
pub(crate) const HEARTBEAT: u8 = 1;
/// The local step that makes durable what is written.
pub(crate) const SYNC: u8 = 0;

/// A server's role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// It follows.
    #[default]
    Follower,
    /// It asks for votes.
    Candidate,
    /// It leads.
    Leader,
}

/// What a leader knows of another server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Peer {
    /// The entry to send next.
    pub(crate) next: u32,
    /// The last index at which the peer's durable log is known to match the leader's.
    pub(crate) matched: u32,
    /// The last round of heartbeats that it has answered.
    pub(crate) confirmed: u32,
}

/// One running server, as plain data.
#[derive(Debug, Default)]
pub struct Server {
    pub(crate) me: NodeId,
    pub(crate) bug: Bug,
    // On the disk.
    pub(crate) term: u32,
    pub(crate) vote: Option<NodeId>,
    pub(crate) log: Log,
    // How much of that state is durable.
    /// Term and vote differ from what was written last.
    pub(crate) hard_changed: bool,
    /// Whether some write is not synced yet, so that messages must wait.
    pub(crate) dirty: bool,
    /// How many entries are synced.
    pub(crate) durable: u32,
    /// Messages that wait for the sync.
    pub(crate) held: Vec<(NodeId, Message)>,
    // In memory only.
    pub(crate) role: Role,
    /// How often the election timer has fired since the server heard of a leader or gave its vote.
    pub(crate) quiet: u8,
    pub(crate) votes: u8,
    pub(crate) commit: u32,
    pub(crate) peers: [Peer; NODES_MAX],
    /// The last round of heartbeats of this leader.
    pub(crate) round: u32,
    pub(crate) reads: Vec<Read>,
    /// The servers of the last configuration in the log, committed or not, and its index.
    pub(crate) members: u8,
    pub(crate) members_at: u32,
    /// The servers of an empty log.
    pub(crate) members_first: u8,
    /// Term and vote as they were written last, and as they were synced last.
    pub(crate) written: (u32, Option<NodeId>),
    pub(crate) synced: (u32, Option<NodeId>),
    /// The length of the log at the start. Only bugs use it.
    pub(crate) started: u32,
    /// For the bug `new-leader-ignores-members`: the members on which a leader bases its first change.
    pub(crate) changes_from: Option<u8>,
    /// A disk operation has failed: what is on the disk is not known before the next start.
    pub(crate) halted: bool,
}

impl Server {
    /// Starts from the disk, in memory that was used before.
    ///
    /// # Errors
    /// If the disk cannot be read. A malformed record gives `Ok(false)`.
    pub(crate) fn start(
        &mut self,
        nodes: NodeId,
        bug: Bug,
        cx: &mut Context<Message>,
    ) -> Result<bool, DiskError> {
        self.log.clear();
        self.held.clear();
        self.reads.clear();
        let mut log = std::mem::take(&mut self.log);
        let (held, reads) = (std::mem::take(&mut self.held), std::mem::take(&mut self.reads));
        let (mut term, mut vote, mut readable) = (0, None, true);
        let mut replayed = None;
        cx.disk().read(|bytes| {
            let before = log.len();
            readable &= record::replay(bytes, (&mut term, &mut vote), &mut log).is_some();
            if bug == Bug::ReplayRevivesMembers && log.len() > before {
                replayed = log.last_members();
            }
        })?;
        sometimes!("restart-with-vote", vote.is_some());
        let first = ((1_u16 << nodes) - 1) as u8;
        let durable = log.len();
        let known = if bug == Bug::MembersForgottenAtRestart { durable.saturating_sub(1) } else { durable };
        let (members, members_at) = replayed.or(log.members_up_to(known)).unwrap_or((first, 0));
        *self = Self {
            me: cx.me(),
            bug,
            term,
            vote,
            log,
            durable,
            started: durable,
            written: (term, vote),
            synced: (term, vote),
            held,
            reads,
            members,
            members_at,
            members_first: first,
            ..Self::default()
        };
        cx.set_timer(ELECTION);
        Ok(readable)
    }

    /// Takes an input.
    ///
    /// # Errors
    /// The disk refused an operation: the server can do nothing more.
    pub(crate) fn handle(
        &mut self,
        input: &Input<Message>,
        cx: &mut Context<Message>,
    ) -> Result<(), DiskError> {
        match *input {
            Input::Message { from, message } => self.receive(from, message, cx)?,
            Input::Timer(ELECTION) => self.election_timer(cx),
            Input::Timer(_) => self.heartbeat_timer(cx),
            Input::Local(_) => self.sync(cx)?,
            Input::Request { operation, argument, call, .. } => {
                self.request(operation, argument, call, cx)?;
            }
        }
        self.settle(cx)
    }

    fn receive(
        &mut self,
        from: NodeId,
        message: Message,
        cx: &mut Context<Message>,
    ) -> Result<(), DiskError> {
        sometimes!(
            "reply-from-earlier-term",
            message.term() < self.term
                && self.role != Role::Follower
                && !matches!(message, Message::RequestVote { .. } | Message::Append { .. })
        );
        let is_deposed = self.role == Role::Leader && message.term() > self.term;
        sometimes!("deposed-with-uncommitted", is_deposed && self.log.len() > self.commit);
        sometimes!("deposed-with-reads", is_deposed && !self.reads.is_empty());
        if message.term() > self.term {
            self.follow(message.term(), cx);
        }
        match message {
            Message::RequestVote { term, last_index, last_term } => {
                self.vote_requested(from, term, (last_term, last_index), cx);
                Ok(())
            }
            Message::Vote { term, granted } => self.voted(from, term, granted, cx),
            Message::Append { term, prev_index, prev_term, commit, round, count, entries } => {
                if !self.accepts_leader(from, term, cx) {
                    return Ok(());
                }
                let entries = &entries[..usize::from(count)];
                self.append_requested(from, (prev_index, prev_term), entries, (commit, round), cx)
            }
            Message::Appended { term, index, round } => {
                self.appended(from, term, (index, round), cx);
                Ok(())
            }
            Message::Rejected { term, index } => {
                self.rejected(from, term, index, cx);
                Ok(())
            }
        }
    }

    /// Becomes a follower in `term`, which is no lower than the current one.
    pub(crate) fn follow(&mut self, term: u32, cx: &mut Context<Message>) {
        if term > self.term || self.bug == Bug::VoteTwiceAfterTermBump {
            (self.term, self.vote) = (term, None);
            self.hard_changed = true;
        }
        if self.role == Role::Leader {
            if self.bug != Bug::ReadsOutliveLeadership {
                self.refuse_reads(cx);
            }
            cx.cancel_timer(HEARTBEAT);
            cx.set_timer(ELECTION);
        }
        (self.role, self.quiet) = (Role::Follower, 0);
    }

    /// Sends a message once all writes are synced.
    pub(crate) fn say(&mut self, to: NodeId, message: Message, cx: &mut Context<Message>) {
        let early = match message {
            Message::RequestVote { .. } | Message::Vote { .. } => self.bug == Bug::VoteBeforeSync,
            Message::Appended { .. } => self.bug == Bug::AppendAfterCrashUnsynced,
            _ => false,
        };
        if early {
            cx.send(to, message);
        } else {
            self.held.push((to, message));
        }
    }

    /// Writes a changed term or vote, and sends the held messages if all writes are synced.
    fn settle(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        self.write_hard(cx)?;
        if self.dirty {
            cx.enable_local(SYNC);
            return Ok(());
        }
        for (to, message) in self.held.drain(..) {
            cx.send(to, message);
        }
        Ok(())
    }

    fn write_hard(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        if !self.hard_changed {
            return Ok(());
        }
        self.hard_changed = false;
        let long = self.log.len() >= LONG_LOG;
        if self.bug == Bug::VoteNotDurable || (self.bug == Bug::VoteLostInLongLog && long) {
            return self.write_vote_late(cx);
        }
        if self.bug == Bug::VoteTorn && self.vote.is_some() {
            self.write(&record::hard(self.term, self.written.1), cx)?;
        }
        self.written = (self.term, self.vote);
        self.write(&record::hard(self.term, self.vote), cx)
    }

    /// For two bugs: syncs the term at once, and writes the vote without holding messages for its sync.
    fn write_vote_late(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        cx.disk().append(&record::hard(self.term, None))?;
        self.written = (self.term, None);
        self.sync(cx)?;
        if self.vote.is_some() {
            cx.disk().append(&record::hard(self.term, self.vote))?;
            self.written = (self.term, self.vote);
            cx.enable_local(SYNC);
        }
        Ok(())
    }

    fn write(&mut self, record: &[u8], cx: &mut Context<Message>) -> Result<(), DiskError> {
        self.dirty = true;
        cx.disk().append(record)
    }

    /// Makes durable what is written.
    fn sync(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        cx.disk().sync()?;
        (self.dirty, self.durable, self.synced) = (false, self.log.len(), self.written);
        cx.disable_local(SYNC);
        match self.role {
            Role::Follower => Ok(()),
            Role::Candidate => self.count_votes(bit(self.me), cx),
            Role::Leader => {
                self.advance_commit(self.durable, cx);
                Ok(())
            }
        }
    }

    /// Appends an entry to the log.
    pub(crate) fn push(&mut self, entry: Entry, cx: &mut Context<Message>) -> Result<(), DiskError> {
        self.write_hard(cx)?;
        self.log.push(entry);
        if let Payload::Members(members) = entry.payload {
            (self.members, self.members_at) = (members, self.log.len());
        }
        self.write(&record::entry(self.log.len(), entry), cx)
    }

    /// Keeps the first `len` entries.
    pub(crate) fn truncate(&mut self, len: u32, cx: &mut Context<Message>) -> Result<(), DiskError> {
        self.write_hard(cx)?;
        self.log.truncate(len);
        self.durable = self.durable.min(len);
        if self.bug == Bug::MembersAtStartAreFinal {
            if (len + 1..=self.started).contains(&self.members_at) {
                self.members_at = 0;
            }
            self.started = self.started.min(len);
        }
        if self.members_at > len && self.bug != Bug::MembersKeptAfterTruncation {
            let known = if self.bug == Bug::MembersBackToCommitted { self.commit } else { len };
            (self.members, self.members_at) =
                self.log.members_up_to(known).unwrap_or((self.members_first, 0));
        }
        self.write(&record::length(len), cx)
    }

    /// For the bug `no-truncation`: replaces one entry, and keeps the entries after it.
    pub(crate) fn replace(
        &mut self,
        index: u32,
        entry: Entry,
        cx: &mut Context<Message>,
    ) -> Result<(), DiskError> {
        self.write_hard(cx)?;
        self.log.replace(index, entry);
        (self.members, self.members_at) = self.log.last_members().unwrap_or((self.members_first, 0));
        self.write(&record::entry(index, entry), cx)
    }

    /// How many of the members are a majority.
    pub(crate) fn quorum(&self) -> u32 {
        self.quorum_of(self.members)
    }

    /// How many of these are a majority.
    pub(crate) fn quorum_of(&self, members: u8) -> u32 {
        let members = members.count_ones();
        if self.bug == Bug::QuorumOffByOne { members.div_ceil(2) } else { members / 2 + 1 }
    }

    /// The other members, as a bit set.
    pub(crate) fn others(&self) -> u8 {
        self.members & !bit(self.me)
    }

    /// Copies another server into the memory of this one.
    pub(crate) fn copy(&mut self, other: &Self) {
        let (mut log, mut held, mut reads) =
            (std::mem::take(&mut self.log), std::mem::take(&mut self.held), std::mem::take(&mut self.reads));
        log.copy(&other.log);
        held.clone_from(&other.held);
        reads.clone_from(&other.reads);
        *self = Self { log, held, reads, peers: other.peers, ..*other };
    }
}

/// A read that waits for a majority to confirm that its leader still leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Read {
    pub(crate) call: Call,
    /// The round of heartbeats that began with it.
    pub(crate) round: u32,
}
