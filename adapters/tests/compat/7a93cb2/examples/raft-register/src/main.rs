//! A complete target over a published crate: a register that the crate `raft` of tikv replicates, with
//! clients, disks, lenses, checkers and recoveries. It has a planted bug; look for `BUG`.

use misrule::checks::{Applied, Entry, Facts, Log, Promise, Replica, Replicated, Replication, replicated};
use misrule::history::specifications::{Cell, Named};
use misrule::world::histories::Linearizable;
use misrule::{
    Answer, Argument, BootError, Call, Context, DiskError, Input, NodeId, Operation, Recovery, Setting,
    System, Target, Vocabulary, fields,
};
use protobuf::Message as _;
use raft::eraftpb::{Entry as RaftEntry, HardState, Message, MessageType as Type};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};

const CLIENTS: u8 = 3;
/// The kinds of messages, in the crate's order.
const KINDS: &str = "Hup Beat Propose Append AppendResponse RequestVote VoteResponse Snapshot Heartbeat \
                     HeartbeatResponse";
const ELECTION: u8 = 0;
const HEARTBEAT: u8 = 1;
const ENTRY: u8 = 0;
const HARD_STATE: u8 = 1;

/// The implementation under test.
struct Register {
    vocabulary: Vocabulary,
}

/// A running node. A crash drops it, and only its disk survives.
struct Node {
    raft: RawNode<MemStorage>,
    log: Log,
    /// The register, and for each client its last call that took effect, with the answer.
    value: u32,
    done: [(u32, u32); CLIENTS as usize],
    halted: bool,
}

/// What checkers, lenses and reports see of a node.
#[derive(Clone, Default)]
struct View {
    role: StateRole,
    replica: Replica,
    log: Log,
    value: u32,
    applied: Option<Applied>,
}

fields!(View { role, replica.term, log, replica.commit, value });

impl Node {
    /// Does what the crate asks for, in the order that its documentation prescribes.
    fn settle(&mut self, cx: &mut Context<Message>) -> Result<(), DiskError> {
        while self.raft.has_ready() {
            let mut ready = self.raft.ready();
            send(ready.take_messages(), cx);
            self.apply(&ready.take_committed_entries(), cx);
            for entry in ready.entries() {
                cx.disk().append(&record(ENTRY, entry))?;
                store(self.raft.store(), &mut self.log, entry);
            }
            if let Some(hard) = ready.hs() {
                cx.disk().append(&record(HARD_STATE, hard))?;
                self.raft.store().wl().set_hardstate(hard.clone());
            }
            // BUG: a vote comes without entries, and the disk may lose it after it was sent. Sync always.
            if !ready.entries().is_empty() {
                cx.disk().sync()?;
            }
            send(ready.take_persisted_messages(), cx);
            let mut light = self.raft.advance(ready);
            send(light.take_messages(), cx);
            self.apply(&light.take_committed_entries(), cx);
            self.raft.advance_apply();
        }
        Ok(())
    }

    /// Applies entries. A client that asks again has its call twice in the log: the second time nothing
    /// happens.
    fn apply(&mut self, entries: &[RaftEntry], cx: &mut Context<Message>) {
        for entry in entries {
            // A new leader begins with an entry without data.
            let numbers: Vec<u32> =
                entry.data.as_chunks().0.iter().copied().map(u32::from_le_bytes).collect();
            let [client, number, written] = numbers[..] else { continue };
            let done = &mut self.done[client as usize];
            if number > done.0 {
                self.value = if written == 0 { self.value } else { written };
                *done = (number, self.value);
            }
            let answer = if written > 0 || done.1 == 0 { Answer::Nothing } else { Answer::Number(done.1) };
            if self.raft.raft.state == StateRole::Leader {
                cx.answer(Call::new(client as u8, number).expect("it was one"), answer);
            }
        }
    }
}

/// Puts an entry into the log, in place of all entries from its index on.
fn store(storage: &MemStorage, log: &mut Log, entry: &RaftEntry) {
    storage.wl().append(std::slice::from_ref(entry)).expect("entries follow each other");
    log.put(entry.index, entry.term, &entry.data[..]);
}

/// A record on the disk: a tag, and an entry or a hard state.
fn record(tag: u8, message: &impl protobuf::Message) -> Vec<u8> {
    let mut bytes = vec![tag];
    message.write_to_vec(&mut bytes).expect("memory takes all");
    bytes
}

fn send(messages: Vec<Message>, cx: &mut Context<Message>) {
    for message in messages {
        cx.send(message.to as NodeId - 1, message);
    }
}

impl System for Register {
    type Node = Node;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    /// The first start and every restart: reads the disk.
    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let voters: Vec<u64> = (1..=u64::from(cx.nodes())).collect();
        let (storage, mut log) = (MemStorage::new_with_conf_state((voters, vec![])), Log::default());
        let kept = "a record is there whole or not at all";
        cx.disk().read(|record| match record[0] {
            ENTRY => store(&storage, &mut log, &RaftEntry::parse_from_bytes(&record[1..]).expect(kept)),
            _ => storage.wl().set_hardstate(HardState::parse_from_bytes(&record[1..]).expect(kept)),
        })?;
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raft = RawNode::new(&Config::new(u64::from(cx.me()) + 1), storage, &logger)?;
        cx.set_timer(ELECTION);
        cx.set_timer(HEARTBEAT);
        Ok(Node { raft, log, value: 0, done: Default::default(), halted: false })
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        if node.halted {
            return;
        }
        // The crate drops inputs that it refuses, such as a request without a leader. Clients retry.
        let _ = match input {
            Input::Message { message, .. } => {
                // A message from the current leader postpones the next election.
                let leads = matches!(message.msg_type, Type::MsgAppend | Type::MsgHeartbeat);
                if leads && message.term >= node.raft.raft.term {
                    cx.set_timer(ELECTION);
                }
                node.raft.step(message)
            }
            Input::Timer(ELECTION) => {
                cx.set_timer(ELECTION);
                node.raft.campaign()
            }
            Input::Timer(_) => {
                cx.set_timer(HEARTBEAT);
                node.raft.ping();
                Ok(())
            }
            Input::Request { argument, call: Some(call), .. } => {
                // A read has no argument: 0.
                let numbers = [call.client().into(), call.number(), argument];
                node.raft.propose(vec![], numbers.map(u32::to_le_bytes).concat())
            }
            Input::Request { .. } | Input::Local(_) => Ok(()),
        };
        // A node whose disk fails does nothing until it is started again.
        node.halted = node.settle(cx).is_err();
    }

    fn view(&self, node: &Node, out: &mut View) {
        let (role, hard) = (node.raft.raft.state, node.raft.raft.hard_state());
        let replica = Replica {
            role: role as u8,
            leads: role == StateRole::Leader,
            term: hard.term,
            vote: hard.vote.checked_sub(1).map(|node| node as NodeId),
            commit: hard.commit,
            halted: node.halted,
            ..node.log.replica()
        };
        (out.role, out.replica, out.value) = (role, replica.synced(), node.value);
        out.log.clone_from(&node.log);
        out.applied = Some(Applied::new(node.raft.raft.raft_log.applied, &node.value).sessions(&node.done));
    }

    fn kind(&self, message: &Message) -> u8 {
        message.msg_type as u8
    }
}

/// Describes a node to the checkers for replicated logs.
impl Replicated for Register {
    fn replica(&self, view: &View) -> Replica {
        view.replica
    }

    fn entry(&self, view: &View, index: u64) -> Option<Entry> {
        view.log.entry(index)
    }

    fn applied_state(&self, view: &View) -> Option<Applied> {
        view.applied
    }

    fn facts(&self, message: &Message) -> Facts {
        let promise = match message.msg_type {
            Type::MsgRequestVote => Promise::Term,
            Type::MsgRequestVoteResponse if !message.reject => Promise::Vote,
            Type::MsgAppendResponse if !message.reject => Promise::Stored(message.index),
            _ => Promise::Nothing,
        };
        Facts {
            term: Some(message.term).filter(|term| *term > 0),
            index: Some(message.index + message.entries.len() as u64),
            heartbeat: matches!(message.msg_type, Type::MsgHeartbeat | Type::MsgHeartbeatResponse),
            promise,
        }
    }
}

pub(crate) fn raft_register() -> Target {
    replicated("raft-register", |setup| {
        let nodes = setup.settings.integer("nodes") as NodeId;
        let vocabulary = Vocabulary {
            nodes,
            kinds: KINDS.split(' ').collect(),
            timers: vec!["election", "heartbeat"],
            operations: vec![
                Operation::new("write", Argument::Fresh),
                Operation::new("read", Argument::None),
            ],
            clients: CLIENTS,
            ..Vocabulary::default()
        };
        let policy =
            Recovery { timers: vec![12, 3], restarting: 1 << ELECTION, ..Recovery::of_majority(nodes) };
        let checker =
            Replication::new(setup)?.hears(Linearizable::new(&vocabulary, Cell::register())).recovers(policy);
        Ok((Register { vocabulary }, checker))
    })
    .version("0.7.0")
    .description("a register on the crate raft")
    .specification(Named::Register)
    .setting(Setting::integer("nodes", 1, 7, 3, "nodes in the cluster"))
    .contract("reorder,explicit-sync")
    // `fuzz --vary all` also draws these.
    .survives("nodes", &["5"])
    .survives_contracts(&["reorder+loss+dup", "fifo"])
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![raft_register()])
}

#[test]
fn a_campaign_finds_the_planted_bug() {
    let result = misrule::Campaign::new(raft_register()).seed(1).steps(100_000).run();
    // Once the bug is fixed, replace this line with `result.assert_ok();`.
    assert_eq!(result.failures()[0].property, "restart-forgets-nothing");
}
