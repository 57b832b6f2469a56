//! Requests of clients.
//!
//! A node that does not lead passes a request on to the leader that it knows, and drops it where it knows none: it
//! must not refuse, since the same call may have come to another node before. A request that was passed on is not
//! passed on again. The client asks again until it is answered; a call that comes twice takes effect once. The node
//! that applies a call as a leader answers it; and any node that has applied it answers when it is asked again.

use crate::bugs::Bug;
use crate::disk::Trouble;
use crate::entry::{Entry, Op};
use crate::machine::Outcome;
use crate::message::{Message, answer};
use crate::node::{Node, Role};
use misrule_goals::sometimes;
use misrule_world::{Call, Context};

impl Node {
    /// A client asks, at this node or, where `is_passed_on`, at another one.
    pub(crate) fn request(
        &mut self,
        call: Option<Call>,
        op: Op,
        is_passed_on: bool,
        cx: &mut Context<Message>,
    ) -> Result<(), Trouble> {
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
        } else if let (Some(leader), false) = (self.leader, is_passed_on) {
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

    /// The operation with what a transaction reads, from what is applied here. Others may be committed before it: that
    /// what it has read still holds is checked when it is applied.
    fn read_for(&self, op: Op) -> Option<Op> {
        match op {
            Op::Rotate(element, _) => Some(Op::Rotate(element, self.machine.behind(element)?)),
            op => Some(op),
        }
    }
}
