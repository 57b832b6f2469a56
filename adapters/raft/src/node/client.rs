//! Requests of clients.
//!
//! A client may send a command to any node, and the crate forwards it to the leader. The first node answers
//! once it has applied the command. A read does not go into the log: the crate confirms an index
//! (`read_index`), and the node answers once it has applied that index. Clients retry requests that the crate
//! refuses or loses, and a repeated call takes effect once.

use super::{Node, bugs};
use crate::compat;
use crate::machine::{Command, number};
use crate::message::Wire;
use crate::view::READ_SERVED;
use misrule_world::{Call, Context, Keyed};

impl Node {
    /// A client or an operator asks this node for an operation.
    pub(crate) fn request(&mut self, operation: &str, argument: u32, call: Option<Call>, cx: &Context<Wire>) {
        match (operation, call) {
            ("put" | "cas", Some(call)) => {
                self.command(Command { compares: operation == "cas", argument, call });
            }
            ("get", Some(call)) => self.read(Keyed::of(argument).key, call, cx),
            ("put" | "cas" | "get", None) => {}
            ("transfer", _) => self.audited_transfer(u64::from(argument) + 1),
            ("compact", _) => self.halted |= self.compact().is_err(),
            #[cfg(feature = "since-0-6")]
            _ if crate::extras::call(&mut self.raft, operation, argument) => {
                self.audit_call(operation, u64::from(argument) + 1);
            }
            _ => compat::propose_change(&mut self.raft, operation, argument, cx.nodes()),
        }
        if operation == "campaign" {
            self.note_campaign();
        }
    }

    /// Proposes a command. The client hears of no refusal, because another node may have accepted the same
    /// call.
    fn command(&mut self, command: Command) {
        self.wait(command.call, None);
        if self.machine.answer(command.call).is_none() {
            drop(self.raft.propose(Vec::new(), command.bytes()));
        }
    }

    /// Starts a read. The crate identifies reads by their context, which here is the call, the node and a
    /// counter. If a retry had the same context, an old heartbeat reply would confirm it, and every read
    /// queued before it. The counter starts over at a restart, so the context also has the node's
    /// incarnation.
    fn read(&mut self, key: u8, call: Call, cx: &Context<Wire>) {
        self.wait(call, Some(key));
        if bugs::intercepts_read(self, call) {
            return;
        }
        self.read_count += 1;
        let mut context = number(call).to_le_bytes().to_vec();
        context.push(cx.me());
        if self.incarnation > 0 {
            context.extend(self.incarnation.to_le_bytes());
        }
        context.extend(self.read_count.to_le_bytes());
        bugs::before_read_index(self, &mut context);
        self.watch_reads(|node| node.raft.read_index(context));
    }

    /// How many reads wait in the crate, not counting an operator's `empty-read`.
    pub(super) fn reads_of_clients(&self) -> usize {
        let waiting = &self.raft.raft.read_only.pending_read_index;
        waiting.len() - usize::from(waiting.contains_key(&[][..]))
    }

    /// Queues a call for its answer, in place of any earlier call of the same client.
    fn wait(&mut self, call: Call, key: Option<u8>) {
        self.waiting.retain(|(known, _)| known.client() != call.client());
        self.waiting.push((call, key));
    }

    /// Answers the waiting calls whose command or read index is applied.
    pub(crate) fn answer(&mut self, cx: &mut Context<Wire>) {
        if self.waiting.is_empty() {
            return self.confirmed.clear();
        }
        let machine = self.served();
        let confirmed = &self.confirmed;
        let done = &mut self.done;
        self.waiting.retain(|&(call, key)| {
            let is_due = |&(index, read): &(u64, u32)| read == number(call) && index <= machine.index;
            let answer = match key {
                None => machine.answer(call),
                Some(key) => confirmed.iter().any(is_due).then(|| machine.get(key)),
            };
            if let Some(answer) = answer {
                *done |= if key.is_some() { READ_SERVED } else { 0 };
                cx.answer(call, answer);
            }
            answer.is_none()
        });
    }
}
