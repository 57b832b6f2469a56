//! A server of small-raft with its disk, and the properties that every tool checks.

use crate::host::{Call, Context, Disk, Input, NodeId};
use crate::log::Slot;
use crate::message::Message;
use crate::server::{Role, Server};
use crate::{Bug, meter};

pub const NODES: NodeId = 3;

/// An entry that a server has committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Committed {
    /// The server's term at that time.
    term: u32,
    hash: u64,
}

/// A running server.
#[derive(Debug)]
pub struct Node {
    pub server: Server,
    pub cx: Context<Message>,
    /// Its log, with a hash of all entries up to each.
    pub log: Vec<Slot>,
    /// For the check only; a crash does not change it.
    pub committed: Vec<Committed>,
    /// How many writes it was asked for.
    pub asked: u32,
}

impl Node {
    pub fn boot(me: NodeId, bug: Bug, disk: Disk) -> Self {
        let (mut server, mut cx) = (Server::default(), Context::new(me, disk));
        server.start(NODES, bug, &mut cx).expect("the disk can be read");
        let mut log = Vec::new();
        server.log.mirror(&mut log);
        Self { server, cx, log, committed: Vec::new(), asked: 0 }
    }

    /// Takes an input; returns what is to be sent.
    pub fn handle(&mut self, input: Input<Message>) -> Vec<(NodeId, Message)> {
        meter::step();
        match input {
            Input::Timer(timer) => self.cx.cancel_timer(timer),
            Input::Local(step) => self.cx.disable_local(step),
            _ => {}
        }
        self.server.handle(&input, &mut self.cx).expect("the disk works");
        self.server.log.mirror(&mut self.log);
        for at in self.committed.len()..self.commit() {
            self.committed.push(Committed { term: self.server.term, hash: self.log[at].hash });
        }
        self.cx.answers.clear();
        std::mem::take(&mut self.cx.sent)
    }

    /// A client writes.
    pub fn write(&mut self) -> Vec<(NodeId, Message)> {
        self.asked += 1;
        let call = Call::new(self.cx.me, self.asked);
        self.handle(Input::Request { operation: 0, argument: 0, call })
    }

    /// Stops, loses what is not synced, and starts again.
    pub fn restart(&mut self) {
        let mut disk = std::mem::take(&mut self.cx.disk);
        disk.crash();
        let (committed, asked) = (std::mem::take(&mut self.committed), self.asked);
        *self = Self { committed, asked, ..Self::boot(self.cx.me, self.server.bug, disk) };
    }

    fn commit(&self) -> usize {
        self.log.len().min(self.server.commit as usize)
    }

    /// Whether something waits for a sync.
    pub fn must_sync(&self) -> bool {
        self.cx.locals != 0
    }
}

/// misrule's `committed-logs-agree` and `leader-has-committed`: no server commits another entry at the same
/// index, and leaders of later terms have every committed entry.
pub fn check<'a>(nodes: impl Iterator<Item = &'a Node> + Clone) -> Result<(), String> {
    for a in nodes.clone() {
        for b in nodes.clone() {
            let lacks = |at: usize| a.log.get(at).is_none_or(|slot| slot.hash != b.committed[at].hash);
            let (me, other) = (a.cx.me + 1, b.cx.me + 1);
            if a.commit().min(b.committed.len()).checked_sub(1).is_some_and(lacks) {
                return Err(format!("n{me} and n{other} committed different logs"));
            }
            if a.server.role == Role::Leader
                && let Some(at) = b.committed.iter().rposition(|entry| entry.term < a.server.term)
                && lacks(at)
            {
                return Err(format!("leader n{me} lacks entry {}, which n{other} committed", at + 1));
            }
        }
    }
    Ok(())
}
