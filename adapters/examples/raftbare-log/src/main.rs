//! A target over the published crate `raftbare`, for docs/tutorials/published-crate.md. The crate takes
//! messages and timeouts, and says what to save and send. This adapter connects that to misrule.
//!
//! If your crate writes its own log through a trait, see the example `raft-io-log`.

use misrule::checks::{Entry, Facts, Log, Promise, Replica, Replicated, Replication, replicated};
use misrule::{
    Argument, Batches, BootError, Context, DiskError, Input, Operation, Recovery, System, Target, Vocabulary,
    fields,
};
use raftbare::{Action, ClusterConfig, LogEntries, LogEntry, LogPosition, Message, Node, NodeId, Term};

/// The implementation under test, with its options.
struct Cluster {
    vocabulary: Vocabulary,
    batches: Batches,
}

/// A running node. A crash drops it, and only its disk survives.
struct Server {
    raft: Node,
    halted: bool,
}

/// Records on the disk: one of these, and two numbers.
const TERM: u64 = 0;
const VOTE: u64 = 1;
const ENTRY: u64 = 2;

/// State that must survive a crash goes through `cx.disk()`.
fn save(cx: &mut Context<Message>, record: [u64; 3]) -> Result<(), DiskError> {
    cx.disk().append(&record.map(u64::to_le_bytes).concat())
}

/// What the disk has: a term, a vote and a log.
fn load(cx: &mut Context<Message>, all: &[NodeId]) -> Result<(Term, Option<NodeId>, LogEntries), DiskError> {
    let (mut term, mut vote, mut entries) = (Term::new(0), None, LogEntries::new(LogPosition::ZERO));
    cx.disk().read(|record| {
        let numbers: Vec<u64> = record.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        match numbers[..] {
            [TERM, number, _] => term = Term::new(number),
            [VOTE, number, _] => vote = all.iter().copied().find(|node| node.get() == number),
            [_, index, number] => {
                entries.truncate(index as usize - 1);
                entries.push(match number {
                    0 => LogEntry::Command,
                    u64::MAX => LogEntry::ClusterConfig(voters(all)),
                    term => LogEntry::Term(Term::new(term)),
                });
            }
            _ => {}
        }
    })?;
    Ok((term, vote, entries))
}

fn voters(all: &[NodeId]) -> ClusterConfig {
    ClusterConfig { voters: all.iter().copied().collect(), ..ClusterConfig::new() }
}

/// Timers.
const ELECTION: u8 = 0;
const HEARTBEAT: u8 = 1;

impl Server {
    /// Does what the crate asks for: saves, syncs, and only then sends. Follow such rules of a crate exactly,
    /// or misrule finds the bug in your adapter.
    fn settle(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        let mut messages = Vec::new();
        while let Some(action) = self.raft.actions_mut().next() {
            match action {
                Action::SetElectionTimeout => {
                    let timer = if self.raft.role().is_leader() { HEARTBEAT } else { ELECTION };
                    cx.cancel_timer(1 - timer);
                    cx.set_timer(timer);
                }
                Action::SaveCurrentTerm => save(cx, [TERM, self.raft.current_term().get(), 0])?,
                Action::SaveVotedFor => save(cx, [VOTE, self.raft.voted_for().map_or(0, NodeId::get), 0])?,
                Action::AppendLogEntries(entries) => {
                    for (at, entry) in entries.iter_with_positions() {
                        let number = match entry {
                            LogEntry::Command => 0,
                            LogEntry::ClusterConfig(_) => u64::MAX,
                            LogEntry::Term(term) => term.get(),
                        };
                        save(cx, [ENTRY, at.index.get(), number])?;
                    }
                }
                Action::BroadcastMessage(message) => {
                    messages.extend(self.raft.peers().map(|peer| (peer, message.clone())));
                }
                Action::SendMessage(to, message) => messages.push((to, message)),
                // Nobody takes snapshots here.
                Action::InstallSnapshot(_) => {}
            }
        }
        cx.disk().sync()?;
        for (to, message) in messages {
            cx.send(to.get() as u8 - 1, message);
        }
        Ok(())
    }
}

/// misrule calls `boot` at the start and after each crash, `handle` for each input, and `view` after each
/// step. It counts nodes from 0, and raftbare from 1.
impl System for Cluster {
    type Node = Server;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    /// The first start and every restart.
    fn boot(&self, cx: &mut Context<Message>) -> Result<Server, BootError> {
        let all: Vec<NodeId> = (1..=u64::from(cx.nodes())).map(NodeId::new).collect();
        let me = all[usize::from(cx.me())];
        let (term, vote, entries) = load(cx, &all)?;
        let mut raft = if term == Term::new(0) {
            Node::start(me)
        } else {
            Node::restart(me, term, vote, raftbare::Log::new(ClusterConfig::new(), entries))
        };
        if term == Term::new(0) && cx.me() == 0 {
            raft.create_cluster(&all);
        }
        let mut server = Server { raft, halted: false };
        server.settle(cx)?;
        Ok(server)
    }

    fn handle(&self, server: &mut Server, input: Input<Message>, cx: &mut Context<Message>) {
        if server.halted {
            return;
        }
        let ends_batch = self.batches.ends(&input);
        match input {
            Input::Message { message, .. } => server.raft.handle_message(message),
            Input::Timer(_) => server.raft.handle_election_timeout(),
            Input::Request { .. } => _ = server.raft.propose_command(),
            Input::Local(_) => {}
        }
        if !ends_batch && self.batches.defers(cx) {
            return;
        }
        // A node whose disk fails does nothing until it is started again.
        server.halted = server.settle(cx).is_err();
    }

    fn view(&self, server: &Server, out: &mut View) {
        let raft = &server.raft;
        let before = std::mem::take(&mut out.log);
        for (at, _) in raft.log().entries().iter_with_positions() {
            out.log.put(at.index.get(), at.term.get(), &());
        }
        let replica = Replica {
            role: raft.role() as u8,
            leads: raft.role().is_leader(),
            term: raft.current_term().get(),
            vote: raft.voted_for().map(|node| node.get() as u8 - 1),
            commit: raft.commit_index().get(),
            halted: server.halted,
            ..out.log.replica()
        };
        if raft.actions().is_empty() {
            out.replica = replica.synced();
            return;
        }
        // During a batch the disk stays as it was, but entries that were replaced no longer count.
        let mut durable = out.replica.durable;
        while before.entry(durable.length) != out.log.entry(durable.length) {
            durable.length -= 1;
        }
        out.replica = Replica { durable, ..replica };
    }

    /// The position in the vocabulary's `kinds`.
    fn kind(&self, message: &Message) -> u8 {
        match message {
            Message::RequestVoteCall { .. } => 0,
            Message::RequestVoteReply { .. } => 1,
            Message::AppendEntriesCall { .. } => 2,
            Message::AppendEntriesReply { .. } => 3,
        }
    }
}

/// What checkers, lenses and reports see of a node.
#[derive(Clone, Default)]
struct View {
    replica: Replica,
    log: Log,
}

fields!(View { replica.leads, replica.term, log, replica.commit });

/// Describes a node's state, its log and what its messages promise. In return the target gets ten safety
/// properties, coverage and a liveness check.
impl Replicated for Cluster {
    fn replica(&self, view: &View) -> Replica {
        view.replica
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        view.log.entry(index)
    }

    fn facts(&self, message: &Message) -> Facts {
        let (last, promise) = match message {
            Message::RequestVoteCall { last_position, .. } => (Some(*last_position), Promise::Term),
            Message::RequestVoteReply { vote_granted: true, .. } => (None, Promise::Vote),
            Message::RequestVoteReply { .. } => (None, Promise::Nothing),
            Message::AppendEntriesCall { entries, .. } => (Some(entries.last_position()), Promise::Nothing),
            // A position of an earlier term only says where to go on.
            Message::AppendEntriesReply { last_position: last, .. } if last.term < message.term() => {
                (Some(*last), Promise::Nothing)
            }
            Message::AppendEntriesReply { last_position: last, .. } => {
                (Some(*last), Promise::Stored(last.index.get()))
            }
        };
        let heartbeat = matches!(message, Message::AppendEntriesCall { entries, .. } if entries.is_empty());
        Facts { term: Some(message.term().get()), index: last.map(|at| at.index.get()), heartbeat, promise }
    }
}

/// Names messages, timers and requests, and sets the contract: raftbare allows lost and reordered
/// messages.
pub(crate) fn raftbare_log() -> Target {
    replicated("raftbare-log", |setup| {
        let mut vocabulary = Vocabulary {
            nodes: 3,
            kinds: vec!["RequestVote", "Vote", "Append", "Appended"],
            timers: vec!["election", "heartbeat"],
            operations: vec![Operation::new("propose", Argument::None)],
            ..Vocabulary::default()
        };
        // Only node 1 creates the cluster, so nothing is promised without it.
        let policy =
            Recovery { timers: vec![12, 3], restarting: 0b11, needed: 0b1, ..Recovery::of_majority(3) };
        let batches = Batches::new(setup, &mut vocabulary);
        Ok((Cluster { vocabulary, batches }, Replication::new(setup)?.recovers(policy)))
    })
    .version("0.2.2")
    .description("the crate raftbare")
    .contract("reorder+loss,explicit-sync")
    .batches()
    .survives_contracts(&["fifo", "reorder+loss+dup"])
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![raftbare_log()])
}
