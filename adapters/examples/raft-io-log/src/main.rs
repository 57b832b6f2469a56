//! The published crate `raft-io` as a replicated log whose clients also change its membership.

use misrule::checks::{Entry, Facts, Log, Members, Promise, Replica, Replicated, Replication, replicated};
use misrule::{
    Argument, BootError, Context, DiskHandle, Input, Operation, System, Target, Vocabulary, fields,
};
use raft_io::{
    Action, EntryKind, Error, Event, HardState, LogEntry, MemoryLog, Message, RaftConfig, RaftLog, RaftNode,
    Result,
};

fn bytes(numbers: &[u64]) -> Vec<u8> {
    numbers.iter().copied().flat_map(u64::to_le_bytes).collect()
}

fn numbers(bytes: &[u8]) -> Vec<u64> {
    bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect()
}

/// The crate's log: in memory, and on misrule's disk. The crate says when to sync.
#[derive(Default)]
struct Store {
    memory: MemoryLog,
    seen: Log,
    disk: DiskHandle,
}

impl Store {
    /// Applies a record, when the crate writes it and again after a crash. Its length gives its kind.
    fn apply(&mut self, record: &[u64]) -> Result<()> {
        match *record {
            [] => Ok(()),
            [from] => {
                self.seen.cut(from - 1);
                self.memory.truncate(from)
            }
            [term, vote] => {
                self.memory.set_hard_state(HardState { term, voted_for: Some(vote).filter(|vote| *vote > 0) })
            }
            [term, index, config, ref command @ ..] => {
                let kind = if config == 1 { EntryKind::Config } else { EntryKind::Normal };
                self.seen.put(index, term, command);
                self.memory.append(&[LogEntry { kind, ..LogEntry::new(term, index, bytes(command)) }])
            }
        }
    }

    fn write(&mut self, record: &[u64]) -> Result<()> {
        self.disk.append(&bytes(record)).map_err(|error| Error::storage("append", error))?;
        self.apply(record)
    }
}

impl RaftLog for Store {
    fn last_index(&self) -> u64 {
        self.memory.last_index()
    }
    fn last_term(&self) -> u64 {
        self.memory.last_term()
    }
    fn term_at(&self, index: u64) -> Option<u64> {
        self.memory.term_at(index)
    }
    fn entry(&self, index: u64) -> Option<LogEntry> {
        self.memory.entry(index)
    }
    fn append(&mut self, entries: &[LogEntry]) -> Result<()> {
        entries.iter().try_for_each(|entry| {
            let head = [entry.term, entry.index, u64::from(entry.kind == EntryKind::Config)];
            self.write(&[&head[..], &numbers(&entry.command)].concat())
        })
    }
    fn truncate(&mut self, from: u64) -> Result<()> {
        self.write(&[from])
    }
    fn hard_state(&self) -> HardState {
        self.memory.hard_state()
    }
    fn set_hard_state(&mut self, state: HardState) -> Result<()> {
        self.write(&[state.term, state.voted_for.unwrap_or(0)])
    }
    fn sync(&mut self) -> Result<()> {
        self.disk.sync().map_err(|error| Error::storage("sync", error))
    }
}

/// The implementation under test.
struct Cluster {
    vocabulary: Vocabulary,
}

/// A running node. A crash drops it, and only its disk survives.
struct Server {
    raft: RaftNode<Store>,
    halted: bool,
}

/// What checkers, lenses and reports see of a node.
#[derive(Clone, Default)]
struct View {
    replica: Replica,
    voters: u64,
    log: Log,
}

fields!(View { replica.leads, replica.term, voters, log, replica.commit });

impl System for Cluster {
    type Node = Server;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    /// The first start and every restart: reads the disk.
    fn boot(&self, cx: &mut Context<Message>) -> std::result::Result<Server, BootError> {
        let mut store = Store { disk: cx.disk(), ..Store::default() };
        cx.disk().read(|record| store.apply(&numbers(record)).expect("it was applied before"))?;
        let config = RaftConfig::new(u64::from(cx.me()) + 1, 1..=u64::from(cx.nodes()))
            .with_election_timeout(2, 4)
            .with_heartbeat_interval(1)
            .with_max_batch(2);
        cx.set_timer(0);
        Ok(Server { raft: RaftNode::with_log(config, store), halted: false })
    }

    fn handle(&self, server: &mut Server, input: Input<Message>, cx: &mut Context<Message>) {
        if server.halted {
            return;
        }
        let event = match input {
            Input::Message { message, .. } => Event::Message(message),
            Input::Timer(_) => Event::Tick,
            Input::Request { operation: 0, .. } => Event::Propose(vec![]),
            Input::Request { operation: 1, argument, .. } => Event::AddServer(u64::from(argument) + 1),
            Input::Request { argument, .. } => Event::RemoveServer(u64::from(argument) + 1),
            Input::Local(_) => return,
        };
        match server.raft.step(event) {
            // The crate has saved and synced already.
            Ok(actions) => actions.into_iter().for_each(|action| {
                if let Action::Send { to, message } = action {
                    cx.send(to as u8 - 1, message);
                }
            }),
            // A node whose disk fails does nothing until it is started again.
            Err(Error::Storage { .. }) => server.halted = true,
            // The node does not lead, or another membership change is under way.
            Err(Error::NotLeader { .. } | Error::ConfigInProgress) => {}
            Err(error) => panic!("{error}"),
        }
        // Both timers are ticks of the crate. A leader's come more often.
        let timer = u8::from(server.raft.is_leader());
        cx.cancel_timer(1 - timer);
        cx.set_timer(timer);
    }

    fn view(&self, server: &Server, out: &mut View) {
        let (raft, store) = (&server.raft, server.raft.log());
        out.voters = raft.members().iter().map(|node| 1 << (node - 1)).sum();
        let replica = Replica {
            role: raft.role() as u8,
            leads: raft.is_leader(),
            term: raft.term(),
            vote: store.hard_state().voted_for.map(|node| node as u8 - 1),
            commit: raft.commit_index(),
            members: Members { voters: out.voters, ..Members::default() },
            halted: server.halted,
            ..store.seen.replica()
        };
        out.replica = replica.synced();
        out.log.clone_from(&store.seen);
    }

    /// The position in the vocabulary's `kinds`.
    fn kind(&self, message: &Message) -> u8 {
        match message {
            Message::PreVote(_) => 0,
            Message::PreVoteReply(_) => 1,
            Message::RequestVote(_) => 2,
            Message::RequestVoteReply(_) => 3,
            Message::AppendEntries(_) => 4,
            _ => 5,
        }
    }
}

impl Replicated for Cluster {
    fn replica(&self, view: &View) -> Replica {
        view.replica
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        view.log.entry(index)
    }

    fn facts(&self, message: &Message) -> Facts {
        let (index, promise) = match message {
            Message::RequestVote(ask) => (Some(ask.last_log_index), Promise::Term),
            Message::RequestVoteReply(reply) if reply.vote_granted => (None, Promise::Vote),
            Message::AppendEntries(ask) => {
                (Some(ask.prev_log_index + ask.entries.len() as u64), Promise::Nothing)
            }
            Message::AppendEntriesReply(reply) if reply.success => {
                (Some(reply.match_index), Promise::Stored(reply.match_index))
            }
            _ => (None, Promise::Nothing),
        };
        let heartbeat = matches!(message, Message::AppendEntries(append) if append.entries.is_empty());
        // A pre-vote names a term that its sender does not have yet.
        let term = (!matches!(message, Message::PreVote(_))).then(|| message.term());
        Facts { term, index, heartbeat, promise }
    }
}

pub(crate) fn raft_io_log() -> Target {
    replicated("raft-io-log", |setup| {
        let vocabulary = Vocabulary {
            nodes: 4,
            kinds: vec!["PreVote", "PreVoted", "RequestVote", "Vote", "Append", "Appended"],
            timers: vec!["tick", "leader-tick"],
            operations: vec![
                Operation::new("propose", Argument::None),
                Operation::new("add", Argument::Below(4)),
                Operation::new("remove", Argument::Below(4)),
            ],
            ..Vocabulary::default()
        };
        Ok((Cluster { vocabulary }, Replication::new(setup)?))
    })
    .version("1.0.0")
    .description("the crate raft-io")
    .contract("reorder+loss+dup,explicit-sync")
    .survives_contracts(&["fifo"])
    .survives_contracts(&["ordered"])
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![raft_io_log()])
}
