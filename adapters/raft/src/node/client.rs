//! Requests of clients.
//!
//! A command goes into the log through whichever node is asked; the crate passes proposals on to the leader.
//! The node that was asked answers when it has applied the command. A read does not go into the log: the
//! crate confirms an index (its `read_index`), and the node answers once it has applied that. What the crate
//! refuses or loses is asked again by the client; a call that comes twice takes effect once.

use super::{Node, bugs};
use crate::compat;
use crate::machine::{Command, number};
use crate::message::Wire;
use crate::view::READ_SERVED;
use misrule_world::{Call, Context, Keyed};

impl Node {
    /// A client or an operator asks this node for an operation.
    pub(crate) fn request(&mut self, asked: &str, argument: u32, call: Option<Call>, cx: &Context<Wire>) {
        match (asked, call) {
            ("put" | "cas", Some(call)) => self.command(Command { compares: asked == "cas", argument, call }),
            ("get", Some(call)) => self.read(Keyed::of(argument).key, call, cx),
            ("put" | "cas" | "get", None) => {}
            ("transfer", _) => self.audited_transfer(u64::from(argument) + 1),
            ("compact", _) => self.halted |= self.compact().is_err(),
            #[cfg(feature = "since-0-6")]
            _ if crate::extras::call(&mut self.raft, asked, argument) => {
                self.audit_call(asked, u64::from(argument) + 1);
            }
            _ => compat::propose_change(&mut self.raft, asked, argument, cx.nodes()),
        }
        if asked == "campaign" {
            self.note_campaign();
        }
    }

    /// What the crate refuses is not proposed here; it may have been at another node, so that nobody is told.
    fn command(&mut self, command: Command) {
        self.wait(command.call, None);
        if self.machine.answer(command.call).is_none() {
            drop(self.raft.propose(Vec::new(), command.bytes()));
        }
    }

    /// The crate tells reads apart by their bytes: the call, the node that was asked, and a number of this
    /// asking. Where a call that is asked again comes with the bytes of before, an old answer to a heartbeat
    /// confirms it, and with it every read that waits in front of it. Numbers begin anew when the node
    /// starts, so the bytes also name its incarnation.
    fn read(&mut self, key: u8, call: Call, cx: &Context<Wire>) {
        self.wait(call, Some(key));
        if bugs::intercepts_read(self, call) {
            return;
        }
        self.asked += 1;
        let mut context = number(call).to_le_bytes().to_vec();
        context.push(cx.me());
        if self.incarnation > 0 {
            context.extend(self.incarnation.to_le_bytes());
        }
        context.extend(self.asked.to_le_bytes());
        bugs::before_read_index(self, &mut context);
        self.watch_reads(|node| node.raft.read_index(context));
    }

    /// How many reads wait in the crate, but for an operator's `empty-read`.
    pub(super) fn reads_of_clients(&self) -> usize {
        let waiting = &self.raft.raft.read_only.pending_read_index;
        waiting.len() - usize::from(waiting.contains_key(&[][..]))
    }

    /// Of a client only the last call is waited for.
    fn wait(&mut self, call: Call, key: Option<u8>) {
        self.waiting.retain(|(known, _)| known.client() != call.client());
        self.waiting.push((call, key));
    }

    /// Answers what can be answered now.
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
