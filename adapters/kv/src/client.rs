//! Requests of clients.
//!
//! A node that does not lead forwards a request to the leader, or drops it if it knows none. It must not
//! refuse, since another node may have accepted the same call. A request is forwarded at most once. The
//! client retries until it gets an answer, and a repeated call takes effect once. The leader answers a call
//! when it applies it, and any node that has applied the call answers a retry.

use crate::bugs::Bug;
use crate::disk::StoreError;
use crate::entry::{Entry, Op};
use crate::machine::Outcome;
use crate::message::{Message, answer};
use crate::node::{Node, Role};
use misrule_goals::sometimes;
use misrule_world::{Call, Context};

impl Node {
    /// Handles a client's request, which another node may have forwarded.
    pub(crate) fn request(
        &mut self,
        call: Option<Call>,
        op: Op,
        is_forwarded: bool,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        if let Some(outcome) = call.and_then(|call| self.machine.answered(call)) {
            answer(call, outcome, cx);
        } else if self.role == Role::Leader {
            sometimes!(
                "read-before-own-commit",
                matches!(op, Op::Get(_)) && self.log.term(self.commit) != Some(self.promise.term)
            );
            if let (Bug::StaleRead, Op::Get(key)) = (self.bug, op) {
                answer(call, Outcome::Found(self.machine.values[usize::from(key)]), cx);
                return Ok(());
            }
            let Some(op) = self.read_for(op) else { return Ok(()) };
            // Reads go through the log too: a node does not know whether it leads still.
            return self.propose(Entry { term: self.promise.term, call, op }, cx);
        } else if let (Some(leader), false) = (self.leader, is_forwarded) {
            cx.send(leader, Message::Forward { call, op });
        }
        Ok(())
    }

    /// For two bugs: a leader that has applied an entry of its term answers the reads directly behind it.
    pub(crate) fn answer_next_reads(&self, cx: &mut Context<Message>) {
        if self.role != Role::Leader || self.machine.at.term != self.promise.term {
            return;
        }
        for entry in self.log.from(self.machine.at.index + 1) {
            let Op::Get(key) = entry.op else { break };
            answer(entry.call, Outcome::Found(self.machine.values[usize::from(key)]), cx);
        }
    }

    /// Adds a transaction's read set, from the local state machine. Other transactions may commit first, so
    /// the read set is validated when the entry is applied.
    fn read_for(&self, op: Op) -> Option<Op> {
        match op {
            Op::Rotate(element, _) => Some(Op::Rotate(element, self.machine.successors(element)?)),
            op => Some(op),
        }
    }
}
